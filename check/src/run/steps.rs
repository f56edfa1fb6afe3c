//! Applies a configuration, and verifies that the object on the server matches it afterwards.

use denobridge_core::cty::Value;
use denobridge_core::planning::Action;
use denobridge_framework::host::{Plan, ResourceState};

use super::analysis::Stage;
use super::{Object, Run, describe_object};
use crate::problem::{Problem, quote_all};
use crate::target::configuration;
use crate::variants::with_prop;
use crate::{Cause, Event, Props};

impl Run<'_, '_> {
    pub(super) async fn sequence(&mut self, configurations: &[Props]) -> Option<()> {
        // Start from the existing singleton, if there is one, instead of creating an object.
        if let Some((state, _)) = self.session.borrowed.clone() {
            self.current = Some(Object { observed: state.value.clone(), state, props: Props::new() });
        }

        for props in configurations {
            self.converge(props).await?;
        }
        Some(())
    }

    /// Applies props, and expects an empty plan without a refresh (Pulumi's default) and after one (Terraform's).
    pub(super) async fn converge(&mut self, props: &Props) -> Option<()> {
        let props = self.without_refused_changes(props);
        let config = self.configuration(&props).await?;
        let before = self.current.clone();

        let action = self.apply(&props, &config).await?;
        let state = self.current.as_ref()?.state.clone();
        let plan = self.plan(&config, Some(&state)).await?;
        self.expect_empty_plan(&plan, Stage::Apply);

        if !self.target.lifecycle.reads {
            self.current = Some(Object { observed: state.value.clone(), state, props });
            self.outcome.steps += 1;
            return Some(());
        }

        let refreshed = self.refresh(&state).await?;
        let updated = if action == Action::Update { before.as_ref() } else { None };
        let plan = self.plan(&config, Some(&refreshed)).await?;
        self.expect_empty_plan(&plan, Stage::Refresh { updated });
        self.find_lost_outputs(&config, &state, &refreshed);
        if let Some(updated) = updated {
            self.find_cleared_props(&props, &updated.observed, &refreshed.value);
        }

        // If the refresh revealed a difference, continue from the applied state. The difference is already reported,
        // and would otherwise distort the next plan.
        let observed = refreshed.value.clone();
        let state = if plan.action == Action::NoOp { refreshed } else { state };
        self.current = Some(Object { state, props, observed });
        self.outcome.steps += 1;
        Some(())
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

    /// Creates, updates or replaces the current object.
    pub(super) async fn apply(&mut self, props: &Props, config: &Value) -> Option<Action> {
        let prior = self.current.as_ref().map(|current| current.state.clone());
        let plan = self.plan(config, prior.as_ref()).await?;

        match plan.action {
            Action::NoOp => return Some(plan.action),
            Action::Update => self.update(&plan, props, config).await?,
            _ => self.create(&plan, props, config).await?,
        }

        let state = &self.current.as_ref()?.state;
        self.show(Event::Passed(&format!("{}: {}", plan.action, describe_object(self.target, state))));
        self.note_stable_outputs(&plan, state);
        self.outcome.has_updated |= plan.action == Action::Update;
        Some(plan.action)
    }

    async fn update(&mut self, plan: &Plan, props: &Props, config: &Value) -> Option<()> {
        let names = self.changed_names(props);
        let planned = self.planned_changes(plan);
        self.session.changed_props.extend(planned);

        self.unless_interrupted()?;
        let step = self.resource.apply(plan, config).await;
        if let (Some(current), Some(state)) = (&mut self.current, step.value) {
            current.state = state;
        }

        let (changed, removed): (Vec<_>, Vec<_>) = names.into_iter().partition(|name| props.contains_key(name));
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

    async fn create(&mut self, plan: &Plan, props: &Props, config: &Value) -> Option<()> {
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
        self.session.created_props.extend(props.keys().cloned());

        let mut failure = Problem::error(Cause::CreateFailed, format!("{} failed", plan.action));
        if let Some(state) = step.value {
            // Cleanup deletes the current object, so first verify that the object is new.
            self.claim(&state, props, config).await?;
            self.current = Some(Object { observed: state.value.clone(), state, props: props.clone() });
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

    async fn refresh(&mut self, state: &ResourceState) -> Option<ResourceState> {
        let step = self.resource.refresh(state).await;
        self.unless_interrupted()?;
        self.expect_success(&step.report, Problem::error(Cause::ReadFailed, "refresh failed"))?;

        if step.value.is_none() {
            self.record(Problem::error(Cause::NotFound, "`read` reports that the object does not exist"));

            // If `read` cannot find the object by this ID, `delete` may miss it too, so report it as a leftover.
            self.session.leftovers.push(describe_object(self.target, state));
        }
        step.value
    }
}
