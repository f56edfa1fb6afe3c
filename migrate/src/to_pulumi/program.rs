//! Builds the program for the resources that are not in the stack yet.

use std::collections::{BTreeSet, HashSet};

use denobridge_core::well_known::PROVIDER_TOKEN_PREFIX;
use denobridge_pulumi::property_value::PropertyMap;

use super::existing_program::ExistingProgram;
use super::expressions::{DeclarationContext, ExpressionBuilder};
use super::identifiers;
use super::packages::Package;
use super::plan::{MigrationPlan, Resource};
use super::references::ReferenceResolver;
use super::variables::{ConfigVariable, field_shape};
use crate::address::{Address, ModulePath, Target};
use crate::console::Console;
use crate::program::{Declaration, Import, Language, Program, ROOT_SECTION};
use crate::report::MigrationReport;
use crate::terraform::configuration::Configuration;
use crate::terraform::origins::Tracer;
use crate::terraform::syntax::{iter_blocks, strip_interpolation};

/// The Terraform configuration that a program is generated from.
#[derive(Clone, Copy)]
pub(super) struct ProgramSource<'a> {
    pub tracer: Tracer<'a>,
    /// Every instance, including those that stay.
    pub addresses: &'a [Address],
    /// The folder of the Pulumi project.
    pub project: &'a std::path::Path,
}

/// A program, and the configuration that it needs.
pub(super) struct GeneratedProgram {
    pub program: Program,
    pub variables: Vec<ConfigVariable>,
}

/// Records the references of each resource in the plan. Each unknown input becomes an output that depends on the variable
/// which supplies its value.
pub(super) fn generate(
    plan: &mut MigrationPlan,
    source: ProgramSource<'_>,
    language: &Language,
    report: &mut MigrationReport,
    console: &Console,
) -> GeneratedProgram {
    let (existing, mut identifiers) = (ExistingProgram::read(source.project), identifiers::reserved_identifiers());
    let import = |package: &Package| {
        let identifier = identifiers.allocate(&language.to_identifier(package.name()));
        Import { package: package.name().to_owned(), identifier }
    };
    let mut program = Program { imports: plan.packages.all.iter().map(import).collect(), ..Program::default() };
    existing.identifiers().for_each(|identifier| identifiers.reserve(identifier));
    let names =
        identifiers::resource_identifiers(&plan.resources, source.addresses, (language, &existing), &mut identifiers);
    let mut inputs: Vec<PropertyMap> =
        plan.resources.iter_mut().map(|it| std::mem::take(&mut it.pulumi.inputs)).collect();

    let MigrationPlan { packages, providers, resources } = &mut *plan;
    let mut writer = ExpressionBuilder {
        language,
        secrets: console.secrets.long(),
        tracer: source.tracer,
        resources,
        names: &names,
        references: ReferenceResolver::new(resources),
        identifiers,
        configuration: Default::default(),
        owner: DeclarationContext::default(),
    };
    let mut provider_names = vec![None; providers.len()];
    for (index, provider) in providers.iter_mut().enumerate() {
        if resources.iter().all(|resource| resource.is_moved || resource.provider != index) {
            continue;
        }
        let package = &packages.all[provider.package];
        let (fields, settings) = (&package.converter.package().package.names.provider, &mut provider.settings);
        let Some(name) = provider.block.pulumi_name() else {
            for (field, value) in
                settings.values.iter().filter_map(|(name, value)| Some((fields.by_pulumi(name)?, value)))
            {
                let key = format!("{}:{}", package.name(), field.pulumi);
                let mut variable =
                    ConfigVariable::new(key, value, field_shape(field), "a setting of the default provider".to_owned());
                variable.is_provider_setting = true;
                variable.is_secret |= variable.value.as_ref().is_some_and(|text| writer.secrets.contains(text));
                writer.configuration.variables.push(variable);
            }
            continue;
        };
        let token = format!("{PROVIDER_TOKEN_PREFIX}{}", package.name());
        let known = existing.identifier(&token, &name).or(existing.identifier("Provider", &name)).cloned();
        let identifier = known.clone().unwrap_or_else(|| writer.identifiers.allocate(&language.to_identifier(&name)));
        writer.owner = DeclarationContext {
            identifier: identifier.clone(),
            title: format!("the provider {name}"),
            ..DeclarationContext::default()
        };
        let properties =
            writer.convert_properties(fields, &mut settings.values, |name| settings.computed.contains(name));
        provider_names[index] = Some(identifier.clone());
        let (section, package) = (ROOT_SECTION.to_owned(), provider.package);
        let declaration =
            Declaration { section, identifier, name, package, token, properties, ..Declaration::default() };
        program.declarations.extend(known.is_none().then_some(declaration));
    }

    let (mut ancestry, mut references) = (DependencyReducer::new(resources), Vec::new());
    for (index, (resource, inputs)) in resources.iter().zip(&mut inputs).enumerate() {
        let (identifier, title) = (names[index].clone(), resource.address.to_string());
        writer.owner = DeclarationContext {
            identifier: identifier.clone(),
            title,
            resource: Some(index),
            ..DeclarationContext::default()
        };
        if resource.is_moved {
            ancestry.all.push(resource.dependencies.iter().copied().collect());
            continue;
        }
        let properties = writer.convert_properties(resource.converter.names(), inputs, |_| false);
        let listed =
            ancestry.add(index, &writer.owner, &declared_dependencies(&resource.address, source.tracer.configuration));
        for field in writer.owner.frozen.iter().filter_map(|name| resource.converter.names().by_pulumi(name)) {
            let warning = "these arguments are computed from other resources, but the program has their current values";
            report.warn_for_resource(
                format!("{}.{}", resource.address.block_address(), field.terraform),
                warning.to_owned(),
            );
        }
        program.declarations.push(Declaration {
            section: resource.address.module.to_state_string().unwrap_or_else(|| ROOT_SECTION.to_owned()),
            identifier,
            name: resource.name().to_owned(),
            package: providers[resource.provider].package,
            token: resource.token.to_string(),
            properties,
            provider: provider_names[resource.provider].clone(),
            depends_on: listed.into_iter().map(|index| names[index].clone()).collect(),
            flags: resource.boolean_options(),
            ignore_changes: resource.ignore_changes.clone(),
        });
        references.push((index, std::mem::take(&mut writer.owner.referenced)));
    }
    let configuration = writer.configuration;
    resources.iter_mut().zip(inputs).for_each(|(resource, inputs)| resource.pulumi.inputs = inputs);
    references.into_iter().for_each(|(index, referenced)| resources[index].references = referenced);
    GeneratedProgram {
        program: Program { inputs: configuration.inputs, ..program },
        variables: configuration.variables,
    }
}

/// The `depends_on` entries of a resource and of the module calls around it.
fn declared_dependencies(address: &Address, configuration: &Configuration) -> Vec<Target> {
    let steps = &address.module.0;
    let calls = steps.iter().enumerate().filter_map(|(depth, call)| {
        let module = ModulePath(steps[..depth].to_vec());
        Some((&configuration.block(&module, &format!("module.{}", call.name))?.body, module))
    });
    let own = configuration.resource_body(address).map(|body| (body, address.module.clone()));
    let targets = calls.chain(own).flat_map(|(body, module)| {
        let entries = iter_blocks(&body["depends_on"]).filter_map(|entry| entry.as_str());
        entries.filter_map(move |entry| Target::parse(&format!("{module}{}", strip_interpolation(entry))))
    });
    targets.collect()
}

/// Chooses the dependencies that each resource lists.
///
/// Terraform records a dependency on every instance of a block, including indirect ones. A reference to one instance stands
/// for the block, unless the resource depends on the others in a way that the program does not show.
struct DependencyReducer<'p> {
    resources: &'p [Resource],
    /// The first index of each resource's block.
    blocks: Vec<usize>,
    /// The direct and indirect dependencies of each resource so far.
    all: Vec<HashSet<usize>>,
}

impl<'p> DependencyReducer<'p> {
    fn new(resources: &'p [Resource]) -> Self {
        let mut first = std::collections::HashMap::new();
        let block = |(index, it): (usize, &Resource)| *first.entry(it.address.block_address()).or_insert(index);
        Self { resources, blocks: resources.iter().enumerate().map(block).collect(), all: Vec::new() }
    }

    /// Adds the next resource, and returns the dependencies that its references do not imply.
    fn add(&mut self, index: usize, owner: &DeclarationContext, written: &[Target]) -> BTreeSet<usize> {
        let mut implied: HashSet<_> = owner.referenced.values().flatten().copied().collect();
        implied.extend(owner.referenced.values().flatten().flat_map(|it| &self.all[*it]));
        let mut covered: HashSet<_> = implied.iter().map(|it| self.blocks[*it]).collect();
        let mut listed = BTreeSet::new();
        for &other in self.resources[index].dependencies.iter().rev() {
            let is_written = || written.iter().any(|target| target.matches(&self.resources[other].address));
            let is_needed = !covered.contains(&self.blocks[other]) || owner.hidden.contains(&other) || is_written();
            if is_needed && implied.insert(other) {
                listed.insert(other);
                implied.extend(&self.all[other]);
                covered.extend(self.all[other].iter().map(|it| self.blocks[*it]));
            }
        }
        self.all.push(implied);
        listed
    }
}
