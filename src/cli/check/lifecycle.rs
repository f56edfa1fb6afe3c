//! Takes one resource through create, empty plan, refresh, update, import and destroy.
//!
//! A step returns `None` if the lifecycle cannot continue. The reason has been reported by then.

use denobridge_core::cty::Value;
use denobridge_core::planning::Action;
use denobridge_framework::host::{Plan, ResourceHost, ResourceState};
use tokio_util::sync::CancellationToken;

use super::report::{LifecycleStep, Reporter};

pub(super) struct LifecycleRunner<'a, 'p> {
    resource: &'a ResourceHost<'a>,
    reporter: Reporter<'a, 'p>,
    stop: &'a CancellationToken,
    /// The object to destroy at the end, even if its creation failed.
    state: Option<ResourceState>,
    /// The state from the latest refresh.
    observed: Option<ResourceState>,
    /// The objects that replacements deleted.
    replaced: Vec<ResourceState>,
}

impl<'a, 'p> LifecycleRunner<'a, 'p> {
    pub(super) fn new(resource: &'a ResourceHost<'a>, reporter: Reporter<'a, 'p>, stop: &'a CancellationToken) -> Self {
        Self { resource, reporter, stop, state: None, observed: None, replaced: Vec::new() }
    }

    /// Applies each configuration in turn, then imports the object. [`Self::clean_up`] must follow.
    pub(super) async fn run(&mut self, configurations: &[Value], import: bool) -> Option<()> {
        let mut previous = None;
        let mut has_updated = false;
        for config in configurations {
            let plan = self.plan(config, self.state.clone().as_ref()).await?;
            if let Some(previous) = previous.replace(config) {
                self.reporter.explain_replacement(&plan, previous, config);
            }
            self.apply(&plan, config).await?;
            self.check_idempotent(&plan, config).await?;
            has_updated |= plan.action == Action::Update;
        }
        if !has_updated {
            self.reporter
                .warn("update was not checked", "add an example that changes only props that can be updated in place");
        }
        if import {
            self.import(previous?).await?;
        }
        Some(())
    }

    fn check_interrupted(&self) -> Option<()> {
        (!self.stop.is_cancelled()).then_some(())
    }

    async fn plan(&mut self, config: &Value, prior: Option<&ResourceState>) -> Option<Plan> {
        self.check_interrupted()?;
        let step = self.resource.plan(config, prior).await;
        self.reporter.record_step("plan", &step.report).then_some(step.value)?
    }

    async fn apply(&mut self, plan: &Plan, config: &Value) -> Option<()> {
        self.check_interrupted()?;
        let step = self.resource.apply(plan, config).await;
        let before = std::mem::replace(&mut self.state, step.value);
        self.replaced.extend(before.filter(|before| self.state.as_ref().map(resource_id) != Some(resource_id(before))));
        if !self.reporter.record_step(&plan.action.to_string(), &step.report) {
            self.reporter.report_apply_failure(plan, self.state.as_ref());
            return None;
        }
        self.reporter.report_applied(plan, self.state.as_ref()?);
        Some(())
    }

    /// Expects an empty plan both without a refresh (Pulumi's default) and after one (Terraform's).
    async fn check_idempotent(&mut self, applied: &Plan, config: &Value) -> Option<()> {
        let state = self.state.clone()?;
        let plan = self.plan(config, Some(&state)).await?;
        self.reporter.expect_empty_plan(&plan, LifecycleStep::Apply);

        let step = self.resource.refresh(&state).await;
        let Some(refreshed) = self.reporter.record_step("refresh", &step.report).then_some(step.value)? else {
            let hint = "`create` must wait until the object exists and return an ID that `read` accepts";
            self.reporter.fail("`read` reports that the object does not exist", hint);
            return None;
        };
        self.reporter.check_lost_outputs(config, &state, &refreshed);
        let plan = self.plan(config, Some(&refreshed)).await?;
        let before = self.observed.replace(refreshed.clone()).filter(|_| applied.action == Action::Update);
        self.reporter.expect_empty_plan(&plan, LifecycleStep::Refresh { before_update: before.as_ref() });
        // A difference that has been reported must not distort the plan for the next example.
        if plan.action == Action::NoOp {
            self.state = Some(refreshed);
        }
        Some(())
    }

    async fn import(&mut self, config: &Value) -> Option<()> {
        self.check_interrupted()?;
        let step = self.resource.import(resource_id(self.state.as_ref()?)).await;
        if !self.reporter.record_step("import", &step.report) {
            self.reporter
                .hint("import calls `read` with only the ID and null props; handle that case, or pass --skip-import");
            return None;
        }
        let plan = self.plan(config, Some(&step.value?)).await?;
        self.reporter.expect_empty_plan(&plan, LifecycleStep::Import);
        Some(())
    }

    /// Destroys the object through `resource`, which outlasts an interruption. Returns the objects that may remain.
    pub(super) async fn clean_up(mut self, resource: &ResourceHost<'_>) -> Vec<String> {
        let mut deleted = std::mem::take(&mut self.replaced);
        let mut remaining = Vec::new();
        if let Some(state) = self.state.take() {
            deleted.retain(|replaced| resource_id(replaced) != resource_id(&state));
            let step = resource.destroy(&state).await;
            if self.reporter.record_step("destroy", &step.report) {
                self.reporter.report_success("destroy");
                deleted.push(state);
            } else {
                remaining.push(state);
            }
        }
        for state in deleted {
            if !self.verify_deleted(resource, &state).await {
                remaining.push(state);
            }
        }
        remaining.iter().map(|state| self.reporter.describe_object(state)).collect()
    }

    async fn verify_deleted(&mut self, resource: &ResourceHost<'_>, state: &ResourceState) -> bool {
        let step = resource.refresh(state).await;
        let hint = "`read` must return `{ exists: false }` after the object is deleted";
        if !self.reporter.record_step("refresh after destroy", &step.report) {
            self.reporter.hint(hint);
        } else if step.value.is_some() {
            self.reporter.fail("`read` still finds the object after `delete`", hint);
        }
        step.value.is_none()
    }
}

/// The script's id for an object.
pub(super) fn resource_id(state: &ResourceState) -> &str {
    state.value.attribute("id").and_then(Value::as_str).unwrap_or_default()
}
