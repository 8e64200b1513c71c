//! The network between them, and the owners who submit.

use super::*;

impl World {
    /// A message leaves.
    pub(super) fn send(&mut self, from: usize, to: usize, message: &Rc<Message>) {
        self.transmit(from, to, message, false);
    }

    /// The same for a message that may be forged.
    pub(super) fn transmit(
        &mut self,
        from: usize,
        to: usize,
        message: &Rc<Message>,
        is_forged: bool,
    ) {
        let [sender, receiver] = [from, to].map(|node| self.nodes[node].id);
        if self.faults.is_routed
            && !self.shape.connects(sender, receiver)
            && self.watch.rogue != Some(sender.shard)
        {
            return;
        }
        self.counts.messages += 1;
        if self.blocked.contains_key(&(from, to)) {
            self.count("message into a partition");
            return;
        }
        if self.lost_kinds.contains(&message.kind()) {
            return;
        }
        if !self.calm && self.random.chance(self.faults.loss) {
            self.count("loss");
            return;
        }
        if let Some((kind, share)) = self.faults.mute
            && !self.calm
            && message.kind() == kind
            && self.random.chance(share)
        {
            self.count("loss of one kind");
            return;
        }
        let copies = if !self.calm && self.random.chance(self.faults.duplicate) {
            self.count("duplicate");
            2
        } else {
            1
        };
        for _ in 0..copies {
            let mut delay = self.delay(from, to);
            if self.faults.is_siege {
                delay = self.siege.arrival((from, to), self.now + delay, message) - self.now;
            }
            let event = Event::Deliver {
                to,
                from,
                sender: self.nodes[from].me,
                message: message.clone(),
                is_forged,
            };
            self.at(delay, event);
        }
    }

    pub(super) fn delay(&mut self, from: usize, to: usize) -> u64 {
        let (base, spread) = self.faults.delay;
        let mut delay = base + self.random.below(spread) + self.link_delay(from, to);
        if self.nodes[from].id.shard != self.nodes[to].id.shard {
            delay += self.faults.far;
        }
        if self.calm {
            return delay;
        }
        delay += self.relay_delay([from, to].map(|node| self.nodes[node].id.shard));
        if let Some((slow, wait)) = self.faults.slow
            && (slow == from || slow == to)
        {
            self.count("slow");
            delay += self.random.between(wait / 2, wait);
        }
        if self.random.chance(self.faults.straggle) {
            self.count("straggler");
            delay += self.random.below(1_000_000);
        }
        delay
    }

    pub(super) fn deliver(
        &mut self,
        to: usize,
        machine: usize,
        from: NodeId,
        message: Rc<Message>,
        is_forged: bool,
    ) -> Result<(), Broken> {
        if self.nodes[to].is_liar && !self.watch.liars.contains(&from) {
            self.overhear(to, &message)?;
        }
        if self.nodes[to].replica.is_none() {
            return Ok(());
        }
        if from.is_follower() {
            return self.answer(to, machine, &message);
        }
        let (kind, text) = (message.kind(), self.log.is_some().then(|| brief(&message)));
        let forgery = (is_forged && !self.nodes[to].is_liar).then(|| adversary::kind(&message));
        let heard = match Rc::unwrap_or_clone(message) {
            // The liar's forgeries among these would make its replica retire at every start.
            Message::Records(_) if self.nodes[to].is_liar => Message::Records(Box::default()),
            message => message,
        };
        let is_liar = self.watch.liars.contains(&from) || self.watch.rogue == Some(from.shard);
        let repeated = match &heard {
            Message::Proposal(it) if it.reports.is_empty() && !is_liar => Some((it.epoch, it.view)),
            _ => None,
        };
        match self.nodes[to].machine.gate.message(from, heard) {
            Ok(verified) => {
                self.note(|w| {
                    format!("{} <- {from}: {}", w.nodes[to].me, text.unwrap_or_default())
                });
                let is_accepted = self.accepts(to, Input::Message(from, verified))?;
                if is_accepted && kind == "cursor" {
                    self.raises_no_false_alarm(machine, to)?;
                }
                if let Some(kind) =
                    forgery.filter(|kind| is_accepted || adversary::RELAYED.contains(kind))
                {
                    *self.counts.accepted.entry(kind).or_default() += 1;
                }
                repeated.filter(|_| is_accepted).map_or(Ok(()), |view| self.has_prepared(to, view))
            }
            Err(Refused::Unknown(_)) => {
                self.note(|w| {
                    format!("{} does not know the committee of {kind} from {from}", w.nodes[to].me)
                });
                self.send(to, machine, &Rc::new(self.nodes[to].machine.ask_for_hand_overs()));
                Ok(())
            }
            Err(Refused::Closed(_)) => {
                self.note(|w| {
                    format!(
                        "{} drops {} from {from}: closed",
                        w.nodes[to].me,
                        text.unwrap_or_default()
                    )
                });
                Ok(())
            }
            // A replayed message may be an honest one that was meant for somebody else.
            Err(_) if is_liar => {
                self.count("lie refused at the gate");
                Ok(())
            }
            Err(Refused::Misbehaviour(evidence)) => Err((
                "no evidence against an honest replica",
                format!("the gate of {} finds {}", self.nodes[to].id, evidence.kind()),
            )),
            Err(error) => Err((
                "an honest message is accepted",
                format!("{} refuses {} of {from}: {error}", self.nodes[to].id, kind),
            )),
        }
    }

    pub(super) fn submit(&mut self, to: usize, payment: SignedPayment) -> Result<(), Broken> {
        let verified = self.nodes[to].machine.gate.payment(payment);
        match verified {
            Ok(payment) => self.step(to, Input::Submit(0, payment)),
            Err(error) => Err(("an honest message is accepted", format!("a payment: {error}"))),
        }
    }

    pub(super) fn burst(&mut self, client: usize) {
        let is_patron = self.clients[client].is_patron;
        // A floor that the leap has raised is lowered to some seconds ahead of the true time.
        self.watch.ids.protected_until_us = (self.faults.leap > 0).then_some(self.now + 10_000_000);
        self.renew_ids(client);
        let World { clients, shape, faults, watch, random, now, .. } = self;
        let sent = if let Some(wallet) = clients[client].wallet.take() {
            self.use_wallet(client, wallet)
        } else if is_patron {
            if !self.is_ending {
                self.buy(client);
            }
            self.clients[client].again(&self.shape, &self.watch, &mut self.random, usize::MAX)
        } else if self.is_ending {
            clients[client].repent(shape, *now, watch, random);
            clients[client].again(shape, watch, random, 4)
        } else {
            clients[client].burst(shape, faults, *now, watch, random)
        };
        for (gateway, payment) in sent {
            let to = self.index_of(gateway);
            if let Some(adversary) = self.adversaries.get_mut(&gateway.shard)
                && self.nodes[to].is_liar
                && self.faults.small.is_some()
            {
                adversary.learn(&payment);
                // The liar's replica would get the payment certified at once, which leaves nothing
                // to forge with.
                if self.clients[client].is_wild || self.random.chance(500) {
                    continue;
                }
            }
            let delay = self.random.between(100, 5_000);
            self.at(delay, Event::Submit { to, payment: Box::new(payment) });
        }
        let wait = self.random.wait(if is_patron {
            700_000
        } else {
            self.client_pause(self.faults.burst_every)
        });
        self.at(wait, Event::Burst { client });
    }
}
