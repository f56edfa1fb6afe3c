//! Runs one probe against the server.
//!
//! The methods of [`Run`] return `None` if the probe cannot continue, after recording the reason as a problem.

mod analysis;
mod cleanup;
mod copied_secrets;
mod lifecycle;
mod ownership;
mod probes;
mod steps;
mod survey;
pub(crate) mod upgrade;
mod upgrade_changes;

use denobridge_core::Severity;
use denobridge_core::cty::Value;
use denobridge_framework::host::{Report, ResourceHost, ResourceState};
use denobridge_script_provider::package::{KEPT_VALUE_SUMMARY, MISSING_RECORD_SUMMARIES};

use self::ownership::Inventory;
pub(crate) use self::survey::Sample;
use crate::candidates::empty_list_status;
use crate::coverage::Coverage;
use crate::facts::missing_option;
use crate::problem::Problem;
use crate::{Cause, Environment, Event, Hosts, Options, Props, Target};

/// A test scenario that runs against the server and deletes the objects that it creates.
pub(crate) enum Probe {
    /// Verifies that no existing object matches the examples, without changing anything on the server.
    Absence,
    /// Creates an object from the first example. The caller is responsible for deleting it.
    Parent,
    /// Applies each example, imports and lists the object, and returns to the first example.
    Lifecycle,
    /// Applies configurations in order.
    Sequence(Vec<Props>),
    /// Creates an object and imports it. Unlike a refresh, an import cannot fall back on stored values.
    Create(Props),
    /// Creates objects that exist at the same time, and observes the values of their omitted fields.
    Survey(Vec<Props>),
    Duplicate,
    /// Creates and deletes objects at once, from the examples and from these further configurations.
    Parallel(Vec<Props>),
    SecondDelete,
}

impl Probe {
    /// Returns the configurations that the probe applies instead of the examples.
    pub(crate) fn configurations(&self) -> &[Props] {
        match self {
            Self::Sequence(configurations) | Self::Survey(configurations) => configurations,
            Self::Create(props) => std::slice::from_ref(props),
            _ => &[],
        }
    }
}

/// The result of a probe.
#[derive(Default)]
pub(crate) struct Outcome {
    pub problems: Vec<Problem>,
    /// The number of steps that the probe completed.
    pub steps: usize,
    pub has_updated: bool,
    /// Whether an upgraded object was deleted from a state that a refresh had changed.
    pub has_refreshed: bool,
    /// Whether a [`Probe::Parallel`] found no two objects that can exist at once.
    pub lacks_second_object: bool,
    /// Whether an unexpected replacement prevented the comparison of the other props.
    pub may_hide_differences: bool,
    /// The object that a [`Probe::Parent`] created, which the caller must delete.
    pub kept: Option<ResourceState>,
    /// The objects that a [`Probe::Survey`] observed.
    pub samples: Vec<Sample>,
    pub coverage: Coverage,
}

impl Outcome {
    /// Returns the problems that the probe detected, excluding the warnings that the script itself emitted.
    pub(crate) fn faults(&self) -> impl Iterator<Item = &Problem> {
        self.problems.iter().filter(|problem| problem.cause != Cause::ScriptWarning)
    }
}

/// The state shared by all probes of one resource.
pub(crate) struct Session<'e> {
    pub environment: &'e dyn Environment,
    pub options: Options,
    /// The example props. Never empty.
    pub examples: Vec<Props>,
    /// The configurations from which no object could be created with the current fixes.
    pub rejected: Vec<Props>,
    pub shows_steps: bool,
    /// The objects that could not be deleted.
    pub leftovers: Vec<String>,
    /// The objects that remain because the resource has no `delete`.
    pub retained: Vec<String>,
    /// The IDs of the objects that the check created before this session, which do not count as existing objects.
    pub own_ids: Vec<String>,
    /// A singleton that existed before, and its configuration. It is restored instead of deleted.
    pub borrowed: Option<(ResourceState, Value)>,
    inventory: Inventory,
    /// Whether `read` has found an object of the check, which shows that it can tell whether one exists.
    has_read_object: bool,
    /// The problem with which a probe encountered an object that the check did not create, or left one behind.
    pub halted_by: Option<Problem>,
}

impl<'e> Session<'e> {
    pub(crate) fn new(environment: &'e dyn Environment, options: Options, examples: Vec<Props>) -> Self {
        Self {
            environment,
            options,
            examples,
            rejected: Vec::new(),
            shows_steps: false,
            leftovers: Vec::new(),
            retained: Vec::new(),
            own_ids: Vec::new(),
            borrowed: None,
            inventory: Inventory::default(),
            has_read_object: false,
            halted_by: None,
        }
    }

    /// Returns `true` if the check must not create more objects, because it was halted or interrupted, or left an
    /// object behind.
    pub(crate) fn must_stop(&self) -> bool {
        self.halted_by.is_some() || !self.leftovers.is_empty() || self.environment.is_interrupted()
    }

    /// Fails if the examples may name an existing object.
    pub(crate) async fn verify_absence(&mut self, target: &Target, hosts: &Hosts) -> Result<(), Box<Problem>> {
        let mut obstacle = self.run(target, hosts, &Probe::Absence).await.problems.pop();

        // Some APIs return 404 for an empty collection, so retry with that status treated as an empty list. This is
        // safe, because a listing only proves that an object is new once it has included an object the check created.
        if obstacle.as_ref().is_some_and(|problem| problem.cause == Cause::ListFailed) && target.rest().is_some() {
            let lenient = target.with_fixes(&empty_list_status().changes);
            let hosts = lenient.start(self.environment).await?;
            obstacle = self.run(&lenient, &hosts, &Probe::Absence).await.problems.pop();
        }

        match obstacle {
            Some(problem) => Err(problem.into()),
            None => Ok(()),
        }
    }

    /// Runs a probe, and deletes its objects even after a failure or an interruption.
    pub(crate) async fn run(&mut self, target: &Target, hosts: &Hosts, probe: &Probe) -> Outcome {
        if self.must_stop() {
            return Outcome::default();
        }

        let mut run = match Run::new(self, target, hosts) {
            Ok(run) => run,
            Err(problem) => return Outcome { problems: vec![*problem], ..Outcome::default() },
        };

        // A probe records its problems in `run.outcome`. Its return value only serves to stop it early.
        match probe {
            Probe::Absence => run.verify_absence().await,
            Probe::Parent => run.create_parent().await,
            Probe::Lifecycle => run.lifecycle().await,
            Probe::Sequence(configurations) => run.sequence(configurations).await,
            Probe::Create(props) => run.apply_and_import(std::slice::from_ref(props)).await,
            Probe::Survey(configurations) => run.survey(configurations).await,
            Probe::Duplicate => run.duplicate().await,
            Probe::Parallel(others) => run.parallel(others).await,
            Probe::SecondDelete => run.second_delete().await,
        };

        run.finish().await
    }

    /// Awaits `inspection` while an object from the first example exists. Returns `None` if the create fails.
    pub(crate) async fn with_object<T>(
        &mut self,
        target: &Target,
        hosts: &Hosts,
        inspection: impl Future<Output = T>,
    ) -> Option<T> {
        if self.must_stop() {
            return None;
        }

        let mut run = Run::new(self, target, hosts).ok()?;
        let result = match run.create_first().await {
            Some(_) => Some(inspection.await),
            None => None,
        };

        run.finish().await;
        result
    }
}

/// The object that a probe is changing.
#[derive(Clone)]
struct Object {
    state: ResourceState,
    /// The props that were last applied.
    props: Props,
    /// The attributes from the latest refresh.
    observed: Value,
}

struct Run<'r, 'e> {
    session: &'r mut Session<'e>,
    target: &'r Target,
    hosts: &'r Hosts,
    resource: ResourceHost<'r>,
    /// The same resource on the cleanup host, which keeps working after an interruption.
    cleanup: ResourceHost<'r>,
    outcome: Outcome,
    current: Option<Object>,
    /// Further objects to delete at the end.
    others: Vec<ResourceState>,
    /// The objects that should no longer exist.
    deleted: Vec<ResourceState>,
    /// Whether problems are recorded as warnings.
    only_warns: bool,
}

impl<'r, 'e> Run<'r, 'e> {
    fn new(session: &'r mut Session<'e>, target: &'r Target, hosts: &'r Hosts) -> Result<Self, Box<Problem>> {
        session.environment.take_requests();

        Ok(Self {
            session,
            target,
            hosts,
            resource: target.resource(&hosts.main)?,
            cleanup: target.resource(&hosts.cleanup)?,
            outcome: Outcome::default(),
            current: None,
            others: Vec::new(),
            deleted: Vec::new(),
            only_warns: false,
        })
    }

    /// Deletes the probe's objects, and returns its outcome.
    async fn finish(mut self) -> Outcome {
        self.clean_up().await;

        // A leftover ends the check, so its cause must be reported even if the caller ignores this outcome.
        if !self.session.leftovers.is_empty() && self.session.halted_by.is_none() {
            let is_cause = |fault: &&Problem| matches!(fault.cause, Cause::CreateFailed | Cause::DeleteFailed);
            self.session.halted_by =
                self.outcome.faults().filter(is_cause).min_by_key(|fault| fault.is_warning).cloned();
        }
        self.outcome
    }

    fn record(&mut self, problem: Problem) {
        if !self.outcome.problems.iter().any(|known| known.is_same(&problem)) {
            let is_warning = problem.is_warning || self.only_warns;
            let requests = if is_warning { Vec::new() } else { self.session.environment.take_requests() };
            self.outcome.problems.push(Problem { step: self.outcome.steps + 1, is_warning, requests, ..problem });
        }
    }

    /// Records the warnings in `report`. If the report contains errors, also records `failure` and returns `None`.
    fn expect_success(&mut self, report: &Report, failure: Problem) -> Option<()> {
        for warning in report.diagnostics.iter().filter(|diagnostic| diagnostic.severity == Severity::Warning) {
            // These warnings advise the package's users, whereas a probe removes props and imports on purpose.
            if warning.summary == KEPT_VALUE_SUMMARY || MISSING_RECORD_SUMMARIES.contains(&&*warning.summary) {
                continue;
            }

            // The check reports these after its steps.
            if missing_option(warning).is_some() {
                continue;
            }

            // Such a prop warns about each removal by design.
            let path = self.field_path(&warning.attribute);
            if path.as_ref().is_some_and(|path| self.target.has_keyword(path, "x-keep-when-removed", true)) {
                continue;
            }

            self.record(Problem {
                details: vec![warning.detail.clone()],
                path,
                ..Problem::warning(Cause::ScriptWarning, &warning.summary)
            });
        }

        if report.failed() {
            self.record(failure.with_details(report.diagnostics.errors()));
            return None;
        }
        Some(())
    }

    fn show(&self, event: Event<'_>) {
        if self.session.shows_steps {
            self.session.environment.report(event);
        }
    }

    fn unless_interrupted(&self) -> Option<()> {
        if self.session.environment.is_interrupted() { None } else { Some(()) }
    }

    fn first_example(&self) -> Props {
        self.session.examples[0].clone()
    }
}

/// Returns the `id` attribute of a state or an identity, or an empty string if there is none.
pub(crate) fn id_of(object: &Value) -> &str {
    object.attribute("id").and_then(Value::as_str).unwrap_or_default()
}

pub(crate) fn describe_object(target: &Target, state: &ResourceState) -> String {
    format!("{} with id {:?}", target.type_name, id_of(&state.value))
}
