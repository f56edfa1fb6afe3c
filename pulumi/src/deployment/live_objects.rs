//! The objects that must exist when the deployment ends, and which of them a deletion could affect.
//!
//! Two resources can describe the same file, grant or membership. Objects are therefore related by their type, ID and
//! inputs, whatever their URNs.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use denobridge_sdk_gen::ObjectNames;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio_util::sync::{CancellationToken, DropGuard};

use super::digest::Digest;
use crate::property_value::{PropertyMap, PropertyValue};

/// How many objects a deletion watches only because they resemble the deleted one. The limit keeps the number of reads
/// linear in the number of deletions.
const MAX_SIMILAR_OBJECTS: usize = 4;

/// The inputs of an object, as hashes.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct InputSummary {
    /// The type and the required inputs other than lists. Without any, all inputs other than lists count.
    key: Digest,
    /// The inputs other than lists.
    values: BTreeSet<Digest>,
    /// The elements of each list that has any.
    lists: BTreeMap<String, BTreeSet<Digest>>,
}

impl InputSummary {
    pub(crate) fn new(type_name: &str, fields: &ObjectNames, inputs: &PropertyMap) -> Self {
        let (mut required, mut values, mut lists) = (Vec::new(), BTreeSet::new(), BTreeMap::new());
        for (name, value) in inputs.iter().filter(|(name, value)| !name.starts_with("__") && !value.is_null()) {
            match value.plain() {
                PropertyValue::Array(items) if items.is_empty() => {}
                PropertyValue::Array(items) => {
                    let items = items.iter().map(|item| Digest::from_properties([(name, item)]));
                    lists.insert(name.clone(), items.collect());
                }
                _ => {
                    let digest = Digest::from_properties([(name, value)]);
                    required.extend(fields.by_pulumi(name).filter(|field| field.required).map(|_| digest));
                    values.insert(digest);
                }
            }
        }
        let identifying = if required.is_empty() { Digest::from_parts(&values) } else { Digest::from_parts(required) };
        Self { key: Digest::from_parts([type_name.as_bytes(), identifying.as_ref()]), values, lists }
    }

    /// Whether the required inputs are equal and the lists share an element, like two grants with a table in common.
    fn overlaps(&self, other: &Self) -> bool {
        let share = |(name, items): (&String, &BTreeSet<Digest>)| {
            other.lists.get(name).is_none_or(|others| !items.is_disjoint(others))
        };
        self.key == other.key && self.lists.iter().all(share)
    }
}

/// The facts that relate one object to another.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct ObjectFingerprint {
    /// The type and ID.
    pub(crate) object: Digest,
    /// The strings by which the object may refer to others, whatever its type. Empty if the ID is known to identify it.
    pub(crate) references: BTreeSet<Digest>,
    pub(crate) inputs: InputSummary,
}

/// An object that is about to be deleted.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct PendingDeletion {
    pub(crate) urn: String,
    /// The stored outputs.
    pub(crate) outputs: Digest,
    pub(crate) footprint: ObjectFingerprint,
}

/// An object as the server describes it.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct ObjectSnapshot {
    /// The resource's name.
    pub(crate) name: String,
    /// The settings of the provider instance that read the object.
    pub(crate) settings: Option<Digest>,
    pub(crate) identity: Option<Digest>,
    pub(crate) attributes: Option<Digest>,
}

impl ObjectSnapshot {
    /// Equal IDs are not enough: a file's ID is a hash of its content, and many IDs repeat in each region.
    pub(crate) fn is_same_object(&self, other: &Self) -> bool {
        let equal = |one: Option<Digest>, other| one.is_some() && one == other;
        self.settings == other.settings
            && (equal(self.identity, other.identity) || equal(self.attributes, other.attributes))
    }
}

/// Reads an object again after a deletion, and repairs any damage. If the deletion was skipped, the argument is the
/// object that was kept.
pub(crate) type RestoreFn =
    Box<dyn FnOnce(Option<ObjectSnapshot>) -> BoxFuture<'static, Result<(), String>> + Send + Sync>;

/// Reads an object before a deletion. Returns `None` if there is nothing to protect, and an error to stop the deletion.
pub(crate) type ObserveFn = Box<
    dyn Fn(DeletionRelation) -> BoxFuture<'static, Result<Option<(ObjectSnapshot, RestoreFn)>, String>> + Send + Sync,
>;

/// How an object is related to a deleted one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DeletionRelation {
    /// The object replaces the deleted one.
    pub(crate) replaces: bool,
    /// The two objects have the same ID.
    pub(crate) same_id: bool,
    /// Too many objects resemble the deleted one, so the next update checks this one.
    pub(crate) is_deferred: bool,
}

/// What the deployment has done with a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ApplyStatus {
    Unchanged,
    /// The resource's update may be running, so its object must not be restored.
    Changing,
    Applied,
}

/// An object that must exist when the deployment ends.
pub(crate) struct LiveObject {
    pub(crate) fingerprint: ObjectFingerprint,
    pub(crate) stage: ApplyStatus,
    /// The stored outputs of the object that this one replaces.
    pub(crate) replaces: Option<Digest>,
    pub(crate) observe: ObserveFn,
}

/// A replacement that the engine has decided on.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
pub(crate) struct ReplacementState {
    /// The old object was not found, so there is nothing to delete.
    pub(crate) gone: bool,
    pub(crate) created: bool,
    pub(crate) deleted: bool,
}

/// The facts that one provider instance has about a deletion.
#[derive(Debug, Default, Deserialize, Serialize)]
pub(crate) struct DeletionReport {
    pub(crate) replacement: Option<ReplacementState>,
    /// The objects that the deletion could affect.
    pub(crate) related: Vec<ObjectSnapshot>,
}

/// Guards the related objects during a deletion.
pub(crate) struct DeletionWatch {
    pub(crate) report: DeletionReport,
    pub(crate) restore: RestoreFn,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Operation {
    Create,
    Delete,
}

/// The objects of one provider instance.
#[derive(Default)]
pub(crate) struct ObjectRegistry {
    /// By URN.
    live: Mutex<BTreeMap<String, Arc<LiveObject>>>,
    /// By the stored outputs of the old object.
    replacements: Mutex<HashMap<Digest, ReplacementState>>,
    /// Running operations, with their input keys. A token is cancelled when its operation ends.
    running: Mutex<Vec<(Operation, Digest, CancellationToken)>>,
}

impl ObjectRegistry {
    pub(crate) fn insert(&self, urn: &str, object: LiveObject) {
        self.live.lock().insert(urn.to_owned(), Arc::new(object));
    }

    pub(crate) fn contains(&self, urn: &str) -> bool {
        self.live.lock().contains_key(urn)
    }

    /// Stops protecting a resource's object, because it will be replaced.
    pub(crate) fn begin_replacement(&self, urn: &str, outputs: Digest, gone: bool) {
        self.live.lock().remove(urn);
        self.replacements.lock().insert(outputs, ReplacementState { gone, ..ReplacementState::default() });
    }

    /// Reads or updates a replacement, if there is one for these outputs.
    pub(crate) fn with_replacement<T>(
        &self,
        outputs: Digest,
        access: impl FnOnce(&mut ReplacementState) -> T,
    ) -> Option<T> {
        self.replacements.lock().get_mut(&outputs).map(access)
    }

    pub(super) fn clear(&self) {
        self.live.lock().clear();
    }

    /// Waits for running deletions of objects with these inputs, and delays later ones until the guard is dropped.
    pub(crate) async fn begin_creation(&self, inputs: &InputSummary) -> DropGuard {
        self.begin_operation(Operation::Create, inputs.key).await
    }

    async fn begin_operation(&self, operation: Operation, key: Digest) -> DropGuard {
        let token = CancellationToken::new();
        let earlier: Vec<_> = {
            let mut running = self.running.lock();
            running.retain(|(.., token)| !token.is_cancelled());
            running.push((operation, key, token.clone()));
            let conflicting = running.iter().filter(|other| other.0 != operation && other.1 == key);
            conflicting.map(|(.., token)| token.clone()).collect()
        };
        let guard = token.drop_guard();
        for operation in earlier {
            operation.cancelled().await;
        }
        guard
    }

    /// Reads the objects that a deletion could affect. Related creations wait until the watch ends.
    pub(crate) async fn watch_deletion(&self, deletion: &PendingDeletion) -> Result<DeletionWatch, String> {
        let guard = self.begin_operation(Operation::Delete, deletion.footprint.inputs.key).await;
        let replacement = self.with_replacement(deletion.outputs, |replacement| {
            replacement.deleted = true;
            *replacement
        });
        let (mut related, mut restores) = (Vec::new(), Vec::new());
        if !replacement.is_some_and(|replacement| replacement.gone) {
            for (object, relation) in self.related_to(deletion) {
                if let Some((observation, restore)) = (object.observe)(relation).await? {
                    related.push(observation);
                    restores.push(restore);
                }
            }
        }
        let restore: RestoreFn = Box::new(move |snapshot| {
            Box::pin(async move {
                let _turn = guard;
                let mut result = Ok(());
                for restore in restores {
                    result = result.and(restore(snapshot.clone()).await);
                }
                result
            })
        });
        Ok(DeletionWatch { report: DeletionReport { replacement, related }, restore })
    }

    fn related_to(&self, deletion: &PendingDeletion) -> Vec<(Arc<LiveObject>, DeletionRelation)> {
        let (mut related, mut similar) = (Vec::new(), Vec::new());
        let old = &deletion.footprint;
        for (urn, object) in self.live.lock().iter() {
            let (new, is_applied) = (&object.fingerprint, object.stage == ApplyStatus::Applied);
            let replaces = *urn == deletion.urn || object.replaces == Some(deletion.outputs);
            let same_id = new.object == old.object;
            let overlaps = new.inputs.overlaps(&old.inputs);
            // Many unchanged resources can have identical inputs, like the members of a fleet.
            let differs_in_lists_only = overlaps
                && new.inputs.values == old.inputs.values
                && (is_applied || new.inputs.lists != old.inputs.lists);
            let shared = new.references.intersection(&old.references).count();
            let entry = || (Arc::clone(object), DeletionRelation { replaces, same_id, is_deferred: false });
            if replaces || same_id || differs_in_lists_only {
                related.push(entry());
            } else if shared > 0 && (overlaps || is_applied) {
                similar.push((Reverse((overlaps, is_applied, shared)), entry()));
            }
        }
        similar.sort_by_key(|(rank, _)| *rank);
        for (index, (Reverse((_, is_applied, shared)), (object, relation))) in similar.into_iter().enumerate() {
            // An attachment or a membership refers to two objects.
            if index < MAX_SIMILAR_OBJECTS || (is_applied && shared >= 2) {
                related.push((object, DeletionRelation { is_deferred: index >= MAX_SIMILAR_OBJECTS, ..relation }));
            }
        }
        related
    }
}
