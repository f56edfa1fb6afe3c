//! The probe of `check --from`: one version of a package creates an object, and the next version takes it over.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use denobridge_core::planning::Action;
use denobridge_framework::host::{MoveOrigin, ResourceHost, ResourceState, Step, StoredState};
use denobridge_script_provider::package::attribute_names::attribute_name;

use super::{Object, Outcome, Run, Session};
use crate::problem::Problem;
use crate::target::to_json;
use crate::{Cause, Event, Hosts, Props, Target};

const NO_EDIT_REASON: &str = "no other example changes the object in place";

/// A resource in one version of a package.
pub(crate) struct Version<'c> {
    /// The session's first example is the object's configuration. The others are possible edits.
    pub session: Session<'c>,
    pub target: &'c Target,
    pub hosts: Hosts,
}

/// The ways in which users change their configuration after the upgrade.
pub(crate) struct Transitions {
    /// The number of the session's first edits that must succeed. A failure of the others is a warning.
    pub required_edit_count: usize,
    /// The configuration without the newly deprecated props.
    pub without_deprecated: Option<Props>,
    /// The new props that may take the place of a removed one.
    pub possible_successors: Vec<String>,
}

/// A state that the earlier version stored.
pub(super) struct Snapshot {
    pub state: ResourceState,
    stored: StoredState,
    /// The action of the earlier version's own plan. With `alwaysPlan`, that plan may never be empty.
    pub planned_action: Option<Action>,
}

/// An object in the states of users who never refresh (Pulumi's default) and of those who always do (Terraform's).
struct Deployed {
    unrefreshed: Snapshot,
    refreshed: Snapshot,
}

/// The first thing that a user does with the new version. A write changes the state, so each needs its own object.
#[derive(Clone, Copy)]
enum FirstUse<'t> {
    /// Plans the unchanged configuration, and applies any update.
    Apply(&'t Transitions),
    /// Applies another example without a refresh.
    Edit(&'t Transitions),
    /// Deletes the object without a refresh.
    Destroy,
}

/// Upgrades new objects from `earlier` to `next`, and deletes them even after a failure or an interruption.
pub(crate) async fn hand_over(
    earlier: &mut Version<'_>,
    next: &mut Version<'_>,
    transitions: &Transitions,
) -> Result<Vec<Problem>, Box<Problem>> {
    let outcome = run_first_use(earlier, next, FirstUse::Apply(transitions)).await?;
    let mut problems = outcome.problems;

    // Unless an update or a refresh changed its state, the first object has already tested the destroy.
    let has_changed = outcome.has_updated || outcome.has_refreshed;
    let uses = [
        (next.target.lifecycle.updates, FirstUse::Edit(transitions), "update without a refresh"),
        (next.target.lifecycle.deletes && has_changed, FirstUse::Destroy, "destroy without a refresh"),
    ];
    for (_, first_use, step) in uses.into_iter().filter(|(is_needed, ..)| *is_needed) {
        let has_stopped = earlier.session.must_stop() || next.session.must_stop();
        let reason = if has_stopped || problems.iter().any(|problem| !problem.is_warning) {
            "an earlier step failed"
        } else if next.session.borrowed.is_some() {
            "the singleton existed before the check"
        } else if !earlier.session.retained.is_empty() || !next.session.retained.is_empty() {
            "the resource has no `delete`, so the check creates only one object"
        } else if matches!(first_use, FirstUse::Edit(_)) && next.session.examples.len() == 1 {
            NO_EDIT_REASON
        } else {
            problems.extend(run_first_use(earlier, next, first_use).await?.problems);
            continue;
        };
        next.session.environment.report(Event::Skipped { step, reason });
    }
    Ok(problems)
}

async fn run_first_use(
    earlier: &mut Version<'_>,
    next: &mut Version<'_>,
    first_use: FirstUse<'_>,
) -> Result<Outcome, Box<Problem>> {
    let mut earlier = Run::new(&mut earlier.session, earlier.target, &earlier.hosts)?;
    let mut next = Run::new(&mut next.session, next.target, &next.hosts)?;

    if let Some(deployed) = earlier.deploy().await {
        match first_use {
            FirstUse::Apply(transitions) => next.upgrade(&earlier.resource, &deployed, transitions).await,
            FirstUse::Edit(transitions) => next.edit_upgraded(&deployed.unrefreshed, transitions).await,
            FirstUse::Destroy => next.load_snapshot(&deployed.unrefreshed).await.map(|state| next.take_over(state)),
        };
    }
    if next.current.is_some() {
        next.clean_up().await;
        next.verify_deletion_with(&mut earlier).await;
    }

    // The faults exclude the script's own warnings, which the author can no longer act on.
    let mut outcome = next.outcome;
    outcome.problems.extend(earlier.finish().await.faults().cloned().map(Problem::in_earlier_version));
    Ok(outcome)
}

/// Loads a state into a later version of its resource, whose type may have been renamed.
pub(crate) async fn load(
    target: &Target,
    resource: &ResourceHost<'_>,
    stored: &StoredState,
) -> Step<Option<ResourceState>> {
    if stored.type_name == target.type_name {
        return resource.load(stored).await;
    }

    let origin = MoveOrigin {
        type_name: stored.type_name.clone(),
        schema_version: stored.schema_version,
        attributes: stored.attributes.clone(),
        private: STANDARD.decode(&stored.private).unwrap_or_default().into(),
        identity: stored.identity.clone(),
        identity_schema_version: stored.identity_schema_version,
        ..MoveOrigin::default()
    };
    resource.move_from(&origin).await
}

impl Run<'_, '_> {
    async fn deploy(&mut self) -> Option<Deployed> {
        self.borrow_current();
        let created = self.create_first().await?;
        let refreshed = self.resource.refresh(&created).await.value.unwrap_or_else(|| created.clone());

        Some(Deployed { unrefreshed: self.snapshot(created).await?, refreshed: self.snapshot(refreshed).await? })
    }

    async fn snapshot(&mut self, state: ResourceState) -> Option<Snapshot> {
        let config = self.configuration(&self.first_example()).await?;
        let plan = self.resource.plan(&config, Some(&state)).await.value;

        match self.resource.store(&state) {
            Ok(stored) => Some(Snapshot { state, stored, planned_action: plan.map(|plan| plan.action) }),
            Err(error) => self.halt(Cause::Setup, error.to_string()).and(None),
        }
    }

    /// Plans the upgrade of both states, and applies an update. Sets the current object if this version may delete it.
    async fn upgrade(
        &mut self,
        earlier: &ResourceHost<'_>,
        deployed: &Deployed,
        transitions: &Transitions,
    ) -> Option<()> {
        if deployed.unrefreshed.stored.type_name != self.target.type_name {
            self.show(Event::Note(&format!("Terraform users need a `moved` block to {}", self.target.type_name)));
        }

        let mut unrefreshed = self.load_snapshot(&deployed.unrefreshed).await?;
        self.configure_migrated_props(&transitions.possible_successors, &unrefreshed);
        let config = self.configuration(&self.first_example()).await?;

        let unrefreshed_plan = self.plan(&config, Some(&unrefreshed)).await?;
        let refreshed = self.load_and_refresh(&deployed.refreshed).await?;
        let refreshed_plan = self.plan(&config, Some(&refreshed)).await?;

        let unrefreshed_changes = self.changes(&deployed.unrefreshed, &unrefreshed_plan);
        let refreshed_changes = self.changes(&deployed.refreshed, &refreshed_plan);
        self.record_changes(&refreshed_changes, &unrefreshed_changes);
        self.find_null_outputs(&deployed.unrefreshed, &unrefreshed, "the upgrade");
        self.find_null_outputs(&deployed.refreshed, &refreshed, "a refresh");

        // The earlier version reads before and after this one, so that a clock or a counter differs between its reads.
        let reread = earlier.refresh(&deployed.refreshed.state).await.value;
        self.find_changed_outputs(&deployed.unrefreshed, None, &unrefreshed, "the upgrade");
        self.find_changed_outputs(&deployed.refreshed, reread.as_ref(), &refreshed, "a refresh");

        if let Some(props) = &transitions.without_deprecated {
            self.find_replacing_deprecations(props, &refreshed).await;
        }

        // A version that misreads the state could change or delete another object.
        if self.outcome.faults().any(|fault| !fault.is_warning) {
            return None;
        }

        // The object can only be updated once. Prefer the state that has the least from this version's `read`.
        if self.session.borrowed.is_some() {
            let reason = "the singleton existed before the check, and its upgrade could not be undone";
            self.show(Event::Skipped { step: "apply", reason });
        } else if unrefreshed_plan.action == Action::Update {
            unrefreshed = self.update_upgraded(&deployed.unrefreshed, unrefreshed, self.first_example()).await?;
        } else if refreshed_plan.action == Action::Update {
            self.update_upgraded(&deployed.refreshed, refreshed.clone(), self.first_example()).await?;
        } else {
            self.outcome.has_refreshed = refreshed != unrefreshed;
            self.take_over(refreshed.clone());
        }

        self.find_new_outputs(&deployed.refreshed, &unrefreshed, &refreshed);
        Some(())
    }

    /// Applies the first of the other examples whose plan is an update.
    async fn edit_upgraded(&mut self, snapshot: &Snapshot, transitions: &Transitions) -> Option<()> {
        let state = self.load_snapshot(snapshot).await?;

        for (index, props) in self.session.examples.clone().into_iter().skip(1).enumerate() {
            self.only_warns = index >= transitions.required_edit_count;

            let config = self.configuration(&props).await?;
            if self.plan(&config, Some(&state)).await?.action == Action::Update {
                return self.update_upgraded(snapshot, state, props).await.map(drop);
            }
        }

        self.show(Event::Skipped { step: "update without a refresh", reason: NO_EDIT_REASON });
        Some(())
    }

    /// Adds the props among `names` to the configuration if the upgrade has stored a value for them, as a user would.
    fn configure_migrated_props(&mut self, names: &[String], state: &ResourceState) {
        for name in names {
            let attribute = attribute_name(&self.resource.schema().block, name);
            let Some(value) = attribute.and_then(|attribute| state.value.attribute(attribute)) else { continue };

            if !value.is_null() {
                let value = self.target.with_script_names(name, &to_json(value));
                self.session.examples[0].entry(name).or_insert(value);
            }
        }
    }

    async fn load_snapshot(&mut self, snapshot: &Snapshot) -> Option<ResourceState> {
        let step = load(self.target, &self.resource, &snapshot.stored).await;
        self.unless_interrupted()?;

        self.expect_success(&step.report, Problem::error(Cause::UpgradeFailed, "the stored state cannot be upgraded"))?;
        step.value
    }

    async fn load_and_refresh(&mut self, snapshot: &Snapshot) -> Option<ResourceState> {
        let state = self.load_snapshot(snapshot).await?;
        let step = self.resource.refresh(&state).await;
        self.unless_interrupted()?;
        self.expect_success(&step.report, Problem::error(Cause::ReadFailed, "refresh failed"))?;

        if step.value.is_none() {
            let message = "the object would be created again, because `read` no longer finds it";
            self.record(Problem::error(Cause::CreatedAgain, message));
        }
        step.value
    }

    fn take_over(&mut self, state: ResourceState) {
        self.current = Some(Object { observed: state.value.clone(), state, props: self.first_example() });
    }

    /// Applies the first update, after which the plan must be empty. Returns the state that the update stored.
    async fn update_upgraded(
        &mut self,
        earlier: &Snapshot,
        state: ResourceState,
        props: Props,
    ) -> Option<ResourceState> {
        self.take_over(state);
        let before = self.current.clone();

        let is_edit = props != self.first_example();
        let config = self.configuration(&props).await?;
        let applied = self.apply(&props, &config).await?;
        let updated = self.current.as_ref()?.state.clone();

        // An edit may clear an output by design.
        if !is_edit {
            self.find_null_outputs(earlier, &updated, "the first update");
        }

        self.verify_applied(props, &config, &applied, before).await?;
        Some(updated)
    }

    /// Reads the object with the `earlier` version after this version's cleanup, and leaves it to that version if it
    /// remains. This version cannot judge its own `delete`, because its `read` may miss the object in the same way.
    async fn verify_deletion_with(&mut self, earlier: &mut Run<'_, '_>) {
        let Some(object) = earlier.current.take() else { return };
        let claims_deletion = self.session.leftovers.is_empty() && self.session.retained.is_empty();

        let read = earlier.cleanup.refresh(&object.state).await;
        let can_verify =
            earlier.target.lifecycle.reads && !read.report.failed() && !earlier.is_singleton_of_own_parent();
        let remains = if can_verify { read.value.is_some() } else { !claims_deletion };

        // Any leftover of this version stays in the report, because its update may have moved the object.
        if !remains {
            return;
        }

        if claims_deletion {
            let problem =
                Problem::error(Cause::NotDeleted, "the earlier version still finds the object after `delete`");
            self.record(problem.with_hint("`delete` must accept the IDs and the values that earlier versions stored"));
        }
        self.session.leftovers.clear();
        self.session.retained.clear();
        earlier.current = Some(object);
    }
}
