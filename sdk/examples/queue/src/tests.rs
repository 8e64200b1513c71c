use super::*;
use smt_object::test::{Local, user};

const OWNER: Address = user(1);
const WORKER: Address = user(2);

fn submit(queue: &mut Local<Queue>, bytes: usize) -> Result<u64> {
    queue.by(OWNER, |queue| queue.submit(vec![7; bytes], 0))
}

fn take(queue: &mut Local<Queue>) -> Option<Lease> {
    queue.by(WORKER, |queue| queue.take(1_000)).unwrap()
}

fn complete(queue: &mut Local<Queue>, lease: &Lease) -> Result<()> {
    queue.by(WORKER, |queue| queue.complete(lease.job, lease.token, vec![1]))
}

#[test]
fn only_the_newest_lease_completes_a_job_and_only_once() {
    let queue = &mut Local::<Queue>::new(OWNER);
    let id = submit(queue, 32 << 10).unwrap();
    let old = take(queue).unwrap();
    queue.by(WORKER, |queue| queue.extend(id, old.token, 2_000)).unwrap();
    queue.pass(1_999);
    assert_eq!(queue.get(|queue| queue.lag()), None);
    queue.pass(1);
    assert_eq!(queue.get(|queue| queue.lag()), Some(0));
    let new = take(queue).unwrap();
    assert_eq!(new.payload, [7; 32 << 10]);
    assert_eq!(complete(queue, &old).unwrap_err().kind, "lease_lost");
    assert_eq!(complete(queue, &new), Ok(()));
    assert_eq!(complete(queue, &new).unwrap_err().kind, "lease_lost");
    assert_eq!(
        queue.get(|queue| (queue.counts.done, queue.counts.bytes, queue.payloads.len())),
        (1, 0, 0)
    );
}

#[test]
fn a_failing_job_backs_off_dies_and_can_be_retried() {
    let queue = &mut Local::<Queue>::new(OWNER);
    let id = submit(queue, 1).unwrap();
    for pause in [1_000, 2_000, 4_000, 8_000, 60_000] {
        let lease = take(queue).unwrap();
        queue.by(WORKER, |queue| queue.fail(id, lease.token, "broken".into())).unwrap();
        queue.pass(pause - 1);
        assert!(take(queue).is_none());
        queue.pass(1);
    }
    assert_eq!(
        queue.get(|queue| queue.job(id)).unwrap().stage,
        Stage::Dead { error: "broken".into() }
    );
    queue.by(OWNER, |queue| queue.retry(id)).unwrap();
    assert_eq!(queue.by(OWNER, |queue| queue.discard(id)).unwrap_err().kind, "not_dead");
    assert_eq!(take(queue).unwrap().payload, [7]);
}

/// A queue of jobs that have killed a worker in each attempt.
fn poisoned(jobs: usize) -> Local<Queue> {
    let mut queue = Local::<Queue>::new(OWNER);
    (0..jobs).for_each(|_| assert!(submit(&mut queue, 1).is_ok()));
    for _ in 0..ATTEMPTS_MAX {
        while take(&mut queue).is_some() {}
        queue.pass(1_000);
    }
    queue
}

#[test]
fn jobs_that_kill_their_workers_do_not_block_the_queue() {
    let queue = &mut poisoned(120);
    let id = submit(queue, 1).unwrap();
    assert_eq!((0..3).find_map(|_| take(queue)).unwrap().job, id);
    queue.by(OWNER, |queue| queue.discard(id - 1)).unwrap();
    assert_eq!(queue.get(|queue| (queue.counts.open, queue.counts.dead)), (1, 119));
}

#[test]
fn a_full_queue_refuses_jobs_until_one_is_done() {
    let queue = &mut Local::<Queue>::new(OWNER);
    assert_eq!(submit(queue, PAYLOAD_BYTES_MAX + 1).unwrap_err().kind, "too_long");
    queue.by(OWNER, |queue| {
        (queue.counts.bytes, queue.counts.done) = (CAPACITY - 100_000, DONE_KEPT)
    });
    submit(queue, PAYLOAD_BYTES_MAX).unwrap();
    assert_eq!(submit(queue, 1).unwrap_err().kind, "full");
    let lease = take(queue).unwrap();
    complete(queue, &lease).unwrap();
    assert_eq!(queue.get(|queue| queue.jobs.len()), 0, "the oldest result makes room");
    assert!(submit(queue, 1).is_ok());
}

#[test]
fn a_restricted_queue_refuses_strangers() {
    let queue = &mut Local::<Queue>::new(OWNER);
    assert_eq!(queue.by(WORKER, |queue| queue.restrict(vec![])).unwrap_err().kind, "not_owner");
    queue.by(OWNER, |queue| queue.restrict(vec![WORKER])).unwrap();
    submit(queue, 1).unwrap();
    assert_eq!(queue.by(user(3), |queue| queue.take(1)).err().unwrap().kind, "not_admitted");
    assert!(take(queue).is_some() && queue.is_member(WORKER));
    queue.by(OWNER, |queue| queue.restrict(vec![user(3)])).unwrap();
    assert!(queue.is_member(user(3)) && !queue.is_member(WORKER));
}

#[test]
fn the_owner_frees_the_room_of_a_delayed_job() {
    let queue = &mut Local::<Queue>::new(OWNER);
    let id = queue.by(user(3), |queue| queue.submit(vec![7], u32::MAX)).unwrap();
    assert_eq!(queue.by(WORKER, |queue| queue.abort(id)).unwrap_err().kind, "not_owner");
    queue.by(OWNER, |queue| queue.abort(id)).unwrap();
    assert_eq!(queue.by(OWNER, |queue| queue.abort(id)).unwrap_err().kind, "not_open");
    queue.by(OWNER, |queue| queue.discard(id)).unwrap();
    assert_eq!(
        queue.get(|queue| (queue.counts.open, queue.counts.dead, queue.counts.bytes)),
        (0, 0, 0)
    );
}

#[test]
#[ignore = "needs smt-node"]
fn the_dearest_take_fits_its_fuel() {
    let queue = &mut poisoned(49);
    submit(queue, PAYLOAD_BYTES_MAX).unwrap();
    let (lease, _fuel) = queue.dry_run(WORKER, Queue::TAKE, (1_000u32,));
    assert_eq!(lease.unwrap().unwrap().payload.len(), PAYLOAD_BYTES_MAX);
}
