//! Prints some changes of an account's balance, for `scripts/test restart planned`.

use smt_client::blocking::Connection;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [endpoint, genesis, address, after, count] = &arguments[..] else {
        return Err("usage: changes ENDPOINT GENESIS ADDRESS AFTER COUNT".into());
    };
    let connection = Connection::builder([endpoint]).genesis_hex(genesis).build()?;
    for change in connection.changes(address.parse()?, Some(after)).take(count.parse()?) {
        let change = change?;
        println!("{} {} {}", change.payment.id, change.amount, change.cursor);
    }
    Ok(())
}
