//! A work queue with leases, retries and dead letters.
//!
//! A job may run more than once, because its worker can die at any moment. It is completed at most
//! once.

use smt_object::*;

const ATTEMPTS_MAX: u32 = 5;
const PAYLOAD_BYTES_MAX: usize = 60 << 10;
const RESULT_BYTES_MAX: usize = 1 << 10;
const LEASE_MS_MAX: u32 = 3_600_000;
/// The results of this many jobs stay readable.
const DONE_KEPT: u64 = 10_000;
/// An object's state has at most 256 MiB, and a byte counts 1.5 times. Refusing jobs well before
/// that leaves room to finish those that were accepted.
const CAPACITY: u64 = 128 << 20;
/// What a job takes of the capacity beside its payload.
const JOB_BYTES: u64 = 2 << 10;

#[shared_object]
pub struct Queue {
    counts: Counts,
    /// The only keys that may use the queue, beside its owner. `None` admits everybody.
    users: Option<Vec<Address>>,
    jobs: Table<Job>,
    /// Apart from the jobs, so that a lease does not write its payload again.
    payloads: Map<u64, Bytes>,
}

#[derive(Row)]
#[index(by_due = (due, id), by_done = (done, id), by_death = (died, id))]
pub struct Job {
    #[key(auto)]
    pub id: u64,
    pub stage: Stage,
    pub attempts: u32,
    pub bytes: u64,
    /// When a worker can next take the job. A row with `None` is not in the index.
    pub due: Option<u64>,
    /// How many jobs were completed before this one.
    pub done: Option<u64>,
    pub died: Option<u64>,
}

#[derive(Data, Debug, PartialEq)]
pub enum Stage {
    Waiting,
    Leased { worker: Address, token: u64 },
    Done { result: Bytes },
    Dead { error: String },
}

#[derive(Data)]
pub struct Lease {
    pub job: u64,
    /// A fencing token: each lease has a higher one than all before it.
    pub token: u64,
    pub payload: Bytes,
}

#[derive(Data, Clone, Default)]
pub struct Counts {
    /// Jobs that are waiting or leased.
    pub open: u64,
    pub done: u64,
    pub dead: u64,
    pub leases: u64,
    /// What open and dead jobs take of the capacity.
    pub bytes: u64,
}

#[shared_object]
impl Queue {
    #[getter(1)]
    pub fn counts(&self) -> Counts {
        self.counts.clone()
    }

    /// How many seconds the next job has been due, if any is. Idle workers watch this.
    #[getter(2)]
    pub fn lag(&self) -> Option<u64> {
        Some((now() - self.next_due()?.due?) / 1_000)
    }

    /// Whether a job of any size fits. Producers watch this after `full`.
    #[getter(3)]
    pub fn has_room(&self) -> bool {
        self.counts.bytes + PAYLOAD_BYTES_MAX as u64 + JOB_BYTES <= CAPACITY
    }

    #[getter(4)]
    pub fn job(&self, id: u64) -> Result<Job> {
        self.check_user()?;
        self.jobs
            .get(id)
            .ok_or_else(|| Refusal::new("no_such_job", "this job does not exist, or no longer"))
    }

    /// Newest first.
    #[getter(5)]
    pub fn jobs(&self, range: PageRange) -> Result<Page<Job>> {
        self.check_user()?;
        Ok(self.jobs.iter().rev().page(range))
    }

    /// The jobs that have used up their attempts, newest first.
    #[getter(6)]
    pub fn dead_letters(&self, range: PageRange) -> Result<Page<Job>> {
        self.check_user()?;
        Ok(self.jobs.by_death().rev().page(range))
    }

    /// Returns the job's id.
    #[mutator(10)]
    pub fn submit(&mut self, payload: Bytes, delay_ms: u32) -> Result<u64> {
        self.check_user()?;
        ensure!(
            payload.len() <= PAYLOAD_BYTES_MAX,
            "too_long",
            "a payload has at most {PAYLOAD_BYTES_MAX} bytes"
        );
        ensure!(
            self.has_room(),
            "full",
            "the queue is full; wait for the workers, or discard dead letters"
        );
        let (bytes, due) = (payload.len() as u64, Some(now() + u64::from(delay_ms)));
        let id = self.jobs.insert(Job {
            id: 0,
            stage: Stage::Waiting,
            attempts: 0,
            bytes,
            due,
            done: None,
            died: None,
        });
        self.payloads.insert(&id, &payload);
        self.counts.open += 1;
        self.counts.bytes += bytes + JOB_BYTES;
        Ok(id)
    }

    /// Leases the job that has been due longest. When the lease ends, the job is due again.
    #[mutator(11)]
    pub fn take(&mut self, lease_ms: u32) -> Result<Option<Lease>> {
        self.check_user()?;
        let due = Some(lease_end(lease_ms)?);
        // A bounded loop cannot run out of fuel, so every call makes progress.
        for _ in 0..50 {
            let Some(Job { id, attempts, .. }) = self.next_due() else { break };
            if attempts == ATTEMPTS_MAX {
                self.bury(id, "its last lease has expired".into());
                continue;
            }
            self.counts.leases += 1;
            let token = self.counts.leases;
            let stage = Stage::Leased { worker: caller(), token };
            self.jobs
                .update(id, |job| (job.stage, job.due, job.attempts) = (stage, due, attempts + 1));
            return Ok(Some(Lease {
                job: id,
                token,
                payload: self.payloads.get(&id).unwrap_or_default(),
            }));
        }
        Ok(None)
    }

    /// Makes a lease end `lease_ms` from now.
    #[mutator(12)]
    pub fn extend(&mut self, id: u64, token: u64, lease_ms: u32) -> Result<()> {
        self.held(id, token)?;
        let due = Some(lease_end(lease_ms)?);
        self.jobs.update(id, |job| job.due = due);
        Ok(())
    }

    #[mutator(13)]
    pub fn complete(&mut self, id: u64, token: u64, result: Bytes) -> Result<()> {
        ensure!(
            result.len() <= RESULT_BYTES_MAX,
            "too_long",
            "a result has at most {RESULT_BYTES_MAX} bytes"
        );
        self.free_payload(&self.held(id, token)?);
        let done = Some(self.counts.done);
        self.jobs.update(id, |job| {
            (job.stage, job.due, job.done) = (Stage::Done { result }, None, done)
        });
        self.counts.open -= 1;
        self.counts.done += 1;
        if self.counts.done > DONE_KEPT {
            let oldest = self.jobs.by_done().next().expect("this job at least is done");
            self.jobs.remove(oldest.id);
        }
        Ok(())
    }

    /// The job is retried after 1, 2, 4 and 8 seconds, and then becomes a dead letter.
    #[mutator(14)]
    pub fn fail(&mut self, id: u64, token: u64, error: String) -> Result<()> {
        let Job { attempts, .. } = self.held(id, token)?;
        if attempts == ATTEMPTS_MAX {
            self.bury(id, error.chars().take(200).collect());
        } else {
            self.jobs.update(id, |job| {
                (job.stage, job.due) = (Stage::Waiting, Some(now() + (500 << attempts)))
            });
        }
        Ok(())
    }

    /// Gives a dead letter all its attempts again.
    #[mutator(15)]
    pub fn retry(&mut self, id: u64) -> Result<()> {
        self.dead(id)?;
        self.jobs.update(id, |job| {
            (job.stage, job.attempts) = (Stage::Waiting, 0);
            (job.due, job.died) = (Some(now()), None);
        });
        self.counts.dead -= 1;
        self.counts.open += 1;
        Ok(())
    }

    /// Deletes a dead letter.
    #[mutator(16)]
    pub fn discard(&mut self, id: u64) -> Result<()> {
        self.free_payload(&self.dead(id)?);
        self.jobs.remove(id);
        self.counts.dead -= 1;
        Ok(())
    }

    /// The owner names the keys that may use the queue, and the queue sponsors them. Until then,
    /// everybody may use it as a guest.
    #[mutator(17)]
    pub fn restrict(&mut self, users: Vec<Address>) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the queue's owner restricts it");
        ensure!(users.len() <= 64, "too_many", "name at most 64 keys; workers can share one");
        self.users.iter().flatten().copied().for_each(dismiss);
        users.iter().copied().for_each(sponsor);
        self.users = Some(users);
        Ok(())
    }

    /// The owner turns an open job into a dead letter. Otherwise jobs with long delays could fill
    /// the queue for weeks.
    #[mutator(18)]
    pub fn abort(&mut self, id: u64) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the queue's owner aborts jobs");
        ensure!(self.job(id)?.due.is_some(), "not_open", "job {id} is already done or dead");
        self.bury(id, "the queue's owner has aborted it".into());
        Ok(())
    }

    fn check_user(&self) -> Result<()> {
        let is_admitted = self
            .users
            .as_ref()
            .is_none_or(|users| caller() == owner() || users.contains(&caller()));
        ensure!(is_admitted, "not_admitted", "the queue's owner has not admitted this key");
        Ok(())
    }

    fn next_due(&self) -> Option<Job> {
        self.jobs.by_due().range(..=now()).next()
    }

    /// A worker that is late keeps its job until another takes it.
    fn held(&self, id: u64, token: u64) -> Result<Job> {
        self.check_user()?;
        let job =
            self.jobs.get(id).filter(|job| job.stage == Stage::Leased { worker: caller(), token });
        job.ok_or_else(|| Refusal::new("lease_lost", "this lease no longer holds the job"))
    }

    fn dead(&self, id: u64) -> Result<Job> {
        let job = self.job(id)?;
        ensure!(job.died.is_some(), "not_dead", "job {id} is not a dead letter");
        Ok(job)
    }

    fn bury(&mut self, id: u64, error: String) {
        self.jobs.update(id, |job| {
            (job.stage, job.due, job.died) = (Stage::Dead { error }, None, Some(now()))
        });
        self.counts.open -= 1;
        self.counts.dead += 1;
    }

    fn free_payload(&mut self, job: &Job) {
        self.payloads.remove(&job.id);
        self.counts.bytes -= job.bytes + JOB_BYTES;
    }
}

fn lease_end(lease_ms: u32) -> Result<u64> {
    ensure!(
        (1..=LEASE_MS_MAX).contains(&lease_ms),
        "bad_lease",
        "a lease lasts 1 to {LEASE_MS_MAX} ms"
    );
    Ok(now() + u64::from(lease_ms))
}

#[cfg(test)]
mod tests;
