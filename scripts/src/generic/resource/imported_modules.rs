//! Warns about edits of imported modules, for which `detect_script_changes` plans no update.
//!
//! A create or an update stores the digests of the script's local modules in the private data. A plan only hashes those
//! files again, so it does not need Deno to resolve the imports.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Path, Value};
use denobridge_core::hinted::Hinted;
use denobridge_framework::{Context, PlanEdit, PlanKind, PrivateData};
use denobridge_process::files::without_dots;
use reqwest::Url;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use tokio::sync::Mutex;

use super::script_digest::{self, DETECT_SCRIPT_CHANGES};
use crate::client::call::{ScriptCall, attribute};
use crate::client::diagnostics::ScriptMethod;
use crate::client::runtime::{FileVersion, file_version};
use denobridge_deno::ScriptSpec;
use denobridge_deno::command::ConfigurationFile;
use denobridge_deno::imports::local_modules;

/// The private data key for the modules of the last applied script.
const KEY: &str = "imported_modules";

/// The timeout for `deno info`, which only reads local files.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(30);

/// The number of bytes to store of each digest.
const DIGEST_BYTES: usize = 8;

/// The digest of each local module, by its URL relative to the script.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct ImportedModules(BTreeMap<String, String>);

/// The modules of each version of a script, so that the script's resources share one run of `deno info`.
pub(crate) type ModuleCache = Mutex<HashMap<(ScriptSpec, Option<FileVersion>), ImportedModules>>;

impl ImportedModules {
    /// Reads the current modules of the object's script. The result is empty if change detection is off.
    pub(crate) async fn current(context: &Context, object: &Value) -> Self {
        if !script_digest::is_enabled(object) {
            return Self::default();
        }

        // The modules only serve a warning, so a failure to read them must not fail the operation.
        let modules = context.call().cancellation().run_until_cancelled(Self::cached(context, object)).await;
        modules.flatten().unwrap_or_default()
    }

    async fn cached(context: &Context, object: &Value) -> Option<Self> {
        let call = ScriptCall::new(context, ScriptMethod::Update, object, &[]).ok()?;

        // Without `update`, no edit of a script is applied.
        if !call.lifecycle().await.ok()?.updates {
            return None;
        }

        let key = (call.spec.clone(), file_version(&call.spec));
        let mut cache = call.scripts.imported_modules.lock().await;
        if !cache.contains_key(&key) {
            cache.insert(key.clone(), Self::resolve(&call.spec).await.unwrap_or_default());
        }
        cache.get(&key).cloned()
    }

    async fn resolve(spec: &ScriptSpec) -> Option<Self> {
        let script = without_dots(&script_digest::local_file(&spec.script)?);
        let current_dir = std::env::current_dir().ok()?;
        let configuration = ConfigurationFile::parse(spec.config_file.as_deref(), &current_dir).ok()?;
        let deno = spec.deno.locate().await.ok()?;

        let resolution = tokio::time::timeout(RESOLVE_TIMEOUT, local_modules(&deno, &script, &configuration));
        let modules = resolution.await.ok()??;

        let digests = modules.into_iter().filter_map(|module| {
            let digest = module_digest(&script, &module)?;
            Some((module, digest))
        });
        Some(Self(digests.collect()))
    }

    /// Replaces the stored modules.
    pub(crate) fn store(&self, private: &mut PrivateData) {
        if self.0.is_empty() {
            private.remove(KEY);
            return;
        }

        // A map of strings is always valid JSON, and the key is not reserved.
        let _ = private.set(KEY, self);
    }

    /// Follows a change of `detect_script_changes` in an update that does not call the script. Modules that are already
    /// stored remain, because such an update does not apply their edits.
    pub(crate) async fn store_if_missing(context: &Context, object: &Value, private: &mut PrivateData) {
        if !private.contains(KEY) || !script_digest::is_enabled(object) {
            Self::current(context, object).await.store(private);
        }
    }
}

/// Returns a warning if a stored module has changed, but the plan has no update.
pub(crate) fn edit_warning(plan: &PlanEdit) -> Option<Diagnostic> {
    if plan.kind() != PlanKind::Update || !script_digest::is_enabled(plan.planned()) || plan.has_changes() {
        return None;
    }

    let ImportedModules(stored) = plan.private.get(KEY).ok()??;
    let path = attribute(plan.planned(), "path").as_str()?;
    let script = without_dots(&script_digest::local_file(path)?);

    // Skip a missing module. Its importer has changed too, or the script fails with a better error.
    let edited: Vec<&str> = stored
        .iter()
        .filter(|(module, digest)| module_digest(&script, module).is_some_and(|current| current != **digest))
        .map(|(module, _)| module.as_str())
        .collect();
    if edited.is_empty() {
        return None;
    }

    let message = format!(
        "Script {path} imports {}, which changed after the object was last updated. Only a change of the script file \
         itself causes an update.",
        edited.join(", ")
    );
    let hint = format!("to update the object, edit {path}, for example by changing a comment");
    let warning = Diagnostic::warning("Imported module changed", Hinted::new(message).or_hint(hint).spaced());
    Some(warning.at(Path::root().attribute(DETECT_SCRIPT_CHANGES)))
}

fn module_digest(script: &std::path::Path, module: &str) -> Option<String> {
    let url = Url::from_file_path(script).ok()?.join(module).ok()?;
    let contents = std::fs::read(url.to_file_path().ok()?).ok()?;

    Some(hex::encode(&Sha256::digest(contents)[..DIGEST_BYTES]))
}
