//! Writes imported objects to a stack. The program is generated from their HCL, as if they moved from Terraform.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;

use denobridge_core::cty::Value;
use denobridge_core::cty::json::to_json;
use denobridge_hosts::pulumi_state::{Deployment, ResourceEntry};
use denobridge_pulumi::conversion::{TerraformObject, Verification};
use denobridge_pulumi::property_value::PropertyMap;
use denobridge_sdk_gen::ComponentKind;
use serde_json::Value as Json;

use super::destination::Destination;
use super::existing_program::ExistingProgram;
use super::packages::{Package, PackageCache};
use super::plan::{MigrationPlan, Provider, Resource};
use super::program::{self, ProgramSource};
use super::rehearsal::Baseline;
use super::settings::ProviderSettings;
use super::setup::ProjectSetup;
use super::{inputs, write_stack};
use crate::address::Address;
use crate::console::Console;
use crate::hcl_generator::GeneratedCode;
use crate::hcl_writer::Body;
use crate::import::ignored;
use crate::program::Language;
use crate::pulumi::Stack;
use crate::pulumi::project::PackageEntry;
use crate::rehearsal::print_changes;
use crate::report::MigrationReport;
use crate::secret_copies::SecretCopies;
use crate::terraform::configuration::Configuration;
use crate::terraform::evaluation::{Assignment, Assignments, Evaluation, StoredObject, Term};
use crate::terraform::lifecycle::Lifecycle;
use crate::terraform::origins::Tracer;
use crate::terraform::sensitivity::mark_secret_copies;
use crate::terraform::state::ProviderAddress;
use crate::work_dir::WorkDir;
use crate::{Error, Host, Options, Result};

pub(crate) struct ImportedResources<'a> {
    /// The arguments for `pulumi package add`.
    pub arguments: Vec<String>,
    /// The project's entry for the package.
    pub added: Option<PackageEntry>,
    pub provider: &'a ProviderAddress,
    /// The settings that the stack's configuration must have.
    pub settings: PropertyMap,
    /// The generated HCL.
    pub code: &'a GeneratedCode,
    /// The address, state and verified configuration of each resource, in dependency order.
    pub resources: Vec<(&'a Address, &'a TerraformObject, &'a Verification)>,
    /// The address and state of each resource of the stack that the code refers to.
    pub managed: Vec<(&'a Address, &'a Value)>,
    pub language: &'a Language,
    pub accepts_changes: bool,
}

impl ImportedResources<'_> {
    /// Returns the resources of a stack that have an identifier in the project's program.
    pub(crate) fn referable_entries<'d>(project: &Path, deployment: &'d Deployment) -> Vec<&'d ResourceEntry> {
        let program = ExistingProgram::read(project);
        let mut by_name = HashMap::<_, Vec<_>>::new();
        for entry in &deployment.resources {
            by_name.entry((&entry.token, entry.name())).or_default().push(entry);
        }

        // Skip ambiguous names, which resources with different parents can share.
        by_name
            .into_values()
            .filter(|entries| entries.len() == 1)
            .flatten()
            .filter(|entry| program.identifier(&entry.token, entry.name()).is_some())
            .collect()
    }
}

pub(crate) async fn write_imported(
    host: &dyn Host,
    options: &Options,
    (stack, existing): (&Stack<'_>, Option<Deployment>),
    imported: ImportedResources<'_>,
    console: &mut Console,
) -> Result<()> {
    let ImportedResources { arguments, added, provider, settings, code, resources, managed, language, accepts_changes } =
        imported;
    let types = resources.iter().map(|(address, ..)| address.type_name.as_str()).collect();
    let package = Package::load(host, &options.pulumi_folder, arguments, added, &types).await?;

    // Declare an empty block for each managed resource, since references only resolve to declared resources.
    let mut declarations = Body::default();
    for (address, _) in &managed {
        declarations.add_block("resource", &[&address.type_name, &address.resource.name], &Body::default());
    }
    let configuration = Configuration::from_code(&(declarations.into_string() + &code.main))?;
    let tracer = Tracer { configuration: &configuration, assigned: &configuration.variable_names() };

    let mut destination = Destination::new(existing.as_ref())?;
    let secrets = SecretCopies::of_parts(&console.secrets);
    let is_copy = |text: &str| secrets.parts.contains(text);

    // The resources that the stack already manages only join the plan as targets for references.
    let mut converted = Vec::new();
    for (address, state) in managed {
        let object = TerraformObject { value: state.clone(), kept: Default::default(), tainted: false };
        let resource = convert_resource(&package, tracer, address, object, state).await?;
        converted.push(destination.claim(Resource { is_selected: false, ..resource }, package.names())?);
    }

    // Convert the imported resources, marking copies of known secrets so that Pulumi encrypts those too.
    for (done, (address, object, verification)) in resources.iter().enumerate() {
        console.report_progress(done, resources.len());
        let object = TerraformObject { value: mark_secret_copies(&object.value, is_copy), ..(*object).clone() };
        let config = mark_secret_copies(&verification.config, is_copy);

        let resource = convert_resource(&package, tracer, address, object, &config).await.and_then(|resource| {
            destination.claim(Resource { comments: ignored::comments(verification), ..resource }, package.names())
        });
        converted.push(resource.map_err(|error| Error::new(format!("cannot import {address}: {error}")))?);
    }
    evaluate_code(&mut converted, &configuration, &code.to_tfvars(|_| false), options)?;

    // From here on, treat the import as a migration whose source is the generated HCL.
    let settings = ProviderSettings { values: settings, ..ProviderSettings::default() };
    let mut plan = MigrationPlan {
        packages: PackageCache::from_package(package),
        providers: vec![Provider { package: 0, block: provider.clone(), settings }],
        resources: converted,
        secrets,
        ..MigrationPlan::default()
    };

    let addresses: Vec<_> = plan.resources.iter().map(|resource| resource.address.clone()).collect();
    let source = ProgramSource {
        tracer,
        addresses: &addresses,
        evaluation: &Evaluation::default(),
        released_evaluation: None,
        root: &options.pulumi_folder,
        replaces_draft: false,
        project: &options.pulumi_folder,
    };
    let generated = &program::generate(&mut plan, source, language, &mut MigrationReport::default());

    let dir = &WorkDir::create(&options.pulumi_folder)?;
    let plugins = &plan.packages.plugins()?;
    let setup = ProjectSetup { options, stack, dir, plan: &plan, plugins, generated, language, summary: None };

    // There is no Terraform plan to compare with, so the preview may only show the updates that verification found.
    let updates: HashMap<_, _> =
        resources.iter().map(|(address, _, verification)| (*address, expected_updates(verification))).collect();
    let changes = write_stack(&setup, existing, Baseline::Updates(&updates), accepts_changes, console).await?;
    print_changes("pulumi preview", changes, console);
    Ok(())
}

/// Returns the attributes that the first update may change.
fn expected_updates(verification: &Verification) -> Vec<String> {
    let secrets = ignored::written_secrets(verification).filter_map(|secret| secret.path.first_attribute());
    verification.changes.iter().cloned().chain(secrets.map(str::to_owned)).collect()
}

/// Evaluates the generated code, and stores the resulting arguments in each resource.
fn evaluate_code(
    resources: &mut [Resource],
    configuration: &Configuration,
    variables: &Json,
    options: &Options,
) -> Result<()> {
    // The evaluator expects attributes as JSON, as in a state file.
    let mut states = Vec::with_capacity(resources.len());
    for resource in resources.iter() {
        let value = resource.terraform.value.clone().without_marks_deep();
        states.push(to_json(&value, &value.ty()).map_err(Error::new)?);
    }

    let objects = resources.iter().zip(&states).map(|(resource, attributes)| StoredObject {
        address: resource.address.clone(),
        is_data: false,
        provider: None,
        attributes,
        sensitive_attributes: &[],
    });

    let values = variables
        .as_object()
        .into_iter()
        .flatten()
        .filter(|(_, value)| !value.is_null())
        .map(|(name, value)| (name.clone(), Assignment::Json(value.clone())))
        .collect();
    let assignments = Assignments { values, ..Assignments::default() };
    let mut evaluation =
        Evaluation::new(configuration, &options.pulumi_folder, None, assignments, &Vec::from_iter(objects));

    for resource in resources {
        resource.arguments = evaluation.resources.remove(&resource.address).unwrap_or_else(Term::unknown);
    }
    Ok(())
}

async fn convert_resource(
    package: &Package,
    tracer: Tracer<'_>,
    address: &Address,
    terraform: TerraformObject,
    config: &Value,
) -> Result<Resource> {
    let missing = || Error::new(format!("the package {} excludes its type", package.name()));
    let token = package.names().token(ComponentKind::Resource, &address.type_name).cloned().ok_or_else(missing)?;
    let destination = address.pulumi_name();
    let converter = package.converter.resource(&token, &destination)?.ok_or_else(missing)?;

    let lifecycle = tracer.configuration.resource_body(address).map(Lifecycle::from_resource).unwrap_or_default();
    let ignore_changes = lifecycle.ignore_changes.iter().map(|path| converter.names().to_pulumi(path)).collect();

    // Take the inputs from the configuration, since the state lacks the placeholders that make them valid.
    let settable = converter.settable(config);
    let configured = inputs::configured_inputs(tracer, address, converter.names(), &settable);
    Ok(Resource {
        address: address.clone(),
        pulumi: converter.to_pulumi(&terraform, Some(configured)).await?,
        destination,
        token,
        converter,
        provider: 0,
        arguments: Term::unknown(),
        has_clean_plan: false,
        is_confirmed: false,
        sensitive_attributes: Vec::new(),
        comments: Vec::new(),
        terraform,
        lifecycle,
        ignore_changes,
        dependencies: Vec::new(),
        references: BTreeMap::new(),
        unset: Vec::new(),
        is_moved: false,
        is_selected: true,
    })
}
