//! Nodes that keep no account histories.

use crate::support::join::{Home, Network, Running, SEED, pay};
use crate::support::net::{LONG, Net, Person, eventually, node, turn};
use smt_api::client::ClientError;
use smt_api::error::ErrorKind;
use smt_api::methods::GetAccountHistory;
use smt_api::schema::{AccountHistory, History};
use smt_types::ShardAddress;
use smt_types::message::NodeId;

fn history(
    net: &Net,
    at: NodeId,
    person: &Person,
    after: Option<&str>,
) -> Result<History, ClientError> {
    let query = AccountHistory {
        address: person.text(),
        limit: None,
        before: None,
        after: after.map(str::to_owned),
    };
    net.at(at).client.call::<GetAccountHistory>(&query)
}

/// Waits until the history at a node has the payments with these seqs, oldest first.
fn wait_for_seqs(net: &Net, at: NodeId, person: &Person, wanted: &[u64]) -> History {
    eventually("the history has the payments", LONG, || {
        let page = history(net, at, person, Some("")).map_err(|error| error.to_string())?;
        let seqs: Vec<u64> = page.entries.iter().map(|entry| entry.seq.0).collect();
        if seqs == wanted { Ok(page) } else { Err(format!("it has {seqs:?}")) }
    })
}

#[test]
fn a_node_without_histories_forwards_or_refuses_and_hides_no_gap() {
    let _turn = turn();
    let home = Home::new("1", SEED);
    let [lean, other, full] = [0, 1, 2].map(|replica| node(ShardAddress::ROOT, replica));
    let run = |node, has_histories: bool| {
        let mut command = home.listed(node);
        command.env("SMT_ACCOUNT_HISTORIES", has_histories.to_string());
        command
    };
    let mut network = Network::of(&home, |node| run(node, node != other));
    let net = network.net();
    let mut restart = |node, has_histories| {
        network.running.remove(&node);
        network.running.insert(node, Running::start(run(node, has_histories)));
        net.wait_ready();
    };
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    pay(&net, lean, &alice, 0, &bob);
    let first = wait_for_seqs(&net, lean, &bob, &[0]);

    // The only replica that keeps them answers for the others.
    restart(lean, false);
    pay(&net, lean, &alice, 1, &bob);
    for at in [lean, other] {
        assert_eq!(wait_for_seqs(&net, at, &bob, &[0, 1]).first_epoch, None);
    }

    // Whichever replica is asked first, the one with the whole history answers.
    restart(other, true);
    for _ in 0..3 {
        assert_eq!(history(&net, lean, &bob, Some("")).unwrap().entries.len(), 2);
        assert_eq!(history(&net, lean, &bob, first.next.as_deref()).unwrap().entries.len(), 1);
    }

    restart(other, false);
    restart(full, false);
    eventually("the error names the setting", LONG, || match history(&net, lean, &bob, None) {
        Err(error)
            if error.kind() == Some(ErrorKind::NotAvailable)
                && error.to_string().contains("account_histories") =>
        {
            Ok(())
        }
        answer => Err(format!("{answer:?}")),
    });

    // A client that follows the account from before the gap must not skip the second payment.
    restart(lean, true);
    pay(&net, lean, &alice, 2, &bob);
    assert!(wait_for_seqs(&net, lean, &bob, &[2]).first_epoch.is_some());
    assert_eq!(
        history(&net, lean, &bob, first.next.as_deref()).unwrap_err().kind(),
        Some(ErrorKind::Pruned)
    );
}
