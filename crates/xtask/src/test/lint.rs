//! Runs Ruff, mypy, ShellCheck and `go vet` on every Python, shell and Go file that is not listed in `.lintignore`,
//! actionlint on the workflows, and cargo-deny on the dependencies.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

use crate::project::Project;
use crate::tools::{Tool, ToolPaths, go_flags};
use crate::{files, process};

const IGNORE_FILE: &str = ".lintignore";
const LINTED_SUFFIXES: [&str; 3] = [".py", ".sh", ".go"];

/// Runs the linters and the type checker.
pub(super) fn check(project: &Project, tools: &ToolPaths) -> Result<()> {
    let run = |program: &Path, arguments: &[&str], files: &[PathBuf]| {
        process::run(Command::new(program).current_dir(project.root()).args(arguments).args(files))
    };

    let linted = linted_files(project)?;
    let [python, shell, go] = LINTED_SUFFIXES.map(|suffix| {
        linted.iter().filter(|file| file.to_string_lossy().ends_with(suffix)).cloned().collect::<Vec<_>>()
    });

    let interpreter = tools.get(Tool::Python)?;
    run(interpreter, &["-m", "ruff", "format", "--check"], &python)?;
    run(interpreter, &["-m", "ruff", "check"], &python)?;
    for sources in group_by_dir(&python).values() {
        run(interpreter, &["-m", "mypy"], sources)?;
    }

    let shellcheck = tools.get(Tool::CondaEnvironment)?.join("shellcheck");
    run(&shellcheck, &[], &shell)?;

    let workflows = files::find(&project.path(".github/workflows"), &|name| name.ends_with(".yml"))?;
    run(tools.get(Tool::Actionlint)?, &["-shellcheck", &shellcheck.to_string_lossy()], &workflows)?;

    go_vet(&go)?;
    println!("{} Python, {} shell and {} Go files pass the linters", python.len(), shell.len(), go.len());
    Ok(())
}

/// Checks the dependencies against `.cargo/deny.toml`. Advisories are left out, because their database needs the network.
pub(super) fn check_dependencies(project: &Project, tools: &ToolPaths) -> Result<()> {
    let mut deny = Command::new(tools.get(Tool::CargoDeny)?);
    deny.current_dir(project.root()).args(["--locked", "--workspace", "check", "licenses", "bans", "sources"]);

    process::run(&mut deny)
}

/// Checks the packages that contain `files`, with their tests. `go vet` cannot check part of a package.
fn go_vet(files: &[PathBuf]) -> Result<()> {
    for package in files.iter().filter_map(|file| file.parent()).collect::<BTreeSet<_>>() {
        // With the flags of the tool's build, Go reuses the compiled dependencies.
        let mut vet = Command::new("go");
        vet.arg("vet").args(go_flags(package)).arg(".").current_dir(package).env("CGO_ENABLED", "0");

        process::capture(&mut vet)?.into_stdout().with_context(|| format!("failed to vet {}", package.display()))?;
    }
    Ok(())
}

fn linted_files(project: &Project) -> Result<BTreeSet<PathBuf>> {
    let all = files::find(project.root(), &|name| LINTED_SUFFIXES.iter().any(|suffix| name.ends_with(suffix)))?;
    let mut linted = BTreeSet::from_iter(all);

    let ignored =
        std::fs::read_to_string(project.path(IGNORE_FILE)).with_context(|| format!("cannot read {IGNORE_FILE}"))?;
    for line in ignored.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        ensure!(
            linted.remove(&project.path(line)),
            "{IGNORE_FILE} lists {line}, which does not exist: remove the line"
        );
    }
    Ok(linted)
}

/// Groups non-test files by directory, because a single mypy run rejects two modules with the same name.
fn group_by_dir(files: &[PathBuf]) -> BTreeMap<Option<&Path>, Vec<PathBuf>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for file in files {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        if !name.starts_with("test_") && name != "conftest.py" {
            groups.entry(file.parent()).or_default().push(file.clone());
        }
    }
    groups
}

#[cfg(test)]
mod tests {
    use denobridge_test_macros::needs;

    use super::*;

    #[needs(go)]
    #[test]
    fn go_vet_checks_test_files() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("go.mod"), "module example\n").unwrap();
        let vet = |body: &str| {
            let file = dir.path().join("new_test.go");
            std::fs::write(&file, format!("package example\nfunc f(x int) {{ {body} }}\n")).unwrap();
            go_vet(&[file]).map_err(|error| format!("{error:#}"))
        };
        assert_eq!(vet("x++"), Ok(()));
        assert!(vet("x = x").unwrap_err().contains("self-assignment"));
    }

    #[test]
    fn lints_unlisted_files_and_rejects_stale_entries() {
        let dir = tempfile::tempdir().unwrap();
        let project = Project::with_root(dir.path());
        for name in ["old.py", "new.py", "new.sh", "new.go", "notes.txt"] {
            std::fs::write(project.path(name), "").unwrap();
        }
        std::fs::write(project.path(IGNORE_FILE), "# comment\nold.py\n").unwrap();
        assert_eq!(
            linted_files(&project).unwrap(),
            ["new.go", "new.py", "new.sh"].map(|name| project.path(name)).into()
        );

        std::fs::remove_file(project.path("old.py")).unwrap();
        assert!(linted_files(&project).unwrap_err().to_string().contains("lists old.py"));
    }
}
