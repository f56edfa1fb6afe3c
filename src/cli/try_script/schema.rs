//! Loads a script's schema the way a typed package does.

use std::path::{Path, PathBuf};

use denobridge_core::call::Call;
use denobridge_core::hinted::Hinted;
use denobridge_core::url::redact_urls;
use denobridge_deno::command::{Location, NO_CONFIG};
use denobridge_script_package::Outcome;
use tokio_util::sync::CancellationToken;

use crate::cli::local::package::ProviderSettings;

/// A script and the result of requesting its schema.
pub(super) struct ScriptSchemaResult {
    pub location: Location,
    pub outcome: Outcome,
}

/// Requests the schema. The script runs without permissions.
pub(super) async fn load_schema(
    script: &str,
    config_file: Option<&str>,
    settings: &ProviderSettings,
    stop: &CancellationToken,
) -> Result<ScriptSchemaResult, String> {
    let collector = settings.collector()?;
    let call = Call::new().with_cancellation(stop.clone());
    let working_dir = std::env::current_dir().map_err(|error| error.to_string())?;
    let location = Location::parse(script, &working_dir).map_err(|error| error.to_string())?;

    let collected = match &location {
        Location::Remote(url) => {
            let config_file = config_file.filter(|path| *path != NO_CONFIG).map(|path| working_dir.join(path));
            collector.collect_remote(&call, config_file.as_deref(), std::slice::from_ref(url)).await
        }
        Location::File(path) => {
            let dir = path.parent().map(PathBuf::from).unwrap_or_default();
            // `--config-file` is relative to the working directory, not to the script.
            let config_file = config_file.map(|path| working_dir.join(path).display().to_string());
            collector.collect(&call, &dir, config_file.as_deref(), &[file_name(path)]).await
        }
    };

    let mut scripts = collected.map_err(|error| redact_urls(&error.to_string()))?;
    let outcome = scripts.pop().map_or(Outcome::NotAScript, |script| script.outcome);
    Ok(ScriptSchemaResult { location, outcome })
}

/// The last component of a path or URL.
pub(super) fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// The output of `denobridge try SCRIPT schema`.
pub(super) fn render_schema(script: &str, outcome: Outcome) -> Result<String, Hinted> {
    let script = redact_urls(script);
    match outcome {
        Outcome::Described(description) => {
            serde_json::to_string_pretty(&description).map_err(|error| Hinted::new(error.to_string()))
        }
        Outcome::Undescribed => {
            let message = format!("{script} does not declare a schema");
            let hint = "pass a schema to the script library's provider class, or implement the `schema` method";
            Err(Hinted::new(message).or_hint(hint).indented())
        }
        Outcome::NotAScript => Err(Hinted::new(format!(
            "{script} is not a provider script: it does not define a provider or respond to requests"
        ))),
        Outcome::Failed(reason) => Err(Hinted::new(format!("{script}: {}", redact_urls(&reason)))),
    }
}
