//! The example token, exchange, inscriptions and escrow, in networks of replicas.

use crate::network_programs::{module, object};
use crate::support::join::{Home, Network, Running, SEED};
use crate::support::net::{
    LONG, Local, Net, Process, Rng, cbor, eventually, node, seed, smt, turn,
};
use serde_json::{Value, json};
use smt_attacks::{Source, data};
use smt_client::blocking::{Connection, SharedObject, Wallet};
use smt_client::{Address, Bytes, Cbor, Data, Key, Prefix};
use smt_types::ShardAddress;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::{Duration, Instant};

const SUPPLY: u64 = 1_000_000_000;

// The methods of the token.
const BALANCE_OF: u32 = 2;
const TRANSFER: u32 = 3;
const TRANSFER_AND_CALL: u32 = 4;

// The methods of the exchange.
const RESERVES: u32 = 1;
const OWED: u32 = 3;
const CLAIM: u32 = 4;
const RECEIVE: u32 = 1000;

// The methods of the inscriptions.
const CONTENT: u32 = 5;
const INSCRIPTION: u32 = 10;
const INSCRIBE: u32 = 12;
const OFFER: u32 = 13;
const BUY: u32 = 14;

/// A connection to all replicas of a shard.
fn connect(net: &Net, shard: ShardAddress) -> Connection {
    Connection::new(net.of(shard).map(|at| at.client.url())).unwrap().with_timeout(LONG)
}

fn address(key: &Key) -> Address {
    key.address(Prefix::Dev)
}

/// An object, and a connection to its shard.
struct Deployed {
    connection: Connection,
    address: Address,
}

impl Deployed {
    fn new(connection: Connection, owner: &Key, module: &[u8], init: &[&dyn Data]) -> Deployed {
        let address = connection
            .create_with(connection.publish(module, owner).unwrap(), owner, init)
            .unwrap();
        Deployed { connection, address }
    }

    fn call<T: Data>(
        &self,
        key: &Key,
        method: u32,
        arguments: &[&dyn Data],
    ) -> smt_client::Result<T> {
        SharedObject::new(&self.connection, self.address, Some(key)).change(method, arguments)
    }

    fn read<T: Data>(&self, method: u32, arguments: &[&dyn Data]) -> T {
        SharedObject::new(&self.connection, self.address, None)
            .ask(method, arguments)
            .confirmed()
            .unwrap()
    }

    fn info(&self) -> Value {
        self.connection
            .insist("smt_getObject", &json!({ "object": self.address.to_string() }))
            .unwrap()
    }

    fn tokens_of(&self, holder: Address) -> u64 {
        self.read(BALANCE_OF, &[&holder])
    }

    fn offer(&self, key: &Key, to: &Deployed, amount: u64, memo: &str) {
        self.call::<()>(key, TRANSFER_AND_CALL, &[&to.address, &amount, &memo.to_owned()]).unwrap();
    }

    /// Waits until all its messages have had their replies.
    fn settle(&self) {
        // A confirmed read makes the replica catch up with the calls that have sent them.
        drop(SharedObject::new(&self.connection, self.address, None).read(1, &[0x80], true));
        eventually("all replies", LONG, || match self.info() {
            info if info["pending"] == 0 => Ok(()),
            info => {
                Err(format!("{} are pending; failed: {}", info["pending"], info["failed_replies"]))
            }
        });
    }
}

/// Sends junk to the tokens and the exchange, from the call of method 1 to that of method 3. It
/// poses as a token, spends tokens that it does not have, and forges replies.
fn flooder([gold, silver, exchange]: [Address; 3], thief: Address) -> Vec<u8> {
    let [thief, amount] = [Cbor::Bytes(thief.raw().0.into()), 65_535.into()];
    let reply = |refusal: Cbor| Cbor::Array(vec![Cbor::Bytes(Vec::new()), refusal]);
    let junk = [
        (exchange, RECEIVE, vec![thief.clone(), amount.clone(), "1".into()]),
        (
            exchange,
            6,
            vec![
                reply(vec!["no".into(), Cbor::from("x".repeat(500))].into()),
                thief.clone(),
                amount.clone(),
            ],
        ),
        (gold, TRANSFER, vec![thief.clone(), amount.clone()]),
        (silver, 10, vec![reply(Cbor::Null), thief.clone(), thief, amount]),
    ];
    let (mut memory, mut sends) = (Vec::new(), String::new());
    for (to, method, arguments) in junk {
        let (at, arguments) = (memory.len(), cbor(&arguments).0);
        let values = [at, method as usize, at + 32, arguments.len()]
            .map(|value| format!("(i32.const {value})"));
        sends += &format!("(call $send {})", values.concat());
        memory.extend([&to.raw().0[..], &arguments].concat());
    }
    let start = "(drop (call $schedule (i64.const 0) (i64.const 100) (i32.const 2) (i32.const 0) \
                 (i32.const 0)))";
    let source =
        Source::new(&[(1, start), (2, &sends.repeat(12)), (3, "(call $cancel (i64.const 1))")]);
    Source { more: data(0, &memory), ..source }.module()
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn two_thousand_swaps_conserve_both_tokens_under_kills_and_junk() {
    const TRADERS: usize = 20;
    /// Of each trader. Every eleventh asks for too much.
    const OFFERS: usize = 110;
    let [token, exchange] = ["token", "exchange"].map(smt_fixtures::module);
    let _turn = turn();
    let mut rng = Rng(seed("two_thousand_swaps_conserve_both_tokens_under_kills_and_junk", 69));
    let home = Home::paced("3", SEED, 500);
    let mut network = Network::of(&home, |node| home.listed(node));
    let (net, owner) = (network.net(), Key::make());
    let shards = net.shards();
    let deploy = |shard: usize, module: &[u8], init: &[&dyn Data]| {
        Deployed::new(connect(&net, shards[shard]), &owner, module, init)
    };
    let tokens = [0, 1].map(|shard| deploy(shard, &token, &[&format!("token {shard}"), &SUPPLY]));
    let exchange = deploy(2, &exchange, &[&tokens[0].address, &tokens[1].address]);
    let traders: Vec<(Key, u64)> = (0..TRADERS).map(|_| (Key::make(), rng.next())).collect();
    for token in &tokens {
        token.offer(&owner, &exchange, SUPPLY / 10, "reserve");
        for (trader, _) in &traders {
            token.call::<()>(&owner, TRANSFER, &[&address(trader), &(SUPPLY / 100)]).unwrap();
        }
    }
    tokens.iter().for_each(Deployed::settle);
    let thief = address(&Key::make());
    let junk = flooder([tokens[0].address, tokens[1].address, exchange.address], thief);
    let flooders = [0, 1, 2].map(|shard| deploy(shard, &junk, &[]));
    let command = |method| {
        for Deployed { connection, address } in &flooders {
            SharedObject::new(connection, *address, Some(&owner)).operate(method, &[]).unwrap();
        }
    };
    command(1);

    let (start, offered) = (Instant::now(), AtomicUsize::new(0));
    std::thread::scope(|scope| {
        for (trader, seed) in &traders {
            scope.spawn(|| {
                let mut rng = Rng(*seed);
                for offer in 0..OFFERS {
                    let least = if offer % 11 == 0 { SUPPLY } else { 1 };
                    tokens[rng.below(2)].offer(
                        trader,
                        &exchange,
                        100 + rng.below(50_000) as u64,
                        &least.to_string(),
                    );
                    offered.fetch_add(1, Relaxed);
                }
            });
        }
        // Each shard loses its first sequencer, and later another replica.
        for kill in 0..6 {
            let progress =
                || Some(()).filter(|()| offered.load(Relaxed) > (kill + 1) * TRADERS * OFFERS / 7);
            eventually("more swaps", LONG, || progress().ok_or("the traders are stuck"));
            let victim = node(shards[kill % 3], (kill / 3) as u8);
            network.running.remove(&victim);
            std::thread::sleep(Duration::from_millis(rng.below(500) as u64));
            network.running.insert(victim, Running::start(home.listed(victim)));
        }
    });
    tokens.iter().chain([&exchange]).for_each(Deployed::settle);
    let took = start.elapsed();
    command(3);
    flooders.iter().for_each(Deployed::settle);

    let reserves: [(Address, u64); 2] = exchange.read(RESERVES, &[]);
    for (token, (_, reserve)) in tokens.iter().zip(reserves) {
        assert_eq!(exchange.read::<u64>(OWED, &[&thief, &token.address]), 0);
        let held: u64 = traders.iter().map(|(trader, _)| token.tokens_of(address(trader))).sum();
        assert_eq!(
            token.tokens_of(exchange.address),
            reserve,
            "the exchange has paid out all that it has sold"
        );
        assert_eq!(
            (token.tokens_of(address(&owner)) + held + reserve, token.tokens_of(thief)),
            (SUPPLY, 0)
        );
    }
    let (mut accepted, mut too_dear, mut faked, mut from) = (0, 0, 0, 0);
    loop {
        let query = json!({ "object": exchange.address.to_string(), "from": from.to_string() });
        let page =
            exchange.connection.insist("smt_getOperations", &query).unwrap()["operations"].take();
        let Some(last) = page.as_array().unwrap().last() else { break };
        from = last["ordinal"].as_str().unwrap().parse::<u64>().unwrap() + 1;
        for operation in page
            .as_array()
            .unwrap()
            .iter()
            .filter(|ran| ran["origin"] == "message" && ran["method"] == RECEIVE)
        {
            match operation["error"]["data"]["details"]["refusal"].as_str() {
                None => accepted += 1,
                Some("price_moved") => too_dear += 1,
                Some(_) => faked += 1,
            }
        }
    }
    println!("{} swaps took {took:?}, beside {} junk messages", accepted - 2, 4 * faked);
    assert_eq!((accepted, too_dear), (2 + 2_000, 200), "the two reserves, and each offer once");
    assert!(faked > 1_000, "only {faked} messages have posed as a token");
    net.check_same_history(1);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn of_two_buyers_one_gets_the_inscription_and_the_other_the_money_back() {
    const PRICE: u64 = 700;
    let module = smt_fixtures::module("inscriptions");
    let (local, folder) = (Local::start(3, 3, 250), tempfile::tempdir().unwrap());
    let (net, shards) = (&local.net, local.net.shards());
    let seller = Key::from(net.person(shards[1], 1).key.clone());
    let market = Deployed::new(connect(net, shards[0]), &Key::make(), &module, &[]);
    let content = Bytes(b"a poem".into());
    let number: u64 = market.call(&seller, INSCRIBE, &[&content]).unwrap();
    market.call::<()>(&seller, OFFER, &[&number, &Some(PRICE)]).unwrap();

    let buyers = [1, 2].map(|shard| net.person(shards[shard], 0));
    let outcomes = std::thread::scope(|scope| {
        let races = buyers.map(|buyer| {
            let connection = connect(net, buyer.shard);
            let shop =
                SharedObject::new(&connection, market.address, Some(&Key::from(buyer.key.clone())));
            scope.spawn(move || shop.change_paying::<()>(BUY, &[&number], PRICE))
        });
        races.map(|race| race.join().unwrap())
    });
    let winner = outcomes.iter().position(Result::is_ok).unwrap_or_else(|| panic!("{outcomes:?}"));
    let refusal = outcomes[1 - winner].as_ref().unwrap_err();
    assert!(refusal.refused && refusal.kind == "not_for_sale", "{refusal}");
    let (_, _, holder, price): (u64, Address, Address, Option<u64>) =
        market.read(INSCRIPTION, &[&number]);
    assert_eq!(
        (holder.raw(), price, market.read(CONTENT, &[&number])),
        (buyers[winner].address, None, content)
    );
    net.endpoints[0].expect_account(buyers[winner], net.start_balance - PRICE, 1);
    net.endpoints[0].expect_account(buyers[1 - winner], net.start_balance, 1);

    let sale = connect(net, shards[1])
        .incoming(address(&seller), None)
        .next_within(LONG)
        .unwrap()
        .unwrap();
    assert_eq!((sale.payer, sale.amount), (market.address, PRICE));
    assert_eq!(sale.memo_text().unwrap(), format!("inscription {number}"));
    let genesis = net.endpoints[0].client.genesis().unwrap().file.unwrap();
    std::fs::write(folder.path().join("genesis.bin"), genesis.0).unwrap();
    drop(local);

    let verify = |receipt: &[u8]| {
        std::fs::write(folder.path().join("receipt.bin"), receipt).unwrap();
        let mut command = smt(&["verify", "receipt.bin", "--genesis", "genesis.bin"]);
        smt_harness::output(command.current_dir(&folder).env("SMT_WALLET_DIR", folder.path()))
    };
    let verified = verify(&sale.receipt).unwrap();
    assert!(
        verified.contains(&format!("{} paid {PRICE} to {}", market.address, address(&seller))),
        "{verified}"
    );
    let mut forged = sale.receipt;
    *forged.last_mut().unwrap() ^= 1;
    assert!(verify(&forged).is_err());
}

/// Repeats a call until the object's storage is full.
fn fill<T>(mut call: impl FnMut() -> smt_client::Result<T>) {
    let error = (0..500).find_map(|_| call().err()).expect("the storage is small");
    assert_eq!(error.kind, "state_full");
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn strangers_who_fill_the_storage_lock_no_tokens_and_no_money() {
    let _turn = turn();
    let [state, folder] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let mut process = Process::on(
        state.path(),
        &["--shards", "1", "--epoch-ms", "100", "--public-limits"],
        |_| {},
    );
    let net = Process::net(&process.ready());
    let connection = connect(&net, ShardAddress::ROOT).with_own_gas();
    let [owner, ann] = net.pair(ShardAddress::ROOT).map(|person| Key::from(person.key));
    let with_gas = |key: Key, fees: u64| {
        let wallet = Wallet::new(&connection, &ann);
        wallet.buy_gas(address(&key), fees * wallet.fee().unwrap(), None).unwrap();
        key
    };
    let [owner, ann, stranger] = [owner, ann.clone(), Key::make()].map(|key| with_gas(key, 1_000));
    let key_file = folder.path().join("owner.key");
    smt_base::durable::create(&key_file, owner.export().as_bytes()).unwrap();
    let deploy = |name: &str, units: &str, init: &[&str]| {
        let (module, flags) =
            (module(name), ["--units", units, "--yes", "--key-file", key_file.to_str().unwrap()]);
        let made = object(
            &net.endpoints[0],
            &folder,
            &[&["publish", module.to_str().unwrap()], init, &flags].concat(),
        );
        let address = made["object"].as_str().unwrap_or_else(|| panic!("{made}")).parse().unwrap();
        Deployed { connection: connection.clone(), address }
    };

    // The stranger fills one token with accounts, and then the exchange with payouts which that
    // token refuses.
    let [gold, silver] =
        ["4", "1"].map(|units| deploy("token", units, &["token", &SUPPLY.to_string()]));
    let exchange =
        deploy("exchange", "1", &[&gold.address.to_string(), &silver.address.to_string()]);
    let give = |token: &Deployed, from: &Key, to: &Key, amount: u64| {
        token.call::<()>(from, TRANSFER, &[&address(to), &amount])
    };
    let swap = |token: &Deployed, trader: &Key| {
        token.offer(trader, &exchange, 1_000, "1");
        [token, &exchange].into_iter().for_each(Deployed::settle);
    };
    for token in [&gold, &silver] {
        token.offer(&owner, &exchange, SUPPLY / 10, "reserve");
        token.settle();
        give(token, &owner, &stranger, 100_000).unwrap();
    }
    give(&gold, &owner, &ann, 1_000).unwrap();
    fill(|| give(&silver, &stranger, &Key::make(), 1));
    swap(&gold, &ann);
    let is_refused = |trader: Key| {
        let trader = with_gas(trader, 70);
        give(&gold, &stranger, &trader, 1_000).unwrap();
        swap(&gold, &trader);
        gold.tokens_of(address(&trader)) == 1_000
    };
    assert!((0..50).any(|_| is_refused(Key::make())), "a full exchange gives the tokens back");
    // Ann has no account at the full token, so her own claim fails, but she can name another
    // account.
    let before = silver.tokens_of(address(&owner));
    for to in [&ann, &ann, &owner] {
        assert_eq!(exchange.read::<u64>(OWED, &[&address(&ann), &silver.address]), 996);
        exchange.call::<()>(&ann, CLAIM, &[&silver.address, &address(to)]).unwrap();
        exchange.settle();
        is_refused(Key::make());
    }
    assert_eq!(silver.tokens_of(address(&owner)), before + 996);
    give(&silver, &owner, &stranger, SUPPLY / 2).unwrap();
    swap(&silver, &owner);

    // A token has no receiver, so as a seller it refuses the money. Each time it comes back, and
    // can be paid out again.
    let (escrow, market) = (deploy("escrow", "1", &[]), deploy("inscriptions", "1", &[]));
    let wallet = Wallet::new(&connection, &ann);
    let fee = wallet.fee().unwrap();
    let open = |buyer: &Key| escrow.call::<u32>(buyer, 2, &[&gold.address, &(10 * fee), &3_600u32]);
    wallet.pay(escrow.address, 10 * fee, open(&ann).unwrap().to_string(), None, None).unwrap();
    for _ in 0..3 {
        fill(|| open(&stranger));
        escrow.call::<()>(&ann, 4, &[&0u32]).unwrap();
        fill(|| open(&stranger));
        escrow.settle();
    }
    let (_, _, held, _, stage, _): (Address, Address, u64, u64, u8, u64) = escrow.read(1, &[&0u32]);
    assert_eq!((held, stage, &escrow.info()["balance"]), (7 * fee, 1, &json!(held.to_string())));

    let inscribe = |author: &Key| market.call::<u64>(author, INSCRIBE, &[&Bytes(vec![1])]);
    let number = inscribe(&owner).unwrap();
    market.call::<()>(&owner, OFFER, &[&number, &Some(700u64)]).unwrap();
    fill(|| inscribe(&stranger));
    SharedObject::new(&connection, market.address, Some(&ann))
        .change_paying::<()>(BUY, &[&number], 700 + fee)
        .unwrap();
    market.call::<()>(&ann, TRANSFER, &[&address(&owner), &number]).unwrap();
}
