//! Reports the facts about a server that a resource has not declared, and tests those about a REST update.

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
const MAX_EXPERIMENTS: usize = 6;

const MERGE: &str = "merge";
pub(crate) const OMIT_UNCHANGED: &str = "omitUnchanged";
pub(crate) const VERIFY_PATH: &str = "verifyPath";

/// A fact that a resource has not declared.
pub(crate) struct MissingFact {
    /// The name of the option that declares the fact.
    pub option: String,
    pub problem: Problem,
}

impl MissingFact {
    fn new(option: &str, detail: &str) -> Self {
        let message = format!("the script lacks the option `{option}`");
        let problem = Problem { details: vec![detail.to_owned()], ..Problem::error(Cause::MissingOption, message) };
        Self { option: option.to_owned(), problem }
    }
}

/// Returns the name of the option that a script's warning reports as missing.
pub(crate) fn missing_option(warning: &Diagnostic) -> Option<&str> {
    warning.summary.strip_prefix(SUMMARY_START)?.strip_suffix('`')
}

/// Returns the missing facts. The script judges that, because only it knows its API's options.
pub(crate) async fn missing_facts(target: &Target, hosts: &Hosts, example: &Props) -> Vec<MissingFact> {
    if target.rest().is_none() {
        let parse = |message: &String| {
            let (option, detail) = message.strip_prefix(SUMMARY_START)?.split_once("`. ")?;
            Some(MissingFact::new(option, detail))
        };
        return target.facts.missing_facts.iter().filter_map(parse).collect();
    }

    let Ok(resource) = target.resource(&hosts.main) else { return Vec::new() };
    let Ok(config) = configuration(&resource, example).await else { return Vec::new() };
    let report = resource.plan(&config, None).await.report;

    report
        .diagnostics
        .iter()
        .filter_map(|warning| Some(MissingFact::new(missing_option(warning)?, &warning.detail)))
        .collect()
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
            && (self.witnesses.is_empty() || !self.witnesses.iter().all(has_fault))
    }
}

impl Prover<'_> {
    pub(crate) async fn missing_facts(&self) -> Vec<MissingFact> {
        missing_facts(&self.target, &self.hosts, &self.session.examples[0]).await
    }

    /// Tests what the server does with the fields that an update omits, and adopts the options that declare it.
    pub(crate) async fn learn_update_facts(&mut self) {
        // Without the method, `merge` would turn a PATCH into a PUT.
        let Some(method) = self.target.rest().and_then(|rest| rest.update_method.clone()) else { return };
        let partial = option("update", json!({ "method": method, "partial": true }));
        let omits = option(OMIT_UNCHANGED, json!(true)).with_risk(
            "the server kept the readable props that an update omitted, but no read shows that for the others",
        );

        // Only with `omitUnchanged` does a trial leave the witnesses out.
        let merge = option("update", json!({ "method": method, "merge": true }));
        let (bare, witnessed): (Vec<_>, Vec<_>) =
            self.experiments().into_iter().partition(|it| it.witnesses.is_empty());

        if witnessed.is_empty() && method == "PATCH" {
            // A merge is safe whatever the server does, unless it repeats a password that has changed there.
            let is_hidden = |prop: &String| self.target.is_updatable(prop) && !self.is_readable(prop);
            let repeats_secret = self.target.prop_names().iter().any(is_hidden);
            let merge = if repeats_secret {
                merge.with_risk("each update then sends the unreadable props again")
            } else {
                merge
            };
            self.learn_fact(MERGE, &bare, &[(merge, None)]).await;
        } else {
            self.learn_fact(MERGE, &witnessed, &[(partial, Some(&omits)), (merge, None)]).await;
        }

        let sends_all = option(OMIT_UNCHANGED, json!(false));
        self.learn_fact(OMIT_UNCHANGED, &witnessed, &[(omits.clone(), None), (sends_all, None)]).await;
    }

    /// Adopts the first fix with which an update preserves the other props. Each may need a second one for its test.
    async fn learn_fact(&mut self, option: &str, experiments: &[Experiment], candidates: &[(Fix, Option<&Fix>)]) {
        let Some(fact) = self.missing_facts().await.into_iter().find(|fact| fact.option == option) else { return };
        let environment = self.session.environment;

        for experiment in experiments.iter().take(MAX_EXPERIMENTS) {
            for (fix, helper) in candidates {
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

    /// Returns the updates of each prop that can change, with the witnesses that it can have.
    fn experiments(&self) -> Vec<Experiment> {
        let props = Vec::from_iter(self.target.prop_names().into_iter().filter(|prop| self.is_observable(prop)));
        let spares = Vec::from_iter(props.iter().filter_map(|prop| self.find_witness(prop)));

        let mut experiments = Vec::new();
        for edited in &props {
            let Some(edit) = self.variants(edited).edits().into_iter().next() else { continue };
            let spares = Vec::from_iter(spares.iter().filter(|(name, _)| name != edited).cloned());

            // A server may erase only some fields, so start with all witnesses. It may also refuse that combination.
            let mut counts = vec![spares.len(), spares.len().min(1), 0];
            counts.dedup();

            for count in counts {
                let steps =
                    edit.clone().map(|props| Props::from_iter(props.into_iter().chain(spares[..count].to_vec())));
                let is_witness = |(name, value): &(&String, &Json)| *name != edited && self.is_witness(name, value);
                let witnesses = Vec::from_iter(steps[0].iter().filter(is_witness).map(|(name, _)| name.clone()));

                experiments.push(Experiment {
                    probe: Probe::Sequence(steps.into()),
                    edited: edited.clone(),
                    witnesses,
                });
            }
        }
        experiments
    }

    /// Returns the prop with the first of its probed values that makes it a witness.
    fn find_witness(&self, prop: &str) -> Option<(String, Json)> {
        let mut values = self.variants(prop).set.into_iter().filter_map(|mut props| props.remove(prop));
        values.find(|value| self.is_witness(prop, value)).map(|value| (prop.to_owned(), value))
    }

    /// Whether an update can change the prop, and a refresh shows its value.
    fn is_observable(&self, prop: &str) -> bool {
        let target = &self.target;
        let is_broken = self.unfixed.iter().any(|problem| !problem.is_warning && problem.involves(prop));

        self.is_readable(prop) && !is_broken && target.is_updatable(prop) && !target.identifies_object(prop)
    }

    fn is_readable(&self, prop: &str) -> bool {
        self.target.field(prop).is_some_and(|field| !field.is_write_only) && !self.target.mentions(prop, "x-unreadable")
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
