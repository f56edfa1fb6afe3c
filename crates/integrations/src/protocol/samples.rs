//! Sample events for testing an integration without running Terraform or Pulumi.

use std::sync::Arc;

use serde_json::{Value as Json, json};

use super::{
    Action, AddressSource, Counts, Event, HostKind, InstanceEvent, Operation, Phase, Provider, Resource, Run, Stage,
    StageEvent, State,
};
use crate::{Hook, HookSubject, HookTiming};

const SAMPLE_PROVIDER: &str = "registry.terraform.io/hashicorp/example";

/// Returns one event per hook, in lifecycle order.
#[must_use]
pub fn samples() -> Vec<(Hook, Event)> {
    (1..).zip(Hook::ALL).map(|(seq, hook)| (*hook, sample_event(*hook, seq))).collect()
}

fn sample_event(hook: Hook, seq: u64) -> Event {
    let run = sample_run(hook, seq);

    match hook.subject() {
        HookSubject::Instance => {
            Event::Instance { resource: sample_resource(hook), event: Box::new(sample_instance_event(hook)), run }
        }
        HookSubject::Stage => {
            let mut event = StageEvent::new(run);
            if matches!(hook, Hook::PlanStageComplete | Hook::ApplyStageComplete) {
                let counts = Counts { create: 1, ..Counts::default() };
                event.counts = Some(counts);
                event.duration_ms = Some(120);
                event.summary = Some(counts.summary(hook == Hook::ApplyStageComplete));
            }
            Event::Stage(event)
        }
    }
}

fn sample_run(hook: Hook, seq: u64) -> Run {
    let stage = match hook {
        Hook::InitStageStart | Hook::InitStageComplete => Stage::Init,
        Hook::ApplyStageStart
        | Hook::PreApply
        | Hook::PostApply
        | Hook::PreInvokeAction
        | Hook::PostInvokeAction
        | Hook::ApplyStageComplete => Stage::Apply,
        _ => Stage::Plan,
    };

    Run {
        id: "sample".into(),
        seq,
        host: HostKind::Terraform,
        operation: Operation::Apply,
        stage,
        pass: 1,
        phase: if stage == Stage::Apply { Phase::Apply } else { Phase::Plan },
        workspace: Some("default".into()),
        project: Some("sample".into()),
        provider: Some(Provider { address: SAMPLE_PROVIDER.into(), alias_hint: None }),
    }
}

fn sample_resource(hook: Hook) -> Resource {
    let (type_name, id) = match hook {
        Hook::PreReadDataSource | Hook::PostReadDataSource => ("example_zone", None),
        Hook::PreOpenEphemeral | Hook::PostOpenEphemeral => ("example_session", None),
        Hook::PreInvokeAction | Hook::PostInvokeAction => ("example_restart", None),
        Hook::PostApply | Hook::PreRefresh | Hook::PostRefresh => ("example_server", Some("server-1".to_owned())),
        _ => ("example_server", None),
    };
    let name: Arc<str> = "web".into();

    Resource {
        type_name: type_name.into(),
        address: Some(format!("{type_name}.{name}").into()),
        name: Some(name),
        address_source: AddressSource::State,
        module_path: None,
        deposed_key: None,
        urn: None,
        id,
        identity: None,
        provider: SAMPLE_PROVIDER.into(),
    }
}

fn sample_instance_event(hook: Hook) -> InstanceEvent {
    let server = json!({ "name": "web", "size": "small", "tags": { "team": "a" } });
    let created = json!({ "id": "server-1", "name": "web", "size": "small", "tags": { "team": "a" } });
    let planned = Some(State { value: server, redacted: vec!["password".into()], unknown: vec!["id".into()] });
    let actual = |value: Json| Some(State { value, redacted: vec!["password".into()], unknown: Vec::new() });
    let absent = Some(State::default());

    let mut event = InstanceEvent::default();
    match hook {
        Hook::PrePlan => {
            event.prior_state = absent;
            event.proposed_state = planned;
        }
        Hook::PostPlan => {
            event.action = Some(Action::Create);
            event.prior_state = absent;
            event.planned_state = planned;
            event.requires_replace = Some(Vec::new());
        }
        Hook::PreApply => {
            event.action = Some(Action::Create);
            event.prior_state = absent;
            event.planned_state = planned;
        }
        Hook::PostApply => {
            event.action = Some(Action::Create);
            event.prior_state = absent;
            event.new_state = actual(created);
        }
        Hook::PreRefresh => {
            event.prior_state = actual(created);
            event.import = Some(false);
        }
        Hook::PostRefresh => {
            let drifted = json!({ "id": "server-1", "name": "web", "size": "large", "tags": { "team": "a" } });
            event.prior_state = actual(created);
            event.new_state = actual(drifted);
            event.import = Some(false);
            event.drift = Some(vec!["size".into()]);
        }
        // Data sources, ephemeral resources and actions have a configuration instead of a prior state.
        _ => {
            event.config = Some(State { value: json!({ "name": "web" }), ..State::default() });
            if hook == Hook::PostReadDataSource {
                event.new_state = actual(json!({ "name": "web", "zone": "a" }));
            }
        }
    }

    if hook.moment() == HookTiming::After {
        event.diagnostics = Some(Vec::new());
        event.duration_ms = Some(12);
    }
    event
}
