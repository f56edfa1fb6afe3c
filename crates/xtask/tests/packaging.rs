//! Runs the offline tests in `packaging/tests`, which cover the packages, the npm launchers and the GitHub action.

use std::process::Command;

use anyhow::Result;
use denobridge_test_macros::needs;
use xtask::process;
use xtask::project::Project;

#[needs(node, python, user_namespaces)]
#[test]
fn packaging_tests_pass() -> Result<()> {
    let project = Project::locate();

    // `dist` reads the licences of every platform's dependencies, and the tests have no network access.
    process::capture(project.cargo().args(["fetch", "--locked"]))?.into_stdout()?;

    let mut tests = Command::new("python3");
    tests.current_dir(project.path("packaging/tests"));
    tests.args(["offline.py", "python3", "-B", "-m", "unittest"]);
    tests.env("DENOBRIDGE_TEST_XTASK", env!("CARGO_BIN_EXE_xtask"));

    process::capture(&mut tests)?.into_stdout().map(drop)
}
