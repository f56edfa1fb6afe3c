//! Turns plans into findings that name an attribute and the fix.

use std::collections::HashSet;

use denobridge_core::cty::{Path, PathStep, Value};
use denobridge_core::planning::{Action, same_value};
use denobridge_framework::host::{Plan, Report, ResourceHost, ResourceState};

use super::difference::{Cause, Difference, differences};
use super::lifecycle::id;
use super::subject::Subject;
use crate::cli::local::findings::Findings;
use crate::cli::local::names;

/// The step after which a plan must be empty.
#[derive(Clone, Copy)]
pub(super) enum Stage<'s> {
    Apply,
    Refresh { before_update: Option<&'s ResourceState> },
    Import,
}

/// Reports the findings of one resource.
pub(super) struct Reporter<'a, 'p> {
    subject: &'a Subject,
    resource: &'a ResourceHost<'a>,
    findings: &'a mut Findings<'p>,
    /// Each problem is explained once, however many plans and list items show it.
    reported: HashSet<(Path, Cause)>,
    /// The outputs for which `x-stable` has been suggested.
    stable: HashSet<Path>,
}

impl<'a, 'p> Reporter<'a, 'p> {
    pub(super) fn new(subject: &'a Subject, resource: &'a ResourceHost<'a>, findings: &'a mut Findings<'p>) -> Self {
        Self { subject, resource, findings, reported: HashSet::new(), stable: HashSet::new() }
    }

    pub(super) fn pass(&self, step: &str) {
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
    pub(super) fn succeeded(&mut self, step: &str, report: &Report) -> bool {
        if report.failed() {
            self.findings.printer.failure(&format!("{step} failed"));
        }
        self.findings.succeeded(&self.subject.type_name, report)
    }

    /// Identifies an object by type and id.
    pub(super) fn object(&self, state: &ResourceState) -> String {
        format!("{} with id {:?}", self.subject.type_name, self.findings.printer.redacted(id(state)))
    }

    /// Reports a successful apply, and the outputs that an update left unchanged.
    pub(super) fn report_applied(&mut self, plan: &Plan, state: &ResourceState) {
        self.pass(&format!("{}: {}", plan.action, self.object(state)));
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
            self.changes(plan).iter().map(|change| format!("`{}`", self.script_path(&change.path))).collect();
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
            let is_prop = path.first_attribute().is_some_and(|root| self.props(config).attribute(root).is_some());
            if is_prop && is_unchanged(path, previous, config) {
                self.fail(
                    &format!("unexpected replacement: `{name}` forces replacement even though its configured value did not change"),
                    r#"add "x-stable": true to the prop if the server chooses its value, or "x-equality" if the server normalizes the value"#,
                );
            } else if is_prop && !self.subject.prop_declares(name.first_attribute().unwrap_or_default(), "x-replaces") {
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
    pub(super) fn expect_empty(&mut self, plan: &Plan, stage: Stage<'_>) {
        let step = match stage {
            Stage::Apply => "apply",
            Stage::Refresh { .. } => "refresh",
            Stage::Import => "import",
        };
        if plan.action == Action::NoOp {
            return self.pass(&format!("empty plan after {step}"));
        }
        let mut changes = self.changes(plan);
        if matches!(stage, Stage::Import) {
            let has_write_only = self.subject.script.description.write_only_props.is_some();
            if plan.action == Action::Replace {
                // A replacement is planned as a create, which ignores the declared equality of the other props.
                changes.retain(|change| forces_replacement(plan, &change.path));
            } else if changes.extract_if(.., |change| self.is_unreadable(change)).count() > 0 && changes.is_empty() {
                return self.pass("plan after import only sets unreadable props");
            } else if changes.is_empty() && has_write_only {
                return self.pass("plan after import only sets write-only props");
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
            self.explain(plan, change, stage);
        }
        if self.reported.len() == known {
            self.findings.printer.note("see the differences above");
        }
    }

    /// Reports the server-chosen values that a refresh removes. A lost prop shows up in the next plan instead.
    pub(super) fn expect_no_loss(&mut self, config: &Value, applied: &ResourceState, refreshed: &ResourceState) {
        let [applied, refreshed] = [applied, refreshed].map(|state| self.resource.marked(&state.value));
        let is_configured = |path: &Path| path.find(config).is_some_and(|value| !value.is_null());
        for Difference { path, planned, actual, cause } in differences(&applied, &refreshed) {
            let is_lost = cause == Cause::NotReturned || (cause == Cause::Unexplained && actual.as_str() == Some(""));
            if is_lost && !is_configured(&path) && self.reported.insert((path.clone(), Cause::NotReturned)) {
                let (name, value) = (self.script_path(&path), self.findings.printer.value(&planned));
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

    fn explain(&mut self, plan: &Plan, change: &Difference, stage: Stage<'_>) {
        let Difference { path, planned, actual, cause } = change;
        let fields = path.steps().iter().filter(|step| matches!(step, PathStep::Attribute(_)));
        if !self.reported.insert((fields.cloned().fold(Path::root(), Path::then), *cause)) {
            return;
        }
        let kept_old_value = match (stage, &plan.before) {
            (Stage::Refresh { before_update: Some(old) }, Some(new)) => {
                path.find(&old.value).is_some() && is_unchanged(path, &old.value, &new.value)
            }
            _ => false,
        };
        let cause = if kept_old_value && !matches!(cause, Cause::Equality(_)) { Cause::NotUpdated } else { *cause };
        let effect = match stage {
            _ if forces_replacement(plan, path) => "unexpected replacement",
            Stage::Import => "diff after import",
            _ => "permanent diff",
        };
        let printer = self.findings.printer;
        let (name, planned, actual) = (self.script_path(path), printer.value(planned), printer.value(actual));
        printer.note(&format!("{effect} at `{name}`: planned {planned}, found {actual}"));
        printer.note(&format!("  hint: {}", fix(cause)));
        if cause == Cause::Unexplained && change.actual.as_str().is_some_and(|text| text.chars().all(|it| it == '*')) {
            printer.note(r#"  hint: if the server hides this prop, add "x-unreadable": true"#);
        }
    }

    /// The props that a plan changes.
    fn changes(&self, plan: &Plan) -> Vec<Difference> {
        let Some(before) = &plan.before else { return Vec::new() };
        differences(&self.props(&plan.after), &self.props(&before.value))
    }

    fn props(&self, object: &Value) -> Value {
        let marked = self.resource.marked(object);
        names::declared_attributes(&self.resource.schema().block, &marked, |attribute| {
            attribute.required || attribute.optional
        })
    }

    fn script_path(&self, path: &Path) -> Path {
        names::script_path(&self.resource.schema().block, path)
    }
}

fn fix(cause: Cause) -> String {
    let fix = match cause {
        Cause::Equality(equality) => return format!(r#"add "x-equality": "{equality}""#),
        Cause::ServerFilled => r#"the server sets this prop when it is omitted; add "x-computed": true to its schema"#,
        Cause::NotReturned => {
            r#"return this prop from `read`; if the server never returns it, add "x-unreadable": true, or move it under `writeOnly`"#
        }
        Cause::NotUpdated => {
            r#"`update` did not change this prop; handle the prop in `update`, or add "x-replaces": true to its schema"#
        }
        Cause::Unexplained => r#"if the values are equivalent, add "x-equality": (left, right) => boolean"#,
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
