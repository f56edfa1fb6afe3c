//! Turns plans and refreshed states into problems.

use denobridge_core::cty::{Path, Value};
use denobridge_core::planning::{Action, same_value};
use denobridge_framework::host::{Plan, ResourceState};
use denobridge_script_provider::package::attribute_names::{declared_attributes, script_path};
use denobridge_script_provider::package::is_equal_by_rule;
use serde_json::{Value as Json, json};

use super::{Object, Run};
use crate::candidates::ignore_whitespace;
use crate::diff::{DiffCause, Difference, diff_values, is_equal_when_trimmed};
use crate::problem::{Problem, quote_all};
use crate::target::{field_path, to_json};
use crate::{Cause, Event, Props, empty_values};

/// The maximum number of outputs that a note lists by name.
const MAX_NAMED_OUTPUTS: usize = 5;

const ADDED_KEYS_HINT: &str = "the server adds keys to this map; drop them in `read` or with `decode` in `fields`, \
                               or declare the map as an object";

const IGNORED_RESET_HINT: &str = "check how the update sends this prop; if the server cannot reset it, mark it \
                                  \"x-computed\" in the script instead of \"x-reset\"";

/// The step after which a plan must be empty.
#[derive(Clone, Copy)]
pub(super) enum Stage<'o> {
    Apply,
    /// A refresh. If it follows an update, `updated` holds the object as it was before that update.
    Refresh {
        updated: Option<&'o Object>,
    },
    Import,
}

impl Run<'_, '_> {
    /// Records every difference in a plan that should be empty.
    pub(super) fn expect_empty_plan(&mut self, plan: &Plan, stage: Stage<'_>) {
        let step = match stage {
            Stage::Apply => "apply",
            Stage::Refresh { .. } => "refresh",
            Stage::Import => "import",
        };

        let before = match &plan.before {
            Some(before) if plan.action != Action::NoOp => before,
            _ => return self.show(Event::Passed(&format!("empty plan after {step}"))),
        };

        let mut differences = diff_values(&self.props_of(&plan.after), &self.props_of(&before.value));
        if plan.action == Action::Replace {
            // Only report the props that force the replacement. A replacement is planned as a create, which ignores
            // equality rules, so differences in other props may be spurious.
            differences.retain(|difference| forces_replacement(plan, &difference.path));
        } else if matches!(stage, Stage::Import) {
            let count = differences.len();
            differences.retain(|difference| !self.is_omitted_as_empty(difference));
            let has_empty = differences.len() < count;

            // An import cannot recover unreadable or write-only props, so the plan is expected to set them.
            let has_write_only = self.target.script.description.write_only_props.is_some();
            let has_unreadable = differences.iter().any(|difference| self.is_unreadable(difference));
            differences.retain(|difference| !self.is_unreadable(difference));

            if differences.is_empty() && (has_unreadable || has_write_only) {
                let kind = if has_unreadable { "unreadable" } else { "write-only" };
                return self.show(Event::Passed(&format!("plan after import only sets {kind} props")));
            }
            if differences.is_empty() && has_empty {
                return self.show(Event::Passed("plan after import only sets empty values"));
            }
        }

        self.outcome.may_hide_differences |= plan.action == Action::Replace;
        if differences.is_empty() && self.target.lifecycle.always_plans {
            self.show(Event::Note(&format!("after {step}, `modifyPlan` requests to {} the object", plan.action)));
        } else if differences.is_empty() {
            let message = format!("plan after {step} is not empty: it would {} the object", plan.action);
            self.record(Problem::error(Cause::PlanNotEmpty, message));
        }
        for difference in &differences {
            self.record_difference(plan, difference, stage);
        }
    }

    fn record_difference(&mut self, plan: &Plan, difference: &Difference, stage: Stage<'_>) {
        let path = self.field_path(&difference.path);
        let rule = match difference.cause {
            DiffCause::Equality(rule) => Some(rule),
            _ => None,
        };

        // An incorrect value shows up again in every later step, so report each path only once. Normalizations and
        // warnings about the effects of an update are separate findings, and do not count as that report.
        let is_separate = |fault: &Problem| {
            fault.rule.is_some() || matches!(fault.cause, Cause::Cleared | Cause::Updated | Cause::NullOutput)
        };
        let is_reported = |fault: &Problem| fault.path == path && !is_separate(fault);
        if rule.is_none() && self.outcome.faults().any(is_reported) {
            return;
        }

        let cause = self.classify(plan, difference, stage);
        let effect = match (cause, stage) {
            (Cause::NotUpdated, _) => "ignored update",
            (Cause::NotRemoved, _) => "ignored removal",
            (Cause::Overwritten, _) => "side effect of an update",
            _ if forces_replacement(plan, &difference.path) => "unexpected replacement",
            (_, Stage::Import) => "diff after import",
            _ => "permanent diff",
        };
        let message = format!(
            "{effect} at `{}`: planned {}, found {}",
            self.script_path(&difference.path),
            self.session.environment.format_value(&difference.planned),
            self.session.environment.format_value(&difference.actual),
        );

        let planned = public_json(&difference.planned);
        let actual = public_json(&difference.actual);
        let has_added_keys = matches!(cause, Cause::ServerFilled | Cause::Different) && self.has_added_keys(difference);
        let hint = has_added_keys.then_some(ADDED_KEYS_HINT);
        let proposal = path.as_deref().filter(|_| difference.cause == DiffCause::Whitespace).map(ignore_whitespace);
        self.record(Problem { path, rule, planned, actual, hint, proposal, ..Problem::error(cause, message) });
    }

    /// Whether the server has added keys to a map. The keys of an untyped map differ one by one.
    fn has_added_keys(&self, Difference { path, planned, actual, .. }: &Difference) -> bool {
        match (planned.as_entries(), actual.as_entries()) {
            (Some(planned), Some(actual)) => planned.keys().all(|key| actual.contains_key(key)),
            _ => planned.is_null() && self.field_path(path).is_some_and(|path| !self.target.has_schema(&path)),
        }
    }

    /// Determines the cause of a difference. After an update, the object's earlier values help to narrow it down.
    fn classify(&self, plan: &Plan, difference: &Difference, stage: Stage<'_>) -> Cause {
        let Difference { path, planned, cause, .. } = difference;

        if let (Stage::Refresh { updated: Some(old) }, Some(new)) = (stage, &plan.before) {
            let has_old_value = self.is_equivalent(path, &old.observed, &new.value);
            let was_edited = !is_unchanged(path, &old.state.value, &plan.after);

            match cause {
                // The values are equivalent, so the update worked.
                DiffCause::Equality(_) | DiffCause::Whitespace => {}
                // The configuration removed the value, but the server kept it.
                _ if was_edited && has_old_value && planned.is_null() => return Cause::NotRemoved,
                // The server did not return the value before the update either.
                DiffCause::NotReturned if has_old_value => {}
                // The configuration changed the value, but the server kept the old one.
                _ if was_edited && has_old_value => return Cause::NotUpdated,
                // The server changed a value that the configuration did not.
                _ if !was_edited && !has_old_value && !planned.is_null() => return Cause::Overwritten,
                _ => {}
            }
        }

        match cause {
            DiffCause::Equality(_) | DiffCause::Whitespace => Cause::Normalized,
            DiffCause::ServerFilled => Cause::ServerFilled,
            DiffCause::NotReturned => Cause::NotReturned,
            DiffCause::Unexplained => Cause::Different,
        }
    }

    /// Returns `true` if two objects have equal values at `path` under the field's `x-equality` rules.
    ///
    /// A refresh keeps the configured spelling of an equal value, so two states can spell one server value differently.
    fn is_equivalent(&self, path: &Path, before: &Value, after: &Value) -> bool {
        if is_unchanged(path, before, after) {
            return true;
        }

        let Some(field) = self.field_path(path) else { return false };
        let Some(before) = path.find(before) else { return false };
        let Some(after) = path.find(after) else { return false };

        // The script may ignore whitespace with a function or `.trim()`, which the check cannot call.
        if is_equal_when_trimmed(before, after) {
            return true;
        }

        let rules = self.target.keyword(&field, "x-equality");
        rules.into_iter().filter_map(Json::as_str).any(|rule| is_equal_by_rule(rule, before, after))
    }

    /// Records a problem for each server-chosen value that was set after apply, but is missing or blank after a
    /// refresh. Configured values are skipped, because the next plan reveals their loss.
    pub(super) fn find_lost_outputs(&mut self, config: &Value, applied: &ResourceState, refreshed: &ResourceState) {
        let applied = self.resource.marked(&applied.value);
        let refreshed = self.resource.marked(&refreshed.value);

        for Difference { path, actual, cause, .. } in diff_values(&applied, &refreshed) {
            let is_blank = cause == DiffCause::Unexplained && actual.as_str() == Some("");
            let is_configured = path.find(config).is_some_and(|value| !value.is_null());
            if is_configured || !(cause == DiffCause::NotReturned || is_blank) {
                continue;
            }

            // A value that no read returns may be a credential, so the message omits it.
            let message = format!("a refresh loses `{}`", self.script_path(&path));
            self.record(Problem { path: self.field_path(&path), ..Problem::error(Cause::LostOutput, message) });
        }
    }

    /// Records each `x-reset` field that an update removed, but that the server did not reset.
    ///
    /// No later plan shows that, because an omitted field accepts any value of the server.
    pub(super) fn find_ignored_resets(&mut self, props: &Props, before: &Object, applied: &Plan, after: &Value) {
        let target = self.target;
        let removed = target.fields.iter().filter(|field| field.is_removed(&before.props, props));
        let resets: Vec<_> = removed.filter(|field| target.declares(&field.path, "x-reset")).collect();

        for Difference { path, planned, actual, cause } in
            diff_values(&self.props_of(&applied.after), &self.props_of(after))
        {
            let Some(name) = self.field_path(&path) else { continue };
            if matches!(cause, DiffCause::Equality(_)) || !resets.iter().any(|field| field.holds(&name)) {
                continue;
            }

            let message = format!(
                "ignored reset at `{}`: planned {}, found {}",
                self.script_path(&path),
                self.session.environment.format_value(&planned),
                self.session.environment.format_value(&actual),
            );
            let cause = if planned.is_null() { Cause::NotRemoved } else { Cause::NotUpdated };
            self.record(Problem::error(cause, message).at(name).with_hint(IGNORED_RESET_HINT));
        }
    }

    /// Warns about each prop that was left to the server, had a value before an update, and is empty afterwards.
    pub(super) fn find_cleared_props(&mut self, props: &Props, before: &Object, after: &Value) {
        if !self.session.options.is_probing {
            return;
        }

        for difference in diff_values(&self.props_of(&before.observed), &self.props_of(after)) {
            let Some(name) = self.field_path(&difference.path) else { continue };
            let is_top_level = difference.path.steps().len() == 1;
            let is_reset = before.props.contains_key(&name) && self.target.declares(&name, "x-reset");
            let is_left_to_server =
                is_top_level && !props.contains_key(&name) && self.target.is_computed(&name) && !is_reset;

            if is_left_to_server && is_empty(&difference.actual) && !is_empty(&difference.planned) {
                let message = format!("an update of other props cleared `{name}`");
                self.record(Problem::warning(Cause::Cleared, message).at(name));
            }
        }
    }

    /// Explains each attribute that forces a replacement between two configurations.
    pub(super) fn explain_replacement(&mut self, plan: &Plan, previous: &Value, config: &Value) {
        for path in &plan.requires_replace {
            let name = self.script_path(path);
            let prop = name.first_attribute().unwrap_or_default();
            self.outcome.coverage.replaced.extend(self.field_path(path));

            // The path is not always a prop: write-only props force replacement through a computed version attribute.
            let is_prop = path.first_attribute().is_some_and(|root| self.props_of(config).attribute(root).is_some());
            let is_edited = !is_unchanged(path, previous, config);

            // With `alwaysPlan`, the script may request a replacement at any time.
            if self.target.lifecycle.always_plans && !is_edited {
                continue;
            }

            let problem = if is_prop && !is_edited {
                let message = format!("`{name}` forces replacement even though its configured value did not change");
                Problem::error(Cause::UnexpectedReplacement, message)
            } else if is_prop && !self.target.replaces_on_any_change() && !self.target.mentions(prop, "x-replaces") {
                // The schema does not declare this replacement, so the script must have requested it.
                Problem::warning(
                    Cause::ScriptReplacement,
                    format!("`modifyPlan` forces replacement when `{name}` changes"),
                )
            } else {
                // The replacement is expected, so it is not a problem.
                self.show(Event::Note(&format!("changing `{name}` forces replacement")));
                continue;
            };
            self.record(Problem { path: self.field_path(path), ..problem });
        }
    }

    /// Suggests `x-stable` for the outputs that the probe's first update planned as unknown but left unchanged.
    pub(super) fn note_stable_outputs(&self, plan: &Plan, state: &ResourceState) {
        let Some(before) = &plan.before else { return };
        if plan.action != Action::Update || self.outcome.has_updated {
            return;
        }

        // An output is a computed attribute that the user cannot set.
        let outputs = declared_attributes(&self.resource.schema().block, &plan.after, |attribute| {
            attribute.computed && !attribute.optional
        });
        let names: Vec<_> = outputs
            .as_entries()
            .into_iter()
            .flatten()
            .filter(|(_, value)| !value.is_known())
            .map(|(name, _)| Path::root().attribute(&**name))
            .filter(|path| is_unchanged(path, &before.value, &state.value))
            .filter_map(|path| self.field_path(&path))
            .collect();

        let subject = match names.len() {
            0 => return,
            1..=MAX_NAMED_OUTPUTS => quote_all(&names),
            count => format!("{count} outputs"),
        };
        self.show(Event::Note(&format!(
            "the plan showed {subject} as unknown; mark an output \"x-stable\" if no update ever changes it"
        )));
    }

    /// The top-level props for which a plan has a new, known value.
    pub(super) fn planned_changes(&self, plan: &Plan) -> Vec<String> {
        let Some(before) = &plan.before else { return Vec::new() };

        let differences = diff_values(&self.props_of(&plan.after), &self.props_of(&before.value));
        differences
            .iter()
            .filter_map(|difference| Some(self.script_path(&difference.path).first_attribute()?.to_owned()))
            .collect()
    }

    /// Returns `true` if the value is missing because its prop is `x-unreadable`, so an import cannot provide it.
    fn is_unreadable(&self, difference: &Difference) -> bool {
        let path = self.script_path(&difference.path);
        difference.actual.is_null()
            && path.first_attribute().is_some_and(|name| self.target.mentions(name, "x-unreadable"))
    }

    /// Whether an import lacks an empty value that a refresh kept. With `omitsEmpty`, only the state can tell such a
    /// value from an unset prop.
    fn is_omitted_as_empty(&self, difference: &Difference) -> bool {
        let is_empty = empty_values::is_empty(&to_json(&difference.planned));
        self.target.rest().is_some() && is_empty && difference.actual.is_null()
    }

    pub(super) fn props_of(&self, object: &Value) -> Value {
        let marked = self.resource.marked(object);
        declared_attributes(&self.resource.schema().block, &marked, |attribute| {
            attribute.required || attribute.optional
        })
    }

    pub(super) fn script_path(&self, path: &Path) -> Path {
        script_path(&self.resource.schema().block, path)
    }

    pub(super) fn field_path(&self, path: &Path) -> Option<String> {
        field_path(&self.resource, path)
    }
}

/// Converts a value to JSON, or returns null if it is sensitive. A mask such as `****` does not count as sensitive.
fn public_json(value: &Value) -> Json {
    let is_mask = value.as_str().is_some_and(|text| text.chars().all(|letter| letter == '*'));
    if value.marks_deep().is_empty() || is_mask { to_json(value) } else { Json::Null }
}

fn is_empty(value: &Value) -> bool {
    [json!(null), json!(""), json!([]), json!({}), json!(false), json!(0)].contains(&to_json(value))
}

pub(super) fn forces_replacement(plan: &Plan, path: &Path) -> bool {
    // Two paths overlap if one is a prefix of the other.
    let overlaps = |forcing: &Path| forcing.steps().iter().zip(path.steps()).all(|(left, right)| left == right);
    plan.requires_replace.iter().any(overlaps)
}

fn is_unchanged(path: &Path, before: &Value, after: &Value) -> bool {
    let before = path.find(before).filter(|value| !value.is_null());
    let after = path.find(after).filter(|value| !value.is_null());

    match (before, after) {
        (Some(before), Some(after)) => same_value(before, after),
        (None, None) => true,
        _ => false,
    }
}
