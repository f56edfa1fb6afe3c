//! The lifecycle probe, which every check runs. It applies each example, then imports, finds and lists the object.

use denobridge_deno::lifecycle::Finds;

use super::analysis::Stage;
use super::steps::found_object;
use super::{Run, id_of};
use crate::problem::Problem;
use crate::{Cause, Event, Props};

impl Run<'_, '_> {
    pub(super) async fn lifecycle(&mut self) -> Option<()> {
        let examples = self.session.examples.clone();
        let listed_before = self.list(&examples[0]).await;

        self.apply_and_import(&examples).await?;
        self.expect_found().await;

        // The remaining steps only produce warnings, unless the user requested the full set of probes.
        self.only_warns = !self.session.options.is_probing;
        self.unless_interrupted()?;

        // If listing works now but failed before the create, the script cannot list an empty collection.
        if self.expect_listed().await.is_some()
            && let Some(Err(report)) = listed_before
        {
            self.expect_success(
                &report,
                Problem::error(Cause::EmptyListFailed, "list failed before the object existed"),
            );
        }
        self.outcome.steps += 1;

        // Return to the first example, to test that an update can remove the props that later examples added. Keep
        // the props that cannot be updated, because a replacement would not test that.
        let first = self.with_current_values(&examples[0], |name| !self.target.is_updatable(name));
        if first == self.current.as_ref()?.props {
            self.outcome.steps += 1;
            return Some(());
        }

        self.show(Event::Note("returning to the first example"));
        self.converge(&first).await
    }

    pub(super) async fn apply_and_import(&mut self, configurations: &[Props]) -> Option<()> {
        self.sequence(configurations).await?;
        if !self.session.options.skips_import {
            // A failed import is recorded as a problem, but does not stop the probe.
            self.import().await;
        }

        self.outcome.steps += 1;
        Some(())
    }

    async fn import(&mut self) -> Option<()> {
        let current = self.current.clone()?;
        let step = self.resource.import(id_of(&current.state.value)).await;
        self.unless_interrupted()?;
        self.expect_success(&step.report, Problem::error(Cause::ImportFailed, "import failed"))?;

        let config = self.configuration(&current.props).await?;
        let plan = self.plan(&config, Some(&step.value?)).await?;
        self.expect_empty_plan(&plan, Stage::Import);
        Some(())
    }

    /// Repeats the create, which must fail because `find` returns the object.
    async fn expect_found(&mut self) -> Option<()> {
        if self.target.lifecycle.finds != Finds::Always {
            return Some(());
        }

        let current = self.current.clone()?;
        let config = self.configuration(&current.props).await?;
        let id = id_of(&current.state.value);

        self.unless_interrupted()?;
        let plan = self.cleanup.plan(&config, None).await.value?;
        let step = self.cleanup.apply(&plan, &config).await;

        if found_object(&step.report).is_some_and(|detail| detail.contains(&format!("{id:?}"))) {
            self.show(Event::Passed("find"));
            return Some(());
        }

        let problem = Problem::error(Cause::FindFailed, "`find` does not return the object's ID");
        self.record(problem.with_details(step.report.diagnostics.errors()));

        let duplicate = step.value.filter(|second| id_of(&second.value) != id)?;
        self.ensure_not_listed(&duplicate)?;
        self.destroy(duplicate).await
    }

    async fn expect_listed(&mut self) -> Option<()> {
        let current = self.current.clone()?;

        match self.list(&current.props).await? {
            Err(report) => self.expect_success(&report, Problem::error(Cause::ListFailed, "list failed")),
            Ok(listing) if listing.keys().any(|listed| self.target.is_same_id(listed, id_of(&current.state.value))) => {
                self.show(Event::Passed("list"));
                Some(())
            }
            Ok(_) => {
                self.record(Problem::error(Cause::NotListed, "`list` does not return the object's ID"));
                None
            }
        }
    }
}
