//! Turns the plans and the states of an upgrade into problems.

use denobridge_core::planning::Action;
use denobridge_framework::host::{Plan, ResourceState};
use serde_json::Value as Json;

use super::analysis::forces_replacement;
use super::upgrade::Snapshot;
use super::{Run, id_of};
use crate::diff::{DiffCause, diff_values};
use crate::edited_props::{Edits, current_outputs, edit_props};
use crate::problem::Problem;
use crate::schema::fold_name;
use crate::target::{configuration, to_json};
use crate::{Cause, Event, Props};

const NEW_PROP_HINT: &str = "the state has no value for this prop. If the prop was renamed, add \"x-renamed-from\". \
                             If the object already has the value, raise `stateVersion` and set it in `migrateState`";

const OMITTED_PROP_HINT: &str = "the upgrade removes the value of this omitted prop. If you do not intend that, restore \
                                 its default or its \"x-computed\". For a renamed prop, add \"x-renamed-from\"";

const CHANGED_VALUE_HINT: &str = "keep the earlier value of its default or its parent's output, declare an \
                                  \"x-equality\" for the two values, or convert the stored value in `migrateState`";

const DEPRECATION_HINT: &str = "mark both the prop and its successor \"x-computed\"";

const LOST_OUTPUT_HINT: &str =
    "keep the value in `migrateState`, and return it from `read` and `update`, or mark it \"x-unreadable\"";

const NEW_OUTPUT_HINT: &str = "tell Pulumi users to refresh, or raise `stateVersion` and set the output in \
                               `migrateState`, which prevents a rollback";

impl Run<'_, '_> {
    /// Records the changes of both plans, and names the plan of a change that only one of them has.
    pub(super) fn record_changes(&mut self, refreshed: &[Problem], unrefreshed: &[Problem]) {
        let plans = [(refreshed, unrefreshed, "after a refresh"), (unrefreshed, refreshed, "without a refresh")];

        for (changes, others, condition) in plans {
            if changes.is_empty() {
                self.show(Event::Passed(&format!("the upgrade changes nothing {condition}")));
            }

            for mut change in changes.iter().cloned() {
                if !others.iter().any(|other| other.is_same(&change)) {
                    change.message = format!("{condition}, {}", change.message);
                }
                self.record(change);
            }
        }
    }

    /// Returns an error for each prop that forces a replacement, or a warning for each prop of an update.
    pub(super) fn changes(&self, earlier: &Snapshot, plan: &Plan) -> Vec<Problem> {
        let Some(before) = plan.before.as_ref().filter(|_| plan.action != Action::NoOp) else { return Vec::new() };
        let mut differences = diff_values(&self.props_of(&plan.after), &self.props_of(&before.value));

        let mut change = Problem::warning(Cause::Updated, "the object would be updated in place");
        if plan.action == Action::Replace {
            differences.retain(|difference| forces_replacement(plan, &difference.path));
            change = Problem::error(Cause::Replaced, "the object would be replaced");
        }

        if differences.is_empty() {
            let matches_earlier_plan =
                self.target.lifecycle.always_plans && earlier.planned_action == Some(plan.action);
            return if matches_earlier_plan { Vec::new() } else { vec![change] };
        }

        let mut changes = Vec::new();
        for difference in differences {
            let message = format!(
                "{}, because `{}` changes from {} to {}",
                change.message,
                self.script_path(&difference.path),
                self.session.environment.format_value(&difference.actual),
                self.session.environment.format_value(&difference.planned),
            );
            let hint = match difference.cause {
                DiffCause::NotReturned => NEW_PROP_HINT,
                DiffCause::ServerFilled => OMITTED_PROP_HINT,
                _ => CHANGED_VALUE_HINT,
            };

            let path = self.field_path(&difference.path);
            changes.push(Problem { message, path, ..change.clone() }.with_hint(hint));
        }
        changes
    }

    /// Records each deprecated prop that `props` omit, if its removal would replace the object.
    pub(super) async fn find_replacing_deprecations(&mut self, props: &Props, state: &ResourceState) -> Option<()> {
        let config = configuration(&self.resource, props).await.ok()?;
        let plan = self.resource.plan(&config, Some(state)).await.value?;

        for path in &plan.requires_replace {
            let Some(name) = self.field_path(path) else { continue };
            if self.target.is_deprecated(&name) && !props.contains_key(&name) {
                let message = format!("the object would be replaced when a user removes the deprecated `{name}`");
                self.record(Problem::error(Cause::Replaced, message).at(name).with_hint(DEPRECATION_HINT));
            }
        }
        Some(())
    }

    /// Records each output that has lost a value since the earlier version. `step` is the cause.
    pub(super) fn find_null_outputs(&mut self, earlier: &Snapshot, state: &ResourceState, step: &str) {
        let outputs = self.outputs(state);

        for (name, value) in self.outputs(&earlier.state) {
            let message = match outputs.get(&name) {
                None => format!("{step} loses `{name}`"),
                Some(current) if has_lost_field(&value, current) => format!("{step} loses a field of `{name}`"),
                Some(_) => continue,
            };
            self.record(Problem::error(Cause::LostOutput, message).at(name).with_hint(LOST_OUTPUT_HINT));
        }
    }

    /// Warns about each output that has another value than in the earlier version, unless that version's own `reread`
    /// changes it too. `step` is the cause.
    pub(super) fn find_changed_outputs(
        &mut self,
        earlier: &Snapshot,
        reread: Option<&ResourceState>,
        state: &ResourceState,
        step: &str,
    ) {
        let before = self.server_values(&earlier.state);
        let reread = self.server_values(reread.unwrap_or(&earlier.state));
        let after = self.server_values(state);

        // A value may be a credential, so the message omits it.
        for (name, value) in before.as_object().into_iter().flatten() {
            if has_changed(value, &reread[name], &after[name]) {
                let message = format!("{step} changes the value of `{name}`");
                self.record(Problem::warning(Cause::ChangedOutput, message).at(name));
            }
        }
    }

    /// Returns the values that other resources can use: the ID, the outputs, and the props that the server filled in.
    fn server_values(&self, state: &ResourceState) -> Json {
        let attributes = to_json(&state.value).as_object().cloned().unwrap_or_default();

        let mut values = edit_props(self.target, &attributes, &[], Edits::All);
        values.retain(|name, _| self.target.is_computed(name));
        values.extend(self.outputs(state));
        values.retain(|name, _| !self.session.examples[0].contains_key(name));
        values.insert("id".to_owned(), id_of(&state.value).into());
        Json::Object(values)
    }

    /// Warns about each output that the earlier version lacked, and that is null without a refresh.
    pub(super) fn find_new_outputs(
        &mut self,
        earlier: &Snapshot,
        unrefreshed: &ResourceState,
        refreshed: &ResourceState,
    ) {
        let earlier_attributes = earlier.state.value.as_entries().into_iter().flatten();
        let earlier_names: Vec<_> = earlier_attributes.map(|(name, _)| fold_name(name)).collect();

        let stored = self.outputs(unrefreshed);
        let read = self.outputs(refreshed);
        let required = self.target.required_outputs();

        for name in read.keys().chain(&required) {
            if stored.contains_key(name) || earlier_names.contains(&fold_name(name)) {
                continue;
            }

            let duration = if read.contains_key(name) { "until" } else { "even after" };
            let message = format!("the new output `{name}` is null {duration} a refresh");
            self.record(Problem::warning(Cause::NullOutput, message).at(name).with_hint(NEW_OUTPUT_HINT));
        }
    }

    /// Returns the outputs that a state of either version has a value for, by their current names.
    fn outputs(&self, state: &ResourceState) -> Props {
        let attributes = to_json(&state.value);
        attributes.as_object().map(|attributes| current_outputs(self.target, attributes)).unwrap_or_default()
    }
}

/// Whether a part of `before` has another value in `after`, but not in `reread`. New and lost fields do not count.
fn has_changed(before: &Json, reread: &Json, after: &Json) -> bool {
    match (before, after) {
        (Json::Object(fields), Json::Object(_)) => {
            fields.iter().any(|(name, value)| has_changed(value, &reread[name], &after[name]))
        }
        (Json::Array(items), Json::Array(others)) if items.len() == others.len() => {
            items.iter().enumerate().any(|(index, item)| has_changed(item, &reread[index], &others[index]))
        }
        _ => before == reread && before != after && !after.is_null(),
    }
}

/// Whether a field at any depth of `before` is missing from `after`. A value that changed its type has no such field.
fn has_lost_field(before: &Json, after: &Json) -> bool {
    match (before, after) {
        (Json::Object(before), Json::Object(after)) => {
            before.iter().any(|(name, value)| after.get(name).is_none_or(|current| has_lost_field(value, current)))
        }
        (Json::Array(before), Json::Array(after)) => {
            before.iter().zip(after).any(|(value, current)| has_lost_field(value, current))
        }
        _ => false,
    }
}
