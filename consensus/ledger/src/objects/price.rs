//! The price of storage, and the memos of the payments that buy storage or gas.
//!
//! Storage is bought with a [deposit](super::Quota::deposit), which is paid back when the storage
//! is released.
//!
//! A memo for storage names the size that the quota should have afterwards, not the number of units
//! to add. So if the same purchase is paid twice, the second payment buys nothing and is returned.

use smt_types::address::Hrp;
use smt_types::{Address, Amount, Prices};

/// The number of price steps between an empty and a full shard. The price doubles at each step.
const STEPS: u64 = 16;

/// The maximum number of units that a memo can name: it has room for five digits.
pub const MAX_MEMO_UNITS: u32 = 99_999;

/// Returns how many of the `wanted` units `amount` can buy, and their cost, in a shard that has
/// already sold `in_use` units. Unit number n of a shard costs
/// `unit_price << (16 × n / units_max)`. Returns `None` if the arithmetic overflows.
pub(super) fn purchase(
    prices: &Prices,
    in_use: u32,
    wanted: u32,
    amount: Amount,
) -> Option<(u32, Amount)> {
    let (mut count, mut left) = (0u32, amount.0);
    for step in 0..STEPS {
        let end = step.checked_add(1)?.checked_mul(prices.units_max.into())?.div_ceil(STEPS);
        let offered = u32::try_from(end).ok()?.saturating_sub(in_use.checked_add(count)?);
        let Some(price) = prices.unit_price.0.checked_mul(1 << step) else { break };
        let affordable =
            left.checked_div(price).and_then(|units| u32::try_from(units).ok()).unwrap_or(u32::MAX);
        let bought = offered.min(wanted.checked_sub(count)?).min(affordable);
        (count, left) =
            (count.checked_add(bought)?, left.checked_sub(price.checked_mul(bought.into())?)?);
    }
    Some((count, amount.checked_sub(Amount(left))?))
}

/// Returns the deposit for `count` more units in a shard that has already sold `in_use`. Returns
/// `None` if the shard has too few left, or if the deposit would overflow an amount.
#[must_use]
pub fn price_of(prices: &Prices, in_use: u32, count: u32) -> Option<Amount> {
    purchase(prices, in_use, count, Amount(u64::MAX))
        .filter(|(bought, _)| *bought == count)
        .map(|(_, cost)| cost)
}

/// Returns the memo of a payment to the registry that buys storage for `holder`. The payment buys
/// until the quota reaches `units`, or spends its whole amount if `units` is `None`.
///
/// The memo is the address, followed by a space and the units. The address's network prefix is
/// dropped, because the memo might otherwise be too long. The checksum stays, so a mistyped memo
/// buys nothing.
#[must_use]
pub fn funding_memo(holder: &Address, units: Option<u32>) -> String {
    let text = holder.to_bech32(Hrp::Main);
    let address = text.rsplit_once('1').map_or("", |(_, address)| address);
    units.map_or_else(|| address.to_owned(), |units| format!("{address} {units}"))
}

/// Returns the memo of a payment to the registry that buys gas for `holder` with its whole amount.
#[must_use]
pub fn gas_memo(holder: &Address) -> String {
    format!("{} gas", funding_memo(holder, None))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Goods {
    /// Storage, up to a quota of this many units, or for the whole amount if `None`.
    Storage(Option<u32>),
    Gas,
}

/// Returns the holder that a memo names, and what it buys.
///
/// The memo's address lacks its network prefix, so its checksum is accepted if it matches any known
/// prefix. The plain memos `storage` and `gas` buy for the payer, so that a program need not format
/// its own address.
pub(super) fn read_memo(memo: &str, payer: Address) -> Option<(Address, Goods)> {
    let (address, goods) = match memo.split_once(' ') {
        Some((address, "gas")) => (address, Goods::Gas),
        Some((address, units)) => (address, Goods::Storage(Some(units.parse().ok()?))),
        None if memo == "gas" => return Some((payer, Goods::Gas)),
        None if memo == "storage" => return Some((payer, Goods::Storage(None))),
        None => (memo, Goods::Storage(None)),
    };
    let parse = |hrp: Hrp| Address::parse(&format!("{}1{address}", hrp.as_str())).ok();
    Hrp::ALL.into_iter().find_map(parse).map(|(_, holder)| (holder, goods))
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::payment::MAX_MEMO_BYTES;

    #[test]
    fn the_price_doubles_with_each_sixteenth_and_never_overflows() {
        let prices = Prices { fee: Amount(1), unit_price: Amount(3), units_max: 100 };
        for (in_use, count) in
            (0..=100u32).flat_map(|in_use| (0..=101u32).map(move |count| (in_use, count)))
        {
            let each = (in_use..in_use + count).map(|unit| 3u64 << (16 * unit / 100));
            assert_eq!(
                price_of(&prices, in_use, count),
                (in_use + count <= 100).then(|| Amount(each.sum()))
            );
        }
        assert_eq!(purchase(&prices, 0, u32::MAX, Amount(32)), Some((8, Amount(27))));
        let dear = Prices { unit_price: Amount(u64::MAX / 8), ..prices };
        assert_eq!((price_of(&dear, 0, 9), price_of(&dear, 99, 1)), (None, None));
    }

    #[test]
    fn a_memo_fits_and_has_a_checksum() {
        let (holder, payer) = (Address([7; 32]), Address([8; 32]));
        let read_memo = |memo: &str| read_memo(memo, payer);
        assert_eq!(
            [&gas_memo(&holder), "gas"].map(read_memo),
            [holder, payer].map(|holder| Some((holder, Goods::Gas)))
        );
        let memo = funding_memo(&holder, Some(MAX_MEMO_UNITS));
        assert_eq!(
            (memo.len(), read_memo(&memo)),
            (MAX_MEMO_BYTES, Some((holder, Goods::Storage(Some(MAX_MEMO_UNITS)))))
        );
        assert_eq!(
            read_memo(&holder.to_bech32(Hrp::Dev)["smtdev1".len()..]),
            Some((holder, Goods::Storage(None)))
        );
        assert_eq!(
            read_memo(&holder.to_bech32(Hrp::Test)["smttest1".len()..]),
            Some((holder, Goods::Storage(None)))
        );
        assert_eq!(read_memo(&memo.replacen('q', "p", 1)), None);
    }
}
