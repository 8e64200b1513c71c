//! Changes the objects' [queues](super) while a log entry runs, and keeps their turns and indexes
//! in step.

use super::*;
use crate::objects::size::Tally;
use crate::objects::state::apply;

pub(in crate::objects) struct Queues<'a> {
    pub(in crate::objects) registry: Address,
    pub(in crate::objects) has_prices: bool,
    pub(in crate::objects) states: &'a mut States,
    pub(in crate::objects) changed: &'a mut Vec<Bytes>,
}

impl Queues<'_> {
    fn get<T: Canonical>(&self, key: &Bytes) -> Option<T> {
        self.states.get(key).and_then(decode)
    }

    fn put(&mut self, key: Bytes, value: &impl Canonical) {
        self.set(key, Some(value.to_bytes().into()));
    }

    fn remove(&mut self, key: Bytes) {
        if self.states.contains_key(&key) {
            self.set(key, None);
        }
    }

    /// Sets or deletes a row, and updates the storage usage of the object that pays for it.
    fn set(&mut self, key: Bytes, value: Option<Bytes>) {
        let [old, new] =
            [self.states.get(&key), value.as_deref()].map(|value| charge(&key, value?));
        let mut tally = Tally::default();
        tally.change(self.states, old, new);
        self.changed.extend(apply(self.states, tally.rows().chain([(key, value)]).collect()));
    }

    fn now(&self) -> u64 {
        time_us(self.states)
    }

    /// Begins a log entry with the timestamp `stamp_us`, and returns the entry's time. This is
    /// never earlier than the previous entry's time. Without that rule, a false timestamp could
    /// make something valid again after its deadline has passed.
    pub(in crate::objects) fn begin(&mut self, stamp_us: u64) -> u64 {
        let now = self.now().max(stamp_us);
        self.put(ledger_key(TIME_KEY, &[]), &now);
        if let Some(paused_us) = paused_us(self.states) {
            self.resume(paused_us, now);
        }
        now
    }

    /// Moves everything that has waited through a restart to the new network's time. Each scheduled
    /// call keeps the delay that it had left.
    fn resume(&mut self, paused_us: u64, now: u64) {
        self.remove(paused_key());
        // Backdate the inherited messages. Queues are ordered by time, and these messages must run
        // before those of any cut that the new network made before this entry.
        let time_us = now.saturating_sub(BACKDATE_US);
        // The new genesis has stored these messages as arrivals of epoch 0.
        let inherited: Vec<Arrival> =
            rows(self.states, ledger_key(b'a', &[&0u64.to_be_bytes()])).collect();
        for arrival in inherited {
            self.put(arrival_key(arrival.epoch, arrival.number), &Arrival { time_us, ..arrival });
        }
        let mut scheduled = all_queued(self.states);
        scheduled.iter().for_each(|(object, queued)| self.unqueue(object, queued));
        for (object, queued) in &mut scheduled {
            queued.head.time_us = queued.head.time_us.saturating_add(now).saturating_sub(paused_us);
            self.push(object, queued);
        }
        scheduled.dedup_by_key(|(object, _)| *object);
        scheduled.iter().for_each(|(object, _)| self.refresh_turn(object));
    }

    pub(in crate::objects) fn end(&mut self, budget: &Budget) {
        self.put(ledger_key(b'f', &[]), budget);
    }

    pub(in crate::objects) fn count<T>(
        &mut self,
        object: &Address,
        change: impl FnOnce(&mut Counters) -> T,
    ) -> T {
        let mut counters = counters(self.states, object);
        let answer = change(&mut counters);
        self.put(counters_key(object), &counters);
        answer
    }

    pub(in crate::objects) fn take_arrivals(&mut self, epoch: Epoch) -> Vec<(u64, Credit)> {
        let arrivals = rows::<Arrival>(self.states, ledger_key(b'a', &[]))
            .take_while(|arrival| arrival.epoch <= epoch);
        let arrivals: Vec<Arrival> = arrivals.take(DELIVER_MAX).collect();
        let take = |Arrival { epoch, number, time_us, credit }| {
            self.remove(arrival_key(epoch, number));
            (time_us, credit)
        };
        arrivals.into_iter().map(take).collect()
    }

    /// Adds an arrival to an object's queue. The arrival keeps the time of its cut, which preserves
    /// the order of messages.
    pub(in crate::objects) fn enqueue(&mut self, object: &Address, time_us: u64, source: Source) {
        let call = self.count(object, Counters::next_call);
        self.push(object, &Queued::arrival(time_us, call, source));
        self.refresh_turn(object);
    }

    /// Removes the oldest messages that have expired, wherever they are in their queues.
    pub(in crate::objects) fn take_expired(&mut self) -> Vec<Credit> {
        let expired: Vec<_> = expired(self.states, self.now()).take(DELIVER_MAX).collect();
        let take = |(time_us, object, call)| {
            let queued: Queued = self.get(&queued_key(&object, 0, time_us, call))?;
            self.unqueue(&object, &queued);
            self.refresh_turn(&object);
            if let Source::Message(message) = queued.source { Some(message) } else { None }
        };
        expired.into_iter().filter_map(take).collect()
    }

    pub(in crate::objects) fn set_pending(
        &mut self,
        object: &Address,
        number: Seq,
        pending: &Pending,
    ) {
        self.put(pending::key(object, number), pending);
    }

    pub(in crate::objects) fn end_pending(&mut self, object: &Address, number: Seq) {
        self.remove(pending::key(object, number));
        self.count(object, |counters| counters.pending = counters.pending.saturating_sub(1));
    }

    pub(in crate::objects) fn apply_request(&mut self, object: &Address, request: &Request) {
        match request {
            Request::Schedule(queued) => self.add_to_track(object, Queued::clone(queued)),
            // Recomputing the turn below is all that it takes to wake this object.
            Request::Wake(_) => {}
            Request::Cancel(call) => self.cancel(object, *call),
            Request::Retry => {
                if let Some(Failing { call, .. }) = self.get(&failing_key(object)) {
                    self.back_off(object, call, 0);
                }
            }
        }
        self.refresh_turn(object);
    }

    fn add_to_track(&mut self, object: &Address, mut queued: Queued) {
        if self.has_prices && queued.place().is_some() {
            let Purse { holder, role, .. } =
                Purse::of(&self.registry, self.states, object, &queued.head.behalf);
            // If the owner has caused the call, record it as made on behalf of the object that
            // holds the gas. The call then keeps the owner's role even if the object is later
            // sealed or gets a new owner.
            let behalf = if role == Role::Owner { holder } else { queued.head.behalf };
            queued.head = Head { track: track_of(role), behalf, ..queued.head };
        }
        self.push(object, &queued);
    }

    pub(in crate::objects) fn move_to_track(&mut self, object: &Address, queued: Queued) {
        self.unqueue(object, &queued);
        self.add_to_track(object, queued);
        self.refresh_turn(object);
    }

    /// Stores a call in an object's queue, and in the index of scheduled calls or of messages. The
    /// caller must update the object's turn.
    fn push(&mut self, object: &Address, queued: &Queued) {
        self.put(queued.key(object), queued);
        let Head { time_us, call, .. } = queued.head;
        if let Some(place) = queued.place() {
            self.put(scheduled_key(object, call), &place);
        } else if let Source::Message(_) = queued.source {
            self.put(waiting_key(object, time_us, call), &(time_us, *object, call));
        }
    }

    /// Removes a call from an object's queue and from the index of messages. A scheduled call keeps
    /// its `Place`, so the caller must either `push` it again or `cancel` it.
    fn unqueue(&mut self, object: &Address, queued: &Queued) {
        self.remove(queued.key(object));
        self.remove(waiting_key(object, queued.head.time_us, queued.head.call));
    }

    fn cancel(&mut self, object: &Address, call: u64) {
        let Some(row) = scheduled_row(self.states, object, call) else { return };
        self.remove(scheduled_key(object, call));
        self.remove(row);
        self.count(object, |counters| counters.scheduled = counters.scheduled.saturating_sub(1));
    }

    /// Removes the first call of a queue, which is about to run. A periodic call is queued again
    /// for its next time after now, so missed runs are skipped.
    pub(in crate::objects) fn pop(&mut self, object: &Address, first: &Queued) {
        let now = self.now();
        self.unqueue(object, first);
        if let Source::Schedule { every_us, .. } = first.source {
            match now.saturating_sub(first.head.time_us).checked_rem(every_us) {
                Some(late) => {
                    let time_us = now.saturating_sub(late).saturating_add(every_us);
                    self.push(
                        object,
                        &Queued {
                            head: Head { time_us, ..first.head },
                            source: first.source.clone(),
                        },
                    );
                }
                // The period is 0, so the call runs only once.
                None => self.cancel(object, first.head.call),
            }
        }
        self.set_turn(object, now);
    }

    pub(in crate::objects) fn failed(&mut self, object: &Address, failing: &Failing) {
        self.put(failing_key(object), failing);
        self.back_off(object, failing.call, failing.failures);
    }

    /// Records that a scheduled call of `method` has succeeded. `recovered` is the call's number if
    /// its previous run had failed, in which case its back-off ends.
    pub(in crate::objects) fn succeeded(
        &mut self,
        object: &Address,
        method: u32,
        recovered: Option<u64>,
    ) {
        if let Some(call) = recovered {
            self.back_off(object, call, 0);
        }
        if self.get::<Failing>(&failing_key(object)).is_some_and(|failing| failing.method == method)
        {
            self.remove(failing_key(object));
        }
    }

    /// Reschedules a periodic call that has failed `count` times in a row. Each failure after the
    /// first doubles the pause. The call is delayed by whole periods, so a call that runs at the
    /// start of each minute still runs at the start of a minute.
    ///
    /// A `count` of 0 ends the back-off. Returns `None` and changes nothing if the call does not
    /// exist or is not periodic.
    fn back_off(&mut self, object: &Address, call: u64, count: u32) -> Option<()> {
        let old = scheduled_row(self.states, object, call)?;
        let mut queued: Queued = self.get(&old)?;
        let Source::Schedule { every_us, failures, .. } = &mut queued.source else { return None };
        let periods = 2u64
            .saturating_pow(count.saturating_sub(1))
            .min(BACK_OFF_US_MAX.checked_div(*every_us)?);
        let (now, skipped_us) = (self.now(), every_us.saturating_mul(periods.saturating_sub(1)));
        // Compute the delay until the call's next regular time, from 1 µs to one whole period.
        let next_us = queued
            .head
            .time_us
            .saturating_sub(now)
            .saturating_sub(1)
            .checked_rem(*every_us)?
            .saturating_add(1);
        (*failures, queued.head.time_us) =
            (count, now.saturating_add(next_us).saturating_add(skipped_us));
        self.remove(old);
        self.push(object, &queued);
        self.refresh_turn(object);
        Some(())
    }

    pub(in crate::objects) fn cancel_some(&mut self, object: &Address, limit: usize) -> u64 {
        let rows = self.states.with_prefix(ledger_key(b's', &[&object.0])).take(limit);
        let calls: Vec<u64> =
            rows.filter_map(|(key, _)| key.last_chunk().copied().map(u64::from_be_bytes)).collect();
        calls.iter().for_each(|call| self.cancel(object, *call));
        self.refresh_turn(object);
        u64::try_from(calls.len()).unwrap_or(u64::MAX)
    }

    /// Recomputes an object's turn after its queue or its gas has changed. An object that was
    /// already waiting for its turn keeps its place in line.
    pub(in crate::objects) fn refresh_turn(&mut self, object: &Address) {
        let time_us = turn(self.states, object).next.map_or(u64::MAX, |(time_us, _)| time_us);
        self.set_turn(object, time_us.min(self.now()));
    }

    pub(in crate::objects) fn set_turn(&mut self, object: &Address, earliest_us: u64) {
        self.choose_turn(object, earliest_us, |_, ready_us| ready_us);
    }

    /// Postpones an object whose turn has come, but whose call cannot be paid for after all,
    /// because other calls have used up its gas rate meanwhile.
    ///
    /// Such a wasted turn costs the shard work that nobody pays for, and many objects may be
    /// waiting for the same rate. So the calls back off: each waits at least as long as it is
    /// already overdue, up to `BACK_OFF_US_MAX`.
    pub(in crate::objects) fn postpone(&mut self, object: &Address) {
        let now = self.now();
        let pause_us = |head: &Head| now.saturating_sub(head.time_us).min(BACK_OFF_US_MAX);
        self.choose_turn(object, now, |head, ready_us| {
            if ready_us > now { ready_us.max(now.saturating_add(pause_us(head))) } else { ready_us }
        });
    }

    /// Recomputes an object's turn and updates the indexes. `time_of` receives the first call of
    /// each track and the time at which that call is ready, and returns when the call should run.
    /// The soonest call gets the turn, but not before `earliest_us`.
    fn choose_turn(
        &mut self,
        object: &Address,
        earliest_us: u64,
        time_of: impl Fn(&Head, u64) -> u64,
    ) {
        let (old, mut new) = (turn(self.states, object), Turn::default());
        for head in heads(self.states, object) {
            let ready_us = ready_us(&self.registry, self.states, object, &head);
            // If a call would have to wait very long for its gas rate, mark the object as sleeping
            // too. It is then woken if the rate is raised.
            let is_stuck = |ready_us: u64| {
                ready_us.saturating_sub(BACK_OFF_US_MAX) > head.time_us.max(self.now())
            };
            if ready_us.is_none_or(is_stuck) {
                new.sleeps_under =
                    purse(&self.registry, self.states, object, &head).map(|purse| purse.holder);
            }
            if let Some(time_us) = ready_us.map(|ready_us| time_of(&head, ready_us))
                && new
                    .next
                    .is_none_or(|(other_us, other)| (time_us, head.call) < (other_us, other.call))
            {
                new.next = Some((time_us, head));
            }
        }
        new.next = new.next.map(|(time_us, head)| (time_us.max(earliest_us), head));
        let turn_index_key = |time_us: u64| ledger_key(b't', &[&time_us.to_be_bytes(), &object.0]);
        let sleeper_key = |sponsor: Address| ledger_key(b'z', &[&sponsor.0, &object.0]);
        let indexed = old
            .next
            .map(|(time_us, _)| turn_index_key(time_us))
            .into_iter()
            .chain(old.sleeps_under.map(sleeper_key));
        indexed.for_each(|key| self.remove(key));
        if let Some((time_us, head)) = new.next {
            self.put(turn_index_key(time_us), &(time_us, *object, head.call));
        }
        if let Some(sponsor) = new.sleeps_under {
            self.put(sleeper_key(sponsor), object);
        }
        match size::row(&new) {
            Some(row) => self.set(ledger_key(b'o', &[&object.0]), Some(row)),
            None => self.remove(ledger_key(b'o', &[&object.0])),
        }
    }
}
