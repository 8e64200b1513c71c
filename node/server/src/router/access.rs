//! Enforces the [`Audience`](smt_api::access::Audience) of each method on a closed network.
//!
//! The replica that has the data decides, so a forwarded call meets the same checks as a direct
//! one. `docs/concepts/privacy.md` states the rules for users.

use crate::context;
use crate::node::Node;
use crate::objects::Objects;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::for_each_method;
use smt_api::methods::{self, MethodDef};
use smt_api::schema::{self, OperationRecord};
use smt_api::wire::AddressText;
use smt_types::Address;

/// The checks of a method on a closed network.
pub(super) trait Access: MethodDef {
    /// The object whose owner alone may call it, if there is one.
    fn owned(_: &Self::Params) -> Option<&AddressText> {
        None
    }

    /// Removes what the viewer may not see from a reply. Fails if nothing is left.
    fn screen(_: &Node, _: &mut Self::Reply) -> Result<(), RpcError> {
        Ok(())
    }
}

macro_rules! checks {
    (Anyone) => {};
    (Redacted) => {
        fn screen(node: &Node, reply: &mut Self::Reply) -> Result<(), RpcError> {
            reply.redact(node)
        }
    };
    (Owner) => {
        checks!(owned);
        checks!(Redacted);
    };
    (SoleOwner) => {
        checks!(owned);
        // This is checked afterwards, because the answer may be of a newer state than the request
        // has met.
        fn screen(node: &Node, _: &mut Self::Reply) -> Result<(), RpcError> {
            check_sole_owner(node)
        }
    };
    (owned) => {
        fn owned(params: &Self::Params) -> Option<&AddressText> {
            Some(&params.object)
        }
    };
}

macro_rules! access {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $home:ident $(($field:ident))?, $forwarding:ident, $needs:ident, $params:ty => $reply:ty,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr, $errors:expr, $summary:literal;)*
        }
        server { $($ignored:tt)* }
    ) => {
        $(impl Access for methods::$def { checks!($audience); })*
    };
}
for_each_method!(access);

pub(super) fn logged_in() -> Result<Address, RpcError> {
    let text = "this network is closed, so only an object's owner may see this: log in with the \
                owner's key";
    context::viewer().ok_or_else(|| RpcError::new(ErrorKind::LoginRequired, text))
}

/// Refuses all viewers but `owner`. Built-in objects have none.
pub(crate) fn check_owner(owner: Option<Address>) -> Result<(), RpcError> {
    let text = match owner {
        None => {
            "this network is closed, so nobody may see the state or the log of a built-in object"
        }
        Some(owner) if owner == logged_in()? => return Ok(()),
        Some(_) => "this network is closed, and the key that has logged in does not own the object",
    };
    Err(RpcError::new(ErrorKind::AccessDenied, text))
}

/// Refuses all viewers but the owner of an object of this shard.
pub(super) async fn admit_owner(objects: &Objects, object: &Address) -> Result<(), RpcError> {
    check_owner(objects.objects_with(object).await?.instance(object).map(|instance| instance.owner))
}

fn check_sole_owner(node: &Node) -> Result<(), RpcError> {
    let (viewer, live) = (logged_in()?, node.handle.live_objects()?);
    if tokio::task::block_in_place(|| live.instances().all(|(_, found)| found.owner == viewer)) {
        return Ok(());
    }
    let text = "this network is closed, and a proof would reveal hashes of the objects that other \
                keys own in this shard";
    Err(RpcError::new(ErrorKind::AccessDenied, text))
}

/// Whether the viewer owns an object of this shard.
fn is_viewers(node: &Node, object: &AddressText) -> bool {
    let instance = || node.handle.live_objects().ok()?.instance(&node.address(object).ok()?);
    instance().is_some_and(|instance| Some(instance.owner) == context::viewer())
}

/// A reply with parts that not everybody may see.
trait Redact {
    /// Removes what the viewer may not see. Fails if nothing is left.
    fn redact(&mut self, node: &Node) -> Result<(), RpcError>;
}

impl Redact for OperationRecord {
    fn redact(&mut self, node: &Node) -> Result<(), RpcError> {
        let viewer = logged_in()?;
        if !is_viewers(node, &self.object) {
            if node.address(&self.caller)? != viewer {
                return Err(RpcError::new(
                    ErrorKind::UnknownOperation,
                    "this key has no operation with this id",
                ));
            }
            self.log = None;
        }
        // The operation may have called objects of other owners.
        retain(&mut self.events, |event| is_viewers(node, &event.object));
        retain(&mut self.sent, |sent| is_viewers(node, &sent.from));
        Ok(())
    }
}

/// An empty list would tell that something was removed.
fn retain<T>(list: &mut Option<Vec<T>>, is_kept: impl Fn(&T) -> bool) {
    list.iter_mut().for_each(|items| items.retain(&is_kept));
    list.take_if(|items| items.is_empty());
}

impl Redact for schema::Operations {
    fn redact(&mut self, node: &Node) -> Result<(), RpcError> {
        self.operations.iter_mut().try_for_each(|operation| operation.redact(node))
    }
}

impl Redact for schema::Replayed {
    /// The ledger lists only the entries of the operation's own object.
    fn redact(&mut self, node: &Node) -> Result<(), RpcError> {
        // The fuel is that of the whole operation, and would show what other owners' objects have
        // done in it.
        if self.operation.origin == schema::Origin::Call {
            let text =
                "this network is closed, so replay the operation at the object where it began";
            return Err(RpcError::new(ErrorKind::AccessDenied, text));
        }
        self.operation.redact(node)
    }
}

impl Redact for schema::EpochRows {
    /// A page without the operations of other owners would look complete, so nobody gets one.
    fn redact(&mut self, _: &Node) -> Result<(), RpcError> {
        let text = "this network is closed, so only its operators may see everything: they export \
                    it with `smt-node archive export`";
        Err(RpcError::new(ErrorKind::AccessDenied, text))
    }
}

impl Redact for schema::ObjectState {
    fn redact(&mut self, _: &Node) -> Result<(), RpcError> {
        Ok(())
    }
}

impl Redact for schema::ScheduledCalls {
    fn redact(&mut self, _: &Node) -> Result<(), RpcError> {
        Ok(())
    }
}

impl Redact for schema::Activity {
    /// The same for owners, because all viewers share the answer for the whole network.
    fn redact(&mut self, _: &Node) -> Result<(), RpcError> {
        let Self {
            operations,
            objects,
            time_us: _,
            step_ms: _,
            series: _,
            payments: _,
            shards,
            silent: _,
        } = self;
        operations.clear();
        objects.clear();
        // In a quiet shard they are those of a single call, and show which branch it has taken.
        shards.iter_mut().for_each(|shard| (shard.fuel, shard.bytes) = (None, None));
        Ok(())
    }
}

impl Redact for schema::ObjectInfo {
    fn redact(&mut self, node: &Node) -> Result<(), RpcError> {
        // Every field is named, so that a new one needs a decision.
        let Self {
            object,
            upgrade_error,
            schedule_error,
            failed_replies,
            pending: _,
            description: _,
            balance: _,
            scheduled: _,
            sealed: _,
            program: _,
            owner: _,
            upgrade: _,
        } = self;
        if !is_viewers(node, object) {
            (*upgrade_error, *schedule_error, *failed_replies) = (None, None, None);
        }
        Ok(())
    }
}

impl Redact for schema::Evidence {
    /// The header of a log entry reveals the seeds of its calls.
    fn redact(&mut self, _: &Node) -> Result<(), RpcError> {
        self.records.iter_mut().for_each(|evidence| evidence.record.0.clear());
        Ok(())
    }
}
