//! Moves a Terraform workspace into a Pulumi stack.

mod dependencies;
mod destination;
mod entries;
mod inputs;
mod packages;
mod plan;
mod program;
mod setup;

use std::collections::HashSet;

use self::entries::Placement;
use self::plan::Plan;
use self::program::Program;
use self::setup::Setup;
use crate::command::shell_word;
use crate::console::Console;
use crate::pulumi::deployment::{Deployment, STACK_TYPE, name_in};
use crate::pulumi::project::Project;
use crate::pulumi::{Stack, Step};
use crate::report::{Change, Report, print_changes};
use crate::terraform::Workspace;
use crate::terraform::state::State;
use crate::work_folder::{WorkFolder, changed_meanwhile};
use crate::{Error, Host, Options, Result};

/// Moves resources from Terraform to Pulumi. A new project is generated in `language`.
///
/// # Errors
/// A tool fails, or [`Options::write`] is set and the migration is not safe.
pub async fn to_pulumi(host: &dyn Host, options: &Options, language: &str) -> Result<()> {
    let mut console = Console::new();
    migrate(host, options, language, &mut console).await.map_err(|error| console.redacted(&error))
}

async fn migrate(host: &dyn Host, options: &Options, language: &str, console: &mut Console) -> Result<()> {
    let workspace = Workspace::new(options);
    if !workspace.folder.is_dir() {
        return Err(Error::new(format!("the folder {} does not exist", workspace.folder.display())));
    }
    let state = State::parse(&workspace.pull().await?)?;
    let project = Project::read(&options.pulumi_folder)?;
    let language = project.as_ref().map_or(language, Project::runtime);
    let stack = Stack::select(options, project.is_some()).await?;
    let existing = if project.is_some() { stack.export().await? } else { None };

    let mut report = Report::default();
    let mut plan = Plan::new(host, options, &state, project.as_ref(), existing.as_ref(), &mut report, console).await?;
    let program = Program::new(&mut plan, language, console);
    report.variables = program.variables.iter().map(ToString::to_string).collect();
    if !report.conclude(options, console)? {
        return Ok(());
    }

    if plan.resources.iter().any(|resource| !resource.is_moved) {
        host.require_plugin()?;
        let folder = WorkFolder::create(&options.pulumi_folder)?;
        let setup = Setup { options, stack: &stack, folder: &folder, plan: &plan, program: &program, language };
        write(&setup, existing, console).await?;
    }
    let mut changes = None;
    if options.verify {
        console.step("Running `pulumi preview`");
        changes = Some(stack.preview().await.map(changes_in));
    }
    print_changes("pulumi preview", changes, console)?;
    let title = "Terraform still manages these resources. Once the preview is correct, delete their blocks and run:";
    console.list(title, release_commands(&workspace.command_line("state rm").await?, &state, &plan)?);
    Ok(())
}

async fn write(setup: &Setup<'_>, existing: Option<Deployment>, console: &mut Console) -> Result<()> {
    let Setup { options, stack, plan, .. } = setup;
    let plugins = plan.packages.plugins()?;
    let (project, is_new) = setup.project(&plugins, console).await?;
    let deployment = match existing {
        Some(deployment) => deployment,
        None => setup.empty_stack(console).await?,
    };
    let mut deployment = stack.with_secrets_provider(deployment).await?;
    let configuration = setup.configuration(&project, console).await?;
    let mut placement = Placement {
        plan,
        plugins: &plugins,
        folder: &options.pulumi_folder,
        project: &project.name,
        stack: stack.short_name(),
        settings: &configuration,
        variables: &setup.program.variables,
        declared: Vec::new(),
    };
    // The inputs of an explicit provider depend on the language, so only a preview can supply them.
    let is_predictable = is_new && plan.providers.iter().all(|provider| provider.block.pulumi_name().is_none());
    if options.verify && !is_predictable {
        console.step("Running `pulumi preview` to find the resources in the program");
        let hint = "no state was written. Fix the program, or pass --no-verify to write the state without a preview";
        let undeclared = placement.follow(stack.preview().await.map_err(|error| error.hint(hint))?);
        if !undeclared.is_empty() {
            return Err(setup.offer_code(&plugins, &project, &configuration, &undeclared).await?);
        }
    }
    let (entries, warnings) = placement.entries(&deployment)?;
    console.list("Warnings:", warnings);

    console.step("Writing the state");
    let backup = stack.export_encrypted().await?;
    if !stack.export().await?.is_some_and(|current| current.is_same(&deployment)) {
        return Err(changed_meanwhile());
    }
    let backup = setup.folder.back_up(&backup)?;
    deployment.add(entries)?;
    stack.import(&deployment).await?;
    setup.finish();
    console.print(&format!("\nWrote the stack {}. Its previous state is in {}.", stack.name, backup.display()));
    Ok(())
}

fn changes_in(steps: Vec<Step>) -> Vec<Change> {
    let is_change = |step: &Step| {
        let is_stack = step.new_state.as_ref().is_some_and(|entry| entry.token == STACK_TYPE);
        // A replacement also has the steps `create-replacement` and `delete-replaced`.
        !is_stack && !matches!(step.op.as_str(), "same" | "read" | "refresh") && !step.op.contains("-replace")
    };
    let change = |Step { op, urn, diff_reasons, .. }| {
        let token = urn.split("::").nth(2).and_then(|types| types.rsplit('$').next()).unwrap_or_default();
        Change { action: op, resource: format!("{token} {}", name_in(&urn)), properties: diff_reasons }
    };
    steps.into_iter().filter(is_change).map(change).collect()
}

/// A command for each resource whose instances all moved, and for each other instance that moved.
fn release_commands(command: &str, state: &State, plan: &Plan) -> Result<Vec<String>> {
    let moved: HashSet<_> = plan.resources.iter().map(|resource| &resource.address).collect();
    let staying = state.instances()?.into_iter().filter(|(address, ..)| !moved.contains(address));
    let staying: HashSet<_> = staying.map(|(address, ..)| address.resource_address()).collect();
    let mut seen = HashSet::new();
    let addresses = plan.resources.iter().map(|resource| match resource.address.resource_address() {
        whole if staying.contains(&whole) => resource.address.to_string(),
        whole => whole,
    });
    Ok(addresses.filter(|it| seen.insert(it.clone())).map(|it| format!("{command} {}", shell_word(&it))).collect())
}
