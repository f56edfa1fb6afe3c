//! What earlier requests of the current preview or update revealed about each resource.
//!
//! A request does not state its purpose. The engine's step generator sends these sequences:
//!
//! | Purpose | Requests |
//! |---|---|
//! | update or no change | Check, Diff, possibly Update |
//! | replacement | Check, Diff, Check without old state, then Create and Delete in either order |
//! | probe of a dependent, before a delete-first replacement | Diff with unknown properties and no Check |
//! | refresh | Read, Diff |

pub(crate) mod forecast;
mod journal;

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use denobridge_sdk_gen::PropertyPath;

use self::journal::Journal;
use crate::property_value::PropertyMap;

/// The current deployment, as seen by one provider instance.
#[derive(Default)]
pub(crate) struct Deployment {
    resources: Mutex<HashMap<String, Progress>>,
    pub(crate) journal: Journal,
}

/// The requests received so far for one resource.
#[derive(Clone, Default)]
pub(crate) struct Progress {
    /// Check was called, so the program has registered the resource.
    pub(crate) checked: bool,
    /// Check supplied the name, because the program sets none.
    pub(crate) auto_named: bool,
    /// Read refreshed the resource.
    pub(crate) refreshed: bool,
    /// The resource was kept while something that it depends on was deleted.
    pub(crate) outlives_dependency: bool,
    /// Whether the Diff of the registered resource reported changes. `None` before that Diff.
    pub(crate) has_changes: Option<bool>,
    /// Create returned [`Self::live`].
    pub(crate) created: bool,
    /// The object that the program's resource refers to.
    pub(crate) live: Option<Arc<LiveObject>>,
}

/// An object that must exist when the deployment ends.
pub(crate) struct LiveObject {
    pub(crate) outputs: PropertyMap,
    pub(crate) inputs: PropertyMap,
    pub(crate) ignored: Vec<PropertyPath>,
    /// This deployment created or updated the object.
    pub(crate) applied: bool,
}

impl Deployment {
    /// Reads or updates the progress of a resource.
    pub(crate) fn track<T>(&self, urn: &str, access: impl FnOnce(&mut Progress) -> T) -> T {
        access(self.resources.lock().unwrap_or_else(PoisonError::into_inner).entry(urn.to_owned()).or_default())
    }
}
