//! File handling and progress reports for the subcommands of `smt-node zk`.

use smt_base::output::{Exit, Failure, say};
use smt_zk::ceremony::CeremonyError;
use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, IsTerminal as _, Write as _};
use std::path::Path;
use std::time::{Duration, Instant};

/// The intervals between progress reports, on a terminal and in a log.
const REPORT_INTERVALS: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(10)];

/// Returns a callback that reports the progress of `what`, a fraction from 0 to 1, on standard
/// error.
pub(super) fn progress(what: &'static str) -> impl FnMut(f64) {
    let [terminal, file] = REPORT_INTERVALS;
    let every = if io::stderr().is_terminal() { terminal } else { file };
    let (started, mut reported) = (Instant::now(), Instant::now());
    move |done| {
        if reported.elapsed() >= every {
            reported = Instant::now();
            say(&format!("{what}: {:.0} %, {} s", done * 100.0, started.elapsed().as_secs()));
        }
    }
}

pub(super) fn refused(file: &Path) -> impl Fn(CeremonyError) -> Failure + '_ {
    move |error| match error {
        CeremonyError::Io(error) => Failure::file(file, &error),
        error => {
            Failure::text(Exit::Failed, "setup_refused", format!("{}: {error}", file.display()))
        }
    }
}

pub(super) fn open(file: &Path) -> Result<BufReader<File>, Failure> {
    File::open(file).map(BufReader::new).map_err(|error| Failure::file(file, &error))
}

/// Fails if `file` exists. An output file is never overwritten, because it may hold the result of
/// hours of work.
pub(super) fn ensure_absent(file: &Path) -> Result<(), Failure> {
    match fs::symlink_metadata(file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(Failure::file(file, &error)),
        Ok(_) => {
            let text = format!("{} already exists and is not overwritten", file.display());
            Err(Failure::text(Exit::Failed, "file_exists", text))
        }
    }
}

/// Creates a directory and checks that it is writable, before minutes are spent on what goes into
/// it.
pub(super) fn prepare_folder(folder: &Path) -> Result<(), Failure> {
    let trial = fs::create_dir_all(folder).and_then(|()| tempfile::tempfile_in(folder));
    trial.map(drop).map_err(|error| Failure::file(folder, &error))
}

/// Writes a new file under a temporary name, and renames it when it is complete. Fails if `file`
/// already exists.
pub(super) fn create<T>(
    file: &Path,
    write: impl FnOnce(&mut BufWriter<File>) -> Result<T, Failure>,
) -> Result<T, Failure> {
    ensure_absent(file)?;
    let mut part = file.as_os_str().to_owned();
    part.push(".part");
    let part = Path::new(&part);
    let failed = |error: io::Error| Failure::file(file, &error);
    let mut out = BufWriter::new(File::create(part).map_err(failed)?);
    let written = write(&mut out).and_then(|result| {
        out.flush()
            .and_then(|()| out.get_ref().sync_all())
            .and_then(|()| fs::rename(part, file))
            .map_err(failed)?;
        Ok(result)
    });
    written.inspect_err(|_| drop(fs::remove_file(part)))
}
