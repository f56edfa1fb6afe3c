//! The probes for duplicates, parallel writes and repeated deletes.

use denobridge_core::cty::Value;
use denobridge_core::planning::Action;
use denobridge_framework::host::{Plan, ResourceState, Step};
use futures::future::join_all;

use super::{Run, id_of};
use crate::problem::Problem;
use crate::target::configuration;
use crate::variants::with_prop;
use crate::{Cause, Props};

/// The number of concurrent writes in the parallel probe.
const PARALLELISM: usize = 4;

impl Run<'_, '_> {
    pub(super) async fn create_parent(&mut self) -> Option<()> {
        self.create_first().await?;
        self.outcome.kept = self.current.take().map(|current| current.state);
        Some(())
    }

    pub(super) async fn create_first(&mut self) -> Option<ResourceState> {
        let props = self.first_example();
        let config = self.configuration(&props).await?;

        self.apply(&props, &config).await?;
        self.outcome.steps += 1;
        Some(self.current.as_ref()?.state.clone())
    }

    /// Verifies that a second create either fails or creates a separate object.
    pub(super) async fn duplicate(&mut self) -> Option<()> {
        // Try an exact duplicate, and copies with one key prop changed. The copies show whether the server identifies
        // objects by the remaining key props alone.
        let first = self.first_example();
        let mut duplicates = vec![first.clone()];
        for key in self.target.key_props(&first) {
            let other = self
                .session
                .examples
                .iter()
                .filter_map(|example| example.get(&key))
                .find(|value| **value != first[&key]);
            if let Some(value) = other {
                duplicates.push(with_prop(&first, &key, Some(value)));
            }
        }

        // No duplicate may name an object that existed before the check, because the create could overwrite it.
        for props in &duplicates {
            self.ensure_absent(props).await?;
        }

        let state = self.create_first().await?;
        for props in &duplicates {
            // Mixing props from different examples can produce an invalid configuration.
            let Ok(config) = configuration(&self.resource, props).await else { continue };
            if self.is_taken_over(&state, &config).await? {
                let message = "a second create took over the existing object, which its destroy would then delete";
                self.record(Problem::error(Cause::TakesOver, message));
                break;
            }
        }

        self.outcome.steps += 1;
        Some(())
    }

    /// Runs a create with `config`, and returns `true` if the server returned `original` instead of a new object.
    /// Any new object is deleted again.
    pub(super) async fn is_taken_over(&mut self, original: &ResourceState, config: &Value) -> Option<bool> {
        let plan = self.cleanup.plan(config, None).await.value?;
        let Some(second) = self.cleanup.apply(&plan, config).await.value else { return Some(false) };

        let is_same = id_of(&second.value) == id_of(&original.value);
        if !is_same {
            self.ensure_not_listed(&second)?;
            self.destroy(second).await;
        }
        Some(is_same)
    }

    pub(super) async fn second_delete(&mut self) -> Option<()> {
        let state = self.create_first().await?;
        self.current = None;
        self.destroy(state.clone()).await?;

        let report = self.cleanup.destroy(&state).await.report;
        self.expect_success(&report, Problem::error(Cause::SecondDeleteFailed, "deleting a missing object failed"))?;
        self.outcome.steps += 1;
        Some(())
    }

    /// Creates and deletes several objects at once, after the same writes have worked one at a time.
    pub(super) async fn parallel(&mut self, others: &[Props]) -> Option<()> {
        for props in others {
            self.ensure_absent(props).await?;
        }

        let creates = self.coexisting_creates(others).await?;
        self.outcome.steps += 1;

        // If no two objects can exist at once, test concurrent updates of a single object instead.
        if creates.len() < 2 {
            self.outcome.lacks_second_object = true;
            return self.parallel_updates().await;
        }

        // Create all objects at once, and verify that each one exists.
        let created = self.apply_all(&creates).await;
        self.others.extend(created.iter().filter_map(|step| step.value.clone()));
        self.unless_interrupted()?;
        if created.iter().any(|step| step.value.is_none()) {
            self.find_strays(&self.first_example()).await;
        }
        self.expect_parallel_success(&created)?;
        self.expect_existence(true).await?;

        // Delete all objects at once, and verify that each one is gone.
        let mut deletes = Vec::new();
        for state in &self.others {
            deletes.push((self.resource.plan_destroy(state).await.value?, state.value.clone()));
        }

        let deleted = self.apply_all(&deletes).await;
        self.unless_interrupted()?;
        self.expect_parallel_success(&deleted)?;
        self.expect_existence(false).await?;

        self.others.clear();
        self.outcome.steps += 1;
        Some(())
    }

    /// Returns the create plans and configurations of the examples and `others` whose objects can exist at the same time.
    async fn coexisting_creates(&mut self, others: &[Props]) -> Option<Vec<(Plan, Value)>> {
        let examples: Vec<Props> = self.session.examples.iter().cycle().take(PARALLELISM).cloned().collect();
        let mut creates = Vec::new();

        // Create the objects one at a time, skipping any create that fails or returns an earlier object.
        for props in examples.iter().chain(others.iter().take(PARALLELISM - 1)) {
            let config = self.configuration(props).await?;
            let plan = self.plan(&config, None).await?;
            let Some(state) = self.resource.apply(&plan, &config).await.value else { continue };
            if self.others.iter().any(|other| id_of(&other.value) == id_of(&state.value)) {
                continue;
            }

            self.claim(&state, props, &config).await?;
            if !state.tainted {
                creates.push((plan, config));
            }
            self.others.push(state);
        }

        // Delete the objects, so that the caller can create them again concurrently.
        while let Some(state) = self.others.pop() {
            self.destroy(state).await?;
        }
        Some(creates)
    }

    /// Applies the same update to one object concurrently. Hosts never do that, so a failure is only a warning.
    async fn parallel_updates(&mut self) -> Option<()> {
        // Change only the updatable props to the values of the last example, to avoid a replacement.
        let state = self.create_first().await?;
        let last = self.with_current_values(self.session.examples.last()?, |name| !self.target.is_updatable(name));
        let config = self.configuration(&last).await?;
        let plan = self.plan(&config, Some(&state)).await?;
        if plan.action != Action::Update {
            return Some(());
        }

        // Apply the update twice in sequence first. If that fails, concurrency is not the cause of a failure.
        for _ in 0..2 {
            if self.resource.apply(&plan, &config).await.report.failed() {
                return Some(());
            }
        }

        let updated = self.apply_all(&vec![(plan, config); PARALLELISM]).await;
        self.unless_interrupted()?;
        self.only_warns = true;
        self.expect_parallel_success(&updated)?;
        self.outcome.has_updated = true;
        self.outcome.steps += 1;
        Some(())
    }

    async fn apply_all(&self, changes: &[(Plan, Value)]) -> Vec<Step<Option<ResourceState>>> {
        let calls = changes.iter().map(|(plan, config)| self.resource.apply(plan, config));
        if !self.target.fixes.options.contains_key("concurrent") {
            return join_all(calls).await;
        }

        // Simulate the `concurrent: false` fix by sending the calls one at a time.
        let mut steps = Vec::new();
        for call in calls {
            steps.push(call.await);
        }
        steps
    }

    fn expect_parallel_success(&mut self, steps: &[Step<Option<ResourceState>>]) -> Option<()> {
        let failure = Problem::error(Cause::ParallelWrites, "parallel writes failed");
        for step in steps {
            self.expect_success(&step.report, failure.clone())?;
        }
        Some(())
    }

    async fn expect_existence(&mut self, should_exist: bool) -> Option<()> {
        let states = self.others.clone();
        for (index, state) in states.iter().enumerate() {
            let step = self.resource.refresh(state).await;

            // If two creates returned the same ID, one of them overwrote the other.
            let shares_id = states[..index].iter().any(|other| id_of(&other.value) == id_of(&state.value));

            if shares_id || (!step.report.failed() && step.value.is_some() != should_exist) {
                self.record(Problem::error(Cause::ParallelWrites, "one of several parallel writes was lost"));
                return None;
            }
        }
        Some(())
    }
}
