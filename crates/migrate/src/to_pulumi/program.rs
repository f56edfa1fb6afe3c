//! Builds the program for the resources that are not in the stack yet.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use denobridge_core::well_known::PROVIDER_TOKEN_PREFIX;
use denobridge_pulumi::property_value::{PropertyMap, PropertyValue};

use super::config_inputs::{DeclaredKeys, KeyDeclarer};
use super::declarations::{BuiltDeclarations, ProgramBuilder};
use super::depends_on::DependencyReducer;
use super::existing_program::ExistingProgram;
use super::expressions::{ConfigKeys, DeclarationContext, ExpressionBuilder, VariableModes, instance_keys};
use super::frozen_uses::{FrozenUses, FrozenVariables};
use super::identifiers;
use super::plan::{MigrationPlan, encrypt_outputs_of_secret_inputs};
use super::references::ReferenceResolver;
use super::released_keys::{self, KeyLayout};
use super::variables::ConfigVariable;
use crate::address::Address;
use crate::program::{Import, Language, Program};
use crate::report::MigrationReport;
use crate::terraform::evaluation::Evaluation;
use crate::terraform::origins::Tracer;

/// The Terraform configuration that a program is generated from.
#[derive(Clone, Copy)]
pub(super) struct ProgramSource<'a> {
    pub tracer: Tracer<'a>,
    /// The address of every instance, including those that stay in Terraform.
    pub addresses: &'a [Address],
    pub evaluation: &'a Evaluation,
    /// The evaluation from which an earlier version would have chosen the keys of the existing program.
    pub released_evaluation: Option<&'a Evaluation>,
    /// The folder of the root module.
    pub root: &'a std::path::Path,
    /// The folder of the Pulumi project.
    pub project: &'a std::path::Path,
    /// Whether the new program replaces a draft from an earlier attempt.
    pub replaces_draft: bool,
}

/// A program, and the configuration that it needs.
pub(super) struct GeneratedProgram {
    pub program: Program,
    pub variables: Vec<ConfigVariable>,
    pub frozen_outputs: Vec<String>,
    pub replaces_draft: bool,
}

/// The result of one pass over the plan.
struct Pass {
    imports: Vec<Import>,
    built: BuiltDeclarations,
    keys: ConfigKeys,
    frozen: FrozenVariables,
    /// The inputs of each resource, and the resources that those refer to.
    resources: Vec<(PropertyMap, BTreeMap<String, BTreeSet<usize>>)>,
    outputs: Vec<PropertyValue>,
    called: HashSet<Address>,
}

impl Pass {
    fn learn_modes(&self, mut modes: VariableModes, language: &Language) -> VariableModes {
        for key in &self.keys.entries {
            let Some(name) = &key.source else { continue };

            // If the program cannot stop when a key changes, no key may stand for a variable that also has frozen uses.
            if !language.can_stop() && self.frozen.contains_key(name) {
                modes.frozen.insert(name.clone());
            }
            // A variable's key would repeat the parts that have keys of their own.
            if !key.is_read_whole && self.keys.has_part_of(name) {
                modes.frozen.insert(name.clone());
            }
            if key.variable.is_credential {
                modes.secret.insert(name.clone());
            }
        }
        modes
    }
}

/// Generates the program, and records each resource's references and secrets in `plan`.
///
/// Each unknown input becomes an output that depends on the variable that supplies its value.
pub(super) fn generate(
    plan: &mut MigrationPlan,
    source: ProgramSource<'_>,
    language: &Language,
    report: &mut MigrationReport,
) -> GeneratedProgram {
    let replaces_draft = source.replaces_draft;
    let existing = if replaces_draft { ExistingProgram::default() } else { ExistingProgram::read(source.project) };

    let (pass, modes) = run_passes(plan, source, language, &existing, KeyLayout::Sources);
    if !modes.frozen.is_empty() {
        let names = Vec::from_iter(modes.frozen).join(", ");
        let advice = if language.can_stop() { "" } else { "\nWith Python or TypeScript, a variable can have one." };
        report.notes.push(format!("These variables have no key that changes all of their uses: {names}.{advice}"));
    }

    let Pass { imports, mut built, keys, frozen, resources, outputs, called } = pass;
    let declarer = KeyDeclarer { language, variables: &source.evaluation.variables, secrets: &plan.secrets };
    let DeclaredKeys { inputs, guards, mut variables } = declarer.declare(keys, &frozen, &mut built.report);
    add_released_keys(&mut variables, plan, source, language, &existing);
    report.add_findings(built.report);

    // Drop the data sources that the program never calls, so that their providers are not added to the stack.
    plan.data_sources.retain(|address, _| called.contains(address));
    for (resource, (inputs, references)) in plan.resources.iter_mut().zip(resources) {
        resource.pulumi.inputs = inputs;
        resource.references = references;
        encrypt_outputs_of_secret_inputs(&mut resource.pulumi);
    }
    for (index, inputs) in built.provider_inputs {
        plan.providers[index].settings.values = inputs;
    }
    for (output, value) in plan.outputs.iter_mut().zip(outputs) {
        output.value = value;
    }

    // Declare the explicit providers first. The sort is stable, so the rest stay in dependency order.
    let mut declarations = built.declarations;
    declarations.sort_by_key(|declaration| !declaration.token.starts_with(PROVIDER_TOKEN_PREFIX));

    let program = Program { imports, inputs, guards, declarations, outputs: built.outputs };
    let variables = [built.settings, variables].concat();
    GeneratedProgram { program, variables, frozen_outputs: built.frozen_outputs, replaces_draft }
}

/// Adds the keys that the existing program reads, if an earlier version has generated it.
fn add_released_keys(
    current: &mut Vec<ConfigVariable>,
    plan: &MigrationPlan,
    source: ProgramSource<'_>,
    language: &Language,
    existing: &ExistingProgram,
) {
    let Some(evaluation) = source.released_evaluation.filter(|_| existing.keys().next().is_some()) else { return };
    let variables = &source.evaluation.variables;
    let source = ProgramSource { evaluation, ..source };

    let (pass, _) = run_passes(plan, source, language, existing, KeyLayout::Arguments);
    let declarer = KeyDeclarer { language, variables, secrets: &plan.secrets };
    let mut by_argument = declarer.declare(pass.keys, &pass.frozen, &mut MigrationReport::default()).variables;
    by_argument.retain(|variable| existing.reads_key(&variable.key));
    released_keys::merge(current, by_argument);

    let pass = run_pass(plan, source, language, existing, &VariableModes::default(), KeyLayout::Parts);
    released_keys::merge(current, released_keys::find(pass.keys, variables, &plan.secrets, existing));
}

/// Repeats the pass until all uses agree, since any use can show that a variable is secret or must be frozen.
fn run_passes(
    plan: &MigrationPlan,
    source: ProgramSource<'_>,
    language: &Language,
    existing: &ExistingProgram,
    layout: KeyLayout,
) -> (Pass, VariableModes) {
    let mut modes = VariableModes::default();

    loop {
        let pass = run_pass(plan, source, language, existing, &modes, layout);
        let learned = pass.learn_modes(modes.clone(), language);
        if learned == modes {
            return (pass, modes);
        }
        modes = learned;
    }
}

fn run_pass(
    plan: &MigrationPlan,
    source: ProgramSource<'_>,
    language: &Language,
    existing: &ExistingProgram,
    modes: &VariableModes,
    layout: KeyLayout,
) -> Pass {
    // Reserve the identifiers of imports and existing declarations first, so that new resources do not collide.
    let mut identifiers = identifiers::reserved_identifiers();
    let mut imports = Vec::new();
    for package in &plan.packages.all {
        let identifier = identifiers.allocate(&language.to_identifier(package.name()));
        imports.push(Import { package: package.name().to_owned(), identifier });
    }
    for identifier in existing.identifiers() {
        identifiers.reserve(identifier);
    }

    let variables = &source.evaluation.variables;
    let mut configuration = ConfigKeys::new(variables, |word, variable| {
        // YAML refers to a list or object by its key, which therefore shares a namespace with the resources.
        let is_referenced = *language == Language::Yaml && (variable.value.is_array() || variable.value.is_object());
        let is_taken = is_referenced && identifiers.is_taken(word);
        if is_referenced {
            identifiers.reserve(word);
        }
        let names_resource = *language == Language::Yaml && existing.identifiers().any(|name| name == word);
        is_taken || (names_resource && !existing.reads_key(word)) || existing.reads_key(&format!("{word}-value"))
    });
    if *language == Language::Yaml {
        // The runtime skips a declaration whose identifier is also a key of the stack.
        for key in configuration.reserved.values().map(String::as_str).chain(existing.keys()) {
            identifiers.reserve(key);
        }
    }
    if layout == KeyLayout::Parts {
        configuration.names = released_keys::reserved_names(variables);
    }

    let names =
        identifiers::resource_identifiers(&plan.resources, source.addresses, (language, existing), &mut identifiers);
    let expressions = ExpressionBuilder {
        language,
        secrets: plan.secrets.clone(),
        layout,
        modes,
        source,
        resources: &plan.resources,
        data_sources: &plan.data_sources,
        names: &names,
        instance_keys: source.addresses.iter().flat_map(instance_keys).collect(),
        references: ReferenceResolver::new(&plan.resources),
        identifiers,
        configuration,
        calls: Vec::new(),
        secret_results: HashSet::new(),
        owner: DeclarationContext::default(),
    };
    let mut builder = ProgramBuilder {
        expressions,
        packages: &plan.packages.all,
        providers: &plan.providers,
        existing,
        dependencies: DependencyReducer::new(&plan.resources),
        built: BuiltDeclarations::default(),
    };

    let mut resources = Vec::new();
    for (index, resource) in plan.resources.iter().enumerate() {
        let mut inputs = resource.pulumi.inputs.clone();
        let references = builder.add_resource(index, &mut inputs);
        resources.push((inputs, references));
    }
    let outputs = plan.outputs.iter().map(|output| builder.add_output(output)).collect();

    // The program declares each instance separately, so it no longer follows the inputs of `count` and `for_each`.
    let ProgramBuilder { expressions, mut built, .. } = builder;
    for (place, repetition) in &source.evaluation.repetitions {
        built.add_frozen(place.clone(), &repetition.inputs);
    }

    let mut frozen = std::mem::take(&mut built.frozen);
    add_other_stages(plan, source.evaluation, &mut frozen);

    let keys = expressions.configuration;
    let frozen = frozen.resolve(source);
    let called = expressions.calls.into_iter().map(|call| call.address).collect();
    Pass { imports, built, keys, frozen, resources, outputs, called }
}

/// Adds the frozen arguments of the resources that move in another run, since all stages share their keys.
fn add_other_stages(plan: &MigrationPlan, evaluation: &Evaluation, frozen: &mut FrozenUses) {
    let declared: HashSet<_> = plan.new_resources().map(|resource| &resource.address).collect();

    for (address, arguments) in &evaluation.resources {
        if declared.contains(address) || address.type_name == "terraform_data" {
            continue;
        }

        for (name, argument) in arguments.entries().unwrap_or_default() {
            frozen.add(&format!("{}.{name}", address.block_address()), &argument.frozen_inputs());
        }
    }
}
