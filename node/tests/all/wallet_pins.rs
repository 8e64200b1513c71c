//! The wallet pins each network's number to one genesis.

use crate::support::net::LONG;
use crate::support::paynode::{PayNode, payer};
use crate::support::serve::serve;
use smt_client::Stage;
use smt_types::{Address, Amount, Canonical as _, Digest, NetworkId, NetworkKind, Purpose, Seq};
use smt_wallet::ids::Request;
use smt_wallet::network::{Network, NetworkError};
use smt_wallet::remote::Remote;
use smt_wallet::send::{Sender, Terms};
use std::path::Path;
use std::sync::Arc;

fn stand_in(number: u32, variant: u8) -> Arc<PayNode> {
    Arc::new(PayNode::new(number, variant))
}

fn contact(
    dir: &Path,
    node: &Arc<PayNode>,
    wanted: Option<Digest>,
) -> Result<Network, NetworkError> {
    Remote::new(Some(serve(node).parse().unwrap())).network(dir, wanted)
}

/// Pays, and returns the payment's seq.
fn pay(dir: &Path, node: &Arc<PayNode>, amount: u64) -> Seq {
    let remote = Remote::new(Some(serve(node).parse().unwrap()));
    let network = remote.network(dir, None).unwrap();
    let terms = Terms { payee: Address([9; 32]), amount: Some(Amount(amount)), memo: Vec::new() };
    let sender = Sender::new(&remote, &network, payer().public().address(), LONG).unwrap();
    let request = Request::named(smt_client::new_id());
    Seq(sender.pay(&payer(), &request, &terms, |_| false, Stage::Final).unwrap().seq)
}

#[test]
fn another_genesis_of_the_same_number_is_refused_until_the_old_one_is_forgotten() {
    let (dir, node, other) = (tempfile::tempdir().unwrap(), stand_in(7, 0), stand_in(7, 1));
    pay(dir.path(), &node, 5);
    let refused = contact(dir.path(), &other, None);
    assert!(matches!(refused, Err(NetworkError::OtherGenesis { .. })));
    let wanted = Some(smt_types::Digest([1; 32]));
    assert!(matches!(contact(dir.path(), &node, wanted), Err(NetworkError::Hash { .. })));
    let away = Network::forget(dir.path(), node.genesis.network).unwrap();
    assert!(away.join("pin.json").exists());
    assert_eq!(pay(dir.path(), &other, 5), Seq(0));
    // A third network of another number has a directory of its own.
    assert_eq!(pay(dir.path(), &stand_in(8, 0), 5), Seq(0));
}

#[test]
fn damaged_genesis_file_is_fetched_again_and_checked() {
    let (dir, node) = (tempfile::tempdir().unwrap(), stand_in(7, 0));
    let network = contact(dir.path(), &node, None).unwrap();
    std::fs::write(network.dir().join("genesis"), b"x").unwrap();
    assert!(Network::known(dir.path(), network.id()).is_err());
    assert_eq!(contact(dir.path(), &node, None).unwrap().hash(), network.hash());
    assert!(Network::by_hash(dir.path(), network.hash()).is_ok());
}

#[test]
fn network_of_value_is_named_by_its_hash() {
    let dir = tempfile::tempdir().unwrap();
    // Its payments would count in the network of value with that number.
    let mut disguised = PayNode::new(7, 0);
    disguised.genesis.network = NetworkId(7);
    let disguised = Arc::new(disguised);
    let refused = contact(dir.path(), &disguised, None);
    assert!(matches!(refused, Err(NetworkError::Unnamed(_))), "{refused:?}");
    let mut node = PayNode::new(7, 0);
    node.genesis.purpose = Purpose::Value;
    let node = Arc::new(node);
    let refused = contact(dir.path(), &node, None);
    assert!(matches!(refused, Err(NetworkError::Unnamed(_))), "{refused:?}");
    let hash = smt_wallet::network::genesis_hash(&node.genesis).unwrap();
    contact(dir.path(), &node, Some(hash)).unwrap();
    assert_eq!(contact(dir.path(), &node, None).unwrap().hash(), hash);
    // Another one of the same number: nobody is told to forget what was paid.
    let error = contact(dir.path(), &stand_in(7, 1), None).unwrap_err().to_string();
    assert!(!error.contains("forget"), "{error}");
    let named = tempfile::tempdir().unwrap();
    Network::pin(named.path(), hash, &node.genesis.to_bytes()).unwrap();
    contact(named.path(), &node, None).unwrap();
}

#[test]
fn test_network_is_named_by_its_hash() {
    let (dir, mut node) = (tempfile::tempdir().unwrap(), PayNode::new(7, 0));
    node.genesis.network = NetworkKind::Test.number_from(7);
    node.genesis.purpose = Purpose::Test(None);
    let node = Arc::new(node);
    let refused = contact(dir.path(), &node, None);
    assert!(matches!(refused, Err(NetworkError::Unnamed(_))), "{refused:?}");
    let hash = smt_wallet::network::genesis_hash(&node.genesis).unwrap();
    contact(dir.path(), &node, Some(hash)).unwrap();
}
