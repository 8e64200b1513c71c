//! Methods for operators.

use crate::describe::dto;

dto! {
    /// Request of `admin_setLogLevel`.
    params LogFilter {
        /// The new log filter, such as `info` or `smt_node=debug,info`.
        filter: String,
    }
}

dto! {
    /// Reply of `admin_setLogLevel`.
    reply LogFilterSet {
        /// The previous filter.
        before: String,
    }
}
