//! Turns plans into findings that name an attribute and the fix.

use std::collections::HashSet;

use denobridge_core::cty::{Path, PathStep, Value};
use denobridge_core::planning::{Action, same_value};
use denobridge_framework::host::{Plan, Report, ResourceHost, ResourceState};

use super::diff::{DiffCause, Difference, diff_values};
use super::lifecycle::resource_id;
use super::target::CheckTarget;
use crate::cli::local::names;
use crate::cli::local::summary::RunSummary;

/// The step after which a plan must be empty.
#[derive(Clone, Copy)]
pub(super) enum LifecycleStep<'s> {
    Apply,
    Refresh { before_update: Option<&'s ResourceState> },
    Import,
}

/// Reports the findings of one resource.
pub(super) struct Reporter<'a, 'p> {
    subject: &'a CheckTarget,
    resource: &'a ResourceHost<'a>,
    findings: &'a mut RunSummary<'p>,
    /// Each problem is explained once, however many plans and list items show it.
    reported: HashSet<(Path, DiffCause)>,
    /// The outputs for which `x-stable` has been suggested.
    stable: HashSet<Path>,
}

impl<'a, 'p> Reporter<'a, 'p> {
    pub(super) fn new(
        subject: &'a CheckTarget,
        resource: &'a ResourceHost<'a>,
        findings: &'a mut RunSummary<'p>,
    ) -> Self {
        Self { subject, resource, findings, reported: HashSet::new(), stable: HashSet::new() }
    }

    pub(super) fn report_success(&self, step: &str) {
        self.findings.printer.success(step);
    }

    pub(super) fn hint(&self, hint: &str) {
        self.findings.printer.note(&format!("hint: {hint}"));
    }

    pub(super) fn warn(&mut self, summary: &str, hint: &str) {
        self.findings.warn(summary, &format!("hint: {hint}"));
    }

    pub(super) fn fail(&mut self, problem: &str, hint: &str) {
        self.findings.fail(&self.subject.type_name, problem);
        self.hint(hint);
    }

    /// Prints the diagnostics of a step and returns whether it succeeded.
    pub(super) fn record_step(&mut self, step: &str, report: &Report) -> bool {
        if report.failed() {
            self.findings.printer.failure(&format!("{step} failed"));
        }
        self.findings.record_step(&self.subject.type_name, report)
    }

    /// Identifies an object by type and id.
    pub(super) fn describe_object(&self, state: &ResourceState) -> String {
        format!("{} with id {:?}", self.subject.type_name, self.findings.printer.redact(resource_id(state)))
    }

    /// Reports a successful apply, and the outputs that an update left unchanged.
    pub(super) fn report_applied(&mut self, plan: &Plan, state: &ResourceState) {
        self.report_success(&format!("{}: {}", plan.action, self.describe_object(state)));
        let Some(before) = plan.before.as_ref().filter(|_| plan.action == Action::Update) else { return };
        let outputs =
            names::declared_attributes(&self.resource.schema().block, &plan.after, |attribute| attribute.computed);
        let unknown = outputs.as_entries().into_iter().flatten().filter(|(_, value)| !value.is_known());
        for path in unknown.map(|(name, _)| Path::root().attribute(&**name)) {
            if is_unchanged(&path, &before.value, &state.value) && self.stable.insert(path.clone()) {
                self.findings.printer.note(&format!(
                    r#"note: `{}` was unknown in the plan but did not change; if updates never change it, add "x-stable": true to its schema"#,
                    self.script_path(&path)
                ));
            }
        }
    }

    /// Adds a hint to a failed apply. `state` is the object that is known to exist.
    pub(super) fn report_apply_failure(&self, plan: &Plan, state: Option<&ResourceState>) {
        let changed: Vec<_> =
            self.changed_props(plan).iter().map(|change| format!("`{}`", self.script_path(&change.path))).collect();
        if state.is_none() {
            self.hint(
                "`create` did not report an ID; if it created an object before failing, delete that object manually",
            );
        } else if plan.action == Action::Update && !changed.is_empty() {
            self.hint(&format!(
                r#"the failed update tried to change {}; add "x-replaces": true to any prop that cannot change in place"#,
                changed.join(", ")
            ));
        }
    }

    /// Explains each attribute that forces a replacement between two examples.
    pub(super) fn explain_replacement(&mut self, plan: &Plan, previous: &Value, config: &Value) {
        for path in &plan.requires_replace {
            let name = self.script_path(path);
            // Write-only props force replacement through a computed version attribute.
            let is_prop =
                path.first_attribute().is_some_and(|root| self.extract_props(config).attribute(root).is_some());
            if is_prop && is_unchanged(path, previous, config) {
                self.fail(
                    &format!("unexpected replacement: `{name}` forces replacement even though its configured value did not change"),
                    r#"add "x-stable": true to the prop if the server chooses its value, or "x-equality" if the server normalizes the value"#,
                );
            } else if is_prop
                && !self.subject.prop_has_keyword(name.first_attribute().unwrap_or_default(), "x-replaces")
            {
                self.warn(
                    &format!("`modifyPlan` forces replacement when `{name}` changes"),
                    r#"add "x-replaces": true to each prop that forces replacement, instead of returning `requiresReplacement`"#,
                );
            } else {
                self.findings.printer.note(&format!("note: changing `{name}` forces replacement"));
            }
        }
    }

    /// Reports every difference in a plan that should be empty.
    pub(super) fn expect_empty_plan(&mut self, plan: &Plan, stage: LifecycleStep<'_>) {
        let step = match stage {
            LifecycleStep::Apply => "apply",
            LifecycleStep::Refresh { .. } => "refresh",
            LifecycleStep::Import => "import",
        };
        if plan.action == Action::NoOp {
            return self.report_success(&format!("empty plan after {step}"));
        }
        let mut changes = self.changed_props(plan);
        if matches!(stage, LifecycleStep::Import) {
            let has_write_only = self.subject.script.description.write_only_props.is_some();
            if plan.action == Action::Replace {
                // A replacement is planned as a create, which ignores the declared equality of the other props.
                changes.retain(|change| forces_replacement(plan, &change.path));
            } else if changes.extract_if(.., |change| self.is_unreadable(change)).count() > 0 && changes.is_empty() {
                return self.report_success("plan after import only sets unreadable props");
            } else if changes.is_empty() && has_write_only {
                return self.report_success("plan after import only sets write-only props");
            }
        }
        let problem = format!("plan after {step} is not empty: it would {} the object", plan.action);
        if changes.is_empty() {
            return self
                .fail(&problem, "check that `read` returns every prop and that `modifyPlan` requests no change");
        }
        self.findings.fail(&self.subject.type_name, &problem);
        let known = self.reported.len();
        for change in &changes {
            self.explain_diff(plan, change, stage);
        }
        if self.reported.len() == known {
            self.findings.printer.note("see the differences above");
        }
    }

    /// Reports the server-chosen values that a refresh removes. A lost prop shows up in the next plan instead.
    pub(super) fn check_lost_outputs(&mut self, config: &Value, applied: &ResourceState, refreshed: &ResourceState) {
        let [applied, refreshed] = [applied, refreshed].map(|state| self.resource.marked(&state.value));
        let is_configured = |path: &Path| path.find(config).is_some_and(|value| !value.is_null());
        for Difference { path, planned, actual, cause } in diff_values(&applied, &refreshed) {
            let is_lost =
                cause == DiffCause::NotReturned || (cause == DiffCause::Unexplained && actual.as_str() == Some(""));
            if is_lost && !is_configured(&path) && self.reported.insert((path.clone(), DiffCause::NotReturned)) {
                let (name, value) = (self.script_path(&path), self.findings.printer.format_value(&planned));
                self.fail(
                    &format!("a refresh loses `{name}`, which was {value}"),
                    r#"return it from `read`, or add "x-unreadable": true if the server returns it only once"#,
                );
            }
        }
    }

    /// Whether an imported object cannot have the value.
    fn is_unreadable(&self, change: &Difference) -> bool {
        change.actual.is_null()
            && self.script_path(&change.path).first_attribute().is_some_and(|name| self.subject.is_unreadable(name))
    }

    fn explain_diff(&mut self, plan: &Plan, change: &Difference, stage: LifecycleStep<'_>) {
        let Difference { path, planned, actual, cause } = change;
        let fields = path.steps().iter().filter(|step| matches!(step, PathStep::Attribute(_)));
        if !self.reported.insert((fields.cloned().fold(Path::root(), Path::then), *cause)) {
            return;
        }
        let kept_old_value = match (stage, &plan.before) {
            (LifecycleStep::Refresh { before_update: Some(old) }, Some(new)) => {
                path.find(&old.value).is_some() && is_unchanged(path, &old.value, &new.value)
            }
            _ => false,
        };
        let cause =
            if kept_old_value && !matches!(cause, DiffCause::Equality(_)) { DiffCause::NotUpdated } else { *cause };
        let effect = match stage {
            _ if forces_replacement(plan, path) => "unexpected replacement",
            LifecycleStep::Import => "diff after import",
            _ => "permanent diff",
        };
        let printer = self.findings.printer;
        let (name, planned, actual) =
            (self.script_path(path), printer.format_value(planned), printer.format_value(actual));
        printer.note(&format!("{effect} at `{name}`: planned {planned}, found {actual}"));
        printer.note(&format!("  hint: {}", suggest_fix(cause)));
        if cause == DiffCause::Unexplained
            && change.actual.as_str().is_some_and(|text| text.chars().all(|it| it == '*'))
        {
            printer.note(r#"  hint: if the server hides this prop, add "x-unreadable": true"#);
        }
    }

    /// The props that a plan changes.
    fn changed_props(&self, plan: &Plan) -> Vec<Difference> {
        let Some(before) = &plan.before else { return Vec::new() };
        diff_values(&self.extract_props(&plan.after), &self.extract_props(&before.value))
    }

    fn extract_props(&self, object: &Value) -> Value {
        let marked = self.resource.marked(object);
        names::declared_attributes(&self.resource.schema().block, &marked, |attribute| {
            attribute.required || attribute.optional
        })
    }

    fn script_path(&self, path: &Path) -> Path {
        names::script_path(&self.resource.schema().block, path)
    }
}

fn suggest_fix(cause: DiffCause) -> String {
    let fix = match cause {
        DiffCause::Equality(equality) => return format!(r#"add "x-equality": "{equality}""#),
        DiffCause::ServerFilled => {
            r#"the server sets this prop when it is omitted; add "x-computed": true to its schema"#
        }
        DiffCause::NotReturned => {
            r#"return this prop from `read`; if the server never returns it, add "x-unreadable": true, or move it under `writeOnly`"#
        }
        DiffCause::NotUpdated => {
            r#"`update` did not change this prop; handle the prop in `update`, or add "x-replaces": true to its schema"#
        }
        DiffCause::Unexplained => r#"if the values are equivalent, add "x-equality": (left, right) => boolean"#,
    };
    fix.to_owned()
}

fn forces_replacement(plan: &Plan, path: &Path) -> bool {
    plan.requires_replace
        .iter()
        .any(|forcing| forcing.steps().iter().zip(path.steps()).all(|(left, right)| left == right))
}

fn is_unchanged(path: &Path, before: &Value, after: &Value) -> bool {
    match [before, after].map(|object| path.find(object).filter(|value| !value.is_null())) {
        [Some(before), Some(after)] => same_value(before, after),
        [before, after] => before.is_none() && after.is_none(),
    }
}
