//! The time that an integration adds under Terraform, and the provider's memory with slow and verbose integrations.

use std::path::Path;

use anyhow::Result;
use serde_json::{Value, json};

use crate::bench::BenchContext;
use crate::samples::Samples;
use crate::table::Table;
use crate::terraform::{
    self, INTEGRATIONS_FILE, PHASES, RESOURCE_HEADER, TerraformRunner, create_project, script_config,
};

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let terraform = TerraformRunner::new(bench)?;
    let fake = bench.build("denobridge-integrations-testing", "fake-integration")?;

    let integration = |name: &str, behaviour: Value| json!({"name": name, "command": [fake, behaviour.to_string()]});
    let noop = integration("noop", json!({}));
    let slow = integration("slow", json!({"on": {"post_plan_resource": {"delay": 5}}}));
    let line = "a typical log line that describes the current request";
    let verbose =
        integration("verbose", json!({"on": {"*": {"log": {"level": "info", "message": line}, "stderr": line}}}));

    let count = bench.scaled(2000);
    let configuration = script_config(RESOURCE_HEADER, count, "resource.ts");
    let project_with = |integrations: Value| {
        let dir = create_project(bench, &configuration)?;
        std::fs::write(dir.join(INTEGRATIONS_FILE), integrations.to_string())?;
        anyhow::Ok(dir)
    };

    let reported = project_with(json!({"integration": [noop], "report": "report"}))?;
    let cases = [
        ("none", create_project(bench, &configuration)?, 10),
        ("no-op", project_with(json!({"integration": [noop]}))?, 10),
        ("no-op with a report", reported.clone(), 10),
        ("no-op, slow and verbose", project_with(json!({"integration": [noop, slow, verbose]}))?, 100),
    ];
    let measurements =
        bench.measure_cases(&cases, |(_, dir, parallelism)| terraform.measure_lifecycle(dir, *parallelism))?;

    let title = format!("Integrations with {count} resources under Terraform");
    let names = cases.map(|(name, ..)| name);
    let mut table = terraform::lifecycle_table(&title, &names, &measurements)?;

    let [baseline, with_noop, _, with_all] = &measurements;
    for phase in PHASES {
        let slowdown = with_noop.ratio(baseline, &format!("{phase}/elapsed_s"))?;
        table.add_target(&format!("{phase}: elapsed time, no-op / none"), slowdown, 1.1);

        let peak_path = format!("{phase}/peak_mib");
        let added_memory = with_all.median(&peak_path)? - baseline.median(&peak_path)?;
        table.add_target(&format!("{phase}: memory added by three integrations, MiB"), added_memory, 32.0);
    }

    let responses = read_responses(&reported.join("report"))?;
    table.add_target("median hook latency, ms", responses.median("duration_ms")?, 2.0);
    Ok(table)
}

/// Reads the integration's responses from a report directory.
fn read_responses(report: &Path) -> Result<Samples> {
    let mut events: Vec<Value> = Vec::new();
    for file in xtask::files::find(report, &|name| name.ends_with(".jsonl"))? {
        for line in std::fs::read_to_string(file)?.lines() {
            events.push(serde_json::from_str(line)?);
        }
    }

    events.retain(|event| event["kind"] == "answer");
    Ok(Samples(events))
}
