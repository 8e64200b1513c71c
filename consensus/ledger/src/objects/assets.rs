//! Recognises the standard interfaces of the SDK's module `assets` in a program's description. Only
//! tools use this: the ledger treats an asset like any other object.

use super::description::{Description, Method, MethodKind};

/// A kind of asset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Asset {
    /// A fungible token.
    Token,
    /// A collection of inscriptions.
    Inscriptions,
}

const TOKEN: [&str; 5] = [
    "1 reads metadata() -> Metadata",
    "2 reads balance(address) -> u64",
    "3 transfer(address, u64) -> unit",
    "4 transfer_and_call(address, u64, string, u64 or null) -> unit",
    "5 reads supply() -> u64",
];

const INSCRIPTIONS: [&str; 6] = [
    "1 reads metadata() -> Metadata",
    "2 reads holder(u64) -> address",
    "3 transfer(address, u64) -> unit",
    "4 transfer_and_call(address, u64, string, u64 or null) -> unit",
    "5 reads content(u64) -> bytes",
    "6 reads held_by(address, PageRange) -> Page<u64>",
];

impl Asset {
    /// The id of the mutator `transfer_and_call`.
    pub const TRANSFER_AND_CALL: u32 = 4;
    /// The ids of `transfer` and `transfer_and_call`. Both begin with the receiver, and then the
    /// amount or the inscription's number.
    pub const TRANSFERS: [u32; 2] = [3, Asset::TRANSFER_AND_CALL];

    /// Returns the interface that a program has, if any.
    #[must_use]
    pub fn of(description: &Description) -> Option<Asset> {
        let methods = description.methods.iter().filter(|method| method.is_listed());
        let signatures: Vec<_> = methods.map(signature).collect();
        let has = |wanted: &&str| signatures.iter().any(|signature| signature == wanted);
        [(Asset::Token, &TOKEN[..]), (Asset::Inscriptions, &INSCRIPTIONS)]
            .into_iter()
            .find_map(|(asset, methods)| methods.iter().all(has).then_some(asset))
    }
}

fn signature(Method { id, name, kind, arguments, returns, .. }: &Method) -> String {
    let reads = if *kind == MethodKind::Getter { "reads " } else { "" };
    let arguments: Vec<_> = arguments.iter().map(|argument| argument.of.to_string()).collect();
    format!("{id} {reads}{name}({}) -> {returns}", arguments.join(", "))
}
