//! Deletes the objects of a probe, and verifies that they are gone.

use denobridge_core::cty::Value;
use denobridge_core::planning::Action;
use denobridge_framework::host::ResourceState;

use super::{Run, describe_object, id_of};
use crate::problem::{Problem, quote_all};
use crate::target::{configuration, to_json};
use crate::variants::with_prop;
use crate::{Cause, Event};

const PROTECTED_HINT: &str = "if the server protects such an object by design, give the prop `examples` with which it \
                              can be deleted; otherwise, correct `delete`";

impl Run<'_, '_> {
    pub(super) async fn clean_up(&mut self) {
        // A failed cleanup is always an error.
        self.only_warns = false;
        let current = self.current.take();

        // A singleton that existed before the check is restored instead of deleted.
        if let Some((original, config)) = self.session.borrowed.clone() {
            if current.is_some() && self.restore(&original, &config).await.is_none() {
                self.leave(&original, ", which existed before but no longer has the values printed above");
            }
            return;
        }

        if let Some(current) = current
            && self.destroy(current.state).await.is_some()
            && self.target.lifecycle.deletes
        {
            self.show(Event::Passed("destroy"));
        }

        while let Some(state) = self.others.pop() {
            let is_missing = self.cleanup.refresh(&state).await.value.is_none();
            if !is_missing {
                self.destroy(state).await;
            }
        }

        // Verify the deletions, except for a singleton that belongs to a parent and exists until the parent is deleted.
        if !self.is_singleton_of_own_parent() {
            while let Some(state) = self.deleted.pop() {
                self.verify_deleted(&state).await;
            }
        }
    }

    pub(super) async fn destroy(&mut self, mut state: ResourceState) -> Option<()> {
        if !self.target.lifecycle.deletes {
            self.retain(&state);
            return Some(());
        }

        // IDs can be reused, so drop any earlier record of this ID to verify it only once.
        self.deleted.retain(|other| id_of(&other.value) != id_of(&state.value));

        let mut report = self.cleanup.destroy(&state).await.report;

        // A value that the check has set may protect the object.
        if report.failed()
            && let Some(names) = self.return_to_first_example(&mut state).await
        {
            let refusal = std::mem::replace(&mut report, self.cleanup.destroy(&state).await.report);
            if !report.failed() {
                let message = format!("destroy failed until {} returned to the first example", quote_all(&names));
                let problem = Problem::warning(Cause::DeleteFailed, message).with_hint(PROTECTED_HINT);
                self.record(problem.with_details(refusal.diagnostics.errors()));
            }
        }

        if self.expect_success(&report, Problem::error(Cause::DeleteFailed, "destroy failed")).is_none() {
            if !self.session.has_read_object || self.cleanup.refresh(&state).await.value.is_some() {
                self.leave(&state, "");
            }
            return None;
        }

        self.deleted.push(state);
        Some(())
    }

    /// Updates an object in place with the first example's values. Returns the changed props, if there are any.
    async fn return_to_first_example(&self, state: &mut ResourceState) -> Option<Vec<String>> {
        // An upgrade must delete the object from the state that users have.
        let target = self.target;
        if target.is_in_upgrade {
            return None;
        }

        // Keep the object's name, because another object of the check may have the example's.
        let example = self.first_example();
        let keys = target.key_props(&example);
        let mut kept = target.prop_names();
        kept.retain(|name| !target.is_updatable(name) || target.identifies_object(name) || keys.contains(name));

        let current = target.normalize(&self.cleanup, &to_json(&self.props_of(&state.value)));
        let props = kept.iter().fold(example, |props, name| with_prop(&props, name, current.get(name)));
        let config = configuration(&self.cleanup, &props).await.ok()?;
        let plan = self.cleanup.plan(&config, Some(&*state)).await.value?;

        let mut names = self.planned_changes(&plan);
        names.dedup();
        if plan.action != Action::Update || names.is_empty() {
            return None;
        }

        // Even a failed update can change the state.
        let step = self.cleanup.apply(&plan, &config).await;
        *state = step.value?;
        (!step.report.failed()).then_some(names)
    }

    async fn verify_deleted(&mut self, state: &ResourceState) {
        // A replaced object also ends up here.
        if !self.target.lifecycle.deletes {
            return self.retain(state);
        }
        if !self.target.lifecycle.reads || self.target.rest().is_some_and(|rest| rest.delete_resets) {
            return;
        }

        let step = self.cleanup.refresh(state).await;
        if step.value.is_none() {
            return;
        }

        if !step.report.failed() {
            self.record(Problem::error(Cause::NotDeleted, "`read` still finds the object after `delete`"));
            return self.leave(state, "");
        }

        // The read failed. Report that only if reads were not already failing before the delete.
        if !self.outcome.faults().any(|fault| fault.cause == Cause::ReadFailed) {
            self.expect_success(&step.report, Problem::error(Cause::NotDeleted, "refresh after destroy failed"));
        }

        // Assume that the object remains, unless a listing shows that it is gone.
        let listing = self.list(&self.first_example()).await.and_then(Result::ok);
        if listing.is_none_or(|listing| listing.contains_key(id_of(&state.value))) {
            self.leave(state, "");
        }
    }

    async fn restore(&self, original: &ResourceState, config: &Value) -> Option<()> {
        let state = self.cleanup.refresh(original).await.value?;
        let plan = self.cleanup.plan(config, Some(&state)).await.value?;

        // Never replace the original, since that would delete an object that the check did not create.
        if plan.action == Action::Replace {
            return None;
        }

        let restored = self.cleanup.converge(config, Some(&state)).await;
        if restored.report.failed() {
            return None;
        }

        self.show(Event::Passed("restore the declared props"));
        Some(())
    }

    /// Records an object that remains by design.
    fn retain(&mut self, state: &ResourceState) {
        let object = describe_object(self.target, state);

        // The singleton of a parent disappears with that parent.
        if !self.is_singleton_of_own_parent() && !self.session.retained.contains(&object) {
            self.session.retained.push(object);
        }
    }

    /// Records a leftover object that needs the user's attention.
    pub(super) fn leave(&mut self, state: &ResourceState, remark: &str) {
        let object = describe_object(self.target, state) + remark;
        if !self.session.leftovers.iter().any(|known| known.starts_with(&object)) {
            self.session.leftovers.push(object);
        }
    }
}
