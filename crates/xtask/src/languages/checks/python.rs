//! Checks all Python SDKs in one pyright run, in the standard mode that editors use.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::{ErrorsByPackage, assign_error};
use crate::languages::Workspace;
use crate::languages::packages::Package;
use crate::process;

/// The path of pyright in the npm installation.
pub(crate) const PYRIGHT_PATH: &str = "pyright/index.js";

pub(crate) fn check<'a>(
    workspace: &Workspace<'_>,
    packages: impl Iterator<Item = &'a Package>,
) -> Result<ErrorsByPackage> {
    println!("checking Python …");

    let mut errors = ErrorsByPackage::new();
    let dirs: Vec<String> = packages.map(|package| format!("sdks/{}/python", package.name)).collect();
    for (path, error) in run_pyright(workspace, &workspace.dir, &json!({"include": dirs}))? {
        if is_generator_error(Path::new(&path), &error) {
            continue;
        }
        assign_error(&mut errors, &workspace.path("sdks"), Path::new(&path), error);
    }
    Ok(errors)
}

/// Whether Pulumi's generator causes this error for any schema: in its helper module, or where constructors forward
/// arguments.
fn is_generator_error(path: &Path, error: &str) -> bool {
    path.file_name().is_some_and(|name| name == "_utilities.py")
        || error.contains(r#"cannot be assigned to parameter "props" of type "Inputs | None""#)
}

/// The errors that pyright finds in a folder, each with its file.
pub(crate) fn run_pyright(
    workspace: &Workspace<'_>,
    dir: &Path,
    configuration: &Value,
) -> Result<Vec<(String, String)>> {
    let file = dir.join("pyrightconfig.json");
    std::fs::write(&file, configuration.to_string()).context("failed to write the pyright configuration")?;

    let mut check = workspace.environment.node_command(PYRIGHT_PATH)?;
    check.args(["--outputjson", "--pythonpath"]).arg(workspace.environment.python()).arg("-p").arg(&file);
    let output = process::capture(check.current_dir(dir))?;

    let report: Value = serde_json::from_str(&output.stdout).with_context(|| output.format_report())?;
    ensure!(report["summary"]["filesAnalyzed"].as_u64() > Some(0), "pyright analyzed no files");

    let diagnostics = report["generalDiagnostics"].as_array().context("pyright's output has no diagnostics field")?;
    Ok(diagnostics.iter().filter(|diagnostic| diagnostic["severity"] == "error").map(format_diagnostic).collect())
}

/// Returns the file path of a pyright diagnostic and a one-line description.
fn format_diagnostic(diagnostic: &Value) -> (String, String) {
    let path = diagnostic["file"].as_str().unwrap_or_default();
    let name = Path::new(path).file_name().unwrap_or_default().to_string_lossy();
    let line = diagnostic["range"]["start"]["line"].as_u64().unwrap_or_default() + 1;

    let message = diagnostic["message"].as_str().unwrap_or_default();
    let summary = message.lines().next().unwrap_or_default();
    let rule = diagnostic["rule"].as_str().unwrap_or_default();

    (path.to_owned(), format!("{name}:{line}: {summary} ({rule})"))
}
