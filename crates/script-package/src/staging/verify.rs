//! Verifies that the packaged scripts load in the same way as in the released provider.
//!
//! The check runs in the current process. A `--binary` file may be built for another platform, and is never executed.

use denobridge_core::Call;
use denobridge_deno::release::{CONFIG_FILE, ReleaseDir};

use super::{StagingDir, StagingError};
use crate::{Collector, CollectorOptions, Outcome};

/// Fails unless every staged script loads and declares a schema.
pub async fn ensure_scripts_load(staging: &StagingDir, options: CollectorOptions) -> Result<(), StagingError> {
    // Prefer the Deno that ships with the release, and bypass the schema cache so that every script really runs.
    let deno = match ReleaseDir::containing(&staging.root).and_then(|release| release.bundled_deno()) {
        Some((program, _)) => program,
        None => staging.deno.clone(),
    };
    let collector = Collector::new(CollectorOptions { deno: deno.into(), cache: None, ..options });

    let scripts = &staging.package.scripts;
    let files: Vec<String> = scripts.iter().map(|script| script.location.clone()).collect();
    let results = collector
        .collect(&Call::new(), &staging.root, Some(CONFIG_FILE), &files)
        .await
        .map_err(|error| StagingError::Verification(error.to_string()))?;

    let mut problems = Vec::new();
    for (script, result) in scripts.iter().zip(results) {
        let file = &script.file;
        match result.outcome {
            Outcome::Described(_) => {}
            Outcome::Failed(reason) => problems.push(format!("{file}: {reason}")),
            Outcome::Undescribed | Outcome::NotAScript => {
                problems.push(format!("{file}: the script declares no schema"))
            }
        }
    }

    if !problems.is_empty() {
        return Err(StagingError::Verification(problems.join("\n")));
    }
    Ok(())
}
