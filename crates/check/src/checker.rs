//! Checks the resources of a package, and stores their fixes.

use denobridge_framework::host::Host;
use denobridge_script_provider::package::facts::Verification;
use serde_json::json;

use crate::facts::VERIFY_PATH;
use crate::origin::{Source, SourceKind};
use crate::parents::{self, Parents};
use crate::problem::Problem;
use crate::prover::Prover;
use crate::questions::{Question, Questions};
use crate::run::Session;
use crate::upgrade::Upgrade;
use crate::{Cause, Environment, Event, Finding, Fixes, ResourceReport, Severity, Status, Target, questions};

/// The options of a check.
#[derive(Clone, Copy)]
pub struct Options {
    /// Also run the probes that need a test server.
    pub is_probing: bool,
    /// Store the safe fixes.
    pub stores_fixes: bool,
    /// Omit the import step.
    pub skips_import: bool,
    /// Whether the user selected the resources explicitly. Existing singletons are only checked in that case.
    pub is_named: bool,
}

impl Options {
    /// Returns the options without the steps that `target` has no methods for.
    pub(crate) fn for_target(self, target: &Target) -> Self {
        Self {
            is_probing: self.is_probing && target.supports_probes(),
            skips_import: self.skips_import || !target.lifecycle.reads,
            ..self
        }
    }
}

/// Checks one resource at a time.
pub struct Checker<'e> {
    /// The caller's services for starting providers and reporting progress.
    pub environment: &'e dyn Environment,
    /// A host for the provider of the whole package, used to look up schemas and validate examples.
    pub host: &'e Host,
    /// All resources of the package.
    pub targets: Vec<Target>,
    /// The options that apply to every resource.
    pub options: Options,
    /// A later version of the package. If there is one, each resource's check is an upgrade to that version.
    pub next: Option<&'e Checker<'e>>,
}

impl Checker<'_> {
    /// Validates the examples of a resource without creating any object. Returns the number of parents that it needs.
    #[expect(clippy::result_large_err, reason = "the error is a finished report")]
    pub async fn prepare(&self, index: usize) -> Result<usize, ResourceReport> {
        let target = &self.targets[index];
        if let Some(next) = self.next {
            Upgrade::new(self, target, next).map_err(|problem| self.failure(target, vec![*problem]))?;
        }

        let fail_all = |mut problems: Vec<Problem>| {
            if self.next.is_some() {
                problems = problems.into_iter().map(Problem::in_earlier_version).collect();
            }
            self.failure(target, problems)
        };
        let fail = |problem: Problem| fail_all(vec![problem]);

        if target.examples.is_empty() {
            let message = format!("{} has no example props and was not checked", target.script.file);
            let hint = "add `.meta({ examples: [created, updated] })` to its props schema, or pass --props JSON";
            return Err(fail(Problem::error(Cause::Setup, message).with_hint(hint)));
        }

        let parents =
            parents::required(target, self.options, &self.targets, self.host).map_err(|problem| fail(*problem))?;

        let unanswered = self.unanswered(target, &parents);
        if !unanswered.is_empty() {
            return Err(fail_all(unanswered.iter().map(Question::to_problem).collect()));
        }

        // Examples that refer to parents can only be validated once those parents exist.
        if target.examples.iter().all(|example| parents::references(example).is_empty()) {
            target.validate(&target.examples, self.host).await.map_err(|problem| fail(*problem))?;
        }

        // The user has not confirmed the check yet.
        for kept in parents.iter().chain([&target]).filter(|resource| resource.leaves_objects()) {
            let note = format!("{} has no `delete`, so the objects that the check creates will remain", kept.type_name);
            self.environment.report(Event::Note(&note));
        }
        Ok(parents.len())
    }

    /// Adds each `$ask` that blocks a resource to `questions`. Returns `false` if there is none.
    pub fn collect_questions(&self, index: usize, questions: &mut Questions) -> bool {
        let target = &self.targets[index];
        let Ok(parents) = parents::required(target, self.options, &self.targets, self.host) else { return false };

        let unanswered = self.unanswered(target, &parents);
        let is_blocked = !unanswered.is_empty();
        for question in unanswered {
            questions.add(&target.script.file, question);
        }
        is_blocked
    }

    fn unanswered(&self, target: &Target, parents: &[&Target]) -> Vec<Question> {
        let mut unanswered = questions::unanswered(&target.script.file, &target.used_examples(self.options));
        for parent in parents {
            unanswered.extend(questions::unanswered(&parent.script.file, &[("", &parent.examples[0])]));
        }
        unanswered
    }

    /// Checks a resource that [`Self::prepare`] has accepted, and deletes the objects that it created.
    pub async fn check(&mut self, index: usize) -> ResourceReport {
        let target = &self.targets[index];
        if let Some(next) = self.next {
            return match Upgrade::new(self, target, next) {
                Ok(upgrade) => upgrade.check().await,
                Err(problem) => self.failure(target, vec![*problem]),
            };
        }

        let mut parents = Parents::default();
        self.explain_lifecycle(target);

        // Delete the parents even if the setup fails, because some of them may already exist.
        let probed = self.probe(target, &mut parents).await;
        let untested = probed.as_ref().map(|prover| self.untested_paths(prover)).unwrap_or_default();
        let obsolete_marks = probed.as_ref().map(|prover| prover.obsolete_marks.clone()).unwrap_or_default();

        let (fixed, mut unfixed, mut leftovers, mut retained) = match probed {
            Ok(prover) => (prover.fixed, prover.unfixed, prover.session.leftovers, prover.session.retained),
            Err(problem) => (Vec::new(), vec![*problem], Vec::new(), Vec::new()),
        };
        leftovers.extend(parents.clean_up(self.environment, &mut unfixed, &mut retained).await);

        let fixed = fixed.into_iter().map(|(problem, fix)| problem.into_finding(Some(fix), self.environment));
        let unfixed = unfixed.into_iter().map(|problem| problem.into_finding(None, self.environment));
        let mut report = self.report(target, fixed.chain(unfixed).collect(), &leftovers, &retained);
        report.untested = untested;

        if self.options.stores_fixes && !self.environment.is_interrupted() {
            match self.store_fixes(target, &obsolete_marks, &mut report) {
                // Later checks may use this resource as a parent, so apply the fixes in memory too.
                Ok(stored) => self.targets[index] = target.with_fixes(&stored),
                Err(error) => {
                    let message = format!("failed to update {}: {error}", target.fixes_file().display());
                    report.findings.push(Problem::error(Cause::Setup, message).into_finding(None, self.environment));
                    report.status = Status::Failed;
                }
            }
        } else if self.has_outdated_label(target, &report) {
            self.environment.report(Event::Note("pass --fix to record the result"));
        }

        if report.status != Status::Passed {
            report.untested.clear();
        }
        report
    }

    /// Returns the paths of the props that keep the resource from being verified.
    fn untested_paths(&self, prover: &Prover<'_>) -> Vec<String> {
        let target = &prover.target;
        if !self.options.is_probing {
            return Vec::new();
        }

        if target.supports_probes() { prover.untested_paths() } else { target.prop_names() }
    }

    fn has_outdated_label(&self, target: &Target, report: &ResourceReport) -> bool {
        let is_outdated = match target.facts.verification() {
            Verification::Unrecorded => false,
            Verification::Unverified => true,
            Verification::Partial(untested) => untested != report.untested,
            Verification::Verified => !report.untested.is_empty(),
        };
        is_outdated && self.options.is_probing && report.status == Status::Passed
    }

    /// Reports the methods that a resource lacks, and the consequences.
    fn explain_lifecycle(&self, target: &Target) {
        let lifecycle = target.lifecycle;
        let notes = [
            (!lifecycle.reads, "no `read`: a refresh keeps the stored values, and the resource cannot be imported"),
            (!lifecycle.updates, "no `update`: changing a prop replaces the object"),
            (!lifecycle.deletes, "no `delete`: destroying the resource only removes it from the state"),
            (lifecycle.always_plans, "`alwaysPlan`: every plan checks for outside changes, and may request a change"),
        ];
        for (_, note) in notes.into_iter().filter(|(applies, _)| *applies) {
            self.environment.report(Event::Note(note));
        }

        if self.options.for_target(target).skips_import {
            let reason = if lifecycle.reads { "--skip-import is set" } else { "it requires `read`" };
            self.environment.report(Event::Skipped { step: "import", reason });
        }
        if self.options.is_probing && !target.supports_probes() {
            self.environment.report(Event::Skipped { step: "probes", reason: "they require `read` and `delete`" });
        }
    }

    /// Creates the objects that the examples of `target` refer to, unless `parents` already has them.
    pub(crate) async fn create_parents(&self, target: &Target, parents: &mut Parents) -> Result<(), Box<Problem>> {
        for parent in parents::required(target, self.options, &self.targets, self.host)? {
            if !parents.contains(parent) {
                parents.create(parent, &parent.examples[0], self.environment, self.options.for_target(parent)).await?;
            }
        }
        Ok(())
    }

    async fn probe(&self, target: &Target, parents: &mut Parents) -> Result<Prover<'_>, Box<Problem>> {
        self.create_parents(target, parents).await?;

        let options = self.options.for_target(target);
        let mut target = parents.resolve_fields(target);
        let stored = target.stored_fixes();

        // No create shows what the server fills in for a singleton, so its marks stay.
        let learns_marks = options.is_probing && !target.is_singleton();
        if learns_marks {
            target.forget_computed();
        }

        let hosts = target.start(self.environment).await?;
        let examples: Vec<_> = target.examples.iter().map(|example| parents.resolve(example)).collect();
        let examples = target.validate(&examples, &hosts.main).await?;

        let mut session = Session::new(self.environment, options, examples);
        session.verify_absence(&target, &hosts).await?;

        let mut context = Vec::new();
        if options.is_probing {
            parents.add_alternatives(&mut target, self.environment, self.options).await;
            context = parents.sources().await;
            for (name, value) in self.environment.settings(&target.package) {
                context.extend(Source::all(SourceKind::Setting, &name, &json!(value)));
            }
        }

        let watches_parents = options.is_probing && !parents.is_empty() && session.borrowed.is_none();
        let initial_drift = if watches_parents { Some(parents.drift().await) } else { None };

        let mut prover = Prover::new(session, target, hosts, context);
        prover.run_suite().await;
        if learns_marks {
            prover.settle_marks(&stored);
        }
        prover.note_limits();

        // A child may change its parent, as a signing key turns on the signing of a zone.
        if let Some(initial) = initial_drift
            && let Some(drift) = prover.session.with_object(&prover.target, &prover.hosts, parents.drift()).await
        {
            let changes = drift.difference(&initial);
            prover.unfixed.extend(changes.map(|(parent, path)| self.parent_change(parent, path)));
        }

        if self.options.is_probing {
            prover.probe_other_parents(parents, self.options).await;
        }

        for fact in prover.missing_facts().await {
            let is_testable = self.options.is_probing && fact.option == VERIFY_PATH;
            match if is_testable { prover.find_verify_path(&self.targets).await } else { None } {
                Some(fix) => prover.fixed.push((fact.problem, fix)),
                None => prover.unfixed.push(fact.problem),
            }
        }
        Ok(prover)
    }

    /// Reports that the checked resource changes a prop of its parent. A default makes that an error.
    fn parent_change(&self, type_name: &str, path: &str) -> Problem {
        let message = format!("a create changes `{path}` of the parent {type_name}, which the next apply would undo");
        let parent = self.targets.iter().find(|target| target.type_name == type_name);
        let has_default = parent.is_some_and(|parent| parent.declares(path, "default"));

        Problem { is_warning: !has_default, ..Problem::error(Cause::ChangesParent, message) }
    }

    /// Adds the safe fixes to the resource's fixes file, and records there the result of the probes.
    ///
    /// Returns the added fixes, or an empty set if the script does not import the file.
    fn store_fixes(
        &self,
        target: &Target,
        obsolete_marks: &[String],
        report: &mut ResourceReport,
    ) -> std::io::Result<Fixes> {
        let added = report
            .findings
            .iter()
            .filter_map(|finding| finding.fix.as_ref())
            .filter(|fix| fix.is_safe)
            .fold(Fixes::default(), |fixes, fix| fixes.with(&fix.changes));

        // Do not create a file that holds no fixes and that the script does not import.
        let script_imports_fixes = target.facts.fixes.is_some();
        if !script_imports_fixes && added == Fixes::default() {
            return Ok(added);
        }

        let path = target.fixes_file();
        let mut stored = Fixes::read(&path)?.with(&added);
        stored.remove_computed(obsolete_marks);
        stored.write(&path)?;

        // The file has no effect until the script imports it, so the findings do not count as fixed.
        if !script_imports_fixes {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            self.environment.report(Event::Note(&format!(
                "wrote {name}; to apply it, add `import fixes from \"./{name}\" with {{ type: \"json\" }};` \
                 to the script and `fixes` to the resource's options"
            )));
            return Ok(Fixes::default());
        }

        for finding in &mut report.findings {
            if finding.fix.as_ref().is_some_and(|fix| fix.is_safe) {
                finding.severity = Severity::Fixed;
            }
        }
        report.status = self.status(&report.findings, &report.leftovers);

        // Only a check that ran the probes can verify the resource.
        if self.options.is_probing && report.status != Status::Skipped {
            let has_passed = report.status == Status::Passed;
            stored.verified = Some(has_passed && report.untested.is_empty() && target.supports_probes());
            stored.untested = if has_passed { report.untested.clone() } else { Vec::new() };
            stored.write(&path)?;
        }
        Ok(added)
    }

    fn failure(&self, target: &Target, problems: Vec<Problem>) -> ResourceReport {
        let findings = problems.into_iter().map(|problem| problem.into_finding(None, self.environment));
        self.report(target, findings.collect(), &[], &[])
    }

    pub(crate) fn report(
        &self,
        target: &Target,
        findings: Vec<Finding>,
        leftovers: &[String],
        retained: &[String],
    ) -> ResourceReport {
        let redact_all = |objects: &[String]| objects.iter().map(|object| self.environment.redact(object)).collect();

        ResourceReport {
            resource: target.type_name.clone(),
            file: target.script.file.clone(),
            status: self.status(&findings, leftovers),
            findings,
            skipped: self.environment.take_skipped(),
            untested: Vec::new(),
            leftovers: redact_all(leftovers),
            retained: redact_all(retained),
        }
    }

    fn status(&self, findings: &[Finding], leftovers: &[String]) -> Status {
        let has_error = findings.iter().any(|finding| finding.severity == Severity::Error);

        if has_error || !leftovers.is_empty() || self.environment.is_interrupted() {
            Status::Failed
        } else if findings.iter().any(|finding| matches!(finding.code, Cause::Singleton | Cause::AlreadyExists)) {
            Status::Skipped
        } else {
            Status::Passed
        }
    }
}
