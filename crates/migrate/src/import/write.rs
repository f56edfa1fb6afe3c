//! Generates the code for imported objects and writes it to the Terraform or Pulumi project.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::path::Path;

use denobridge_core::cty::Value;
use denobridge_core::hinted::HintLine;
use denobridge_pulumi::conversion::Converter;

use super::project::{Project, ProjectStates};
use super::reference_targets::ReferenceTarget;
use super::references::InferredReferences;
use super::selection::{Target, TerraformTarget};
use super::{VerifiedObject, ignored};
use crate::console::Console;
use crate::hcl_generator::{GeneratedCode, ImportDetails, ProviderBlock, ResourceBlock, StringLayout};
use crate::rollback::Rollback;
use crate::secret_copies::SecretCopies;
use crate::terraform::configuration::Configuration;
use crate::to_pulumi::{ImportedResources, write_imported};
use crate::{Error, Result};

/// Generates and writes the code for `resources`, which must be in dependency order.
pub(super) async fn run(
    project: Project<'_>,
    converter: &Converter,
    resources: &[VerifiedObject],
    managed: &[ReferenceTarget<'_>],
    references: &[InferredReferences],
    console: &mut Console,
) -> Result<()> {
    let types = resources
        .iter()
        .map(|resource| converter.resource_type(resource.type_name()))
        .collect::<std::result::Result<Vec<_>, _>>()?;
    let terraform = if let Target::Terraform(target) = &project.target { Some(target) } else { None };

    // Both targets start from generated HCL. For Pulumi, the HCL is only an intermediate format, so it has no `import`
    // blocks or provider settings and ignores any existing Terraform configuration.
    let blocks =
        resources.iter().zip(&types).zip(references).map(|((resource, converter), references)| ResourceBlock {
            address: &resource.address,
            names: converter.names(),
            config: &resource.verification.config,
            provider: 0,
            references,
            dependencies: &[],
            lifecycle: ignored::lifecycle(&resource.verification),
            import: Some(ImportDetails {
                key: if terraform.is_some() { Some(&resource.key) } else { None },
                comments: ignored::comments(&resource.verification),
                hides_text: !project.options.readable_text,
            }),
            is_declared: false,
            is_in_state: false,
        });

    let settings =
        if terraform.is_some() { converter.settings(&project.new_settings).await? } else { Value::tuple([]) };
    let provider = ProviderBlock {
        local_name: terraform.map_or(&converter.package().name, |target| &target.local_name),
        address: &project.provider,
        names: &converter.package().package.names.provider,
        settings: &settings,
        requirement: terraform.and_then(|target| target.requirement.as_ref()),
    };

    let empty = Configuration::default();
    let configuration = if terraform.is_some() { &project.states.configuration } else { &empty };
    let layout = if terraform.is_some() { StringLayout::Readable } else { StringLayout::Quoted };
    let secrets = SecretCopies::of_parts(&console.secrets);
    let code = GeneratedCode::new(&[provider], &Vec::from_iter(blocks), configuration, secrets, layout);

    let (added, language) = match &project.target {
        Target::Terraform(target) => return write_terraform(&project, target, &code, console).await,
        Target::Pulumi { added, language } => (added.clone(), language),
    };

    // The indexes of the managed resources follow those of the new ones.
    let referenced: BTreeSet<_> =
        code.references.iter().flatten().filter_map(|(_, index)| index.checked_sub(resources.len())).collect();
    let imported = ImportedResources {
        arguments: project.arguments,
        added,
        provider: &project.provider,
        settings: project.new_settings,
        code: &code,
        resources: resources.iter().map(|object| (&object.address, &object.state, &object.verification)).collect(),
        managed: referenced.into_iter().map(|index| (&managed[index].address, managed[index].state)).collect(),
        language,
        accepts_changes: project.options.overrides.accept_changes,
    };

    let ProjectStates { stack, deployment, .. } = project.states;
    write_imported(project.host, project.paths, (&stack, deployment), imported, console).await
}

async fn write_terraform(
    project: &Project<'_>,
    target: &TerraformTarget,
    code: &GeneratedCode,
    console: &mut Console,
) -> Result<()> {
    let options = project.options;
    let workspace = &project.states.workspace;
    let program = workspace.flavor.program();

    // Never overwrite a secrets file. `symlink_metadata` also detects a dangling symbolic link.
    let (known, missing): (Vec<_>, Vec<_>) = code.variables.iter().partition(|variable| variable.has_value());
    let secrets_file = if known.is_empty() { None } else { options.secrets_file.as_ref() };
    if let Some(file) = secrets_file
        && file.symlink_metadata().is_ok()
    {
        let error = Error::new(format!("nothing was written, because {} already exists", file.display()));
        return Err(error.hint("pass a new file to --secrets-file"));
    }

    // On failure, remove the code. A repeated command would take its `import` blocks for the user's own.
    let mut rollback = Rollback::default();
    rollback.track(&workspace.dir.join(".terraform.lock.hcl"))?;

    if target.installs_scripts {
        console.print_step(&format!("Installing the package {}", target.local_name));
        project.host.install_scripts(Path::new(&options.provider), workspace.dir).await?;
    }
    if let Some(file) = secrets_file {
        let variables = code.to_tfvars(|_| false);
        write_private_file(file, &format!("{variables:#}\n")).map_err(Error::io("write", file))?;
        rollback.track_created(file);
    }
    for file in workspace.write_code("imported", code, console).await? {
        rollback.track_created(&file);
    }

    let title = match secrets_file {
        Some(file) => format!("{} has the values of these variables in plaintext. Do not commit it:", file.display()),
        None => "Set these variables to their current values before you plan. Another value would change the object:"
            .to_owned(),
    };
    console.print_list(&title, known.iter().map(ToString::to_string));
    if secrets_file.is_none() && !known.is_empty() {
        let hint = "to get these values in a file, delete the new code and repeat the command with --secrets-file";
        console.print(&HintLine(hint).to_string());
    }

    let title = "The provider cannot read these secrets. Set each variable to its current value, or to null if the \
                 object has none:";
    console.print_list(title, missing.iter().map(ToString::to_string));

    if target.needs_init {
        console.print_step(&format!("Running `{program} init`"));
        let mut hint = "the code was removed. Fix the error, then run this command again".to_owned();
        if target.installs_scripts {
            hint += ". With a `provider_installation` block, first run `denobridge dev PACKAGE --mirror FOLDER`";
        }
        workspace.init().await.map_err(|error| error.hint(hint))?;
    }

    // Every step succeeded, so disarm the rollback.
    rollback.keep_changes = true;

    console.print(&format!("\nReview the code and run `{program} plan`. Applying that plan imports the objects."));
    Ok(())
}

/// Writes a new file that only its owner can read.
fn write_private_file(path: &Path, text: &str) -> std::io::Result<()> {
    let mut file = tempfile::NamedTempFile::new_in(path.parent().unwrap_or(path))?;
    file.write_all(text.as_bytes())?;
    file.persist_noclobber(path)?;
    Ok(())
}
