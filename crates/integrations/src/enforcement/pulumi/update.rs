//! Runs `pulumi up` and `pulumi destroy` within the limits of a checked preview.
//!
//! denobridge's own plugins check their values and refuse steps that were not previewed. For other plugins, the
//! analyzer checks values and creations. Pulumi sends no deletions to an analyzer, so only an update plan can protect
//! the existing resources of those plugins.

use std::collections::HashMap;
use std::ffi::OsString;
use std::process::Command;

use denobridge_hosts::pulumi_command::CommandLine;
use denobridge_hosts::pulumi_preview::{RUN_PREVIEW_ENV_VAR, RUN_STACK_ENV_VAR};

use super::analyzer::{Analyzer, current_change};
use super::support::AnalyzedResource;
use super::update_plan::{self, UpdateResult};
use super::{deletion_order, path_flag, preview};
use crate::enforcement::child::Termination;
use crate::enforcement::runner::{CommandRunner, EarlyExit, Session};
use crate::enforcement::shim::original_env_var;
use crate::enforcement::{RunError, print_line};
use crate::protocol::Action;
use crate::pulumi_preview::Preview;
use crate::run_state::PreviewedSteps;
use crate::supervisor::CheckSubject;

pub(super) async fn run(runner: &mut CommandRunner<'_>, line: &CommandLine) -> Result<Termination, EarlyExit> {
    let first = preview_and_update(runner, line, runner.arguments).await?;

    // Never repeat a `--target-replace` update: without that flag, it would apply to more resources.
    if first.termination != Termination::Code(0) || !first.has_lost_objects || line.value("target-replace").is_some() {
        return Ok(first.termination);
    }

    // Without an update plan, the first update would have created these objects.
    print_line("denobridge run: a replacement removed other objects, so a second update creates them again");
    let words = line.without_replacements();
    let arguments: Vec<OsString> = words.iter().map(Into::into).collect();
    let second = preview_and_update(runner, &CommandLine::parse(&words, original_env_var), &arguments).await?;
    Ok(second.termination)
}

async fn preview_and_update(
    runner: &mut CommandRunner<'_>,
    line: &CommandLine,
    arguments: &[OsString],
) -> Result<UpdateResult, EarlyExit> {
    let mut session = runner.start_session().await?;
    let plan = session.dir.path().join("plan");

    // A destroy depends only on the state, and accepts neither a policy pack nor a plan.
    let may_use_plan = !line.is_destroy() && line.option("plan").is_none() && runner.policy.allows_update_plan;
    let mut analyzer = None;
    if !line.is_destroy() {
        analyzer = Analyzer::start(runner, &session).await.map_err(RunError::Folder)?;
    }

    let mut command = preview::private_command(runner, &session, line);
    if may_use_plan {
        command.arg(path_flag("save-plan", &plan));
    }

    // An update without a preview of its own follows the plugins' record of this one. The plugins then rely on `run`
    // to block the other steps.
    let record = session.dir.path().join("plugin-preview");
    let shares_preview = !line.is_destroy() && line.is_set("skip-preview") && !runner.policy.allows_unchecked;
    if shares_preview {
        command.env(RUN_PREVIEW_ENV_VAR, &record).env_remove(RUN_STACK_ENV_VAR);
    }

    // During the preview, the analyzer only records each resource's values. The whole preview is checked below.
    if let Some(analyzer) = &mut analyzer {
        analyzer.attach(&mut command, line);
        let preview_run = preview::run_private(runner, &session, line, command);
        analyzer.serve_during(preview_run, async |_, _| Ok(())).await?;
    } else {
        preview::run_private(runner, &session, line, command).await?;
    }

    let (preview, mut subject) = match preview::read(runner, &session, line).await? {
        Ok(preview) => preview,
        Err(reason) => return runner.reject_unchecked(&reason).await.map(UpdateResult::from),
    };

    // Use the saved update plan only if a resource is otherwise unprotected.
    let plan_reason = if may_use_plan { update_plan::reason(&subject.steps, analyzer.is_some()) } else { None };
    if plan_reason.is_some() {
        update_plan::relax(&plan, &preview, &subject.steps, analyzer.is_some()).map_err(RunError::Folder)?;
    }

    subject.deletion_orders = deletion_order::from_steps(&preview.steps);
    if let Some(analyzer) = &analyzer {
        subject.reanalyzed = analyzer.pending_urns(&subject.steps);
    }

    // Submit the preview to the integrations, then restrict the update to the steps that they accepted.
    let result = runner.enforce_plan(&mut session, &CheckSubject::Preview(subject)).await?;
    let mut update = Update { line, preview: &preview, limits: None, analyzer };
    if !runner.policy.allows_unchecked {
        let limits = previewed_steps(&preview, result.has_checked_totals);
        limits.save(&session.dir).map_err(RunError::Folder)?;
        update.limits = Some(limits);
    }

    let mut command = runner.command(Some(&session));
    command.args(arguments);
    if shares_preview {
        command.env(RUN_PREVIEW_ENV_VAR, &record).env(RUN_STACK_ENV_VAR, &preview.urn_prefix);
    }

    let Some(plan_reason) = plan_reason else {
        let termination = update.run(runner, &mut session, command).await?;
        return Ok(termination.into());
    };

    let log = update_plan::attach(&mut command, line, &plan);
    let termination = update.run(runner, &mut session, command).await?;
    Ok(update_plan::explain_result(termination, &log, &plan_reason))
}

fn previewed_steps(preview: &Preview, has_checked_totals: bool) -> PreviewedSteps {
    let urn_prefix = preview.urn_prefix.clone();
    let mut steps = PreviewedSteps { urn_prefix, has_checked_totals, ..PreviewedSteps::default() };

    for change in preview.changes.iter().filter(|change| !change.is_component) {
        if matches!(change.action, Action::Create | Action::Replace) {
            steps.created.insert(change.urn.clone());
        }
        if matches!(change.action, Action::Delete | Action::Replace) {
            steps.deleted.insert(change.urn.clone());
        }
        if matches!(change.action, Action::NoOp | Action::Update) {
            steps.kept.insert(change.urn.clone());
        }
    }

    steps
}

/// The user's command, after integrations have accepted its preview.
struct Update<'a> {
    line: &'a CommandLine,
    preview: &'a Preview,
    limits: Option<PreviewedSteps>,
    analyzer: Option<Analyzer>,
}

impl Update<'_> {
    async fn run(
        self,
        runner: &mut CommandRunner<'_>,
        session: &mut Session,
        mut command: Command,
    ) -> Result<Termination, RunError> {
        let Some(mut analyzer) = self.analyzer else { return runner.run_final_step(command, None).await };
        analyzer.attach(&mut command, self.line);

        // A pending deletion can share its URN with a current resource. Sort deletions first so that the resource wins.
        let mut changes: Vec<_> = self.preview.changes.iter().collect();
        changes.sort_by_key(|change| change.action != Action::Delete);
        let previewed: HashMap<_, _> = changes.into_iter().map(|change| (&change.urn, change)).collect();

        // The analyzer calls `check` during the update. `earlier` holds the last accepted values, if any.
        let pulumi = runner.pulumi;
        let includes_settings = runner.policy.includes_provider_settings;
        let check = async |resource: &AnalyzedResource, earlier: Option<&AnalyzedResource>| {
            // Treat a resource that did not appear in the preview as an unpreviewed creation. No total has components.
            let previewed = previewed.get(&resource.urn).copied();
            if let Some(limits) = &self.limits
                && earlier.is_none()
                && previewed.is_none()
                && resource.provider_inputs.is_some()
            {
                limits.ensure_allowed(&resource.urn, Action::Create)?;
            }

            let has_new_inputs = earlier.is_none_or(|earlier| earlier.inputs != resource.inputs);
            let has_new_settings =
                includes_settings && earlier.is_none_or(|earlier| earlier.provider_inputs != resource.provider_inputs);

            let change = current_change(previewed, resource, has_new_inputs);
            let mut steps = pulumi.convert(&[change], &session.dir).await?;

            // Check only values that changed since the last check. The plugin of a guarded step checks its own inputs.
            steps.retain(|step| has_new_settings || (has_new_inputs && !step.is_guarded));
            if steps.is_empty() {
                return Ok(());
            }

            let subject = CheckSubject::Update(preview::to_subject(self.line, self.preview, steps));
            match session.connection.check(&subject).await {
                Ok(result) if result.is_accepted => Ok(()),
                Ok(_) => Err("an integration denied this resource; `denobridge run` has printed the reason".to_owned()),
                Err(error) => Err(RunError::Decision(error).to_string()),
            }
        };

        analyzer.serve_during(runner.run_final_step(command, None), check).await
    }
}
