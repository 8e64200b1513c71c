//! Lists the newest operations and the busiest objects of this replica's shard, with their names,
//! for the reply of `smt_getActivity`.

use crate::node::Node;
use smt_api::convert::address_text;
use smt_api::schema::{Activity, BusyObject, LISTED_MAX, RecentOperation};
use smt_api::wire::Decimal;
use smt_api::wire::SafeText;
use smt_ledger::objects::{LiveObjects, built_in, registry_of};
use smt_replica::recent::RanOperation;
use smt_types::Address;
use smt_types::address::Hrp;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The maximum length of a name in a list, in characters. Names are chosen by untrusted users, so
/// longer ones are truncated.
const NAME_MAX: usize = 64;

pub(crate) fn list(node: &Node, live: &LiveObjects, now_us: u64) -> Activity {
    let (newest, hrp) = (node.handle.events.recent.operations().newest(), node.view.hrp());
    // Leave out operations beyond the live state. They are not stored yet, so a client could not
    // look them up.
    let stored = newest.iter().filter(|ran| ran.ordinal <= live.last_ordinal());
    let objects = busiest(node, live, now_us).into_iter().filter_map(|(object, count)| {
        let instance = live.instance(&object);
        Some(BusyObject {
            name: live.with_description(&object, |description| truncate_name(&description.name))?,
            object: address_text(&object, hrp),
            program: instance.as_ref().map(|instance| instance.program.into()),
            owner: instance.map(|instance| address_text(&instance.owner, hrp)),
            operations: Decimal(count),
        })
    });
    Activity {
        operations: stored.map(|ran| describe_operation(ran, live, hrp)).collect(),
        objects: objects.take(LISTED_MAX).collect(),
        ..Activity::default()
    }
}

/// Returns the objects with the number of their recent operations, busiest first. Idle objects are
/// added, so that the list is filled even in a quiet shard.
fn busiest(node: &Node, live: &LiveObjects, now_us: u64) -> Vec<(Address, u64)> {
    let (steps, shard) =
        (node.handle.events.recent.operations().steps(now_us), node.handle.node().shard);
    let idle = live
        .instances()
        .take(LISTED_MAX)
        .map(|(object, _)| object)
        .chain([built_in(shard), registry_of(shard)]);
    let mut counts: BTreeMap<Address, u64> = idle.map(|object| (object, 0)).collect();
    for (object, count) in steps.iter().flat_map(|step| step.objects.iter()) {
        let sum = counts.entry(*object).or_default();
        *sum = sum.saturating_add(*count);
    }
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, count)| Reverse(*count));
    counts
}

fn describe_operation(ran: &RanOperation, live: &LiveObjects, hrp: Hrp) -> RecentOperation {
    let names = live.with_description(&ran.object, |description| {
        let method = description.methods.iter().find(|method| method.id == ran.method);
        (truncate_name(&description.name), method.map(|method| truncate_name(&method.name)))
    });
    let (name, method_name) = names.unzip();
    RecentOperation {
        id: ran.id.0.into(),
        object: address_text(&ran.object, hrp),
        name,
        ordinal: Decimal(ran.ordinal),
        method: ran.method,
        method_name: method_name.flatten(),
        caller: ran.caller.map(|caller| address_text(&caller, hrp)),
        time_us: Decimal(ran.time_us),
        failed: ran.has_failed,
    }
}

fn truncate_name(name: &str) -> SafeText {
    SafeText::from(name).chars().take(NAME_MAX).collect::<String>().into()
}
