//! Checks that each language enforces the types in a schema. The programs in `tests/languages/types/` are valid except for
//! marked lines, which must fail with an error that contains the marked name.
//!
//! | language | mark | the message is about |
//! |---|---|---|
//! | TypeScript | `// @ts-expect-error the name` on a line of its own | the next line |
//! | Python | `# pyright: ignore[rule] the name` behind the code | its line |
//! | Go | `// Refused: the name` in a file with a build tag of the file's name | the file |

use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context, Result, bail, ensure};
use serde_json::json;

use super::checks::{golang, python, typescript};
use super::{Workspace, files};
use crate::process;

/// The directory of the programs. Go programs are in subdirectories named after their packages.
pub(super) const PROGRAMS_DIR: &str = "tests/languages/types";

const TYPESCRIPT_MARKER: &str = "// @ts-expect-error ";
const PYTHON_MARKER: &str = "# pyright: ignore[";
const GO_MARKER: &str = "// Refused: ";

/// An expected error: its file, line and name.
struct ExpectedError {
    file: String,
    line: usize,
    name: String,
}

/// Compiles all TypeScript files in the directory.
pub(super) fn compile_typescript(workspace: &Workspace<'_>, dir: &Path) -> Result<()> {
    run_tsc(workspace, dir)?.into_stdout().map(drop)
}

/// Compiles the TypeScript programs, and checks that the marked lines are rejected.
pub(super) fn check_typescript(workspace: &Workspace<'_>, dir: &Path) -> Result<()> {
    compile_typescript(workspace, dir)?;

    // Compile again without the markers, which suppress the errors.
    let unmarked = dir.join("unmarked");
    std::fs::create_dir_all(&unmarked).context("failed to create a folder")?;

    let mut expected_errors = Vec::new();
    for file in files_with_extension(dir, "ts")? {
        let name = file_name(&file);
        let text = std::fs::read_to_string(&file).context("failed to read a program")?;
        for (line_number, line) in (1..).zip(text.lines()) {
            // A marker applies to the line below it.
            if let Some(expected_name) = line.trim_start().strip_prefix(TYPESCRIPT_MARKER) {
                expected_errors.push(ExpectedError {
                    file: name.clone(),
                    line: line_number + 1,
                    name: expected_name.to_owned(),
                });
            }
        }

        std::fs::write(unmarked.join(&name), text.replace(TYPESCRIPT_MARKER, "// "))
            .context("failed to write a program")?;
    }

    let output = run_tsc(workspace, &unmarked)?;
    let messages = parse_tsc_errors(&unmarked, &output.stdout);
    for error in &expected_errors {
        error.ensure_reported(&messages, &format!("{}:{}", error.file, error.line))?;
    }
    Ok(())
}

/// Parses errors such as `values.ts(17,3): error TS2322: …` with their indented continuation lines. Adds the source text,
/// because an error about a value does not name its property.
fn parse_tsc_errors(dir: &Path, printed: &str) -> Vec<(String, String)> {
    let mut messages: Vec<(String, String)> = Vec::new();
    for line in printed.lines() {
        if line.starts_with(' ')
            && let Some((_, message)) = messages.last_mut()
        {
            message.push_str(line);
            continue;
        }

        let location = line.split(')').next().unwrap_or_default();
        let (file, position) = location.split_once('(').unwrap_or_default();
        let (row, column) = position.split_once(',').unwrap_or_default();

        let source = std::fs::read_to_string(dir.join(file)).unwrap_or_default();
        let zero_based = |number: &str| number.parse::<usize>().unwrap_or(1) - 1;
        let snippet = source
            .lines()
            .nth(zero_based(row))
            .and_then(|source_line| source_line.get(zero_based(column)..))
            .unwrap_or_default();
        messages.push((format!("{file}:{row}"), format!("{line} ({snippet})")));
    }
    messages
}

fn run_tsc(workspace: &Workspace<'_>, dir: &Path) -> Result<process::CommandOutput> {
    let project = json!({"compilerOptions": {
        "strict": true, "target": "es2022", "module": "commonjs", "moduleResolution": "node", "esModuleInterop": false,
        "skipLibCheck": true, "types": ["node"],
    }, "include": ["*.ts"]});
    std::fs::write(dir.join("tsconfig.json"), project.to_string())
        .context("failed to write the TypeScript configuration")?;

    let mut compile = workspace.environment.node_command(typescript::TSC_PATH)?;
    process::capture(compile.args(["--pretty", "false", "-p", "."]).current_dir(dir))
}

/// Type-checks all Python files in the directory against the SDKs in `sdks`.
pub(super) fn type_check_python(workspace: &Workspace<'_>, dir: &Path, sdks: &[PathBuf]) -> Result<()> {
    let configuration = json!({"include": ["*.py"], "extraPaths": sdks, "reportUnnecessaryTypeIgnoreComment": "error"});
    let errors = python::run_pyright(workspace, dir, &configuration)?;
    let errors: Vec<String> = errors.into_iter().map(|(_, error)| error).collect();
    ensure!(errors.is_empty(), "the Python programs have type errors:\n{}", errors.join("\n"));
    Ok(())
}

/// Type-checks the Python programs, and checks that the marked lines are rejected.
pub(super) fn check_python(workspace: &Workspace<'_>, dir: &Path, sdks: &[PathBuf]) -> Result<()> {
    type_check_python(workspace, dir, sdks)?;

    let unmarked = dir.join("unmarked");
    std::fs::create_dir_all(&unmarked).context("failed to create a folder")?;

    let mut expected_errors = Vec::new();
    for file in files_with_extension(dir, "py")? {
        let name = file_name(&file);
        let text = std::fs::read_to_string(&file).context("failed to read a program")?;
        for (index, line) in text.lines().enumerate() {
            let Some((_, rest)) = line.split_once(PYTHON_MARKER) else { continue };
            let (_, expected_name) = rest
                .split_once("] ")
                .with_context(|| format!("{name}:{}: the marker does not name the expected error", index + 1))?;
            expected_errors.push(ExpectedError { file: name.clone(), line: index + 1, name: expected_name.to_owned() });
        }

        std::fs::write(unmarked.join(&name), text.replace(PYTHON_MARKER, "# ["))
            .context("failed to write a program")?;
    }

    let configuration = json!({"include": ["*.py"], "extraPaths": sdks});
    let mut messages = Vec::new();
    for (_, error) in python::run_pyright(workspace, &unmarked, &configuration)? {
        // Each error starts with its location, as in `values.py:12: …`.
        let location = error.split(':').take(2).collect::<Vec<_>>().join(":");
        messages.push((location, error));
    }

    for error in &expected_errors {
        error.ensure_reported(&messages, &format!("{}:{}", error.file, error.line))?;
    }
    Ok(())
}

impl ExpectedError {
    /// Checks that an error at the marked line contains the name.
    fn ensure_reported(&self, messages: &[(String, String)], location: &str) -> Result<()> {
        let lines: Vec<&str> = messages
            .iter()
            .filter(|(error_location, _)| error_location == location)
            .map(|(_, message)| message.as_str())
            .collect();
        ensure!(!lines.is_empty(), "{}:{}: expected an error", self.file, self.line);

        let is_named = lines.iter().any(|message| message.contains(&self.name));
        ensure!(is_named, "{}:{}: expected `{}` in the error: {}", self.file, self.line, self.name, lines.join("\n"));
        Ok(())
    }
}

/// Checks each Go directory against the SDK of the same name, in a separate module below `modules`.
pub(super) fn check_go(workspace: &Workspace<'_>, modules: &Path) -> Result<()> {
    for programs in files::sorted_entries(&workspace.project.path(PROGRAMS_DIR).join("go"))? {
        check_go_package(workspace, &programs, &modules.join(file_name(&programs)))?;
    }
    Ok(())
}

fn check_go_package(workspace: &Workspace<'_>, programs: &Path, module: &Path) -> Result<()> {
    let package = file_name(programs);
    files::copy_dir(&workspace.path("sdks").join(&package).join("go"), module)?;
    golang::pin_dependencies(workspace, module)?;

    let import = format!("{}/{}", golang::read_module_path(module)?, find_go_package_dir(module)?.display());
    let dir = module.join("types");
    files::copy_dir(programs, &dir)?;
    for file in files::sorted_entries(&dir)? {
        let text = std::fs::read_to_string(&file).context("failed to read a program")?;
        let text = text.replace(&format!("denobridge.test/{package}"), import.trim_end_matches('/'));
        std::fs::write(&file, text).context("failed to write a program")?;
    }

    run_go_vet(workspace, module, None)?.into_stdout()?;

    for file in files::sorted_entries(&dir)? {
        let text = std::fs::read_to_string(&file).context("failed to read a program")?;
        let Some(name) = text.lines().find_map(|line| line.strip_prefix(GO_MARKER)) else { continue };

        let tag = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let output = run_go_vet(workspace, module, Some(&tag))?;
        ensure!(!output.status.success(), "{} compiled, but an error was expected", file.display());

        let message = with_source_line(&output.stderr, &file, &text);
        ensure!(message.contains(name), "the error for {} does not mention `{name}`: {message}", file.display());
    }
    Ok(())
}

/// Adds the source line to an error, because an error about a value does not name its property.
fn with_source_line(message: &str, file: &Path, text: &str) -> String {
    let location = format!("{}:", file_name(file));
    let row = message.split_once(&location).and_then(|(_, after)| after.split(':').next()?.parse::<usize>().ok());
    let line = row.and_then(|row| text.lines().nth(row.checked_sub(1)?));
    format!("{message} ({})", line.unwrap_or_default().trim())
}

fn run_go_vet(workspace: &Workspace<'_>, module: &Path, tag: Option<&str>) -> Result<process::CommandOutput> {
    let mut vet = workspace.command(&process::find_on_path("go").context("go is not on PATH")?)?;
    vet.arg("vet");
    if let Some(tag) = tag {
        vet.arg(format!("-tags={tag}"));
    }
    vet.arg("./types/...").stderr(Stdio::piped());

    process::capture(vet.current_dir(module))
}

/// The folder of the package inside its module.
fn find_go_package_dir(module: &Path) -> Result<PathBuf> {
    let mut pending = vec![module.to_path_buf()];
    while let Some(dir) = pending.pop() {
        for path in files::sorted_entries(&dir)? {
            if path.is_dir() {
                pending.push(path);
            } else if path.file_name().is_some_and(|name| name == "provider.go") {
                return Ok(dir.strip_prefix(module).unwrap_or(&dir).to_path_buf());
            }
        }
    }
    bail!("the Go SDK in {} has no provider", module.display())
}

fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

fn files_with_extension(dir: &Path, extension: &str) -> Result<Vec<PathBuf>> {
    let mut paths = files::sorted_entries(dir)?;
    paths.retain(|path| path.extension().is_some_and(|found| found == extension));
    Ok(paths)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn go_error_includes_source_line() {
        let text = "package types\n\tDays: pulumi.String(\"soon\"),\n";
        let message = with_source_line("vet: types/days.go:2:9: cannot use it", Path::new("/x/days.go"), text);
        assert_eq!(message, "vet: types/days.go:2:9: cannot use it (Days: pulumi.String(\"soon\"),)");
        assert_eq!(with_source_line("no place", Path::new("days.go"), text), "no place ()");
    }
}
