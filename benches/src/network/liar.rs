//! `smt-bench lie` takes a replica's seat with its real keys, and lies to its peers.
//!
//! The liar keeps no state. Whenever it hears an honest record, it signs two conflicting records of
//! the same kind, and sends one to each half of its committee. So its lies are always about the
//! current batches, cuts and log entries, and their signatures are valid. It proposes no cut and
//! orders no operation when it is its turn, and it answers every request falsely.

use std::path::PathBuf;

use anyhow::{Context, Result};
use serde_json::json;
use smt_api::error::{ErrorKind, RpcError};
use smt_gossip::{Bytes, SwarmEvent};
use smt_replica::peers::forwarded;
use smt_replica::sync;
use smt_types::message::{MAX_MESSAGE_BYTES, Message};
use smt_types::{Bitmap, Bounded, Canonical as _, Digest, Epoch, Signer as _};

use super::seat::{Founded, Seat};
use crate::interrupt::interrupted;

/// After so many pairs of records, the liar sends both of each pair to everybody. Until then, no
/// single peer can convict it from what it has received.
const SECRET_PAIRS: u64 = 300;

/// Flags of `smt-bench lie`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// Directory with the `genesis.bin` and `network.toml` of your own test network.
    #[arg(value_name = "DIR")]
    network: PathBuf,
    /// The key file of a stopped replica of the genesis. Its seat needs new keys afterwards.
    #[arg(long, value_name = "FILE")]
    keys: PathBuf,
}

/// How much the liar has lied.
#[derive(Clone, Copy, Debug, Default, serde::Serialize)]
pub struct Lies {
    /// The pairs of conflicting records that it has signed.
    pairs: u64,
    /// The requests that it has answered falsely.
    answers: u64,
}

struct Liar {
    seat: Seat,
    lies: Lies,
}

impl Liar {
    fn handle(&mut self, event: SwarmEvent) {
        match event {
            SwarmEvent::Message { body, .. } => {
                if let Ok(heard) = Message::from_bytes(&body, MAX_MESSAGE_BYTES) {
                    self.equivocate(&heard);
                }
            }
            SwarmEvent::Request { body, reply, .. }
            | SwarmEvent::OtherRequest { body, reply, .. } => {
                self.lies.answers = self.lies.answers.saturating_add(1);
                reply.send(false_answer(&body)).ok();
            }
            _ => {}
        }
    }

    /// Signs one record that agrees with `heard` and one that does not, and sends them to
    /// different peers.
    fn equivocate(&mut self, heard: &Message) {
        let [Some(one), Some(other)] = [true, false].map(|agrees| self.imitate(heard, agrees))
        else {
            return;
        };
        self.lies.pairs = self.lies.pairs.saturating_add(1);
        let shown = if self.lies.pairs > SECRET_PAIRS { 2 } else { 1 };
        let mut pair = [one, other].map(|message| Bytes::from(message.to_bytes()));
        for (_, peer) in &self.seat.committee {
            // A peer may have disconnected the liar.
            self.seat.swarm.send_all(*peer, pair.iter().take(shown).cloned().collect()).ok();
            pair.reverse();
        }
    }

    /// Returns the liar's own version of an honest record, or `None` if it does not imitate this
    /// kind. If it `agrees`, it votes for every payment, and so for both of two rivals.
    fn imitate(&self, heard: &Message, agrees: bool) -> Option<Message> {
        let digest = |honest| if agrees { honest } else { Digest([0xee; 32]) };
        let bits = |honest: &Bitmap| Bitmap::from_fn(honest.count(), |_| agrees);
        macro_rules! signed {
            ($record:ident) => {{
                $record.replica = self.seat.index;
                $record.signature = self.seat.secrets.sign(&$record.digest());
                $record
            }};
        }
        Some(match heard.clone() {
            Message::Batch(_, Some(mut vote)) | Message::Vote(mut vote, _) => {
                vote.bits = bits(&vote.bits);
                Message::Vote(signed!(vote), Bounded::default())
            }
            Message::Applied(mut applied) => {
                applied.bits = bits(&applied.bits);
                Message::Applied(signed!(applied))
            }
            Message::Report(mut report) => {
                report.doubt = !agrees;
                Message::Report(signed!(report))
            }
            Message::CutVote(mut vote) => {
                vote.value = digest(vote.value);
                Message::CutVote(signed!(vote))
            }
            Message::LogVote(mut vote) => {
                vote.point.entry = digest(vote.point.entry);
                Message::LogVote(signed!(vote))
            }
            Message::HeaderSignature(mut signed) => {
                signed.header.state = digest(signed.header.state);
                signed.signature = signed.header.sign(self.seat.index, &self.seat.secrets);
                Message::HeaderSignature(signed)
            }
            _ => return None,
        })
    }
}

/// Refuses forwarded calls with an error that sounds final. To any other request, it claims to be
/// far ahead of the asker.
fn false_answer(request: &[u8]) -> Bytes {
    let Some(calls) = forwarded::decode_request(request) else {
        let far = Epoch(1 << 40);
        let standing = sync::Standing { decided: far, oldest: Epoch(0), held: Some(far) };
        return sync::Answer::Standing(standing).to_bytes().into();
    };
    let refusal = json!({ "Err": RpcError::new(ErrorKind::UnknownAccount, "this is a lie") });
    let refuse = |call: &forwarded::Call| forwarded::Answer {
        id: call.id,
        outcome: refusal.to_string().into_bytes(),
        is_behind: false,
        spent_us: 0,
    };
    calls.iter().map(refuse).collect::<Vec<_>>().to_bytes().into()
}

/// Lies until SIGTERM or Ctrl-C.
///
/// # Errors
/// The files cannot be read, the keys have no seat, or the seat's address is in use.
pub fn run(options: &Options) -> Result<Lies> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(lie(options))
}

async fn lie(options: &Options) -> Result<Lies> {
    let founded = Founded::read(&options.network)?;
    let (seat, mut events) = founded.take_seat(&options.keys, |_| true).await?;
    let mut liar = Liar { seat, lies: Lies::default() };
    let mut interrupt = std::pin::pin!(interrupted());
    loop {
        tokio::select! {
            event = events.recv() => liar.handle(event.context("the swarm has ended")?),
            signal = &mut interrupt => return Ok(signal.map(|()| liar.lies)?),
        }
    }
}
