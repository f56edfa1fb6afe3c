//! Finds the tests that can rewrite a generated file by reading their source, so that there is no list to maintain.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use crate::files;
use crate::project::Project;
use crate::test::END_TO_END;

/// The directory of the pytest suites. Those in `tests/released` are never searched, because their fixtures are frozen.
pub(super) const REAL_TESTS_DIR: &str = "tests/real";

/// The code by which a function updates a file on request. The framework's `keep_current` reads `UPDATE_DOCS` itself.
const UPDATE_MARKERS: [&str; 3] = ["\"UPDATE_DOCS\"", "\"UPDATE_EXPECT\"", "keep_current("];

/// The end of the name of each of insta's assertion macros.
const SNAPSHOT_MACRO: &str = "_snapshot!(";

/// A test that compares a file with its generated content, and rewrites the file on request.
#[derive(Debug)]
pub(super) struct Generator {
    /// The source file, relative to the project.
    pub file: PathBuf,
    pub function: String,
    pub runner: Runner,
}

/// The program that runs a generator.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Runner {
    /// A Rust test executable of the crate in `crate_dir`. Unit tests have no `target`.
    Cargo {
        crate_dir: PathBuf,
        target: Option<String>,
    },
    Pytest,
}

impl Generator {
    /// Returns the text that filters match, such as `src/cli/reference.rs::cli_reference_is_up_to_date`.
    pub(super) fn name(&self) -> String {
        format!("{}::{}", self.file.display(), self.function)
    }
}

/// Returns every generator except the end-to-end cases.
pub(super) fn find_all(project: &Project) -> Result<Vec<Generator>> {
    let mut paths = files::find(project.root(), &|name| name.ends_with(".rs"))?;
    paths.extend(files::find(&project.path(REAL_TESTS_DIR), &|name| name.ends_with(".py"))?);

    // The tests of this module quote the markers.
    paths.retain(|path| !path.starts_with(project.path("crates/xtask")));

    let mut generators = Vec::new();
    for path in paths {
        let source = fs::read_to_string(&path).with_context(|| format!("failed to read {}", path.display()))?;
        let file = path.strip_prefix(project.root())?;

        for function in generating_tests(&source) {
            let runner = runner_of(&path)?;
            if matches!(&runner, Runner::Cargo { target: Some(target), .. } if target == END_TO_END) {
                continue;
            }

            generators.push(Generator { file: file.to_owned(), function: function.to_owned(), runner });
        }
    }

    Ok(generators)
}

fn runner_of(path: &Path) -> Result<Runner> {
    if path.extension().is_some_and(|extension| extension == "py") {
        return Ok(Runner::Pytest);
    }

    let crate_dir = path.ancestors().find(|dir| dir.join("Cargo.toml").is_file());
    let crate_dir = crate_dir.with_context(|| format!("{} belongs to no crate", path.display()))?;

    // Cargo names a test executable after its file or directory in `tests`.
    let entry = path.strip_prefix(crate_dir.join("tests")).ok().and_then(|rest| rest.iter().next());
    let target = entry.map(|name| name.to_string_lossy().trim_end_matches(".rs").to_owned());

    Ok(Runner::Cargo { crate_dir: crate_dir.to_owned(), target })
}

/// A Rust or Python function, with the code up to the next one.
struct Function<'source> {
    name: &'source str,
    is_test: bool,
    code: String,
}

impl Function<'_> {
    fn updates_file(&self) -> bool {
        // An inline snapshot is a string after `@`, which insta cannot rewrite during a test.
        let is_inline = |arguments: &str| arguments.contains("@\"") || arguments.contains("@r");
        let has_snapshot_file = self.code.split(SNAPSHOT_MACRO).skip(1).any(|arguments| !is_inline(arguments));

        has_snapshot_file || UPDATE_MARKERS.iter().any(|marker| self.code.contains(marker))
    }
}

/// Returns the tests in `source` that update a file. If a helper updates one, any test in `source` may call that helper.
fn generating_tests(source: &str) -> Vec<&str> {
    let functions = parse_functions(source);
    let has_updating_helper = functions.iter().any(|function| !function.is_test && function.updates_file());

    functions
        .iter()
        .filter(|function| function.is_test && (has_updating_helper || function.updates_file()))
        .map(|function| function.name)
        .collect()
}

fn parse_functions(source: &str) -> Vec<Function<'_>> {
    let mut functions: Vec<Function<'_>> = Vec::new();
    let mut has_test_attribute = false;

    for line in source.lines().map(str::trim).filter(|line| !line.starts_with("//")) {
        if line == "#[test]" || line.starts_with("#[tokio::test") {
            has_test_attribute = true;
        } else if let Some(name) = declared_name(line) {
            let is_test = has_test_attribute || line.starts_with("def test_");
            functions.push(Function { name, is_test, code: String::new() });
            has_test_attribute = false;
        } else if let Some(function) = functions.last_mut() {
            function.code.push_str(line);
        }
    }

    functions
}

/// Returns the name of the function that `line` declares.
fn declared_name(line: &str) -> Option<&str> {
    let mut words = line.split_whitespace().skip_while(|word| word.starts_with("pub") || *word == "async");
    if !matches!(words.next()?, "fn" | "def") {
        return None;
    }

    words.next()?.split(['(', '<']).next()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selects_tests_that_write_files() {
        let source = r#"
            #[test]
            fn writes_page() {
                if env::var_os("UPDATE_DOCS").is_some() {}
            }

            #[tokio::test]
            async fn has_snapshot_file() {
                insta::assert_snapshot!(page);
                insta::assert_snapshot!(title, @"Notes");
            }

            /// Ignores "UPDATE_DOCS".
            #[test]
            fn has_inline_snapshot() {
                insta::assert_snapshot!(title, @"Notes");
            }
        "#;

        assert_eq!(generating_tests(source), ["writes_page", "has_snapshot_file"]);
    }

    #[test]
    fn helper_selects_its_whole_file() {
        let source = r#"
            def compare(page):
                if os.environ.get("UPDATE_DOCS"): ...

            def test_page():
                compare(page)
        "#;

        assert_eq!(generating_tests(source), ["test_page"]);
    }

    #[test]
    fn finds_each_kind_of_generator() {
        let project = Project::locate();
        let generators = find_all(&project).unwrap();

        let runner =
            |file: &str| generators.iter().find(|generator| generator.file == Path::new(file)).map(|it| &it.runner);
        let cargo = |dir: &str, target: Option<&str>| Runner::Cargo {
            crate_dir: project.path(dir),
            target: target.map(str::to_owned),
        };

        assert_eq!(runner("crates/script-provider/src/contracts/mod.rs"), Some(&cargo("crates/script-provider", None)));
        assert_eq!(
            runner("crates/framework/tests/documentation.rs"),
            Some(&cargo("crates/framework", Some("documentation")))
        );
        assert_eq!(runner("tests/bridge/bridged_registry.rs"), Some(&cargo("", Some("bridge"))));
        assert_eq!(runner("tests/real/scripts/test_write_only.py"), Some(&Runner::Pytest));
    }

    #[test]
    fn every_snapshot_has_a_generator() {
        let project = Project::locate();
        let generators = find_all(&project).unwrap();

        for snapshot in files::find(project.root(), &|name| name.ends_with(".snap")).unwrap() {
            let text = fs::read_to_string(&snapshot).unwrap();
            let source = text.lines().find_map(|line| line.strip_prefix("source: ")).unwrap();

            assert!(generators.iter().any(|generator| generator.file == Path::new(source)), "{}", snapshot.display());
        }
    }

    #[test]
    fn never_selects_released_fixtures() {
        let root = tempfile::tempdir().unwrap();
        let project = Project::with_root(root.path());

        for dir in [REAL_TESTS_DIR, "tests/released"] {
            fs::create_dir_all(project.path(dir)).unwrap();
            fs::write(project.path(dir).join("test_a.py"), "def test_a():\n    environ[\"UPDATE_DOCS\"]\n").unwrap();
        }

        let names: Vec<String> = find_all(&project).unwrap().iter().map(Generator::name).collect();

        assert_eq!(names, ["tests/real/test_a.py::test_a"]);
    }
}
