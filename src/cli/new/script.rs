//! `denobridge new resource` and the other single scripts.

use std::path::Path;

use denobridge_deno::library::{EXPORTS, PACKAGE_NAME, VENDOR_DIR};
use denobridge_process::shell;
use denobridge_script_package::Kind;

use super::{NewError, ensure_absent, library, usage, write_new_file};

/// The import of Zod in a project that does not map it.
const ZOD: &str = "npm:zod@^4.2";

/// Templates, in which NAME stands for the script's name and LIBRARY for the library's folder.
pub(super) struct Starter {
    kind: Kind,
    script: &'static str,
    test: &'static str,
}

macro_rules! starter {
    ($kind:ident, $file:literal) => {
        Starter {
            kind: Kind::$kind,
            script: include_str!(concat!("starters/", $file, ".ts.txt")),
            test: include_str!(concat!("starters/", $file, "_test.ts.txt")),
        }
    };
}

pub(super) const RESOURCE: Starter = starter!(Resource, "resource");
pub(super) const DATA_SOURCE: Starter = starter!(Datasource, "datasource");
pub(super) const EPHEMERAL: Starter = starter!(Ephemeral, "ephemeral");
pub(super) const ACTION: Starter = starter!(Action, "action");
pub(super) const FUNCTION: Starter = starter!(Function, "function");

impl Starter {
    /// Writes the script and its test. Returns the report and the next steps.
    ///
    /// The library is imported by path, which needs no `deno.json`, unless `by_name` is set.
    pub(super) fn create(&self, name: &str, dir: &Path, by_name: bool) -> Result<String, NewError> {
        validate_name(name)?;

        let script = dir.join(format!("{name}.ts"));
        let test = dir.join(format!("{name}_test.ts"));
        ensure_absent([script.clone(), test.clone()])?;

        let mut report = library::write_if_missing(dir)?;
        if by_name {
            report += &library::add_import_mapping(dir)?;
        }

        let imports = library::project_imports(dir)?;
        let has_zod = library::maps_specifier(&imports, "zod");

        // Templates use the placeholders `NAME` for the script's name and `LIBRARY/<file>` for library imports.
        for (path, template) in [(&script, self.script), (&test, self.test)] {
            let mut text = template.replace("NAME", name);
            if !has_zod {
                text = text.replace("from \"zod\"", &format!("from \"{ZOD}\""));
            }
            for export in EXPORTS.iter() {
                let import = if by_name {
                    format!("{PACKAGE_NAME}{}", export.subpath)
                } else {
                    format!("./{VENDOR_DIR}/{}", export.file)
                };
                text = text.replace(&format!("LIBRARY/{}", export.file), &import);
            }
            report += &write_new_file(path, &text)?;
        }

        // In a Node.js project, Deno would look for Zod only in node_modules.
        let is_node_project = imports.project().folder.as_ref().is_some_and(|root| root.join("package.json").exists());
        let flags = if is_node_project { " --node-modules-dir=none" } else { "" };

        let command = if (by_name || has_zod) && dir != Path::new(".") {
            // `deno test` looks for the import map in the working directory.
            format!("cd {} && deno test{flags} {name}_test.ts", shell::quote_path(dir))
        } else {
            format!("deno test{flags} {}", shell::quote_path(&test))
        };

        let usage = usage::render(self.kind, name, &script);
        Ok(format!("{report}\nTest it:\n  {command}\n\n{usage}"))
    }
}

fn validate_name(name: &str) -> Result<(), NewError> {
    let is_valid = name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'));
    if is_valid { Ok(()) } else { Err(NewError::ScriptName(name.to_owned())) }
}
