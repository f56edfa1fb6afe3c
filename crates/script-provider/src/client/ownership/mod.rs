//! Looks up the owner of an existing object in the host's state, and among the objects that this process has handled.

pub(crate) mod key;
pub(crate) mod records;
mod replacements;

use std::collections::{HashMap, HashSet};
use std::panic::RefUnwindSafe;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::Call;
use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_hosts::stored_objects::StoredObject;
use denobridge_hosts::tool::Tool;
use denobridge_process::files::without_dots;
use parking_lot::Mutex;
use serde_json::Value as Json;
use tokio::sync::{OnceCell, RwLock, RwLockReadGuard};

use self::key::Key;
use self::records::{Records, digest};
use super::Script;

/// How many objects with its ID a new one is compared with. With a constant ID, the reads would grow quadratically.
const MAX_COMPARED: usize = 10;

/// The state of the host that runs the provider.
#[async_trait]
pub trait HostState: Send + Sync + RefUnwindSafe {
    /// Returns the tool whose names and commands a message shows.
    fn tool(&self) -> Tool;

    /// Lists the objects that the state has now.
    async fn read(&self, call: &Call) -> Result<Vec<StoredObject>, Hinted>;

    /// Returns a text that identifies the project's folder, its backend and its workspace or stack. Without one, creates
    /// are not recorded.
    fn project(&self, _call: &Call) -> Option<String> {
        None
    }

    /// Returns the entries of Terraform's state that have this ID, with their attributes. A failure returns none.
    async fn read_attributes(&self, _id: &str) -> Vec<(StoredObject, Json)> {
        Vec::new()
    }
}

/// The owner of an existing object.
pub(crate) enum Owner {
    /// The object is lost.
    Nobody,
    /// An entry of the state that this create replaces.
    Predecessor,
    /// Another entry of the state, with its address.
    Entry(String),
    /// This process has handled the object.
    Process(Claim),
}

/// A step that this process has taken with an object. The state may not show it yet.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Claim {
    /// A plan has announced its adoption for the resource with this URN. Terraform sends no address.
    Announced(Option<String>),
    /// It was created or adopted.
    Taken,
    Deleted,
}

/// An object that a create has returned without an error.
struct FinishedObject {
    object: Value,
    /// The URN of its resource. Terraform sends no address.
    urn: Option<String>,
}

/// The owners that one provider configuration knows.
pub(crate) struct Ownership {
    host: Option<Arc<dyn HostState>>,
    pub(crate) records: Arc<Records>,
    /// The provider's settings, without their secrets.
    settings: String,
    stored: OnceCell<Result<Vec<StoredObject>, Hinted>>,
    /// The claims, by script and ID.
    claims: Mutex<HashMap<(PathBuf, String), Claim>>,
    /// The objects that scripts with `read` have created, by script and ID.
    created: Mutex<HashMap<(PathBuf, String), Vec<Value>>>,
    /// The objects that creates have returned without an error, by script and ID. No delete may remove them.
    finished: Mutex<HashMap<(PathBuf, String), Vec<FinishedObject>>>,
    /// The scripts that were reported as unable to find objects.
    warned: Mutex<HashSet<String>>,
    /// Each running create holds a read lock.
    creates: RwLock<()>,
}

impl Ownership {
    pub(crate) fn new(host: Option<Arc<dyn HostState>>, records: Arc<Records>, settings: String) -> Self {
        Self {
            host,
            records,
            settings,
            stored: OnceCell::new(),
            claims: Mutex::default(),
            created: Mutex::default(),
            finished: Mutex::default(),
            warned: Mutex::default(),
            creates: RwLock::default(),
        }
    }

    /// Returns `true` under `try` and `check`, which have no state to read.
    pub(crate) fn lacks_host(&self) -> bool {
        self.host.is_none()
    }

    pub(crate) fn tool(&self) -> Tool {
        self.host.as_ref().map(|host| host.tool()).unwrap_or_default()
    }

    /// Returns the hash that the records of a script's creates share, or `None` if they are not recorded.
    pub(crate) fn scope(&self, call: &Call, script: &Script) -> Option<String> {
        let project = self.host.as_ref()?.project(call)?;
        let resource_type = script.resource_type.as_ref()?;

        let location = if resource_type.is_generic() { script_key(&script.spec.script) } else { PathBuf::new() };
        Some(digest(&[&project, &resource_type.terraform, &location.to_string_lossy(), &self.settings]))
    }

    /// Returns the attributes of the script's entries that have this ID.
    pub(crate) async fn stored_attributes(&self, script: &Script, id: &str) -> Vec<Json> {
        let Some(host) = &self.host else { return Vec::new() };

        let entries = host.read_attributes(id).await.into_iter();
        entries.filter(|(entry, _)| is_entry_of(script, entry)).map(|(_, attributes)| attributes).collect()
    }

    /// Returns the owner of the object `id`. The first call reads the state.
    pub(crate) async fn owner(&self, call: &Call, script: &Script, id: &str) -> Result<Owner, Hinted> {
        let read = call.cancellation().run_until_cancelled(self.stored_objects(call));
        read.await.ok_or_else(|| Hinted::new("the call was cancelled"))??;

        // Until a create ends, its object looks lost.
        drop(self.creates.write().await);

        self.current_owner(call, script, id).await
    }

    /// Returns the owner without waiting for running creates. Ignores Ctrl-C, so that a finished create can call it.
    pub(crate) async fn current_owner(&self, call: &Call, script: &Script, id: &str) -> Result<Owner, Hinted> {
        match self.claims.lock().get(&key(script, id)) {
            None | Some(Claim::Announced(_)) => {}
            Some(claim) => return Ok(Owner::Process(claim.clone())),
        }

        let stored = self.stored_objects(call).await?;
        let entries = Vec::from_iter(stored.iter().filter(|entry| entry.id == id && is_entry_of(script, entry)));
        if entries.iter().any(|entry| entry.is_replaced_by(call)) {
            return Ok(Owner::Predecessor);
        }
        Ok(entries.first().map_or(Owner::Nobody, |entry| Owner::Entry(entry.address.clone())))
    }

    /// Returns the ID under which the state has the object with this `id` and `key`.
    pub(crate) async fn stored_id(&self, call: &Call, script: &Script, id: String, key: &Key<'_>) -> String {
        // `owner` reports an unreadable state.
        let Some(Ok(stored)) = call.cancellation().run_until_cancelled(self.stored_objects(call)).await else {
            return id;
        };

        let entries = Vec::from_iter(stored.iter().filter(|entry| is_entry_of(script, entry)));
        if entries.iter().any(|entry| entry.id == id) {
            return id;
        }

        // If the server ignores case without the script declaring it, the deletion of such an entry removes the object.
        let scope = self.scope(call, script);
        let is_respelled = |entry: &StoredObject| {
            let is_marked = || scope.as_ref().is_some_and(|scope| self.records.replacements.contains(scope, &entry.id));
            entry.id.to_lowercase() == id.to_lowercase() && (entry.is_replaced_by(call) || is_marked())
        };

        let owner = entries.into_iter().find(|entry| key.may_belong_to(entry, &id) || is_respelled(entry));
        owner.map_or(id, |entry| entry.id.clone())
    }

    async fn stored_objects(&self, call: &Call) -> Result<&[StoredObject], Hinted> {
        let Some(host) = &self.host else { return Ok(&[]) };

        let stored = self.stored.get_or_init(|| host.read(call)).await;
        stored.as_deref().map_err(Hinted::clone)
    }

    /// Records a claim, and returns the previous one.
    pub(crate) fn claim(&self, script: &Script, id: &str, claim: Claim) -> Option<Claim> {
        if claim == Claim::Deleted {
            self.created.lock().remove(&key(script, id));
        }
        self.claims.lock().insert(key(script, id), claim)
    }

    /// Records a new object, and returns the earlier ones that have its ID.
    pub(crate) fn record_creation(&self, script: &Script, id: &str, object: &Value) -> Vec<Value> {
        let mut created = self.created.lock();
        let objects = created.entry(key(script, id)).or_default();

        let earlier = objects.clone();
        objects.insert(0, object.clone());
        objects.truncate(MAX_COMPARED);
        earlier
    }

    /// Records an object that a create has returned without an error. `try` and `check` delete their own objects.
    pub(crate) fn record_finished(&self, call: &Call, script: &Script, id: &str, object: Value) {
        if !self.lacks_host() {
            let urn = call.subject().filter(|_| self.tool() == Tool::Pulumi).map(str::to_owned);
            self.finished.lock().entry(key(script, id)).or_default().push(FinishedObject { object, urn });
        }
    }

    /// Ends the apply that [`record_finished`](Self::record_finished) describes.
    pub(crate) fn forget_finished(&self) {
        self.finished.lock().clear();
    }

    /// Returns the objects of [`record_finished`](Self::record_finished) that have this ID. Under Pulumi, that excludes
    /// the call's own resource, whose replacements the protocol server guards.
    pub(crate) fn finished_objects(&self, call: &Call, script: &Script, id: &str) -> Vec<Value> {
        let finished = self.finished.lock();

        // The key needs the file system, and most runs that delete create nothing.
        if finished.is_empty() {
            return Vec::new();
        }

        let objects = finished.get(&key(script, id)).into_iter().flatten();
        let others = objects.filter(|it| it.urn.is_none() || it.urn.as_deref() != call.subject());
        others.map(|it| it.object.clone()).collect()
    }

    /// Records that a plan announces an adoption. Returns `false` if another resource was first.
    pub(crate) fn announce(&self, call: &Call, script: &Script, id: &str) -> bool {
        let claim = Claim::Announced(call.subject().map(str::to_owned));
        let mut claims = self.claims.lock();

        match claims.get(&key(script, id)) {
            // Pulumi plans a resource several times. Two resources without an address count as different.
            Some(earlier) => *earlier == claim && call.subject().is_some(),
            None => claims.insert(key(script, id), claim).is_none(),
        }
    }

    /// Returns `true` once for each script.
    pub(crate) fn is_first_warning(&self, script: &Script) -> bool {
        self.warned.lock().insert(script.spec.script.clone())
    }

    /// Marks a create as running, until the guard is dropped.
    pub(crate) async fn begin_create(&self) -> RwLockReadGuard<'_, ()> {
        self.creates.read().await
    }
}

/// Returns `true` if `script` manages the entry's object.
fn is_entry_of(script: &Script, entry: &StoredObject) -> bool {
    // A typed resource can run the script of a generic one.
    if let Some(location) = &entry.script {
        return script_key(location) == script_key(&script.spec.script);
    }
    script.resource_type.as_deref().is_some_and(|resource_type| resource_type.is_stored_as(&entry.type_name))
}

fn key(script: &Script, id: &str) -> (PathBuf, String) {
    (script_key(&script.spec.script), id.to_owned())
}

/// Returns the same key for every spelling of a script's path.
fn script_key(location: &str) -> PathBuf {
    let path = Path::new(location.strip_prefix("file://").unwrap_or(location));
    let path = path.canonicalize().or_else(|_| std::path::absolute(path)).unwrap_or_else(|_| path.to_owned());

    without_dots(&path)
}

/// A state with fixed content, which counts its reads.
#[cfg(test)]
pub(crate) struct FixedState {
    pub objects: Result<Vec<StoredObject>, String>,
    pub reads: std::sync::atomic::AtomicUsize,
}

#[cfg(test)]
impl FixedState {
    pub(crate) fn new(objects: Result<Vec<StoredObject>, String>) -> Arc<Self> {
        Arc::new(Self { objects, reads: 0.into() })
    }
}

#[cfg(test)]
#[async_trait]
impl HostState for FixedState {
    fn tool(&self) -> Tool {
        Tool::Terraform
    }

    async fn read(&self, _: &Call) -> Result<Vec<StoredObject>, Hinted> {
        self.reads.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        self.objects.clone().map_err(Hinted::new)
    }
}
