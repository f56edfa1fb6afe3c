//! `denobridge integrations review`: checks plans that the user made, without running a host.

mod findings;
mod formats;
mod input;
mod observer;
mod sources;
mod workspace;

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::hinted::Hinted;
use denobridge_process::signals::Signals;
use serde::Serialize;

use crate::Hook;
use crate::configuration::{Configuration, FailMode};
use crate::enforcement::{EngineFactory, find_config, override_warning};
use crate::engine::{CheckOptions, Engine};
use crate::protocol::{Action, ShutdownReason};
use crate::pulumi_preview::{PreviewStep, ResourceChange};
use crate::run_state::{HostProcess, RunFolder};
use crate::saved_plan::SavedPlan;
use crate::supervisor::{PlanOrigin, check_plans};
use crate::unit::portable_path;

pub(crate) use findings::{Finding, Findings, Level};
use input::PlanReader;
pub(crate) use observer::Observer;
use sources::{Sources, repository_path};

/// The hooks that run while a host plans. A finished plan has no events for them.
const PLANNING_HOOKS: [Hook; 6] = [
    Hook::PreRefresh,
    Hook::PostRefresh,
    Hook::PreReadDataSource,
    Hook::PostReadDataSource,
    Hook::PreOpenEphemeral,
    Hook::PostOpenEphemeral,
];

/// The flags of `denobridge integrations review`.
pub struct ReviewOptions {
    pub files: Vec<PathBuf>,
    /// The configuration file, if it is explicitly specified.
    pub integrations: Option<PathBuf>,
    pub root_module: Option<PathBuf>,
    pub plan_dir: Option<PathBuf>,
    pub workspace: Option<String>,
    pub tool: Option<PathBuf>,
}

/// Resolves the packages that a Pulumi project uses.
#[async_trait]
pub trait ProjectPackages: Sync {
    /// Converts `changes` to preview steps, with the names that a deployment of `project` would use.
    async fn convert(&self, changes: &[ResourceChange], project: Option<&Path>) -> Result<Vec<PreviewStep>, String>;
}

/// The overall result of a review.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    Allowed,
    Denied,
    Undecided,
}

/// The result of a review.
#[derive(Serialize)]
pub struct Review {
    pub verdict: Verdict,
    plans: Vec<ReviewedPlan>,
    findings: Vec<Finding>,
    /// The integration configuration file. A finding of a run points to it for lack of a plan file.
    #[serde(skip)]
    configuration: Option<String>,
}

#[derive(Serialize)]
struct ReviewedPlan {
    /// The file that was reviewed, or `None` for a plan of a run.
    file: Option<Arc<str>>,
    root_module: Option<Arc<str>>,
    workspace: Option<Arc<str>>,
    /// The number of resources to create, update, replace or delete.
    changes: usize,
}

impl Review {
    /// Derives the verdict from the findings. A denial takes precedence over checks that could not be performed.
    fn new(plans: Vec<ReviewedPlan>, mut findings: Vec<Finding>) -> Self {
        let verdict = match findings.iter().map(|finding| finding.level).max() {
            Some(Level::Denied) => Verdict::Denied,
            Some(Level::Error) => Verdict::Undecided,
            _ => Verdict::Allowed,
        };

        let mut sources = Sources::default();
        for finding in &mut findings {
            finding.declaration = sources.locate(finding);
        }

        Self { verdict, plans, findings, configuration: None }
    }

    /// Returns the file that CI shows a finding on, relative to the repository if possible, and its line if known.
    fn position_of(&self, finding: &Finding) -> Option<(String, Option<usize>)> {
        if let Some(declaration) = &finding.declaration {
            return Some((declaration.path.clone(), Some(declaration.line)));
        }

        // GitHub requires a file, so attach a finding that spans several plans to the first plan.
        let first_file = self.plans.first().and_then(|plan| plan.file.as_deref());
        let file = finding.file.as_deref().or(first_file).or(self.configuration.as_deref())?;

        let path = repository_path(Path::new(file)).unwrap_or_else(|| file.to_owned());
        Some((path, None))
    }
}

/// Checks the plans. Every failure becomes a finding, so that each output format reports it.
pub async fn review(options: &ReviewOptions, engine_options: EngineFactory, packages: &dyn ProjectPackages) -> Review {
    let findings = Arc::new(Findings::default());

    let plans = run(options, engine_options, packages, &findings).await.unwrap_or_else(|error| {
        findings.add(Finding::new(Level::Error, None, &error.to_string()));
        Vec::new()
    });
    Review::new(plans, findings.take())
}

async fn run(
    options: &ReviewOptions,
    engine_options: EngineFactory,
    packages: &dyn ProjectPackages,
    findings: &Arc<Findings>,
) -> Result<Vec<ReviewedPlan>, Box<dyn std::error::Error>> {
    let file = find_config(options.integrations.as_deref(), &[])?;
    let configuration = Configuration::read(&file)?;
    if configuration.integrations.is_empty() {
        return Err(format!("{} declares no integrations", file.display()).into());
    }
    if let Some(warning) = override_warning(options.integrations.as_deref()) {
        findings.add((&warning).into());
    }

    let mut signals = Signals::interrupts_and_termination()?;
    let dir = RunFolder::begin(&HostProcess::this_process())
        .map_err(|error| format!("failed to create a temporary directory: {error}"))?;
    let checks = CheckOptions { findings: Some(Arc::clone(findings)), ..CheckOptions::default() };
    let engine = Engine::for_checks(engine_options(configuration, dir.clone()), checks);

    let reader = PlanReader { options, packages, engine: &engine, findings };
    let result = tokio::select! {
        plans = check_files(&reader) => Ok(plans),
        () = signals.next() => {
            engine.interrupt();
            Err("the review was interrupted".into())
        }
    };

    engine.shutdown(ShutdownReason::Complete).await;
    dir.remove();
    if let Some(warning) = engine.report_error() {
        findings.add(warning.into());
    }
    result
}

async fn check_files(reader: &PlanReader<'_>) -> Vec<ReviewedPlan> {
    let PlanReader { options, engine, findings, .. } = *reader;

    // Deduplicate the paths, since overlapping shell globs can name the same plan twice.
    let mut seen = HashSet::new();
    let mut paths = options.files.clone();
    paths.retain(|path| seen.insert(path.canonicalize().unwrap_or_else(|_| path.clone())));

    let mut plans = Vec::new();
    let mut partial_files = Vec::new();
    for path in &paths {
        let file = portable_path(path).into();
        match reader.read(path, &file).await {
            Ok(input) => {
                if input.omits_unchanged {
                    partial_files.push(file);
                }
                plans.push((input.plan, input.origin));
            }
            Err(reason) => findings.add(Finding::new(Level::Error, Some(&file), &reason)),
        }
    }

    // Integrations receive the totals only if no plan or resource is missing from them.
    let is_complete = plans.len() == paths.len() && partial_files.is_empty();
    for diagnostic in check_plans(engine, &plans, is_complete).await.iter() {
        findings.add(diagnostic.into());
    }

    // A preview that omits unchanged resources is an error only if a hard integration would have checked them.
    for file in &partial_files {
        let level = if needs_unchanged_resources(engine).await { Level::Error } else { Level::Warning };
        let message = Hinted::new("the preview omits the unchanged resources, so they and the totals were not checked")
            .or_hint("run `pulumi preview --json --show-sames --show-replacement-steps`");
        findings.add(Finding::new(level, Some(file), &message.to_string()));
    }
    warn_about_unused_policies(engine, &plans, findings);

    plans.iter().map(|(plan, origin)| summarize(plan, origin)).collect()
}

async fn needs_unchanged_resources(engine: &Engine) -> bool {
    engine.enforces(Hook::PlanStageComplete, None).await
        || engine.enforces(Hook::PrePlan, None).await
        || engine.enforces(Hook::PostPlan, Some(Action::NoOp)).await
}

fn warn_about_unused_policies(engine: &Engine, plans: &[(SavedPlan, PlanOrigin)], findings: &Findings) {
    for integration in &engine.configuration().integrations {
        // Only hard integrations get a warning, since a passing review suggests that their policies were enforced.
        if integration.fail_mode != FailMode::Hard || plans.is_empty() {
            continue;
        }

        // These hooks fire only while the host is planning, so a review never calls them.
        let skipped: Vec<_> = PLANNING_HOOKS
            .into_iter()
            .filter(|hook| engine.subscribes(&integration.name, *hook))
            .map(Hook::configured)
            .collect();

        let message = if !plans.iter().any(|(plan, _)| engine.concerns(plan, integration)) {
            "no plan has a provider in the integration's scope".to_owned()
        } else if !skipped.is_empty() {
            format!("a finished plan has no events for these hooks: {}", skipped.join(", "))
        } else {
            continue;
        };

        let integration = Some(Arc::clone(&integration.name));
        findings.add(Finding { integration, ..Finding::new(Level::Warning, None, &message) });
    }
}

fn summarize(plan: &SavedPlan, origin: &PlanOrigin) -> ReviewedPlan {
    let changes =
        plan.changes.iter().filter_map(|change| change.action).filter(|action| *action != Action::NoOp).count();

    ReviewedPlan {
        file: plan.unit.plan_file.clone(),
        root_module: plan.unit.root_module.clone(),
        workspace: origin.location.workspace.clone(),
        changes,
    }
}
