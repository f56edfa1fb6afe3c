//! Seeded property tests: secrets of 1 byte to 10 KB reach no event, report or log.

use std::sync::Arc;

use denobridge_core::Call;
use denobridge_core::cty::{Marks, Type, Value};
use denobridge_integrations::protocol::HostKind;
use denobridge_integrations::redaction::SHORTEST;
use proptest::strategy::{Strategy as _, ValueTree as _};
use proptest::test_runner::TestRunner;
use serde_json::json;

use super::collect_outputs;
use super::echo::{self, Procedure, object_with};
use crate::hooks::fixture::{Fixture, PROVIDER_ADDRESS, received_hooks};
use crate::hooks::supervisor::SupervisedRun;
use crate::support::FakeIntegration;

/// The first character of every secret. Nothing else contains it, so even a one-byte leak is detected.
const CANARY: char = '^';

/// Every way in which a request declares a secret.
const SECRET_POSITIONS: [fn(Value) -> Value; 10] = [
    |secret| object_with("password", secret),
    |secret| object_with("password_wo", Value::tuple([secret])),
    |secret| object_with("id", mark_sensitive(secret)),
    |secret| object_with("name", mark_sensitive(secret)),
    |secret| object_with("props", Value::object([("name", mark_sensitive(secret))])),
    |secret| object_with("props", mark_sensitive(Value::object([("path", secret)]))),
    |secret| object_with("props", Value::list(Type::String, [Value::string("first"), mark_sensitive(secret)])),
    |secret| object_with("props", Value::set(Type::String, [mark_sensitive(secret)])),
    |secret| object_with("props", Value::map(Type::String, [("pin", mark_sensitive(secret))])),
    |secret| object_with("props", Value::tuple([Value::object([("deep", secret.with_marks(Marks::SENSITIVE))])])),
];

fn mark_sensitive(value: Value) -> Value {
    value.with_marks(Marks::SECRET)
}

/// One secret from each range of lengths, with characters that formatting escapes or collapses.
fn generate_secrets(runner: &mut TestRunner) -> Vec<String> {
    let middles = ["0,1", "2,3", "4", "5,78", "79,2500", "10238"];
    let generated = middles.map(|length| {
        let pattern = format!(r#"[a-zA-Z0-9 \t"\\<&/%]{{{length}}}[a-z]"#);
        format!("{CANARY}{}", pattern.as_str().new_tree(runner).unwrap().current())
    });
    std::iter::once(CANARY.to_string()).chain(generated).collect()
}

fn assert_redacted(output: &str, secret: &str, case: &str) {
    let case = format!("{case}, {} bytes", secret.len());
    assert!(output.contains("(sensitive)"), "{case}: nothing was redacted");
    assert_eq!(output.lines().find(|line| line.contains(CANARY)), None, "{case}");
    let mut fragments = secret.split(|character: char| !character.is_alphanumeric()).filter(|word| word.len() >= 12);
    assert_eq!(fragments.find(|fragment| output.contains(fragment)), None, "{case}");
}

#[tokio::test]
async fn redacts_every_length_position_and_hook() {
    let mut runner = TestRunner::deterministic();
    for (position, place) in SECRET_POSITIONS.iter().enumerate() {
        for secret in generate_secrets(&mut runner) {
            let quote = json!({"status": "pass", "message": format!("saw {secret}"), "metadata": {"saw": secret}});
            let fake = FakeIntegration::new(json!({"post_plan_resource": {"result": quote}}));
            let run =
                if position % 2 == 0 { Some(SupervisedRun::new(&[&fake], "terraform apply").await) } else { None };
            let fixture = run.as_ref().map_or_else(
                || Fixture::new(&[&fake]),
                |run| run.connect_provider(PROVIDER_ADDRESS, HostKind::Terraform),
            );
            let call = Call::new().with_log(Arc::clone(&fake.log) as _);
            let provider = echo::hooked_provider(&fixture, &secret);
            for procedure in Procedure::WITH_HOOKS {
                procedure.call(&provider, &call, &place(Value::string(&secret))).await;
            }
            fixture.finish().await;
            if let Some(run) = run {
                run.wrapper.finish().await;
            }
            assert_eq!(
                received_hooks(&fake).iter().filter(|hook| hook.starts_with("post_")).count(),
                Procedure::WITH_HOOKS.len()
            );
            assert_redacted(&collect_outputs(&fake, &fixture), &secret, &format!("position {position}"));
        }
    }
}

#[tokio::test]
async fn redacts_output_before_truncation() {
    for secret in
        generate_secrets(&mut TestRunner::deterministic()).into_iter().filter(|secret| secret.len() >= SHORTEST)
    {
        let across = |limit: usize| format!("{}{secret}", ".".repeat(limit - 3));
        let behaviours = [
            json!({"result": {"status": "warn", "message": across(2000)}}),
            json!({"result": {"status": across(180)}}),
            json!({"error": {"code": 1, "message": across(2000)}}),
            json!({"line": across(200)}),
            json!({"log": {"level": "warn", "message": across(16 << 10)}}),
            json!({"stderr": format!("{}\n{}", across(300), across(16 << 10)), "die": 1}),
        ];
        for (index, behaviour) in behaviours.into_iter().enumerate() {
            let fake = FakeIntegration::new(json!({"post_plan_resource": behaviour}));
            let fixture = Fixture::new(&[&fake]);
            let call = Call::new().with_log(Arc::clone(&fake.log) as _);
            let value =
                object_with("password", Value::string(&secret)).with_attribute("name", Value::string(across(80)));
            Procedure::Plan.call(&echo::hooked_provider(&fixture, &secret), &call, &value).await;
            fixture.finish().await;
            let output = collect_outputs(&fake, &fixture);
            assert!(output.contains(&".".repeat(100)), "behaviour {index} produced no output");
            assert_redacted(&output, &secret, &format!("behaviour {index}"));
        }
    }
}
