//! Replicas as the driver runs them: steps, group commit, crash and restart.

use super::*;
use crate::store::index_at_once;

impl World {
    pub(super) fn local(&self, node: usize) -> u64 {
        (self.now + self.nodes[node].offset - self.faults.skew)
            .saturating_add_signed(self.nodes[node].wrong_us)
    }

    pub(super) fn params(&self) -> Params {
        let Faults { batch_max, answer_wait: answer_wait_us, cut_slice, answer_bytes, .. } =
            self.faults;
        // Where entries are fetched quickly, replicas that are behind also run out of memory for
        // them.
        let backlog_bytes = if answer_bytes < 1 << 20 { usize::MAX } else { 64 << 10 };
        let params = Params {
            batch_max,
            answer_wait_us,
            cut_slice,
            answer_bytes,
            backlog_bytes,
            ..Params::default()
        };
        let params =
            Params { cut_credits: self.faults.cut_credits.unwrap_or(params.cut_credits), ..params };
        let (retain_ids, ids_kept_us_min) =
            self.faults.ids.unwrap_or((params.retain_ids, params.ids_kept_us_min));
        let params = Params { retain_ids, ids_kept_us_min, ..params };
        let Some(small) = self.faults.small else { return params };
        Params {
            window_batches: small.batches * self.shape.replicas,
            window_payments: small.payments * self.shape.replicas,
            keep_open_us: small.keep_open_us,
            cut_credits: small.credits,
            hold_max: small.queue,
            ..params
        }
    }

    pub(super) fn restart(&mut self, node: usize, life: u64) -> Result<(), Broken> {
        if self.nodes[node].life != life
            || self.nodes[node].replica.is_some()
            || self.nodes[node].is_gone
        {
            return Ok(());
        }
        let (now, params) = (self.local(node), self.params());
        // A crash before the sync may keep a record nonetheless, and the replica goes on from
        // there.
        for fact in std::mem::take(&mut self.nodes[node].overtaken) {
            let (id, store) = (self.nodes[node].id, &self.nodes[node].store);
            if fact.is_in(store) {
                self.watch.fact(id, &fact, store)?;
            }
        }
        let host = &mut self.nodes[node];
        let replica =
            host.machine.start(&self.shape, &host.store, params, now).map_err(|error| {
                ("7 trie root independent of order", format!("{} does not open: {error}", host.id))
            })?;
        self.watch.starts(&replica, &host.store);
        host.replica = Some(replica);
        host.tick_at = u64::MAX;
        host.doom = None;
        self.note(|w| format!("{} starts", w.nodes[node].id));
        self.take_role(node);
        self.arm(node);
        self.approve(node)
    }

    pub(super) fn stop(&mut self, node: usize, down: u64) {
        let host = &mut self.nodes[node];
        if host.replica.take().is_none() {
            return;
        }
        host.life += 1;
        host.overtaken.extend(host.waiting.drain(..).flat_map(|group| group.facts));
        host.flushing = false;
        host.answers.clear();
        host.doom = None;
        host.pruner = Pruner::new(host.id.shard);
        let lost = host.store.crash(&mut self.random);
        let (id, life) = (host.id, host.life);
        if self.faults.skew > 0 && self.random.chance(300) {
            self.nodes[node].offset = self.random.between(0, 2 * self.faults.skew);
        }
        self.count("crash");
        if lost > 0 {
            self.count("crash that lost writes");
        }
        self.note(|_| format!("{id} crashes and loses {lost} write sets"));
        self.at(down, Event::Restart { node, life });
    }

    pub(super) fn step(&mut self, node: usize, input: Input) -> Result<(), Broken> {
        self.accepts(node, input).map(drop)
    }

    /// Makes a step, and returns whether the replica has had a use for the input.
    pub(super) fn accepts(&mut self, node: usize, input: Input) -> Result<bool, Broken> {
        let now = self.local(node);
        let host = &mut self.nodes[node];
        let Some(replica) = &mut host.replica else { return Ok(false) };
        let mut effects = Effects::default();
        // Inputs that come during a sync form a group, whose timers the node runs last.
        let is_grouped = host.flushing && !matches!(input, Input::Tick);
        let step = if is_grouped { Replica::receive } else { Replica::step };
        let stepped = guarded(|| {
            step(replica, now, input, &host.store, &mut effects);
            Ok(())
        });
        if stepped.is_err() && host.is_liar && self.faults.deludes {
            // A replica that believes false signatures has every right to fail an assertion.
            self.stop(node, u32::MAX.into());
            return Ok(false);
        }
        stepped?;
        index_at_once(&mut effects);
        let is_accepted = effects.ignored.is_none();
        self.watch.writes(host.me, &effects.writes, &host.store)?;
        let was = host.me;
        self.keeps_to_its_executor(node, &effects.writes)?;
        self.keeps_floor_near(node, &effects)?;
        self.take_role(node);
        self.done(node, was, effects);
        if !is_grouped {
            self.arm(node);
        }
        Ok(is_accepted)
    }

    /// The one rule of the driver, with group commit: writes now, and everything waits for the same
    /// sync.
    pub(super) fn done(&mut self, node: usize, was: NodeId, effects: Effects) {
        self.counts.steps += 1;
        self.digest_effects(node, &effects);
        let Effects { index: _, writes, sync, out, run, ignored } = effects;
        if let Some(job) = run {
            self.hand_to_executor(node, job);
        }
        if self.log.is_some() {
            if let Some(reason) = ignored {
                self.note(|w| format!("{} ignores it: {reason}", w.nodes[node].me));
            }
            for effect in &out {
                let text = describe(effect);
                self.note(|w| format!("{} {text}", w.nodes[node].me));
            }
        }
        let host = &mut self.nodes[node];
        host.store.write(&writes);
        // The step that gives or takes a seat speaks as a member.
        let by = if was.is_follower() { host.me } else { was };
        let facts = watch::facts(&writes);
        if !sync && out.is_empty() && facts.is_empty() {
            return;
        }
        host.waiting.push_back(Waiting { sync, facts, out, by });
        let (doomed, life) = (host.doom.is_some() && sync, host.life);
        let flushing = std::mem::replace(&mut host.flushing, true);
        if doomed && host.doom == Some(Doom::Before) {
            let down = self.random.below(self.faults.down);
            self.count("crash before a sync");
            self.stop(node, down);
            return;
        }
        if sync && let Some(left) = &mut host.syncs_left {
            if *left == 0 {
                return self.kill(node);
            }
            *left -= 1;
        }
        if !flushing {
            let wait = if sync { self.random.between(20, self.faults.sync) } else { 0 };
            self.at(wait, Event::Flush { node, life });
        }
    }

    pub(super) fn flush(&mut self, node: usize, life: u64) -> Result<(), Broken> {
        if self.nodes[node].life != life || self.nodes[node].replica.is_none() {
            return Ok(());
        }
        let host = &mut self.nodes[node];
        host.flushing = false;
        let groups: Vec<Waiting> = host.waiting.drain(..).collect();
        let sync = groups.iter().any(|group| group.sync);
        if sync {
            host.store.sync();
        }
        let id = host.id;
        let mut left = usize::MAX;
        if sync && host.doom == Some(Doom::After) {
            let all = groups.iter().map(|group| group.out.len()).sum::<usize>();
            left = self.random.index(all + 1);
        }
        for group in groups {
            for fact in &group.facts {
                self.watch.fact(id, fact, &self.nodes[node].store)?;
            }
            for effect in group.out {
                if left == 0 {
                    break;
                }
                left -= 1;
                // What leaves is sent by whom the replica took itself for then.
                let me = std::mem::replace(&mut self.nodes[node].me, group.by);
                self.leave(node, effect)?;
                self.nodes[node].me = me;
            }
        }
        self.send_answers(node)?;
        self.arm(node);
        if left < usize::MAX && self.nodes[node].doom == Some(Doom::After) {
            let down = self.random.below(self.faults.down);
            self.count("crash while sending");
            self.stop(node, down);
        }
        Ok(())
    }

    pub(super) fn leave(&mut self, node: usize, effect: Effect) -> Result<(), Broken> {
        let id = self.nodes[node].id;
        let follows = self.nodes[node].me.is_follower();
        self.keeps_terms(node, &effect)?;
        match effect {
            Effect::Send(to, ask @ Message::Ask(_)) if follows => {
                self.ask_member(node, to, &Rc::new(ask))
            }
            Effect::Send(..) | Effect::Broadcast(_) | Effect::Publish(_) if follows => {}
            Effect::Send(to, message) => {
                self.watch.sends(id, to, &message)?;
                self.watch.leaves(id, &message, &self.nodes[node].store)?;
                self.speak_to(node, message, |member| member == to)?;
            }
            Effect::Broadcast(message) => {
                self.watch.leaves(id, &message, &self.nodes[node].store)?;
                self.speak_to(node, message, |member| member.shard == id.shard && member != id)?;
            }
            Effect::Publish(header) => {
                let is_near =
                    |member: NodeId| member.shard.parent() == id.shard.parent() && member != id;
                self.speak_to(node, Message::Header(header), is_near)?;
            }
            Effect::Event(event) => {
                self.nodes[node].machine.hear(&event);
                match &event {
                    smt_consensus::Event::Voting => self.votes(node),
                    smt_consensus::Event::Evidence(evidence, _)
                        if !self.watch.liars.contains(&id) =>
                    {
                        self.counts.evidence.insert(evidence.kind());
                    }
                    _ => {}
                }
                self.watch.event(id, &event, &self.nodes[node].store)?;
            }
            Effect::Done(token, answer) => self.answered(node, token, &answer)?,
            Effect::Reply(..) => {}
        }
        Ok(())
    }

    /// A message goes to each machine that takes itself for a member that `fits`. For a while two
    /// may do so for one seat.
    fn speak_to(
        &mut self,
        from: usize,
        message: Message,
        fits: impl Fn(NodeId) -> bool,
    ) -> Result<(), Broken> {
        self.may_leave(from, &message)?;
        let message = Rc::new(self.list_unpaid(from, message));
        self.speak(from, &self.machines(|node| node.me == node.id && fits(node.id)), &message)
    }

    pub(super) fn arm(&mut self, node: usize) {
        let Some(deadline) = self.nodes[node].replica.as_ref().and_then(Replica::deadline) else {
            return;
        };
        // The node's clock runs as fast as ours, only from another start.
        let at = self.now + deadline.saturating_sub(self.local(node));
        if at < self.nodes[node].tick_at {
            self.nodes[node].tick_at = at;
            self.at(at - self.now, Event::Tick { node });
        }
    }

    pub(super) fn tick(&mut self, node: usize) -> Result<(), Broken> {
        if self.nodes[node].tick_at > self.now {
            return Ok(());
        }
        self.nodes[node].tick_at = u64::MAX;
        let now = self.local(node);
        let due = self.nodes[node]
            .replica
            .as_ref()
            .and_then(Replica::deadline)
            .is_some_and(|at| at <= now);
        if due {
            return self.step(node, Input::Tick);
        }
        self.arm(node);
        Ok(())
    }

    /// The machine that clients of a seat reach.
    pub(super) fn index_of(&self, id: NodeId) -> usize {
        self.nodes.iter().rposition(|node| node.me == id).unwrap_or_else(|| self.newest_at(id))
    }
}
