//! Sends plans to integrations while no host is running.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::Diagnostics;

use super::completion::complete_plans;
use super::replay::{PlanOrigin, PlanReplay};
use crate::configuration::Inclusion;
use crate::engine::Engine;
use crate::protocol::Operation;
use crate::saved_plan::SavedPlan;
use crate::supervisor::stages::StageTracker;

/// Checks all plans as a single run.
///
/// `plan-stage-complete` is sent only if `is_complete` is set, since its totals would be wrong if a plan were missing
/// or omitted some resources.
pub(crate) async fn check_plans(
    engine: &Arc<Engine>,
    plans: &[(SavedPlan, PlanOrigin)],
    is_complete: bool,
) -> Diagnostics {
    let stages = StageTracker::new(Arc::clone(engine), Operation::Plan, Arc::new(|_| {}), None);
    let mut diagnostics = Diagnostics::new();

    // Start every stage before sending events, since an integration may reset its totals when a stage starts.
    let mut replays = Vec::new();
    for (index, (plan, origin)) in plans.iter().enumerate() {
        plan.register_secrets(engine.known_secrets());
        let host = index.to_string().into();
        stages.begin_command(&host).await;

        let replay = PlanReplay::new(engine, &stages, origin, plan);
        let outcome = replay.start_stages(&host).await;
        diagnostics.extend(outcome.diagnostics);
        if !outcome.denied {
            replays.push(replay);
        }
    }

    for replay in &replays {
        diagnostics.extend(replay.send_plan_events(Vec::new()).await);
    }

    if is_complete {
        // A plan document describes a single plan, so integrations that include it receive one event per plan.
        for replay in replays.chunks(1) {
            diagnostics.extend(send_totals(engine, replay, true).await);
        }

        // All other integrations receive one event with the totals of every plan.
        diagnostics.extend(send_totals(engine, &replays, false).await);
    }

    for replay in &replays {
        diagnostics.extend(replay.send_apply_events().await);
    }

    diagnostics
}

/// Sends `plan-stage-complete` with the totals of `replays`.
///
/// `includes_plan` selects the recipients: either the integrations that set `include = ["plan"]`, or all the others.
async fn send_totals(engine: &Engine, replays: &[PlanReplay<'_>], includes_plan: bool) -> Diagnostics {
    let Some(first) = replays.first() else { return Diagnostics::new() };
    let plans: Vec<&SavedPlan> = replays.iter().map(|replay| replay.plan).collect();

    let recipients: BTreeSet<_> = engine
        .configuration()
        .integrations
        .iter()
        .filter(|integration| plans.iter().any(|plan| plan.is_in_scope(integration)))
        .filter(|integration| integration.includes(Inclusion::Plan) == includes_plan)
        .map(|integration| Arc::clone(&integration.name))
        .collect();
    if recipients.is_empty() {
        return Diagnostics::new();
    }

    let event = || {
        let mut event = first.stage_event();

        // Keep the workspace and project only if all plans agree on them.
        if replays.iter().any(|replay| replay.origin.location.workspace != event.run.workspace) {
            event.run.workspace = None;
        }
        if replays.iter().any(|replay| replay.origin.location.project != event.run.project) {
            event.run.project = None;
        }

        event.workspace.clone_from(&event.run.workspace);
        event.duration_ms = Some(0);
        event
    };

    complete_plans(engine, &first.origin.host, &plans, &recipients, event).await.diagnostics
}
