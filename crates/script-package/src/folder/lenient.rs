//! Loads a package at run time, when a broken file must not block the resources of other scripts.

use std::collections::BTreeMap;
use std::path::Path;

use denobridge_core::Call;
use denobridge_hosts::tool::Tool;

use super::isolation::{ScriptIndex, remove_invalid_scripts};
use super::{FolderError, LoadOptions, LoadedPackage, OnMissing, PackageDir, SkippedFiles};
use crate::collect::{CollectError, CollectedScript, Collector, CollectorOptions, Outcome};

/// Divides the timeout of the first attempt, so that an unrelated file that hangs causes only a short delay.
pub(super) const FIRST_ATTEMPT_DIVISOR: u32 = 6;

/// Like [`super::open`], but skips files that fail to load, have an invalid schema or define a conflicting name.
///
/// `known` lists the scripts that the package had earlier.
///
/// # Errors
/// The folder or its manifest cannot be read, or Deno is unavailable.
pub async fn open_lenient(
    call: &Call,
    path: &Path,
    load_options: &LoadOptions,
    options: &CollectorOptions,
    known: &ScriptIndex,
    host: Tool,
) -> Result<(LoadedPackage, SkippedFiles), FolderError> {
    let (mut opened, mut skipped) = open_unvalidated(call, path, load_options, options, known).await?;
    remove_invalid_scripts(call, &mut opened.package, known, host, &mut skipped).await;
    Ok((opened, skipped))
}

/// Runs the first step of [`open_lenient`]: skips the files that fail to load, but not those with an invalid schema.
///
/// # Errors
/// As for [`open_lenient`].
pub async fn open_unvalidated(
    call: &Call,
    path: &Path,
    load_options: &LoadOptions,
    options: &CollectorOptions,
    known: &ScriptIndex,
) -> Result<(LoadedPackage, SkippedFiles), FolderError> {
    let dir = PackageDir::discover(path, OnMissing::Skip)?;
    let collected = collect_with_retry(call, &dir, options, known)
        .await
        .map_err(|error| FolderError::Unasked { reason: error.to_string() })?;

    let location = dir.root.display().to_string();
    let builder = dir.builder(&location);

    let mut scripts = Vec::new();
    let mut skipped = SkippedFiles::new();
    for CollectedScript { file, outcome } in collected {
        let reason = match outcome {
            Outcome::Described(description) => {
                scripts.push(builder.build_script(file, *description, &load_options.allow));
                continue;
            }
            Outcome::Failed(reason) => reason,
            // A missing schema is only worth reporting if the file is expected to be a script.
            _ if known.contains(&file) || builder.explicit.contains(&file) => "the file declares no schema".to_owned(),
            _ => continue,
        };
        skipped.insert(file.clone(), format!("{file}: {reason}"));
    }

    Ok((builder.build_with_scripts(scripts, load_options)?, skipped))
}

/// Loads all files together, then retries each failed script alone, in case it is slow or another file made it fail.
async fn collect_with_retry(
    call: &Call,
    dir: &PackageDir,
    options: &CollectorOptions,
    known: &ScriptIndex,
) -> Result<Vec<CollectedScript>, CollectError> {
    let files = dir.files();

    // If the first attempt fails as a whole, ignore the error: every file is then retried below.
    let quick_collector =
        Collector::new(CollectorOptions { limit: options.limit / FIRST_ATTEMPT_DIVISOR, ..options.clone() });
    let mut first_attempt: BTreeMap<_, _> = quick_collector
        .collect(call, &dir.root, None, &files)
        .await
        .unwrap_or_default()
        .into_iter()
        .map(|script| (script.file.clone(), script))
        .collect();

    let collector = Collector::new(options.clone());
    let mut collected = Vec::new();
    for file in files {
        // A failed file is not worth retrying if it was not one of the package's scripts before.
        if let Some(script) = first_attempt.remove(&file)
            && (!matches!(script.outcome, Outcome::Failed(_)) || known.excludes(&file))
        {
            collected.push(script);
            continue;
        }

        match collector.collect(call, &dir.root, None, std::slice::from_ref(&file)).await {
            Ok(scripts) => collected.extend(scripts),
            // The file ran alone, so a crash or timeout only counts against this file.
            Err(error @ (CollectError::Ended { .. } | CollectError::Late { .. })) => {
                collected.push(CollectedScript { file, outcome: Outcome::Failed(error.to_string()) });
            }
            Err(error) => return Err(error),
        }
    }
    Ok(collected)
}
