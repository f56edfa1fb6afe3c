//! The lifecycle steps of a resource. Each step prints its result and records failures.

use denobridge_core::cty::Value;
use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_core::planning::{Action, same_value};
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_framework::host::{Plan, Report, ResourceHost, ResourceState};
use denobridge_script_provider::generic::Runtime;

use super::ScriptTarget;
use crate::cli::local::printer::Printer;
use crate::cli::local::summary::RunSummary;

/// The run of one resource.
pub(super) struct ResourceSession<'s> {
    resource: ResourceHost<'s>,
    printer: &'s Printer,
    findings: RunSummary<'s>,
    target: &'s ScriptTarget,
    runtime: &'s Runtime,
}

impl<'s> ResourceSession<'s> {
    pub(super) fn new(
        resource: ResourceHost<'s>,
        printer: &'s Printer,
        target: &'s ScriptTarget,
        runtime: &'s Runtime,
    ) -> Self {
        Self { resource, printer, findings: RunSummary::new(printer), target, runtime }
    }

    /// Returns the script's methods and options. Without a schema, they are known only once the script has run.
    fn lifecycle(&self) -> Lifecycle {
        self.target.lifecycle.or_else(|| self.runtime.declared_lifecycle()).unwrap_or_default()
    }

    /// Reports an object that a delete or a replacement has left in place.
    fn note_retained(&self, state: &ResourceState) {
        let id = state.value.attribute("id").map(|id| self.printer.format_value(id)).unwrap_or_default();
        self.printer.note(&format!("the script has no `delete`, so the object {id} remains and only left the state"));
    }

    pub(super) fn resource(&self) -> &ResourceHost<'s> {
        &self.resource
    }

    /// Sends subsequent requests through another host.
    pub(super) fn set_resource(&mut self, resource: ResourceHost<'s>) {
        self.resource = resource;
    }

    pub(super) fn has_failed(&self) -> bool {
        self.findings.has_failed()
    }

    /// Records a failure that has no diagnostic.
    pub(super) fn fail(&mut self, step: &str, reason: &str) {
        self.findings.fail(step, reason);
    }

    /// Prints the diagnostics of a step and returns whether it succeeded.
    pub(super) fn record_step(&mut self, step: &str, report: &Report) -> bool {
        self.findings.record_step(step, report)
    }

    /// The user's configuration, if it matches the schema.
    pub(super) fn validate_config(&mut self, raw_config: &Value) -> Option<Value> {
        match self.resource.config(raw_config) {
            Ok(config) => Some(config),
            Err(diagnostics) => {
                self.record_step("configuration", &Report { diagnostics, ..Report::default() });
                None
            }
        }
    }

    pub(super) async fn plan(&mut self, config: &Value, prior: Option<&ResourceState>) -> Option<Plan> {
        let step = self.resource.plan(config, prior).await;
        if !self.record_step("plan", &step.report) {
            return None;
        }

        if let Some(plan) = &step.value {
            self.printer.print_plan(&self.resource, plan);
            if plan.action == Action::Replace && !self.lifecycle().updates {
                self.printer.note("the script has no `update`, so a change replaces the object");
            }
        }
        step.value
    }

    /// Plans again, as Terraform's next run would, and expects no changes.
    pub(super) async fn expect_empty_plan(&mut self, config: &Value, state: &ResourceState) {
        self.printer.heading("plan again (expecting no changes)");
        if let Some(plan) = self.plan(config, Some(state)).await
            && plan.action != Action::NoOp
        {
            if self.lifecycle().always_plans && !Self::changes_props(&plan, config) {
                self.printer.note("the script has `alwaysPlan`, so it may request a change in every plan");
                return;
            }

            self.fail(
                "plan again",
                "the plan is not empty after apply: either `read` returns props that differ from the \
                 configuration, or `modifyPlan` always requests a change",
            );
            if self.target.is_typed {
                self.printer.note(
                    &HintLine("run `denobridge check` to find the schema keyword that fixes each difference")
                        .to_string(),
                );
            }
        }
    }

    /// Returns `true` if a plan gives a configured value to an attribute that has another one in the state.
    fn changes_props(plan: &Plan, config: &Value) -> bool {
        let Some(before) = &plan.before else { return true };

        config.as_entries().into_iter().flatten().filter(|(_, value)| !value.is_null()).any(|(name, _)| {
            let values = before.value.attribute(name).zip(plan.after.attribute(name));
            values.is_some_and(|(before, after)| after.is_wholly_known() && !same_value(before, after))
        })
    }

    /// Applies a plan and returns the new state.
    pub(super) async fn apply(&mut self, plan: &Plan, config: &Value) -> Option<ResourceState> {
        let step = self.resource.apply(plan, config).await;

        if self.record_step(&plan.action.to_string(), &step.report) {
            self.printer.success(match plan.action {
                Action::NoOp => "nothing to do",
                Action::Create => "created",
                Action::Update => "updated",
                Action::Replace => "replaced",
                Action::Delete => "deleted",
            });

            if let Some(replaced) = &plan.before
                && plan.action == Action::Replace
                && !self.lifecycle().deletes
            {
                self.note_retained(replaced);
            }

            // The plan already showed the known values.
            if let Some(state) = &step.value {
                let planned = self.resource.marked(&plan.after);
                self.printer.print_computed(&planned, &self.resource.marked(&state.value));
            }
        }

        // A failed creation can still leave an object behind.
        if let Some(state) = &step.value
            && state.tainted
        {
            let id = state.value.attribute("id").map(|id| self.printer.format_value(id)).unwrap_or_default();
            self.printer.note(&format!("the object {id} was only partially created; the next apply will replace it"));
        }
        step.value
    }

    /// Refreshes the state and prints any drift.
    pub(super) async fn refresh(&mut self, state: &ResourceState) -> Option<ResourceState> {
        let step = self.resource.refresh(state).await;
        if !self.record_step("read", &step.report) {
            return step.value;
        }

        let Some(refreshed) = step.value else {
            self.printer.note("the object no longer exists");
            return None;
        };

        if !self.lifecycle().reads {
            self.printer.note("skipped: the script has no `read`, so the stored values stay");
            return Some(refreshed);
        }

        if same_value(&refreshed.value, &state.value) {
            self.printer.success("read: no changes");
            return Some(refreshed);
        }

        self.printer.note("the object has changed:");
        let before = self.resource.marked(&state.value);
        let after = self.resource.marked(&refreshed.value);
        self.printer.print_changes(&before, &after, &[]);

        // Without a schema, `read` can drop a state field, and references to that field then become null.
        if !self.target.is_typed {
            self.warn_missing_state_fields(&state.value, &refreshed.value);
        }
        Some(refreshed)
    }

    /// Warns if `read` omits a state field, because references to it become null.
    fn warn_missing_state_fields(&mut self, before: &Value, after: &Value) {
        let is_set = |object: &Value, name: &str| object.attribute(name).is_some_and(|value| !value.is_null());

        for (name, field) in [("state", "state"), ("sensitive_state", "sensitiveState")] {
            if is_set(before, name) && !is_set(after, name) {
                let summary = format!("`read` did not return `{field}`");
                let message = "The next refresh will store the field as null, which breaks references to it.";
                let hint = "return the complete state from `read`, as `create` and `update` do";
                let detail = Hinted::new(message).or_hint(hint);
                self.findings.warn(&summary, &detail.to_string());
            }
        }
    }

    pub(super) async fn import(&mut self, id: &str) -> Option<ResourceState> {
        let step = self.resource.import(id).await;
        if self.record_step("import", &step.report)
            && let Some(state) = &step.value
        {
            self.printer.success("imported");
            let null = Value::null(self.resource.schema().implied_type());
            self.printer.print_changes(&null, &self.resource.marked(&state.value), &[]);
        }
        step.value
    }

    pub(super) async fn destroy(&mut self, state: &ResourceState) -> Option<ResourceState> {
        let step = self.resource.destroy(state).await;
        if !self.record_step("delete", &step.report) {
            return step.value;
        }

        if self.lifecycle().deletes {
            self.printer.success("deleted");
        } else {
            self.note_retained(state);
        }
        step.value
    }

    /// Prints the summary and returns whether the run succeeded.
    pub(super) fn print_summary(self, success_message: &str) -> bool {
        self.findings.print_summary(success_message)
    }
}
