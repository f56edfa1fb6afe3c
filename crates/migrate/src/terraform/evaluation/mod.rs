//! Evaluates the arguments of each instance, with the stored values of resources and data sources.
//!
//! Modules, local values, loops and conditions are resolved. Variables, references, files and templates stay symbolic,
//! so that a program can keep reading them. Every other expression only records the inputs that it depends on.

mod code;
mod documents;
mod exposure;
mod expressions;
mod files;
mod functions;
mod git;
mod inputs;
mod names;
mod repository;
#[cfg(test)]
mod repository_tests;
mod root_variables;
mod source_path;
mod term;
#[cfg(test)]
mod tests;
mod types;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::Path;
use std::sync::Arc;

use serde_json::Value as Json;

use self::code::CodeFile;
pub(crate) use self::exposure::{Exposure, KeyAccess, MapKeys};
pub(crate) use self::inputs::{Inputs, Use};
use self::names::{Scope, keyed_by_element};
pub(crate) use self::repository::Repository;
pub(crate) use self::root_variables::{Assignment, Assignments, RootVariable, read_assignments};
pub(crate) use self::source_path::SourcePath;
pub(crate) use self::term::{Form, Read, SourceKind, Term};
use super::configuration::{Block, Configuration};
use super::location::{Definition, Origin};
use super::state::ProviderAddress;
use super::syntax::expression_source;
use crate::address::{Address, AddressStep, InstanceKey, ModulePath};

const META_ARGUMENTS: [&str; 7] =
    ["connection", "count", "depends_on", "for_each", "lifecycle", "provider", "provisioner"];

/// An instance in the state.
#[derive(Clone)]
pub(crate) struct StoredObject<'a> {
    pub address: Address,
    pub is_data: bool,
    pub provider: Option<ProviderAddress>,
    pub attributes: &'a Json,
    pub sensitive_attributes: &'a [Json],
}

impl StoredObject<'_> {
    fn kind(&self) -> SourceKind {
        let address = self.address.clone();
        if self.is_data { SourceKind::Data(address) } else { SourceKind::Resource(address) }
    }

    fn block_name(&self) -> String {
        let prefix = if self.is_data { "data." } else { "" };
        format!("{prefix}{}.{}", self.address.type_name, self.address.resource.name)
    }
}

/// The result of evaluating a configuration, including the arguments of each stored instance that it declares.
#[derive(Default)]
pub(crate) struct Evaluation {
    pub variables: BTreeMap<String, RootVariable>,
    pub resources: HashMap<Address, Term>,
    pub data: HashMap<Address, Term>,
    /// The stored attributes of each resource and data source.
    pub stored: HashMap<SourceKind, Json>,
    /// The arguments of each `provider` block that an instance uses.
    pub providers: HashMap<ProviderAddress, Term>,
    /// The outputs of the root module.
    pub outputs: BTreeMap<String, Term>,
    /// The readable descriptions of those outputs.
    pub output_descriptions: BTreeMap<String, String>,
    /// The local values that a [`SourcePath`] can start from.
    locals: HashMap<String, Json>,
    /// The path of each private file from the root module, by the name of each input that comes from it.
    pub private_files: BTreeMap<Arc<str>, Arc<str>>,
    /// The inputs that decide the names of resources.
    pub naming_inputs: BTreeSet<Arc<str>>,
    /// Each `count` and `for_each` that has inputs, by `BLOCK.count` or `BLOCK.for_each`.
    pub repetitions: BTreeMap<String, Repetition>,
    /// The `resource` blocks that are known to have instances, but have no object in the state.
    pub unapplied: Vec<Address>,
    /// Whether the configuration uses a data file, but there is no repository to compare it with.
    pub lacks_repository: bool,
}

/// A `count` or `for_each` argument.
#[derive(Default)]
pub(crate) struct Repetition {
    pub inputs: Inputs,
    pub origin: Option<Origin>,
}

struct Evaluator<'a> {
    configuration: &'a Configuration,
    root: &'a Path,
    repository: Repository,
    workspace: Option<&'a str>,
    assignments: Assignments,
    /// The stored instances, keyed by module instance and block name.
    objects: HashMap<(ModulePath, String), Vec<&'a StoredObject<'a>>>,
    cache: HashMap<(ModulePath, String), Term>,
    depth: usize,
    /// The argument that is being evaluated.
    definition: Option<Arc<Definition>>,
    code: Option<CodeFile>,
    locals: HashMap<String, Json>,
    private_files: BTreeMap<Arc<str>, Arc<str>>,
    naming_inputs: BTreeSet<Arc<str>>,
}

impl Evaluation {
    /// Evaluates the configuration in the folder `root`, and treats every file as private.
    pub(crate) fn new(
        configuration: &Configuration,
        root: &Path,
        workspace: Option<&str>,
        assignments: Assignments,
        objects: &[StoredObject<'_>],
    ) -> Self {
        Self::for_repository(Repository::default(), configuration, root, workspace, assignments, objects)
    }

    /// Like [`Self::new`], but the files that are committed to `repository` are public.
    pub(crate) fn for_repository(
        repository: Repository,
        configuration: &Configuration,
        root: &Path,
        workspace: Option<&str>,
        assignments: Assignments,
        objects: &[StoredObject<'_>],
    ) -> Self {
        let mut evaluator = Evaluator {
            configuration,
            root,
            repository,
            workspace,
            assignments,
            objects: HashMap::new(),
            cache: HashMap::new(),
            depth: 0,
            definition: None,
            code: None,
            locals: HashMap::new(),
            private_files: BTreeMap::new(),
            naming_inputs: BTreeSet::new(),
        };

        // References to a resource or data source resolve to the stored instances of its block.
        for object in objects {
            evaluator.objects.entry((object.address.module.clone(), object.block_name())).or_default().push(object);
        }
        evaluator.infer_missing_variables(objects);

        let mut evaluation = Self::default();
        for object in objects {
            let Some(arguments) = evaluator.arguments(object) else { continue };
            let by_address = if object.is_data { &mut evaluation.data } else { &mut evaluation.resources };
            by_address.insert(object.address.clone(), arguments);
            evaluation.stored.insert(object.kind(), object.attributes.clone());
        }

        for address in objects.iter().filter_map(|object| object.provider.as_ref()) {
            if !evaluation.providers.contains_key(address) {
                evaluation.providers.insert(address.clone(), evaluator.provider_arguments(address));
            }
        }

        let root_module = ModulePath::default();
        evaluator.collect_repetitions(&root_module, &mut evaluation);

        for (block_name, block) in configuration.blocks(&root_module) {
            if let Some(name) = block_name.strip_prefix("var.") {
                evaluation.variables.insert(name.to_owned(), evaluator.describe_variable(name, block));
            } else if let Some(name) = block_name.strip_prefix("output.") {
                let output = evaluator.output(&root_module, name);
                evaluation.outputs.insert(name.to_owned(), evaluator.expand_modules(&output));
                evaluation.output_descriptions.extend(evaluator.description(block).map(|text| (name.to_owned(), text)));
            }
        }

        let Evaluator { repository, locals, private_files, naming_inputs, .. } = evaluator;
        Self { lacks_repository: repository.was_missed(), locals, private_files, naming_inputs, ..evaluation }
    }

    /// Returns the whole variable or local value that `path` starts from, or null if it is unknown.
    pub(crate) fn root_value(&self, path: &SourcePath) -> &Json {
        let value = match path.variable_name() {
            Some(name) => self.variables.get(name).map(|variable| &variable.value),
            None => self.locals.get(&*path.root),
        };
        value.unwrap_or(&Json::Null)
    }
}

impl Evaluator<'_> {
    fn arguments(&mut self, object: &StoredObject<'_>) -> Option<Term> {
        let Address { module, resource, .. } = &object.address;
        let name = object.block_name();
        let block = self.configuration.block(module, &name)?;
        if !object.is_data {
            self.naming_inputs.extend(block.declaring_file().map(Arc::from));
        }

        let scope = self.instance_scope(module, &name, resource.key.as_ref());
        Some(self.block_arguments(&scope, block))
    }

    fn provider_arguments(&mut self, address: &ProviderAddress) -> Term {
        let Some(block) = self.configuration.provider_block(address) else { return Term::map(BTreeMap::new()) };

        let mut scope = Scope::new(&address.module);
        if let Some(InstanceKey::Name(key)) = &address.key {
            let collection = keyed_by_element(self.argument(&scope, block, "for_each"));
            let each = [("key".into(), Term::constant(key.as_str())), ("value".into(), collection.attribute(key))];
            scope = scope.with("each", Term::map(each.into()));
        }
        self.block_arguments(&scope, block)
    }

    fn block_arguments(&mut self, scope: &Scope, block: &Block) -> Term {
        let arguments = block
            .argument_names()
            .filter(|name| !META_ARGUMENTS.contains(&name.as_str()))
            .map(|name| (name.clone(), self.argument(scope, block, name)))
            .collect();
        Term::map(arguments)
    }

    /// Evaluates an argument of `block`. Terraform has accepted the configuration, so an error is treated as unknown.
    fn argument(&mut self, scope: &Scope, block: &Block, name: &str) -> Term {
        let Some(expression) = block.argument(name) else { return Term::opaque() };

        let file = self.code_file(block, name);
        let is_quotable = file.as_ref().is_none_or(|file| file.exposure == Exposure::Code);
        let definition = block.definition(name);

        let outer = std::mem::replace(&mut self.definition, definition.filter(|_| is_quotable).cloned());
        let term = self.in_file(file, |this| {
            let term = this.evaluate(scope, expression);
            this.protect_credentials(term, definition.map_or(name, |definition| definition.label()))
        });
        self.definition = outer;

        if matches!(term.form, Form::Error) { Term::opaque().inside(&term) } else { term }
    }

    /// Collects the inputs of each `count` and `for_each`. Blocks without instances are included, since changing a
    /// variable could add some. Also collects the unapplied blocks.
    fn collect_repetitions(&mut self, module: &ModulePath, evaluation: &mut Evaluation) {
        for (name, block) in self.configuration.blocks(module) {
            if let Some((type_name, label)) = name.split_once('.')
                && !matches!(type_name, "data" | "module" | "output" | "var")
                && !self.objects.contains_key(&(module.clone(), name.clone()))
                && (!block.is_repeated() || has_instances(&self.repetition(module, name)))
            {
                let resource = AddressStep::without_key(label);
                evaluation.unapplied.push(Address {
                    module: module.clone(),
                    type_name: type_name.to_owned(),
                    resource,
                });
            }

            if block.is_repeated() && name != "local" && !name.starts_with("data.") {
                let argument = repetition_argument(block);
                let inputs = self.repetition(module, name).shape_inputs();

                if !inputs.names.is_empty() {
                    let key = format!("{}{name}.{argument}", module.without_keys());
                    let repetition = evaluation.repetitions.entry(key).or_default();
                    repetition.inputs.add(&inputs);
                    repetition.origin = argument_origin(block, argument).filter(|_| self.is_quotable(block, argument));
                }
                if argument == "for_each" && inputs.exposure == Exposure::Private {
                    self.naming_inputs.extend(inputs.names);
                }
            }

            // Recurse into each module instance. A call evaluates to either one instance or a collection of them.
            let Some(call) = name.strip_prefix("module.") else { continue };
            let instances = self.module_call(module, call);
            for instance in instances.children().into_iter().chain([&instances]) {
                if let Form::Module(child) = &instance.form {
                    self.collect_repetitions(child, evaluation);
                }
            }
        }
    }
}

/// Returns `true` if the value of a `count` or `for_each` is known to produce an instance.
fn has_instances(repetition: &Term) -> bool {
    repetition.entries().is_some_and(|entries| !entries.is_empty())
        || repetition.parse::<u64>().is_some_and(|count| count > 0)
}

fn argument_origin(block: &Block, name: &str) -> Option<Origin> {
    let source = expression_source(block.argument(name)?);
    Some(Origin { source, definition: Arc::clone(block.definition(name)?), inner: None })
}

fn repetition_argument(block: &Block) -> &'static str {
    if block.has_argument("count") { "count" } else { "for_each" }
}
