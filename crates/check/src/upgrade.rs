//! Checks that the objects of an earlier version of a package survive an upgrade to the next one.

use std::cmp::Reverse;

use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::host::ResourceHost;
use serde_json::Value as Json;

use crate::edited_props::{Edits, edit_props};
use crate::facts::missing_facts;
use crate::parents::{self, Parents};
use crate::problem::{Problem, quote_all};
use crate::run::Session;
use crate::run::upgrade::{Transitions, Version, hand_over};
use crate::schema_changes::{attribute_changes, lifecycle_changes, untested_defaults};
use crate::target::{configuration, field_path};
use crate::variants::with_prop;
use crate::{Cause, Checker, Event, Props, ResourceReport, Target, questions};

const REJECTED_VALUE_HINT: &str = "keep accepting the earlier value, or describe the edit in your release notes";

const BLOCKED_PARENT_HINT: &str = "if a check left the parent, remove that object from the server, and check this \
                                   resource alone with --resource";

/// The upgrade of one resource.
pub(crate) struct Upgrade<'c> {
    earlier: &'c Checker<'c>,
    next: &'c Checker<'c>,
    earlier_target: &'c Target,
    next_target: &'c Target,
    parents: Parents,
    problems: Vec<Problem>,
    leftovers: Vec<String>,
    retained: Vec<String>,
}

impl<'c> Upgrade<'c> {
    /// Fails if `next` has no resource that takes over the objects of `target`.
    pub(crate) fn new(
        earlier: &'c Checker<'c>,
        target: &'c Target,
        next: &'c Checker<'c>,
    ) -> Result<Self, Box<Problem>> {
        let Some(next_target) = target.successor(&next.targets) else {
            let message = format!("{} was removed, so its objects can no longer be managed", target.type_name);
            return Err(Problem::error(Cause::Removed, message).into());
        };

        Ok(Self {
            earlier,
            next,
            earlier_target: target,
            next_target,
            parents: Parents::default(),
            problems: Vec::new(),
            leftovers: Vec::new(),
            retained: Vec::new(),
        })
    }

    /// Creates objects and their parents, upgrades the objects, and deletes them all.
    pub(crate) async fn check(mut self) -> ResourceReport {
        if let Err(problem) = self.upgrade_examples().await {
            self.problems.push(self.require_test(*problem));
        }

        let environment = self.earlier.environment;
        self.leftovers.extend(self.parents.clean_up(environment, &mut self.problems, &mut self.retained).await);

        let findings = self.problems.into_iter().map(|problem| problem.into_finding(None, environment));
        self.earlier.report(self.earlier_target, findings.collect(), &self.leftovers, &self.retained)
    }

    /// Makes a blocked parent an error. The parent may be skipped for its lack of `delete`, but its child may not.
    fn require_test(&self, problem: Problem) -> Problem {
        if problem.cause == Cause::AlreadyExists && problem.is_warning && self.earlier_target.lifecycle.deletes {
            return Problem { is_warning: false, ..problem }.with_hint(BLOCKED_PARENT_HINT);
        }
        problem
    }

    async fn upgrade_examples(&mut self) -> Result<(), Box<Problem>> {
        let resource = self.earlier_target.resource(self.earlier.host)?;
        let next_resource = self.next_target.resource(self.next.host)?;
        let normalize = |example| self.earlier_target.normalize(&resource, example);
        let mut examples: Vec<_> = (1..).zip(self.earlier_target.examples.iter().map(normalize)).collect();

        // Without `delete`, there is only one object, so it gets the most props.
        let mut tested_count = examples.len();
        if !self.earlier_target.lifecycle.deletes {
            examples.sort_by_key(|(_, example)| Reverse(example.len()));
            tested_count = 1;
        }
        let tested: Vec<_> = examples.iter().take(tested_count).map(|(_, example)| example.clone()).collect();

        let [attributes, next_attributes] = [&resource, &next_resource].map(|host| &host.schema().block.attributes);
        self.problems.extend(attribute_changes(self.next_target, "", attributes, next_attributes));
        self.problems.extend(lifecycle_changes(self.earlier_target, self.next_target));
        self.problems.extend(untested_defaults(self.earlier_target, self.next_target, &tested));

        // The earlier version must resolve its references before the parents are upgraded.
        let mut runs = Vec::new();
        for (number, example) in examples {
            let earlier = self.start_earlier(&example).await.map_err(|problem| problem.in_earlier_version())?;
            runs.push((number, example, earlier));
        }
        self.parents.upgrade(&self.next.targets, self.next.environment).await;

        for (number, example, earlier) in runs {
            if self.leftovers.is_empty() && self.retained.is_empty() {
                self.upgrade_object(number, &example, earlier).await?;
            } else {
                let reason = "the object of another example was not deleted";
                self.next.environment.report(Event::Skipped { step: &format!("example {number}"), reason });
            }
        }
        Ok(())
    }

    async fn upgrade_object(
        &mut self,
        number: usize,
        example: &Props,
        mut earlier: Version<'_>,
    ) -> Result<(), Box<Problem>> {
        earlier.session.verify_absence(earlier.target, &earlier.hosts).await?;

        let resource = self.next_target.resource(self.next.host)?;
        let next_examples = self.closest_examples(&resource, number, example);
        let props = self.edit_configuration(&resource, example, &next_examples).await?;
        let (required_edits, optional_edits) = self.edits(&resource, &props, next_examples.first()).await;
        let transitions = Transitions {
            required_edit_count: required_edits.len(),
            without_deprecated: self.without_deprecated_props(&props, &next_examples),
            possible_successors: self.possible_successors(example),
        };

        // The next version may look for the object in another place, which must be free too.
        let mut next = start(self.next, self.next_target, &Json::Object(props)).await?;
        next.session.examples.extend(required_edits.into_iter().chain(optional_edits));
        next.session.borrowed.clone_from(&earlier.session.borrowed);
        if next.session.borrowed.is_none() {
            next.session.verify_absence(next.target, &next.hosts).await?;
        }

        for problem in hand_over(&mut earlier, &mut next, &transitions).await? {
            self.record(problem);
        }
        for fact in missing_facts(next.target, &next.hosts, &next.session.examples[0]).await {
            self.record(fact.problem);
        }
        for session in [earlier.session, next.session] {
            self.leftovers.extend(session.leftovers);
            self.retained.extend(session.retained);
        }
        Ok(())
    }

    /// Records a problem, unless another example had it too.
    fn record(&mut self, problem: Problem) {
        match self.problems.iter_mut().find(|known| known.is_same(&problem)) {
            Some(known) => known.is_warning &= problem.is_warning,
            None => self.problems.push(problem),
        }
    }

    /// Returns the edits that may update the object of `props` in place, and need no other parent.
    ///
    /// The first list has the examples after `closest`, which a plain check applies too. The server may refuse the
    /// edits of the second list: they return to an earlier example, or keep the props that cannot change.
    async fn edits(
        &mut self,
        resource: &ResourceHost<'_>,
        props: &Props,
        closest: Option<&Json>,
    ) -> (Vec<Props>, Vec<Props>) {
        let target = self.next_target;
        let mut fixed_names = target.prop_names();
        fixed_names.retain(|name| !target.is_updatable(name) || target.identifies_object(name));

        let is_closest = |example| closest.and_then(Json::as_object) == Some(&target.normalize(resource, example));
        let position = target.examples.iter().position(is_closest);

        let mut required = Vec::new();
        let mut optional = Vec::new();
        for (index, example) in target.examples.iter().enumerate() {
            if !self.parents.missing_references(example).is_empty() {
                continue;
            }

            let written = target.normalize(resource, &self.parents.resolve(example));
            let edit = fixed_names.iter().fold(written.clone(), |edit, name| with_prop(&edit, name, props.get(name)));
            if edit == *props || !self.validate(resource, &edit).await.is_ok_and(|errors| !errors.has_errors()) {
                continue;
            }

            if edit == written && position.is_some_and(|position| index >= position) {
                required.push(edit);
            } else {
                optional.push(edit);
            }
        }
        (required, optional)
    }

    async fn start_earlier(&mut self, example: &Props) -> Result<Version<'c>, Box<Problem>> {
        let props = resolve(self.earlier, self.earlier_target, example, &mut self.parents).await?;
        start(self.earlier, self.earlier_target, &Json::Object(props)).await
    }

    /// Returns the next version's examples, starting with the one that resembles `props` most. Among equally close
    /// ones, that is the one with the same `number` as the earlier example.
    fn closest_examples(&self, resource: &ResourceHost<'_>, number: usize, props: &Props) -> Vec<Json> {
        let target = self.next_target;

        let normalize = |example| Json::Object(target.normalize(resource, example));
        let distance = |example: &Json| props.iter().filter(|(name, value)| example[name] != **value).count();

        let mut examples: Vec<(usize, Json)> = (1..).zip(target.examples.iter().map(normalize)).collect();
        examples.sort_by_key(|(other, example)| (distance(example), *other != number));
        examples.into_iter().map(|(_, example)| example).collect()
    }

    /// Returns the configuration that is closest to `props`, and that the next version accepts.
    async fn edit_configuration(
        &mut self,
        resource: &ResourceHost<'_>,
        props: &Props,
        examples: &[Json],
    ) -> Result<Props, Box<Problem>> {
        let mut edited = edit_props(self.next_target, props, examples, Edits::Renames);
        if self.validate(resource, &edited).await?.has_errors() {
            edited = edit_props(self.next_target, props, examples, Edits::All);
        }

        // A value with a changed type or range counts as a removed prop and a new one.
        for error in self.validate(resource, &edited).await?.errors() {
            let path = field_path(resource, &error.attribute).unwrap_or_default();
            let name = path.split('.').next().unwrap_or_default();
            let Some(rejected) = edited.get(name) else { continue };

            let mut values = examples.iter().filter_map(|example| example.get(name));
            edited = with_prop(&edited, name, values.find(|value| *value != rejected));
            self.record_rejection(&path, [error]);
        }

        let errors = self.validate(resource, &edited).await?;
        if errors.has_errors() {
            edited = self.without_conflict(resource, &edited, examples, &errors).await?;
        }

        self.note_edits(props, &edited);
        resolve(self.next, self.next_target, &edited, &mut self.parents).await
    }

    /// Corrects a configuration whose `errors` name no prop, by giving one prop the value that it has in an example.
    async fn without_conflict(
        &mut self,
        resource: &ResourceHost<'_>,
        props: &Props,
        examples: &[Json],
        errors: &Diagnostics,
    ) -> Result<Props, Box<Problem>> {
        for example in examples {
            for name in self.next_target.prop_names() {
                let edited = with_prop(props, &name, example.get(&name));
                if edited != *props && !self.validate(resource, &edited).await?.has_errors() {
                    self.record_rejection(&name, errors.errors());
                    return Ok(edited);
                }
            }
        }

        let message = "the new version rejects the earlier example, even with the values of its own examples";
        let hint = "give the new version an example that describes the same object";
        Err(Problem::error(Cause::Setup, message).with_details(errors.errors()).with_hint(hint).into())
    }

    fn record_rejection<'d>(&mut self, path: &str, errors: impl IntoIterator<Item = &'d Diagnostic>) {
        let message = format!("the new version rejects the configured `{path}`, so users must change it");
        let problem = Problem::warning(Cause::ValueRejected, message).with_hint(REJECTED_VALUE_HINT);
        self.record(problem.at(path).with_details(errors));
    }

    /// Returns the errors of a planned create. The script's own refinements run only in a plan.
    async fn validate(&mut self, resource: &ResourceHost<'_>, props: &Props) -> Result<Diagnostics, Box<Problem>> {
        let resolved = resolve(self.next, self.next_target, props, &mut self.parents).await?;

        Ok(match configuration(resource, &resolved).await {
            Ok(config) => resource.plan(&config, None).await.report.diagnostics,
            Err(errors) => errors,
        })
    }

    /// Returns the new props, if the next version has removed one that `props` set.
    fn possible_successors(&self, props: &Props) -> Vec<String> {
        let has_removed_prop = edit_props(self.next_target, props, &[], Edits::Renames).len() < props.len();

        let mut names = self.next_target.prop_names();
        names.retain(|name| has_removed_prop && self.earlier_target.field(name).is_none());
        names
    }

    fn note_edits(&self, props: &Props, edited: &Props) {
        let mut names: Vec<_> = props.keys().chain(edited.keys()).cloned().collect();
        names.retain(|name| props.get(name) != edited.get(name));
        names.sort_unstable();
        names.dedup();

        if !names.is_empty() {
            let note = format!("users must edit these props in their configuration: {}", quote_all(&names));
            self.next.environment.report(Event::Note(&note));
        }
    }

    /// Returns the configuration of a user who has moved from the newly deprecated props to the new ones, or `None` if
    /// there are no such props.
    fn without_deprecated_props(&self, props: &Props, examples: &[Json]) -> Option<Props> {
        let is_new = |path: &str| self.earlier_target.field(path).is_none();

        let mut remaining = props.clone();
        remaining.retain(|name, _| !self.next_target.is_deprecated(name) || self.earlier_target.is_deprecated(name));
        if remaining == *props || !self.next_target.fields.iter().any(|field| is_new(&field.path)) {
            return None;
        }

        // The schema may require one of the new props instead.
        for (name, value) in examples.iter().filter_map(Json::as_object).flatten() {
            if is_new(name) && parents::references(value).is_empty() {
                remaining.entry(name).or_insert_with(|| value.clone());
            }
        }
        Some(remaining)
    }
}

/// Replaces the `$parent` references in `props` with their values, and creates the parents that are missing.
async fn resolve(
    checker: &Checker<'_>,
    target: &Target,
    props: &Props,
    parents: &mut Parents,
) -> Result<Props, Box<Problem>> {
    let example = Json::Object(props.clone());
    if let Some(question) = questions::unanswered(&target.script.file, &[("", &example)]).first() {
        return Err(question.to_problem().into());
    }

    let mut child = target.clone();
    child.examples = parents.missing_references(&example);
    checker.create_parents(&child, parents).await?;

    Ok(parents.resolve(&example).as_object().cloned().unwrap_or_default())
}

async fn start<'c>(checker: &Checker<'c>, target: &'c Target, props: &Json) -> Result<Version<'c>, Box<Problem>> {
    let hosts = target.start(checker.environment).await?;
    let examples = target.validate(std::slice::from_ref(props), &hosts.main).await?;

    let mut session = Session::new(checker.environment, checker.options.for_target(target), examples);
    session.shows_steps = true;
    Ok(Version { session, target, hosts })
}
