//! Follows "Connect a client" and "Rust". Its argument is an endpoint, and `rust.key` is a new key
//! in that endpoint's shard. Other shards' replicas take turns, and one of them may lag.

#[rustfmt::skip]
#[path = "generated/kiosk_client.rs"]
mod kiosk_client;

use kiosk_client::Kiosk;
use smt_client::{
    ChangeKind, Connection, Direction, Key, Payout, Prefix, RequestId, Result, Stage, State,
    Wallet, new_id,
};
use std::time::Duration;

const GENESIS: &str = "1569089fb0ba44370f20481e5f5b5d03104ef91650e6337dca6cb379c18528ac";
const KIOSK: &str = "smtdev18tgltwy3292f2qtscxzxrvktktzjuzj8d6h2k6h73ul8h8jdx3xsycvx2w";
const TIMEOUT: Duration = Duration::from_secs(120);

async fn payments(connection: &Connection, wallet: &Wallet) -> Result<()> {
    let (shop, own) = (Key::make().address(Prefix::Dev), wallet.address().await?);
    let start = connection.newest_cursor(shop).await?;
    let own_start = connection.newest_cursor(own).await?;
    let before = wallet.balance().await?;
    assert_eq!((wallet.fee().await?, wallet.payable().await?), (1, before - 1));

    let id: RequestId = new_id().to_string().parse().unwrap();
    let payment = wallet.pay(shop, 250, "tea", id, None).await?;
    let again = wallet.pay(shop, 250, "tea", id, Stage::Credited).await?;
    assert_eq!((&again.id, again.replayed), (&payment.id, true));
    let verified = connection.verify_receipt(&payment.receipt).await?;
    assert_eq!((verified.payer, verified.payee, verified.amount), (own, shop, 250));
    let mismatch = wallet.pay(shop, 251, "tea", id, None).await.unwrap_err();
    assert_eq!((mismatch.kind.as_str(), mismatch.is_final), ("id_mismatch", true));

    let unwanted = connection.new_id(own).await;
    assert_eq!(wallet.cancel(unwanted).await?.state, State::Cancelled);
    assert_eq!(wallet.pay(shop, 5, "", unwanted, None).await.unwrap_err().kind, "cancelled");
    assert_eq!(wallet.revoke(new_id()).await?.state, State::Revoked);

    let wage = |_| Payout { payee: shop, amount: 3, memo: "January".into(), id: new_id() };
    let payouts: Vec<Payout> = (0..5).map(wage).collect();
    for result in wallet.pay_many(&payouts).await? {
        assert_eq!(result?.amount, 3);
    }
    let spent = 251 + 2 + 5 * 4;
    assert_eq!(wallet.balance().await?, before - spent);

    let arrived = connection.incoming(shop, Some(&start)).next().await.unwrap()?;
    assert_eq!((arrived.payer, arrived.amount, arrived.memo_text()), (own, 250, Some("tea")));
    let next = connection.incoming(shop, arrived.cursor.as_deref()).next().await.unwrap()?;
    assert_eq!(next.amount, 3);
    let (mut changes, mut paid) = (connection.changes(own, Some(&own_start)), Vec::new());
    while paid.len() < 8 {
        let change = changes.next().await.unwrap()?;
        if change.kind == ChangeKind::Paid {
            paid.push(change.amount);
        }
    }
    assert_eq!(paid.iter().sum::<i128>(), -i128::from(spent));
    // The faucet's payment may be listed first, because an epoch's entries are not chronological.
    let mut history = connection.history(own);
    let mut newest = history.next().await.unwrap()?;
    if newest.direction == Direction::In {
        newest = history.next().await.unwrap()?;
    }
    assert_eq!((newest.direction, newest.fee), (Direction::Out, 1));
    Ok(())
}

async fn publish(connection: &Connection, key: &Key) -> Result<Kiosk> {
    let connection = connection.near(KIOSK.parse()?);
    let wallet = Wallet::new(&connection, key);
    wallet.buy_gas(wallet.address().await?, 900, None).await?;
    wallet.buy_storage(wallet.address().await?, 5_000, None).await?;
    let program = connection.publish(&std::fs::read("kiosk.wasm").unwrap(), key).await?;
    let kiosk = Kiosk::create(&connection, program, key, "Rust").await?;
    connection.give_gas(kiosk.object_address(), 800_000_000, key).await?;
    assert_eq!(kiosk.motto().get().await?.unwrap(), "Rust is open");
    Ok(kiosk)
}

async fn calls(connection: &Connection, kiosk: &Kiosk, key: &Key) -> Result<()> {
    let id = connection.new_id(kiosk.object_address()).await;
    assert_eq!([kiosk.with_id(id).add(5).await?, kiosk.with_id(id).add(5).await?], [5, 5]);
    assert_eq!(kiosk.with_timeout(TIMEOUT).total().confirmed().await?, 5);
    assert_eq!(kiosk.simulate::<i32>(2, &[&2_i32]).await?.answer?, 7);
    let refusal = kiosk.post(&"hello".repeat(200)).await.unwrap_err();
    assert_eq!((refusal.kind.as_str(), refusal.refused), ("too_long", true));
    let paying = Kiosk::new(&connection.with_own_gas(), kiosk.object_address(), Some(key));
    assert_eq!(paying.add(1).await?, 6);

    kiosk.set_name("Ruth").await?;
    assert_eq!(kiosk.my_name().get().await?.unwrap(), "Ruth");
    let (mut posted, mut watch) = (kiosk.on_posted(None).await?, kiosk.latest(20).watch());
    assert!(watch.next().await.unwrap()?.is_empty());
    assert_eq!(kiosk.post("hello").await?, 0);
    let post = posted.next().await.unwrap()?;
    assert_eq!((post.value.text.as_str(), post.caller), ("hello", key.address(Prefix::Dev)));
    assert_eq!(watch.next().await.unwrap()?[0].author, "Ruth");
    let both = kiosk.total().and(kiosk.motto()).watch().next().await.unwrap()?;
    assert_eq!(both, (6, Some("Rust is open".to_owned())));
    let operation = kiosk.operations(Some(post.ordinal)).await?.next().await.unwrap()?;
    assert_eq!(operation.events[0].name, "posted");

    for name in ["a", "b", "c"] {
        kiosk.plan(name, None).await?;
    }
    let (reader, mut names) = (kiosk.clone(), Vec::new());
    let mut jobs = smt_client::rows(2, move |range| reader.jobs(range));
    while let Some(job) = jobs.next().await {
        names.push(job?.name);
    }
    assert_eq!(names, ["a", "b", "c"]);

    let session = kiosk.online().join("here".to_owned()).await?;
    session.update("away".to_owned()).await?;
    assert_eq!(kiosk.statuses().confirmed().await?, ["away"]);
    session.leave().await
}

async fn money_and_messages(connection: &Connection, kiosk: &Kiosk, key: &Key) -> Result<()> {
    assert_eq!(kiosk.with_id(new_id()).buy(7, 700).await?, 8);
    let refusal = kiosk.buy(7, 1).await.unwrap_err();
    assert_eq!((refusal.kind.as_str(), refusal.refused), ("wrong_price", true));
    let wallet = Wallet::new(connection, key);
    wallet.buy_storage(kiosk.object_address(), 5_000, None).await?;
    let (branch, _) = kiosk.open_branch("Branch").await?;
    kiosk.waiting_for_messages().ship(branch, 1).await?;
    assert_eq!(Kiosk::new(connection, branch, None).total().confirmed().await?, 6);
    wallet.buy_storage(branch, 5_000, None).await?;
    connection.hand_over(branch, Key::make().address(Prefix::Dev), key).await?;
    let former = Kiosk::new(&connection.with_own_gas(), branch, Some(key));
    assert_eq!(former.shut().await.unwrap_err().kind, "not_owner");
    Ok(())
}

#[tokio::main]
async fn with_async(endpoint: &str, key: &Key) -> Result<smt_client::Address> {
    let connection = Connection::builder([endpoint]).genesis_hex(GENESIS).build()?;
    let welcome = Kiosk::new(&connection, KIOSK.parse()?, None).latest(20).get().await?.remove(0);
    assert_eq!((welcome.author.as_str(), welcome.text.as_str()), ("Olive", "welcome"));
    let tip = connection.verify_receipt(&std::fs::read("paid.receipt").unwrap()).await?;
    assert_eq!((tip.payee, tip.amount, tip.memo_text()), (KIOSK.parse()?, 30, Some("tip")));

    let wallet = Wallet::new(&connection, key).with_timeout(TIMEOUT);
    wallet.faucet(100_000).await?;
    payments(&connection, &wallet).await?;
    let kiosk = publish(&connection, key).await?;
    calls(&connection, &kiosk, key).await?;
    money_and_messages(&connection, &kiosk, key).await?;
    Ok(kiosk.object_address())
}

fn main() -> Result<()> {
    let endpoint = std::env::args().nth(1).unwrap();
    let key = Key::import(&std::fs::read_to_string("rust.key").unwrap())?;
    assert_ne!(Key::make().export(), key.export());
    let address = with_async(&endpoint, &key)?;

    // The blocking form signs without a hash, because this is a development network.
    let connection = smt_client::blocking::Connection::new([endpoint])?;
    let kiosk = kiosk_client::blocking::Kiosk::new(&connection, address, Some(&key));
    assert_eq!(kiosk.post("again")?, 1);
    assert_eq!(kiosk.latest(20).watch().next().unwrap()?.len(), 2);
    Ok(())
}
