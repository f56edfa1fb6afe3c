//! Finds a fix for each problem by repeating the probe with it.

use crate::candidates::{candidates, combined_rules, immutable};
use crate::coverage::Coverage;
use crate::empty_values::OMITS_EMPTY;
use crate::origin::Source;
use crate::problem::Problem;
use crate::run::{Outcome, Probe, Sample, Session};
use crate::variants::Variants;
use crate::{Cause, Fix, Fixes, Hosts, Props, Target};

/// Runs the probes for one resource and searches for fixes. Once a fix removes a problem, all later probes use it.
pub(crate) struct Prover<'e> {
    pub session: Session<'e>,
    pub target: Target,
    pub hosts: Hosts,
    pub fixed: Vec<(Problem, Fix)>,
    pub unfixed: Vec<Problem>,
    /// The fields that the probes have exercised with the current fixes.
    pub coverage: Coverage,
    /// The values of the parents and the provider's settings, which the server may copy into an object.
    pub context: Vec<Source>,
    /// The objects that were created to observe the values of omitted fields.
    pub samples: Vec<Sample>,
    /// The configurations that were tried for a sample, including those that the server rejected.
    pub surveyed: Vec<Props>,
    /// Whether every probe has run with the final fixes.
    pub is_complete: bool,
    /// Whether the latest parallel probe found no two objects that can exist at once.
    pub lacks_second_object: bool,
    /// The paths whose stored `x-computed` the probes did not need.
    pub obsolete_marks: Vec<String>,
    /// The candidate fixes with which a probe completed fewer steps than before. They are not tried again.
    harmful: Vec<Fixes>,
    /// Whether an update can change any prop, with the current fixes.
    can_update: Option<bool>,
}

impl<'e> Prover<'e> {
    pub(crate) fn new(session: Session<'e>, target: Target, hosts: Hosts, context: Vec<Source>) -> Self {
        Self {
            session,
            target,
            hosts,
            fixed: Vec::new(),
            unfixed: Vec::new(),
            coverage: Coverage::default(),
            context,
            samples: Vec::new(),
            surveyed: Vec::new(),
            is_complete: false,
            lacks_second_object: false,
            obsolete_marks: Vec::new(),
            harmful: Vec::new(),
            can_update: None,
        }
    }

    /// Uses a fixed resource for all later probes.
    pub(crate) fn adopt(&mut self, target: Target, hosts: Hosts) {
        self.target = target;
        self.hosts = hosts;

        self.retest_updates();
    }

    /// Discards a cached negative result of [`Self::can_update`], whose cause may be gone.
    pub(crate) fn retest_updates(&mut self) {
        self.can_update.take_if(|can_update| !*can_update);
    }

    pub(crate) async fn run(&mut self, probe: &Probe) -> Outcome {
        self.session.run(&self.target, &self.hosts, probe).await
    }

    /// Runs a probe and records its problems. Returns the probe's outcome after applying every fix that was found.
    pub(crate) async fn examine(&mut self, probe: &Probe) -> Outcome {
        let outcome = self.run(probe).await;
        self.resolve(probe, outcome).await
    }

    /// Searches for a fix for each problem in `outcome`, and records the problem as fixed or unfixed. Returns the
    /// probe's outcome after applying the fixes.
    pub(crate) async fn resolve(&mut self, probe: &Probe, mut outcome: Outcome) -> Outcome {
        // Skip the problems for which an earlier probe found no fix.
        let mut tried = self.unfixed.clone();

        while let Some(problem) = first_untried(&outcome, &tried) {
            if problem.cause == Cause::ServerFilled && self.learn_omitted_fields(probe).await {
                outcome = self.run(probe).await;
                continue;
            }

            tried.push(problem.clone());
            if let Some((fix, improved)) = self.find_fix(probe, &outcome, &problem).await {
                // A cleared value starts as a warning, since an update may clear it legitimately. A fix that prevents
                // the clearing shows that it was an error.
                let is_warning = problem.is_warning && problem.cause != Cause::Cleared;
                self.fixed.push((Problem { is_warning, ..problem }, fix));
                outcome = improved;
            }
        }

        self.coverage.extend(&outcome.coverage);

        // Record the remaining problems. A script's warning is redundant if its prop already has another problem.
        for problem in &outcome.problems {
            let is_explained = problem.cause == Cause::ScriptWarning
                && problem.prop().is_some_and(|prop| outcome.faults().any(|fault| fault.involves(prop)));
            if !is_explained && !is_among(&self.unfixed, problem) {
                self.unfixed.push(problem.clone());
            }
        }
        outcome
    }

    async fn find_fix(&mut self, probe: &Probe, before: &Outcome, problem: &Problem) -> Option<(Fix, Outcome)> {
        // Each candidate repeats the probe, which would leave more objects behind.
        if self.target.leaves_objects() {
            return None;
        }

        let mut fixes = candidates(&self.target, &self.session.examples, problem);
        if let Some(combined) = combined_rules(problem, before.faults()) {
            fixes.push(combined);
        }
        fixes.retain(|fix| !fix.changes.adds_ignored_keyword(&self.target.script.description));

        // Try the safe fixes first. The `unique` keys proposed for a takeover are all tried now, even the risky ones,
        // because they must stay ordered from widest to narrowest.
        let (preferred, risky): (Vec<_>, Vec<_>) =
            fixes.into_iter().partition(|fix| fix.is_safe || problem.cause == Cause::TakesOver);
        if let Some(proved) = self.first_proved(probe, before, problem, preferred).await {
            return Some(proved);
        }

        // Next, try declaring the prop immutable if no update can change it, and finally the risky fixes.
        let mut remaining = Vec::new();
        if matches!(problem.cause, Cause::NotUpdated | Cause::NotRemoved | Cause::NotReturned | Cause::UpdateFailed) {
            for prop in self.target.prop_names() {
                // An update that fails for another reason must not outweigh one that has changed the prop.
                let was_changed = self.coverage.is_changed(&prop) || before.coverage.is_changed(&prop);
                if problem.involves(&prop) && !was_changed && self.is_immutable(&prop).await {
                    remaining.push(immutable(&self.target, &prop));
                }
            }
        }
        remaining.extend(risky);
        self.first_proved(probe, before, problem, remaining).await
    }

    /// Adopts the first fix that removes the problem.
    async fn first_proved(
        &mut self,
        probe: &Probe,
        before: &Outcome,
        problem: &Problem,
        fixes: Vec<Fix>,
    ) -> Option<(Fix, Outcome)> {
        for fix in fixes {
            let target = self.target.with_fixes(&fix.changes);
            let is_already_applied = target.fixes == self.target.fixes;
            if self.session.must_stop() || is_already_applied || self.harmful.contains(&fix.changes) {
                continue;
            }

            // Discard a candidate with which the provider does not start.
            let Ok(hosts) = target.start(self.session.environment).await else { continue };

            let after = self.session.run(&target, &hosts, probe).await;
            if after.steps < before.steps {
                self.harmful.push(fix.changes);
                continue;
            }
            if !is_improvement(before, &after, problem, &fix) {
                continue;
            }

            let is_proved = if fix.changes.options.contains_key(OMITS_EMPTY) {
                self.returns_other_value(&target, &hosts, problem).await
            } else {
                self.edits_arrive(&target, &hosts, &fix).await
            };
            if is_proved {
                self.adopt(target, hosts);
                return Some((fix, after));
            }
        }
        None
    }

    /// Returns `false` if the fix breaks an update of an affected prop that worked without the fix, or if the check
    /// must stop.
    async fn edits_arrive(&mut self, fixed: &Target, hosts: &Hosts, fix: &Fix) -> bool {
        for prop in fix.changes.keywords.keys().filter_map(|path| path.split('.').next()) {
            let Some(edit) = self.variants(prop).edits().pop() else { continue };
            if !self.target.is_updatable(prop) {
                continue;
            }

            // The probe has two steps: a create, and the update under test.
            let probe = Probe::Sequence(edit.into());
            let update_fails = |outcome: Outcome| {
                outcome.steps < 2
                    || outcome.faults().any(|fault| fault.cause == Cause::NotUpdated && fault.involves(prop))
            };

            // Only blame the fix if the same update works without it.
            let fails_with_fix = update_fails(self.session.run(fixed, hosts, &probe).await);
            if fails_with_fix && !update_fails(self.run(&probe).await) {
                return false;
            }
        }
        !self.session.must_stop()
    }

    /// Returns `true` if objects can be created with each known value of `prop`, but no update can change the value.
    async fn is_immutable(&mut self, prop: &str) -> bool {
        let variants = self.variants(prop);
        let edits = variants.edits();
        if edits.is_empty() || !self.target.is_updatable(prop) || !self.can_update().await {
            return false;
        }

        // Every value must work in a create. Otherwise, the value may be at fault rather than the update.
        for props in variants.set {
            let outcome = self.run(&Probe::Create(props)).await;
            if outcome.steps == 0 || outcome.faults().any(|fault| fault.involves(prop)) {
                return false;
            }
        }

        // Every update between those values must fail or be ignored.
        for edit in edits {
            let outcome = self.run(&Probe::Sequence(edit.into())).await;
            let is_rejected = outcome
                .faults()
                .filter(|fault| fault.involves(prop))
                .any(|fault| matches!(fault.cause, Cause::NotUpdated | Cause::NotReturned | Cause::UpdateFailed));
            if !is_rejected {
                return false;
            }
        }

        true
    }

    /// Returns `true` if an update can change at least one prop. If not, the update itself is probably broken.
    pub(crate) async fn can_update(&mut self) -> bool {
        if let Some(cached) = self.can_update {
            return cached;
        }

        for prop in self.target.prop_names() {
            let Some(edit) = self.variants(&prop).edits().pop() else { continue };
            if !self.target.is_updatable(&prop) {
                continue;
            }

            // Both steps of the probe, the create and the update, must complete without a problem in this prop.
            let outcome = self.run(&Probe::Sequence(edit.into())).await;
            if outcome.has_updated && outcome.steps == 2 && !outcome.faults().any(|fault| fault.involves(&prop)) {
                self.can_update = Some(true);
                return true;
            }
        }

        self.can_update = Some(false);
        false
    }

    /// Returns the configurations that differ in the field at `path`. There are none for an output.
    pub(crate) fn variants(&self, path: &str) -> Variants {
        let Some(field) = self.target.field(path) else { return Variants::default() };
        Variants::new(&self.target, &self.session, field)
    }
}

fn first_untried(outcome: &Outcome, tried: &[Problem]) -> Option<Problem> {
    outcome.faults().find(|problem| !is_among(tried, problem)).cloned()
}

fn is_among(problems: &[Problem], problem: &Problem) -> bool {
    // A problem that was only recorded as a warning still counts as new when it recurs as an error.
    problems.iter().any(|other| other.is_same(problem) && (problem.is_warning || !other.is_warning))
}

/// Whether a fix has removed `problem` without causing another one.
fn is_improvement(before: &Outcome, after: &Outcome, problem: &Problem, fix: &Fix) -> bool {
    // The probe must get at least as far as before, and complete the step that had the problem.
    if after.steps < before.steps.max(problem.step) {
        return false;
    }

    after.faults().all(|fault| {
        // The problem must be gone, and not merely replaced by another kind of list failure.
        let is_list_failure = matches!(fault.cause, Cause::ListFailed | Cause::NotListed);
        if fault.is_same(problem) || (is_list_failure && problem.cause == Cause::EmptyListFailed) {
            return false;
        }

        // The fix did not cause a problem that existed before.
        if before.faults().any(|known| known.is_same(fault)) {
            return true;
        }

        // A new problem is acceptable in a prop that already had one, since the fix may have uncovered it. The prop
        // that the fix targets must have no new problems, unless the fix is an equality rule.
        if let Some(prop) = fault.prop() {
            let is_fixed_prop = problem.prop() == Some(prop) || fix.changes.keywords.contains_key(prop);
            if is_fixed_prop && problem.cause != Cause::Normalized {
                return false;
            }
            if before.faults().any(|known| known.involves(prop)) {
                return true;
            }
        }

        // Any other new problem is only acceptable if the earlier run could not have detected it.
        fault.step > before.steps || before.may_hide_differences
    })
}
