//! All replicas lose power at once: after `kill -9`, everything unsynced is lost.

use crate::support::dropsync::Disk;
use crate::support::load::{Load, crash_cycles, crashes};
use crate::support::net::{LONG, Net, Process, Rng, seed, turn};
use std::os::unix::process::ExitStatusExt as _;

#[test]
#[ignore = "slow: scripts/test networks"]
fn power_losses_lose_nothing() {
    let _turn = turn();
    let rng = Rng(seed("power_losses_lose_nothing", 5));
    let disk = Disk::new();
    crash_cycles("power loss", &disk.dir(), crashes(5), rng, 1000, Some(&disk));
}

/// Syncs of a process among which the moments are spread: more than a new network makes until it
/// takes payments.
const SYNCS: usize = 150;

/// The process dies in a sync that was chosen beforehand, by turns before it has done anything and
/// when it is done. The first ones are those that make the stores.
#[test]
#[ignore = "slow: scripts/test networks"]
fn power_losses_around_chosen_syncs_lose_nothing() {
    let _turn = turn();
    let mut rng = Rng(seed("power_losses_around_chosen_syncs_lose_nothing", 6));
    let (disk, count, more) = (Disk::new(), crashes(6), ["--shards", "1", "--epoch-ms", "250"]);
    let mut known: Option<(Net, Load)> = None;
    for number in 0.. {
        // On a slow machine, the process may die each time before anybody has paid. Then later
        // syncs follow.
        if number >= count && known.as_ref().is_some_and(|(_, load)| load.finals() > 0) {
            break;
        }
        assert!(number < count + 100, "nobody has paid");
        let sync = 1 + number * SYNCS / count + rng.below(SYNCS.div_ceil(count));
        let side = ["DROPSYNC_KILL_AT", "DROPSYNC_KILL_AFTER"][number % 2];
        let mut process = Process::on(&disk.dir(), &more, |command| {
            disk.attach(command);
            command.env(side, sync.to_string());
        });
        let status = match (process.ready_or_ended(), &mut known) {
            (Err(status), _) => status,
            (Ok(_), None) => process.ended(LONG).0,
            (Ok(line), Some((net, load))) => {
                // It may die at any moment, so nothing is asked of it that has to be answered.
                load.run(&Net { endpoints: Process::endpoints(&line), ..net.clone() }, 2, || {
                    process.ended(LONG).0
                })
            }
        };
        assert_eq!(status.signal(), Some(9), "{side} {sync}: {status}: {}", process.errors());
        disk.lose_power();

        let mut process = Process::on(&disk.dir(), &more, |command| disk.attach(command));
        let net = Process::net(&process.ready());
        net.wait_ready();
        let (_, load) =
            known.get_or_insert_with(|| (net.clone(), Load::new(&net, Rng(rng.next()))));
        load.check_all(&net);
        println!("{side} {sync}: {} final payments, all there", load.finals());
        process.kill();
        disk.lose_power();
    }
}
