//! The lifecycle of REST resources on a server with a network's latency, compared with the `restapi` provider.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::{Value as Json, json};
use xtask::terraform::render_cli_config;
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::package_project::PackageProject;
use crate::slow_server::SlowServer;
use crate::table::Table;

const DELAY: Duration = Duration::from_millis(100);

const SCRIPT: &str = r#"
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";
import { z } from "npm:zod@4";

export default new RestResource(defineApi(({ url }) => ({ baseUrl: url, verifyPath: "/user" })), {
  path: "/records/{id}",
  update: { partial: true },
  props: z.object({ name: z.string(), color: z.string() }),
});
"#;

const SCRIPT_RESOURCES: &str = r#"
variable "color" {}
resource "demo_record" "all" {
  count = COUNT
  name  = "host-${count.index}"
  color = var.color
}
"#;

const PEER_CONFIGURATION: &str = r#"
terraform {
  required_providers { restapi = { source = "mastercard/restapi" } }
}
provider "restapi" {
  uri                   = "URL"
  create_returns_object = true
  update_method         = "PATCH"
}
variable "color" {}
resource "restapi_object" "all" {
  count                   = COUNT
  path                    = "/records"
  data                    = jsonencode({ name = "host-${count.index}", color = var.color })
  ignore_server_additions = true
}
"#;

/// Each phase's name, command and color, and whether it leaves the objects.
const PHASES: [(&str, [&str; 2], &str, bool); 4] = [
    ("create", ["apply", "-auto-approve"], "red", true),
    ("plan", ["plan", "-detailed-exitcode"], "red", true),
    ("edit", ["apply", "-auto-approve"], "blue", true),
    ("destroy", ["destroy", "-auto-approve"], "blue", false),
];

const COLUMNS: [(&str, &str); 6] = [
    ("requests", "requests"),
    ("confirming reads", "confirmations"),
    ("connections", "connections"),
    ("elapsed, s", "elapsed_s"),
    ("total CPU, s", "cpu_s"),
    ("without Terraform, s", "provider_cpu_s"),
];

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let count = bench.scaled(200);
    let server = SlowServer::start(DELAY)?;
    let projects = [script_project(bench, &server, count)?, peer_project(bench, &server, count)?];

    let [ours, peer] = bench.measure_cases(&projects, |project| measure_lifecycle(project, &server, count))?;

    let mut table = Table::new(&format!("{count} REST resources, {DELAY:?} for each response"), &COLUMNS);
    for phase in PHASES.map(|(name, ..)| name).into_iter().chain(["total"]) {
        table.add_nested_row(&format!("{phase}: denobridge"), &ours, phase)?;
        table.add_nested_row(&format!("{phase}: restapi"), &peer, phase)?;
    }
    table.add_target("CPU, denobridge / restapi", ours.ratio(&peer, "total/cpu_s")?, 1.0);
    table.add_target("elapsed, denobridge / restapi", ours.ratio(&peer, "total/elapsed_s")?, 1.25);
    Ok(table)
}

fn measure_lifecycle(project: &PackageProject, server: &SlowServer, count: usize) -> Result<Json> {
    let mut measurements = json!({});
    server.take_counts();

    for (phase, [command, flag], color, leaves_objects) in PHASES {
        let mut usage = project.terraform(&[command, flag, &format!("-var=color={color}")])?;

        let expected = if leaves_objects { count } else { 0 };
        ensure!(server.count_objects(color) == expected, "expected {expected} {color} objects after the {phase}");

        let counts = server.take_counts();
        usage["requests"] = json!(counts.requests);
        usage["confirmations"] = json!(counts.confirmations);
        usage["connections"] = json!(counts.connections);
        measurements[phase] = usage;
    }

    for (_, path) in COLUMNS {
        let total: Option<f64> = PHASES.iter().map(|(phase, ..)| measurements[phase][path].as_f64()).sum();
        measurements["total"][path] = json!(total);
    }
    Ok(measurements)
}

fn script_project(bench: &BenchContext, server: &SlowServer, count: usize) -> Result<PackageProject> {
    let project = PackageProject::with_script(bench, "record.ts", SCRIPT)?;
    project.install(&server.url, &SCRIPT_RESOURCES.replace("COUNT", &count.to_string()))?;
    Ok(project)
}

fn peer_project(bench: &BenchContext, server: &SlowServer, count: usize) -> Result<PackageProject> {
    let provider = Tool::Provider("restapi");
    let tools = bench.install_tools(&[provider])?;
    let folder = tools.get(provider)?.parent().context("the provider has no folder")?;

    let project = PackageProject::new(bench)?;
    let configuration = PEER_CONFIGURATION.replace("URL", &server.url).replace("COUNT", &count.to_string());
    std::fs::write(project.dir.join("terraform.rc"), render_cli_config(&[("mastercard/restapi", folder)]))?;
    std::fs::write(project.dir.join("main.tf"), configuration)?;
    Ok(project)
}
