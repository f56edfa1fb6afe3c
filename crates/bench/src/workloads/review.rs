//! The CPU time of `denobridge integrations review`, compared with Conftest and an equivalent rule.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;
use serde_json::{Value as Json, json};
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::table::Table;
use crate::usage;

const SCRIPT_RULE: &str = r#"
import { integration, warn } from "@denobridge/script-sdk/integration";

export default integration({
  name: "owners",
  hooks: {
    postPlan: ({ planned_state }) => planned_state.tags.owner ? undefined : warn("no owner"),
  },
});
"#;

const REGO_RULE: &str = r#"
package main

warn contains message if {
    some resource in input.resource_changes
    not resource.change.after.tags.owner
    message := sprintf("%s: no owner", [resource.address])
}
"#;

const RESOURCES_PER_VIOLATION: usize = 100;

#[derive(Clone, Copy, Debug)]
enum Checker {
    Review,
    Conftest,
}

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::Deno, Tool::Pipelines])?;
    let denobridge = bench.binary()?;
    let conftest = tools.get(Tool::Pipelines)?.join("conftest");

    let small = bench.scaled(1_000);
    let large = bench.scaled(10_000);
    let dir = bench.create_temp_dir()?;
    write_inputs(&dir, [small, large])?;

    let cases =
        [(Checker::Review, small), (Checker::Conftest, small), (Checker::Review, large), (Checker::Conftest, large)];
    let measurements = bench.measure_cases(&cases, |(checker, count)| {
        let (program, arguments) = match checker {
            Checker::Review => (&denobridge, ["integrations", "review", "--integrations=integrations.json"]),
            Checker::Conftest => (&conftest, ["test", "--no-color", "--policy=rule.rego"]),
        };
        let mut command = Command::new(program);
        command.args(arguments).arg(format!("{count}.json")).current_dir(&dir);
        command.env("PATH", tools.path_env(&[])?).env("HOME", &dir);

        let usage = usage::measure(&mut command, Duration::from_millis(50), |_| {})?;
        usage.ensure_stdout_contains(&format!(" {} warning", count.div_ceil(RESOURCES_PER_VIOLATION)))?;
        Ok(usage.to_json())
    })?;

    let mut table = Table::new("The review of a JSON plan", &[("total CPU, s", "cpu_s")]);
    for ((checker, count), samples) in cases.iter().zip(&measurements) {
        table.add_row(&format!("{count} changes, {checker:?}"), samples)?;
    }

    let [review_small, conftest_small, review_large, conftest_large] = &measurements;
    table.add_target(&format!("CPU, {large} / {small} changes"), review_large.ratio(review_small, "cpu_s")?, 12.0);
    table.add_guard(&format!("CPU, review / Conftest, {small}"), review_small.ratio(conftest_small, "cpu_s")?, 1.31);
    table.add_guard(&format!("CPU, review / Conftest, {large}"), review_large.ratio(conftest_large, "cpu_s")?, 1.08);
    Ok(table)
}

fn write_inputs(dir: &Path, counts: [usize; 2]) -> Result<()> {
    let integration = json!({"name": "owners", "script": "rule.ts", "fail_mode": "hard", "timeout": "1m"});
    std::fs::write(dir.join("integrations.json"), json!({"integration": [integration]}).to_string())?;
    std::fs::write(dir.join("rule.ts"), SCRIPT_RULE)?;
    std::fs::write(dir.join("rule.rego"), REGO_RULE)?;
    std::fs::write(dir.join("main.tf"), "")?;

    for count in counts {
        let (changes, planned): (Vec<_>, Vec<_>) = (0..count).map(new_queue).unzip();
        let plan = json!({
            "format_version": "1.2",
            "planned_values": {"root_module": {"resources": planned}},
            "resource_changes": changes,
        });
        std::fs::write(dir.join(format!("{count}.json")), plan.to_string())?;
    }
    Ok(())
}

/// Returns the entries of a new SQS queue in `resource_changes` and in `planned_values`.
fn new_queue(index: usize) -> (Json, Json) {
    let mut tags = json!({"environment": "production"});
    if !index.is_multiple_of(RESOURCES_PER_VIOLATION) {
        tags["owner"] = "payments".into();
    }

    let values = json!({
        "content_based_deduplication": false, "delay_seconds": 0, "fifo_queue": false, "kms_master_key_id": null,
        "max_message_size": 262_144, "message_retention_seconds": 345_600, "name": format!("queue-{index}"),
        "receive_wait_time_seconds": 0, "region": "eu-west-1", "tags": tags, "tags_all": tags, "timeouts": null,
        "visibility_timeout_seconds": 30,
    });
    let unknown = json!({
        "arn": true, "deduplication_scope": true, "fifo_throughput_limit": true, "id": true,
        "kms_data_key_reuse_period_seconds": true, "name_prefix": true, "policy": true, "redrive_allow_policy": true,
        "redrive_policy": true, "sqs_managed_sse_enabled": true, "tags": {}, "tags_all": {}, "url": true,
    });
    let sensitive = json!({"tags": {}, "tags_all": {}});

    let mut planned = json!({
        "address": format!("aws_sqs_queue.jobs[{index}]"), "mode": "managed", "type": "aws_sqs_queue", "name": "jobs",
        "index": index, "provider_name": "registry.terraform.io/hashicorp/aws",
    });
    let mut change = planned.clone();
    change["change"] = json!({
        "actions": ["create"], "before": null, "after": values, "after_unknown": unknown,
        "before_sensitive": false, "after_sensitive": sensitive,
    });
    planned["values"] = values;
    planned["sensitive_values"] = sensitive;
    (change, planned)
}
