//! Enforces each RPC method's [`Audience`](smt_api::access::Audience) on a
//! [closed](smt_types::Access) network. The *viewer* is the key that the client has logged in with.
//!
//! The replica that has the data makes the decision, so a forwarded call passes the same checks as
//! a direct one. `docs/concepts/privacy.md` states the rules for users.
//!
//! The replica trusts a forwarding node's claim of who has logged in, because such a node could
//! fetch the whole state anyway.

use crate::context;
use crate::node::Node;
use crate::objects::Objects;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::for_each_method;
use smt_api::methods::{self, MethodDef};
use smt_api::schema::{self, OperationRecord};
use smt_api::wire::AddressText;
use smt_types::Address;

pub(super) trait Access: MethodDef {
    /// Returns the object that the viewer must own to call this method, if there is one.
    fn restricted_object(_: &Self::Params) -> Option<&AddressText> {
        None
    }

    /// Removes what the viewer may not see from a reply, and fails if nothing is left.
    fn filter_reply(_: &Node, _: &mut Self::Reply) -> Result<(), RpcError> {
        Ok(())
    }
}

macro_rules! checks {
    (Anyone) => {};
    (Redacted) => {
        fn filter_reply(node: &Node, reply: &mut Self::Reply) -> Result<(), RpcError> {
            reply.redact(node)
        }
    };
    (Owner) => {
        checks!(owned);
        checks!(Redacted);
    };
    (SoleOwner) => {
        checks!(owned);
        // Check that the viewer owns all objects of the shard only after the answer has been built.
        // The answer may come from a newer state, with objects that did not exist when the request
        // arrived.
        fn filter_reply(node: &Node, _: &mut Self::Reply) -> Result<(), RpcError> {
            check_sole_owner(node)
        }
    };
    (owned) => {
        fn restricted_object(params: &Self::Params) -> Option<&AddressText> {
            Some(&params.object)
        }
    };
}

macro_rules! access {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $home:ident $(($field:ident))?,
              $forwarding:ident, $needs:ident, $params:ty => $reply:ty $(as $verified:ident)?,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr, $errors:expr,
              $summary:literal;)*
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

/// Refuses every viewer except `owner`. Built-in objects have no owner, so everybody is refused.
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

pub(super) async fn admit_owner(objects: &Objects, object: &Address) -> Result<(), RpcError> {
    check_owner(objects.objects_with(object).await?.instance(object).map(|instance| instance.owner))
}

/// Refuses the viewer unless it owns every deployed object of this shard. This protects Merkle
/// proofs: they contain hashes of neighbouring state, against which the viewer could test guesses
/// about another owner's data.
fn check_sole_owner(node: &Node) -> Result<(), RpcError> {
    let (viewer, live) = (logged_in()?, node.handle.live_objects()?);
    if tokio::task::block_in_place(|| live.instances().all(|(_, found)| found.owner == viewer)) {
        return Ok(());
    }
    let text = "this network is closed, and a proof would reveal hashes of the objects that other \
                keys own in this shard";
    Err(RpcError::new(ErrorKind::AccessDenied, text))
}

fn viewer_owns(node: &Node, object: &AddressText) -> bool {
    let instance = || node.handle.live_objects().ok()?.instance(&node.address(object).ok()?);
    instance().is_some_and(|instance| Some(instance.owner) == context::viewer())
}

trait Redact {
    fn redact(&mut self, node: &Node) -> Result<(), RpcError>;
}

impl Redact for OperationRecord {
    /// Shows an operation only to the object's owner and to the operation's caller, and what the
    /// program has logged only to the owner. Anybody else is told that the operation is unknown.
    fn redact(&mut self, node: &Node) -> Result<(), RpcError> {
        let viewer = logged_in()?;
        if !viewer_owns(node, &self.object) {
            if node.address(&self.caller)? != viewer {
                return Err(RpcError::new(
                    ErrorKind::UnknownOperation,
                    "this key has no operation with this id",
                ));
            }
            self.log = None;
        }
        // The operation may have called objects of other owners.
        retain(&mut self.events, |event| viewer_owns(node, &event.object));
        retain(&mut self.sent, |sent| viewer_owns(node, &sent.from));
        Ok(())
    }
}

/// Filters `list`, and sets it to `None` if nothing is left. An empty list would reveal that
/// something was removed.
fn retain<T>(list: &mut Option<Vec<T>>, is_kept: impl Fn(&T) -> bool) {
    list.iter_mut().for_each(|items| items.retain(&is_kept));
    list.take_if(|items| items.is_empty());
}

impl Redact for schema::Trace {
    /// Leaves only the progress and the kind of a refusal, because the steps show whom the objects
    /// of other owners talk to.
    fn redact(&mut self, _: &Node) -> Result<(), RpcError> {
        let Self { progress: _, refusal, steps } = self;
        steps.clear();
        refusal.iter_mut().for_each(|refusal| refusal.text = String::new().into());
        Ok(())
    }
}

impl Redact for schema::Operations {
    fn redact(&mut self, node: &Node) -> Result<(), RpcError> {
        self.operations.iter_mut().try_for_each(|operation| operation.redact(node))
    }
}

impl Redact for schema::Replayed {
    /// The state entries that the operation has touched need no redaction, because the ledger lists
    /// only those of its own object.
    fn redact(&mut self, node: &Node) -> Result<(), RpcError> {
        // Refuse to replay a nested call. Its fuel is that of the whole operation, which would
        // reveal what other owners' objects have done in it.
        if self.operation.origin == schema::Origin::Call {
            let text =
                "this network is closed, so replay the operation at the object where it began";
            return Err(RpcError::new(ErrorKind::AccessDenied, text));
        }
        self.operation.redact(node)
    }
}

impl Redact for schema::EpochRows {
    /// Refuses every viewer. This reply lists all transactions of some epochs, and would wrongly
    /// look complete if the operations of other owners were removed.
    fn redact(&mut self, _: &Node) -> Result<(), RpcError> {
        let text = "this network is closed, so only its operators may see everything: they export \
                    it with `smt-node archive export`";
        Err(RpcError::new(ErrorKind::AccessDenied, text))
    }
}

impl Redact for schema::ObjectState {
    /// Removes nothing, because only the object's owner can request this reply.
    fn redact(&mut self, _: &Node) -> Result<(), RpcError> {
        Ok(())
    }
}

impl Redact for schema::ScheduledCalls {
    /// Removes nothing, because only the object's owner can request this reply.
    fn redact(&mut self, _: &Node) -> Result<(), RpcError> {
        Ok(())
    }
}

impl Redact for schema::Activity {
    /// Removes all operations and objects, even for their owners, because all viewers share one
    /// cached answer for the whole network.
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
        // Remove the shards' totals of fuel and bytes too. In a quiet shard they may stem from a
        // single call, and would reveal which branch of its program that call has taken.
        shards.iter_mut().for_each(|shard| (shard.fuel, shard.bytes) = (None, None));
        Ok(())
    }
}

impl Redact for schema::ObjectInfo {
    /// Hides the failures of the object's upgrade, scheduled calls and replies from everybody but
    /// its owner.
    fn redact(&mut self, node: &Node) -> Result<(), RpcError> {
        // Name every field, so that adding one fails to compile until somebody decides who may see
        // it.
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
            asset: _,
            program: _,
            owner: _,
            upgrade: _,
        } = self;
        if !viewer_owns(node, object) {
            (*upgrade_error, *schedule_error, *failed_replies) = (None, None, None);
        }
        Ok(())
    }
}

impl Redact for schema::Evidence {
    /// Removes the signed records, because they may contain the header of a log entry, which
    /// reveals the random seeds of its calls.
    fn redact(&mut self, _: &Node) -> Result<(), RpcError> {
        self.records.iter_mut().for_each(|evidence| evidence.record.0.clear());
        Ok(())
    }
}
