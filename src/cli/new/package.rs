//! `denobridge new package`.

use std::path::Path;

use super::{LIBRARY_FOLDER, NewError, check_absent, library, shell_word, write};
use crate::typed::{ScriptPackage, type_prefix};

/// Templates, in which NAME stands for the package and PREFIX for the prefix of its Terraform types.
const FILES: [(&str, &str); 9] = [
    ("README.md", concat!(include_str!("starters/package/README.md.txt"), include_str!("starters/package/steps.txt"))),
    (".gitignore", include_str!("starters/package/gitignore.txt")),
    ("denobridge.json", include_str!("starters/package/denobridge.json.txt")),
    ("deno.json", include_str!("starters/package/deno.json.txt")),
    ("_api.ts", include_str!("starters/package/api.ts.txt")),
    ("note.ts", include_str!("starters/package/note.ts.txt")),
    ("note_test.ts", include_str!("starters/package/note_test.ts.txt")),
    ("examples/terraform/main.tf", include_str!("starters/package/main.tf.txt")),
    ("examples/pulumi/Pulumi.yaml", include_str!("starters/package/Pulumi.yaml.txt")),
];
const STEPS: &str = include_str!("starters/package/steps.txt");
const RESERVED_NAMES: [&str; 3] = ["denobridge", "pulumi", "terraform"];

/// Creates the package in `parent/name`. Returns the report and the next steps.
pub(super) fn create(name: &str, parent: &Path) -> Result<String, NewError> {
    let prefix = prefix(name)?;
    let folder = parent.join(name);
    check_absent(FILES.iter().map(|(file, _)| *file).chain([LIBRARY_FOLDER]).map(|file| folder.join(file)))?;
    let mut report = String::new();
    for (file, template) in FILES {
        report += &write(&folder.join(file), &template.replace("NAME", name).replace("PREFIX", &prefix))?;
    }
    report += &library::provide(&folder)?;
    library::map_name(&folder)?;
    Ok(format!("{report}\nGo to the package:\n\n    cd {}\n\n{STEPS}", shell_word(&folder)))
}

/// Validates the name and returns the prefix of the package's Terraform types.
fn prefix(name: &str) -> Result<String, NewError> {
    if RESERVED_NAMES.contains(&name) {
        return Err(NewError::ReservedName(name.to_owned()));
    }
    let package = ScriptPackage {
        name: name.to_owned(),
        version: String::new(),
        description: None,
        config: None,
        config_file: None,
        scripts: Vec::new(),
    };
    type_prefix(&package).map_err(|_| NewError::PackageName(package.name))
}
