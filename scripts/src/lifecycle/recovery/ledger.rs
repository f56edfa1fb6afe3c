//! The objects that an adopting run has seen, so that no object gets two owners or is deleted after its adoption.

use std::collections::HashMap;
use std::path::Path;

use denobridge_process::files::without_dots;
use parking_lot::Mutex;
use tokio::sync::{RwLock, RwLockReadGuard};

use crate::client::Script;

/// A resource's address or URN. Terraform does not tell a provider the address.
pub(super) type Subject = Option<String>;

/// What a run knows about an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Status {
    /// The state has the object, but no plan has shown a resource that keeps it. It may be tainted, or deleted by now.
    Seen,
    /// Like [`Self::Seen`], but the object also matches a planned create, which may be its replacement.
    Matched(Subject),
    /// A resource in the state has the object.
    Managed(Subject),
    /// The plan of a new resource has announced the object's adoption.
    Announced(Subject),
    /// This run has begun to adopt the object.
    Adopted(Subject),
}

/// The status of each object, by its script and ID.
#[derive(Default)]
pub(crate) struct Ledger {
    objects: Mutex<HashMap<(String, String), Status>>,
    /// Each running create holds a read lock.
    creates: RwLock<()>,
}

impl Ledger {
    /// Lets `change` inspect and replace the status of an object, in one step.
    pub(super) fn update<T>(&self, script: &Script, id: &str, change: impl FnOnce(&mut Option<Status>) -> T) -> T {
        let key = (script_key(script), id.to_owned());
        let mut objects = self.objects.lock();

        let mut status = objects.remove(&key);
        let result = change(&mut status);
        objects.extend(status.map(|status| (key, status)));
        result
    }

    /// Marks a create as running, until the guard is dropped.
    pub(super) async fn begin_create(&self) -> RwLockReadGuard<'_, ()> {
        self.creates.read().await
    }

    /// Waits for the running creates. Until one ends, its object looks like an orphan.
    pub(super) async fn wait_for_creates(&self) {
        drop(self.creates.write().await);
    }
}

/// Returns the same key for every spelling of a script's path.
pub(super) fn script_key(script: &Script) -> String {
    let location = &script.spec.script;

    match std::path::absolute(Path::new(location)) {
        Ok(path) => without_dots(&path).display().to_string(),
        Err(_) => location.clone(),
    }
}
