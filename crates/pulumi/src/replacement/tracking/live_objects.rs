//! The objects of one provider instance that must exist when the deployment ends, indexed for the deletion guard.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio_util::sync::{CancellationToken, DropGuard};

use super::snapshot::ObjectSnapshot;
use crate::deployment::digest::{Digest, ResourceKey};

/// The number of new objects with the same ID that a deletion can check without using the shared budget.
const CHECKS_PER_DELETION: usize = 2;

/// The budget of checks that all deletions with one ID share. Each new object with that ID adds one more check.
///
/// Some types give all objects the same ID, so checking every object after every deletion would take quadratic time.
const SHARED_CHECKS: usize = 24;

/// The hashes that relate one object to another. All but `settings` include the type.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(crate) struct Fingerprint {
    /// The settings of the provider instance.
    pub(crate) settings: Option<Digest>,
    pub(crate) id: Digest,
    /// All outputs, including the ID.
    pub(crate) attributes: Digest,
    /// The required inputs. Objects with equal required inputs may overlap, which can delay a request or cause a
    /// warning but never causes a write.
    pub(crate) required_inputs: Digest,
}

/// An object that is about to be deleted.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct PendingDeletion {
    pub(crate) urn: String,
    pub(crate) key: ResourceKey,
    pub(crate) fingerprint: Fingerprint,
}

/// A resource that a deletion could affect.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct RelatedResource {
    pub(crate) urn: String,
    /// `None` unless the type, ID and provider settings equal those of the object to delete.
    pub(crate) snapshot: Option<ObjectSnapshot>,
    /// The user forced the resource's replacement, and expects another object.
    pub(crate) is_forced: bool,
}

/// How a deletion ended.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) enum DeletionOutcome {
    Attempted,
    /// The resource with this URN now manages the object.
    KeptFor(String),
}

/// Checks the related objects after a deletion.
pub(crate) type FinishFn = Box<dyn FnOnce(DeletionOutcome) -> BoxFuture<'static, Result<(), String>> + Send + Sync>;

/// The result of [`LiveObject::observe`]: `None` if there is nothing to protect, or an error to stop the deletion.
pub(crate) type Observation = Result<Option<(RelatedResource, FinishFn)>, String>;

/// An object that must exist when the deployment ends.
pub(crate) struct LiveObject {
    pub(crate) fingerprint: Fingerprint,
    pub(crate) is_created: bool,
    /// The stored state of the object that this one replaces.
    pub(crate) replaces: Option<Digest>,
    /// Called before the deletion of a related object.
    pub(crate) observe: Box<dyn Fn(PendingDeletion) -> BoxFuture<'static, Observation> + Send + Sync>,
}

impl LiveObject {
    fn index_keys(&self) -> Vec<IndexKey> {
        let Fingerprint { settings, id, attributes, required_inputs } = self.fingerprint;
        let mut keys = vec![
            IndexKey::Attributes(settings, attributes),
            IndexKey::RequiredInputs(settings, required_inputs),
            if self.is_created { IndexKey::CreatedId(id) } else { IndexKey::ExistingId(settings, id) },
        ];
        if let Some(state) = self.replaces {
            keys.push(IndexKey::Replaces(state));
        }
        keys
    }
}

/// The resources of one provider instance that a deletion could affect.
#[derive(Debug, Default, Deserialize, Serialize)]
pub(crate) struct DeletionReport {
    pub(crate) related: Vec<RelatedResource>,
    /// Too many new objects have the same ID, so they are not in `related`.
    pub(crate) is_ambiguous: bool,
}

/// Guards the related objects during a deletion. Dropping it ends the watch without a check.
pub(crate) struct DeletionWatch {
    pub(crate) report: DeletionReport,
    pub(crate) finish: FinishFn,
}

/// A key of the object index. Each `Option<Digest>` holds the provider settings, so that a deletion never reads an
/// unchanged object on another server.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
enum IndexKey {
    Replaces(Digest),
    CreatedId(Digest),
    ExistingId(Option<Digest>, Digest),
    Attributes(Option<Digest>, Digest),
    RequiredInputs(Option<Digest>, Digest),
}

#[derive(Default)]
struct ObjectIndex {
    by_urn: HashMap<String, Arc<LiveObject>>,
    urns: HashMap<IndexKey, BTreeSet<String>>,
    /// The part of each budget that deletions have used. See [`SHARED_CHECKS`].
    checks: HashMap<IndexKey, usize>,
}

impl ObjectIndex {
    fn remove(&mut self, urn: &str) {
        let Some(object) = self.by_urn.remove(urn) else { return };
        for key in object.index_keys() {
            self.urns.entry(key).or_default().remove(urn);
        }
    }

    fn find(&self, key: IndexKey) -> &BTreeSet<String> {
        static EMPTY: BTreeSet<String> = BTreeSet::new();
        self.urns.get(&key).unwrap_or(&EMPTY)
    }

    /// Reserves a check for each object with this key. Returns `false` if the budget is too small.
    fn reserve_checks(&mut self, key: IndexKey) -> bool {
        let count = self.find(key).len();
        let (free, budget) = match key {
            IndexKey::CreatedId(_) => (CHECKS_PER_DELETION, SHARED_CHECKS + count),
            _ => (1, SHARED_CHECKS),
        };
        if count <= free {
            return true;
        }

        let used = self.checks.entry(key).or_default();
        if *used + count > budget {
            return false;
        }

        *used += count;
        true
    }

    /// Returns the objects to watch, and [`DeletionReport::is_ambiguous`].
    fn related_to(&mut self, deletion: &PendingDeletion) -> (Vec<Arc<LiveObject>>, bool) {
        let Fingerprint { settings, id, attributes, required_inputs } = deletion.fingerprint;
        let identical = IndexKey::Attributes(settings, attributes);
        let created = IndexKey::CreatedId(id);

        // If an identical object exists, the deletion is skipped, so other objects with the same ID need no check.
        let mut groups = Vec::new();
        let mut is_ambiguous = false;
        if self.find(identical).is_empty() {
            groups = vec![created, IndexKey::ExistingId(settings, id)];
            groups.retain(|key| self.reserve_checks(*key));
            is_ambiguous = !groups.contains(&created);
        }

        // Outside the budget, watch one identical object, the replacement, and the object that now has the same URN.
        let mut urns: BTreeSet<_> = groups.into_iter().flat_map(|key| self.find(key)).collect();
        urns.extend(self.find(identical).first());
        urns.extend(self.find(IndexKey::Replaces(deletion.key.state)).first());
        if self.by_urn.contains_key(&deletion.urn) {
            urns.insert(&deletion.urn);
        }

        // Equal required inputs only count if they single out one object.
        let overlapping = self.find(IndexKey::RequiredInputs(settings, required_inputs));
        if overlapping.len() == 1 {
            urns.extend(overlapping);
        }

        let objects = urns.into_iter().filter_map(|urn| self.by_urn.get(urn).cloned()).collect();
        (objects, is_ambiguous)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum OperationKind {
    Create,
    Delete,
}

struct RunningOperation {
    kind: OperationKind,
    required_inputs: Digest,
    finished: CancellationToken,
}

/// The objects of one provider instance.
#[derive(Default)]
pub(crate) struct ObjectRegistry {
    index: Mutex<ObjectIndex>,
    running: Mutex<Vec<RunningOperation>>,
}

impl ObjectRegistry {
    pub(crate) fn insert(&self, urn: &str, object: LiveObject) {
        let mut index = self.index.lock();
        index.remove(urn);

        for key in object.index_keys() {
            index.urns.entry(key).or_default().insert(urn.to_owned());
        }
        index.by_urn.insert(urn.to_owned(), Arc::new(object));
    }

    /// Stops protecting a resource's object, because it will be replaced.
    pub(crate) fn remove(&self, urn: &str) {
        self.index.lock().remove(urn);
    }

    pub(super) fn clear(&self) {
        *self.index.lock() = ObjectIndex::default();
    }

    /// Waits for running deletions of objects with these inputs, and delays later ones until the guard is dropped. An
    /// object has no ID to compare until its creation ends.
    pub(crate) async fn begin_creation(&self, required_inputs: Digest) -> DropGuard {
        self.begin_operation(OperationKind::Create, required_inputs).await
    }

    async fn begin_operation(&self, kind: OperationKind, required_inputs: Digest) -> DropGuard {
        let finished = CancellationToken::new();
        let guard = finished.clone().drop_guard();

        let conflicting: Vec<_> = {
            let mut running = self.running.lock();
            running.retain(|other| !other.finished.is_cancelled());
            running.push(RunningOperation { kind, required_inputs, finished });
            running
                .iter()
                .filter(|other| other.kind != kind && other.required_inputs == required_inputs)
                .map(|other| other.finished.clone())
                .collect()
        };

        for operation in conflicting {
            operation.cancelled().await;
        }
        guard
    }

    /// Observes the objects that a deletion could affect. Related creations wait until the watch ends.
    pub(super) async fn watch_deletion(&self, deletion: &PendingDeletion) -> Result<DeletionWatch, String> {
        let guard = self.begin_operation(OperationKind::Delete, deletion.fingerprint.required_inputs).await;
        let (objects, is_ambiguous) = self.index.lock().related_to(deletion);

        let mut related = Vec::new();
        let mut checks = Vec::new();
        for object in objects {
            if let Some((resource, check)) = (object.observe)(deletion.clone()).await? {
                related.push(resource);
                checks.push(check);
            }
        }

        let finish: FinishFn = Box::new(move |outcome| {
            Box::pin(async move {
                // Keep related creations waiting until every check has run, and report the first error.
                let _guard = guard;
                let mut result = Ok(());
                for check in checks {
                    result = result.and(check(outcome.clone()).await);
                }
                result
            })
        });
        Ok(DeletionWatch { report: DeletionReport { related, is_ambiguous }, finish })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(path: &str, content: &str) -> Fingerprint {
        Fingerprint {
            settings: None,
            id: Digest::from_parts([content]),
            attributes: Digest::from_parts([path, content]),
            required_inputs: Digest::from_parts([path]),
        }
    }

    #[test]
    fn equal_id_does_not_hide_overlap() {
        let registry = ObjectRegistry::default();
        for (urn, fingerprint) in [("unrelated", file("b", "old")), ("renamed", file("a", "new"))] {
            let observe = Box::new(|_| futures::FutureExt::boxed(async { Ok(None) }));
            registry.insert(urn, LiveObject { fingerprint, is_created: urn == "renamed", replaces: None, observe });
        }

        let key = ResourceKey { state: Digest::default(), urn: Digest::default(), provider: Digest::default() };
        let deletion = PendingDeletion { urn: "removed".to_owned(), key, fingerprint: file("a", "old") };
        let (related, _) = registry.index.lock().related_to(&deletion);

        assert!(related.iter().any(|object| object.is_created));
    }
}
