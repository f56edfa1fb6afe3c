//! Per-object locking and lifecycle tracking.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Weak};
use std::time::SystemTime;

use denobridge_core::call::LogLevel;
use denobridge_core::cty::{Value, ValueKind};
use denobridge_core::{Call, Diagnostics};
use parking_lot::Mutex;
use tokio::sync::{Mutex as Turn, OwnedMutexGuard};

/// The maximum number of records. The least recently updated record is evicted first.
pub const MAX_RECORDS: usize = 10_000;

/// The lifecycle phase of an object, as observed by this process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Phase {
    /// No operation has been observed.
    #[default]
    Unknown,
    /// A change has been planned.
    Planned,
    /// The object is being created.
    Creating,
    /// The object exists.
    Created,
    /// The object is being updated.
    Updating,
    /// The object is being deleted.
    Deleting,
    /// The object no longer exists.
    Deleted,
    /// The last operation failed.
    Failed,
}

impl Phase {
    /// Returns the name used in logs.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Unknown => "UNKNOWN",
            Self::Planned => "PLANNED",
            Self::Creating => "CREATING",
            Self::Created => "CREATED",
            Self::Updating => "UPDATING",
            Self::Deleting => "DELETING",
            Self::Deleted => "DELETED",
            Self::Failed => "FAILED",
        }
    }
}

/// The latest lifecycle event of an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// The current phase.
    pub phase: Phase,
    /// The last operation, such as `creation`.
    pub operation: &'static str,
    /// The time of the event.
    pub changed: SystemTime,
    /// The redacted error summary, if the operation failed.
    pub error: Option<String>,
}

/// Identifies an object by resource type and key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Instance {
    /// The resource type name.
    pub type_name: Arc<str>,
    /// The object's identity, or its `id` if it has no identity.
    pub key: String,
}

impl Instance {
    /// Identifies an object by its identity, falling back to its `id` attribute. Returns `None` if neither is known,
    /// for example before creation.
    #[must_use]
    pub fn of(type_name: &Arc<str>, identity: Option<&Value>, state: &Value) -> Option<Self> {
        let identifier = match identity {
            Some(identity) if !identity.is_null() && identity.is_wholly_known() => identity,
            _ => state.attribute("id").filter(|id| matches!(id.kind(), ValueKind::String(_) | ValueKind::Number(_)))?,
        };

        let key = format!("{:?}", identifier.clone().without_marks_deep());
        Some(Self { type_name: Arc::clone(type_name), key })
    }
}

/// Serializes operations on each object.
#[derive(Default)]
pub(crate) struct InstanceLocks(Mutex<HashMap<Instance, Weak<Turn<()>>>>);

impl InstanceLocks {
    /// Acquires the object's lock. Different objects never block each other.
    pub(crate) async fn acquire(&self, instance: Option<&Instance>) -> Option<OwnedMutexGuard<()>> {
        let instance = instance?;
        let lock = {
            let mut locks = self.0.lock();
            let lock = locks.get(instance).and_then(Weak::upgrade).unwrap_or_default();

            // Remove unused locks before the table grows.
            if locks.len() == locks.capacity() {
                locks.retain(|_, lock| lock.strong_count() > 0);
            }
            locks.insert(instance.clone(), Arc::downgrade(&lock));
            lock
        };

        Some(lock.lock_owned().await)
    }
}

/// Lifecycle records for objects. Pass one to [`crate::ProviderBuilder::lifecycle`] to inspect them.
#[derive(Default)]
pub struct Lifecycle(Mutex<RecordCache>);

#[derive(Default)]
struct RecordCache {
    by_instance: HashMap<Instance, (u64, Record)>,
    /// The sequence number and object of each update, oldest first. An object can appear more than once.
    order: VecDeque<(u64, Instance)>,
    next: u64,
}

impl Lifecycle {
    /// Returns an object's record. Objects in [`Phase::Unknown`] have none.
    #[must_use]
    pub fn record(&self, instance: &Instance) -> Option<Record> {
        self.0.lock().by_instance.get(instance).map(|(_, record)| record.clone())
    }

    pub(crate) fn transition(
        &self,
        call: &Call,
        type_name: &str,
        instance: Option<&Instance>,
        operation: &'static str,
        phase: Phase,
        error: Option<String>,
    ) {
        let before = instance.and_then(|instance| self.record(instance)).map_or(Phase::Unknown, |record| record.phase);
        let log = call.log_sink();
        if log.enabled(LogLevel::Trace) {
            let message = format!("{type_name}: {} -> {}", before.name(), phase.name());
            let fields: &[_] = match error.as_deref() {
                Some(error) => &[("operation", operation), ("error", error)],
                None => &[("operation", operation)],
            };
            log.log(LogLevel::Trace, "lifecycle", &message, fields);
        }

        // An object that cannot be identified yet is logged, but has no key to store a record under.
        let Some(instance) = instance else { return };
        let record = Record { phase, operation, changed: SystemTime::now(), error };

        let mut records = self.0.lock();
        let sequence = records.next;
        records.next += 1;
        records.by_instance.insert(instance.clone(), (sequence, record));
        records.order.push_back((sequence, instance.clone()));

        // Evict the oldest records. The queue also holds superseded updates, so it has its own, larger limit.
        while records.by_instance.len() > MAX_RECORDS || records.order.len() > 2 * MAX_RECORDS {
            let Some((sequence, oldest)) = records.order.pop_front() else { break };

            let is_latest_update = records.by_instance.get(&oldest).is_some_and(|(latest, _)| *latest == sequence);
            if is_latest_update {
                records.by_instance.remove(&oldest);
            }
        }
    }

    /// Records how an operation ended.
    pub(crate) fn finish(
        &self,
        call: &Call,
        type_name: &str,
        instance: Option<&Instance>,
        operation: &'static str,
        on_success: Phase,
        diagnostics: &Diagnostics,
    ) {
        let error = diagnostics.errors().next().map(|error| error.summary.clone());
        let phase = if error.is_some() { Phase::Failed } else { on_success };
        self.transition(call, type_name, instance, operation, phase, error);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn instance(key: usize) -> Instance {
        Instance { type_name: "t".into(), key: key.to_string() }
    }

    #[test]
    fn evicts_oldest_records() {
        let lifecycle = Lifecycle::default();
        let call = Call::new();
        for key in 0..=MAX_RECORDS {
            lifecycle.transition(&call, "t", Some(&instance(key)), "read", Phase::Created, None);
            lifecycle.transition(&call, "t", Some(&instance(1)), "read", Phase::Updating, None);
        }
        assert_eq!(lifecycle.record(&instance(0)), None);
        assert_eq!(lifecycle.record(&instance(1)).unwrap().phase, Phase::Updating);
        assert!(lifecycle.0.lock().by_instance.len() <= MAX_RECORDS);
        assert!(lifecycle.0.lock().order.len() <= 2 * MAX_RECORDS);
    }

    #[tokio::test]
    async fn drops_released_locks() {
        let locks = InstanceLocks::default();
        for key in 0..1000 {
            drop(locks.acquire(Some(&instance(key))).await);
        }
        assert!(locks.0.lock().len() < 100);
    }
}
