//! A PostgreSQL primary whose commits wait for one of two standbys, and prepared statements in its
//! extended query protocol.

use std::fs;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use smt_harness::{Process, Signal, eventually, output, ports};

use super::system::{Cluster, Event, Output, Protocol, Role, TEXT, TIMEOUT};

/// PostgreSQL refuses to run as root, so root runs it as this user and group.
const NOBODY: u32 = 65_534;

const SETTINGS: &str = "listen_addresses = '127.0.0.1'
unix_socket_directories = ''
max_connections = 1100
synchronous_standby_names = 'ANY 1 (*)'
";

const SCHEMA: &str = "CREATE TABLE counter (id int PRIMARY KEY, n bigint); INSERT INTO counter \
                      VALUES (1, 0);
CREATE TABLE messages (id bigserial PRIMARY KEY, author text, text text, time timestamptz DEFAULT \
                      now())";

pub(super) struct Postgres {
    dir: PathBuf,
    /// The primary's.
    port: u16,
    servers: Vec<Process>,
}

impl Postgres {
    pub(super) fn start(dir: &Path) -> Result<Postgres> {
        if rustix::process::geteuid().is_root() {
            std::os::unix::fs::chown(dir, Some(NOBODY), Some(NOBODY))?;
        }
        let mut this =
            Postgres { dir: dir.to_owned(), port: ports::reserve(1)?, servers: Vec::new() };
        output(&mut this.command("initdb", "-D primary -U postgres -A trust --no-locale")?)?;
        fs::write(dir.join("primary/postgresql.auto.conf"), SETTINGS)?;
        this.serve("primary", this.port)?;
        this.wait_for_standbys("0")?;
        for name in ["first", "second"] {
            output(&mut this.command(
                "pg_basebackup",
                &format!("-D {name} --write-recovery-conf --checkpoint fast"),
            )?)?;
            this.serve(name, ports::reserve(1)?)?;
        }
        this.wait_for_standbys("2")?;
        this.sql(SCHEMA)?;
        Ok(this)
    }

    fn command(&self, program: &str, flags: &str) -> Result<Command> {
        // Debian keeps the server's programs off the PATH.
        let releases = fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
        let newest = releases
            .map(|release| release.path().join("bin"))
            .filter(|bin| bin.join("initdb").exists())
            .max();
        let path = std::env::var_os("PATH").unwrap_or_default();
        let mut command = Command::new(program);
        command.env(
            "PATH",
            std::env::join_paths(newest.into_iter().chain(std::env::split_paths(&path)))?,
        );
        command.envs([("PGHOST", "127.0.0.1"), ("PGUSER", "postgres"), ("PGDATABASE", "postgres")]);
        command.env("PGPORT", self.port.to_string()).current_dir(&self.dir).args(flags.split(' '));
        if rustix::process::geteuid().is_root() {
            command.uid(NOBODY).gid(NOBODY);
        }
        Ok(command)
    }

    fn serve(&mut self, name: &str, port: u16) -> Result<()> {
        let command = self.command("postgres", &format!("-D {name} -p {port}"))?;
        // Unlike SIGKILL, this also ends its children and frees its shared memory.
        self.servers.push(Process::spawn_ending_with(Signal::QUIT, "postgres", command, None)?);
        Ok(())
    }

    fn sql(&self, statements: &str) -> Result<String> {
        output(self.command("psql", "--no-psqlrc --tuples-only --command")?.arg(statements))
    }

    fn wait_for_standbys(&mut self, count: &str) -> Result<()> {
        eventually("PostgreSQL starts", TIMEOUT, || {
            self.servers.iter_mut().try_for_each(Process::check_running)?;
            let found =
                self.sql("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'")?;
            ensure!(found.trim() == count, "{} synchronous standbys", found.trim());
            Ok(())
        })
    }
}

impl Cluster for Postgres {
    fn describe(&self) -> Result<String> {
        Ok(output(&mut self.command("postgres", "--version")?)?.trim().to_owned())
    }

    fn pids(&self) -> Result<Vec<u32>> {
        let servers: Vec<u32> = self.servers.iter().map(Process::pid).collect();
        let parent = |pid: &u32| {
            let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
            stat.rsplit_once(") ")?.1.split(' ').nth(1)?.parse().ok()
        };
        let all = fs::read_dir("/proc")?
            .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
        Ok(all
            .filter(|pid| {
                servers.contains(pid) || parent(pid).is_some_and(|parent| servers.contains(&parent))
            })
            .collect())
    }

    fn ports(&self) -> Result<Vec<u16>> {
        // The processes of closed connections linger, and would count against the limit and disturb
        // the next row.
        eventually("earlier connections have ended", TIMEOUT, || {
            let open = self.sql(
                "SELECT count(*) - 1 FROM pg_stat_activity WHERE backend_type = 'client backend'",
            )?;
            ensure!(open.trim() == "0", "{} connections", open.trim());
            Ok(vec![self.port])
        })
    }

    fn clients(&self, role: Role, count: u32) -> Result<Vec<Box<dyn Protocol>>> {
        let prepare = |sql: &str| {
            anyhow::Ok([message(b'P', &format!("s\0{sql}\0\0\0"))?, message(b'S', "")?].concat())
        };
        let setup = match role {
            Role::Append => prepare(&format!(
                "INSERT INTO messages (author, text) VALUES ('01234567', '{TEXT}') RETURNING id"
            )),
            Role::Increment | Role::IncrementUnshared => prepare(
                "UPDATE counter SET n = n + 1 WHERE id = 1 RETURNING n, pg_notify('counter', \
                 n::text)",
            ),
            Role::Read | Role::ReadUnshared => prepare("SELECT n FROM counter WHERE id = 1"),
            Role::WatchCounter => message(b'Q', "LISTEN counter\0"),
            Role::WatchOther => message(b'Q', "LISTEN other\0"),
            Role::Pay | Role::WatchChat => bail!("{role:?} is not measured for PostgreSQL"),
        }?;
        Ok((0..count)
            .map(|_| Box::new(Session { setup: setup.clone(), number: None }) as _)
            .collect())
    }
}

struct Session {
    /// To be sent after the login.
    setup: Vec<u8>,
    /// The open statement's result, until it has committed.
    number: Option<u64>,
}

impl Protocol for Session {
    fn greeting(&mut self) -> Result<Vec<u8>> {
        // The startup message has no type.
        Ok(message(0, "\0\x03\0\0user\0postgres\0\0")?.split_off(1))
    }

    fn request(&mut self) -> Result<Vec<u8>> {
        // Bind, Execute, Sync
        Ok([message(b'B', "\0s\0\0\0\0\0\0\0")?, message(b'E', "\0\0\0\0\0")?, message(b'S', "")?]
            .concat())
    }

    fn receive<'a>(&mut self, input: &'a [u8], output: &mut Output) -> Result<Option<&'a [u8]>> {
        let Some((&[kind, length @ ..], rest)) = input.split_first_chunk::<5>() else {
            return Ok(None);
        };
        let length = usize::try_from(u32::from_be_bytes(length))?.saturating_sub(4);
        let Some((body, rest)) = rest.split_at_checked(length) else { return Ok(None) };
        let number = |skipped: usize, string: usize| {
            let digits =
                body.get(skipped..).and_then(|rest| rest.split(|byte| *byte == 0).nth(string));
            anyhow::Ok(str::from_utf8(digits.context("a message is too short")?)?.parse()?)
        };
        match kind {
            // DataRow: the first column follows a count and a length.
            b'D' => self.number = Some(number(6, 0)?),
            // NotificationResponse: the payload follows a process id and the channel.
            b'A' => output.events.push(Event::Delivery { version: number(4, 1)? }),
            // ReadyForQuery
            b'Z' if !self.setup.is_empty() => output.reply.append(&mut self.setup),
            b'Z' => output.events.push(
                self.number
                    .take()
                    .map_or(Event::Ready, |number| Event::Answer { number, version: number }),
            ),
            b'E' => {
                bail!("PostgreSQL reports: {}", String::from_utf8_lossy(body).replace('\0', " "))
            }
            _ => {}
        }
        Ok(Some(rest))
    }
}

fn message(kind: u8, body: &str) -> Result<Vec<u8>> {
    Ok([&[kind][..], &u32::try_from(body.len())?.saturating_add(4).to_be_bytes(), body.as_bytes()]
        .concat())
}
