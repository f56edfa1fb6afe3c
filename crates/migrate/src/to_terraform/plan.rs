//! Converts the selected Pulumi resources, and compares them with the destination.

use std::collections::{HashMap, HashSet};

use denobridge_core::cty::{Path, PathStep, Type, Value};
use denobridge_core::mask::Secrets;
use denobridge_core::schema::Block;
use denobridge_hosts::pulumi_state::{Deployment, ResourceEntry};
use denobridge_pulumi::conversion::{PulumiObject, ResourceConverter, TerraformObject};
use denobridge_pulumi::property_value::{PropertyValue, json};
use denobridge_sdk_gen::{FieldSource, ObjectNames, PropertyPath};
use serde_json::Value as Json;

use super::destination::Destination;
use super::providers::{ConversionContext, ProviderConverter};
use crate::address::Address;
use crate::console::Console;
use crate::names::NameMap;
use crate::partial::Exclusions;
use crate::portability::{any_nested, describe_unreachable_path};
use crate::report::{MigrationReport, ReportRow};
use crate::terraform::configuration::Configuration;
use crate::terraform::lifecycle::Lifecycle;
use crate::terraform::sensitivity::sensitive_paths;
use crate::terraform::state::State;
use crate::{Error, Host, Options, Result};

/// The resource options that change an operation, and that Terraform has no counterpart for.
const LOST_OPTIONS: [&str; 5] =
    ["replaceOnChanges", "replaceWith", "replacementTrigger", "deletedWith", "resourceHooks"];

/// The resources to move.
pub(super) struct MigrationPlan<'d> {
    pub providers: ProviderConverter,
    /// The resources in the stack's order, in which dependencies come first.
    pub resources: Vec<Resource<'d>>,
}

pub(super) struct Resource<'d> {
    pub entry: &'d ResourceEntry,
    pub address: Address,
    pub converter: ResourceConverter,
    pub provider: usize,
    pub object: TerraformObject,
    pub attributes: Json,
    pub config: Value,
    pub sensitive: Vec<Path>,
    pub ignore_changes: Vec<Path>,
    /// Ascending indexes of earlier resources.
    pub dependencies: Vec<usize>,
    /// The destination's configuration has a block for the resource.
    pub is_declared: bool,
    pub is_moved: bool,
    /// Whether `retainOnDelete` is converted to `destroy = false`.
    pub retains: bool,
}

impl Resource<'_> {
    /// Returns `true` if the resource needs `prevent_destroy`. This includes `retainOnDelete` if the tool cannot forget
    /// a resource instead of deleting it.
    pub(super) fn prevents_destroy(&self) -> bool {
        self.entry.protect || (self.entry.retain_on_delete && !self.retains)
    }
}

impl<'d> MigrationPlan<'d> {
    pub(super) async fn new(
        host: &dyn Host,
        options: &Options,
        deployment: &'d Deployment,
        configuration: &Configuration,
        state: &State,
        report: &mut MigrationReport,
        console: &mut Console,
    ) -> Result<Self> {
        // Components, providers and entries that await deletion do not become Terraform resources.
        let is_selected = target_filter(deployment, &options.targets)?;
        let entries: Vec<_> = deployment
            .resources
            .iter()
            .filter(|entry| entry.custom && entry.provided_package().is_none() && !entry.delete)
            .filter(|entry| is_selected(entry))
            .collect();

        let providers: HashMap<_, _> =
            deployment.resources.iter().map(|entry| (entry.provider_reference(), entry)).collect();
        let mut unfinished = unfinished_resources(deployment);
        let names = NameMap::read(options.names.as_deref())?;
        let mut destination = Destination::new(state, deployment, configuration, names)?;
        let context = (host, options, configuration);

        let mut plan = Self { providers: ProviderConverter::new(state), resources: Vec::new() };
        for (done, entry) in entries.iter().enumerate() {
            console.report_progress(done, entries.len());
            if entry.external {
                report.skipped.push(format!("{}: Pulumi only reads this resource", display_name(entry)));
                continue;
            }

            let converted = if let Some((_, reason)) = unfinished.remove(entry.urn.as_str()) {
                Err(reason)
            } else if let Some(provider) = providers.get(&entry.provider) {
                plan.convert_resource(entry, provider, context, &mut destination, console).await
            } else {
                Err(Error::new("it is built into Pulumi, so no Terraform provider can manage it"))
            };

            match converted {
                Ok(Some(resource)) => plan.resources.push(resource),
                Ok(None) => {
                    report.skipped.push(format!("{}: an action has no state under Terraform", display_name(entry)));
                }
                Err(reason) => report.add_blocked(display_name(entry), reason),
            }
        }

        // Report the unfinished resources that the loop did not visit, such as those whose creation is still pending.
        let mut remaining: Vec<_> = unfinished.into_values().filter(|(entry, _)| is_selected(entry)).collect();
        remaining.sort_by_key(|(entry, _)| &entry.urn);
        for (entry, reason) in remaining {
            report.add_blocked(display_name(entry), reason);
        }

        if entries.is_empty() && report.blocked.is_empty() {
            return Err(Error::new("the stack has no resources").hint("check which stack is selected, or pass --stack"));
        }

        let addresses = plan.resources.iter().map(|resource| &resource.address);
        report.warnings.extend(destination.names.unused_entry_notes(addresses));
        Ok(plan)
    }

    /// Removes the resources that stay behind, and resolves the dependencies of the others.
    pub(super) fn finish(&mut self, exclusions: &Exclusions, deployment: &Deployment, report: &mut MigrationReport) {
        self.resources.retain(|resource| {
            if let Err(reason) = exclusions.ensure_included(|address| address == resource.address.to_string()) {
                report.add_blocked(display_name(resource.entry), reason);
                return false;
            }
            true
        });

        self.resolve_dependencies(deployment, report);
    }

    /// Adds the rows of the report, and warnings about the behavior that changes.
    pub(super) fn add_to_report(
        &mut self,
        can_retain: bool,
        options: &Options,
        configuration: &Configuration,
        report: &mut MigrationReport,
    ) {
        for resource in &mut self.resources {
            resource.retains = can_retain && resource.entry.retain_on_delete;
            add_to_report(resource, options, configuration, report);
        }
    }

    /// Converts a Pulumi resource to a Terraform instance. Returns `None` for an action.
    async fn convert_resource(
        &mut self,
        entry: &'d ResourceEntry,
        provider: &ResourceEntry,
        context: ConversionContext<'_>,
        destination: &mut Destination<'_>,
        console: &mut Console,
    ) -> Result<Option<Resource<'d>>> {
        let provider = self.providers.get_or_convert(provider, context, console).await?;
        let package = &self.providers.packages[self.providers.all[provider].package];
        let Some(converter) = package.converter.resource(&entry.token, entry.name())? else { return Ok(None) };

        let inputs = json::decode(&entry.inputs).map_err(Error::new)?;
        let outputs = json::decode(&entry.outputs).map_err(Error::new)?;
        let stored = PulumiObject { id: entry.id.clone(), inputs, outputs };
        let ignored: Vec<PropertyPath> = entry.ignore_changes.iter().filter_map(|path| path.parse().ok()).collect();
        let (mut object, mut config) = converter.to_terraform(&stored, &ignored).await?;

        // Ignored inputs take their stored values, but only those that the program sets belong in the configuration.
        if !ignored.is_empty() {
            for field in converter.names().fields().filter(|field| !field.required) {
                let is_attribute = !matches!(field.source, FieldSource::Block(_));
                if is_attribute && stored.inputs.get(&*field.pulumi).is_none_or(PropertyValue::is_null) {
                    config = config.with_attribute(field.terraform.clone(), Value::null(field.ty.clone()));
                }
            }
        }

        object.tainted |= entry.taint;
        let block = converter.block()?;
        collect_secrets(&mut console.secrets, block, &object.value, &config);

        let address = destination.assign_address(entry, converter.type_name())?;
        let attributes = converter.encode(&object.value)?;
        // An earlier run may already have written this object to the Terraform state.
        let is_moved = destination.contains_object(&address, &attributes, &converter, &object).await?;

        let (_, _, configuration) = context;
        Ok(Some(Resource {
            sensitive: sensitive_paths(block, &object.value, &config),
            ignore_changes: ignored.iter().flat_map(|path| ignored_paths(converter.names(), path)).collect(),
            dependencies: Vec::new(),
            is_declared: configuration.declares(&address),
            entry,
            address,
            converter,
            provider,
            object,
            attributes,
            config,
            is_moved,
            retains: false,
        }))
    }

    /// Resolves dependencies, including those through a parent, a provider or a component.
    fn resolve_dependencies(&mut self, deployment: &Deployment, report: &mut MigrationReport) {
        let positions: HashMap<_, _> =
            self.resources.iter().enumerate().map(|(index, resource)| (resource.entry.urn.as_str(), index)).collect();
        let by_urn: HashMap<_, _> = deployment.resources.iter().map(|entry| (entry.urn.as_str(), entry)).collect();
        let parent_of = |entry: &ResourceEntry| by_urn.get(entry.parent.as_str()).copied();

        // Maps each URN to the moving resources that a dependency on that URN translates to.
        let mut stands_for = HashMap::<&str, Vec<usize>>::new();
        // The dependencies of each component, which apply to everything inside it.
        let mut inherited = HashMap::<&str, Vec<usize>>::new();
        let mut managed = HashSet::new();

        for entry in deployment.resources.iter().filter(|entry| !entry.delete) {
            let custom_parent = parent_of(entry).filter(|parent| parent.custom).map(|parent| parent.urn.as_str());
            let urns =
                || entry.dependencies.iter().map(String::as_str).chain(custom_parent).chain([entry.provider_urn()]);

            let mut dependencies: Vec<_> = urns().filter_map(|urn| stands_for.get(urn)).flatten().copied().collect();
            if let Some(from_parent) = inherited.get(entry.parent.as_str()) {
                dependencies.extend(from_parent);
            }
            dependencies.sort_unstable();
            dependencies.dedup();
            if !entry.custom {
                inherited.insert(&entry.urn, dependencies.clone());
            }

            let is_moving = positions.contains_key(entry.urn.as_str());
            let is_managed = entry.custom && !entry.external && entry.provided_package().is_none();
            if is_managed {
                for urn in urns().filter(|urn| managed.contains(urn) && positions.contains_key(urn) != is_moving) {
                    let dependent = display_name(entry);
                    let dependency = display_name(by_urn[urn]);
                    report.warn(format!("{dependent} depends on {dependency}, but only one of them moves"));
                }
                managed.insert(entry.urn.as_str());
            }

            // Depending on an entry that does not move means depending on that entry's own dependencies.
            let Some(&index) = positions.get(entry.urn.as_str()) else {
                stands_for.insert(&entry.urn, dependencies);
                continue;
            };
            self.resources[index].dependencies = dependencies;
            stands_for.insert(&entry.urn, vec![index]);

            // Depending on a component (other than the root stack) means depending on every resource inside it. The
            // `take` guards against a cycle of parents.
            let ancestors = std::iter::successors(parent_of(entry), |ancestor| parent_of(ancestor));
            for ancestor in ancestors.take(by_urn.len()) {
                if !ancestor.custom && !ancestor.parent.is_empty() {
                    stands_for.entry(&ancestor.urn).or_default().push(index);
                }
            }
        }
    }
}

/// Adds the secrets of a resource to `secrets`.
fn collect_secrets(secrets: &mut Secrets, block: &Block, state: &Value, config: &Value) {
    let mut declared = Secrets::of(block, config);
    declared.add(block, &state.clone().without_marks_deep());

    // Pulumi makes a whole output secret if it contains a secret input. The rest of such an output is not a secret.
    for output in state.children() {
        let contains_declared = any_nested(output, &|part| part.as_str().is_some_and(|text| declared.contains(text)));
        if !contains_declared {
            secrets.add_marked(output);
        }
    }

    secrets.extend(&declared);
}

fn display_name(entry: &ResourceEntry) -> String {
    format!("{} {}", entry.token, entry.name())
}

/// Returns a filter for `--target`. Each target is a URN or a name, and selects that resource and its descendants.
fn target_filter<'d>(
    deployment: &'d Deployment,
    targets: &'d [String],
) -> Result<impl Fn(&ResourceEntry) -> bool + 'd> {
    let matches = |entry: &ResourceEntry, target: &String| *target == entry.urn || target == entry.name();
    for target in targets {
        if !deployment.resources.iter().any(|entry| matches(entry, target)) {
            return Err(Error::new(format!("--target {target} matches no resource")).hint("specify a name or a URN"));
        }
    }

    // Parents precede their children in the state, so one pass selects all descendants.
    let mut selected = HashSet::new();
    for entry in &deployment.resources {
        if selected.contains(entry.parent.as_str()) || targets.iter().any(|target| matches(entry, target)) {
            selected.insert(entry.urn.as_str());
        }
    }

    Ok(move |entry: &ResourceEntry| targets.is_empty() || selected.contains(entry.urn.as_str()))
}

/// Returns the resources whose last operation did not finish, with the reasons why they cannot move.
fn unfinished_resources(deployment: &Deployment) -> HashMap<&str, (&ResourceEntry, Error)> {
    let mut unfinished = HashMap::new();
    for entry in &deployment.resources {
        if entry.delete || entry.pending_replacement {
            let reason = Error::new("its replacement is unfinished").hint("run `pulumi up` first");
            unfinished.insert(entry.urn.as_str(), (entry, reason));
        }
    }

    for operation in &deployment.pending_operations {
        let entry = &operation.resource;
        let reason =
            Error::new(format!("it has a pending operation ({})", operation.action)).hint("run `pulumi refresh` first");
        unfinished.insert(entry.urn.as_str(), (entry, reason));
    }

    unfinished
}

/// Converts a Pulumi path to paths for `ignore_changes`. Terraform has no wildcards and cannot index sets, so the path
/// is truncated before such a step.
fn ignored_paths(names: &ObjectNames, path: &PropertyPath) -> Vec<Path> {
    if path.first_property() == Some("*") {
        return names
            .fields()
            .filter(|field| field.is_input())
            .map(|field| Path::root().attribute(&*field.terraform))
            .collect();
    }

    let mut path = path.clone();
    while !path.is_root() {
        match names.to_terraform(&path) {
            Ok(translated) if !crosses_set(&names.object_type(), &translated) => return vec![translated],
            _ => path.pop(),
        };
    }
    Vec::new()
}

fn crosses_set(mut ty: &Type, path: &Path) -> bool {
    for step in path.steps() {
        let nested = match (ty, step) {
            (Type::Set(_), _) => return true,
            (Type::Object(object), PathStep::Attribute(name) | PathStep::Key(name)) => object.attributes.get(name),
            _ => ty.element(),
        };
        ty = nested.unwrap_or(&Type::Dynamic);
    }
    false
}

fn add_to_report(
    resource: &Resource<'_>,
    options: &Options,
    configuration: &Configuration,
    report: &mut MigrationReport,
) {
    let Resource { entry, address, object, converter, .. } = resource;
    let title = display_name(entry);
    let ignores_changes = !resource.ignore_changes.is_empty();

    let notes = [
        (object.tainted, "tainted"),
        (resource.prevents_destroy(), "prevent_destroy"),
        (ignores_changes, "ignore_changes"),
        (resource.retains, "destroy = false"),
    ];
    report.rows.push(ReportRow::new(resource.is_moved, &title, address, notes));

    // An existing block is not generated again, so the user must add any lifecycle settings that it lacks.
    if let Some(declared) = configuration.resource_body(address).map(Lifecycle::from_resource) {
        let settings = [
            ("prevent_destroy", resource.prevents_destroy() && !declared.prevent_destroy),
            ("ignore_changes", ignores_changes && !declared.ignores_all && declared.ignore_changes.is_empty()),
            ("destroy = false", resource.retains && !declared.retains),
        ];
        for (setting, is_missing) in settings {
            if is_missing {
                report.warn(format!("the configuration does not set `{setting}` on {}", address.block_address()));
            }
        }
    }

    if entry.retain_on_delete && !resource.retains {
        report
            .warn(format!("`retainOnDelete` of {title} becomes `prevent_destroy`; use a `removed` block to forget it"));
    }

    let is_set = |json: &Json| !json.is_null() && json.as_object().is_none_or(|fields| !fields.is_empty());
    let has_option = |option: &str| entry.other.get(option).is_some_and(is_set);
    for option in LOST_OPTIONS.into_iter().filter(|option| !resource.is_moved && has_option(option)) {
        report.add_loss(format!("`{option}`"), &title);
    }
    if has_option("customTimeouts") {
        report.warn(format!("`customTimeouts` of {title} is not carried over"));
    }

    if entry.other.contains_key("initErrors") && !object.tainted {
        report.warn(format!("the last operation on {title} failed, so the plan may show changes"));
    }

    // Warn about secrets that lose their protection, and about paths that break in the Terraform folder.
    let encryptor = if options.flavor == crate::Flavor::OpenTofu { "OpenTofu or the backend" } else { "the backend" };
    for field in converter.names().fields() {
        let name = &*field.terraform;
        let Some(value) = object.value.attribute(name) else { continue };

        if !value.marks_deep().is_empty() && !value.is_null() {
            report.warn(format!(
                "Pulumi secrets will be written to the Terraform state, which holds them in plaintext unless \
                 {encryptor} encrypts it"
            ));
            if !resource.sensitive.iter().any(|path| path.first_attribute() == Some(name)) {
                report.warn(format!("`{name}` of {address} is secret under Pulumi, but Terraform will display it"));
            }
        }

        if let Some(config) = resource.config.attribute(name)
            && let Some(problem) =
                describe_unreachable_path(name, config, &options.pulumi_folder, &options.terraform_folder)
        {
            report.warn(format!("`{name}` of {title} {problem}"));
        }
    }
}
