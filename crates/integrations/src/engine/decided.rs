//! Withholds the plan events that an apply repeats for a change that a policy has already decided.
//!
//! A policy that adds up its changes would otherwise count them twice.

use std::cell::LazyCell;
use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::Value as Json;

use super::HookCall;
use super::blind_spots::{HiddenPaths, PLANNED_STATES};
use crate::Hook;
use crate::configuration::Integration;
use crate::protocol::{HookResult, Phase};
use crate::saved_plan::InstanceChange;

/// The checks of plans that need no second call.
#[derive(Default)]
pub(super) struct DecidedChecks(Mutex<HashMap<CheckKey, DecidedCheck>>);

#[derive(PartialEq, Eq, Hash)]
struct CheckKey {
    integration: Arc<str>,
    hook: Hook,
    root_module: Option<Arc<str>>,
    workspace: Option<Arc<str>>,
    resource: String,
}

impl CheckKey {
    fn new(call: &HookCall<'_>, integration: &Integration, root: Option<Arc<str>>, change: &InstanceChange) -> Self {
        Self {
            integration: Arc::clone(&integration.name),
            hook: call.hook,
            root_module: root,
            workspace: call.run.workspace.clone(),
            resource: change.key().to_owned(),
        }
    }
}

#[derive(Clone)]
struct DecidedCheck {
    event: Arc<str>,
    /// Whether the result holds for any value of the event's unknown paths.
    ignores_unknown: bool,
}

impl DecidedChecks {
    /// Records the response to an event of a plan that is being checked.
    pub(super) fn record(
        &self,
        call: &HookCall<'_>,
        integration: &Integration,
        response: &HookResult,
        event: &Arc<str>,
    ) {
        let may_repeat = call.context.is_check && call.run.phase == Phase::Plan;
        let Some(change) = call.context.change.filter(|_| may_repeat && is_plan_hook(call, integration)) else {
            return;
        };
        if change.resource.deposed_key.is_some() {
            return;
        }

        let root = call.context.unit.and_then(|unit| unit.root_module.clone());
        let key = CheckKey::new(call, integration, root, change);

        // Any other blind spot needs a second call, even if its value is still unknown then.
        let hidden = LazyCell::new(|| HiddenPaths::of_event(event));
        let is_unset = |path: &String| hidden.is_unset_argument(call.context.unset, path);
        if response.is_denial() || !response.blind_spots.iter().flatten().all(is_unset) {
            self.0.lock().remove(&key);
            return;
        }

        let ignores_unknown = response.used_unknown == Some(false);
        self.0.lock().insert(key, DecidedCheck { event: Arc::clone(event), ignores_unknown });
    }

    /// Returns `true` if the integration has decided every change that `event` may belong to, with the same values.
    pub(super) fn covers(&self, call: &HookCall<'_>, integration: &Integration, event: &str) -> bool {
        let has_change = call.context.change.is_some() || !call.context.candidates.is_empty();
        if !has_change || !is_plan_hook(call, integration) || call.run.phase != Phase::Apply {
            return false;
        }

        let event: Json = serde_json::from_str(event).unwrap_or_default();
        let root = event["run"]["root_module"].as_str().map(Arc::from);

        // Without an address, the event of a replacement is that of its creation.
        let fields =
            if call.context.change.is_some() { &["action", "prior_state", "provider_config"][..] } else { &[] };

        let mut changes = call.context.change.into_iter().chain(call.context.candidates.iter().map(Arc::as_ref));
        changes.all(|change| {
            let check = self.0.lock().get(&CheckKey::new(call, integration, root.clone(), change)).cloned();
            check.is_some_and(|check| check.holds_for(&event, fields))
        })
    }
}

impl DecidedCheck {
    /// Returns `true` if `event` has the same `fields` and planned values, apart from those that the hook has ignored.
    fn holds_for(&self, event: &Json, fields: &[&str]) -> bool {
        let first: Json = serde_json::from_str(&self.event).unwrap_or_default();
        let ignored = HiddenPaths::of_json(if self.ignores_unknown { &first } else { &Json::Null });

        fields.iter().all(|field| first[field] == event[field])
            && PLANNED_STATES.iter().all(|state| is_same(&first[state], &event[state], state, &ignored))
    }
}

fn is_plan_hook(call: &HookCall<'_>, integration: &Integration) -> bool {
    integration.is_strict() && matches!(call.hook, Hook::PrePlan | Hook::PostPlan)
}

/// Returns `true` if the values at `path` differ only where `ignored` lists the first one as unknown.
fn is_same(first: &Json, second: &Json, path: &str, ignored: &HiddenPaths) -> bool {
    match (first, second) {
        _ if first == second => true,
        (Json::Null, _) => ignored.is_unknown(path),
        (Json::Object(first_fields), Json::Object(second_fields)) => {
            let mut keys = first_fields.keys().chain(second_fields.keys());
            keys.all(|key| is_same(&first[key], &second[key], &format!("{path}[{}]", Json::from(&**key)), ignored))
        }
        // A set omits its unknown elements.
        (Json::Array(first), Json::Array(second)) if ignored.is_unknown(&format!("{path}[]")) => {
            first.iter().all(|element| second.contains(element))
        }
        (Json::Array(first), Json::Array(second)) if first.len() == second.len() => {
            let mut pairs = first.iter().zip(second).enumerate();
            pairs.all(|(index, (first, second))| is_same(first, second, &format!("{path}[{index}]"), ignored))
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn decision_holds_only_for_ignored_values() {
        let state = json!({"size": 1, "groups": ["a"], "ports": [80, null], "tags": {"team": "a"}});
        let unknown = ["key", "groups[]", "ports[1]", r#"tags["a.b"]"#];
        let first = json!({"action": "create", "planned_state": state, "unknown": {"planned_state": unknown}});

        let holds = |ignores_unknown, field: &str, value: &Json| {
            let mut second = first.clone();
            second["planned_state"][field] = value.clone();
            DecidedCheck { event: first.to_string().into(), ignores_unknown }.holds_for(&second, &["action"])
        };

        for (field, value, expected) in [
            ("key", json!("k"), true),
            ("groups", json!(["b", "a"]), true),
            ("ports", json!([80, 443]), true),
            ("tags", json!({"team": "a", "a.b": "c"}), true),
            ("size", json!(2), false),
            ("size", Json::Null, false),
            ("acl", json!("public"), false),
            ("groups", json!(["b"]), false),
            ("ports", json!([22, 443]), false),
            ("tags", json!({"team": "a", "other": "c"}), false),
        ] {
            assert_eq!(holds(true, field, &value), expected, "{field} = {value}");
            assert!(!holds(false, field, &value), "{field} = {value}");
        }
        assert!(holds(false, "size", &json!(1)));
    }
}
