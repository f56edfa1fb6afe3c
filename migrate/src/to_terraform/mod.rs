//! Moves a Pulumi stack into a Terraform workspace.

mod destination;
mod hcl;
mod instances;
mod plan;
mod providers;

use std::path::{Path, PathBuf};

use self::hcl::Code;
use self::plan::Plan;
use crate::command::shell_word;
use crate::console::Console;
use crate::pulumi::Stack;
use crate::pulumi::project::Project;
use crate::report::{Report, print_changes};
use crate::terraform::Workspace;
use crate::terraform::configuration::Configuration;
use crate::terraform::state::State;
use crate::work_folder::{WorkFolder, changed_meanwhile};
use crate::{Error, Host, Options, Result};

/// Moves resources from Pulumi to Terraform.
///
/// # Errors
/// A tool fails, or [`Options::write`] is set and the migration is not safe.
pub async fn to_terraform(host: &dyn Host, options: &Options) -> Result<()> {
    let mut console = Console::new();
    migrate(host, options, &mut console).await.map_err(|error| console.redacted(&error))
}

async fn migrate(host: &dyn Host, options: &Options, console: &mut Console) -> Result<()> {
    if Project::read(&options.pulumi_folder)?.is_none() {
        let error = Error::new(format!("{} has no Pulumi project", options.pulumi_folder.display()));
        return Err(error.hint("specify the project's folder with --from"));
    }
    let stack = Stack::select(options, true).await?;
    let missing = || Error::new(format!("the stack {} does not exist", stack.name)).hint("specify one with --stack");
    let deployment = stack.export().await?.ok_or_else(missing)?;
    let workspace = Workspace::new(options);
    let configuration = Configuration::read(workspace.folder, options.flavor)?;
    let pulled = workspace.pull().await?;
    let state = State::parse(&pulled)?;

    let mut report = Report::default();
    let plan = Plan::new(host, options, &deployment, &configuration, &state, &mut report, console).await?;
    let code = Code::new(&plan, &configuration, console);
    report.variables = code.variables.iter().filter(|it| it.is_new).map(ToString::to_string).collect();
    if !report.conclude(options, console)? {
        return Ok(());
    }

    let folder = WorkFolder::create(workspace.folder)?;
    if plan.resources.iter().any(|resource| !resource.is_moved || !resource.is_declared) {
        prepare(host, &workspace, &plan, &code, console).await?;
    }
    if plan.resources.iter().any(|resource| !resource.is_moved) {
        let state = instances::added_to(state, &plan, &configuration)?;
        console.step("Writing the state");
        if workspace.pull().await? != pulled {
            return Err(changed_meanwhile());
        }
        let backup = (!pulled.trim().is_empty()).then(|| folder.back_up(&pulled)).transpose()?;
        workspace.push(&state).await?;
        let backup = backup.map(|path| format!(" The previous one is in {}.", path.display())).unwrap_or_default();
        console.print(&format!("\nWrote the Terraform state.{backup}"));
    }
    let (command, mut changes) = (format!("{} plan", options.flavor.program()), None);
    if options.verify {
        console.step(&format!("Running `{command}`"));
        changes = Some(workspace.plan(code.variables.iter().map(|it| (it.name.as_str(), it.value.as_str()))).await);
    }
    print_changes(&command, changes, console)?;
    let title = "Every plan needs these variables. Copy their values from `pulumi stack export --show-secrets` now:";
    console.list(title, code.variables.iter().filter(|it| it.is_new).map(ToString::to_string));
    // Pulumi refuses to remove a resource before its dependents.
    let release = plan.resources.iter().rev().map(|resource| {
        format!("{} {}", stack.command_line("state delete --force --yes"), shell_word(&resource.entry.urn))
    });
    console.list(
        "Pulumi still manages these resources. Once the plan is correct, delete them from the program and run:",
        release,
    );
    Ok(())
}

/// Writes the generated code and installs the providers.
async fn prepare(
    host: &dyn Host,
    workspace: &Workspace<'_>,
    plan: &Plan<'_>,
    code: &Code,
    console: &mut Console,
) -> Result<()> {
    for package in &plan.providers.packages {
        if let Some(scripts) = &package.scripts_to_install {
            console.step(&format!("Installing the package {}", package.local_name));
            host.install_scripts(scripts, workspace.folder).await?;
        }
    }
    for (suffix, text) in [("_override.tf", &code.overrides), (".tf", &code.main)] {
        if !text.is_empty() {
            let path = write_new(workspace.folder, suffix, &workspace.format(text.clone()).await?)?;
            console.step(&format!("Generated {}", path.display()));
        }
    }
    console.step(&format!("Running `{} init`", workspace.flavor.program()));
    workspace
        .init()
        .await
        .map_err(|error| error.hint("no state was written. Fix the error, then run this command again"))
}

/// Writes a file atomically, under the first free name.
fn write_new(folder: &Path, suffix: &str, text: &str) -> Result<PathBuf> {
    let mut path = folder.join(format!("migrated{suffix}"));
    for number in 2.. {
        if !path.exists() {
            break;
        }
        path = folder.join(format!("migrated_{number}{suffix}"));
    }
    denobridge_process::files::write_atomically(&path, text.as_bytes()).map_err(Error::io("write", &path))?;
    Ok(path)
}
