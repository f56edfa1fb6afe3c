//! Applies a configuration, and verifies that the object on the server matches it afterwards.

use denobridge_core::cty::Value;
use denobridge_core::planning::Action;
use denobridge_framework::host::{Plan, Report, ResourceState};
use denobridge_script_provider::generic::OBJECT_EXISTS_SUMMARY;

use super::analysis::Stage;
use super::{Object, Run, describe_object, id_of};
use crate::problem::{Problem, quote_all};
use crate::target::configuration;
use crate::variants::with_prop;
use crate::{Cause, Event, Props};

impl Run<'_, '_> {
    pub(super) async fn sequence(&mut self, configurations: &[Props]) -> Option<()> {
        self.borrow_current();

        for props in configurations {
            self.converge(props).await?;
        }
        Some(())
    }

    /// Starts from the existing singleton, if there is one, instead of creating an object.
    pub(super) fn borrow_current(&mut self) {
        if let Some((state, _)) = self.session.borrowed.clone() {
            self.current = Some(Object { observed: state.value.clone(), state, props: Props::new() });
        }
    }

    pub(super) async fn converge(&mut self, props: &Props) -> Option<()> {
        // A problem only shows the requests of its own step.
        self.session.environment.take_requests();

        let props = self.without_refused_changes(props);
        let config = self.configuration(&props).await?;
        let before = self.current.clone();

        let applied = self.apply(&props, &config).await?;
        self.verify_applied(props, &config, &applied, before).await
    }

    /// Expects an empty plan without a refresh (Pulumi's default) and after one (Terraform's).
    pub(super) async fn verify_applied(
        &mut self,
        props: Props,
        config: &Value,
        applied: &Plan,
        before: Option<Object>,
    ) -> Option<()> {
        let state = self.current.as_ref()?.state.clone();
        let plan = self.plan(config, Some(&state)).await?;
        self.expect_empty_plan(&plan, Stage::Apply);

        if !self.target.lifecycle.reads {
            self.find_copied_secrets(config, &state);
            self.record_coverage(applied, before.as_ref(), &props);
            self.current = Some(Object { observed: state.value.clone(), state, props });
            self.outcome.steps += 1;
            return Some(());
        }

        let refreshed = self.refresh(&state).await?;
        let updated = if applied.action == Action::Update { before.as_ref() } else { None };
        let plan = self.plan(config, Some(&refreshed)).await?;
        self.expect_empty_plan(&plan, Stage::Refresh { updated });
        self.find_lost_outputs(config, &state, &refreshed);
        self.find_copied_secrets(config, &state);
        self.find_copied_secrets(config, &refreshed);
        if let Some(updated) = updated {
            self.find_ignored_resets(&props, updated, applied, &refreshed.value);
            self.find_cleared_props(&props, updated, &refreshed.value);
        }
        self.record_coverage(applied, before.as_ref(), &props);

        // If the refresh revealed a difference, continue from the applied state. The difference is already reported,
        // and would otherwise distort the next plan.
        let observed = refreshed.value.clone();
        let state = if plan.action == Action::NoOp { refreshed } else { state };
        self.current = Some(Object { state, props, observed });
        self.outcome.steps += 1;
        Some(())
    }

    /// Records the fields that the `applied` plan has written without a problem.
    fn record_coverage(&mut self, applied: &Plan, before: Option<&Object>, props: &Props) {
        if applied.action == Action::NoOp {
            return;
        }

        // An edit that the plan ignores, such as setting a prop to its default, tests no update.
        let updated_props = if applied.action == Action::Update { self.planned_changes(applied) } else { Vec::new() };

        for field in &self.target.fields {
            if self.outcome.faults().any(|fault| fault.involves(field.prop())) {
                continue;
            }

            let is_updated = updated_props.iter().any(|prop| prop == field.prop());
            let previous = before.filter(|_| is_updated).map(|before| &before.props);
            self.outcome.coverage.record(field, previous, props);
        }
    }

    /// Returns `props` with any changes to create-only props reverted, unless another change replaces the object.
    fn without_refused_changes(&self, props: &Props) -> Props {
        let is_replaced = self.changed_names(props).iter().any(|name| self.target.replaces(name));
        self.with_current_values(props, |name| !is_replaced && self.target.is_create_only(name))
    }

    /// Returns a copy of `props` in which the props selected by `is_kept` have the current object's values.
    pub(super) fn with_current_values(&self, props: &Props, is_kept: impl Fn(&str) -> bool) -> Props {
        let Some(current) = &self.current else { return props.clone() };

        let mut merged = props.clone();
        for name in self.changed_names(props) {
            if is_kept(&name) {
                merged = with_prop(&merged, &name, current.props.get(&name));
            }
        }
        merged
    }

    fn changed_names(&self, props: &Props) -> Vec<String> {
        let Some(current) = &self.current else { return Vec::new() };

        let mut names = self.target.prop_names();
        names.retain(|name| props.get(name) != current.props.get(name));
        names
    }

    /// Creates, updates or replaces the current object. Returns the plan that it applied.
    pub(super) async fn apply(&mut self, props: &Props, config: &Value) -> Option<Plan> {
        let prior = self.current.as_ref().map(|current| current.state.clone());
        let plan = self.plan(config, prior.as_ref()).await?;

        match plan.action {
            Action::NoOp => return Some(plan),
            Action::Update => self.update(&plan, props, config).await?,
            _ => self.create(&plan, props, config).await?,
        }

        let state = &self.current.as_ref()?.state;
        self.show(Event::Passed(&format!("{}: {}", plan.action, describe_object(self.target, state))));
        self.note_stable_outputs(&plan, state);
        self.outcome.has_updated |= plan.action == Action::Update;
        Some(plan)
    }

    async fn update(&mut self, plan: &Plan, props: &Props, config: &Value) -> Option<()> {
        let names = self.changed_names(props);
        let removed_fields = self.removed_nested_fields(props);

        // A server may merge an object into another one that has its new name.
        if self.session.options.is_probing && self.session.borrowed.is_none() {
            self.ensure_absent(props).await?;
        }

        self.unless_interrupted()?;
        let step = self.resource.apply(plan, config).await;
        if let (Some(current), Some(state)) = (&mut self.current, step.value) {
            current.state = state;
        }

        let (changed, mut removed): (Vec<_>, Vec<_>) = names.into_iter().partition(|name| props.contains_key(name));
        removed.extend(removed_fields);

        let message = match (changed.is_empty(), removed.is_empty()) {
            (true, true) => "update failed".to_owned(),
            (false, true) => format!("update failed to change {}", quote_all(&changed)),
            (true, false) => format!("update failed to remove {}", quote_all(&removed)),
            (false, false) => {
                format!("update failed to change {} and remove {}", quote_all(&changed), quote_all(&removed))
            }
        };
        self.expect_success(&step.report, Problem { changed, removed, ..Problem::error(Cause::UpdateFailed, message) })
    }

    /// Returns the paths of the nested fields that the current object sets, and `props` omit.
    fn removed_nested_fields(&self, props: &Props) -> Vec<String> {
        let Some(current) = &self.current else { return Vec::new() };

        let nested = self.target.fields.iter().filter(|field| field.is_nested());
        nested.filter(|field| field.is_removed(&current.props, props)).map(|field| field.path.clone()).collect()
    }

    pub(super) async fn create(&mut self, plan: &Plan, props: &Props, config: &Value) -> Option<()> {
        if self.session.borrowed.is_some() {
            self.record(Problem::error(
                Cause::Setup,
                "a change would replace a singleton that existed before the check",
            ));
            return None;
        }

        // If an object already exists, this create replaces it.
        if let Some(previous) = self.current.as_ref().map(|current| current.props.clone()) {
            let previous = self.configuration(&previous).await?;
            self.explain_replacement(plan, &previous, config);
        }
        self.ensure_absent(props).await?;

        self.unless_interrupted()?;
        let step = self.resource.apply(plan, config).await;
        if let Some(replaced) = self.current.take() {
            self.deleted.push(replaced.state);
        }

        let mut failure = Problem::error(Cause::CreateFailed, format!("{} failed", plan.action));
        if let Some(state) = step.value {
            // Cleanup deletes the current object, so first verify that the object is new.
            self.claim(&state, props, config).await?;
            self.current = Some(Object { observed: state.value.clone(), state, props: props.clone() });
        } else if let Some(detail) = found_object(&step.report) {
            // The examples may name only one object, which this probe has created.
            if self.others.iter().any(|other| detail.contains(&format!("{:?}", id_of(&other.value)))) {
                return None;
            }
            return self
                .halt(Cause::AlreadyExists, "not checked, because `find` returned an existing object".to_owned());
        } else {
            // A create that returns no state may still have left an object on the server.
            let could_search = self.find_strays(props).await;
            if !could_search {
                failure.message += " without an ID; if it created an object, delete that object manually";
            }
        }

        self.expect_success(&step.report, failure)
    }

    pub(super) async fn configuration(&mut self, props: &Props) -> Option<Value> {
        match configuration(&self.resource, props).await {
            Ok(config) => Some(config),
            Err(diagnostics) => {
                self.unless_interrupted()?;
                self.record(Problem::error(Cause::PlanFailed, "plan failed").with_details(diagnostics.errors()));
                None
            }
        }
    }

    pub(super) async fn plan(&mut self, config: &Value, prior: Option<&ResourceState>) -> Option<Plan> {
        let step = self.resource.plan(config, prior).await;
        self.unless_interrupted()?;

        self.expect_success(&step.report, Problem::error(Cause::PlanFailed, "plan failed"))?;
        step.value
    }

    pub(super) async fn refresh(&mut self, state: &ResourceState) -> Option<ResourceState> {
        let step = self.resource.refresh(state).await;
        self.unless_interrupted()?;
        self.expect_success(&step.report, Problem::error(Cause::ReadFailed, "refresh failed"))?;

        self.session.has_read_object |= step.value.is_some();
        if step.value.is_none() {
            self.record(Problem::error(Cause::NotFound, "`read` reports that the object does not exist"));
            self.leave(state, ", because `delete` may miss an object that `read` does not find");
        }
        step.value
    }
}

/// Returns the error text of a create that failed because `find` returned an object.
pub(super) fn found_object(report: &Report) -> Option<&str> {
    let error = report.diagnostics.iter().find(|diagnostic| diagnostic.summary == OBJECT_EXISTS_SUMMARY)?;
    Some(&error.detail)
}
