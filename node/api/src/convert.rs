//! Converts the values in RPC requests to the protocol's types, and maps each failure to the
//! matching RPC error.

use crate::error::{ErrorKind, RpcError};
use crate::wire::{AddressText, Hex32, HexBytes, ShardWord};
use smt_types::address::{AddressError, Hrp};
use smt_types::header::HeaderSignature;
use smt_types::payment::{FormError, MAX_CALL_BYTES, MAX_MEMO_BYTES, MAX_PAYMENT_BYTES};
use smt_types::seat::MAX_HAND_OVER_BYTES;
use smt_types::{
    Address, Canonical, DecodeError, Digest, HandOver, JubSignature, NetworkId, PaymentId,
    ReplicaIndex, ShardAddress, Signature, SignedOperation, SignedPayment,
};

/// The byte offset of the memo's length prefix in an encoded payment. It comes after the network,
/// payer key, seq, payee and amount.
pub const MEMO_LENGTH_OFFSET: usize = 4 + 32 + 8 + 32 + 8;

/// Decodes a signed payment.
///
/// # Errors
/// `invalid_terms` or `invalid_params`.
pub fn signed_payment(bytes: &HexBytes) -> Result<SignedPayment, RpcError> {
    // Check the memo's length before decoding, so that an oversized memo is reported as
    // `invalid_terms` instead of `invalid_params`. The longest valid memo is one that calls an
    // object's method, with `MAX_CALL_BYTES`. A length that exceeds the whole input means that the
    // bytes are malformed, which the decoder reports.
    let memo = bytes
        .0
        .get(MEMO_LENGTH_OFFSET..)
        .and_then(|rest| rest.first_chunk::<4>())
        .map(|b| u32::from_le_bytes(*b));
    if let Some(memo) = memo.and_then(|length| usize::try_from(length).ok())
        && memo > MAX_CALL_BYTES
        && memo <= bytes.0.len()
    {
        return Err(FormError::MemoTooLong(memo).into());
    }
    SignedPayment::from_bytes(&bytes.0, MAX_PAYMENT_BYTES).map_err(|error| match error {
        DecodeError::WeakKey => {
            RpcError::new(ErrorKind::InvalidTerms, "the payer's key has small order")
        }
        other => RpcError::new(ErrorKind::InvalidParams, format!("not a signed payment: {other}")),
    })
}

/// Decodes the replicas' signatures of a snapshot header, without verifying them.
///
/// # Errors
/// [`DecodeError`] for a signature that does not have 64 bytes.
pub fn header_signatures(
    signatures: &[crate::schema::HeaderSignature],
) -> Result<Vec<HeaderSignature>, DecodeError> {
    let each = signatures.iter().map(|signature| {
        Ok(HeaderSignature {
            replica: ReplicaIndex(signature.replica),
            ed25519: Signature::from_bytes(&signature.ed25519.0, 64)?,
            jub: JubSignature::from_bytes(&signature.jub.0, 64)?,
        })
    });
    each.collect()
}

/// Decodes a reply of `smt_getHandOvers`. Nothing is verified.
///
/// # Errors
/// [`DecodeError`].
pub fn hand_overs(reply: &crate::schema::HandOvers) -> Result<Vec<HandOver>, DecodeError> {
    reply
        .hand_overs
        .iter()
        .map(|bytes| HandOver::from_bytes(&bytes.0, MAX_HAND_OVER_BYTES))
        .collect()
}

/// Checks the payment's network, request id, amount, payee and memo, in this order, without reading
/// state or verifying the signature. `payer` is the payer's address.
///
/// # Errors
/// `wrong_network` or `invalid_terms`.
pub fn check_payment(
    signed: &SignedPayment,
    payer: &Address,
    network: NetworkId,
) -> Result<(), RpcError> {
    let payment = &signed.payment;
    if payment.network != network {
        let text = format!(
            "the payment is for network {}, but this is network {network}",
            payment.network
        );
        return Err(RpcError::new(ErrorKind::WrongNetwork, text).with("network", network));
    }
    Ok(payment.check_form(payer)?)
}

impl From<FormError> for RpcError {
    fn from(error: FormError) -> RpcError {
        let invalid = RpcError::new(ErrorKind::InvalidTerms, error.to_string());
        match error {
            FormError::MemoTooLong(_) => invalid.with("max", MAX_MEMO_BYTES),
            _ => invalid,
        }
    }
}

/// Decodes a bech32m address, which must have this network's address prefix `hrp`.
///
/// # Errors
/// `bad_address`.
pub fn address(text: &AddressText, hrp: Hrp) -> Result<Address, RpcError> {
    let wrong_prefix = |found: &str| {
        let text = format!("the address has prefix {found:?} instead of {:?}", hrp.as_str());
        RpcError::new(ErrorKind::BadAddress, text).with("prefix", hrp.as_str())
    };
    match Address::parse(&text.0) {
        Ok((found, address)) if found == hrp => Ok(address),
        Ok((found, _)) => Err(wrong_prefix(found.as_str())),
        Err(error @ AddressError::Prefix) => {
            Err(RpcError::new(ErrorKind::BadAddress, error.to_string())
                .with("prefix", hrp.as_str()))
        }
        Err(error) => Err(RpcError::new(ErrorKind::BadAddress, error.to_string())),
    }
}

/// Encodes an address in bech32m, with this network's address prefix `hrp`.
#[must_use]
pub fn address_text(address: &Address, hrp: Hrp) -> AddressText {
    AddressText(address.to_bech32(hrp))
}

/// Parses the name of a shard, such as `0.2`, in a network with 3^`level` shards.
///
/// # Errors
/// `invalid_params`.
pub fn shard(word: &ShardWord, level: u8) -> Result<ShardAddress, RpcError> {
    match word.0.parse::<ShardAddress>() {
        Ok(shard) if shard.level() == level => Ok(shard),
        Ok(_) => {
            let text =
                format!("there is no shard {word}: shards of this network have {level} trits");
            Err(RpcError::new(ErrorKind::InvalidParams, text))
        }
        Err(error) => Err(RpcError::new(ErrorKind::InvalidParams, error.to_string())),
    }
}

impl From<ShardAddress> for ShardWord {
    fn from(shard: ShardAddress) -> Self {
        ShardWord(shard.to_string())
    }
}

impl From<Digest> for Hex32 {
    fn from(digest: Digest) -> Self {
        Hex32(digest.0)
    }
}

impl From<PaymentId> for Hex32 {
    fn from(id: PaymentId) -> Self {
        Hex32(id.0.0)
    }
}

impl From<Hex32> for PaymentId {
    fn from(id: Hex32) -> Self {
        PaymentId(Digest(id.0))
    }
}

/// Decodes a signed operation of at most `max` bytes.
///
/// # Errors
/// `invalid_terms`, `request_too_large` or `invalid_params`.
pub fn signed_operation(bytes: &HexBytes, max: usize) -> Result<SignedOperation, RpcError> {
    SignedOperation::from_bytes(&bytes.0, max).map_err(|error| match error {
        DecodeError::WeakKey => {
            RpcError::new(ErrorKind::InvalidTerms, "the caller's key has small order")
        }
        DecodeError::TooLong { got, max } => RpcError::new(
            ErrorKind::RequestTooLarge,
            format!("the operation has {got} bytes; at most {max} are allowed"),
        )
        .with("max", max),
        other => {
            RpcError::new(ErrorKind::InvalidParams, format!("not a signed operation: {other}"))
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::example as vector;
    use smt_types::Amount;

    fn kind_of(bytes: Vec<u8>) -> ErrorKind {
        signed_payment(&HexBytes(bytes)).unwrap_err().kind
    }

    #[test]
    fn payments_that_do_not_decode() {
        let good = vector::signed_payment().to_bytes();
        assert_eq!(signed_payment(&HexBytes(good.clone())).unwrap(), vector::signed_payment());
        assert_eq!(kind_of(Vec::new()), ErrorKind::InvalidParams);
        assert_eq!(kind_of(good[1..].to_vec()), ErrorKind::InvalidParams);
        assert_eq!(kind_of([good.clone(), vec![0]].concat()), ErrorKind::InvalidParams);
        let mut long_memo = good.clone();
        let memo_end = MEMO_LENGTH_OFFSET + 4 + vector::MEMO.len();
        long_memo.splice(
            MEMO_LENGTH_OFFSET..memo_end,
            1030u32.to_le_bytes().into_iter().chain([b'x'; 1030]),
        );
        assert_eq!(kind_of(long_memo), ErrorKind::InvalidTerms);
        let mut weak = good;
        weak[4..36].fill(0);
        assert_eq!(kind_of(weak), ErrorKind::InvalidTerms);
    }

    #[test]
    fn payments_refused_without_state() {
        let network = vector::signed_payment().payment.network;
        let payer = vector::signed_payment().payment.payer.address();
        let check = |payment: &SignedPayment| check_payment(payment, &payer, network);
        let kind = |payment: &SignedPayment| check(payment).unwrap_err().kind;
        assert!(check(&vector::signed_payment()).is_ok());
        let mut foreign = vector::signed_payment();
        foreign.payment.network = NetworkId(network.0 ^ 1);
        assert_eq!(kind(&foreign), ErrorKind::WrongNetwork);
        let mut nothing = vector::signed_payment();
        nothing.payment.amount = Amount::ZERO;
        assert_eq!(kind(&nothing), ErrorKind::InvalidTerms);
        let mut own = vector::signed_payment();
        own.payment.payee = own.payment.payer.address();
        assert_eq!(kind(&own), ErrorKind::InvalidTerms);
    }

    #[test]
    fn addresses_and_shards() {
        let payee = vector::signed_payment().payment.payee;
        let dev = address_text(&payee, Hrp::Dev);
        assert_eq!(address(&dev, Hrp::Dev).unwrap(), payee);
        for foreign in [&dev, &"btc1qqqq".into()] {
            let error = address(foreign, Hrp::Main).unwrap_err();
            assert_eq!((error.kind, &*error.details["prefix"]), (ErrorKind::BadAddress, "smt"));
        }
        let flipped = if dev.0.ends_with('q') { 'p' } else { 'q' };
        let mistyped = AddressText(format!("{}{flipped}", &dev.0[..dev.0.len() - 1]));
        assert_eq!(address(&mistyped, Hrp::Dev).unwrap_err().kind, ErrorKind::BadAddress);
        assert_eq!(shard(&"2".into(), 1).unwrap().to_string(), "2");
        for bad in ["3", "0.1", "root", "", "x"] {
            assert_eq!(
                shard(&bad.into(), 1).unwrap_err().kind,
                ErrorKind::InvalidParams,
                "{bad:?}"
            );
        }
        assert_eq!(shard(&"root".into(), 0).unwrap(), ShardAddress::ROOT);
    }
}
