//! The memory of idle scripts, compared with the script library of version 0.3.0.

use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use anyhow::{Context, Result, ensure};
use denobridge_bench_procfs::Process;
use serde_json::{Value, json};
use xtask::process;
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::table::Table;

const SCRIPT: &str = include_str!("../scripts/sdk_resource.ts");

/// The commit of version 0.3.0.
const BASELINE_COMMIT: &str = "52c0a169";

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::Deno])?;
    let deno = tools.get(Tool::Deno)?;
    let count = bench.scaled(24);

    let baseline = extract_baseline(bench)?;
    let scripts = [write_script(bench, &bench.project.path("libraries/typescript"))?, write_script(bench, &baseline)?];

    // The warm-up lets Deno compile and cache the libraries.
    for script in &scripts {
        measure(deno, script, 2)?;
    }
    let [current, baseline] = bench.measure_cases(&scripts, |script| measure(deno, script, count))?;

    let mut table = Table::new(&format!("{count} idle scripts"), &[("PSS, MiB", "pss_mib")]);
    table.add_row("current library", &current)?;
    table.add_row("0.3.0", &baseline)?;
    table.add_guard("memory, current / 0.3.0", current.ratio(&baseline, "pss_mib")?, 1.14);
    Ok(table)
}

/// Extracts the earlier library from the repository's history, and returns its folder.
fn extract_baseline(bench: &BenchContext) -> Result<PathBuf> {
    let dir = bench.create_temp_dir()?;
    let archive = dir.join("library.tar");

    let mut git = Command::new("git");
    git.current_dir(bench.project.root()).args(["archive", "--output"]).arg(&archive);
    process::run(git.args([BASELINE_COMMIT, "script-sdk"]))?;

    process::run(Command::new("tar").current_dir(&dir).arg("-xf").arg(&archive))?;
    Ok(dir.join("script-sdk"))
}

/// Writes a script that imports the library in the folder `library`.
fn write_script(bench: &BenchContext, library: &Path) -> Result<PathBuf> {
    let path = bench.create_temp_dir()?.join("script.ts");
    std::fs::write(&path, SCRIPT.replace("../../../../libraries/typescript", &library.to_string_lossy()))?;
    Ok(path)
}

fn measure(deno: &Path, script: &Path, count: usize) -> Result<Value> {
    let children = (0..count).map(|_| start(deno, script)).collect::<Result<Vec<_>>>()?;
    let memory = children.iter().map(|child| Process(child.id()).pss_mib()).sum::<Result<f64>>()?;

    // Waiting closes stdin, which ends a script.
    for mut child in children {
        child.wait()?;
    }
    Ok(json!({ "pss_mib": memory }))
}

/// Starts a script that runs no commands, and sends the requests with which denobridge starts it.
fn start(deno: &Path, script: &Path) -> Result<Child> {
    let mut command = Command::new(deno);
    command.args(["run", "--quiet", "--allow-write"]).arg(script).env("DENO_NO_UPDATE_CHECK", "1");
    command.current_dir(script.with_file_name("")).stdin(Stdio::piped()).stdout(Stdio::piped());

    let mut child = command.spawn()?;
    let stdin = child.stdin.as_mut().context("stdin is not piped")?;
    let mut stdout = BufReader::new(child.stdout.as_mut().context("stdout is not piped")?);

    for (method, params) in [("health", json!({ "logLevels": true, "channel": false })), ("configure", json!({}))] {
        let request = format!("{}\n", json!({ "id": 0, "method": method, "params": params }));
        stdin.write_all(request.as_bytes())?;

        let mut response = String::new();
        stdout.read_line(&mut response)?;
        ensure!(response.contains("\"result\""), "`{method}` failed: {response}");
    }
    Ok(child)
}
