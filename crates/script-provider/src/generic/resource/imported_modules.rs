//! Warns about edits of imported modules, for which `detect_script_changes` plans no update.
//!
//! A create or an update stores the digests of the script's local modules in the private data. A plan only hashes those
//! files again, so it does not need Deno to resolve the imports.

use std::collections::BTreeMap;
use std::time::Duration;

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Path, Value};
use denobridge_core::hinted::Hinted;
use denobridge_framework::{Context, PlanEdit, PlanKind, PrivateData};
use denobridge_process::files::without_dots;
use reqwest::Url;
use sha2::{Digest as _, Sha256};

use super::script_digest::{self, DETECT_SCRIPT_CHANGES};
use crate::client::runtime::file_version;
use crate::client::{Script, attribute};
use crate::lifecycle::PRIVATE;
use denobridge_deno::ScriptSpec;
use denobridge_deno::command::ConfigurationFile;
use denobridge_deno::imports::local_modules;

/// The timeout for `deno info`, which only reads local files.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(30);

/// The number of bytes to store of each digest.
const DIGEST_BYTES: usize = 8;

/// The digest of each local module, by its URL relative to the script.
#[derive(Default)]
pub(super) struct ImportedModules(BTreeMap<String, String>);

impl ImportedModules {
    /// Reads the current modules of the object's script. The result is empty if change detection is off.
    pub(super) async fn current(context: &Context, script: &Script, object: &Value) -> Self {
        if !script_digest::is_enabled(object) {
            return Self::default();
        }

        // The modules only serve a warning, so a failure to read them must not fail the operation.
        let modules = context.call().cancellation().run_until_cancelled(Self::cached(context, script)).await;
        modules.flatten().unwrap_or_default()
    }

    async fn cached(context: &Context, script: &Script) -> Option<Self> {
        // Without `update`, no edit of a script is applied.
        if !script.try_lifecycle(context).await.ok()?.updates {
            return None;
        }

        let key = (script.spec.clone(), file_version(&script.spec));
        let mut cache = script.runner.imported_modules.lock().await;
        if !cache.contains_key(&key) {
            cache.insert(key.clone(), Self::resolve(&script.spec).await.unwrap_or_default().0);
        }
        cache.get(&key).cloned().map(Self)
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
    pub(super) fn store(&self, private: &mut PrivateData) {
        // A map of strings is always valid JSON, and the key is not reserved.
        let _ = PRIVATE.imported_modules.store_or_remove(private, &self.0);
    }

    /// Returns `true` if an update that does not call the script must record the modules, because
    /// `detect_script_changes` changed. Otherwise the stored ones remain, since such an update applies no edit.
    pub(super) fn is_toggled(object: &Value, private: &PrivateData) -> bool {
        !PRIVATE.imported_modules.exists(private) || !script_digest::is_enabled(object)
    }
}

/// Returns a warning if a stored module has changed, but the plan has no update.
pub(super) fn edit_warning(plan: &PlanEdit) -> Option<Diagnostic> {
    if plan.kind() != PlanKind::Update || !script_digest::is_enabled(plan.planned()) || plan.has_changes() {
        return None;
    }

    let stored = PRIVATE.imported_modules.load(&plan.private)?;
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
