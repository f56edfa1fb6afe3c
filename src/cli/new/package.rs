//! `denobridge new package`.

use std::path::Path;

use denobridge_process::shell;
use denobridge_script_package::{ScriptPackage, type_prefix};

use super::{LIBRARY_FOLDER, NewError, ensure_absent, library, write_new_file};

/// Templates, in which NAME stands for the package, PREFIX for the prefix of its Terraform types and VARIABLE for that of
/// its environment variables.
const TEMPLATES: [(&str, &str); 9] = [
    (
        "README.md",
        concat!(
            include_str!("starters/package/README.md.txt"),
            include_str!("starters/package/steps.txt"),
            include_str!("starters/package/release.txt")
        ),
    ),
    (".gitignore", include_str!("starters/package/gitignore.txt")),
    ("denobridge.json", include_str!("starters/package/denobridge.json.txt")),
    ("deno.json", include_str!("starters/package/deno.json.txt")),
    ("_api.ts", include_str!("starters/package/api.ts.txt")),
    ("note.ts", include_str!("starters/package/note.ts.txt")),
    ("note_test.ts", include_str!("starters/package/note_test.ts.txt")),
    ("examples/terraform/main.tf", include_str!("starters/package/main.tf.txt")),
    ("examples/pulumi/Pulumi.yaml", include_str!("starters/package/Pulumi.yaml.txt")),
];
const NEXT_STEPS: &str = include_str!("starters/package/steps.txt");
const REST_TEMPLATES: [(&str, &str); 11] = [
    (
        "README.md",
        concat!(
            include_str!("starters/rest/README.md.txt"),
            include_str!("starters/rest/steps.txt"),
            include_str!("starters/package/release.txt")
        ),
    ),
    (".gitignore", include_str!("starters/package/gitignore.txt")),
    ("denobridge.json", include_str!("starters/rest/denobridge.json.txt")),
    ("deno.json", include_str!("starters/package/deno.json.txt")),
    ("_api.ts", include_str!("starters/rest/api.ts.txt")),
    ("_mock.ts", include_str!("starters/rest/mock.ts.txt")),
    ("project.ts", include_str!("starters/rest/project.ts.txt")),
    ("project.fixes.json", "{}\n"),
    ("project_test.ts", include_str!("starters/rest/project_test.ts.txt")),
    ("examples/terraform/main.tf", include_str!("starters/rest/main.tf.txt")),
    ("examples/pulumi/Pulumi.yaml", include_str!("starters/rest/Pulumi.yaml.txt")),
];
const REST_NEXT_STEPS: &str = include_str!("starters/rest/steps.txt");
const AGENT_RULES: &str = include_str!("starters/package/AGENTS.md.txt");
const RESERVED_NAMES: [&str; 3] = ["denobridge", "pulumi", "terraform"];

/// Creates the package in `parent/name`. Returns the report and the next steps.
pub(super) fn create(name: &str, parent: &Path, is_rest: bool) -> Result<String, NewError> {
    let prefix = parse_type_prefix(name)?;
    let fill =
        |text: &str| text.replace("NAME", name).replace("PREFIX", &prefix).replace("VARIABLE", &prefix.to_uppercase());

    let dir = parent.join(name);
    let templates = if is_rest { &REST_TEMPLATES[..] } else { &TEMPLATES[..] };
    let files = templates.iter().map(|(file, _)| dir.join(file));
    ensure_absent(files.chain([dir.join(LIBRARY_FOLDER)]))?;

    let mut report = String::new();
    for (file, template) in templates {
        report += &write_new_file(&dir.join(file), &fill(template))?;
    }
    report += &write_agent_rules(&dir)?;
    report += &library::write_if_missing(&dir)?;
    library::add_import_mapping(&dir)?;

    let steps = if is_rest { REST_NEXT_STEPS } else { NEXT_STEPS };
    Ok(format!("{report}\nGo to the package:\n\n    cd {}\n\n{}", shell::quote_path(&dir), fill(steps)))
}

/// Writes the rules for coding assistants, unless the folder has its own. Returns the report.
pub(super) fn write_agent_rules(dir: &Path) -> Result<String, NewError> {
    let path = dir.join("AGENTS.md");
    if path.symlink_metadata().is_ok() {
        return Ok(format!("kept {}\n", path.display()));
    }

    write_new_file(&path, AGENT_RULES)
}

/// Validates the name and returns the prefix of the package's Terraform types.
pub(super) fn parse_type_prefix(name: &str) -> Result<String, NewError> {
    if RESERVED_NAMES.contains(&name) {
        return Err(NewError::ReservedName(name.to_owned()));
    }

    type_prefix(&empty_package(name)).map_err(|_| NewError::PackageName(name.to_owned()))
}

pub(super) fn empty_package(name: &str) -> ScriptPackage {
    ScriptPackage {
        name: name.to_owned(),
        version: String::new(),
        description: None,
        config: None,
        config_file: None,
        scripts: Vec::new(),
    }
}
