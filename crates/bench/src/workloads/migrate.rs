//! Moves a large Terraform state to Pulumi and back, compared with one Terraform plan of the same resources.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use xtask::terraform::render_cli_config;
use xtask::tools::{Tool, ToolPaths};

use super::scaling::GROWTH_TOLERANCE;
use crate::bench::BenchContext;
use crate::table::Table;
use crate::usage;

const RANDOM_PROVIDER: Tool = Tool::Provider("random");

const COLUMNS: [(&str, &str); 3] =
    [("total CPU, s", "cpu_s"), ("elapsed, s", "elapsed_s"), ("denobridge peak, MiB", "peak_mib")];

/// The measured commands, in the order in which they run.
const STEPS: [&str; 5] = ["plan", "to-pulumi", "to-pulumi --write", "to-terraform", "to-terraform --write"];

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::Terraform, Tool::Pulumi, Tool::PulumiYaml, RANDOM_PROVIDER])?;
    let binary = bench.binary()?;

    let count = bench.scaled(1000).max(2);
    let counts = [count, 10 * count];
    let [small, large] =
        bench.measure_cases(&counts, |count| Workspace::new(bench, &tools, &binary)?.measure(*count))?;

    let mut table = Table::new("Migration of resources with secrets, and `terraform plan -refresh=false`", &COLUMNS);
    for (count, samples) in counts.iter().zip([&small, &large]) {
        for step in STEPS {
            table.add_nested_row(&format!("{count}: {step}"), samples, step)?;
        }
    }

    for step in &STEPS[1..] {
        let cpu = format!("{step}/cpu_s");
        for (count, samples) in counts.iter().zip([&small, &large]) {
            let ratio = samples.median(&cpu)? / samples.median("plan/cpu_s")?;
            let label = format!("{step}: CPU / plan, {count}");

            // Pulumi's own commands dominate the write of a small stack.
            if *step == "to-pulumi --write" && *count == counts[0] {
                table.add_guard(&label, ratio, 1.7);
            } else {
                table.add_target(&label, ratio, 1.0);
            }
        }

        for (name, path) in [("CPU", cpu), ("memory", format!("{step}/peak_mib"))] {
            let growth = large.ratio(&small, &path)?;
            table.add_target(&format!("{step}: {name} growth for 10× the resources"), growth, 10.0 * GROWTH_TOLERANCE);
        }
    }
    Ok(table)
}

fn terraform_config(count: usize) -> String {
    format!(
        r#"resource "random_pet" "parent" {{}}
resource "random_password" "item" {{
  count   = {count}
  length  = 20
  keepers = {{ parent = random_pet.parent.id, index = count.index }}
}}
"#
    )
}

struct Workspace<'a> {
    tools: &'a ToolPaths,
    binary: &'a PathBuf,
    root: PathBuf,
}

impl<'a> Workspace<'a> {
    fn new(bench: &BenchContext, tools: &'a ToolPaths, binary: &'a PathBuf) -> Result<Self> {
        let root = bench.create_temp_dir()?;
        for dir in ["source", "project", "backend"] {
            fs::create_dir(root.join(dir))?;
        }

        let providers = tools.get(RANDOM_PROVIDER)?.parent().context("the provider has no folder")?;
        let cli_config = render_cli_config(&[("registry.terraform.io/hashicorp/random", providers)]);
        fs::write(root.join("terraform.rc"), cli_config)?;

        // With an existing project, the secrets are not copied to the stack's configuration one by one.
        fs::write(root.join("project/Pulumi.yaml"), "name: bench\nruntime: yaml\n")?;
        Ok(Self { tools, binary, root })
    }

    fn command(&self, program: impl AsRef<std::ffi::OsStr>, arguments: &str) -> Result<Command> {
        let mut command = Command::new(program);
        command.args(arguments.split(' ')).current_dir(&self.root).env("PATH", self.tools.path_env(&[])?);

        xtask::terraform::isolate(&mut command, &self.root.join("terraform.rc"));
        xtask::pulumi::isolate(&mut command, &self.root.join("home"), &self.root.join("backend"));
        Ok(command)
    }

    /// Applies one instance and copies it, because applying thousands takes minutes.
    fn create_state(&self, count: usize) -> Result<()> {
        let config_path = self.root.join("source/main.tf");
        let state_path = self.root.join("source/terraform.tfstate");

        fs::write(&config_path, terraform_config(1))?;
        let mut apply = self.command("terraform", "-chdir=source apply -auto-approve")?;
        xtask::process::capture(&mut apply)?.into_stdout()?;

        let mut state: Value = serde_json::from_slice(&fs::read(&state_path)?)?;
        let passwords = state["resources"]
            .as_array_mut()
            .into_iter()
            .flatten()
            .find(|resource| resource["name"] == "item")
            .context("the state has no password")?;

        // One of the resources is the parent.
        let password_count = count - 1;
        let mut instances = Vec::new();
        for index in 0..password_count {
            let mut instance = passwords["instances"][0].clone();
            instance["index_key"] = json!(index);
            instance["attributes"]["keepers"]["index"] = json!(index.to_string());
            instance["attributes"]["result"] = json!(format!("password-{index:011}"));
            instances.push(instance);
        }
        passwords["instances"] = Value::Array(instances);

        fs::write(state_path, state.to_string())?;
        fs::write(config_path, terraform_config(password_count))?;
        Ok(())
    }

    fn measure(&self, count: usize) -> Result<Value> {
        let mut install = self.command(self.binary, "install pulumi")?;
        xtask::process::capture(&mut install)?.into_stdout()?;
        self.create_state(count)?;

        let mut metrics = json!({});
        for step in STEPS {
            metrics[step] = self.measure_step(step, count)?;
        }
        Ok(metrics)
    }

    fn measure_step(&self, step: &str, count: usize) -> Result<Value> {
        let (mut command, expected) = if step == "plan" {
            let command = self.command("terraform", "-chdir=source plan -refresh=false")?;
            (command, "No changes.".to_owned())
        } else {
            let dirs =
                if step.starts_with("to-pulumi") { "--from source --to project" } else { "--from project --to back" };
            let command = self.command(self.binary, &format!("migrate {step} {dirs} --no-verify"))?;
            (command, format!("\n{count} to move"))
        };

        let mut peak = 0.0;
        let usage = usage::measure(&mut command, Duration::from_millis(50), |processes| {
            peak = processes
                .into_iter()
                .filter(|process| process.name().is_ok_and(|name| name == "denobridge"))
                .flat_map(|process| process.peak_rss_mib())
                .fold(peak, f64::max);
        })?;
        usage.ensure_stdout_contains(&expected)?;

        let mut metrics = usage.to_json();
        metrics["peak_mib"] = json!(peak);
        Ok(metrics)
    }
}
