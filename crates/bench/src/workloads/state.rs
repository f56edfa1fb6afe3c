//! The memory that a plugin needs to read its host's state.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};
use denobridge_bench_procfs::Process;
use serde_json::{Map, Value, json};
use xtask::process;
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::table::Table;
use crate::terraform::{INTEGRATIONS_FILE, TerraformRunner};
use crate::usage;

/// A script that finds the object `lost`, so that the plan of that object reads the state.
const SCRIPT: &str = r#"
import { ResourceProvider } from "SDK/mod.ts";

export default new ResourceProvider({
  find: ({ name }) => name === "lost" ? { id: name } : undefined,
  create: ({ name }) => ({ id: name }),
  read: (_id, props) => ({ props }),
  update() {},
  delete() {},
}, { find: true });
"#;

const POLICY: &str = r#"
import { integration } from "@denobridge/script-sdk/integration";

export default integration({ name: "policy", hooks: { postPlan() {} } });
"#;

const ADOPT_VARIABLE: &str = "DENOBRIDGE_ADOPT";
const ADOPTION: &str = "Adopting the existing object";

const PROPS_PER_RESOURCE: usize = 10;
const BYTES_PER_MEBIBYTE: f64 = 1_048_576.0;
const SAMPLING_INTERVAL: Duration = Duration::from_millis(5);

/// Measures a state with the given number of resources.
type Measurement<'a> = &'a dyn Fn(usize) -> Result<Value>;

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let count = bench.scaled(3000);
    let terraform = TerraformRunner::new(bench)?;

    let columns = [("state, MiB", "state_mib"), ("plugin's peak RSS, MiB", "peak_mib")];
    let mut table = Table::new("A plan that adopts an object", &columns);

    let cases: [(&str, Measurement<'_>); 3] = [
        ("Terraform", &|count| measure_terraform(bench, &terraform, count, false)),
        ("Terraform with a policy", &|count| measure_terraform(bench, &terraform, count, true)),
        ("Pulumi", &|count| measure_pulumi(bench, count)),
    ];
    for (name, measure) in cases {
        let [small, large] = bench.measure_cases(&[1, count], |&count| measure(count))?;
        table.add_row(&format!("{name}: 1 resource"), &small)?;
        table.add_row(&format!("{name}: {count} resources"), &large)?;

        let added_memory = large.median("peak_mib")? - small.median("peak_mib")?;
        table.add_target(&format!("{name}: added memory / state"), added_memory / large.median("state_mib")?, 3.0);
    }
    Ok(table)
}

fn measure_terraform(bench: &BenchContext, runner: &TerraformRunner, count: usize, has_policy: bool) -> Result<Value> {
    let dir = create_project(bench)?;
    let write_configuration = |resources: Value| {
        let providers = json!({ "required_providers": { "denobridge": { "source": "brad-jones/denobridge" } } });
        let configuration = json!({ "terraform": providers, "resource": { "denobridge_resource": resources } });
        fs::write(dir.join("main.tf.json"), configuration.to_string())
    };

    write_configuration(json!({ "seed": arguments("seed") }))?;
    let mut apply = runner.command(Path::new("terraform"), &dir)?;
    process::capture(apply.args(["apply", "-auto-approve"]))?.into_stdout()?;

    let state_file = dir.join("terraform.tfstate");
    let size = copy_last_resource(&state_file, "/resources", count, |resource, index| {
        resource["name"] = json!(format!("copy{index}"));
        resource["instances"][0]["attributes"]["id"] = json!(format!("copy{index}"));
    })?;
    write_configuration(json!({ "lost": arguments("lost") }))?;

    let program = if has_policy { bench.binary()? } else { PathBuf::from("terraform") };
    let mut plan = runner.command(&program, &dir)?;
    if has_policy {
        let integrations = json!({ "integration": [{ "name": "policy", "script": "policy.ts" }] });
        fs::write(dir.join(INTEGRATIONS_FILE), integrations.to_string())?;
        plan.args(["run", "--integrations", INTEGRATIONS_FILE, "--", "terraform"]);
    }
    plan.args(["plan", "-no-color", "-target=denobridge_resource.lost"]);

    measure_plan(plan.env(ADOPT_VARIABLE, "denobridge_resource"), size, Process::is_terraform_provider)
}

fn measure_pulumi(bench: &BenchContext, count: usize) -> Result<Value> {
    let tools = bench.install_tools(&[Tool::Deno, Tool::Pulumi, Tool::PulumiYaml])?;
    let dir = create_project(bench)?;
    bench.link_pulumi_plugin(&dir)?;

    let pulumi = |arguments: &str| {
        let mut command = Command::new(tools.get(Tool::Pulumi)?);
        xtask::pulumi::isolate(&mut command, &dir.join("home"), &dir);
        process::remove_env_vars(&mut command, &["DENOBRIDGE_"]);
        command.current_dir(&dir).env("PATH", tools.path_env(&[&dir])?);
        command.args(arguments.split(' ')).args(["--non-interactive", "--color=never"]);
        anyhow::Ok(command)
    };
    let write_program = |name: &str| {
        let resource = json!({ "type": "denobridge:index:Script", "properties": arguments(name) });
        let program = json!({ "name": "bench", "runtime": "yaml", "resources": { name: resource } });
        fs::write(dir.join("Pulumi.yaml"), program.to_string())
    };

    write_program("seed")?;
    for arguments in ["stack init bench", "up --yes --skip-preview", "stack export --file=export.json"] {
        process::capture(&mut pulumi(arguments)?)?.into_stdout()?;
    }

    let urn_prefix = "urn:pulumi:bench::bench::denobridge:index:Script";
    let size = copy_last_resource(&dir.join("export.json"), "/deployment/resources", count, |resource, index| {
        resource["urn"] = json!(format!("{urn_prefix}::copy{index}"));
        resource["id"] = json!(format!("copy{index}"));
    })?;
    process::capture(&mut pulumi("stack import --file=export.json")?)?.into_stdout()?;
    write_program("lost")?;

    let mut preview = pulumi(&format!("preview --target={urn_prefix}::lost"))?;
    let is_plugin = |process: Process| process.name().is_ok_and(|name| name == "pulumi-resource");
    measure_plan(preview.env(ADOPT_VARIABLE, "denobridge:Script"), size, is_plugin)
}

/// Creates a directory with the script and the policy.
fn create_project(bench: &BenchContext) -> Result<PathBuf> {
    let dir = bench.create_temp_dir()?;
    let sdk = bench.project.path("libraries/typescript");

    fs::write(dir.join("resource.ts"), SCRIPT.replace("SDK", &sdk.to_string_lossy()))?;
    fs::write(dir.join("policy.ts"), POLICY)?;
    Ok(dir)
}

/// Returns the arguments of a generic resource, which are the same under both hosts.
fn arguments(name: &str) -> Value {
    let mut props: Map<_, _> = (1..PROPS_PER_RESOURCE).map(|index| (format!("prop{index}"), json!("value"))).collect();
    props.insert("name".to_owned(), json!(name));

    json!({ "path": "resource.ts", "props": props })
}

/// Replaces the last resource of the list at `pointer` with `count` copies. Returns the size of the new file in bytes.
fn copy_last_resource(file: &Path, pointer: &str, count: usize, rename: impl Fn(&mut Value, usize)) -> Result<usize> {
    let mut state: Value = serde_json::from_slice(&fs::read(file)?)?;
    let resources = state.pointer_mut(pointer).and_then(Value::as_array_mut).context("the state has no resources")?;
    let original = resources.pop().context("the state has no resources")?;

    for index in 0..count {
        let mut copy = original.clone();
        rename(&mut copy, index);
        resources.push(copy);
    }

    let text = format!("{state:#}");
    fs::write(file, &text)?;
    Ok(text.len())
}

fn measure_plan(command: &mut Command, state_bytes: usize, is_plugin: fn(Process) -> bool) -> Result<Value> {
    let mut peak = 0.0;
    let usage = usage::measure(command, SAMPLING_INTERVAL, |processes| {
        let plugins = processes.into_iter().filter(|&process| is_plugin(process));
        peak = plugins.flat_map(Process::peak_rss_mib).fold(peak, f64::max);
    })?;
    usage.ensure_stdout_contains(ADOPTION)?;

    Ok(json!({ "state_mib": state_bytes as f64 / BYTES_PER_MEBIBYTE, "peak_mib": peak }))
}
