//! Checks the formatting, lints and types of the project's TypeScript and JavaScript modules with Deno.

use std::path::Path;
use std::process::Command;

use anyhow::{Result, bail};

use crate::project::Project;
use crate::{files, process};

/// The Deno projects that have their own import maps.
const DENO_PROJECTS: [&str; 3] = ["libraries/typescript", "examples", "tests/smoke/fixtures"];

/// Node programs. Deno checks only their formatting; the tests that run them also compile them.
const NODE_PROGRAMS: [&str; 5] = [
    "tests/languages",
    "tests/real/benchmark/programs",
    "tests/real/harness/inline_host.ts",
    "tests/real/programs/sources",
    "tests/real/sdks/sources/round_trip.ts",
];

/// The suffix of scripts with intentional syntax errors.
const INVALID_SCRIPT_SUFFIX: &str = ".wrong.ts";

/// Resolves the library's name, as denobridge does when it runs a script.
const IMPORT_MAP_FLAG: &str = "--import-map=tests/import_map.json";

/// Checks the formatting, lints and types of every script.
pub(super) fn check(project: &Project, deno: &Path) -> Result<()> {
    let is_script = |name: &str| name.ends_with(".ts") || name.ends_with(".mjs");
    let mut scripts = files::find(project.root(), &|name| is_script(name) && !name.ends_with(INVALID_SCRIPT_SUFFIX))?;
    scripts.retain(|script| DENO_PROJECTS.iter().all(|dir| !script.starts_with(project.path(dir))));

    let mut deno_scripts = scripts.clone();
    deno_scripts.retain(|script| NODE_PROGRAMS.iter().all(|path| !script.starts_with(project.path(path))));

    for check in [&["fmt", "--check"][..], &["lint"], &["check", IMPORT_MAP_FLAG]] {
        let files = if check.contains(&"fmt") { &scripts } else { &deno_scripts };
        let mut command = deno_command(deno, project.root());
        command.args(check).args(files);

        let outcome = process::capture(&mut command)?;
        if !outcome.status.success() {
            bail!("deno {}\n{}{}", check.join(" "), outcome.stdout, outcome.stderr);
        }
    }
    println!("{} scripts are formatted, pass the lints and type-check", scripts.len());

    for dir in DENO_PROJECTS {
        process::run(&mut task_command(project, deno, dir, "lint"))?;
    }
    Ok(())
}

/// The command that runs a task in a directory's `deno.json`.
pub(super) fn task_command(project: &Project, deno: &Path, dir: &str, task: &str) -> Command {
    let mut command = deno_command(deno, &project.path(dir));
    command.args(["task", task]);
    command
}

fn deno_command(deno: &Path, dir: &Path) -> Command {
    let mut command = Command::new(deno);
    command.current_dir(dir).env("NO_COLOR", "1").env_remove("RUST_BACKTRACE");

    // Like Cargo and denobridge, trust the system's authorities, so that downloads work behind a company's proxy.
    if std::env::var_os("DENO_TLS_CA_STORE").is_none() {
        command.env("DENO_TLS_CA_STORE", "system,mozilla");
    }
    command
}
