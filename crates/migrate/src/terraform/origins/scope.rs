//! Follows the names in an expression to variables, local values, module outputs and resources.

use std::rc::Rc;

use hcl_edit::expr::{Expression, ForExpr, ObjectKey};
use serde_json::Value as Json;

use super::visitor::{OriginVisitor, join_path, split_path};
use super::{Reference, Selector};
use crate::address::{Address, AddressStep, InstanceKey, ModulePath};
use crate::terraform::configuration::Block;
use crate::terraform::syntax::strip_interpolation;

/// The names that an expression can use.
#[derive(Clone)]
pub(super) struct Scope<'c> {
    pub module: ModulePath,
    /// The block that `count` and `each` belong to, and the instance's key if it is known.
    pub instance: Option<(&'c Block, Option<InstanceKey>)>,
    /// The innermost `for` expression, the selected part of its collection, and the scope around it.
    pub iteration: Option<Rc<(&'c ForExpr, Selector, Scope<'c>)>>,
}

impl Scope<'_> {
    pub(super) fn for_module(module: ModulePath) -> Self {
        Self { module, instance: None, iteration: None }
    }
}

/// Takes the instance key of a block from the start of a path.
fn split_instance_key<'p>(block: &Block, path: &'p [Selector]) -> (Option<InstanceKey>, &'p [Selector]) {
    match split_path(path) {
        Some((Selector::Name(_), _)) if !block.is_repeated() => (None, path),
        Some((Selector::Name(name), rest)) if block.has_argument("for_each") => {
            (Some(InstanceKey::Name(name.clone())), rest)
        }
        Some((Selector::Index(index), rest)) if block.has_argument("count") => (Some(InstanceKey::Index(*index)), rest),
        Some((_, rest)) => (None, rest),
        None => (None, path),
    }
}

impl<'c> OriginVisitor<'c> {
    pub(super) fn visit_name(&mut self, scope: &Scope<'c>, root: &str, path: &[Selector]) {
        // Loop variables shadow other names, so check the enclosing `for` expressions first, from the innermost
        // outward.
        let iterations = std::iter::successors(scope.iteration.as_deref(), |(.., outer)| outer.iteration.as_deref());
        for (ForExpr { intro, .. }, selected, outer) in iterations {
            if intro.value_var.as_str() == root {
                return self.visit(outer, &intro.collection_expr, &join_path([selected.clone()], path));
            }
            if intro.key_var.as_ref().is_some_and(|name| name.as_str() == root) {
                return self.record_constant(None, path);
            }
        }

        // Every other reference starts with `ROOT.NAME`. Recording `None` marks the origin as unknown.
        let [Selector::Name(name), path @ ..] = path else { return self.record_constant(None, path) };
        let key = scope.instance.as_ref().and_then(|(_, key)| key.clone());
        let module_scope = || Scope::for_module(scope.module.clone());

        match (root, name.as_str(), path) {
            ("var", ..) => match self.find_block(scope, &format!("var.{name}")) {
                Some(variable) => self.visit_variable(scope, name, variable, path),
                None => self.record_constant(None, path),
            },
            ("local", ..) => {
                let path = join_path([Selector::Name(name.clone())], path);
                self.visit_block(&module_scope(), self.find_block(scope, "local"), &path);
            }
            ("each", "key", _) | ("count", "index", _) => self.record_constant(key.map(Json::from), path),
            // Trace the instance's entry in `for_each`, or every entry if its key is unknown.
            ("each", "value", _) => {
                let selected = if let Some(InstanceKey::Name(key)) = key { Selector::Name(key) } else { Selector::Any };
                let path = join_path([Selector::Name("for_each".to_owned()), selected], path);
                let block = scope.instance.as_ref().map(|(block, _)| *block);
                self.visit_block(&module_scope(), block, &path);
            }
            ("module", ..) => self.visit_output(scope, name, path),
            // Treat the result as computed from all arguments of the block.
            ("data" | "ephemeral", _, [Selector::Name(label), path @ ..]) => {
                self.origins.reads_data = true;
                self.origins.reads_state = true;

                let block = self.find_block(scope, &format!("{root}.{name}.{label}"));
                let instance = block.map(|block| {
                    let (key, _) = split_instance_key(block, path);
                    (block, key)
                });
                let scope = Scope { instance, ..module_scope() };
                self.record_computed(|trace| trace.visit_block(&scope, block, &[Selector::Everything]));
            }
            // Any other root is the type of a managed resource.
            _ => {
                let Some(block) = self.find_block(scope, &format!("{root}.{name}")) else {
                    return self.record_constant(None, path);
                };
                self.origins.reads_state = true;

                let (key, path) = split_instance_key(block, path);
                if root == "terraform_data"
                    && let [Selector::Name(name), rest @ ..] = path
                    && matches!(name.as_str(), "input" | "output")
                {
                    // `terraform_data` is not migrated and only forwards its input, so trace that input instead.
                    let scope = Scope { instance: Some((block, key)), ..module_scope() };
                    self.visit_argument(&scope, block, "input", rest);

                    // `ignore_changes` can keep an older input, so also record that the value may have an unknown
                    // origin.
                    return self.record_constant(None, &[]);
                }

                let resource = AddressStep { name: name.clone(), key };
                let resource = Address { module: scope.module.clone(), type_name: root.to_owned(), resource };
                self.origins.references.push(Reference { resource, path: path.to_vec() });
            }
        }
    }

    fn visit_variable(&mut self, scope: &Scope<'c>, name: &str, variable: &'c Block, path: &[Selector]) {
        let constraint = variable.argument("type");
        let is_set = matches!(constraint, Some(Expression::FuncCall(ty)) if ty.name.name.as_str() == "set");
        let path = match split_path(path) {
            // `for_each` selects an element of a set by its value.
            Some((_, rest)) if is_set => join_path([Selector::Element], rest),
            _ => path.to_vec(),
        };

        let mut may_use_default = variable.has_argument("default");
        if let Some((step, parent)) = scope.module.0.split_last() {
            let mut caller = Scope::for_module(ModulePath(parent.to_vec()));
            if let Some(call) = self.find_block(&caller, &format!("module.{}", step.name))
                && call.has_argument(name)
            {
                caller.instance = Some((call, step.key.clone()));
                self.visit_argument(&caller, call, name, &path);

                // The default replaces a passed value only if that value is null and the variable is not nullable.
                may_use_default &= variable.body["nullable"] == false;
            }
        } else {
            // A root variable can have any value if it is assigned externally or has no default.
            self.origins.variables.insert(name.to_owned());
            self.origins.is_open |= !may_use_default || self.tracer.assigned.contains(name);
        }

        if may_use_default {
            self.visit_argument(scope, variable, "default", &path);
        }

        match constraint {
            // JSON syntax writes a type as a string.
            Some(Expression::String(ty)) => self.origins.is_open |= strip_interpolation(ty).contains("optional"),
            Some(ty) => self.visit_optional_defaults(scope, ty, &path),
            None => {}
        }
    }

    /// Adds the defaults of a type constraint's optional attributes.
    fn visit_optional_defaults(&mut self, scope: &Scope<'c>, ty: &'c Expression, path: &[Selector]) {
        let Expression::FuncCall(call) = ty else { return };
        let arguments: Vec<_> = call.args.iter().collect();

        match (call.name.name.as_str(), arguments.as_slice(), split_path(path)) {
            // In `optional(TYPE, DEFAULT)`, the type can have nested defaults of its own.
            ("optional", [inner, defaults @ ..], _) => {
                for default in defaults {
                    self.visit(scope, default, path);
                }
                self.visit_optional_defaults(scope, inner, path);
            }
            ("object", [Expression::Object(attributes)], Some((selector, rest))) => {
                for (key, attribute) in attributes {
                    // Skip the attributes that the path cannot select.
                    if let ObjectKey::Ident(name) = key
                        && let Selector::Name(selected) = selector
                        && name.as_str() != selected
                    {
                        continue;
                    }
                    self.visit_optional_defaults(scope, attribute.expr(), rest);
                }
            }
            ("list" | "map" | "set", [element], Some((_, rest))) => self.visit_optional_defaults(scope, element, rest),
            _ => {}
        }
    }

    fn visit_output(&mut self, scope: &Scope<'c>, name: &str, path: &[Selector]) {
        let Some(call) = self.find_block(scope, &format!("module.{name}")) else {
            return self.record_constant(None, path);
        };

        let (key, path) = split_instance_key(call, path);
        let mut child = Scope::for_module(scope.module.clone());
        child.module.0.push(AddressStep { name: name.to_owned(), key });

        let [Selector::Name(output), path @ ..] = path else { return self.record_constant(None, path) };
        let output = self.find_block(&child, &format!("output.{output}"));
        let path = join_path([Selector::Name("value".to_owned())], path);
        self.visit_block(&child, output, &path);
    }
}
