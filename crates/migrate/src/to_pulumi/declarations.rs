//! Declares the resources, function calls, providers and outputs of a program.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use denobridge_core::well_known::PROVIDER_TOKEN_PREFIX;
use denobridge_pulumi::property_value::{PropertyMap, PropertyValue};

use super::config_inputs::description_lines;
use super::depends_on::{DependencyReducer, call_dependencies, declared_dependencies, is_hidden_dependency};
use super::existing_program::ExistingProgram;
use super::expressions::{DeclarationContext, ExpressionBuilder, FunctionCall, instance_keys};
use super::frozen_uses::FrozenUses;
use super::outputs::RootOutput;
use super::packages::Package;
use super::plan::Provider;
use super::variables::{ConfigVariable, field_shape};
use crate::address::{Address, ModulePath};
use crate::program::{Declaration, Language, ROOT_SECTION, StackOutput, is_identifier};
use crate::report::MigrationReport;
use crate::terraform::evaluation::{Inputs, Term};

pub(super) struct ProgramBuilder<'p> {
    pub expressions: ExpressionBuilder<'p>,
    pub packages: &'p [Package],
    pub providers: &'p [Provider],
    pub existing: &'p ExistingProgram,
    pub dependencies: DependencyReducer<'p>,
    pub built: BuiltDeclarations,
}

#[derive(Default)]
pub(super) struct BuiltDeclarations {
    pub declarations: Vec<Declaration>,
    pub outputs: Vec<StackOutput>,
    /// The keys of the default providers.
    pub settings: Vec<ConfigVariable>,
    /// The inputs of each explicit provider, with placeholders for its keys.
    pub provider_inputs: HashMap<usize, PropertyMap>,
    pub frozen: FrozenUses,
    /// The outputs that no longer follow a resource, each with the blocks that it was computed from.
    pub frozen_outputs: Vec<String>,
    pub report: MigrationReport,
    /// The providers in use. A default provider has no identifier.
    provider_identifiers: HashMap<usize, Option<String>>,
    /// The `count` and `for_each` arguments that have a comment.
    commented: HashSet<String>,
}

impl BuiltDeclarations {
    pub(super) fn add_frozen(&mut self, place: String, inputs: &Inputs) {
        self.frozen.add(&place, inputs);
        self.report.add_frozen(place, &inputs.names);
    }
}

impl ProgramBuilder<'_> {
    /// Declares a resource after the function calls that it needs. Returns the resources that each input refers to.
    pub(super) fn add_resource(&mut self, index: usize, inputs: &mut PropertyMap) -> BTreeMap<String, BTreeSet<usize>> {
        let ExpressionBuilder { resources, names, source, .. } = self.expressions;
        let resource = &resources[index];
        if resource.is_moved {
            self.expressions.add_secret_outputs(index, inputs);

            // The resource needs no new declaration, but the reducer expects an entry for every index.
            self.dependencies.all.push(resource.dependencies.iter().copied().collect());
            return BTreeMap::new();
        }

        let address = &resource.address;
        let known_calls = self.expressions.calls.len();
        self.expressions.owner = DeclarationContext {
            identifier: names[index].clone(),
            title: address.to_string(),
            block: address.block_address(),
            instance_keys: instance_keys(address),
            resource: Some(index),
            is_confirmed: resource.has_clean_plan,
            ignored: resource
                .ignore_changes
                .iter()
                .filter_map(|path| path.first_property())
                .map(str::to_owned)
                .collect(),
            ..DeclarationContext::default()
        };
        let arguments = source.evaluation.resources.get(address).unwrap_or(&resource.arguments);
        let properties = self.expressions.convert_properties(resource.converter.names(), arguments, inputs, None);
        let context = std::mem::take(&mut self.expressions.owner);
        self.expressions.add_secret_outputs(index, inputs);

        // Declare the function calls that converting the properties has added.
        let section = address.module.to_state_string().unwrap_or_else(|| ROOT_SECTION.to_owned());
        for call in known_calls..self.expressions.calls.len() {
            self.add_call(call, index, &section);
        }

        // Terraform's state also records indirect dependencies, so reduce them to those that `dependsOn` must list.
        let block = format!("{}.{}", address.type_name, address.resource.name);
        let declared_targets = declared_dependencies(&address.module, &block, source.tracer.configuration);
        let depends_on = self.dependencies.add(index, &context, &declared_targets);

        let mut comments = resource.comments.clone();
        comments.extend(self.describe_repetitions(address));

        // Unknown arguments mean that there is no block, and so no expressions to lose.
        if !resource.arguments.is_unknown() {
            comments.extend(describe_losses(&self.expressions, &context, &mut self.built));
        }

        let provider = self.provider_identifier(resource.provider);
        self.built.declarations.push(Declaration {
            section,
            comments,
            identifier: context.identifier,
            name: resource.name().to_owned(),
            package: self.providers[resource.provider].package,
            token: resource.token.to_string(),
            is_call: false,
            has_no_parameters: false,
            properties,
            provider,
            depends_on: depends_on.into_iter().map(|index| names[index].clone()).collect(),
            flags: resource.boolean_options(),
            ignore_changes: resource.ignore_changes.clone(),
        });
        context.referenced
    }

    /// Returns a comment for each frozen `count` and `for_each` around an instance, unless an earlier instance has it.
    fn describe_repetitions(&mut self, address: &Address) -> Vec<String> {
        let ModulePath(calls) = address.module.without_keys();
        let modules = (1..=calls.len()).filter_map(|depth| ModulePath(calls[..depth].to_vec()).to_state_string());

        let mut comments = Vec::new();
        for block in modules.chain([address.block_address()]) {
            for argument in ["count", "for_each"] {
                let place = format!("{block}.{argument}");
                let Some(repetition) = self.expressions.source.evaluation.repetitions.get(&place) else { continue };
                if !self.built.commented.insert(place.clone()) {
                    continue;
                }

                let name = if block == address.block_address() { argument } else { &place };
                comments.push(self.expressions.describe_origin(name, repetition.origin.as_ref(), false));
            }
        }
        comments
    }

    /// Declares a stack output after the function calls that it needs. Returns its value for the state.
    pub(super) fn add_output(&mut self, output: &RootOutput) -> PropertyValue {
        let ExpressionBuilder { resources, language, .. } = self.expressions;
        let block = format!("output.{}", output.name);

        let known_calls = self.expressions.calls.len();
        self.expressions.owner = DeclarationContext {
            identifier: format!("{} output", output.name),
            title: block.clone(),
            block,
            resource: Some(resources.len()),
            is_confirmed: output.is_confirmed,
            is_sensitive_output: output.value.is_secret(),
            ..DeclarationContext::default()
        };
        let mut stored = output.value.clone();
        let value = self.expressions.convert_output(output, &mut stored);
        let context = std::mem::take(&mut self.expressions.owner);

        for call in known_calls..self.expressions.calls.len() {
            self.add_call(call, resources.len(), ROOT_SECTION);
        }
        if stored.is_secret() && !output.value.is_secret() {
            let warning =
                "these outputs become secret, because they use an encrypted value or contain the text of a secret";
            self.built.report.warn_for_resource(&output.name, warning.to_owned());
        }

        let mut comments = description_lines(output.description.as_deref(), &self.expressions.secrets.parts);
        comments.extend(describe_losses(&self.expressions, &context, &mut self.built));
        if !context.copied_blocks.is_empty() {
            let blocks = Vec::from_iter(context.copied_blocks).join(", ");
            comments.push(format!("This output is frozen: it keeps its old value after a change to {blocks}."));
            self.built.frozen_outputs.push(format!("{} ({blocks})", context.block));
        }

        let wanted =
            if is_identifier(&output.name) { output.name.clone() } else { language.to_identifier(&output.name) };
        let identifier = self.expressions.identifiers.allocate(&wanted);
        self.built.outputs.push(StackOutput { name: output.name.clone(), identifier, comments, value });
        stored
    }

    /// Declares the function call for a data source. Terraform's state has no dependencies for data sources, so they
    /// are selected from the resources that precede the `reader` of the result.
    fn add_call(&mut self, position: usize, reader: usize, section: &str) {
        let ExpressionBuilder { resources, names, source, data_sources, language, .. } = self.expressions;
        let data = &data_sources[&self.expressions.calls[position].address];
        let provider = self.provider_identifier(data.provider);

        let FunctionCall { address, properties, context } = &self.expressions.calls[position];
        let targets = call_dependencies(address, context, source);
        let mut depends_on: BTreeSet<_> =
            (0..reader).filter(|other| is_hidden_dependency(&resources[*other], context, &targets)).collect();

        // A YAML preview calls a function as soon as its arguments are known, even if their resources do not exist yet.
        if *language == Language::Yaml {
            depends_on.extend(context.referenced.values().flatten());
        }

        let comments = describe_losses(&self.expressions, context, &mut self.built);
        self.built.declarations.push(Declaration {
            section: section.to_owned(),
            comments,
            identifier: context.identifier.clone(),
            package: self.providers[data.provider].package,
            token: data.names.token.to_string(),
            is_call: true,
            has_no_parameters: !data.names.fields.fields().any(|field| field.is_input()),
            properties: properties.clone(),
            provider,
            depends_on: depends_on.into_iter().map(|index| names[index].clone()).collect(),
            ..Declaration::default()
        });
    }

    fn provider_identifier(&mut self, index: usize) -> Option<String> {
        if let Some(identifier) = self.built.provider_identifiers.get(&index) {
            return identifier.clone();
        }

        let identifier = if let Some(name) = self.providers[index].block.pulumi_name() {
            Some(self.add_explicit_provider(index, name))
        } else {
            self.add_default_settings(index);
            None
        };
        self.built.provider_identifiers.insert(index, identifier.clone());
        self.freeze_settings(index);
        identifier
    }

    /// Records that a provider's settings are copies, which do not follow the variables and blocks that they came from.
    fn freeze_settings(&mut self, index: usize) {
        let block = &self.providers[index].block;
        let arguments = self.expressions.source.evaluation.providers.get(block).and_then(Term::entries);

        for (name, argument) in arguments.unwrap_or_default() {
            let inputs = argument.inputs();
            if !inputs.names.is_empty() {
                self.built.add_frozen(format!("provider.{}.{name}", block.display_name()), &inputs);
            }
        }
    }

    fn add_default_settings(&mut self, index: usize) {
        let provider = &self.providers[index];
        let package = &self.packages[provider.package];

        for (name, value) in &provider.settings.values {
            let Some(field) = package.names().provider.by_pulumi(name) else { continue };
            let key = format!("{}:{}", package.name(), field.pulumi);

            let mut variable =
                ConfigVariable::new(key, value, field_shape(field), "a setting of the default provider".to_owned());
            variable.is_provider_setting = true;
            if let Some(sources) = provider.settings.external.get(name).filter(|_| variable.value.is_some()) {
                variable.is_secret = true;
                variable.sources.clone_from(sources);
            }
            variable.encrypt_if_copy(&self.expressions.secrets);
            self.built.settings.push(variable);
        }
    }

    fn add_explicit_provider(&mut self, index: usize, name: String) -> String {
        let Provider { package, settings, block, .. } = &self.providers[index];
        let fields = &self.packages[*package].names().provider;
        let token = format!("{PROVIDER_TOKEN_PREFIX}{}", self.packages[*package].name());

        // Reuse a provider that the program already declares, whether by its token or by the `Provider` class.
        let expressions = &mut self.expressions;
        let existing = self.existing.identifier(&token, &name).or(self.existing.identifier("Provider", &name));
        let identifier = match existing {
            Some(identifier) => identifier.clone(),
            None => expressions.identifiers.allocate(&expressions.language.to_identifier(&name)),
        };

        let title = format!("the provider {name}");
        expressions.owner = DeclarationContext {
            identifier: identifier.clone(),
            title,
            settings: expressions.source.evaluation.providers.get(block).cloned(),
            ..DeclarationContext::default()
        };

        // Settings with expressions may differ between workspaces, so read them from the stack's configuration.
        let mut inputs = settings.values.clone();
        let properties = expressions.convert_properties(fields, &Term::unknown(), &mut inputs, Some(settings));
        self.built.provider_inputs.insert(index, inputs);

        if existing.is_none() {
            self.built.declarations.push(Declaration {
                section: ROOT_SECTION.to_owned(),
                identifier: identifier.clone(),
                name,
                package: *package,
                token,
                properties,
                ..Declaration::default()
            });
        }
        identifier
    }
}

/// Reports the frozen and exposed arguments of a block, and returns the comments for its declaration.
fn describe_losses(
    expressions: &ExpressionBuilder<'_>,
    context: &DeclarationContext,
    built: &mut BuiltDeclarations,
) -> Vec<String> {
    let block = &context.block;
    built.report.shared_constants.extend(context.exposed.iter().map(|name| format!("{block}.{name}")));

    let mut comments = Vec::new();
    for (name, argument) in &context.frozen {
        let part = if argument.reads_file { "the file path in " } else { "" };
        built.add_frozen(format!("{part}{block}.{name}"), &argument.inputs);
        comments.extend(expressions.describe_frozen(argument));
    }
    comments
}
