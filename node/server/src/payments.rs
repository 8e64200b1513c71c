//! Accounts and payments.

pub(crate) mod accounts;
pub(crate) mod batches;
pub(crate) mod bulk;
pub(crate) mod counters;
pub(crate) mod lookup;
pub(crate) mod receipts;
pub(crate) mod submit;
