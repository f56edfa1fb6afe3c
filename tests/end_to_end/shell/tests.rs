//! Tests of the case runner. The cases in `tests/cases/harness/` test the shell helpers.

use std::process::Command;
use std::time::Duration;
use std::{env, fs, thread};

use anyhow::{Context as _, Result, ensure};
use denobridge_test_support::{Need, Needs};
use libtest_mimic::{Arguments, Completion, Trial};

use crate::shell::{self, Output};
use crate::trial;

pub(crate) fn trials(arguments: &Arguments) -> Vec<Trial> {
    let needs = Needs::from_iter([Need::PYTHON]);
    let trial = |name: &str, test: fn() -> Result<()>| {
        trial::with_needs(format!("harness/{name}"), &needs, arguments, move || {
            test().map(|()| Completion::Completed).map_err(|error| format!("{error:#}").into())
        })
    };
    vec![
        trial("subshell_failure_fails_case", subshell_failure_fails_case),
        trial("timeout_shows_output_and_processes", timeout_shows_output_and_processes),
        trial("leftover_processes_are_killed", leftover_processes_are_killed),
        trial("only_listed_variables_are_inherited", only_listed_variables_are_inherited),
    ]
}

fn run(script: &str, timeout: Duration) -> Result<Output> {
    let sandbox = tempfile::tempdir()?;
    let mut command = shell::command(&format!(". \"$SUPPORT/steps.sh\"; {script}"), sandbox.path(), &[])?;
    command.env("SUPPORT", concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support")).current_dir(&sandbox);
    shell::run(&mut command, sandbox.path(), timeout)
}

fn run_failure(script: &str, timeout: Duration) -> Result<String> {
    Ok(run(script, timeout).err().with_context(|| format!("`{script}` passed"))?.to_string())
}

fn subshell_failure_fails_case() -> Result<()> {
    for script in ["(same a b)", "refused true | cat", "echo $(nowhere x missing)", "misspelt_helper"] {
        let error = run_failure(&format!("{script}; true"), shell::timeout()?)?;
        ensure!(error.contains("failed an assertion"), "{script}: {error}");
    }
    Ok(())
}

fn timeout_shows_output_and_processes() -> Result<()> {
    let script = "printf out-%s 1; printf err-%s 2 >&2; env -i sleep $((900 + 1)); true";
    let mut error = String::new();
    // On a busy machine, a short timeout can expire before the script reaches `sleep`.
    for seconds in [1, 5, 30] {
        error = run_failure(script, Duration::from_secs(seconds))?;
        if error.contains("sleep 901") {
            break;
        }
    }
    ensure!(["timed out", "out-1", "err-2", "sleep 901"].iter().all(|part| error.contains(part)), "{error}");
    Ok(())
}

fn leftover_processes_are_killed() -> Result<()> {
    let script = "setsid sh -c 'echo $$; touch ready; sleep 900; true' & await ready";
    let pid: u32 = run(script, shell::timeout()?)?.stdout.trim().parse()?;
    // A zombie has an empty command line.
    let has_exited = |_| {
        thread::sleep(Duration::from_millis(50));
        fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default().is_empty()
    };
    ensure!((0..600).any(has_exited), "process {pid} is still running");
    Ok(())
}

/// Runs itself in a child process, because changing the environment of this one would affect other tests.
fn only_listed_variables_are_inherited() -> Result<()> {
    const CHILD_ENV_VAR: &str = "DENOBRIDGE_TEST_IS_CHILD";
    if env::var_os(CHILD_ENV_VAR).is_some() {
        let script =
            r#"same "${TF_CLI_ARGS-unset} ${AWS_PROFILE-unset} $no_proxy $HOME" "unset unset 1 $SANDBOX/.home""#;
        return run(script, shell::timeout()?).map(drop);
    }
    let mut child = Command::new(env::current_exe()?);
    child.args(["--include-ignored", "only_listed_variables_are_inherited"]);
    child.envs([CHILD_ENV_VAR, "TF_CLI_ARGS", "AWS_PROFILE", "no_proxy"].map(|name| (name, "1")));
    let report = String::from_utf8(child.output()?.stdout)?;
    ensure!(report.contains(" 1 passed"), "{report}");
    Ok(())
}
