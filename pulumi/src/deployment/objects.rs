//! The objects that must exist when the deployment ends, and which of them a deletion could affect.
//!
//! Two resources can describe the same file, grant or membership. Objects are therefore related by their type, ID and
//! inputs, whatever their URNs.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Arc, Mutex};

use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};
use tokio_util::sync::{CancellationToken, DropGuard};

use super::digest::Digest;
use super::lock;
use crate::property_value::{PropertyMap, PropertyValue};

/// The inputs of an object, as hashes.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct InputSummary {
    /// The type and every input other than a list.
    key: Digest,
    /// The elements of each list that has any.
    lists: BTreeMap<String, BTreeSet<Digest>>,
}

impl InputSummary {
    pub(crate) fn new(type_name: &str, inputs: &PropertyMap) -> Self {
        let (mut others, mut lists) = (Vec::new(), BTreeMap::new());
        for (name, value) in inputs.iter().filter(|(name, _)| !name.starts_with("__")) {
            match value.plain() {
                PropertyValue::Array(items) if items.is_empty() => {}
                PropertyValue::Array(items) => {
                    let items = items.iter().map(|item| Digest::of_properties([(name, item)]));
                    lists.insert(name.clone(), items.collect());
                }
                _ => others.push((name, value)),
            }
        }
        Self { key: Digest::of([type_name.as_bytes(), Digest::of_properties(others).as_ref()]), lists }
    }

    /// Whether the inputs differ only in lists that share an element, like two grants with a table in common.
    fn overlaps(&self, other: &Self) -> bool {
        let share = |(name, items): (&String, &BTreeSet<Digest>)| {
            other.lists.get(name).is_none_or(|others| !items.is_disjoint(others))
        };
        self.key == other.key && self.lists.iter().all(share)
    }
}

/// An object that is about to be deleted.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct Deletion {
    pub(crate) urn: String,
    pub(crate) type_name: String,
    /// The type and ID.
    pub(crate) object: Digest,
    /// The stored outputs.
    pub(crate) outputs: Digest,
    pub(crate) inputs: InputSummary,
}

/// An object as the server describes it.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct Observation {
    /// The resource's name.
    pub(crate) name: String,
    /// The settings of the provider instance that read the object.
    pub(crate) settings: Option<Digest>,
    pub(crate) identity: Option<Digest>,
    pub(crate) attributes: Option<Digest>,
}

impl Observation {
    /// Equal IDs are not enough: a file's ID is a hash of its content, and many IDs repeat in each region.
    pub(crate) fn is_same_object(&self, other: &Self) -> bool {
        let equal = |one: Option<Digest>, other| one.is_some() && one == other;
        self.settings == other.settings
            && (equal(self.identity, other.identity) || equal(self.attributes, other.attributes))
    }
}

/// Reads an object again after a deletion, and repairs any damage. Does nothing unless it is awaited.
pub(crate) type Restore = BoxFuture<'static, Result<(), String>>;

/// Reads an object before a deletion. Returns `None` if there is nothing to protect, and an error to stop the deletion.
pub(crate) type Observe =
    Box<dyn Fn(Relation) -> BoxFuture<'static, Result<Option<(Observation, Restore)>, String>> + Send + Sync>;

/// How an object is related to a deleted one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Relation {
    /// The object replaces the deleted one.
    pub(crate) replaces: bool,
    /// The two objects have the same ID.
    pub(crate) same_id: bool,
}

/// An object that must exist when the deployment ends.
pub(crate) struct LiveObject {
    pub(crate) type_name: Arc<str>,
    /// The type and ID.
    pub(crate) object: Digest,
    /// The inputs, if this deployment created or updated the object.
    pub(crate) applied: Option<InputSummary>,
    /// The stored outputs of the object that this one replaces.
    pub(crate) replaces: Option<Digest>,
    pub(crate) observe: Observe,
}

/// A replacement that the engine has decided on.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
pub(crate) struct Replacement {
    /// The old object was not found, so there is nothing to delete.
    pub(crate) gone: bool,
    pub(crate) created: bool,
    pub(crate) deleted: bool,
}

/// The facts that one provider instance has about a deletion.
#[derive(Debug, Default, Deserialize, Serialize)]
pub(crate) struct Report {
    pub(crate) replacement: Option<Replacement>,
    /// The objects that the deletion could affect.
    pub(crate) related: Vec<Observation>,
}

/// Guards the related objects during a deletion.
pub(crate) struct Watch {
    pub(crate) report: Report,
    pub(crate) restore: Restore,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Operation {
    Create,
    Delete,
}

/// A live object, locked while a deletion watches it.
type Entry = Arc<(LiveObject, Arc<tokio::sync::Mutex<()>>)>;

/// The objects of one provider instance.
#[derive(Default)]
pub(crate) struct Objects {
    /// By URN. Deletions lock objects in this order.
    live: Mutex<BTreeMap<String, Entry>>,
    /// By the stored outputs of the old object.
    replacements: Mutex<HashMap<Digest, Replacement>>,
    /// Running operations, with their input keys. A token is cancelled when its operation ends.
    running: Mutex<Vec<(Operation, Digest, CancellationToken)>>,
}

impl Objects {
    pub(crate) fn insert(&self, urn: &str, object: LiveObject) {
        lock(&self.live).insert(urn.to_owned(), Arc::new((object, Arc::default())));
    }

    pub(crate) fn contains(&self, urn: &str) -> bool {
        lock(&self.live).contains_key(urn)
    }

    /// Stops protecting a resource's object, because it will be replaced.
    pub(crate) fn begin_replacement(&self, urn: &str, outputs: Digest, gone: bool) {
        lock(&self.live).remove(urn);
        lock(&self.replacements).insert(outputs, Replacement { gone, ..Replacement::default() });
    }

    /// Reads or updates a replacement, if there is one for these outputs.
    pub(crate) fn replacement<T>(&self, outputs: Digest, access: impl FnOnce(&mut Replacement) -> T) -> Option<T> {
        lock(&self.replacements).get_mut(&outputs).map(access)
    }

    pub(super) fn clear(&self) {
        lock(&self.live).clear();
    }

    /// Waits for running deletions of objects with these inputs, and delays later ones until the guard is dropped.
    pub(crate) async fn begin_creation(&self, inputs: &InputSummary) -> DropGuard {
        self.begin(Operation::Create, inputs.key).await
    }

    async fn begin(&self, operation: Operation, key: Digest) -> DropGuard {
        let token = CancellationToken::new();
        let earlier: Vec<_> = {
            let mut running = lock(&self.running);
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

    /// Reads the objects that a deletion could affect. They stay locked until the watch is restored or dropped.
    pub(crate) async fn watch(&self, deletion: &Deletion) -> Result<Watch, String> {
        let turn = self.begin(Operation::Delete, deletion.inputs.key).await;
        let replacement = self.replacement(deletion.outputs, |replacement| {
            replacement.deleted = true;
            *replacement
        });
        let (mut related, mut restores) = (Vec::new(), Vec::new());
        if !replacement.is_some_and(|replacement| replacement.gone) {
            for (entry, relation) in self.related_to(deletion) {
                let (object, mutex) = &*entry;
                let locked = Arc::clone(mutex).lock_owned().await;
                if let Some((observation, restore)) = (object.observe)(relation).await? {
                    related.push(observation);
                    restores.push((restore, locked));
                }
            }
        }
        let restore = Box::pin(async move {
            let _turn = turn;
            let mut result = Ok(());
            for (restore, _locked) in restores {
                result = result.and(restore.await);
            }
            result
        });
        Ok(Watch { report: Report { replacement, related }, restore })
    }

    fn related_to(&self, deletion: &Deletion) -> Vec<(Entry, Relation)> {
        let live = lock(&self.live);
        let of_type = live.iter().filter(|(_, entry)| *entry.0.type_name == deletion.type_name);
        let related = of_type.filter_map(|(urn, entry)| {
            let (object, _) = &**entry;
            let replaces = *urn == deletion.urn || object.replaces == Some(deletion.outputs);
            let same_id = object.object == deletion.object;
            let overlaps = object.applied.as_ref().is_some_and(|inputs| inputs.overlaps(&deletion.inputs));
            (replaces || same_id || overlaps).then(|| (Arc::clone(entry), Relation { replaces, same_id }))
        });
        related.collect()
    }
}
