//! The executors of replicas. Their results are delayed like messages, and reach whichever life of
//! the replica runs by then.

use super::*;
use smt_consensus::order::log::OPEN_MAX;
use smt_consensus::{Column, Write};
use smt_types::log::Entry;

impl World {
    pub(super) fn hand_to_executor(&mut self, node: usize, job: Job) {
        let mut delay = self.running.below(self.faults.job_max);
        if !self.calm && self.running.chance(self.faults.straggle / 4) {
            self.count("slow executor");
            delay += self.running.below(1_500_000);
        }
        self.at(delay, Event::Ran { node, job });
    }

    pub(super) fn ran(&mut self, node: usize, job: &Job) -> Result<(), Broken> {
        let results = job.run();
        self.note(|w| format!("{} has run {results:?}", w.nodes[node].me));
        if let Some(replica) = &self.nodes[node].replica
            && !(self.faults.deludes && self.nodes[node].is_liar)
        {
            self.watch.gas.runs(replica.ledger(), &results)?;
        }
        self.step(node, Input::Ran(results))
    }

    /// A replica has made a step with these writes. If it is the sequencer, its entries are not far
    /// ahead of its executor.
    pub(super) fn keeps_to_its_executor(
        &self,
        node: usize,
        writes: &[Write],
    ) -> Result<(), Broken> {
        let host = &self.nodes[node];
        let Some(replica) = host.replica.as_ref().filter(|_| !self.watch.liars.contains(&host.id))
        else {
            return Ok(());
        };
        let (me, ran) = (replica.me(), replica.ledger().ran());
        let rows = writes
            .iter()
            .filter(|write| write.column == Column::Entry)
            .filter_map(|write| write.value.as_ref());
        for header in rows.map(|row| Entry::from_bytes(row, usize::MAX).unwrap().signed.header) {
            let is_near = header.sequencer != me.replica || header.position <= ran + OPEN_MAX;
            hold!("15 one log", is_near, "{me} makes entry {} and has run {ran}", header.position);
        }
        Ok(())
    }
}
