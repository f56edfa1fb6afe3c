//! Reports the facts about a server that a REST resource has not declared, and tests those about its update.

use denobridge_core::Diagnostic;
use serde_json::{Value as Json, json};

use crate::candidates::option;
use crate::empty_values::is_empty;
use crate::problem::Problem;
use crate::prover::Prover;
use crate::run::{Outcome, Probe};
use crate::target::configuration;
use crate::{Cause, Fix, Hosts, Props, Target};

/// The start of the warning with which the plan of a create names a missing option, as in "Missing option `paging`".
const SUMMARY_START: &str = "Missing option `";

/// The number of updates to try for one fact. Each that the server ignores costs a wait.
const MAX_EXPERIMENTS: usize = 3;

const MERGE: &str = "merge";
pub(crate) const OMIT_UNCHANGED: &str = "omitUnchanged";
pub(crate) const VERIFY_PATH: &str = "verifyPath";

/// A fact that a resource has not declared.
pub(crate) struct MissingFact {
    /// The name of the option that declares the fact.
    pub option: String,
    pub problem: Problem,
}

/// Returns the name of the option that a script's warning reports as missing.
pub(crate) fn missing_option(warning: &Diagnostic) -> Option<&str> {
    warning.summary.strip_prefix(SUMMARY_START)?.strip_suffix('`')
}

/// Returns the missing facts. The script judges that, because only it knows its API's options.
pub(crate) async fn missing_facts(target: &Target, hosts: &Hosts, example: &Props) -> Vec<MissingFact> {
    let Some(resource) = target.rest().and_then(|_| target.resource(&hosts.main).ok()) else { return Vec::new() };
    let Ok(config) = configuration(&resource, example).await else { return Vec::new() };
    let report = resource.plan(&config, None).await.report;

    let mut facts = Vec::new();
    for warning in report.diagnostics.iter() {
        let Some(option) = missing_option(warning) else { continue };

        let message = format!("the script lacks the option `{option}`");
        let problem =
            Problem { details: vec![warning.detail.clone()], ..Problem::error(Cause::MissingOption, message) };
        facts.push(MissingFact { option: option.to_owned(), problem });
    }
    facts
}

/// An update of one prop, beside other props whose loss a refresh would show.
struct Experiment {
    probe: Probe,
    edited: String,
    witnesses: Vec<String>,
}

impl Experiment {
    /// Whether the update has worked, and has left the witnesses as they were.
    fn has_passed(&self, outcome: &Outcome) -> bool {
        let has_fault = |prop: &String| outcome.faults().any(|fault| fault.involves(prop));
        let is_overwritten = outcome.faults().any(|fault| fault.cause == Cause::Overwritten);

        outcome.steps == 2
            && outcome.has_updated
            && !has_fault(&self.edited)
            && !is_overwritten
            && !self.witnesses.iter().all(has_fault)
    }
}

impl Prover<'_> {
    pub(crate) async fn missing_facts(&self) -> Vec<MissingFact> {
        missing_facts(&self.target, &self.hosts, &self.session.examples[0]).await
    }

    /// Tests what the server does with the fields that an update omits, and adopts the options that declare it.
    pub(crate) async fn learn_update_facts(&mut self) {
        let partial = option("update", json!({ "partial": true }));
        let omits = option(OMIT_UNCHANGED, json!(true)).with_risk(
            "the server kept the readable props that an update omitted, but no read shows that for the others",
        );

        // Only with `omitUnchanged` does a trial leave the witnesses out.
        let merge = option("update", json!({ "merge": true }));
        self.learn_fact(MERGE, [(partial, Some(&omits)), (merge, None)]).await;

        let sends_all = option(OMIT_UNCHANGED, json!(false));
        self.learn_fact(OMIT_UNCHANGED, [(omits.clone(), None), (sends_all, None)]).await;
    }

    /// Adopts the first fix with which an update preserves the other props. Each may need a second one for its test.
    async fn learn_fact(&mut self, option: &str, candidates: [(Fix, Option<&Fix>); 2]) {
        let Some(fact) = self.missing_facts().await.into_iter().find(|fact| fact.option == option) else { return };
        let environment = self.session.environment;

        for experiment in self.experiments().into_iter().take(MAX_EXPERIMENTS) {
            for (fix, helper) in &candidates {
                let fixed = self.target.with_fixes(&fix.changes);
                let tested = helper.map_or_else(|| fixed.clone(), |helper| fixed.with_fixes(&helper.changes));
                let Ok(hosts) = tested.start(environment).await else { continue };

                let outcome = self.session.run(&tested, &hosts, &experiment.probe).await;
                if experiment.has_passed(&outcome)
                    && let Ok(hosts) = fixed.start(environment).await
                {
                    self.adopt(fixed, hosts);
                    return self.fixed.push((fact.problem, fix.clone()));
                }

                // A failure that is not about the omitted fields says nothing about them, so try another update.
                let is_about_omissions =
                    |fault: &Problem| matches!(fault.cause, Cause::Overwritten | Cause::UpdateFailed);
                if !outcome.faults().any(is_about_omissions) {
                    break;
                }
            }
        }
    }

    /// Returns one update for each prop that can change beside a witness.
    fn experiments(&self) -> Vec<Experiment> {
        let mut experiments = Vec::new();

        for edited in self.target.prop_names().into_iter().filter(|prop| self.is_observable(prop)) {
            for [from, to] in self.variants(&edited).edits() {
                let is_witness = |(name, value): &(&String, &Json)| **name != edited && self.is_witness(name, value);
                let witnesses: Vec<_> = from.iter().filter(is_witness).map(|(name, _)| name.clone()).collect();

                if !witnesses.is_empty() {
                    experiments.push(Experiment { probe: Probe::Sequence(vec![from, to]), edited, witnesses });
                    break;
                }
            }
        }
        experiments
    }

    /// Whether an update can change the prop, and a refresh shows its value.
    fn is_observable(&self, prop: &str) -> bool {
        let target = &self.target;
        let is_stored = target.field(prop).is_some_and(|field| !field.is_write_only);

        let is_broken = self.unfixed.iter().any(|problem| !problem.is_warning && problem.involves(prop));

        is_stored
            && !is_broken
            && target.is_updatable(prop)
            && !target.identifies_object(prop)
            && !target.mentions(prop, "x-unreadable")
    }

    /// Whether an update can omit the prop, and a server that erased it would have another value.
    fn is_witness(&self, prop: &str, value: &Json) -> bool {
        let target = &self.target;
        let is_fallback = ["default", "x-reset"].iter().any(|keyword| target.has_keyword(prop, keyword, value.clone()));
        let is_filled_in =
            self.samples.iter().any(|sample| sample.filled_at(prop).any(|filled| filled.value == *value));

        self.is_observable(prop) && !target.is_required(prop) && !is_empty(value) && !is_fallback && !is_filled_in
    }
}
