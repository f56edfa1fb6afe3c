//! Decides from its source whether an argument with an unknown planned value is unset.
//!
//! Nothing is evaluated. A provider must plan the value that a configuration sets, so an expression whose inputs are
//! all known can lead to an unknown planned value only by being null, or by generating no block.

use std::cell::RefCell;
use std::collections::{HashMap, HashSet};
use std::rc::Rc;

use hcl_edit::expr::{Expression, ForExpr, Traversal, TraversalOperator};
use hcl_edit::structure::{Block, Body};
use hcl_edit::visit::{self, Visit};
use serde_json::{Map, Value as Json};

use super::fields::Step;
use super::sources::{Sources, nested_name, only};
use crate::engine::unset_arguments::Setting;

/// The functions that can return an unknown value for known arguments. A template can call the others.
const IMPURE_FUNCTIONS: [&str; 5] = ["bcrypt", "templatefile", "templatestring", "timestamp", "uuid"];

/// The longest chain of variables and locals that is followed.
pub(super) const MAX_DEPTH: usize = 32;

/// The facts that all modules of a plan share.
pub(super) struct Facts<'a> {
    pub(super) sources: &'a Sources,
    pub(super) root_variables: &'a Map<String, Json>,
    /// The data sources that are read during the apply, by address without instance keys.
    pub(super) deferred_reads: HashSet<String>,
    /// The `after_unknown` of each instance of a resource, by address without instance keys.
    pub(super) unknown_attributes: HashMap<String, Vec<&'a Json>>,
    /// The variables and locals that have been resolved, by address.
    pub(super) resolved: RefCell<HashMap<String, Setting>>,
}

/// The names that an expression can refer to.
#[derive(Clone)]
pub(super) struct Scope<'a> {
    pub(super) facts: &'a Facts<'a>,
    /// The names of the module calls that lead to the expression.
    pub(super) module: &'a [&'a str],
    /// Whether each iterator in scope has known values.
    iterators: HashMap<String, bool>,
    /// The `for_each` of each block's iterator, with its scope.
    pub(super) collections: HashMap<String, (Rc<Self>, &'a Expression)>,
    pub(super) depth: usize,
}

impl<'a> Scope<'a> {
    pub(super) fn new(facts: &'a Facts<'a>, module: &'a [&'a str]) -> Self {
        Self { facts, module, iterators: HashMap::new(), collections: HashMap::new(), depth: 0 }
    }

    /// Returns the scope of a definition that this scope refers to.
    pub(super) fn enter(&self, module: &'a [&'a str]) -> Self {
        Self { depth: self.depth + 1, ..Self::new(self.facts, module) }
    }

    /// Adds the iterator of the `for_each` in `body`.
    pub(super) fn with_iterator(&self, name: &str, body: &'a Body) -> Self {
        let Some(for_each) = body.get_attribute("for_each") else { return self.clone() };

        let mut scope = self.clone();
        scope.iterators.insert(name.to_owned(), self.is_known(&for_each.value));
        scope.collections.insert(name.to_owned(), (Rc::new(self.clone()), &for_each.value));
        scope
    }

    /// Returns how `body` sets the argument at `path`.
    pub(super) fn argument(&self, body: &Body, path: &[&str]) -> Setting {
        let [name, rest @ ..] = path else { return self.whole_body(body) };

        if let Some(attribute) = body.get_attribute(name) {
            if self.is_absent(&attribute.value, &[]) {
                return Setting::Unset;
            }

            let setting = self.expression(&attribute.value);
            return if rest.is_empty() { setting } else { setting.max(Setting::Unset) };
        }

        // A block named `_` holds further arguments.
        if body.has_blocks("_") {
            return Setting::Unknown;
        }

        let blocks = body.blocks().filter(|block| nested_name(block) == *name);
        blocks.map(|block| self.block(block, rest)).max().unwrap_or(Setting::Unset)
    }

    fn whole_body(&self, body: &Body) -> Setting {
        let is_known = body.attributes().all(|attribute| self.is_known(&attribute.value))
            && body.blocks().all(|block| self.block(block, &[]) != Setting::Unknown);

        if is_known { Setting::Set } else { Setting::Unknown }
    }

    fn block(&self, block: &Block, path: &[&str]) -> Setting {
        if block.labels.is_empty() {
            return self.argument(&block.body, path);
        }
        if !block.has_ident("dynamic") || block.body.has_attribute("labels") {
            return Setting::Unknown;
        }

        let Some(for_each) = block.body.get_attribute("for_each") else { return Setting::Unknown };
        if self.is_absent(&for_each.value, &[Step::Keys]) {
            return Setting::Unset;
        }

        let Some(content) = only(block.body.get_blocks("content")) else { return Setting::Unknown };
        let iterator = block.body.get_attribute("iterator").and_then(|iterator| iterator.value.as_variable());
        let iterator = iterator.map_or(nested_name(block), |name| name.as_str());

        // One unknown argument can make a whole set of blocks unknown, so the content matters too.
        let setting = self.with_iterator(iterator, &block.body).argument(&content.body, path);
        if path.is_empty() { setting.max(self.expression(&for_each.value)) } else { setting }
    }

    fn is_known(&self, expression: &Expression) -> bool {
        self.expression(expression) != Setting::Unknown
    }

    /// Returns `Unset` for a known expression that can be null or empty.
    fn expression(&self, expression: &Expression) -> Setting {
        let own = match expression {
            Expression::Traversal(traversal) => return self.traversal(traversal),
            Expression::ForExpr(expression) => return self.for_expression(expression),
            Expression::Variable(name) => return self.reference(name.as_str(), &[]),
            Expression::FuncCall(call) => {
                unset_if(call.name.namespace.is_empty() && !IMPURE_FUNCTIONS.contains(&call.name.name.as_str()))
            }
            Expression::Bool(_) | Expression::Number(_) => Setting::Set,
            Expression::String(text) if !text.is_empty() => Setting::Set,
            Expression::Array(items) if !items.is_empty() => Setting::Set,
            Expression::Object(fields) if !fields.is_empty() => Setting::Set,
            _ => Setting::Unset,
        };

        let mut operands = Operands { scope: self, are_known: true };
        visit::visit_expr(&mut operands, expression);
        if operands.are_known { own } else { Setting::Unknown }
    }

    fn for_expression(&self, expression: &ForExpr) -> Setting {
        let intro = &expression.intro;

        let mut scope = self.clone();
        for name in intro.key_var.iter().chain([&intro.value_var]) {
            scope.iterators.insert(name.as_str().to_owned(), true);
        }

        let condition = expression.cond.as_ref().map(|condition| &condition.expr);
        let mut parts = expression.key_expr.iter().chain([&expression.value_expr]).chain(condition);
        unset_if(self.is_known(&intro.collection_expr) && parts.all(|part| scope.is_known(part)))
    }

    fn traversal(&self, traversal: &Traversal) -> Setting {
        let operators = || traversal.operators.iter().map(|operator| &**operator);
        if operators().any(|operator| matches!(operator, TraversalOperator::Index(key) if !self.is_known(key))) {
            return Setting::Unknown;
        }

        let Some(root) = traversal.expr.as_variable() else { return unset_if(self.is_known(&traversal.expr)) };
        let names = operators().map_while(|operator| match operator {
            TraversalOperator::GetAttr(name) => Some(name.as_str()),
            _ => None,
        });

        // A part of a value can be null even if the value is not.
        let setting = self.reference(root.as_str(), &names.collect::<Vec<_>>());
        if traversal.operators.len() > 1 { setting.max(Setting::Unset) } else { setting }
    }

    fn reference(&self, root: &str, names: &[&str]) -> Setting {
        if let Some(is_known) = self.iterators.get(root) {
            return unset_if(*is_known);
        }

        match (root, names) {
            ("count" | "path" | "terraform", _) => Setting::Set,
            ("var", [name, ..]) => self.resolve(&[root, name], |scope| scope.variable(name)),
            ("local", [name, ..]) => self.resolve(&[root, name], |scope| Some(scope.expression(scope.local(name)?))),
            ("data", [type_name, name, ..]) => {
                unset_if(!self.facts.deferred_reads.contains(&self.address(&[root, type_name, name])))
            }
            _ => Setting::Unknown,
        }
    }

    /// Resolves a variable or local once, outside the scope of any iterator.
    fn resolve(&self, names: &[&str], look_up: impl FnOnce(Self) -> Option<Setting>) -> Setting {
        let address = self.address(names);
        if let Some(setting) = self.facts.resolved.borrow().get(&address) {
            return *setting;
        }
        if self.depth == MAX_DEPTH {
            return Setting::Unknown;
        }

        let setting = look_up(self.enter(self.module)).unwrap_or(Setting::Unknown);
        self.facts.resolved.borrow_mut().insert(address, setting);
        setting
    }

    fn variable(&self, name: &str) -> Option<Setting> {
        let Some((call, parent)) = self.module.split_last() else {
            let is_empty = match self.facts.root_variables.get(name)?.get("value")? {
                Json::String(text) => text.is_empty(),
                Json::Array(items) => items.is_empty(),
                Json::Object(fields) => fields.is_empty(),
                value => value.is_null(),
            };
            return Some(if is_empty { Setting::Unset } else { Setting::Set });
        };

        let call = self.facts.sources.find(parent, "module", &[call]).filter(|call| !call.has_blocks("_"))?;
        if let Some(argument) = call.get_attribute(name) {
            let caller = Self { module: parent, ..self.clone() };
            return Some(caller.with_iterator("each", call).expression(&argument.value));
        }

        let declaration = self.facts.sources.find(self.module, "variable", &[name])?;
        Some(self.expression(&declaration.get_attribute("default")?.value))
    }

    pub(super) fn local(&self, name: &str) -> Option<&'a Expression> {
        let blocks = self.facts.sources.blocks(self.module, "locals");
        let definition = only(blocks.filter_map(|block| block.body.get_attribute(name)))?;
        Some(&definition.value)
    }

    pub(super) fn address(&self, names: &[&str]) -> String {
        let calls = self.module.iter().flat_map(|name| ["module", name]);
        calls.chain(names.iter().copied()).collect::<Vec<_>>().join(".")
    }
}

fn unset_if(is_known: bool) -> Setting {
    if is_known { Setting::Unset } else { Setting::Unknown }
}

/// Checks the direct operands of an expression.
struct Operands<'s, 'a> {
    scope: &'s Scope<'a>,
    are_known: bool,
}

impl Visit for Operands<'_, '_> {
    fn visit_expr(&mut self, operand: &Expression) {
        self.are_known = self.are_known && self.scope.is_known(operand);
    }
}
