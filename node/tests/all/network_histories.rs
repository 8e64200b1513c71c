//! Account histories and their cursors, at nodes that keep all, a part or none of them.

use crate::pruning::{retain, wait_pruned};
use crate::support::join::{Home, Network, Running, SEED, pay};
use crate::support::net::{LONG, Net, Person, eventually, node, turn};
use serde_json::json;
use smt_api::client::ClientError;
use smt_api::error::ErrorKind;
use smt_api::methods::GetAccountHistory;
use smt_api::schema::{AccountHistory, History};
use smt_types::ShardAddress;
use smt_types::message::NodeId;
use std::time::{Duration, SystemTime};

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
        let page = history(net, at, person, Some("oldest")).map_err(|error| error.to_string())?;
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
    for after in [first.next.as_deref(), Some("")] {
        assert_eq!(history(&net, lean, &bob, after).unwrap_err().kind(), Some(ErrorKind::Pruned));
    }
    let oldest = history(&net, lean, &bob, Some("oldest")).unwrap().entries.remove(0);
    assert!(oldest.cursor > first.next.unwrap() && oldest.time > first.entries[0].time);
}

#[test]
fn a_cursor_continues_at_every_node_or_is_refused() {
    let _turn = turn();
    let home = Home::paced("1", SEED, 100);
    let nodes = home.nodes();
    let network = Network::start_with(&home, |node, command| {
        if node != nodes[2] {
            retain(node, command);
        }
    });
    let net = network.net();
    let [alice, bob] = net.pair(ShardAddress::ROOT);
    let epochs = |at, params| net.at(at).client.call_value("smt_getEpochs", params);
    let founding = epochs(nodes[0], json!({})).unwrap()["next"][0].clone();
    let began = humantime::format_rfc3339_micros(SystemTime::now() - Duration::from_secs(5));
    pay(&net, nodes[0], &alice, 0, &bob);
    let first = wait_for_seqs(&net, nodes[0], &bob, &[0]).entries.remove(0);
    assert!(first.time > began.to_string(), "{first:?}");
    let now = history(&net, nodes[0], &bob, Some("now")).unwrap();
    assert!(now.entries.is_empty() && now.next.as_ref() > Some(&first.cursor));

    // Only the last node still has that payment.
    for node in &nodes[..2] {
        wait_pruned(net.at(*node), first.epoch.unwrap().0 + 1);
    }
    pay(&net, nodes[0], &alice, 1, &bob);
    let second = wait_for_seqs(&net, nodes[0], &bob, &[1]).entries.remove(0);
    wait_for_seqs(&net, nodes[2], &bob, &[0, 1]);
    let cursors = |after| {
        let entries = history(&net, nodes[2], &bob, Some(after)).unwrap().entries;
        Vec::from_iter(entries.into_iter().map(|entry| (entry.cursor, entry.time)))
    };
    let both = [&first, &second].map(|entry| (entry.cursor.clone(), entry.time.clone()));
    assert_eq!(cursors(""), both);
    assert_eq!(cursors(&first.cursor), both[1..]);
    // The others do not pass on its word, which could be a liar's.
    let refusals = [
        history(&net, nodes[0], &bob, Some(&first.cursor)).unwrap_err(),
        epochs(nodes[0], json!({ "cursor": founding })).unwrap_err(),
    ];
    assert_eq!(refusals.map(|refusal| refusal.kind()), [Some(ErrorKind::Pruned); 2]);
    let (mut cursor, mut seqs) = (founding.clone(), Vec::new());
    // Both kinds of cursor begin with the epoch, and `ff` follows at an epoch's end.
    while cursor.as_str() < Some(&format!("{}ff", &second.cursor[..20])) {
        let page = epochs(nodes[2], json!({ "cursor": cursor })).unwrap();
        seqs.extend(page["payments"].as_array().unwrap().iter().map(|row| row["seq"].clone()));
        cursor = page["next"][0].clone();
    }
    assert_eq!(seqs, ["0", "1"]);

    // The last digit of a cursor belongs to its header's digest.
    let forked = |cursor: &str| {
        let (rest, digit) = cursor.split_at(cursor.len() - 1);
        format!("{rest}{}", if digit == "0" { 1 } else { 0 })
    };
    let kind = |after: &str| history(&net, nodes[2], &bob, Some(after)).unwrap_err().kind();
    assert_eq!(kind(&forked(&second.cursor)), Some(ErrorKind::Undone));
    assert_eq!(kind(founding.as_str().unwrap()), Some(ErrorKind::InvalidParams));
    let refusal = epochs(nodes[2], json!({ "cursor": forked(founding.as_str().unwrap()) }));
    assert_eq!(refusal.unwrap_err().kind(), Some(ErrorKind::Undone));
}
