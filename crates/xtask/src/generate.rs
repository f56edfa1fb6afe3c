//! `cargo xtask generate`: rewrites generated files, by running the tests that check them with the update variables set.

mod discovery;

use std::collections::BTreeSet;
use std::process::Command;

use anyhow::{Result, ensure};
use clap::Args;

use self::discovery::{Generator, REAL_TESTS_DIR, Runner};
use crate::project::Project;
use crate::suite::{Test, TestBinary, TestSuite};
use crate::test::{self, END_TO_END, REENCODED_SUFFIX, Tier};
use crate::tools::{self, Tool};
use crate::{differential, process};

/// The variables that make a test rewrite its file.
const UPDATE_ENV_VARS: [(&str, &str); 3] = [("UPDATE_DOCS", "1"), ("UPDATE_EXPECT", "1"), ("INSTA_UPDATE", "always")];

/// The only generator that is not a test: a Go program that records the results of go-cty.
const CTY_VECTORS_DIR: &str = "crates/core/tests/go-cty-vectors";

/// Command-line options.
#[derive(Args)]
pub(crate) struct Options {
    /// Rewrite the expected output of end-to-end cases instead. Without a filter, this runs every case, which is slow.
    #[arg(long)]
    cases: bool,
    /// Print the names of the selected generators without running them.
    #[arg(long, conflicts_with = "cases")]
    list: bool,
    /// Run only the generators or cases whose names contain one of these strings.
    filters: Vec<String>,
}

impl Options {
    fn selects(&self, name: &str) -> bool {
        self.filters.is_empty() || self.filters.iter().any(|filter| name.contains(filter))
    }
}

/// Rewrites the selected files.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    if options.cases {
        return update_cases(project, options);
    }

    let mut generators = discovery::find_all(project)?;
    generators.retain(|generator| options.selects(&generator.name()));

    let includes_vectors = options.selects(CTY_VECTORS_DIR);
    ensure!(
        includes_vectors || !generators.is_empty(),
        "no generator matches the filters\nhint: `--list` prints the names. For an end-to-end case, pass `--cases`"
    );

    if options.list {
        let vectors = includes_vectors.then(|| CTY_VECTORS_DIR.to_owned());
        for name in generators.iter().map(Generator::name).chain(vectors) {
            println!("{name}");
        }
        return Ok(());
    }

    // A unit test reads the vectors at compile time.
    if includes_vectors {
        process::run(Command::new("go").args(["run", "."]).current_dir(project.path(CTY_VECTORS_DIR)))?;
    }

    let (python, rust): (Vec<_>, Vec<_>) = generators.iter().partition(|generator| generator.runner == Runner::Pytest);
    if !rust.is_empty() {
        run_rust_generators(project, &rust)?;
    }
    if !python.is_empty() {
        run_python_generators(project, &python)?;
    }

    println!("The selected files are up to date. Review any changes with `git diff`.");
    Ok(())
}

fn run_rust_generators(project: &Project, generators: &[&Generator]) -> Result<()> {
    let suite = TestSuite::build(project, &cargo_targets(generators))?;

    // A generator that Cargo does not list would leave its file outdated without notice.
    for generator in generators {
        let is_listed = |binary: &TestBinary| binary.tests.iter().any(|test| is_test_of(generator, binary, test));
        ensure!(suite.binaries().any(is_listed), "no test executable contains {}", generator.name());
    }

    for binary in suite.binaries() {
        run_updating(project, binary, |test| generators.iter().any(|generator| is_test_of(generator, binary, test)))?;
    }

    Ok(())
}

/// Returns the arguments that make `cargo test` build the generators with the features of the workspace's build.
fn cargo_targets<'run>(generators: &[&'run Generator]) -> Vec<&'run str> {
    let mut targets = BTreeSet::new();
    for generator in generators {
        if let Runner::Cargo { target, .. } = &generator.runner {
            targets.insert(target.as_deref());
        }
    }

    let mut arguments = vec!["--workspace"];
    for target in targets {
        match target {
            Some(name) => arguments.extend(["--test", name]),
            None => arguments.push("--lib"),
        }
    }

    arguments
}

fn is_test_of(generator: &Generator, binary: &TestBinary, test: &Test) -> bool {
    let Runner::Cargo { crate_dir, target } = &generator.runner else { return false };
    let binary_target = (binary.kind == "test").then_some(&binary.target);
    let function = test.name.rsplit("::").next();

    binary.dir == *crate_dir && binary_target == target.as_ref() && function == Some(&generator.function)
}

fn run_python_generators(project: &Project, generators: &[&Generator]) -> Result<()> {
    let tools = tools::install(project, &[Tool::Python])?;
    let mut pytest = differential::test_command(project, &tools, "not languages")?;

    for generator in generators {
        let file = generator.file.strip_prefix(REAL_TESTS_DIR)?;
        pytest.arg(format!("{}::{}", file.display(), generator.function));
    }

    process::run(pytest.envs(UPDATE_ENV_VARS))
}

fn update_cases(project: &Project, options: &Options) -> Result<()> {
    let suite = TestSuite::build(project, &["--workspace", "--test", END_TO_END])?;

    for binary in suite.binaries() {
        // A re-encoded variant has no file of its own.
        let is_selected = |test: &Test| {
            let has_output = !test.name.ends_with(REENCODED_SUFFIX);
            has_output && Tier::of(binary, test) != Tier::Separate && options.selects(&test.name)
        };
        ensure!(
            binary.tests.iter().any(is_selected),
            "no end-to-end case matches the filters\nhint: pass part of a name, such as `terraform/import`"
        );

        // A variant for an older Terraform may read the file that its case writes, so the variants run afterwards.
        let is_variant = |test: &Test| test.name.ends_with(')');
        run_updating(project, binary, |test| is_selected(test) && !is_variant(test))?;
        run_updating(project, binary, |test| is_selected(test) && is_variant(test))?;
    }

    Ok(())
}

/// Installs the tools of the selected tests, and lets those tests rewrite their files.
fn run_updating(project: &Project, binary: &TestBinary, is_selected: impl Fn(&Test) -> bool) -> Result<()> {
    let tests: Vec<&Test> = binary.tests.iter().filter(|test| is_selected(test)).collect();
    if tests.is_empty() {
        return Ok(());
    }

    test::install_needs(project, tests)?;

    let mut command = binary.command(project, &binary.filter_arguments(is_selected))?;
    test::set_test_env(command.arg("--include-ignored"));
    command.envs(UPDATE_ENV_VARS);

    // Cases build helper programs, and the build script of the `bitfields` crate fails if this variable is set.
    if binary.target == END_TO_END {
        command.env_remove("UPDATE_DOCS");
    }

    // The command line names every skipped test, so it is too long for an error message.
    let status = command.status()?;
    ensure!(status.success(), "the tests of {} failed with {status}, so some files may be outdated", binary.label());

    Ok(())
}
