//! The cost of refreshing REST resources that can only be read through their collection.

use anyhow::Result;
use serde_json::json;

use crate::bench::BenchContext;
use crate::package_project::PackageProject;
use crate::rest_server::RestServer;
use crate::table::Table;

const SCRIPT: &str = r#"
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";
import { z } from "npm:zod@4";

export default new RestResource(defineApi(({ url }) => ({ baseUrl: url, verifyPath: false, paging: { style: "link" } })), {
  path: "/records/{id}",
  read: "collection",
  update: { partial: true },
  props: z.object({ name: z.string() }),
});
"#;

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let small = bench.scaled(100);
    let large = bench.scaled(1_000);
    let cases = [deploy(bench, small)?, deploy(bench, large)?];

    let [few, many] = bench.measure_cases(&cases, |(project, server)| {
        server.take_traffic();
        let mut measurements = project.plan()?;
        measurements["bytes"] = json!(server.take_traffic());
        Ok(measurements)
    })?;

    let mut table = Table::new("A plan for one collection", &[("total CPU, s", "cpu_s"), ("traffic, bytes", "bytes")]);
    table.add_row(&format!("{small} resources"), &few)?;
    table.add_row(&format!("{large} resources"), &many)?;
    table.add_target(&format!("CPU, {large} / {small}"), many.ratio(&few, "cpu_s")?, 12.0);
    table.add_target(&format!("traffic, {large} / {small}"), many.ratio(&few, "bytes")?, 12.0);
    Ok(table)
}

fn deploy(bench: &BenchContext, count: usize) -> Result<(PackageProject, RestServer)> {
    let project = PackageProject::with_script(bench, "record.ts", SCRIPT)?;

    let blocks: Vec<_> = (0..count)
        .map(|index| format!("resource \"demo_record\" \"r{index}\" {{ name = \"host-{index:05}.example.org\" }}\n"))
        .collect();

    let server = RestServer::start()?;
    project.deploy(&server.url, &blocks.concat())?;
    Ok((project, server))
}
