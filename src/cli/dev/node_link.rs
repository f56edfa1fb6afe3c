//! Links a package's copy of the library into `node_modules`, where both TypeScript and Deno look for its name.

use std::io;
#[cfg(unix)]
use std::os::unix::fs::symlink as symlink_dir;
#[cfg(windows)]
use std::os::windows::fs::symlink_dir;
use std::path::{Path, PathBuf};

use denobridge_deno::imports::ScriptImports;
use denobridge_deno::library::{EXPORTS, PACKAGE_NAME, VENDOR_DIR};
use denobridge_process::files::write_if_changed;
use serde_json::{Value as Json, json};

const MODULES_DIR: &str = "node_modules";

/// Returns `true` if the package in `dir` belongs to a Node.js project, and cannot get a `deno.json`.
///
/// In the package, that file would hide the Node.js project. Beside `package.json`, it would take over the editor.
pub(super) fn is_needed(imports: &ScriptImports, dir: &Path) -> bool {
    let project = imports.project();
    let uses_project =
        imports.uses_node_modules() || project.npmrc().is_some() || project.folder.as_deref() == Some(dir);

    project.config.is_none() && project.has_package_json && (uses_project || exists(dir))
}

/// Returns `true` if the package in `dir` has the link.
pub(super) fn exists(dir: &Path) -> bool {
    dir.join(MODULES_DIR).join(PACKAGE_NAME).is_symlink()
}

/// Links the copy of the package in `dir`. Returns the folder that received the link, unless the link existed.
pub(super) fn write(dir: &Path) -> io::Result<Option<PathBuf>> {
    let exports: Json =
        EXPORTS.iter().map(|export| (format!(".{}", export.subpath), format!("./{}", export.file))).collect();

    // TypeScript's `node10` resolution, which Pulumi's templates select, reads `types` instead of `exports`.
    let manifest = json!({ "name": PACKAGE_NAME, "type": "module", "types": "./mod.ts", "exports": exports });
    write_if_changed(&dir.join(VENDOR_DIR).join("package.json"), format!("{manifest:#}\n").as_bytes())?;

    if exists(dir) {
        return Ok(None);
    }

    let modules = dir.join(MODULES_DIR);
    let link = modules.join(PACKAGE_NAME);
    write_if_changed(&link.with_file_name(".gitignore"), b"*\n")?;

    // Deno refuses to run TypeScript whose real path is in `node_modules`.
    symlink_dir(PathBuf::from_iter(["..", "..", VENDOR_DIR]), link)?;
    Ok(Some(modules))
}
