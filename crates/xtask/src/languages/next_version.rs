//! A later version of the example package with one more resource, for a program that uses both versions. Its SDKs are renamed
//! to `@pulumi/infra-newer` (like an npm alias) and `pulumi_infra_newer` (a separate copy).

use std::path::Path;

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use super::packages::{Package, SCRIPT_PACKAGE};
use super::{Language, Workspace, files};

/// The name of the newer version's SDKs.
pub(super) const SDK_NAME: &str = "infra-newer";

const VERSION: &str = "2.0.0";

/// The additional resource, which imports neighbouring files in `tests/`.
const ADDED_RESOURCE_DIR: &str = "tests/languages/newer";

/// The Python module name of the original version.
const PYTHON_MODULE: &str = "pulumi_infra";

/// The Python module name of the newer version.
const NEWER_PYTHON_MODULE: &str = "pulumi_infra_newer";

/// Generates the Node.js and Python SDKs of the newer version.
pub(super) fn generate(workspace: &Workspace<'_>) -> Result<Package> {
    println!("generating {SCRIPT_PACKAGE} {VERSION} …");

    let dir = workspace.path("examples/newer");
    files::copy_dir(&workspace.path("examples").join(SCRIPT_PACKAGE), &dir)?;
    files::copy_dir(&workspace.project.path(ADDED_RESOURCE_DIR), &dir)?;
    files::copy_dir(&workspace.project.path("tests/scripts"), &workspace.path("scripts"))?;
    set_version(&dir.join("denobridge.json"))?;

    let mut package = Package::from_scripts(workspace, SDK_NAME, &dir);
    for language in [Language::Nodejs, Language::Python] {
        package.generate_sdk(workspace, language)?;
        ensure!(package.has_sdk(language), "failed to generate the SDKs of {SDK_NAME}: {:?}", package.refused);
    }

    let sdk = package.sdk_dir(workspace, Language::Python);
    std::fs::rename(sdk.join(PYTHON_MODULE), sdk.join(NEWER_PYTHON_MODULE)).context("the Python SDK has no module")?;
    rename_module(&sdk)?;
    Ok(package)
}

fn set_version(manifest: &Path) -> Result<()> {
    let text = std::fs::read_to_string(manifest).context("failed to read denobridge.json")?;
    let mut content: Value = serde_json::from_str(&text).context("denobridge.json is not JSON")?;
    content["version"] = VERSION.into();
    std::fs::write(manifest, content.to_string()).context("failed to write denobridge.json")
}

/// Renames the module in every file.
fn rename_module(dir: &Path) -> Result<()> {
    for path in files::sorted_entries(dir)? {
        if path.is_dir() {
            rename_module(&path)?;
        } else if path.extension().is_some_and(|extension| extension == "py" || extension == "toml") {
            let text = std::fs::read_to_string(&path).with_context(|| format!("failed to read {}", path.display()))?;
            std::fs::write(&path, text.replace(PYTHON_MODULE, NEWER_PYTHON_MODULE))
                .context("failed to write an SDK")?;
        }
    }
    Ok(())
}
