//! The secrets that a process has seen, and which requests each one applies to.

use std::borrow::Cow;
use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use denobridge_core::cty::{Path, Value, ValueKind};
use denobridge_core::mask;
use denobridge_core::schema::Block;
use parking_lot::{RwLock, RwLockReadGuard};
use serde_json::Value as Json;
use tokio::runtime::{Handle, RuntimeFlavor};

use super::inputs::UnmarkedInputs;
use super::lookup::SecretLookup;
use super::secrets::{SecrecyLevel, SecretOrigin, for_each_leaf, for_each_schemaless_secret, for_each_secret};
use super::store::{SecretEntry, SecretStore};

/// The minimum length in bytes at which a secret is also redacted from other resources. Shorter secrets would match
/// unrelated values too often.
pub const SHORTEST: usize = mask::SHORTEST;

/// The length in bytes from which indexing a secret is slow enough to delay other requests.
const LARGE_SECRET_BYTES: usize = 64 << 10;

/// A set of secrets. Clones share their contents.
///
/// A secret of at least [`SHORTEST`] bytes that a schema or a mark declares applies everywhere. Shorter secrets, and
/// values that are only named like secrets, are stored only by a scoped set. The parts of a secret
/// are redacted from all free text, but a scoped set hides them in attribute values only if it has learned them itself.
#[derive(Clone, Default)]
pub struct KnownSecrets {
    shared: Arc<RwLock<SecretStore>>,
    scope: Option<Arc<RwLock<SecretStore>>>,
    /// The shared secrets that this scoped set has learned.
    own: Option<Arc<RwLock<SecretStore>>>,
    /// The resource's inputs, if the host's marks are known.
    inputs: Option<Arc<UnmarkedInputs>>,
    is_interrupted: Arc<AtomicBool>,
    /// Whether the values that this handle learns come from a prior state.
    learns_prior: bool,
    /// Whether this handle redacts a proposed, planned or new state.
    is_for_new_state: bool,
}

impl KnownSecrets {
    /// Creates a set for a single request. Long, declared secrets are shared with `self`; all others stay in the scope.
    #[must_use]
    pub(crate) fn scoped(&self) -> Self {
        Self { scope: Some(Arc::default()), own: Some(Arc::default()), inputs: None, ..self.clone() }
    }

    /// Keeps short secrets from hiding `inputs` in this scoped set.
    pub(crate) fn reveal(&mut self, inputs: UnmarkedInputs) {
        self.inputs = Some(Arc::new(inputs));
    }

    /// Returns a handle for learning the secrets of a prior state.
    pub(crate) fn prior(&self) -> Self {
        Self { learns_prior: true, ..self.clone() }
    }

    /// Returns a handle for redacting a new state, where a secret that only a prior state marks hides no argument.
    pub(crate) fn for_new_state(&self) -> Self {
        Self { is_for_new_state: true, ..self.clone() }
    }

    /// Stores the sensitive, write-only and marked parts of a value.
    pub(crate) fn learn(&self, block: &Block, value: &Value) {
        for_each_secret(block, value, &mut |leaf, level, origin| self.insert(leaf_text(leaf), level, origin));
    }

    /// Like [`learn`](Self::learn), for a value without a schema.
    pub(crate) fn learn_schemaless(&self, value: &Value) {
        for_each_schemaless_secret(value, &mut |leaf, level, origin| self.insert(leaf_text(leaf), level, origin));
    }

    /// Like [`learn`](Self::learn), for a value that is never sent, such as a provider's configuration. Its secrets
    /// are also hidden from `values = "full"`.
    pub(crate) fn learn_unseen(&self, block: &Block, value: &Value) {
        for_each_secret(block, value, &mut |leaf, _, origin| {
            self.insert(leaf_text(leaf), SecrecyLevel::Nobody, origin)
        });
    }

    /// Stores the secrets of a provider's configuration.
    ///
    /// A setting that the schema declares sensitive holds credentials, so each value in it is a secret everywhere.
    pub(crate) fn learn_provider_config(&self, block: &Block, config: &Value) {
        self.learn_unseen(block, config);

        for_each_secret(block, &config.clone().without_marks_deep(), &mut |leaf, _, origin| {
            if matches!(origin, SecretOrigin::Part) {
                self.learn_text(&leaf_text(leaf));
            }
        });
    }

    /// Stores the result of an ephemeral resource as secrets that are never sent.
    ///
    /// Values that only repeat a non-sensitive argument from `config`, such as a region, are skipped.
    pub(crate) fn register_ephemeral(&self, block: &Block, config: &Value, result: &Value) {
        self.learn_unseen(block, result);

        let mut arguments = HashSet::new();
        for_each_leaf(config, &mut |leaf| {
            arguments.insert(leaf_text(leaf));
        });

        for attribute in result.children() {
            let is_scalar = attribute.children().next().is_none();
            let origin = if is_scalar { SecretOrigin::Declared } else { SecretOrigin::Part };

            for_each_leaf(attribute, &mut |leaf| {
                let text = leaf_text(leaf);
                if !arguments.contains(&text) {
                    self.insert(text, SecrecyLevel::Nobody, origin);
                }
            });
        }
    }

    /// Stores a secret that is never sent.
    pub(crate) fn learn_text(&self, text: &str) {
        self.insert(text.into(), SecrecyLevel::Nobody, SecretOrigin::Declared);
    }

    /// Returns `true` if the secrets exceeded a storage limit, in which case every value is redacted.
    #[must_use]
    pub(crate) fn is_full(&self) -> bool {
        self.lookup().is_full()
    }

    /// Redacts free text. Call this before truncating or escaping the text.
    #[must_use]
    pub(crate) fn scrub<'t>(&self, text: &'t str) -> Cow<'t, str> {
        self.lookup().scrub(text)
    }

    /// Redacts the strings, numbers and keys of a JSON value. Attribute names and the number of fields are preserved.
    #[must_use]
    pub(crate) fn scrub_json(&self, json: Json) -> Json {
        self.lookup().scrub_json(json)
    }

    /// Redacts the strings and keys of a JSON value that would be hidden from an integration.
    pub(crate) fn scrub_hidden(&self, json: Json) -> Json {
        self.lookup().scrub_hidden(json)
    }

    /// Returns `true` if a string attribute would be hidden from an integration.
    pub(crate) fn hides(&self, text: &str) -> bool {
        self.lookup().hides_string(text, SecrecyLevel::Full)
    }

    /// Like [`hides`](Self::hides), for the string at `path`.
    pub(crate) fn hides_at(&self, path: &Path, text: &str) -> bool {
        self.hides(text) && !self.lookup().overrides_prior_marks(&path.into(), text)
    }

    /// Returns `true` if `text` contains a secret or a part of one, and therefore must not appear in a message.
    pub(crate) fn would_redact(&self, text: &str) -> bool {
        self.lookup().contains_secret(text, SecrecyLevel::Full)
    }

    /// Returns the shared secrets added since `cursor`, and advances it.
    pub(crate) fn export_shared(&self, cursor: &mut usize) -> Vec<SecretEntry> {
        let secrets = read_lock(&self.shared).journal.get(*cursor..).unwrap_or_default().to_vec();
        *cursor += secrets.len();
        secrets
    }

    /// Adds the shared secrets of another process.
    pub(crate) fn import_shared(&self, secrets: Vec<SecretEntry>) {
        for secret in secrets {
            self.add(&self.shared, secret);
        }
    }

    /// Returns the secrets that apply only to this request.
    pub(crate) fn export_scope(&self) -> Vec<SecretEntry> {
        match &self.scope {
            Some(scope) => read_lock(scope).journal.clone(),
            None => Vec::new(),
        }
    }

    /// Adds the secrets that apply only to `request` to the scope of this set.
    pub(crate) fn import_scope(&self, request: &Self) {
        let Some(scope) = &self.scope else { return };

        for secret in request.export_scope() {
            self.add(scope, secret);
        }
    }

    /// Creates a scoped set from the `secrets` of a request in another process.
    pub(crate) fn with_scope(&self, secrets: Vec<SecretEntry>) -> Self {
        let scope = Arc::default();
        for secret in secrets {
            self.add(&scope, secret);
        }
        Self { scope: Some(scope), ..self.scoped() }
    }

    pub(super) fn lookup(&self) -> SecretLookup<'_> {
        SecretLookup {
            shared: read_lock(&self.shared),
            scope: self.scope.as_deref().map(read_lock),
            own: self.own.as_deref().map(read_lock),
            inputs: self.inputs.as_deref(),
            ignores_prior: self.is_for_new_state && self.inputs.as_ref().is_some_and(|inputs| inputs.is_configured),
            distinctive: Default::default(),
        }
    }

    pub(super) fn insert(&self, text: Arc<str>, reach: SecrecyLevel, origin: SecretOrigin) {
        if text.is_empty() {
            return;
        }

        // Only long, declared secrets are shared. The others could match unrelated values by chance.
        let is_long = mask::is_long(&text);
        let local = SecretEntry { text, reach, is_local: true, is_prior: self.learns_prior };
        match (origin, is_long) {
            (SecretOrigin::Declared | SecretOrigin::Part, true) => {
                let is_local = matches!(origin, SecretOrigin::Part);
                self.add(&self.shared, SecretEntry { is_local, ..local.clone() });

                if let Some(own) = &self.own {
                    own.write().insert(local);
                }
            }
            (SecretOrigin::Declared | SecretOrigin::Part, false) | (SecretOrigin::Guessed, true) => {
                if let Some(scope) = &self.scope {
                    self.add(scope, local);
                }
            }
            // Ignore short guesses: `max_tokens = 1` does not make every other `1` a secret.
            (SecretOrigin::Guessed, false) => {}
        }
    }

    /// Stops waiting for large secrets to be indexed. If one is abandoned, the set becomes [full](Self::is_full).
    pub(crate) fn interrupt(&self) {
        self.is_interrupted.store(true, Ordering::Relaxed);
    }

    fn add(&self, store: &RwLock<SecretStore>, secret: SecretEntry) {
        if secret.text.len() >= LARGE_SECRET_BYTES {
            run_blocking(|| store.write().insert_large(secret, &self.is_interrupted));
            return;
        }

        // Another thread may hold the lock while it indexes a large secret, so wait without stalling the runtime.
        let mut guard = store.try_write().unwrap_or_else(|| run_blocking(|| store.write()));
        guard.insert(secret);
    }
}

impl std::fmt::Debug for KnownSecrets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Known(…)")
    }
}

fn read_lock(store: &RwLock<SecretStore>) -> RwLockReadGuard<'_, SecretStore> {
    store.try_read().unwrap_or_else(|| run_blocking(|| store.read()))
}

/// Runs slow work without stalling the runtime, which must keep serving the host's requests to stop and to exit.
fn run_blocking<T>(work: impl FnOnce() -> T) -> T {
    match Handle::try_current().map(|runtime| runtime.runtime_flavor()) {
        Ok(RuntimeFlavor::MultiThread) => tokio::task::block_in_place(work),
        _ => work(),
    }
}

pub(super) fn leaf_text(leaf: &Value) -> Arc<str> {
    match leaf.kind() {
        ValueKind::String(text) => Arc::clone(text),
        ValueKind::Number(number) => number.to_string().into(),
        _ => Arc::default(),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;
    use std::time::Duration;

    use super::*;

    #[test]
    fn interrupted_indexing_redacts_everything() {
        let (known, secret) = (KnownSecrets::default(), "a".repeat(LARGE_SECRET_BYTES));
        known.learn_text(&secret);
        known.interrupt();
        known.learn_text(&secret);
        known.learn_text("small secret");
        assert_eq!(known.scrub("public small secret"), "public (sensitive)");
        known.learn_text(&"b".repeat(LARGE_SECRET_BYTES));
        assert_eq!(known.scrub("public"), "(sensitive)");
        assert_eq!(known.export_shared(&mut 0).len(), 3);
    }

    #[test]
    fn busy_store_does_not_stall_runtime() {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).build().unwrap();
        let known = KnownSecrets::default();
        let indexing = known.shared.write();
        let (sender, receiver) = mpsc::channel();
        let request = known.clone();
        runtime.spawn(async move {
            tokio::spawn(async move { sender.send(()) });
            request.learn_text(&"a".repeat(LARGE_SECRET_BYTES));
        });
        let other_task = receiver.recv_timeout(Duration::from_secs(60));
        drop(indexing);
        assert_eq!(other_task, Ok(()));
    }
}
