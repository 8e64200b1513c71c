//! Lets the fuzz targets (`node/tests/fuzz`) decode arbitrary request bodies as the endpoint would,
//! without running the calls.

use super::dispatch::unknown_method;
use super::request::{self, Request};
use serde_json::value::RawValue;
use smt_api::check::decode;
use smt_api::config::RpcConfig;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::{for_each_method, schema};

macro_rules! readers {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $home:ident $(($field:ident))?,
              $forwarding:ident, $needs:ident, $params:ty => $reply:ty $(as $verified:ident)?,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr,
              $errors:expr, $summary:literal;)*
        }
        server { $($ignored:tt)* }
    ) => {
        fn read_params(method: &str, params: &str) -> Result<(), RpcError> {
            match method {
                $($name => decode::<$params>(params).map(drop),)*
                "smt_subscribe" => decode::<schema::Subscribe>(params).map(drop),
                "smt_unsubscribe" => decode::<schema::Unsubscribe>(params).map(drop),
                "smt_setWill" => decode::<schema::Will>(params).map(drop),
                other => Err(unknown_method(other)),
            }
        }
    };
}
for_each_method!(readers);

/// Decodes a request body and the parameters of all its calls. Returns the number of calls.
///
/// # Errors
/// The body or one of its calls is invalid.
pub fn body(body: &[u8]) -> Result<usize, RpcError> {
    let invalid = |text: String| RpcError::new(ErrorKind::InvalidRequest, text);
    let calls = match request::parse(body, RpcConfig::default().batch_calls_max) {
        Ok(Request::One(call)) => vec![call],
        Ok(Request::Many { calls, .. }) => calls,
        Err(error) => return Err(invalid(error.to_string())),
    };
    for call in &calls {
        let call = call.as_ref().ok_or_else(|| invalid("no call".to_owned()))?;
        let method = request::string(call.method).ok_or_else(|| invalid("no method".to_owned()))?;
        read_params(&method, call.params.map_or("{}", RawValue::get))?;
    }
    Ok(calls.len())
}
