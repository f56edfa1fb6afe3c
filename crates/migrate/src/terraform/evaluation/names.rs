//! Resolves the names in an expression.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_process::files::relative;
use serde_json::Value as Json;

use super::exposure::{Exposure, MapKeys, PartExposures};
use super::inputs::Inputs;
use super::source_path::SourcePath;
use super::term::{Form, Read, Source, Term};
use super::{Evaluator, StoredObject, repetition_argument};
use crate::address::{AddressStep, InstanceKey, ModulePath};
use crate::terraform::origins::Selector;

/// The nesting depth up to which a reference also evaluates the arguments of its resource. Beyond it, all attributes
/// stay private, so that a long chain of resources cannot reach the limit for expressions.
const MAX_REFERENCE_DEPTH: usize = 40;

/// The module and the local bindings in which an expression is evaluated.
#[derive(Clone, Default)]
pub(super) struct Scope {
    pub module: ModulePath,
    /// `count`, `each` and the variables of loops, innermost last.
    bindings: Vec<(String, Term)>,
}

impl Scope {
    pub(super) fn new(module: &ModulePath) -> Self {
        Self { module: module.clone(), bindings: Vec::new() }
    }

    pub(super) fn with(mut self, name: &str, value: Term) -> Self {
        self.bindings.push((name.to_owned(), value));
        self
    }

    pub(super) fn get(&self, name: &str) -> Option<&Term> {
        self.bindings.iter().rfind(|(bound, _)| bound == name).map(|(_, value)| value)
    }
}

impl Evaluator<'_> {
    /// Resolves the start of a traversal. Also returns the number of `attributes` that belong to the name.
    pub(super) fn resolve(&mut self, module: &ModulePath, root: &str, attributes: &[&str]) -> (Term, usize) {
        let term = match (root, attributes) {
            (_, []) => return (Term::unknown(), 0),
            ("data", [type_name, name, ..]) => return (self.instances(module, &format!("data.{type_name}.{name}")), 2),
            ("ephemeral", [type_name, name, ..]) => {
                let inputs = Inputs { is_secret: true, ..Inputs::named(&format!("ephemeral.{type_name}.{name}")) };
                return (Term::unknown().depending_on(&inputs), 2);
            }
            ("var", [name, ..]) => self.variable(module, name),
            ("local", [name, ..]) => self.local(module, name),
            ("module", [name, ..]) => self.module_call(module, name),
            ("path", ["root", ..]) => Term::constant("."),
            ("path", ["module", ..]) => self.module_dir(module).map_or_else(Term::unknown, Term::constant),
            ("terraform" | "tofu", ["workspace", ..]) => {
                Term::computed(self.workspace.map(Json::from), []).depending_on(&Inputs::named("terraform.workspace"))
            }
            (type_name, [name, ..]) => self.instances(module, &format!("{type_name}.{name}")),
        };
        (term, 1)
    }

    fn cached(&mut self, module: &ModulePath, name: &str, evaluate: impl FnOnce(&mut Self) -> Term) -> Term {
        let key = (module.clone(), name.to_owned());
        if let Some(term) = self.cache.get(&key) {
            return term.clone();
        }

        // Insert a placeholder first, so that a cyclic reference evaluates to unknown.
        self.cache.insert(key.clone(), Term::opaque());
        let term = self.in_file(None, evaluate);
        self.cache.insert(key, term.clone());
        term
    }

    fn cached_argument(&mut self, module: &ModulePath, block_name: &str, name: &str) -> Term {
        let Some(block) = self.configuration.block(module, block_name) else { return Term::opaque() };
        self.cached(module, &format!("{block_name}.{name}"), |this| this.argument(&Scope::new(module), block, name))
    }

    /// Returns a local value. One that may need a configuration key becomes the source of its uses.
    fn local(&mut self, module: &ModulePath, name: &str) -> Term {
        let Some(block) = self.configuration.block(module, "local") else { return Term::opaque() };

        self.cached(module, &format!("local.{name}"), |this| {
            let mut term = this.argument(&Scope::new(module), block, name);

            let is_named = matches!(term.form, Form::Read(_)) || term.copy_of.is_some();
            if !is_named && term.inputs().exposure > Exposure::Committed {
                let reference = format!("{module}local.{name}");
                term.copy_of = Some(Arc::new(SourcePath::new(&reference, &[])));
                this.locals.insert(reference, term.value().unwrap_or_default());
            }
            term
        })
    }

    fn module_dir(&self, module: &ModulePath) -> Option<String> {
        if module.is_root() {
            return Some(".".to_owned());
        }

        let path = relative(self.configuration.module_dir(module)?, self.root)?;
        Some(path.trim_start_matches("./").to_owned())
    }

    pub(super) fn variable(&mut self, module: &ModulePath, name: &str) -> Term {
        let block_name = format!("var.{name}");
        let Some(block) = self.configuration.block(module, &block_name) else { return Term::opaque() };

        self.cached(module, &block_name, |this| {
            let Some((step, parent)) = module.0.split_last() else { return this.root_variable(name, block) };
            let parent = ModulePath(parent.to_vec());
            let call_name = format!("module.{}", step.name);

            // A child module receives the value from its `module` block, which is evaluated in the parent's scope.
            let passed = match this.configuration.block(&parent, &call_name) {
                Some(call) if call.has_argument(name) => {
                    let scope = this.instance_scope(&parent, &call_name, step.key.as_ref());
                    Some(this.argument(&scope, call, name))
                }
                _ => None,
            };

            let mut value = this.apply_declaration(block, passed);
            value.frozen.is_secret |= block.is_sensitive();
            value
        })
    }

    pub(super) fn output(&mut self, module: &ModulePath, name: &str) -> Term {
        let block_name = format!("output.{name}");

        let mut value = self.cached_argument(module, &block_name, "value");

        // A child module's mark must reach the users of its output. A root output has none.
        value.frozen.is_secret |= !module.0.is_empty()
            && self.configuration.block(module, &block_name).is_some_and(|block| block.is_sensitive());
        value
    }

    /// Replaces each module instance in a value with the map of its outputs.
    pub(super) fn expand_modules(&mut self, term: &Term) -> Term {
        let form = match &term.form {
            Form::Module(module) if self.configuration.module_dir(module).is_some() => {
                let mut outputs = BTreeMap::new();
                for name in self.configuration.blocks(module).filter_map(|(name, _)| name.strip_prefix("output.")) {
                    let output = self.output(module, name);
                    outputs.insert(name.to_owned(), self.expand_modules(&output));
                }
                Form::Map(outputs.into())
            }
            Form::List(items) => Form::List(items.iter().map(|item| self.expand_modules(item)).collect()),
            Form::Map(entries) => {
                let entries = entries.iter().map(|(key, entry)| (key.clone(), self.expand_modules(entry)));
                Form::Map(Arc::new(entries.collect()))
            }
            _ => return term.clone(),
        };
        Term { form, ..term.clone() }
    }

    /// Returns the value of a block's `count`, or of its `for_each` as a map.
    pub(super) fn repetition(&mut self, module: &ModulePath, block_name: &str) -> Term {
        let Some(block) = self.configuration.block(module, block_name) else { return Term::unknown() };

        self.cached(module, &format!("{block_name}[*]"), |this| {
            keyed_by_element(this.argument(&Scope::new(module), block, repetition_argument(block)))
        })
    }

    pub(super) fn instance_scope(&mut self, module: &ModulePath, block_name: &str, key: Option<&InstanceKey>) -> Scope {
        let scope = Scope::new(module);
        match key {
            None => scope,
            Some(InstanceKey::Index(index)) => {
                let count = [("index".into(), Term::constant(*index))];
                scope.with("count", Term::map(count.into()))
            }
            Some(InstanceKey::Name(key)) => {
                let mut value = self.repetition(module, block_name).select(&Selector::Name(key.clone()));
                if value.is_unknown() && self.iterates_over_set(module, block_name) {
                    // For a set, `each.value` equals `each.key`, even if the set itself is unknown.
                    value = Term::constant(key.as_str());
                } else if matches!(value.form, Form::Error) {
                    // The state has an instance whose key the evaluated map lacks, so its value is unknown.
                    value = Term::opaque().inside(&value);
                }

                let each = [("key".into(), Term::constant(key.as_str())), ("value".into(), value)];
                scope.with("each", Term::map(each.into()))
            }
        }
    }

    fn iterates_over_set(&self, module: &ModulePath, block_name: &str) -> bool {
        self.configuration
            .block(module, block_name)
            .and_then(|block| block.argument("for_each"))
            .and_then(|expression| expression.as_func_call())
            .is_some_and(|call| matches!(call.name.name.as_str(), "fileset" | "toset"))
    }

    pub(super) fn module_call(&mut self, module: &ModulePath, name: &str) -> Term {
        let block_name = format!("module.{name}");
        let instance = |key| {
            let mut child = module.clone();
            child.0.push(AddressStep { name: name.to_owned(), key });
            Term::from(Form::Module(child))
        };

        if !self.configuration.block(module, &block_name).is_some_and(|block| block.is_repeated()) {
            return instance(None);
        }

        self.cached(module, &block_name, |this| {
            // `for_each` produces a map of instances and `count` a list. If neither is known, the result is unknown.
            let repetition = this.repetition(module, &block_name);
            let instances = if let Some(entries) = repetition.entries() {
                let by_key = entries.into_keys().map(|key| (key.clone(), instance(Some(InstanceKey::Name(key)))));
                Term::map(by_key.collect())
            } else if let Some(count) = repetition.parse() {
                let by_index = (0..count).map(|index| instance(Some(InstanceKey::Index(index))));
                Term::list(by_index.collect())
            } else {
                return Term::computed(None, [&repetition, &instance(None)]);
            };
            Term { structure: repetition.shape_inputs().into_choice(), ..instances }
        })
    }

    /// Returns the stored instances of a resource or data source.
    fn instances(&mut self, module: &ModulePath, block_name: &str) -> Term {
        self.cached(module, block_name, |this| {
            let name = format!("{}{block_name}", module.without_keys());
            let inputs = Inputs { exposure: Exposure::Private, ..Inputs::named(&name) };
            let unknown = Term::unknown().depending_on(&inputs);

            let mut objects = this.objects.get(&(module.clone(), block_name.to_owned())).cloned().unwrap_or_default();
            objects.sort_by_key(|object| &object.address.resource.key);
            let terms: Vec<_> = objects.iter().map(|object| this.instance(object, inputs.clone())).collect();

            let Some(block) = this.configuration.block(module, block_name).filter(|block| block.is_repeated()) else {
                return terms.into_iter().next().unwrap_or(unknown);
            };

            // `count` produces a list and `for_each` a map. The result is unknown if the stored keys do not fit that
            // shape.
            let keys = objects.iter().map(|object| object.address.resource.key.clone());
            let instances = if block.has_argument("count") {
                let is_complete = (0..).zip(keys).all(|(index, key)| key == Some(InstanceKey::Index(index)));
                is_complete.then(|| Term::list(terms))
            } else {
                keys.zip(terms)
                    .map(|(key, term)| match key {
                        Some(InstanceKey::Name(key)) => Some((key, term)),
                        _ => None,
                    })
                    .collect::<Option<_>>()
                    .map(Term::map)
            };

            let structure = this.repetition(module, block_name).shape_inputs().into_choice();
            instances.map_or(unknown, |instances| Term { structure, ..instances })
        })
    }

    fn instance(&mut self, object: &StoredObject<'_>, mut inputs: Inputs) -> Term {
        let arguments = if object.is_data || self.depth < MAX_REFERENCE_DEPTH { self.arguments(object) } else { None };

        // Terraform does not mark a data source's results as sensitive when its arguments are, so inherit their inputs
        // here.
        if object.is_data
            && let Some(arguments) = &arguments
        {
            inputs.add(&Inputs { is_uncertain: false, ..arguments.inputs() });
        }

        let sensitive_paths = object.sensitive_attributes.iter().map(decode_path).collect();
        let is_other_state = object.address.type_name == "terraform_remote_state";
        let keys = if is_other_state { MapKeys::Private } else { MapKeys::Computed };
        let value = without_types(object.attributes);
        let parts =
            arguments.as_ref().map(|arguments| PartExposures::of_attributes(arguments, &value)).unwrap_or_default();

        let source = Source { kind: object.kind(), value: Some(value), inputs, sensitive_paths, parts, keys };
        let term = Term::from(Form::Read(Read { source: Arc::new(source), path: Vec::new(), is_set: None }));

        let resolved = match &arguments {
            _ if object.address.type_name == "terraform_data" => self.relay(object, &term),
            Some(arguments) if object.is_data => self.file_data_source(object, arguments, &term),
            _ => None,
        };
        resolved.unwrap_or(term)
    }

    /// Resolves a `terraform_data` resource, which is not migrated, to its `input`. The resource only forwards that
    /// input, unless `ignore_changes` keeps an older value.
    fn relay(&mut self, object: &StoredObject<'_>, stored: &Term) -> Option<Term> {
        let input = self.arguments(object)?.attribute("input");
        let has_lifecycle = self.configuration.resource_body(&object.address)?.get("lifecycle").is_some();
        if has_lifecycle || input.value()? != stored.attribute("output").value()? {
            return Some(Term::computed(stored.value(), [stored, &input]));
        }

        let mut attributes = stored.entries()?;
        attributes.insert("input".to_owned(), input.clone());
        attributes.insert("output".to_owned(), input);
        Some(Term::map(attributes))
    }
}

/// Converts a set to a map in which each element is its own key, as `for_each` does.
pub(super) fn keyed_by_element(value: Term) -> Term {
    let Some(items) = value.items() else { return value };

    match items.into_iter().map(|item| Some((item.text()?, item))).collect() {
        Some(entries) => Term { structure: value.inputs(), ..Term::map(entries) },
        None => Term::computed(None, [&value]),
    }
}

fn decode_path(path: &Json) -> Vec<Selector> {
    let Some(steps) = path.as_array() else { return Vec::new() };

    steps
        .iter()
        .map_while(|step| match without_types(&step["value"]) {
            Json::String(name) => Some(Selector::Name(name)),
            index => index.as_i64().map(Selector::Index),
        })
        .collect()
}

/// Unwraps dynamic values, which the state stores together with their type.
pub(super) fn without_types(json: &Json) -> Json {
    let has_type = json["type"][0].is_string() || matches!(json["type"].as_str(), Some("string" | "number" | "bool"));
    match json {
        Json::Object(fields) if has_type && fields.keys().eq(["value", "type"]) => json["value"].clone(),
        Json::Object(fields) => fields.iter().map(|(name, field)| (name, without_types(field))).collect(),
        Json::Array(items) => items.iter().map(without_types).collect(),
        scalar => scalar.clone(),
    }
}
