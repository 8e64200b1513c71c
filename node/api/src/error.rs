//! The errors that the JSON-RPC interface returns to clients.
//!
//! Each error has a JSON-RPC code, a human-readable message, and three machine-readable fields.
//! `data.kind` is a name that never changes its meaning. `data.retryable` tells the client whether
//! the same request can succeed later, and `data.final` whether a payment can never happen. The
//! comments on the error kinds are published in the book's reference.
//!
//! An error uses the code that JSON-RPC 2.0 defines for it, if there is such a code. All other
//! codes come from EIP-1474: −32000 invalid input, −32001 not found, −32002 unavailable, −32003
//! rejected, −32004 not supported, −32005 limit exceeded.

use crate::stage::Stage;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use smt_base::output::one_line;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

/// Generates `ErrorKind` from a table whose rows are `Variant = "name", code, retryable;`.
macro_rules! kinds {
    ($(
        $(#[doc = $doc:literal])*
        $variant:ident = $word:literal, $code:literal, $retryable:literal;
    )*) => {
        /// What went wrong, as a stable name.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[non_exhaustive]
        pub enum ErrorKind { $($(#[doc = $doc])* $variant,)* }

        impl ErrorKind {
            /// All kinds, in the order of the table.
            pub const ALL: &'static [ErrorKind] = &[$(ErrorKind::$variant,)*];

            /// Returns the kind's name, as it appears in `data.kind`.
            #[must_use]
            pub const fn word(self) -> &'static str {
                match self { $(ErrorKind::$variant => $word,)* }
            }

            /// Returns the JSON-RPC error code.
            #[must_use]
            pub const fn code(self) -> i32 {
                match self { $(ErrorKind::$variant => $code,)* }
            }

            /// Returns whether the same request can succeed later.
            #[must_use]
            pub const fn retryable(self) -> bool {
                match self { $(ErrorKind::$variant => $retryable,)* }
            }

            /// Returns the kind's description, which explains what it means and what to do.
            #[must_use]
            pub fn meaning(self) -> &'static str {
                match self { $(ErrorKind::$variant => concat!($($doc),*),)* }.trim_start()
            }

            /// Returns the kind with this name.
            #[must_use]
            pub fn from_word(word: &str) -> Option<ErrorKind> {
                match word { $($word => Some(ErrorKind::$variant),)* _ => None }
            }
        }
    };
}

kinds! {
    /// The body is not JSON, or its parameters nest deeper than 128 levels.
    MalformedJson = "malformed_json", -32700, false;
    /// The body is JSON, but not a JSON-RPC 2.0 request.
    InvalidRequest = "invalid_request", -32600, false;
    /// The endpoint does not accept this `Host` or `Origin` header, or the method controls the node
    /// and the request lacks the node's token (`Authorization: Bearer …`).
    Forbidden = "forbidden", -32600, false;
    /// The call needs a [login](rpc.md#login): the getter needs to know its caller, or the network
    /// is [closed](../concepts/privacy.md).
    LoginRequired = "login_required", -32003, false;
    /// The login has expired, is invalid, or was signed for another node, host or network. Sign a
    /// new challenge, and repeat the call once.
    BadLogin = "bad_login", -32000, false;
    /// The network is [closed](../concepts/privacy.md), and the key that has logged in may not see
    /// this.
    AccessDenied = "access_denied", -32003, false;
    /// There is no such method. `rpc.discover` lists all methods.
    UnknownMethod = "unknown_method", -32601, false;
    /// A parameter is missing, unknown, out of range or has a wrong type. That includes bytes that
    /// are not hex or not in canonical form, and a shard that this network does not have.
    InvalidParams = "invalid_params", -32602, false;
    /// The request or the signed operation in it is too long, or the JSON-RPC batch has too many
    /// calls. `data.details.max` is the limit. The node has run nothing of it.
    RequestTooLarge = "request_too_large", -32005, false;
    /// The reply would be too long, so request less.
    ResponseTooLarge = "response_too_large", -32005, false;
    /// This IP address sends too many calls.
    RateLimited = "rate_limited", -32005, true;
    /// The endpoint has too many connections.
    TooManyConnections = "too_many_connections", -32005, true;
    /// The connection has too many subscriptions or [wills](rpc.md#wills), or its subscriptions
    /// have used up the client's share of the endpoint's memory. End some of them first.
    ConnectionFull = "connection_full", -32005, false;
    /// The payment or operation was signed for another network.
    WrongNetwork = "wrong_network", -32000, false;
    /// The address is mistyped, or belongs to another network. In the second case,
    /// `data.details.prefix` is this network's prefix.
    BadAddress = "bad_address", -32000, false;
    /// The signature of the payer or caller is invalid.
    BadSignature = "bad_signature", -32000, false;
    /// Another payment of this payer has used the request id. `data.details.used_by` names it, and
    /// `smt_getRequests` has its receipt.
    IdUsed = "id_used", -32003, false;
    /// Too few replicas remember request ids of that time. This settles nothing: the id may have
    /// paid, and may still pay. [Revoke it](../build/clients.md#when-an-id-is-too-old) before you
    /// pay under another.
    TooOld = "too_old", -32001, false;
    /// Another payment of this payer has used this seq, and the message names that payment. Sign
    /// again with the same request id. For an operation, another operation has used this seq of its lane. Sending the same payment again
    /// is not an error, and returns its stage.
    SeqUsed = "seq_used", -32003, false;
    /// Another payment of this payer is locked at this seq, but not applied yet. The message names
    /// that payment. Wait a moment, because two payments at one seq can delay both. For an
    /// operation, another operation is pending at this seq of its lane.
    SeqConflict = "seq_conflict", -32003, false;
    /// The seq is too far ahead of the next seq of the payer, or of the operation's lane.
    SeqTooHigh = "seq_too_high", -32003, true;
    /// No such payment or call can exist. The amount is zero or the payee is the payer (except in a
    /// cancellation or revocation), the memo is too long, the request id is neither a UUID of
    /// version 7 nor nil, or the key has small order, so that anyone could sign for it.
    InvalidTerms = "invalid_terms", -32000, false;
    /// The balance does not cover the amount and the fee, and no money arrived while the node held
    /// the payment. The same bytes may be sent again when the account has money.
    InsufficientFunds = "insufficient_funds", -32003, true;
    /// This address has never received a payment. A payment from it can still happen once it has.
    UnknownAccount = "unknown_account", -32001, false;
    /// This node does not know the payment.
    UnknownTransaction = "unknown_transaction", -32001, false;
    /// The node does not have the data, because it keeps only recent epochs or has fetched its
    /// state from other nodes. `data.details.first_epoch` is its first complete epoch. Query a node
    /// that keeps its full history. For a submitted payment, this means that the seq is used but
    /// the node does not know by which payment. The submitted payment may be the one that used the
    /// seq, so sign it again only with the same request id.
    Pruned = "pruned", -32001, false;
    /// The cursor is not in the network's history, for example because a restart has lost its
    /// epoch. Go back to your newest cursor that is accepted, and reverse what you have booked
    /// after it.
    Undone = "undone", -32001, false;
    /// There is no object at this address.
    UnknownObject = "unknown_object", -32001, false;
    /// The operation's payer has too little [gas](../build/gas.md), or the object does not pay for
    /// this call. The message says who can change that. This endpoint has not accepted the
    /// operation, and no seq is used.
    NoGas = "no_gas", -32003, false;
    /// The rate at which the object pays for this caller is used up. Send the same bytes again
    /// after `retry_after_ms`, or pay with your own gas. This endpoint has not accepted the
    /// operation, and no seq is used.
    RateUsedUp = "rate_used_up", -32005, true;
    /// This node does not know the operation: it has not run, or was deleted.
    UnknownOperation = "unknown_operation", -32001, false;
    /// The operation has expired without running, and will never run. The endpoint offers no proof
    /// of this, so leave it to the user or the application to make the call again.
    OperationExpired = "operation_expired", -32003, false;
    /// The operation cannot run any more, but it may have run: this node lacks outcomes from the
    /// ten minutes before its expiry. Send the same bytes to a node with a longer history, or read
    /// the object's state. Do not simply sign the call again.
    OutcomeUnknown = "outcome_unknown", -32001, false;
    /// The operation expires more than ten minutes from now, probably because the caller's clock is
    /// ahead. Compute the expiry from `time_us` of `smt_getTime`. Retrying does not help now, but
    /// the signature stays valid: anybody who has these bytes can submit them in the ten minutes
    /// before their expiry. So if you sign the call again, it may run twice.
    ExpiresTooLate = "expires_too_late", -32000, false;
    /// The object's program has refused the operation. `data.details.refusal` is the program's own
    /// code for the reason, or [the ledger's](#refusals). The operation has used its seq and
    /// changed nothing. The same is true after `no_such_method`, `invalid_arguments`,
    /// `out_of_fuel`, `panicked` and `trapped`. If `data.details.tried` is present, a guest's call
    /// has failed its [trial](rpc.md#calls-of-guests) instead, and has not used its seq.
    Refused = "refused", -32003, false;
    /// The object's program has no such method.
    NoSuchMethod = "no_such_method", -32003, false;
    /// The arguments do not match the method's parameters.
    InvalidArguments = "invalid_arguments", -32003, false;
    /// The operation ran out of fuel.
    OutOfFuel = "out_of_fuel", -32003, false;
    /// The program has panicked; the message gives the location.
    Panicked = "panicked", -32003, false;
    /// The engine has stopped the program, for example because it recursed too deeply.
    Trapped = "trapped", -32003, false;
    /// The program was not published in this shard.
    UnknownProgram = "unknown_program", -32001, false;
    /// This node is [behind its shard](rpc.md#how-new-an-answer-is), or has not run the operation
    /// that the read names in `after`. Try another node, or retry.
    Behind = "behind", -32002, true;
    /// The requested item does not exist yet, such as the receipt of a payment that is not final,
    /// or the cut of a future epoch.
    NotYet = "not_yet", -32002, true;
    /// Too few replicas of the shard answer for a quorum, or this replica accepts no payments now.
    /// The outcome is unknown: the payment or operation may still be processed. Sending the same
    /// bytes again, here or to another replica, is safe.
    ShardUnavailable = "shard_unavailable", -32002, true;
    /// The node has too much work queued; the message names the limit. It has not kept the payment
    /// or operation. Other replicas may still hold an operation, so send the same bytes again.
    Overloaded = "overloaded", -32005, true;
    /// The node stopped retrying before the payment was certified or the operation was ordered. It
    /// may still go through, so resubmit the same bytes.
    Expired = "expired", -32003, true;
    /// The payment has not reached the wanted stage in time. `data.stage` is the stage it has
    /// reached. The payment is still being processed.
    Timeout = "timeout", -32002, true;
    /// The payment's slot is void, because the payer has signed two payments with that seq or an
    /// earlier one. Sign again with the same request id.
    SlotVoid = "void", -32003, false;
    /// The shard has ended, because its network is being restarted. This settles nothing: repeat
    /// the request with the same id on the new network, whose genesis hash the operators publish.
    Ended = "ended", -32002, false;
    /// The amount is too large for the faucet, or today's limit is reached. In the second case,
    /// `retry_after_ms` is the time until the limit resets.
    FaucetLimit = "faucet_limit", -32005, true;
    /// The faucet has too little money, until somebody refills it. `left` is what it can still pay.
    FaucetDrained = "faucet_drained", -32003, false;
    /// This node does not offer the feature, such as a faucet, or subscriptions over plain HTTP.
    NotAvailable = "not_available", -32004, false;
    /// An internal error of the node. Its log has the same message with more details.
    Internal = "internal", -32603, true;
}

impl ErrorKind {
    /// Returns whether the error is final: no payment with these terms can ever happen. Any other
    /// error settles nothing, because somebody may hold a signed attempt and submit it later.
    #[must_use]
    pub const fn is_final(self) -> bool {
        matches!(self, ErrorKind::InvalidTerms)
    }
}

impl fmt::Display for ErrorKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.word())
    }
}

/// The maximum length of an error's message, in bytes. A message may quote the request, so the
/// middle of a longer message is cut out.
pub const MESSAGE_BYTES_MAX: usize = 1 << 10;

fn shortened(message: String) -> String {
    const ELLIPSIS: &str = " … ";
    const KEPT: usize = (MESSAGE_BYTES_MAX - ELLIPSIS.len()) / 2;
    if message.len() <= MESSAGE_BYTES_MAX {
        return message;
    }
    let (head, _) = message.split_at(message.floor_char_boundary(KEPT));
    let (_, tail) =
        message.split_at(message.ceil_char_boundary(message.len().saturating_sub(KEPT)));
    [head, ELLIPSIS, tail].concat()
}

/// An error in a JSON-RPC reply.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{} ({kind})", one_line(message))]
pub struct RpcError {
    /// What went wrong.
    pub kind: ErrorKind,
    /// A human-readable description, with the relevant values.
    pub message: String,
    /// Whether the same request can succeed later. This is the kind's default, unless the code that
    /// raised the error has overridden it.
    pub retryable: bool,
    /// The stage a payment has reached, if known.
    pub stage: Option<Stage>,
    /// Machine-readable details by name, such as the limit that was exceeded.
    pub details: BTreeMap<String, String>,
}

impl RpcError {
    /// Creates an error of `kind`. An overlong message is shortened.
    #[must_use]
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> RpcError {
        let message = shortened(message.into());
        RpcError {
            kind,
            message,
            retryable: kind.retryable(),
            stage: None,
            details: BTreeMap::new(),
        }
    }

    /// Records the stage that the payment had reached when the error occurred.
    #[must_use]
    pub fn at_stage(mut self, stage: Stage) -> RpcError {
        self.stage = Some(stage);
        self
    }

    /// Adds a machine-readable value to `details`.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl fmt::Display) -> RpcError {
        self.details.insert(name.to_owned(), value.to_string());
        self
    }

    /// Overrides whether to retry.
    #[must_use]
    pub fn retryable(mut self, retryable: bool) -> RpcError {
        self.retryable = retryable;
        self
    }
}

#[derive(Serialize, Deserialize)]
struct Wire {
    code: i32,
    message: String,
    data: Option<WireData>,
}

#[derive(Serialize, Deserialize)]
struct WireData {
    kind: String,
    retryable: bool,
    /// Whether the error is final. Decoding ignores this field and derives it from the kind, so a
    /// node never passes on a replica's false claim.
    #[serde(default, rename = "final")]
    is_final: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    stage: Option<Stage>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    details: BTreeMap<String, String>,
}

impl Serialize for RpcError {
    /// Escapes all texts as [`SafeText`](crate::wire::SafeText) does, because a program may have
    /// chosen them.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Wire {
            code: self.kind.code(),
            message: shortened(one_line(&self.message)),
            data: Some(WireData {
                kind: self.kind.word().to_owned(),
                retryable: self.retryable,
                is_final: self.kind.is_final(),
                stage: self.stage,
                details: self
                    .details
                    .iter()
                    .map(|(name, value)| (one_line(name), one_line(value)))
                    .collect(),
            }),
        }
        .serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for RpcError {
    /// Decodes an error. A kind that this release does not know becomes `internal`, with its name
    /// in `details.kind`. The message and `retryable` are kept.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let wire = Wire::deserialize(deserializer)?;
        let data = wire
            .data
            .ok_or_else(|| D::Error::custom(format_args!("error {} has no data", wire.code)))?;
        let known = ErrorKind::from_word(&data.kind);
        let mut details = data.details;
        if known.is_none() {
            details.insert("kind".to_owned(), data.kind);
        }
        Ok(RpcError {
            kind: known.unwrap_or(ErrorKind::Internal),
            message: wire.message,
            retryable: data.retryable,
            stage: data.stage,
            details,
        })
    }
}

impl JsonSchema for RpcError {
    fn schema_name() -> Cow<'static, str> {
        "Error".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let words: Vec<_> = ErrorKind::ALL.iter().map(|kind| kind.word()).collect();
        let example = RpcError::new(ErrorKind::NotYet, "the payment is certified, not yet final");
        json_schema!({
            "type": "object",
            "description": "An error object, as in the `error` of a JSON-RPC reply.",
            "properties": {
                "code": { "type": "integer" },
                "message": {
                    "type": "string",
                    "description": "For people, with the relevant values."
                },
                "data": {
                    "type": "object",
                    "properties": {
                        "kind": { "type": "string", "enum": words },
                        "retryable": { "type": "boolean" },
                        "final": { "type": "boolean" },
                        "stage": generator.subschema_for::<Stage>(),
                        "details": {
                            "type": "object",
                            "additionalProperties": { "type": "string" }
                        },
                    },
                    "required": ["kind", "retryable", "final"],
                },
            },
            "required": ["code", "message", "data"],
            "examples": [example.at_stage(Stage::Certified)],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::collections::BTreeSet;

    #[test]
    fn kinds_are_unique_words_with_codes_of_their_range() {
        let words: BTreeSet<_> = ErrorKind::ALL.iter().map(|kind| kind.word()).collect();
        assert_eq!(words.len(), ErrorKind::ALL.len());
        for kind in ErrorKind::ALL {
            assert_eq!(ErrorKind::from_word(kind.word()), Some(*kind));
            assert!((-32700..=-32000).contains(&kind.code()), "{kind}");
            assert!(!kind.meaning().is_empty());
        }
    }

    #[test]
    fn wire_form_is_stable_and_reads_back() {
        let error = RpcError::new(ErrorKind::Timeout, "waited 5000 ms for final")
            .at_stage(Stage::Certified)
            .with("id", 7);
        let json = serde_json::to_value(&error).unwrap();
        assert_eq!(
            json,
            json!({"code": -32002, "message": "waited 5000 ms for final",
                   "data": {"kind": "timeout", "retryable": true, "final": false,
                            "stage": "certified",                            "details": {"id": "7"}}})
        );
        assert_eq!(serde_json::from_value::<RpcError>(json).unwrap(), error);
    }

    #[test]
    fn kind_of_a_newer_server_keeps_its_word() {
        let json =
            json!({"code": -32000, "message": "m", "data": {"kind": "novel", "retryable": false}});
        let error: RpcError = serde_json::from_value(json).unwrap();
        assert_eq!((error.kind, error.retryable), (ErrorKind::Internal, false));
        assert_eq!(error.details.get("kind").map(String::as_str), Some("novel"));
    }
}
