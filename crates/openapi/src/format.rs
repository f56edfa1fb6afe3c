//! Refuses to regenerate a package of earlier rules until its author accepts what changes.
//!
//! `format` in `generator.json` records that acceptance. The manifest's edition cannot, because an author sets it to
//! keep the existing scripts running.

use std::path::Path;

use denobridge_process::shell;
use serde_json::{Map, Value as Json};

use crate::update::{BASE_DIR, MANIFEST_FILE, base_path, read, read_json};
use crate::{Error, SETTINGS_FILE, SKIPPED_FILE};

/// The version of the generator's rules.
pub(crate) const FORMAT: u64 = 2;

/// What changes for scripts that were generated before edition 3.
const SCRIPT_CHANGES: [&str; 2] = [
    "An omitted prop no longer keeps the server's value. The next apply resets it, or replaces the object if no \
     update accepts the prop.",
    "IDs, props, types and the provider's credentials can change, and resources can be added or dropped.",
];

/// The settings that `format` replaces, each with what changes for a package in which it is not `true`.
const SWITCHES: [(&str, &str); 4] = [
    ("replaceOnChange", "Editing a prop that no update accepts replaces the object, instead of failing."),
    ("revisedSecrets", "The values of variables become sensitive, and names such as `variable_key` become public."),
    ("nestedSecrets", "Nested credentials, and all outputs that only the create returns, become sensitive."),
    ("omitUnchanged", "A PATCH leaves out the unchanged props that cannot be read back."),
];

/// Fails unless the current rules may generate the package in `dir`. `settings` is the content of `generator.json`.
pub(crate) fn ensure_current(dir: &Path, settings: &Map<String, Json>) -> Result<(), Error> {
    let format = settings.get("format");
    if let Some(format) = format.filter(|format| **format != FORMAT) {
        return Err(Error::SettingsFormat { path: dir.join(SETTINGS_FILE), format: format.clone() });
    }

    let needs_acceptance = format.is_none() && was_generated(dir);
    let mut changes = Vec::new();
    if needs_acceptance && !has_current_scripts(dir)? {
        changes.extend(SCRIPT_CHANGES);
    }

    // A switch that is off contradicts the format, and the rules of a new package too.
    let mut disabled = Vec::new();
    for (name, change) in SWITCHES {
        match settings.get(name) {
            Some(Json::Bool(true)) => {}
            Some(_) => {
                disabled.push(format!("`{name}`"));
                changes.push(change);
            }
            None if needs_acceptance => changes.push(change),
            None => {}
        }
    }

    if changes.is_empty() {
        return Ok(());
    }
    Err(Error::EarlierRules {
        dir: dir.to_owned(),
        changes: changes.iter().map(|change| format!("\n  - {change}")).collect(),
        steps: acceptance_steps(dir, needs_acceptance, &disabled),
    })
}

/// Removes the settings that `format` replaces. Returns whether there was one.
pub(crate) fn remove_switches(settings: &mut Map<String, Json>) -> bool {
    let count = settings.len();
    settings.retain(|key, _| SWITCHES.iter().all(|(name, _)| name != key));
    settings.len() < count
}

/// Whether the generator has written to `dir`. An author may write the settings first, so they alone do not show that.
fn was_generated(dir: &Path) -> bool {
    let has = |name: &str| dir.join(name).exists();
    has(BASE_DIR) || has(SKIPPED_FILE) || (has(MANIFEST_FILE) && has(SETTINGS_FILE))
}

/// Whether a package without a format was certainly last generated as edition 3.
fn has_current_scripts(dir: &Path) -> Result<bool, Error> {
    // The base copy has the edition of the first generation, and the manifest selected that of each later one.
    let base = is_edition_3(&base_path(dir, MANIFEST_FILE))?;
    let manifest = is_edition_3(&dir.join(MANIFEST_FILE))?;
    if base != Some(true) || manifest == Some(false) {
        return Ok(false);
    }

    // The manifest may have had an earlier edition in between. Only those generated this keyword.
    let base_dir = dir.join(BASE_DIR);
    for entry in std::fs::read_dir(&base_dir).map_err(Error::io(&base_dir))?.flatten() {
        let is_script = entry.file_name().to_string_lossy().ends_with(".ts.base");
        if is_script && read(&entry.path())?.is_some_and(|script| script.contains(r#""x-computed": true"#)) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Whether a manifest declares edition 3. Returns `None` if the file is missing.
fn is_edition_3(path: &Path) -> Result<Option<bool>, Error> {
    let Some(text) = read_json(path)? else { return Ok(None) };

    let manifest: Json = serde_json::from_str(&text)
        .map_err(|error| Error::Read { location: path.display().to_string(), reason: error.to_string() })?;
    Ok(Some(manifest["edition"] == 3))
}

fn acceptance_steps(dir: &Path, needs_format: bool, disabled: &[String]) -> String {
    let path = dir.join(SETTINGS_FILE);
    let (file, names) = (path.display(), disabled.join(", "));

    let edit = match (needs_format, disabled.is_empty()) {
        (true, true) if !path.exists() => format!("write `{{ \"format\": {FORMAT} }}` to {file}"),
        (true, true) => format!("add `\"format\": {FORMAT}` to {file}"),
        (true, false) => format!("add `\"format\": {FORMAT}` to {file}, remove {names}"),
        (false, _) => format!("remove {names} from {file}"),
    };

    let dir = shell::quote_path(dir);
    format!(
        "to accept that, {edit}, and run this command again. Before you release, run \
         `denobridge check {dir} --probe --fix` and `denobridge check {dir} --from REVISION` with your last release"
    )
}
