//! Converts the selected Terraform instances, and compares them with the destination.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use denobridge_core::cty::Path;
use denobridge_core::mask::is_long;
use denobridge_hosts::pulumi_state::{Deployment, ResourceEntry, urn_name};
use denobridge_pulumi::conversion::{PulumiObject, ResourceConverter, TerraformObject};
use denobridge_pulumi::property_value::{PropertyMap, PropertyValue};
use denobridge_pulumi::state::StateMetadata;
use denobridge_pulumi::translate::inputs::{Origin, root};
use denobridge_sdk_gen::{ComponentKind, PropertyPath};
use serde_json::Value as Json;

use super::arguments::ArgumentResolver;
use super::confirmation::confirm_arguments;
use super::data_sources::DataSource;
use super::dependencies::{self, InstanceNode};
use super::destination::Destination;
use super::inputs;
use super::outputs::{RootOutput, confirm_outputs, read_outputs};
use super::packages::PackageCache;
use super::settings::{ProviderSettings, SettingsEvaluator, external_settings};
use super::source::SourceWorkspace;
use crate::address::Address;
use crate::console::Console;
use crate::portability::{describe_inexact_number, describe_unreachable_path};
use crate::report::{MigrationReport, ReportRow};
use crate::secret_copies::{SecretCopies, WholeSecrets};
use crate::terraform::evaluation::{RootVariable, Term};
use crate::terraform::lifecycle::Lifecycle;
use crate::terraform::origins::Tracer;
use crate::terraform::sensitivity;
use crate::terraform::state::{self, Instance, ProviderAddress, TAINTED, instance_metadata, instance_provider};
use crate::{Error, Result};

/// The resources to move.
#[derive(Default)]
pub(super) struct MigrationPlan {
    pub packages: PackageCache,
    pub providers: Vec<Provider>,
    /// The resources, in dependency order.
    pub resources: Vec<Resource>,
    /// The data sources. Once the program is generated, only the ones that it calls remain.
    pub data_sources: HashMap<Address, DataSource>,
    pub outputs: Vec<RootOutput>,
    /// The secrets whose copies are encrypted. A value that only contains such a copy adds none of its other text.
    pub secrets: SecretCopies,
}

pub(super) struct Provider {
    pub package: usize,
    pub block: ProviderAddress,
    pub settings: ProviderSettings,
}

pub(super) struct Resource {
    pub address: Address,
    /// The Pulumi name, or a URN from the name map.
    pub destination: String,
    pub token: Arc<str>,
    pub converter: ResourceConverter,
    pub provider: usize,
    /// The evaluated block, which is unknown if there is none.
    pub arguments: Term,
    /// Whether Terraform plans no change with the variables that the migration has read.
    pub has_clean_plan: bool,
    /// Whether Terraform plans no change, and ignores none.
    pub is_confirmed: bool,
    /// The paths that the Terraform state marks.
    pub sensitive_attributes: Vec<Json>,
    pub comments: Vec<String>,
    pub terraform: TerraformObject,
    pub pulumi: PulumiObject,
    pub lifecycle: Lifecycle,
    pub ignore_changes: Vec<PropertyPath>,
    /// Ascending indexes of earlier resources.
    pub dependencies: Vec<usize>,
    /// The resources that each input of the generated code refers to.
    pub references: BTreeMap<String, BTreeSet<usize>>,
    /// The inputs whose arguments Terraform has evaluated to null.
    pub unset: Vec<String>,
    pub is_moved: bool,
    /// Whether this run selected the resource. `false` for a dependency that an earlier stage has moved.
    pub is_selected: bool,
}

impl Resource {
    pub(super) fn name(&self) -> &str {
        urn_name(&self.destination)
    }

    /// Returns the resource options with a boolean value.
    pub(super) fn boolean_options(&self) -> Vec<(&'static str, bool)> {
        let Lifecycle { prevent_destroy, create_before_destroy, retains, .. } = self.lifecycle;

        let mut options = Vec::new();
        if prevent_destroy {
            options.push(("protect", true));
        }
        if retains {
            options.push(("retainOnDelete", true));
        }
        // Pulumi cannot revert a delete-first replacement of an object that it retains.
        if create_before_destroy || retains {
            options.push(("deleteBeforeReplace", false));
        }
        options
    }

    /// Returns the inputs that the block sets, and the resolver with its findings.
    pub(super) fn configured_inputs(
        &self,
        tracer: Tracer<'_>,
        secrets: SecretCopies,
    ) -> (PropertyMap, ArgumentResolver) {
        let names = self.converter.names();
        let mut settable = self.converter.settable(&self.terraform.value);
        settable.retain(|name, _| !self.unset.contains(name));
        let stored = inputs::configured_inputs(tracer, &self.address, names, &settable);

        let mut resolver = ArgumentResolver { secrets, is_confirmed: self.is_confirmed, ..ArgumentResolver::default() };
        let inputs = resolver.resolve_object(&self.arguments, &stored, names);
        (inputs, resolver)
    }

    /// Derives the Pulumi state, in which copies of `secrets` are encrypted too.
    async fn convert(
        &mut self,
        source: &SourceWorkspace<'_>,
        secrets: &SecretCopies,
        report: &mut MigrationReport,
        console: &mut Console,
    ) -> Result<()> {
        let body = source.configuration.resource_body(&self.address);
        let configured = if body.is_some() {
            let (inputs, _) = self.configured_inputs(source.tracer(), secrets.clone());
            Some(inputs)
        } else {
            None
        };

        let Self { address, converter, terraform, pulumi, lifecycle, comments, .. } = self;
        let names = converter.names();

        // An attribute that repeats a plaintext input is as readable as that input.
        let is_input = |text: &str| configured.iter().flatten().any(|(_, input)| has_plaintext(input, text));
        let is_copy = |text: &str| secrets.parts.contains(text) && (secrets.is_whole_in(text) || !is_input(text));
        terraform.value = sensitivity::mark_secret_copies(&terraform.value, is_copy);

        let (converted, rejected) = converter.to_pulumi_with_rejected(terraform, configured).await?;
        *pulumi = converted;
        encrypt_outputs_of_secret_inputs(pulumi);

        let (config, _) = root(&pulumi.inputs, names, Origin::Program);
        console.secrets.add_marked(&config);

        // Warn about everything that the conversion could not preserve.
        let block = address.block_address();
        if body.is_none() {
            report
                .warn_for_resource(&block, "inputs are inferred from the state, because there is no block".to_owned());
        }

        for (path, reason) in rejected {
            // A write-only input has no stored value. If the provider rejects it, its argument was null.
            let field = path.first_property().and_then(|name| names.by_pulumi(name));
            if field.is_some_and(|field| field.write_only) {
                continue;
            }

            let reason = console.secrets.mask(&reason);
            report.warn(format!(
                "`{path}` of {address} is omitted, because the provider rejects its stored value: {reason}"
            ));
        }

        if body.is_some_and(|body| body.get("provisioner").is_some()) {
            comments.push("Terraform ran a provisioner for this resource. This program does not.".to_owned());
        }
        for setting in &lifecycle.assumed {
            report.warn_for_resource(&block, format!("an expression in `lifecycle` is carried over as `{setting}`"));
        }

        let source_dir = &source.options.terraform_folder;
        let destination_dir = &source.options.pulumi_folder;
        for field in names.fields().filter(|field| pulumi.inputs.contains_key(&*field.pulumi)) {
            let Some(value) = terraform.value.attribute(&field.terraform) else { continue };
            let problem = describe_inexact_number(value)
                .or_else(|| describe_unreachable_path(&field.terraform, value, source_dir, destination_dir));
            if let Some(problem) = problem {
                report.warn(format!("`{}` of {block} {problem}", field.terraform));
            }
        }
        Ok(())
    }

    /// Stores Terraform's sensitive paths if the secret inputs do not imply them, so that migrating back can restore
    /// them.
    pub(super) fn store_sensitive_paths(&mut self) -> Result<()> {
        let (config, _) = root(&self.pulumi.inputs, self.converter.names(), Origin::Program);
        let implied = sensitivity::sensitive_paths(self.converter.block()?, &self.terraform.value, &config);

        self.pulumi.inputs.extend(sensitivity::encode_sensitive_paths(&self.sensitive_attributes, &implied));
        Ok(())
    }

    /// Finds the entry for this resource in `entries`. Returns an error if several entries match.
    pub(super) fn find_entry<'e>(&self, entries: &EntriesByName<'e>) -> Result<Option<&'e ResourceEntry>> {
        let Some(candidates) = entries.get(&(&*self.token, self.name())) else { return Ok(None) };

        // A plain name matches an entry under any parent, while a URN must match exactly.
        let mut matches =
            candidates.iter().filter(|entry| self.destination == self.name() || self.destination == entry.urn);

        let Some(&first) = matches.next() else { return Ok(None) };
        if let Some(second) = matches.next() {
            return Err(Error::new(format!("its name matches both {} and {}", first.urn, second.urn))
                .hint("specify its URN in the name map"));
        }
        Ok(Some(first))
    }
}

/// Entries by type and name. Resources with different parents can share both.
pub(super) type EntriesByName<'e> = HashMap<(&'e str, &'e str), Vec<&'e ResourceEntry>>;

pub(super) fn index_by_name<'e>(entries: impl IntoIterator<Item = &'e ResourceEntry>) -> EntriesByName<'e> {
    let mut index = EntriesByName::new();
    for entry in entries {
        index.entry((&entry.token, entry.name())).or_default().push(entry);
    }
    index
}

impl MigrationPlan {
    pub(super) async fn new(
        source: &SourceWorkspace<'_>,
        existing: Option<&Deployment>,
        report: &mut MigrationReport,
        console: &mut Console,
    ) -> Result<Self> {
        let selected = source.selected_instances()?;
        report.warnings.extend(source.names.unused_entry_notes(selected.iter().map(|(address, ..)| address)));

        let mut destination = Destination::new(existing)?;
        let mut plan = Self::default();
        let mut decoded = Vec::new();
        for (address, resource, instance) in &selected {
            match plan.decode_instance(source, address, resource, instance, report, console).await {
                Ok(resource) => decoded.push((resource, *instance)),
                Err(reason) => report.add_blocked(address, reason),
            }
        }

        // Register the values of secret variables. Short ones would match unrelated text by chance.
        let mut whole = WholeSecrets::default();
        for secret in
            source.evaluation.variables.values().flat_map(RootVariable::secrets).filter(|secret| is_long(secret))
        {
            console.secrets.add_text(secret);
            whole.add_text(secret);
        }

        // An output moves once all of its resources have.
        let addresses: HashSet<_> = decoded.iter().map(|(resource, _)| &resource.address).collect();
        let has_moved = |address: &Address| destination.has_name(urn_name(&source.destination_name(address)));
        plan.outputs = read_outputs(source, existing, report);
        plan.retain_outputs(|address| addresses.contains(address) || has_moved(address), report);
        confirm_outputs(&mut plan.outputs, source).await;

        let arguments = decoded.iter().map(|(resource, _)| &resource.arguments);
        let terms = arguments.chain(plan.outputs.iter().map(|output| &output.term)).cloned().collect();
        plan.add_data_sources(terms, source, report, console).await;
        plan.evaluate_settings(source, report, console).await;
        if source.options.write {
            super::null_arguments::mark_unset(&mut decoded, source, report, console).await;
        }

        // Register the secrets in the inputs, and confirm the uncertain arguments that do not explain their values.
        let mut unconfirmed = Vec::new();
        for (resource, _) in &mut decoded {
            let (inputs, resolver) = resource.configured_inputs(source.tracer(), SecretCopies::default());
            let (config, _) = root(&inputs, resource.converter.names(), Origin::Program);
            console.secrets.add_marked(&config);
            whole.add_marked(&config);
            if let Ok(block) = resource.converter.block() {
                whole.add(block, &resource.terraform.value);
            }

            if resolver.has_doubts || resolver.has_assumptions || plan.reads_unconfirmed_data(&resource.arguments) {
                unconfirmed.push((resource, resolver.has_doubts));
            }
        }
        confirm_arguments(unconfirmed, source, report, console).await;

        let dependencies: HashSet<_> = selected.iter().flat_map(|(.., instance)| &instance.dependencies).collect();
        let exported: HashSet<_> = plan.outputs.iter().flat_map(|output| output.term.inputs().resources()).collect();
        let selected: HashSet<_> = selected.iter().map(|(address, ..)| address).collect();
        let unselected = source.instances.iter().filter(|(address, ..)| !selected.contains(address));
        for (address, resource, instance) in unselected {
            // Any resource can hold a copy of another's secret, so all secrets must be known before the conversion.
            let stored = sensitivity::mark_without_schema(instance);
            console.secrets.add_marked(&stored);
            whole.add_marked(&stored);

            // Include the dependencies that an earlier run has moved, so that the new code can refer to them. They are
            // not part of this migration, so their problems are not reported.
            let is_dependency = dependencies.contains(&address.block_address()) || exported.contains(address);
            if is_dependency && has_moved(address) {
                let ignored = &mut MigrationReport::default();
                if let Ok(moved) = plan.decode_instance(source, address, resource, instance, ignored, console).await {
                    decoded.push((Resource { is_selected: false, ..moved }, *instance));
                }
            }
        }

        let data_sources = source.state.resources.iter().filter(|resource| !resource.is_managed());
        for instance in data_sources.flat_map(|resource| &resource.instances) {
            let stored = sensitivity::mark_without_schema(instance);
            console.secrets.add_marked(&stored);
            whole.add_marked(&stored);
        }

        for provider in &plan.providers {
            let names = &plan.packages.all[provider.package].names().provider;
            let (config, _) = root(&provider.settings.values, names, Origin::Program);
            whole.add_marked(&config);
        }

        // Now that all secrets are known, convert each resource and check it against the destination stack.
        plan.secrets = SecretCopies::new(&console.secrets, whole);
        let total = decoded.len();
        let mut recorded = Vec::new();
        for (done, (mut resource, instance)) in decoded.into_iter().enumerate() {
            console.report_progress(done, total);

            let address = resource.address.clone();
            let mut ignored = MigrationReport::default();
            let report = if resource.is_selected { &mut *report } else { &mut ignored };
            let converted = resource.convert(source, &plan.secrets, report, console).await;

            let package = &plan.packages.all[plan.providers[resource.provider].package];
            match converted.and_then(|()| destination.claim(resource, package.names())) {
                Ok(resource) => {
                    plan.resources.push(resource);
                    recorded.push(instance.dependencies.as_slice());
                }
                Err(reason) => report.add_blocked(address, reason),
            }
        }

        plan.sort_resources(source, &recorded, report);
        let converted: HashSet<_> = plan.resources.iter().map(|resource| resource.address.clone()).collect();
        plan.retain_outputs(|address| converted.contains(address), report);

        report.rows = plan.selected_resources().map(report_row).collect();
        Ok(plan)
    }

    pub(super) fn selected_resources(&self) -> impl Iterator<Item = &Resource> {
        self.resources.iter().filter(|resource| resource.is_selected)
    }

    pub(super) fn new_resources(&self) -> impl Iterator<Item = &Resource> {
        self.resources.iter().filter(|resource| !resource.is_moved)
    }

    /// Drops the outputs that read a resource which the program does not have.
    fn retain_outputs(&mut self, is_available: impl Fn(&Address) -> bool, report: &mut MigrationReport) {
        for output in self.outputs.extract_if(.., |output| !output.term.inputs().resources().iter().all(&is_available))
        {
            report.add_dropped("outputs that read resources which stay in Terraform", output.name);
        }
    }

    async fn evaluate_settings(
        &mut self,
        source: &SourceWorkspace<'_>,
        report: &mut MigrationReport,
        console: &mut Console,
    ) {
        let mut blocks = Vec::new();
        for provider in &self.providers {
            let package = &self.packages.all[provider.package];
            blocks.push((&provider.block, &*package.names().provider));
        }

        let SourceWorkspace { workspace, variables, options, .. } = source;
        let evaluator = SettingsEvaluator { workspace, tracer: source.tracer(), variables };
        let evaluated = evaluator.evaluate_settings(&blocks, report, console).await;

        // Register the secrets for redaction, and warn about settings that may behave differently under Pulumi.
        for ((block, names), settings) in blocks.iter().zip(&evaluated) {
            let (config, _) = root(&settings.values, names, Origin::Program);
            console.secrets.add_marked(&config);

            for (name, value) in config.as_entries().into_iter().flatten() {
                if let Some(problem) = describe_unreachable_path(name, value, workspace.dir, &options.pulumi_folder) {
                    report.warn(format!("`{name}` of the provider {} {problem}", block.display_name()));
                }
            }
        }

        for (provider, mut settings) in self.providers.iter_mut().zip(evaluated) {
            let names = &self.packages.all[provider.package].names().provider;
            settings.external = external_settings(&provider.block, names, &source.evaluation);
            // A literal from a private file needs a key too.
            settings.computed.extend(settings.external.keys().cloned());
            provider.settings = settings;
        }
    }

    /// Decodes a Terraform instance into a resource whose Pulumi state is still empty.
    async fn decode_instance(
        &mut self,
        source: &SourceWorkspace<'_>,
        address: &Address,
        resource: &state::Resource,
        instance: &Instance,
        report: &mut MigrationReport,
        console: &mut Console,
    ) -> Result<Resource> {
        if source.deposed.contains(address) {
            return Err(Error::new("it has a deposed object from an unfinished replacement").hint("run `apply` first"));
        }
        let Some(attributes) = &instance.attributes else {
            let error = Error::new("its state has the format of Terraform 0.11");
            return Err(error.hint("run `apply -refresh-only` first"));
        };

        let block =
            instance_provider(resource, instance).ok_or_else(|| Error::new("its provider has an invalid address"))?;
        let provider = self.provider_index(source, block, report, console).await?;
        let package = &self.packages.all[self.providers[provider].package];

        let missing = || {
            Error::new(format!("the package {} has no such resource type", package.name()))
                .hint("check the provider version and the package's --include and --exclude options")
        };
        let token = package.names().token(ComponentKind::Resource, &address.type_name).cloned().ok_or_else(missing)?;

        // Reject a resource that failed an earlier rehearsal. `destination` is either a full URN or only a name.
        let destination = source.destination_name(address);
        let urn_suffix = format!("{token}::{destination}");
        source.exclusions.ensure_included(|urn| urn == destination || urn.ends_with(&urn_suffix))?;

        let converter = package.converter.resource(&token, urn_name(&destination))?.ok_or_else(missing)?;
        let (value, schema_version) = converter.decode(instance.schema_version, attributes).await?;
        let value = sensitivity::mark_paths(value, &instance.sensitive_attributes);
        console.secrets.add(converter.block()?, &value);

        let terraform = TerraformObject {
            value,
            kept: StateMetadata { schema_version, ..instance_metadata(instance)? },
            tainted: instance.status.as_deref() == Some(TAINTED),
        };

        let body = source.configuration.resource_body(address);
        let mut lifecycle = body.map(Lifecycle::from_resource).unwrap_or_default();
        lifecycle.create_before_destroy |= source.created_first.contains(&address.block_address());
        // OpenTofu records `destroy = false`, so that it also applies after the block is removed.
        lifecycle.retains |= instance.other.get("skip_destroy").is_some_and(|flag| *flag == true);

        // Expand `ignore_changes = all` to every input, and translate the paths to Pulumi's names.
        let names = converter.names();
        let mut ignored = Vec::new();
        if lifecycle.ignores_all {
            let inputs = names.fields().filter(|field| field.is_input());
            ignored.extend(inputs.map(|field| Path::root().attribute(Arc::clone(&field.terraform))));
        }
        ignored.extend_from_slice(&lifecycle.ignore_changes);
        let ignore_changes = ignored.iter().map(|path| names.to_pulumi(path)).filter(|path| !path.is_root()).collect();

        Ok(Resource {
            arguments: source.evaluation.resources.get(address).cloned().unwrap_or_else(Term::unknown),
            has_clean_plan: false,
            is_confirmed: false,
            sensitive_attributes: instance.sensitive_attributes.clone(),
            comments: Vec::new(),
            address: address.clone(),
            destination,
            token,
            converter,
            provider,
            terraform,
            pulumi: PulumiObject::default(),
            lifecycle,
            ignore_changes,
            dependencies: Vec::new(),
            references: BTreeMap::new(),
            unset: Vec::new(),
            is_moved: false,
            is_selected: true,
        })
    }

    /// Returns the index of the provider for `block`, adding the provider on first use.
    pub(super) async fn provider_index(
        &mut self,
        source: &SourceWorkspace<'_>,
        block: ProviderAddress,
        report: &mut MigrationReport,
        console: &mut Console,
    ) -> Result<usize> {
        if let Some(index) = self.providers.iter().position(|provider| provider.block == block) {
            return Ok(index);
        }

        let package = self.packages.get_or_load(&block.source, source, report, console).await?;
        self.providers.push(Provider { package, block, settings: ProviderSettings::default() });
        Ok(self.providers.len() - 1)
    }

    /// Resolves the dependencies, and sorts the resources in dependency order.
    fn sort_resources(&mut self, source: &SourceWorkspace<'_>, recorded: &[&[String]], report: &mut MigrationReport) {
        let nodes: Vec<_> = self
            .resources
            .iter()
            .zip(recorded)
            .map(|(resource, recorded)| InstanceNode {
                address: &resource.address,
                state: &resource.terraform.value,
                recorded,
            })
            .collect();

        let blocks = source.addresses.iter().map(Address::block_address).collect();
        let edges = dependencies::resolve(&nodes, &blocks, &mut report.warnings);

        let sorted_edges =
            crate::toposort::sort_in_groups(&mut self.resources, &edges, |resource| &resource.address.module);
        for (resource, dependencies) in self.resources.iter_mut().zip(sorted_edges) {
            resource.dependencies = dependencies;
        }
    }
}

/// Marks the output of each secret input as secret, as the engine does after an update. Searching for copies of secrets
/// would miss short ones.
pub(super) fn encrypt_outputs_of_secret_inputs(object: &mut PulumiObject) {
    for (name, output) in &mut object.outputs {
        if !output.contains_secret() && object.inputs.get(name).is_some_and(|input| input.contains_secret()) {
            *output = output.clone().into_secret();
        }
    }
}

fn has_plaintext(value: &PropertyValue, text: &str) -> bool {
    match value {
        PropertyValue::String(own) => own == text,
        PropertyValue::Array(items) => items.iter().any(|item| has_plaintext(item, text)),
        PropertyValue::Object(entries) => entries.values().any(|entry| has_plaintext(entry, text)),
        _ => false,
    }
}

fn report_row(resource: &Resource) -> ReportRow {
    let options = [
        (resource.terraform.tainted, "tainted"),
        (resource.lifecycle.prevent_destroy, "protect"),
        (!resource.ignore_changes.is_empty(), "ignoreChanges"),
        (resource.lifecycle.retains, "retainOnDelete"),
        (resource.lifecycle.create_before_destroy || resource.lifecycle.retains, "deleteBeforeReplace: false"),
    ];
    ReportRow::new(resource.is_moved, &resource.address, format!("{} {}", resource.token, resource.name()), options)
}
