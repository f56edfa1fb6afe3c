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
pub(super) fn compile_typescript(workshop: &Workspace<'_>, folder: &Path) -> Result<()> {
    run_tsc(workshop, folder)?.into_stdout().map(drop)
}

/// Also checks that the marked lines are rejected.
pub(super) fn check_typescript(workshop: &Workspace<'_>, folder: &Path) -> Result<()> {
    compile_typescript(workshop, folder)?;
    // Compile again without the markers, which suppress the errors.
    let unmarked = folder.join("unmarked");
    std::fs::create_dir_all(&unmarked).context("failed to create a folder")?;
    let mut refusals = Vec::new();
    for file in files_with_extension(folder, "ts")? {
        let name = file_name(&file);
        let text = std::fs::read_to_string(&file).context("failed to read a program")?;
        let marks = text
            .lines()
            .enumerate()
            .filter_map(|(index, line)| Some((index, line.trim_start().strip_prefix(TYPESCRIPT_MARKER)?)));
        refusals.extend(marks.map(|(index, name_of)| ExpectedError {
            file: name.clone(),
            line: index + 2,
            name: name_of.to_owned(),
        }));
        std::fs::write(unmarked.join(&name), text.replace(TYPESCRIPT_MARKER, "// "))
            .context("failed to write a program")?;
    }
    let ended = run_tsc(workshop, &unmarked)?;
    let messages = parse_tsc_errors(&unmarked, &ended.stdout);
    refusals
        .iter()
        .try_for_each(|refusal| refusal.ensure_reported(&messages, &format!("{}:{}", refusal.file, refusal.line)))
}

/// Parses errors such as `values.ts(17,3): error TS2322: …` with their indented continuation lines. Adds the source text,
/// because an error about a value does not name its property.
fn parse_tsc_errors(folder: &Path, printed: &str) -> Vec<(String, String)> {
    let mut messages: Vec<(String, String)> = Vec::new();
    for line in printed.lines() {
        match (line.starts_with(' '), messages.last_mut()) {
            (true, Some((_, message))) => message.push_str(line),
            _ => {
                let place = line.split(')').next().unwrap_or_default();
                let (file, position) = place.split_once('(').unwrap_or_default();
                let (row, column) = position.split_once(',').unwrap_or_default();
                let text = std::fs::read_to_string(folder.join(file)).unwrap_or_default();
                let number = |text: &str| text.parse::<usize>().unwrap_or(1) - 1;
                let from_there = text.lines().nth(number(row)).and_then(|text| text.get(number(column)..));
                messages.push((format!("{file}:{row}"), format!("{line} ({})", from_there.unwrap_or_default())));
            }
        }
    }
    messages
}

fn run_tsc(workshop: &Workspace<'_>, folder: &Path) -> Result<process::CommandOutput> {
    let project = json!({"compilerOptions": {
        "strict": true, "target": "es2022", "module": "commonjs", "moduleResolution": "node", "esModuleInterop": false,
        "skipLibCheck": true, "types": ["node"],
    }, "include": ["*.ts"]});
    std::fs::write(folder.join("tsconfig.json"), project.to_string())
        .context("failed to write the TypeScript configuration")?;
    let mut compile = workshop.environment.node_command(typescript::TSC_PATH)?;
    process::capture(compile.args(["--pretty", "false", "-p", "."]).current_dir(folder))
}

/// Type-checks all Python files in the directory against the SDKs in `sdks`.
pub(super) fn type_check_python(workshop: &Workspace<'_>, folder: &Path, sdks: &[PathBuf]) -> Result<()> {
    let configuration = json!({"include": ["*.py"], "extraPaths": sdks, "reportUnnecessaryTypeIgnoreComment": "error"});
    let errors = python::run_pyright(workshop, folder, &configuration)?;
    let errors: Vec<String> = errors.into_iter().map(|(_, error)| error).collect();
    ensure!(errors.is_empty(), "the Python programs have type errors:\n{}", errors.join("\n"));
    Ok(())
}

/// Also checks that the marked lines are rejected.
pub(super) fn check_python(workshop: &Workspace<'_>, folder: &Path, sdks: &[PathBuf]) -> Result<()> {
    type_check_python(workshop, folder, sdks)?;
    let unmarked = folder.join("unmarked");
    std::fs::create_dir_all(&unmarked).context("failed to create a folder")?;
    let mut refusals = Vec::new();
    for file in files_with_extension(folder, "py")? {
        let name = file_name(&file);
        let text = std::fs::read_to_string(&file).context("failed to read a program")?;
        for (index, line) in text.lines().enumerate() {
            let Some((_, rest)) = line.split_once(PYTHON_MARKER) else { continue };
            let (_, name_of) = rest
                .split_once("] ")
                .with_context(|| format!("{name}:{}: the marker does not name the expected error", index + 1))?;
            refusals.push(ExpectedError { file: name.clone(), line: index + 1, name: name_of.to_owned() });
        }
        std::fs::write(unmarked.join(&name), text.replace(PYTHON_MARKER, "# ["))
            .context("failed to write a program")?;
    }
    let found = python::run_pyright(workshop, &unmarked, &json!({"include": ["*.py"], "extraPaths": sdks}))?;
    // `values.py:12: …`
    let place = |error: &str| error.splitn(3, ':').take(2).collect::<Vec<_>>().join(":");
    let messages: Vec<_> = found.into_iter().map(|(_, error)| (place(&error), error)).collect();
    refusals
        .iter()
        .try_for_each(|refusal| refusal.ensure_reported(&messages, &format!("{}:{}", refusal.file, refusal.line)))
}

impl ExpectedError {
    /// Checks that an error at the marked line contains the name.
    fn ensure_reported(&self, messages: &[(String, String)], place: &str) -> Result<()> {
        let mut there = messages.iter().filter(|(at, _)| at == place).map(|(_, message)| message.as_str());
        let said: Vec<&str> = there.by_ref().collect();
        ensure!(!said.is_empty(), "{}:{}: expected an error", self.file, self.line);
        let is_named = said.iter().any(|message| message.contains(&self.name));
        ensure!(is_named, "{}:{}: expected `{}` in the error: {}", self.file, self.line, self.name, said.join("\n"));
        Ok(())
    }
}

/// Checks each Go directory against the SDK of the same name, in a separate module below `modules`.
pub(super) fn check_go(workshop: &Workspace<'_>, modules: &Path) -> Result<()> {
    for programs in files::sorted_entries(&workshop.project.path(PROGRAMS_DIR).join("go"))? {
        check_go_package(workshop, &programs, &modules.join(file_name(&programs)))?;
    }
    Ok(())
}

fn check_go_package(workshop: &Workspace<'_>, programs: &Path, module: &Path) -> Result<()> {
    let package = file_name(programs);
    files::copy_dir(&workshop.path("sdks").join(&package).join("go"), module)?;
    golang::pin_dependencies(workshop, module)?;
    let import = format!("{}/{}", golang::read_module_path(module)?, find_go_package_dir(module)?.display());
    let folder = module.join("types");
    files::copy_dir(programs, &folder)?;
    for file in files::sorted_entries(&folder)? {
        let text = std::fs::read_to_string(&file).context("failed to read a program")?;
        let text = text.replace(&format!("denobridge.test/{package}"), import.trim_end_matches('/'));
        std::fs::write(&file, text).context("failed to write a program")?;
    }
    run_go_vet(workshop, module, None)?.into_stdout()?;
    for file in files::sorted_entries(&folder)? {
        let text = std::fs::read_to_string(&file).context("failed to read a program")?;
        let Some(name) = text.lines().find_map(|line| line.strip_prefix(GO_MARKER)) else { continue };
        let tag = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let ended = run_go_vet(workshop, module, Some(&tag))?;
        ensure!(!ended.status.success(), "{} compiled, but an error was expected", file.display());
        let said = with_source_line(&ended.stderr, &file, &text);
        ensure!(said.contains(name), "the error for {} does not mention `{name}`: {said}", file.display());
    }
    Ok(())
}

/// Adds the source line to an error, because an error about a value does not name its property.
fn with_source_line(said: &str, file: &Path, text: &str) -> String {
    let place = format!("{}:", file_name(file));
    let row = said.split_once(&place).and_then(|(_, after)| after.split(':').next()?.parse::<usize>().ok());
    let line = row.and_then(|row| text.lines().nth(row.checked_sub(1)?));
    format!("{said} ({})", line.unwrap_or_default().trim())
}

fn run_go_vet(workshop: &Workspace<'_>, module: &Path, tag: Option<&str>) -> Result<process::CommandOutput> {
    let mut vet = workshop.command(&process::find_on_path("go").context("go is not on PATH")?)?;
    vet.arg("vet").args(tag.map(|tag| format!("-tags={tag}"))).arg("./types/...").stderr(Stdio::piped());
    process::capture(vet.current_dir(module))
}

/// The folder of the package inside its module.
fn find_go_package_dir(module: &Path) -> Result<PathBuf> {
    let mut open = vec![module.to_path_buf()];
    while let Some(folder) = open.pop() {
        for path in files::sorted_entries(&folder)? {
            if path.is_dir() {
                open.push(path);
            } else if path.file_name().is_some_and(|name| name == "provider.go") {
                return Ok(folder.strip_prefix(module).unwrap_or(&folder).to_path_buf());
            }
        }
    }
    bail!("the Go SDK in {} has no provider", module.display())
}

fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

fn files_with_extension(folder: &Path, extension: &str) -> Result<Vec<PathBuf>> {
    let mut paths = files::sorted_entries(folder)?;
    paths.retain(|path| path.extension().is_some_and(|found| found == extension));
    Ok(paths)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn go_error_includes_source_line() {
        let text = "package types\n\tDays: pulumi.String(\"soon\"),\n";
        let said = with_source_line("vet: types/days.go:2:9: cannot use it", Path::new("/x/days.go"), text);
        assert_eq!(said, "vet: types/days.go:2:9: cannot use it (Days: pulumi.String(\"soon\"),)");
        assert_eq!(with_source_line("no place", Path::new("days.go"), text), "no place ()");
    }
}
