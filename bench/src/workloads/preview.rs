//! The commands that users of a large provider wait for: `pulumi package add`, and previews with the generated SDK.
//!
//! `tests/real/benchmark` prepares the projects, and deploys their AWS resources to moto.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};
use denobridge_bench_procfs::Process;
use serde::Deserialize;
use serde_json::{Value, json};
use xtask::process;
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::fixture;
use crate::samples::Samples;
use crate::table::Table;
use crate::usage;

const RESOURCE_COUNT: u32 = 46;
const SAMPLING_INTERVAL: Duration = Duration::from_millis(20);
const LANGUAGES: [&str; 3] = ["python", "typescript", "yaml"];

/// The total is exact. The other columns are sampled, and miss the end of each process.
const COLUMNS: [(&str, &str); 7] = [
    ("CPU, s", "cpu_s"),
    ("engine", "engine"),
    ("language", "language"),
    ("plugin", "plugin"),
    ("provider", "provider"),
    ("peak, MiB", "peak_mib"),
    ("elapsed, s", "elapsed_s"),
];

/// The projects for one bridge.
#[derive(Deserialize)]
struct BridgeFixture {
    pulumi: PathBuf,
    env: HashMap<String, String>,
    /// The project of each language, for `flat` packages and for those with `modules`.
    projects: HashMap<String, HashMap<String, PathBuf>>,
    /// The Terraform types of the deployed resources, separated by commas.
    types: String,
}

/// One way to add a provider to a project.
struct Case<'b> {
    name: &'static str,
    bridge: &'b BridgeFixture,
    provider: &'b Path,
    options: Vec<&'b str>,
    /// The number of deployed resources. An empty stack is not previewed.
    resources: usize,
}

pub(super) fn run_aws(bench: &BenchContext) -> Result<Table> {
    let count = bench.scaled(RESOURCE_COUNT).min(RESOURCE_COUNT as usize);
    run(bench, Tool::Provider("aws"), count, &format!("The AWS provider and {count} unchanged resources"))
}

pub(super) fn run_google(bench: &BenchContext) -> Result<Table> {
    run(bench, Tool::GoogleProvider, 0, "Adding the Google provider")
}

pub(super) fn run_azurerm(bench: &BenchContext) -> Result<Table> {
    run(bench, Tool::AzureProvider, 0, "Adding the azurerm provider")
}

fn run(bench: &BenchContext, provider: Tool, resources: usize, title: &str) -> Result<Table> {
    let hosts = [Tool::Pulumi, Tool::PulumiYaml, Tool::LanguageHosts, Tool::PulumiPython, Tool::LanguagePackages];
    let others = [Tool::Python, Tool::GoBridge, Tool::Provider("local"), provider];
    let tools = bench.install_tools(&[&hosts[..], &others].concat())?;
    let mut command = Command::new(tools.get(Tool::Python)?);
    command.args(["-m", "benchmark", &resources.to_string()]).arg(bench.binary()?).arg(tools.get(Tool::GoBridge)?);
    let provider = tools.get(provider)?;
    fixture::with_fixture(bench, command, |[ours, go]: [BridgeFixture; 2]| {
        let case = |name, bridge, options| Case { name, bridge, provider, options, resources };
        let whole = [case("--modules", &ours, vec!["--modules"]), case("Go bridge", &go, Vec::new())];
        let include = vec!["--include", &ours.types];
        let subsets = [case("--include", &ours, include.clone()), case("Go bridge, --include", &go, include)];
        let mut table = Table::new(title, &COLUMNS);
        for language in LANGUAGES {
            compare_bridges(bench, &mut table, language, &whole, (resources > 0).then_some(&subsets))?;
        }
        table.add_target("schema with --modules, MB", whole[0].schema_size()? as f64 / 1e6, 15.0);
        Ok(table)
    })
}

fn compare_bridges(
    bench: &BenchContext,
    table: &mut Table,
    language: &str,
    whole: &[Case<'_>; 2],
    subsets: Option<&[Case<'_>; 2]>,
) -> Result<()> {
    let [modules, go] = measure_cases(bench, table, language, whole)?;
    let go_finished = go.median("add/finished")? > 0.0;
    let baseline = if go_finished { "Go bridge" } else { "lower bound of the Go bridge" };
    table.add_target(&format!("{language}: add, CPU / {baseline}"), modules.ratio(&go, "add/cpu_s")?, 0.1);
    let Some(subsets) = subsets else { return Ok(()) };
    let [include, go_include] = measure_cases(bench, table, language, subsets)?;
    if language != "yaml" {
        // Without the whole SDK, the Go bridge's preview costs at least as much as with a part of it.
        let (go, baseline) = match go.median("later/cpu_s") {
            Ok(_) => (&go, "Go bridge"),
            Err(_) => (&go_include, "lower bound of the Go bridge"),
        };
        table.add_target(&format!("{language}: later, CPU / {baseline}"), modules.ratio(go, "later/cpu_s")?, 0.2);
        table.add_target(&format!("{language}: later, CPU / --include"), modules.ratio(&include, "later/cpu_s")?, 1.5);
    }
    Ok(())
}

/// Measures the cases and adds their rows to `table`.
fn measure_cases(
    bench: &BenchContext,
    table: &mut Table,
    language: &str,
    cases: &[Case<'_>; 2],
) -> Result<[Samples; 2]> {
    let measured = bench.measure_cases(cases, |case| case.measure_cases(bench, language))?;
    for (case, samples) in cases.iter().zip(&measured) {
        for step in ["add", "first", "later"] {
            if let Ok(finished) = samples.median(&format!("{step}/finished")) {
                let note = if finished > 0.0 { "" } else { " (not finished)" };
                table.add_nested_row(&format!("{language}, {}: {step}{note}", case.name), samples, step)?;
            }
        }
    }
    Ok(measured)
}

impl Case<'_> {
    /// Runs the steps in a new copy of the project, with empty caches.
    fn measure_cases(&self, bench: &BenchContext, language: &str) -> Result<Value> {
        let kind = if self.options.contains(&"--modules") { "modules" } else { "flat" };
        let project = self.bridge.projects.get(kind).and_then(|projects| projects.get(language));
        let (project, scratch) = (project.context("the project is missing")?, tempfile::tempdir()?);
        let home = self.bridge.env.get("PULUMI_HOME").context("PULUMI_HOME is not set")?;
        let (dir, own_home) = (scratch.path().join("project"), scratch.path().join("home"));
        process::run(Command::new("cp").arg("-a").args([project, &dir]))?;
        process::run(Command::new("cp").args(["-a", home]).arg(&own_home))?;
        let pulumi = |arguments: &[&str]| {
            let mut command = Command::new("timeout");
            command.args(["--signal=KILL", &bench.timeout_secs().to_string()]).arg(&self.bridge.pulumi).args(arguments);
            command.current_dir(&dir).env_clear().envs(&self.bridge.env);
            command.env("PULUMI_HOME", &own_home).env("DENOBRIDGE_CACHE", scratch.path().join("cache"));
            command
        };
        let mut add = pulumi(&["package", "add", "terraform-provider", "--"]);
        add.arg(self.provider).args(&self.options);
        // Pulumi counts the stack as a resource.
        let unchanged = format!(" {} unchanged", self.resources + 1);
        let preview = || pulumi(&["preview", "--stack=dev", "--non-interactive", "--expect-no-changes"]);
        let steps = [("add", add, ""), ("first", preview(), &*unchanged), ("later", preview(), &*unchanged)];
        let mut measured = json!({});
        for (step, mut command, expected) in steps.into_iter().take(if self.resources > 0 { 3 } else { 1 }) {
            println!("{language}, {}: {step} …", self.name);
            // A whole flat SDK can exceed the time limit, or the memory that Node.js allows.
            measured[step] = measure_step(&mut command, expected, self.options.is_empty())?;
            if measured[step]["finished"] == 0 {
                break;
            }
        }
        Ok(measured)
    }

    fn schema_size(&self) -> Result<usize> {
        let mut command = Command::new(&self.bridge.pulumi);
        command.args(["package", "get-schema", "terraform-provider", "--"]).arg(self.provider).args(&self.options);
        let printed = process::capture(command.env_clear().envs(&self.bridge.env))?.into_stdout()?;
        // Pulumi indents the schema, but the plugin sends it compactly.
        Ok(serde_json::from_str::<Value>(&printed)?.to_string().len())
    }
}

fn measure_step(command: &mut Command, expected: &str, may_fail: bool) -> Result<Value> {
    let (mut latest, mut peak) = (HashMap::new(), 0.0_f64);
    let (usage, outcome) = usage::measure_with_status(command, SAMPLING_INTERVAL, |running| {
        peak = peak.max(running.iter().filter_map(|process| process.rss_mib().ok()).sum());
        latest.extend(
            running
                .into_iter()
                .filter_map(|process| Some((process, (process_role(process)?, process.cpu_time().ok()?)))),
        );
    })?;
    let mut measured = usage.to_json();
    measured["finished"] = json!(u8::from(outcome.is_ok()));
    match outcome {
        Err(error) if may_fail => eprintln!("{error:#}"),
        outcome => outcome.and_then(|()| usage.ensure_stdout_contains(expected))?,
    }
    measured["peak_mib"] = json!(peak);
    for role in ["engine", "language", "plugin", "provider"] {
        let samples = latest.values().filter(|sample| sample.0 == role);
        measured[role] = json!(samples.map(|sample| sample.1).sum::<Duration>().as_secs_f64());
    }
    Ok(measured)
}

/// `language` covers the language host, its SDK generator, the compiler and the program.
fn process_role(process: Process) -> Option<&'static str> {
    Some(match process.name().ok()?.as_str() {
        "pulumi" => "engine",
        "pulumi-resource" => "plugin",
        _ if process.is_terraform_provider() => "provider",
        _ => "language",
    })
}
