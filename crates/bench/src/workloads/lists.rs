//! The cost of matching the elements of a long list with those that the server returns.

use anyhow::Result;
use serde_json::{Value as Json, json};

use crate::bench::BenchContext;
use crate::package_project::PackageProject;
use crate::rest_server::RestServer;
use crate::table::Table;

/// Ten times the elements may cost this many times the CPU.
const MAX_RATIO: f64 = 15.0;

const SCRIPT: &str = r#"
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";
import { z } from "npm:zod@4";

const variables = z.array(z.object({ name: z.string(), value: z.string() }));

export default new RestResource(defineApi(({ url }) => ({ baseUrl: url, verifyPath: false, paging: { style: "link" } })), {
  path: "/groups/{id}",
  update: { partial: true },
  OPTIONS
});
"#;

const MASKED_OPTIONS: &str = "props: z.object({ variables }),";

const UNORDERED_OPTIONS: &str =
    r#"props: z.object({ variables: variables.meta({ "x-equality": "unordered" }) }), replaceOnChange: true,"#;

const RESOURCE: &str = r#"
resource "demo_group" "group" {
  variables = jsondecode(file("variables.json"))
}
"#;

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let small = bench.scaled(500);
    let large = bench.scaled(5_000);

    let columns = [("total CPU, s", "cpu_s"), ("without Terraform, s", "provider_cpu_s")];
    let mut table = Table::new("An empty plan for one list", &columns);

    let lists = [("masked", MASKED_OPTIONS, mask as fn(&mut Json)), ("unordered", UNORDERED_OPTIONS, reverse)];
    for (name, options, edit) in lists {
        let projects = [deploy(bench, options, edit, small)?, deploy(bench, options, edit, large)?];
        let [few, many] = bench.measure_cases(&projects, PackageProject::plan)?;

        table.add_row(&format!("{name}, {small} elements"), &few)?;
        table.add_row(&format!("{name}, {large} elements"), &many)?;

        let ratio = many.ratio(&few, "provider_cpu_s")?;
        table.add_target(&format!("CPU without Terraform, {name}, {large} / {small}"), ratio, MAX_RATIO);
    }
    Ok(table)
}

/// Hides the value of each variable.
fn mask(group: &mut Json) {
    for variable in group["variables"].as_array_mut().into_iter().flatten() {
        variable["value"] = json!("********");
    }
}

/// Reverses the order of the variables.
fn reverse(group: &mut Json) {
    if let Some(variables) = group["variables"].as_array_mut() {
        variables.reverse();
    }
}

/// Creates a group of `count` variables on a server that applies `edit` to it.
fn deploy(bench: &BenchContext, options: &str, edit: fn(&mut Json), count: usize) -> Result<PackageProject> {
    let project = PackageProject::new(bench)?;
    let package = project.dir.join("demo");
    let manifest = json!({"config": {"properties": {"url": {"type": "string"}}}, "permissions": {"*": ["net={url}"]}});
    std::fs::create_dir(&package)?;
    std::fs::write(package.join("denobridge.json"), manifest.to_string())?;
    std::fs::write(package.join("group.ts"), SCRIPT.replace("OPTIONS", options))?;

    let variables: Json =
        (0..count).map(|index| json!({"name": format!("SETTING_{index}"), "value": format!("v{index}")})).collect();
    std::fs::write(project.dir.join("variables.json"), variables.to_string())?;

    let server = RestServer::start_with(edit)?;
    project.deploy(&server.url, RESOURCE)?;
    Ok(project)
}
