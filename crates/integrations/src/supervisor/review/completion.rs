//! Sends `plan-stage-complete` for one or more finished plans.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::{Value as Json, json};

use crate::Hook;
use crate::configuration::Inclusion;
use crate::engine::{CallContext, Engine, HookCall, Outcome};
use crate::protocol::{Action, Counts, Host, StageEvent};
use crate::saved_plan::SavedPlan;
use crate::unit::Unit;

/// Names of integrations, or source addresses of providers.
type NameSet = BTreeSet<Arc<str>>;

/// Sends the totals of `plans` to the named integrations. `event` supplies the other fields.
pub(in crate::supervisor) async fn complete_plans(
    engine: &Engine,
    host: &Host,
    plans: &[&SavedPlan],
    recipients: &NameSet,
    event: impl Fn() -> StageEvent,
) -> Outcome {
    // An event that covers several plans has no single root module or plan document.
    let only_plan = if let [plan] = plans { Some(*plan) } else { None };
    let no_unit = Unit::default();
    let unit = only_plan.map_or(&no_unit, |plan| &plan.unit);

    let mut combined = Outcome::default();
    for (audience, names) in group_recipients(engine, plans, recipients) {
        let event = event();
        let plan = if audience.includes_plan { only_plan } else { None };
        let context = CallContext { unit: Some(unit), plan, is_check: true, ..CallContext::default() };
        let call = HookCall::for_stage(Hook::PlanStageComplete, &event.run, host, &names, context);

        let params = summarize(plans, &audience.providers, &event);
        let outcome = engine.call_hook(&call, |_| &params).await;
        combined.denied |= outcome.denied;
        combined.diagnostics.extend(outcome.diagnostics);
    }

    combined
}

/// The settings that decide which event an integration receives.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Audience {
    providers: NameSet,
    includes_plan: bool,
}

fn group_recipients(engine: &Engine, plans: &[&SavedPlan], recipients: &NameSet) -> BTreeMap<Audience, NameSet> {
    let providers = || plans.iter().flat_map(|plan| &plan.providers).cloned();

    // The report always receives the totals of all providers.
    let report = Audience { providers: providers().collect(), includes_plan: false };
    let mut groups = BTreeMap::from([(report, NameSet::new())]);

    for integration in &engine.configuration().integrations {
        if !recipients.contains(&integration.name) {
            continue;
        }

        let audience = Audience {
            providers: plans.iter().flat_map(|plan| plan.providers_in_scope(integration)).cloned().collect(),
            includes_plan: integration.includes(Inclusion::Plan),
        };
        groups.entry(audience).or_default().insert(Arc::clone(&integration.name));
    }

    groups
}

/// Replaces the counts and changes of `event` with those of `providers`.
fn summarize(plans: &[&SavedPlan], providers: &NameSet, event: &StageEvent) -> Json {
    // Data sources have no action and are skipped below, so keep the event's count of reads.
    let mut counts = Counts { read: event.counts.unwrap_or_default().read, ..Counts::default() };
    let mut changes = Vec::new();
    let mut removals = Vec::new();

    for plan in plans {
        let root_module = &plan.unit.root_module;

        for change in plan.changes.iter().filter(|change| providers.contains(&change.resource.provider)) {
            let Some(action) = change.action else { continue };

            // A resource that only leaves the state is listed separately and does not count as a change.
            if change.is_removal {
                removals.push(json!({"address": change.address(), "root_module": root_module}));
                continue;
            }

            counts.add(action);
            if action != Action::NoOp {
                changes.push(json!({"address": change.address(), "action": action, "root_module": root_module}));
            }
        }
    }

    let mut params = json!(event);
    params["counts"] = json!(counts);
    params["summary"] = counts.summary(false).into();
    params["changes"] = changes.into();
    params["removals"] = removals.into();
    params
}
