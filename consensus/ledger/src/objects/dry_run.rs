//! Lets a program's unit test measure the fuel of a call.
//!
//! Unit tests run a program as native code, which uses no fuel. So the SDK's `Local::dry_run` sends
//! the object's state and a call to the `smt-node` command. This file runs that call with the real
//! WebAssembly module, on a temporary shard. The request and the reply are CBOR:
//!
//! ```text
//! request  [[object, owner, balance, [[key, value], …]],
//!           [caller, time in milliseconds, ordinal, method, arguments]]
//! reply    [fuel, answer, null or [kind, text]]
//! ```

use super::built_in::answer;
use super::call::{Call, Called, Context, MAX_FUEL, Shard as _};
use super::description::MethodKind;
use super::engine::describe;
use super::failure::invalid_arguments;
use super::instance::Instance;
use super::live::Done;
use super::records::instance_key;
use super::state::{Changes, full_key};
use super::trial::Trial;
use ciborium::Value;
use smt_types::operation::{MAX_ARGUMENT_BYTES, Outcome};
use smt_types::{Address, Amount, Canonical as _, Digest};

type Object = ([u8; 32], [u8; 32], u64, Vec<(Vec<u8>, Vec<u8>)>);
type Request = (Object, ([u8; 32], u64, u64, u32, Vec<u8>));

/// Runs the call that `request` describes, and returns the encoded reply.
///
/// # Errors
/// Fails if the module is refused or the request is malformed. If the call itself fails, that is
/// reported in the reply instead.
pub fn dry_run(module: &[u8], request: &[u8]) -> Outcome {
    let ((object, owner, balance, state), (caller, time_ms, ordinal, method, arguments)): Request =
        ciborium::from_reader(request).map_err(|error| {
            invalid_arguments(format!("this is no request of `Local::dry_run`: {error}"))
        })?;
    if arguments.len() > MAX_ARGUMENT_BYTES {
        return Err(invalid_arguments(format!(
            "arguments have at most {MAX_ARGUMENT_BYTES} bytes"
        )));
    }
    let ([object, owner, caller], mut trial) =
        ([object, owner, caller].map(Address), Trial::default());
    let program = trial.publish(module)?;
    let (mut live, instance) = (trial.live, Instance::new(program, owner));
    let entries =
        state.into_iter().map(|(key, value)| (full_key(&object, &key).into(), Some(value.into())));
    let mut changes: Changes = entries.collect();
    changes.insert(instance_key(&live.registry, &object).into(), Some(instance.to_bytes().into()));
    live.apply(changes);
    live.queues(&mut Done::default()).count(&object, |counters| counters.balance = Amount(balance));

    let is_query =
        describe(module)?.method(method).is_some_and(|method| method.kind == MethodKind::Getter);
    let (time_us, seed) =
        (time_ms.saturating_mul(1_000), if is_query { Digest::ZERO } else { program });
    let context = Context { object, caller, ordinal, time_us, seed, ..Context::default() };
    let call = Call { is_query, ..Call::new(context, &live.states, MAX_FUEL) };
    let Called { outcome, fuel, .. } = live.call(call, method, &arguments);
    let failure =
        outcome.as_ref().err().map(|failure| (failure.word().to_owned(), failure.text.clone()));
    answer(&(fuel, Value::Bytes(outcome.unwrap_or_default()), failure))
}
