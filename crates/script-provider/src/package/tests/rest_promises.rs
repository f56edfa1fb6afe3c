//! Runs the manual's promises about REST APIs through the provider.
//!
//! The cases and their mock server are in `libraries/typescript/tests/promises`. Its `main.ts` prints a package with one script for
//! each case, and then one [`Command`] per line. This test runs each command in the embedded host, and sends the outcome back.
//! Set `PROMISE` to a part of a sentence to run only the cases that quote it.

use std::collections::HashMap;
use std::process::Stdio;

use denobridge_framework::host::Report;
use denobridge_test_macros::needs;
use denobridge_test_support::project_root;
use serde::Deserialize;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

use super::{
    Host, HostOptions, Json, ResourceState, Severity, Type, Value, build_provider, deno, json, package, script,
    state_json, value,
};
use crate::client::values::to_json;
use crate::package::process_mode::ProcessMode;

/// The string that stands for an unknown value in a configuration.
const UNKNOWN: &str = "(unknown)";

#[derive(Deserialize)]
struct Scripts {
    permissions: Vec<String>,
    descriptions: serde_json::Map<String, Json>,
}

#[derive(Deserialize)]
struct Command {
    name: String,
    #[serde(flatten)]
    operation: Operation,
}

#[derive(Deserialize)]
#[serde(tag = "operation", rename_all = "lowercase")]
enum Operation {
    Plan {
        config: Json,
    },
    Apply {
        config: Json,
    },
    Refresh,
    Import {
        id: String,
    },
    Destroy,
    /// Turns the state into one of an earlier release, which has these attributes and no private data.
    Age {
        attributes: Json,
    },
    Read {
        config: Json,
    },
}

fn config_value(config: &Json) -> Value {
    let attributes = config.as_object().unwrap().iter().map(|(name, item)| {
        let item = if item == UNKNOWN { Value::unknown(Type::String) } else { value(item) };
        (name.as_str(), item)
    });

    Value::object(attributes)
}

fn render(report: &Report) -> Vec<String> {
    let diagnostics = report.diagnostics.iter().map(|diagnostic| {
        let severity = if diagnostic.severity == Severity::Error { "error" } else { "warning" };
        format!("{severity}: {}\n{}", diagnostic.summary, diagnostic.detail)
    });
    let violations = report.violations.iter().map(|violation| format!("violation: {violation:?}"));

    diagnostics.chain(violations).collect()
}

/// Runs a command, updates `state` as Terraform would, and returns the outcome.
async fn run(host: &Host, command: &Command, state: &mut Option<ResourceState>) -> Json {
    let type_name = format!("infra_{}", command.name);
    let resource = || host.resource(&type_name, "test").unwrap();

    let mut action = None;
    let report = match &command.operation {
        Operation::Plan { config } | Operation::Apply { config } => {
            let config = match resource().config(&config_value(config)) {
                Ok(config) => config,
                Err(problems) => return json!({ "diagnostics": [format!("invalid configuration: {problems:?}")] }),
            };

            let planned = resource().plan(&config, state.as_ref()).await;
            let mut report = planned.report;
            action = planned.value.as_ref().map(|plan| format!("{:?}", plan.action));

            let should_apply = matches!(command.operation, Operation::Apply { .. }) && !report.failed();
            if let Some(plan) = planned.value.filter(|_| should_apply) {
                let applied = resource().apply(&plan, &config).await;
                report.extend(applied.report);
                *state = applied.value;
            }
            report
        }
        Operation::Refresh => {
            let Some(prior) = state.as_ref() else { return json!({ "diagnostics": ["no state"] }) };

            let refreshed = resource().refresh(prior).await;
            if !refreshed.report.failed() {
                *state = refreshed.value;
            }
            refreshed.report
        }
        Operation::Import { id } => {
            let imported = resource().import(id).await;
            *state = imported.value;
            imported.report
        }
        Operation::Destroy => {
            let Some(prior) = state.as_ref() else { return json!({ "diagnostics": ["no state"] }) };

            let planned = resource().plan_destroy(prior).await;
            let mut report = planned.report;

            let applied = resource().apply(&planned.value.unwrap(), &Value::null(Type::Dynamic)).await;
            report.extend(applied.report);
            *state = applied.value;
            report
        }
        Operation::Age { attributes } => {
            let stored = state.as_mut().unwrap();
            for (name, item) in attributes.as_object().unwrap() {
                stored.value = stored.value.clone().with_attribute(name.as_str(), value(item));
            }

            stored.private.clear();
            Report::default()
        }
        Operation::Read { config } => {
            let source = host.data_source(&type_name, "test").unwrap();
            let config = source.config(&config_value(config)).unwrap();

            let read = source.read(&config).await;
            return json!({ "diagnostics": render(&read.report), "state": read.value.as_ref().map(to_json) });
        }
    };

    json!({ "diagnostics": render(&report), "action": action, "state": state.as_ref().map(state_json) })
}

#[needs(deno)]
#[tokio::test]
async fn rest_resources_keep_their_promises() {
    let dir = tempfile::tempdir().unwrap();
    let library = project_root().join("libraries/typescript");

    let mut cases = tokio::process::Command::new(deno())
        .args(["run", "--quiet", "--allow-all", "tests/promises/main.ts"])
        .arg(dir.path())
        .current_dir(&library)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut input = cases.stdin.take().unwrap();
    let mut lines = BufReader::new(cases.stdout.take().unwrap()).lines();

    let first_line = lines.next_line().await.unwrap().expect("the cases failed to load");
    let Scripts { permissions, descriptions } = serde_json::from_str(&first_line).unwrap();
    let scripts = descriptions
        .into_iter()
        .map(|(file, description)| script(&file, dir.path().join(&file).to_str().unwrap(), &permissions, description));

    let mut package = package(scripts.collect());
    package.config_file = Some(library.join("deno.json").to_str().unwrap().to_owned());
    ProcessMode::Shared.store(&mut package);

    let host = Host::start(build_provider(&package).unwrap(), HostOptions::default()).await.unwrap();
    let settings = json!({ "permissions": { "all": true }, "deno": { "deno_binary_path": deno() } });
    host.configure(&value(&settings)).await.expect_ok();

    let mut states: HashMap<String, Option<ResourceState>> = HashMap::new();
    while let Some(line) = lines.next_line().await.unwrap() {
        let command: Command = serde_json::from_str(&line).unwrap();
        let state = states.entry(command.name.clone()).or_default();

        let outcome = run(&host, &command, state).await;
        input.write_all(format!("{outcome}\n").as_bytes()).await.unwrap();
    }

    assert!(cases.wait().await.unwrap().success(), "a promise failed; see the output above");
}
