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
/// Reading the PSS walks the page tables of several gigabytes, which would slow the commands down.
const SAMPLES_PER_MEMORY_READ: u32 = 5;
const LANGUAGES: [&str; 3] = ["python", "typescript", "yaml"];

/// The table's columns. The total CPU time is exact. Per-process values are sampled, and miss the end of each process.
const COLUMNS: [(&str, &str); 7] = [
    ("CPU, s", "cpu_s"),
    ("engine", "engine"),
    ("language", "language"),
    ("plugin", "plugin"),
    ("provider", "provider"),
    ("peak PSS, MiB", "peak_mib"),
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
    let tools = bench.install_tools(&[
        Tool::Pulumi,
        Tool::PulumiYaml,
        Tool::LanguageHosts,
        Tool::PulumiPython,
        Tool::LanguagePackages,
        Tool::Python,
        Tool::GoBridge,
        Tool::Provider("local"),
        provider,
    ])?;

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

        let [with_modules, _] = &whole;
        let schema_mb = with_modules.schema_size()? as f64 / 1e6;
        table.add_target("schema with --modules, MB", schema_mb, 15.0);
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

    // The engine, the language's tools and the provider dominate the total, so these targets compare only the plugins.
    table.add_target(&format!("{language}: add, plugin CPU / {baseline}"), modules.ratio(&go, "add/plugin")?, 0.1);

    let Some(subsets) = subsets else { return Ok(()) };
    let [include, go_include] = measure_cases(bench, table, language, subsets)?;

    if language != "yaml" {
        // Without the whole SDK, the Go bridge's preview costs at least as much as with a part of it.
        let (go, baseline) = match go.median("later/cpu_s") {
            Ok(_) => (&go, "Go bridge"),
            Err(_) => (&go_include, "lower bound of the Go bridge"),
        };

        let plugin_ratio = modules.ratio(go, "later/plugin")?;
        table.add_target(&format!("{language}: later, plugin CPU / {baseline}"), plugin_ratio, 0.2);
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
    let measurements = bench.measure_cases(cases, |case| case.measure_cases(bench, language))?;

    for (case, samples) in cases.iter().zip(&measurements) {
        for step in ["add", "first", "later"] {
            if let Ok(finished) = samples.median(&format!("{step}/finished")) {
                let note = if finished > 0.0 { "" } else { " (not finished)" };
                table.add_nested_row(&format!("{language}, {}: {step}{note}", case.name), samples, step)?;
            }
        }
    }
    Ok(measurements)
}

impl Case<'_> {
    /// Runs the steps in a new copy of the project, with empty caches.
    fn measure_cases(&self, bench: &BenchContext, language: &str) -> Result<Value> {
        let kind = if self.options.contains(&"--modules") { "modules" } else { "flat" };
        let project = self
            .bridge
            .projects
            .get(kind)
            .and_then(|projects| projects.get(language))
            .context("the project is missing")?;
        let scratch = tempfile::tempdir()?;
        let home = self.bridge.env.get("PULUMI_HOME").context("PULUMI_HOME is not set")?;

        let dir = scratch.path().join("project");
        let home_copy = scratch.path().join("home");
        process::run(Command::new("cp").arg("-a").args([project, &dir]))?;
        process::run(Command::new("cp").args(["-a", home]).arg(&home_copy))?;

        let pulumi = |arguments: &[&str]| {
            let mut command = Command::new("timeout");
            command
                .args(["--signal=KILL", &bench.timeout_secs().to_string()])
                .arg(&self.bridge.pulumi)
                .args(arguments)
                .current_dir(&dir)
                .env_clear()
                .envs(&self.bridge.env)
                .env("PULUMI_HOME", &home_copy)
                .env("DENOBRIDGE_CACHE", scratch.path().join("cache"));
            command
        };

        let mut add = pulumi(&["package", "add", "terraform-provider", "--"]);
        add.arg(self.provider).args(&self.options);

        // Pulumi counts the stack as a resource.
        let unchanged = format!(" {} unchanged", self.resources + 1);
        let mut steps = vec![("add", add, "")];
        if self.resources > 0 {
            for step in ["first", "later"] {
                let preview = pulumi(&["preview", "--stack=dev", "--non-interactive", "--expect-no-changes"]);
                steps.push((step, preview, &unchanged));
            }
        }

        let mut measurements = json!({});
        for (step, mut command, expected) in steps {
            println!("{language}, {}: {step} …", self.name);

            // A whole flat SDK can exceed the time limit, or the memory that Node.js allows.
            measurements[step] = measure_step(&mut command, expected, self.options.is_empty())?;
            if measurements[step]["finished"] == 0 {
                break;
            }
        }
        Ok(measurements)
    }

    fn schema_size(&self) -> Result<usize> {
        let mut command = Command::new(&self.bridge.pulumi);
        command
            .args(["package", "get-schema", "terraform-provider", "--"])
            .arg(self.provider)
            .args(&self.options)
            .env_clear()
            .envs(&self.bridge.env);
        let output = process::capture(&mut command)?.into_stdout()?;

        // Pulumi indents the schema, but the plugin sends it compactly.
        let schema: Value = serde_json::from_str(&output)?;
        Ok(schema.to_string().len())
    }
}

fn measure_step(command: &mut Command, expected: &str, may_fail: bool) -> Result<Value> {
    let mut cpu_by_process = HashMap::new();
    let mut peak: f64 = 0.0;
    let mut sample_count = 0;
    let (usage, outcome) = usage::measure_with_status(command, SAMPLING_INTERVAL, |running| {
        if sample_count % SAMPLES_PER_MEMORY_READ == 0 {
            peak = peak.max(usage::total_pss_mib(&running));
        }
        sample_count += 1;

        for process in running {
            if let Some(role) = process_role(process)
                && let Ok(cpu) = process.cpu_time()
            {
                cpu_by_process.insert(process, (role, cpu));
            }
        }
    })?;

    let mut measurements = usage.to_json();
    measurements["finished"] = json!(u8::from(outcome.is_ok()));
    match outcome {
        Ok(()) => usage.ensure_stdout_contains(expected)?,
        Err(error) if may_fail => eprintln!("{error:#}"),
        Err(error) => return Err(error),
    }

    measurements["peak_mib"] = json!(peak);
    for role in ["engine", "language", "plugin", "provider"] {
        let cpu: Duration =
            cpu_by_process.values().filter(|(process_role, _)| *process_role == role).map(|(_, cpu)| cpu).sum();
        measurements[role] = json!(cpu.as_secs_f64());
    }
    Ok(measurements)
}

/// Classifies a process by its name. `language` covers the language host, SDK generator, compiler and program.
fn process_role(process: Process) -> Option<&'static str> {
    Some(match process.name().ok()?.as_str() {
        "pulumi" => "engine",
        "pulumi-resource" => "plugin",
        _ if process.is_terraform_provider() => "provider",
        _ => "language",
    })
}
