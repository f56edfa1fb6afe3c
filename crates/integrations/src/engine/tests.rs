//! Tests of response effects and metadata limits.

use std::sync::Arc;

use serde_json::{Map, Value as Json, json};

use super::effect::{HookPosition, ResponseEffect, response_effect};
use super::metadata::MetadataBudget;
use crate::Hook;
use crate::configuration::{FailMode, Integration, Program};
use crate::process::Failure;
use crate::protocol::{HookResult, RequestedAction, Status};

fn integration(fail_mode: FailMode) -> Integration {
    Integration { fail_mode, ..Integration::new("fake", Program::Command(vec!["fake".into()]), "") }
}

fn hook_response(status: Status, action: Option<RequestedAction>) -> Result<HookResult, Failure> {
    Ok(HookResult {
        status,
        message: None,
        messages: None,
        metadata: None,
        action,
        blind_spots: None,
        used_address: None,
        used_unknown: None,
    })
}

/// The table of `crates/integrations/spec/protocol.md`: for each of pass, warn, fail, halt and a fault, what becomes of it.
#[test]
fn effects_match_documented_table() {
    use ResponseEffect::{ApplyDenied, Denied, DeniedAndHalt, Error, Logged, Warning, WarningAndHalt};
    let results = [
        hook_response(Status::Pass, None),
        hook_response(Status::Warn, None),
        hook_response(Status::Fail, None),
        hook_response(Status::Pass, Some(RequestedAction::Halt)),
        Err(Failure::ShutDown),
    ];
    let soft = [Logged, Warning, Warning, Warning, Warning];
    let table = [
        (FailMode::Soft, Hook::PrePlan, soft),
        (FailMode::Soft, Hook::PostPlan, soft),
        (FailMode::Soft, Hook::PostApply, soft),
        (FailMode::Soft, Hook::PlanStageComplete, [Logged; 5]),
        (FailMode::Hard, Hook::PrePlan, [Logged, Warning, DeniedAndHalt, DeniedAndHalt, Denied]),
        (FailMode::Hard, Hook::ApplyStageStart, [Logged, Warning, DeniedAndHalt, DeniedAndHalt, Denied]),
        (FailMode::Hard, Hook::PostPlan, [Logged, Warning, Error, Error, Error]),
        (FailMode::Hard, Hook::PostRefresh, [Logged, Warning, Error, Error, Error]),
        (FailMode::Hard, Hook::PostApply, [Logged, Warning, WarningAndHalt, WarningAndHalt, WarningAndHalt]),
        (FailMode::Hard, Hook::PostInvokeAction, [Logged, Warning, WarningAndHalt, WarningAndHalt, WarningAndHalt]),
        (FailMode::Hard, Hook::PlanStageComplete, [Logged, Logged, ApplyDenied, ApplyDenied, ApplyDenied]),
        (FailMode::Hard, Hook::ApplyStageComplete, [Logged, Logged, ApplyDenied, ApplyDenied, Logged]),
    ];
    for (fail_mode, hook, expected) in table {
        let integration = integration(fail_mode);
        let effects =
            results.each_ref().map(|result| response_effect(&integration, HookPosition::from_hook(hook), result));
        assert_eq!(effects, expected, "{fail_mode:?} {hook}");
    }
}

#[test]
fn enforces_metadata_limits() {
    let refused = |metadata: Json| {
        let Json::Object(metadata) = metadata else { panic!("no object") };
        MetadataBudget::default().accept(&"fake".into(), Some(&metadata)).1
    };
    assert_eq!(refused(json!({"cost.monthly_delta-1": {"a": [1]}})), None);
    assert!(refused(json!({"Cost": 1})).unwrap().contains("invalid key \"Cost\""));
    assert!(refused(json!({"": 1})).is_some());
    assert!(refused(json!({"k".repeat(65): 1})).is_some());
    let nested = |levels: usize| (0..levels).fold(json!(1), |inner, _| json!([inner]));
    assert_eq!(refused(json!({"a": nested(7)})), None);
    assert!(refused(json!({"a": nested(8)})).unwrap().contains("8 levels"));
    assert!(refused(json!({"a": "x".repeat(17_000)})).unwrap().contains("16384"));
}

#[test]
fn limits_total_metadata_per_integration() {
    let metadata = Map::from_iter([("a".to_owned(), json!("x".repeat(16_000)))]);
    let (all, name): (_, Arc<str>) = (MetadataBudget::default(), "fake".into());
    let kept = (0..100).filter(|_| all.accept(&name, Some(&metadata)).0.is_some()).count();
    assert_eq!(kept, (1 << 20) / 16_008);
    assert!(all.accept(&"other".into(), Some(&metadata)).0.is_some());
}
