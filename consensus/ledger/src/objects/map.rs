//! An ordered map from bytes to bytes, which holds the state of all objects of a shard. It is a
//! copy-on-write B+ tree. Each leaf is a [`Page`], which packs neighbouring rows into one
//! allocation.
//!
//! The ledger has its own map to save memory. A general-purpose map needs two allocations and two
//! pointers for each row, and stores each key in full, although all keys of an object begin with
//! the same address. For a small row, that overhead is several times its content.
//!
//! The shape of the tree depends on the order of the changes, but nothing outside this module can
//! see the shape.

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    reason = "a branch has one more child than bounds, and lengths are those of bytes in memory"
)]

mod bounds;
mod page;
#[cfg(test)]
mod tests;

use bounds::Bounds;
use page::{Page, Value};
use std::fmt;
use std::mem::take;
use std::sync::Arc;

/// A page larger than `PAGE_BYTES` is split, and so is a branch with more than `CHILDREN_MAX`
/// children. A node below a third of its limit is merged with a neighbour.
pub(super) const PAGE_BYTES: usize = 1 << 10;
const CHILDREN_MAX: usize = 16;

pub(crate) type Row<'a> = (Vec<u8>, &'a [u8]);

/// An ordered map from bytes to bytes. A clone is cheap, and is not affected by later changes.
#[derive(Clone, Default)]
pub(crate) struct Map {
    root: Node,
    len: usize,
}

/// A subtree, which clones of the map share until one of them changes it.
#[derive(Clone)]
enum Node {
    Leaf(Arc<Page>),
    Branch(Arc<Branch>),
}

#[derive(Clone)]
struct Branch {
    /// The separator keys. The keys in child `i` are less than bound `i`, and the keys in child `i
    /// + 1` are not. Bounds seldom change, so copies of the branch share them.
    bounds: Arc<Bounds>,
    children: Vec<Node>,
}

impl Map {
    pub(crate) fn new() -> Map {
        Map::default()
    }

    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn get(&self, key: &[u8]) -> Option<&[u8]> {
        self.page(key).0.seek(key).value.map(Value::bytes)
    }

    /// Returns the value at `key` as an owned `Arc`. A long value is shared instead of copied.
    pub(crate) fn get_shared(&self, key: &[u8]) -> Option<Arc<[u8]>> {
        self.page(key).0.seek(key).value.map(|value| match value {
            Value::Short(bytes) => bytes.into(),
            Value::Long(bytes) => bytes.clone(),
        })
    }

    pub(crate) fn contains_key(&self, key: &[u8]) -> bool {
        self.get(key).is_some()
    }

    pub(crate) fn set(&mut self, key: &[u8], value: Option<&Arc<[u8]>>) {
        self.replace(key, value, &mut |_| ());
    }

    /// Sets or removes the value at a key, and first passes any old value to `on_old`. This saves a
    /// second search.
    pub(crate) fn replace(
        &mut self,
        key: &[u8],
        value: Option<&Arc<[u8]>>,
        on_old: &mut dyn FnMut(&[u8]),
    ) {
        let was_there = self.root.set(key, value.map(Value::of), on_old);
        self.len = self.len + usize::from(value.is_some()) - usize::from(was_there);
        if let Some((bound, right)) = self.root.split_if_large() {
            self.root = Node::branch(&[bound], vec![take(&mut self.root), right]);
        } else if let Node::Branch(branch) = &self.root
            && let [only] = &branch.children[..]
        {
            self.root = only.clone();
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = Row<'_>> {
        self.starting_at(&[])
    }

    pub(crate) fn starting_at<'a>(
        &'a self,
        first: &[u8],
    ) -> impl Iterator<Item = Row<'a>> + use<'a> {
        let seek = |key: &[u8]| {
            let (page, end) = self.page(key);
            (page.seek(key).rows, end)
        };
        let ((mut rows, mut end), mut key) = (seek(first), first.to_vec());
        std::iter::from_fn(move || {
            loop {
                if let Some(row) = rows.next() {
                    row.advance(&mut key);
                    return Some((key.clone(), row.value.bytes()));
                }
                // Pages have no sibling pointers, so find the next page by its lower bound.
                (rows, end) = seek(end?);
            }
        })
    }

    pub(crate) fn after<'a>(&'a self, key: &[u8]) -> impl Iterator<Item = Row<'a>> + use<'a> {
        self.starting_at(&[key, &[0]].concat())
    }

    /// Returns the rows whose keys are less than `key`, the greatest first.
    pub(crate) fn before<'a>(&'a self, key: &[u8]) -> impl Iterator<Item = Row<'a>> + use<'a> {
        let first = self.page_before(key);
        let earlier =
            std::iter::successors(Some(first), |(_, start)| Some(self.page_before((*start)?)))
                .skip(1);
        first.0.backwards(Some(key)).chain(earlier.flat_map(|(page, _)| page.backwards(None)))
    }

    pub(crate) fn between(&self, first: &[u8], last: &[u8]) -> impl Iterator<Item = Row<'_>> {
        self.starting_at(first).take_while(move |(key, _)| key.as_slice() <= last)
    }

    pub(crate) fn with_prefix(&self, prefix: impl AsRef<[u8]>) -> impl Iterator<Item = Row<'_>> {
        self.starting_at(prefix.as_ref())
            .take_while(move |(key, _)| key.starts_with(prefix.as_ref()))
    }

    /// Returns the page that holds the keys just before `key`, and that page's lower bound, which
    /// is `None` for the first page.
    fn page_before(&self, key: &[u8]) -> (&Page, Option<&[u8]>) {
        let (mut node, mut start) = (&self.root, None);
        loop {
            match node {
                Node::Leaf(page) => return (page, start),
                Node::Branch(branch) => {
                    let index = branch.bounds.partition_point(|bound| **bound < *key);
                    (node, start) = (
                        &branch.children[index],
                        branch.bounds[..index].last().map(|bound| &**bound).or(start),
                    );
                }
            }
        }
    }

    /// Returns the page to which a key belongs, and the bound at which the next page begins. The
    /// bound is `None` for the last page.
    fn page(&self, key: &[u8]) -> (&Page, Option<&[u8]>) {
        let (mut node, mut end) = (&self.root, None);
        loop {
            match node {
                Node::Leaf(page) => return (page, end),
                Node::Branch(branch) => {
                    let index = branch.bounds.count_up_to(key);
                    (node, end) = (
                        &branch.children[index],
                        branch.bounds.get(index).map(|bound| &**bound).or(end),
                    );
                }
            }
        }
    }
}

impl Default for Node {
    fn default() -> Node {
        Node::Leaf(Arc::default())
    }
}

impl Node {
    fn branch(bounds: &[Arc<[u8]>], children: Vec<Node>) -> Node {
        Node::Branch(Arc::new(Branch { bounds: Bounds::new(bounds.to_vec()), children }))
    }

    /// Sets or removes a row in this subtree, and returns whether the key was present. The node may
    /// become too large or too small, in which case its parent rebalances it.
    fn set(&mut self, key: &[u8], value: Option<Value<'_>>, on_old: &mut dyn FnMut(&[u8])) -> bool {
        match self {
            Node::Leaf(page) => Page::set(page, key, value, on_old),
            Node::Branch(branch) => {
                let (index, branch) = (branch.bounds.count_up_to(key), Arc::make_mut(branch));
                let was_there = branch.children[index].set(key, value, on_old);
                branch.rebalance(index);
                was_there
            }
        }
    }

    fn is_small(&self) -> bool {
        match self {
            Node::Leaf(page) => page.weight() < PAGE_BYTES / 3,
            Node::Branch(branch) => branch.children.len() < CHILDREN_MAX / 3,
        }
    }

    fn split_if_large(&mut self) -> Option<(Arc<[u8]>, Node)> {
        match self {
            Node::Leaf(page) if page.weight() > PAGE_BYTES => {
                // A page with a single row cannot be split, however large it is.
                let (left, bound, right) = page.split()?;
                *page = Arc::new(left);
                Some((bound, Node::Leaf(Arc::new(right))))
            }
            Node::Branch(branch) if branch.children.len() > CHILDREN_MAX => {
                let (Branch { bounds, children }, half) = (&**branch, branch.children.len() / 2);
                let right = (
                    bounds[half - 1].clone(),
                    Node::branch(&bounds[half..], children[half..].to_vec()),
                );
                *self = Node::branch(&bounds[..half - 1], children[..half].to_vec());
                Some(right)
            }
            _ => None,
        }
    }
}

impl Branch {
    /// Restores the size limits after the child at `index` has changed.
    fn rebalance(&mut self, mut index: usize) {
        let Branch { bounds, children } = self;
        if children[index].is_small() {
            index = index.saturating_sub(1);
            let right = children.remove(index + 1);
            children[index] = match (&children[index], right) {
                (Node::Leaf(left), Node::Leaf(right)) => Node::Leaf(Arc::new(left.merged(&right))),
                (Node::Branch(left), Node::Branch(right)) => Node::branch(
                    &[&left.bounds[..], &bounds[index..=index], &right.bounds].concat(),
                    [&left.children[..], &right.children].concat(),
                ),
                _ => unreachable!("siblings have the same height"),
            };
            *bounds = Bounds::new([&bounds[..index], &bounds[index + 1..]].concat());
        }
        if let Some((bound, right)) = children[index].split_if_large() {
            *bounds = Bounds::new([&bounds[..index], &[bound], &bounds[index..]].concat());
            children.insert(index + 1, right);
        }
    }
}

impl<K: AsRef<[u8]>, V: Into<Arc<[u8]>>> Extend<(K, V)> for Map {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, rows: I) {
        for (key, value) in rows {
            self.set(key.as_ref(), Some(&value.into()));
        }
    }
}

impl<K: AsRef<[u8]>, V: Into<Arc<[u8]>>> FromIterator<(K, V)> for Map {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(rows: I) -> Map {
        let mut map = Map::new();
        map.extend(rows);
        map
    }
}

impl PartialEq for Map {
    fn eq(&self, other: &Map) -> bool {
        self.iter().eq(other.iter())
    }
}

impl fmt::Debug for Map {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}
