//! A peer that means harm against a whole swarm, by sockets: it is dropped, the swarm stays up, and
//! another member is heard as before.
#![allow(clippy::unwrap_used, clippy::panic, reason = "tests")]

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use smt_gossip::{
    Admission, Bytes, Challenge, EventReceiver, NetworkTag, PeerAddr, PeerRole, SwarmConfig,
    SwarmEvent, SwarmHandle, keypair_from_seed, spawn,
};
use smt_hostile::{ATTACKS, Attack, Ground, Hostile, Material, Tally};

const NETWORK: NetworkTag = NetworkTag { oldest: 1, newest: 1, network: 7, genesis: [0xab; 32] };

/// Takes who says anything for a member.
#[derive(Debug)]
struct Claim(&'static [u8]);

impl Admission for Claim {
    fn introduce(&self, _: &Challenge) -> Vec<u8> {
        self.0.to_vec()
    }

    fn judge(&self, challenge: &Challenge, proof: &[u8]) -> Result<PeerRole, String> {
        Ok(if proof.is_empty() {
            PeerRole::Other
        } else {
            PeerRole::Member(challenge.speaker.to_bytes())
        })
    }
}

async fn member(seed: u8) -> (SwarmHandle, EventReceiver) {
    let keypair = keypair_from_seed(&mut [seed; 32]).unwrap();
    spawn(SwarmConfig::loopback(keypair, NETWORK, Arc::new(Claim(b"member")), &["t"]))
        .await
        .unwrap()
}

fn hostile(word: &'static [u8]) -> Hostile {
    Hostile {
        keypair: keypair_from_seed(&mut [99; 32]).unwrap(),
        network: NETWORK,
        admission: Arc::new(Claim(word)),
        material: Material { topic: "t".into(), messages: vec![b"an old header".to_vec()] },
    }
}

/// One attack for a while; the longest that a message of a member took meanwhile.
async fn under(
    attack: &'static Attack,
    by: &Hostile,
    victim: &PeerAddr,
    friend: &SwarmHandle,
    events: &mut EventReceiver,
) -> (Tally, Duration) {
    let stop = AtomicBool::new(false);
    let attacking = by.flood(
        std::slice::from_ref(victim),
        std::slice::from_ref(&attack),
        50_000.0,
        LONG,
        &stop,
    );
    let paying = async {
        let (begin, mut worst) = (Instant::now(), Duration::ZERO);
        while begin.elapsed() < Duration::from_millis(700) {
            let sent = Instant::now();
            friend.send(victim.peer, Bytes::from_static(b"a payment")).unwrap();
            let wait = async {
                while !matches!(events.recv().await, Some(SwarmEvent::Message { body, .. }) if body == "a payment")
                {
                }
            };
            tokio::time::timeout(LONG, wait)
                .await
                .unwrap_or_else(|_| panic!("{}: a message is lost", attack.name));
            worst = worst.max(sent.elapsed());
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
        stop.store(true, Ordering::Relaxed);
        worst
    };
    let (tallies, worst) = tokio::join!(attacking, paying);
    (tallies.get(attack.name).copied().unwrap(), worst)
}

/// The limit against hangs.
const LONG: Duration = Duration::from_secs(60);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: scripts/test networks"]
async fn every_attack_ends_and_nobody_else_notices() {
    let (victim, mut events) = member(1).await;
    let (friend, _heard) = member(2).await;
    let entry = PeerAddr { peer: victim.local_peer(), addr: victim.listen_addr().clone() };
    friend.add_peer(entry.clone());
    while friend.connected().is_empty() {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    for (name, by) in [("other peer", hostile(b"")), ("member", hostile(b"harm"))] {
        for attack in ATTACKS {
            // A member may send so much that a flood of this rate is none yet; what it says is
            // judged above the multiplexer.
            let is_dropped = name == "other peer" && attack.ground >= Ground::Yamux;
            let begin = Instant::now();
            loop {
                let (tally, worst) = under(attack, &by, &entry, &friend, &mut events).await;
                println!("{name}, {}: {tally:?}, a message took {worst:?} at most", attack.name);
                if tally.frames > 0 && (!is_dropped || tally.ended > 0) {
                    break;
                }
                assert!(
                    begin.elapsed() < LONG,
                    "{name}, {}: never hung up on, {tally:?}",
                    attack.name
                );
            }
            assert_eq!(victim.stats().restarts, 0, "{name}, {}: libp2p panicked", attack.name);
            assert_eq!(friend.connected(), [entry.peer], "{name}, {}", attack.name);
        }
    }
}
