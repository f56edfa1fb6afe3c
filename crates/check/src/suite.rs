//! Chooses the probes for one resource.

use crate::coverage::Coverage;
use crate::field::Field;
use crate::parents::Parents;
use crate::problem::{Problem, quote_all};
use crate::prover::Prover;
use crate::run::Probe;
use crate::target::configuration;
use crate::variants::Variants;
use crate::{Cause, Event, Options, Props};

/// The maximum number of rounds. A fix can affect earlier probes, so the suite repeats until it finds no new fix.
const MAX_ROUNDS: usize = 5;

const PARALLEL_WRITES: &str = "probe: parallel writes";

impl Prover<'_> {
    pub(crate) async fn run_suite(&mut self) {
        self.keep_singleton_values().await;
        self.run_rounds().await;

        // The trial of a fix may have met an existing object or left one behind, and its problems are not recorded otherwise.
        if let Some(problem) = self.session.halted_by.clone()
            && !self.unfixed.iter().any(|known| known.is_same(&problem))
        {
            self.unfixed.push(problem);
        }
    }

    async fn run_rounds(&mut self) {
        // A fix can change the results of earlier probes, so repeat the suite until the probes find no new fix.
        for round in 1..=MAX_ROUNDS {
            self.unfixed.clear();
            self.session.rejected.clear();
            self.coverage = Coverage::default();

            self.session.shows_steps = round == 1;
            let outcome = self.run(&Probe::Lifecycle).await;
            self.session.shows_steps = false;

            // If not even the first create completes, no other probe can run.
            if self.resolve(&Probe::Lifecycle, outcome).await.steps == 0 {
                return;
            }

            let known_fixes = self.fixed.len();
            if self.session.options.is_probing {
                self.learn_update_facts().await;
                let accepted = self.screen_examples().await;

                // Stop if updates do not work at all, because further probes would only repeat that finding.
                if self.has_unfixed(Cause::UpdateFailed) && !self.can_update().await {
                    return;
                }
                self.run_probes(accepted).await;

                // Only an update can show that the server masks a value.
                self.learn_update_facts().await;
            }

            if self.session.must_stop() {
                return;
            }
            if self.fixed.len() == known_fixes {
                self.is_complete = true;
                return self.name_unexercised_props();
            }
            self.session.environment.report(Event::Note("repeating the probes with the fixes"));
        }

        self.unfixed.push(Problem::error(Cause::Setup, "each round needed further fixes; apply them and check again"));
    }

    fn has_unfixed(&self, cause: Cause) -> bool {
        self.unfixed.iter().any(|problem| problem.cause == cause)
    }

    /// Finds the largest example that a create accepts, from which the probes start. Returns the accepted examples.
    async fn screen_examples(&mut self) -> Vec<Props> {
        let first = self.session.examples[0].clone();
        let is_reported = self.has_unfixed(Cause::UpdateFailed) || self.has_unfixed(Cause::CreateFailed);

        let mut examples = self.session.examples.clone();
        examples.sort_by_key(|example| std::cmp::Reverse(example.len()));
        examples.retain(|example| example.len() > first.len());

        for example in examples {
            let probe = Probe::Create(example.clone());
            let mut outcome = self.run(&probe).await;

            // The lifecycle probe has usually failed for the same value.
            if outcome.steps > 0 || !is_reported {
                outcome = self.resolve(&probe, outcome).await;
            }
            if outcome.steps > 0 {
                return vec![first, example];
            }

            self.session.rejected.push(example);
            self.retest_updates();
        }
        vec![first]
    }

    async fn run_probes(&mut self, mut accepted: Vec<Props>) {
        for field in self.target.varied_fields() {
            self.probe_field(&field, &mut accepted).await;
        }
        self.probe_survival(&accepted).await;

        for (step, probe) in [
            ("probe: duplicate", Probe::Duplicate),
            (PARALLEL_WRITES, Probe::Parallel(Vec::new())),
            ("probe: second delete", Probe::SecondDelete),
        ] {
            match self.reason_to_skip(&probe) {
                Some(reason) => self.session.environment.report(Event::Skipped { step, reason }),
                None => self.run_step(step, &probe).await,
            }
        }
    }

    /// Returns why a probe that creates and deletes objects does not apply to the resource.
    fn reason_to_skip(&self, probe: &Probe) -> Option<&'static str> {
        let overwrites = self.target.rest().is_some_and(|rest| rest.overwrites || rest.is_singleton);

        match probe {
            _ if self.session.borrowed.is_some() => Some("it would delete the existing singleton"),
            Probe::Duplicate if overwrites => Some("a create takes over an existing object by design"),
            Probe::SecondDelete if !self.target.lifecycle.deletes => Some("it requires `delete`"),
            _ => None,
        }
    }

    /// Runs a probe, and reports `step` as passed if the probe has tested it.
    async fn run_step(&mut self, step: &str, probe: &Probe) {
        let outcome = self.run(probe).await;

        // The first step of each probe is only its setup.
        if outcome.steps > 1 && outcome.faults().next().is_none() {
            if !outcome.lacks_second_object {
                self.session.environment.report(Event::Passed(step));
            } else if outcome.has_updated {
                self.session.environment.report(Event::Passed("probe: parallel updates"));
            }
        }

        if matches!(probe, Probe::Parallel(_)) {
            self.lacks_second_object = outcome.lacks_second_object;
        }
        self.resolve(probe, outcome).await;
    }

    /// Repeats the parallel probe with second parents, if the examples name only one object, as those of a membership do.
    pub(crate) async fn probe_other_parents(&mut self, parents: &mut Parents, options: Options) {
        let environment = self.session.environment;

        if self.lacks_second_object && !self.target.is_singleton() && !self.session.must_stop() {
            let others = parents.vary(&self.target, &self.hosts.main, environment, options).await;
            if !others.is_empty() {
                self.run_step(PARALLEL_WRITES, &Probe::Parallel(others)).await;
            }
        }

        if self.lacks_second_object {
            let reason = "no example of the resource or its parents names a second object";
            environment.report(Event::Skipped { step: PARALLEL_WRITES, reason });
        }
    }

    /// Creates an object with each value of `field`, then updates a single object from each value to the next.
    ///
    /// Adds the configurations that the server accepts to `accepted`.
    async fn probe_field(&mut self, field: &Field, accepted: &mut Vec<Props>) {
        let prop = field.prop();
        let findings_before = self.fixed.len() + self.unfixed.len();

        let mut sequence = Vec::new();
        for props in Variants::for_probe(&self.target, &self.session, field).all() {
            if accepted.contains(&props) || self.probe_create(field, &props).await {
                accepted.push(props.clone());
                sequence.push(props);
            }
        }

        let is_broken = self.unfixed.iter().any(|problem| !problem.is_warning && problem.prop() == Some(prop));
        if is_broken || sequence.len() < 2 || !self.target.can_change(field) {
            return;
        }

        // Make each change in both directions. For an optional prop with the values `a` and `b`, the order is
        // `omitted, b, a, b, omitted, a, omitted`, which also removes both the last and the first value.
        let mut round_trip: Vec<_> = sequence.iter().rev().cloned().collect();
        round_trip.extend_from_slice(&sequence[1..]);
        if let [first, _, .., last] = sequence.as_slice() {
            round_trip.push(first.clone());
            round_trip.push(last.clone());
        }
        let outcome = self.examine(&Probe::Sequence(round_trip)).await;

        let has_findings = self.fixed.len() + self.unfixed.len() > findings_before;
        if outcome.has_updated && !has_findings && !outcome.faults().any(|fault| fault.involves(prop)) {
            self.session.environment.report(Event::Passed(&format!("probe: `{}`", field.path)));
        }
    }

    /// Returns whether the schema and the server accept a configuration.
    async fn probe_create(&mut self, field: &Field, props: &Props) -> bool {
        let Ok(resource) = self.target.resource(&self.hosts.main) else { return false };
        if self.session.rejected.contains(props) || configuration(&resource, props).await.is_err() {
            return false;
        }

        let probe = Probe::Create(props.clone());
        let mut outcome = self.run(&probe).await;

        // A generated combination of props may be invalid, so its rejection is at most a warning.
        if !self.session.examples.contains(props) && !self.session.environment.is_interrupted() {
            outcome.problems.retain(|problem| problem.cause != Cause::PlanFailed);

            // The fields of a rejected object need no warnings of their own.
            let rejections = self.unfixed.iter().filter(|problem| problem.cause == Cause::ValueRejected);
            if rejections.filter_map(|problem| problem.path.as_deref()).any(|path| field.is_within(path)) {
                outcome.problems.retain(|problem| problem.cause != Cause::CreateFailed);
            }

            let path = &field.path;
            for problem in outcome.problems.iter_mut().filter(|problem| problem.cause == Cause::CreateFailed) {
                let message = if field.values(props).is_empty() {
                    format!("a create without the optional prop `{path}` failed")
                } else {
                    format!("a create with another value of `{path}` failed")
                };
                let details = std::mem::take(&mut problem.details);
                *problem = Problem { details, ..Problem::warning(Cause::ValueRejected, message).at(path) };
            }
        }

        // A completed step means that the create succeeded, possibly after a fix.
        let is_accepted = self.resolve(&probe, outcome).await.steps > 0;
        if !is_accepted {
            self.session.rejected.push(props.clone());
        }
        is_accepted
    }

    /// Checks that an update of one prop preserves the `x-computed` props that the configuration omits.
    async fn probe_survival(&mut self, accepted: &[Props]) {
        let mut probes = Vec::new();
        for prop in self.target.prop_names().iter().filter(|prop| self.target.is_updatable(prop)) {
            let mut edits = self.variants(prop).edits().into_iter();
            let Some([from, mut to]) = edits.find(|edit| edit.iter().all(|props| accepted.contains(props))) else {
                continue;
            };

            // Omit the other computed props from the update. If there are none, there is nothing to test.
            let original_len = to.len();
            to.retain(|name, _| name == prop || !self.target.has_keyword(name, "x-computed", true));
            if to.len() < original_len {
                probes.push(Probe::Sequence(vec![from, to]));
            }
        }

        // Two probes suffice: the first tests every prop except the one that it updates, and the second tests that one.
        for probe in probes.iter().take(2) {
            self.examine(probe).await;
        }
    }

    /// Names the props for which the probes prove less than for the others.
    pub(crate) fn note_limits(&self) {
        if !self.is_complete {
            return;
        }

        let target = &self.target;
        let note = |text: &str, applies: &dyn Fn(&Field) -> bool| {
            let fields = target.fields.iter().filter(|field| applies(field));
            let paths: Vec<_> = fields.map(|field| field.path.clone()).collect();
            if !paths.is_empty() {
                self.session.environment.report(Event::Note(&format!("{text}: {}", quote_all(&paths))));
            }
        };

        note(
            "give these lists an example with two unsorted elements, to test whether the server reorders them",
            &|field| target.lifecycle.reads && self.coverage.lacks_order(target, field),
        );
        if !self.session.options.is_probing {
            return;
        }

        // The probes also run with the proposals, which `--fix` does not store.
        let proposals: Vec<_> = self.fixed.iter().map(|(_, fix)| fix).filter(|fix| !fix.is_safe).collect();
        let is_proposed = |field: &Field| proposals.iter().any(|fix| fix.changes.keywords.contains_key(&field.path));

        note("removing these props keeps their values, which the server chooses", &|field| {
            !field.is_required && target.is_chosen_by_server(field) && !is_proposed(field)
        });
        note("these props cannot be read back, so the probes only show that the server accepts them", &|field| {
            (field.is_write_only && !field.is_nested()) || target.has_keyword(&field.path, "x-unreadable", true)
        });
    }

    /// Returns the paths of the fields that were not exercised.
    pub(crate) fn untested_paths(&self) -> Vec<String> {
        let mut fields = self.coverage.untested(&self.target, self.session.options.is_probing);

        // A prop that already has an error needs no further warning.
        fields
            .retain(|field| !self.unfixed.iter().any(|problem| !problem.is_warning && problem.involves(field.prop())));
        fields.into_iter().map(|field| field.path.clone()).collect()
    }

    fn name_unexercised_props(&mut self) {
        let names = self.untested_paths();
        if !names.is_empty() {
            let message = format!("these props were not exercised: {}", quote_all(&names));
            self.unfixed.push(Problem::warning(Cause::NotExercised, message));
        }
    }
}
