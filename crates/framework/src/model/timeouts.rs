//! Timeouts that users can configure.

use super::{DurationString, Model};

/// How long each operation may take, such as `30s` or `2h45m`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Model)]
#[tf(timeouts)]
#[non_exhaustive]
pub struct Timeouts {
    /// The time limit for creating the object.
    pub create: Option<DurationString>,
    /// The time limit for reading the object.
    pub read: Option<DurationString>,
    /// The time limit for updating the object.
    pub update: Option<DurationString>,
    /// The time limit for deleting the object.
    pub delete: Option<DurationString>,
}

/// How long the lookup may take, such as `30s` or `2h45m`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Model)]
#[tf(timeouts)]
#[non_exhaustive]
pub struct ReadTimeouts {
    /// The time limit for reading the data source.
    pub read: Option<DurationString>,
}
