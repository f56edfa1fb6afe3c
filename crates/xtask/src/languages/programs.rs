//! Compiles `tests/languages/types/` and runs `tests/languages/programs/` through the Automation API, which needs no language
//! host. TypeScript and Python programs with the same name must print the same output.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};

use super::checks::typescript;
use super::packages::Package;
use super::{Language, Options, Workspace, disk_snapshots, files, next_version, type_checks};
use crate::process;

const PROGRAMS_DIR: &str = "tests/languages/programs";

/// The subdirectory for programs that are only compiled.
const TYPES_DIR: &str = "types";

/// The packages of the table that programs use.
const USED_PACKAGES: [&str; 3] = ["denobridge", "infra", "values"];

/// Compiles all programs and runs the executable ones.
pub(super) fn run(workspace: &Workspace<'_>, packages: &[Package], options: &Options) -> Result<()> {
    let mut used: Vec<&Package> =
        packages.iter().filter(|package| USED_PACKAGES.contains(&package.name.as_str())).collect();
    if used.len() < USED_PACKAGES.len() {
        return Ok(());
    }

    let newer = next_version::generate(workspace)?;
    used.push(&newer);

    let dir = workspace.path("programs");
    files::copy_dir(&workspace.project.path(PROGRAMS_DIR), &dir)?;
    // Separate from the installed packages, because some names collide.
    files::copy_dir(&workspace.project.path(type_checks::PROGRAMS_DIR), &dir.join(TYPES_DIR))?;
    compile(workspace, &dir, &used)?;

    for name in program_names(&workspace.project.path(PROGRAMS_DIR))? {
        for language in [Language::Nodejs, Language::Python] {
            println!("running {name} in {} …", language.name());
            run_program(workspace, &name, language, options)?;
        }
    }

    disk_snapshots::compare(workspace)
}

fn compile(workspace: &Workspace<'_>, dir: &Path, used: &[&Package]) -> Result<()> {
    println!("compiling programs …");
    for package in used {
        install_for_node(workspace, dir, package)?;
        install_for_python(workspace, package)?;
    }

    type_checks::compile_typescript(workspace, dir)?;
    type_checks::type_check_python(workspace, dir, &python_path(workspace))?;

    let types = dir.join(TYPES_DIR);
    type_checks::check_typescript(workspace, &types)?;
    type_checks::check_python(workspace, &types, &python_path(workspace))?;
    type_checks::check_go(workspace, &types.join("go"))
}

/// Installs an SDK for Node and compiles it as for publishing.
fn install_for_node(workspace: &Workspace<'_>, dir: &Path, package: &Package) -> Result<()> {
    let installed = dir.join("node_modules/@pulumi").join(&package.name);
    files::copy_dir(&package.sdk_dir(workspace, Language::Nodejs), &installed)?;

    let mut compile = workspace.environment.node_command(typescript::TSC_PATH)?;
    process::capture(compile.args(["--pretty", "false", "-p", "."]).current_dir(&installed))?.into_stdout()?;

    // The compiled SDK reads this file from its own directory. Normally an npm install script copies it.
    std::fs::copy(installed.join("package.json"), installed.join("bin/package.json"))
        .map(drop)
        .context("failed to copy a package.json")
}

/// Writes the metadata that pip would install. SDKs read their version from it.
fn install_for_python(workspace: &Workspace<'_>, package: &Package) -> Result<()> {
    let sdk = package.sdk_dir(workspace, Language::Python);
    let project = std::fs::read_to_string(sdk.join("pyproject.toml")).context("the Python SDK has no project file")?;
    let project: toml::Table = project.parse().context("invalid project file in the Python SDK")?;

    let setting = |key: &str| {
        project["project"][key].as_str().map(str::to_owned).context("the project file is missing a required field")
    };
    let name = setting("name")?;
    let version = setting("version")?;

    let metadata = sdk.join(format!("{name}-{version}.dist-info"));
    std::fs::create_dir_all(&metadata).context("failed to install an SDK")?;
    let text = format!("Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n");
    std::fs::write(metadata.join("METADATA"), text).context("failed to install an SDK")
}

/// The programs that have an expected output.
fn program_names(dir: &Path) -> Result<Vec<String>> {
    let files = files::sorted_entries(dir)?;
    let programs = files.iter().filter_map(|file| file.file_name()?.to_str()?.strip_suffix(".expected.txt"));
    Ok(programs.map(str::to_owned).collect())
}

fn run_program(workspace: &Workspace<'_>, name: &str, language: Language, options: &Options) -> Result<()> {
    let sandbox = workspace.path("run").join(format!("{name}-{}", language.name()));
    files::copy_dir(&workspace.project.path("tests/scripts"), &sandbox)?;
    std::fs::create_dir_all(sandbox.join("state")).context("failed to create a backend")?;

    let programs = workspace.path("programs");
    let mut run = program_command(workspace, name, language)?;
    run.env("PULUMI_BACKEND_URL", format!("file://{}", sandbox.join("state").display()));
    run.current_dir(&sandbox).stderr(Stdio::piped());

    let output = process::capture(&mut run)?;
    let printed = output.stdout.clone();
    let expected_file = workspace.project.path(PROGRAMS_DIR).join(format!("{name}.expected.txt"));
    let expected = std::fs::read_to_string(&expected_file).context("failed to read the expected output")?;
    if !output.status.success() {
        bail!("{}", output.format_report());
    }

    if options.update && language == Language::Nodejs {
        return std::fs::write(&expected_file, printed).context("failed to write the expected output");
    }

    ensure!(
        printed == expected,
        "the output of {name} in {} differs from {}:\n{printed}\n{}",
        language.name(),
        expected_file.display(),
        programs.display()
    );
    Ok(())
}

fn program_command(workspace: &Workspace<'_>, name: &str, language: Language) -> Result<Command> {
    let file = |extension| workspace.path("programs").join(format!("{name}.{extension}"));
    if language == Language::Nodejs {
        let mut run = workspace.command(&process::find_on_path("node").context("node is not on PATH")?)?;
        run.arg(file("js"));
        return Ok(run);
    }

    let sdks =
        std::env::join_paths(python_path(workspace)).context("a directory name contains the path list separator")?;
    let mut run = workspace.command(&workspace.environment.python())?;
    // Avoid leaving bytecode files in the SDK.
    run.arg("-B").arg(file("py")).env("PYTHONPATH", sdks);
    Ok(run)
}

/// Where Python finds the SDKs.
fn python_path(workspace: &Workspace<'_>) -> Vec<PathBuf> {
    let used = USED_PACKAGES.into_iter().chain([next_version::SDK_NAME]);
    used.map(|package| workspace.path("sdks").join(package).join(Language::Python.name())).collect()
}
