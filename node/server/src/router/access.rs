//! Enforces the [`Audience`](smt_api::access::Audience) of each method on a closed network.
//!
//! The replica that has the data decides, so a forwarded call meets the same checks as a direct one. `docs/concepts/privacy.md` states the
//! rules for users.

use crate::payments::accounts::Local;
use crate::viewer;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::for_each_method;
use smt_api::methods::{self, MethodDef};
use smt_api::schema::{self, OperationRecord};
use smt_api::wire::AddressText;
use smt_types::Address;

/// A method that a node answers about its own shard, for its clients and for other nodes.
pub(crate) trait OfShard: MethodDef {
    /// Calls the function of [`Local`] with its name, as far as the viewer may see the answer.
    fn answer(local: &Local, params: Self::Params) -> impl Future<Output = Result<Self::Reply, RpcError>> + Send;
}

macro_rules! answer_for {
    (Anyone, $local:ident, $call:ident, $params:ident) => {
        $local.$call($params).await
    };
    (Redacted, $local:ident, $call:ident, $params:ident) => {{
        let mut reply = $local.$call($params).await?;
        if $local.view.genesis.is_closed() {
            reply.redact($local)?;
        }
        Ok(reply)
    }};
    (Owner, $local:ident, $call:ident, $params:ident) => {{
        $local.admit_owner(&$params.object).await?;
        answer_for!(Redacted, $local, $call, $params)
    }};
    (SoleOwner, $local:ident, $call:ident, $params:ident) => {{
        $local.admit_owner(&$params.object).await?;
        let reply = $local.$call($params).await?;
        // Afterwards, because the answer may be of a newer state than the request has met.
        $local.check_sole_owner().map(|()| reply)
    }};
}

macro_rules! of_shard {
    (Never, Anyone, $def:ident, $call:ident) => {};
    ($forwarding:ident, $audience:ident, $def:ident, $call:ident) => {
        impl OfShard for methods::$def {
            async fn answer(local: &Local, params: Self::Params) -> Result<Self::Reply, RpcError> {
                answer_for!($audience, local, $call, params)
            }
        }
    };
}

macro_rules! of_shard_methods {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $forwarding:ident, $needs:ident, $params:ty => $reply:ty,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr, $errors:expr, $summary:literal;)*
        }
        server { $($ignored:tt)* }
    ) => {
        $(of_shard!($forwarding, $audience, $def, $call);)*
    };
}
for_each_method!(of_shard_methods);

pub(crate) fn logged_in() -> Result<Address, RpcError> {
    let text = "this network is closed, so only an object's owner may see this: log in with the owner's key";
    viewer::current().ok_or_else(|| RpcError::new(ErrorKind::LoginRequired, text))
}

/// Refuses all viewers but `owner`. Built-in objects have none.
pub(crate) fn check_owner(owner: Option<Address>) -> Result<(), RpcError> {
    let text = match owner {
        None => "this network is closed, so nobody may see the state or the log of a built-in object",
        Some(owner) if owner == logged_in()? => return Ok(()),
        Some(_) => "this network is closed, and the key that has logged in does not own the object",
    };
    Err(RpcError::new(ErrorKind::AccessDenied, text))
}

impl Local {
    async fn admit_owner(&self, object: &AddressText) -> Result<(), RpcError> {
        if !self.view.genesis.is_closed() {
            return Ok(());
        }
        let object = self.address(object)?;
        check_owner(self.objects_with(&object).await?.instance(&object).map(|instance| instance.owner))
    }

    fn check_sole_owner(&self) -> Result<(), RpcError> {
        if !self.view.genesis.is_closed() {
            return Ok(());
        }
        let (viewer, live) = (logged_in()?, self.handle.live_objects()?);
        if tokio::task::block_in_place(|| live.instances().all(|(_, found)| found.owner == viewer)) {
            return Ok(());
        }
        let text =
            "this network is closed, and a proof would reveal hashes of the objects that other keys own in this shard";
        Err(RpcError::new(ErrorKind::AccessDenied, text))
    }

    /// Whether the viewer owns an object of this shard.
    fn is_viewers(&self, object: &AddressText) -> bool {
        let instance = || self.handle.live_objects().ok()?.instance(&self.address(object).ok()?);
        instance().is_some_and(|instance| Some(instance.owner) == viewer::current())
    }
}

/// A reply with parts that not everybody may see.
trait Redact {
    /// Removes what the viewer may not see. Fails if nothing is left.
    fn redact(&mut self, local: &Local) -> Result<(), RpcError>;
}

impl Redact for OperationRecord {
    fn redact(&mut self, local: &Local) -> Result<(), RpcError> {
        let viewer = logged_in()?;
        if !local.is_viewers(&self.object) {
            if local.address(&self.caller)? != viewer {
                return Err(RpcError::new(ErrorKind::UnknownOperation, "this key has no operation with this id"));
            }
            self.log = None;
        }
        // The operation may have called objects of other owners.
        retain(&mut self.events, |event| local.is_viewers(&event.object));
        retain(&mut self.sent, |sent| local.is_viewers(&sent.from));
        Ok(())
    }
}

/// An empty list would tell that something was removed.
fn retain<T>(list: &mut Option<Vec<T>>, is_kept: impl Fn(&T) -> bool) {
    list.iter_mut().for_each(|items| items.retain(&is_kept));
    list.take_if(|items| items.is_empty());
}

impl Redact for schema::Operations {
    fn redact(&mut self, local: &Local) -> Result<(), RpcError> {
        self.operations.iter_mut().try_for_each(|operation| operation.redact(local))
    }
}

impl Redact for schema::Replayed {
    /// The ledger lists only the entries of the operation's own object.
    fn redact(&mut self, local: &Local) -> Result<(), RpcError> {
        self.operation.redact(local)
    }
}

impl Redact for schema::ObjectState {
    fn redact(&mut self, _: &Local) -> Result<(), RpcError> {
        Ok(())
    }
}

impl Redact for schema::ScheduledCalls {
    fn redact(&mut self, _: &Local) -> Result<(), RpcError> {
        Ok(())
    }
}

impl Redact for schema::Activity {
    /// The same for owners, because all viewers share the answer for the whole network.
    fn redact(&mut self, _: &Local) -> Result<(), RpcError> {
        let Self { operations, objects, time_us: _, step_ms: _, series: _, payments: _, shards, silent: _ } = self;
        operations.clear();
        objects.clear();
        // In a quiet shard they are those of a single call, and show which branch it has taken.
        shards.iter_mut().for_each(|shard| (shard.fuel, shard.bytes) = (None, None));
        Ok(())
    }
}

impl Redact for schema::ObjectInfo {
    fn redact(&mut self, local: &Local) -> Result<(), RpcError> {
        // Every field is named, so that a new one needs a decision.
        let Self {
            object,
            upgrade_error,
            schedule_error,
            description: _,
            balance: _,
            scheduled: _,
            sealed: _,
            program: _,
            owner: _,
            upgrade: _,
        } = self;
        if !local.is_viewers(object) {
            (*upgrade_error, *schedule_error) = (None, None);
        }
        Ok(())
    }
}

impl Redact for schema::Evidence {
    /// The header of a log entry reveals the seeds of its calls.
    fn redact(&mut self, _: &Local) -> Result<(), RpcError> {
        self.records.iter_mut().for_each(|evidence| evidence.record.0.clear());
        Ok(())
    }
}
