//! Traces an argument to the constants and resource attributes that its value can come from.
//!
//! The trace follows variables, local values, module outputs, loops and the functions that select or rearrange values.
//! It over-approximates: callers compare its results with the stored value.

use std::collections::{BTreeSet, HashSet};
use std::rc::Rc;

use hcl_edit::expr::{
    BinaryOperator, Expression, ForExpr, FuncCall, Object, ObjectKey, TraversalOperator, UnaryOperator,
};
use hcl_edit::template::{Directive, Element};
use serde_json::{Value as Json, json};

use super::configuration::{Block, Configuration};
use super::syntax::without_interpolation;
use crate::address::{Address, Key, Module, Step};

/// Limits on the expressions that one trace visits. Beyond them, the value has an unknown origin.
const MAX_VISITS: usize = 20_000;
const MAX_DEPTH: usize = 150;

/// Selects parts of a value.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Selector {
    Name(String),
    Index(i64),
    /// Any element of a list or set. A single block counts as a list.
    Element,
    /// Any element or entry.
    Any,
    /// The value and all its parts.
    Everything,
}

/// A part of a resource. A module or resource without a key stands for all its instances.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Reference {
    pub resource: Address,
    pub path: Vec<Selector>,
}

/// The possible origins of a value.
#[derive(Debug, Default)]
pub(crate) struct Origins {
    /// The value may be one of these scalars or empty collections.
    pub constants: Vec<Json>,
    /// The value may be one of these attributes.
    pub references: Vec<Reference>,
    /// The value may be neither a constant nor an attribute.
    pub is_open: bool,
    /// The attributes that a template or function may compute the value from.
    pub parts: Vec<Reference>,
    /// The literal strings that it combines them with.
    pub fragments: Vec<String>,
    /// The literal strings and keys of the expression that are not sensitive.
    pub public: Vec<String>,
    /// The expression uses a value that the configuration marks as sensitive.
    pub is_sensitive: bool,
    /// The root module's variable that the expression merely passes on.
    pub passed_variable: Option<String>,
    /// The root module's variables that the value depends on. The command line may have overridden their defaults.
    pub variables: BTreeSet<String>,
    /// The value depends on a data source or an ephemeral resource.
    pub reads_data: bool,
}

impl Origins {
    fn is_closed(&self) -> bool {
        !self.is_open && self.references.is_empty() && !self.constants.is_empty()
    }

    /// The value, if only one is possible with the defaults of [`Self::variables`].
    pub fn only(&self) -> Option<&Json> {
        self.constants.first().filter(|first| self.is_closed() && self.constants.iter().all(|it| it == *first))
    }

    /// Whether the value can only be null or an empty collection.
    pub fn is_empty(&self) -> bool {
        self.is_closed() && self.constants.iter().all(|it| it.is_null() || *it == json!([]))
    }
}

/// The names that an expression can use.
#[derive(Clone)]
struct Scope<'c> {
    module: Module,
    /// The block that `count` and `each` belong to, and the instance's key if it is known.
    instance: Option<(&'c Block, Option<Key>)>,
    /// The innermost `for` expression, the selected part of its collection, and the scope around it.
    iteration: Option<Rc<(&'c ForExpr, Selector, Scope<'c>)>>,
}

impl Scope<'_> {
    fn of(module: Module) -> Self {
        Self { module, instance: None, iteration: None }
    }
}

/// Traces the expressions of one configuration.
#[derive(Clone, Copy)]
pub(crate) struct Tracer<'c> {
    pub configuration: &'c Configuration,
    /// The root module's variables that a file or the environment sets.
    pub assigned: &'c HashSet<String>,
}

impl<'c> Tracer<'c> {
    /// The origins of a part of a resource's configuration. `path` starts with the name of an argument.
    pub fn resource(self, address: &Address, path: &[Selector]) -> Origins {
        let block =
            self.configuration.block(&address.module, &format!("{}.{}", address.type_name, address.resource.name));
        let mut trace = Trace::new(self);
        let instance = block.map(|block| (block, address.resource.key.clone()));
        trace.block(&Scope { instance, ..Scope::of(address.module.clone()) }, block, path);
        trace.found
    }

    /// The origins of an expression in a module.
    pub fn expression(self, module: &Module, expression: &'c Expression, path: &[Selector]) -> Origins {
        let mut trace = Trace::new(self);
        trace.visit(&Scope::of(module.clone()), expression, path);
        trace.found
    }
}

/// Each method adds the origins of the part of a value that `path` selects.
struct Trace<'c> {
    tracer: Tracer<'c>,
    found: Origins,
    visits: usize,
    depth: usize,
    /// The current expression is inside a sensitive one.
    is_sensitive: bool,
}

fn joined(first: impl IntoIterator<Item = Selector>, rest: &[Selector]) -> Vec<Selector> {
    first.into_iter().chain(rest.iter().cloned()).collect()
}

/// Splits a path into the selector for a collection and the path in its elements.
fn split(path: &[Selector]) -> Option<(&Selector, &[Selector])> {
    path.split_first().map(|(first, rest)| (first, if *first == Selector::Everything { path } else { rest }))
}

/// Takes the instance key of a block from the start of a path.
fn instance_key<'p>(block: &Block, path: &'p [Selector]) -> (Option<Key>, &'p [Selector]) {
    match split(path) {
        Some((Selector::Name(_), _)) if !block.is_repeated() => (None, path),
        Some((Selector::Name(name), rest)) if block.has("for_each") => (Some(Key::Name(name.clone())), rest),
        Some((Selector::Index(index), rest)) if block.has("count") => (Some(Key::Index(*index)), rest),
        Some((_, rest)) => (None, rest),
        None => (None, path),
    }
}

impl<'c> Trace<'c> {
    fn new(tracer: Tracer<'c>) -> Self {
        Self { tracer, found: Origins::default(), visits: 0, depth: 0, is_sensitive: false }
    }

    fn find(&self, scope: &Scope<'c>, name: &str) -> Option<&'c Block> {
        self.tracer.configuration.block(&scope.module, name)
    }

    /// Runs a trace whose results are not origins of the current value.
    fn aside(&mut self, trace: impl FnOnce(&mut Self)) -> Origins {
        let outer = std::mem::take(&mut self.found);
        trace(self);
        let inner = std::mem::replace(&mut self.found, outer);
        self.found.variables.extend(inner.variables.iter().cloned());
        self.found.reads_data |= inner.reads_data;
        inner
    }

    /// The value of an expression, if it is certain.
    fn evaluate(&mut self, scope: &Scope<'c>, expression: &'c Expression) -> Option<Json> {
        let origins = self.aside(|trace| trace.visit(scope, expression, &[]));
        origins.only().filter(|_| origins.variables.is_empty()).cloned()
    }

    fn is_empty(&mut self, scope: &Scope<'c>, expression: &'c Expression) -> bool {
        self.aside(|trace| trace.visit(scope, expression, &[])).is_empty()
    }

    fn selector(&mut self, scope: &Scope<'c>, key: &'c Expression) -> Selector {
        match self.evaluate(scope, key) {
            Some(Json::String(name)) => Selector::Name(name),
            other => other.and_then(|index| index.as_i64()).map_or(Selector::Any, Selector::Index),
        }
    }

    /// Records that the value is computed from the results of `trace`.
    fn computed(&mut self, trace: impl FnOnce(&mut Self)) {
        let inner = self.aside(trace);
        self.found.is_open = true;
        self.found.parts.extend(inner.references.into_iter().chain(inner.parts));
        self.found.fragments.extend(inner.constants.iter().filter_map(|it| Some(it.as_str()?.to_owned())));
        self.found.fragments.extend(inner.fragments);
        self.found.public.extend(inner.public);
        self.found.is_sensitive |= inner.is_sensitive;
    }

    fn with_sensitivity(&mut self, is_sensitive: bool, trace: impl FnOnce(&mut Self)) {
        let outer = self.is_sensitive;
        self.is_sensitive |= is_sensitive;
        self.found.is_sensitive |= is_sensitive;
        trace(self);
        self.is_sensitive = outer;
    }

    fn literal(&mut self, text: &str) {
        self.found.public.extend((!self.is_sensitive).then(|| text.to_owned()));
    }

    fn computed_from(&mut self, scope: &Scope<'c>, operands: impl IntoIterator<Item = &'c Expression>) {
        self.computed(|trace| operands.into_iter().for_each(|it| trace.visit(scope, it, &[Selector::Everything])));
    }

    fn constant(&mut self, value: Option<Json>, path: &[Selector]) {
        match value {
            Some(value) if value.is_null() || matches!(path, [] | [Selector::Everything]) => {
                self.found.constants.push(value);
            }
            // `flatten` tries several depths.
            Some(_) if path.first() == Some(&Selector::Element) || path.first() == Some(&Selector::Any) => {}
            _ => self.found.is_open = true,
        }
    }

    /// Only an empty collection is a constant.
    fn collection(&mut self, is_empty: bool) {
        self.constant(is_empty.then(|| json!([])), &[]);
    }

    fn block(&mut self, scope: &Scope<'c>, block: Option<&'c Block>, path: &[Selector]) {
        match (block, split(path)) {
            (Some(block), Some((Selector::Name(name), rest))) => self.argument(scope, block, name, rest),
            (Some(block), Some((_, rest))) => {
                let names = block.names().filter(|name| !matches!(name.as_str(), "count" | "for_each" | "depends_on"));
                names.for_each(|name| self.argument(scope, block, name, rest));
            }
            _ => self.found.is_open = true,
        }
    }

    fn argument(&mut self, scope: &Scope<'c>, block: &'c Block, name: &str, path: &[Selector]) {
        match block.argument(name) {
            Some(expression) => self.visit(scope, expression, path),
            None => self.constant((!block.has(name)).then_some(Json::Null), path),
        }
    }

    fn visit(&mut self, scope: &Scope<'c>, expression: &'c Expression, path: &[Selector]) {
        if self.visits >= MAX_VISITS || self.depth >= MAX_DEPTH {
            return self.constant(None, path);
        }
        (self.visits, self.depth) = (self.visits + 1, self.depth + 1);
        match expression {
            Expression::Null(_) => self.constant(Some(Json::Null), path),
            Expression::Bool(flag) => self.constant(Some((*flag.value()).into()), path),
            Expression::Number(number) => {
                self.literal(&number.value().to_string());
                self.constant(number.value().to_string().parse().ok(), path);
            }
            Expression::String(text) => {
                self.literal(text);
                self.constant(Some(text.as_str().into()), path);
            }
            Expression::Parenthesis(inner) => self.visit(scope, inner.inner(), path),
            Expression::Array(items) => match split(path) {
                None => self.collection(items.is_empty()),
                // Native syntax writes a single block like a list of blocks.
                Some((Selector::Name(_), _)) => items.iter().for_each(|item| self.visit(scope, item, path)),
                Some((Selector::Index(index), rest)) => {
                    let item = usize::try_from(*index).ok().and_then(|index| items.get(index));
                    match item {
                        Some(item) => self.visit(scope, item, rest),
                        None => self.found.constants.push(Json::Null),
                    }
                }
                Some((_, rest)) => items.iter().for_each(|item| self.visit(scope, item, rest)),
            },
            Expression::Object(entries) => self.object(scope, entries, path),
            Expression::StringTemplate(template) => match template.as_single_element() {
                Some(Element::Interpolation(only)) => self.visit(scope, &only.expr, path),
                _ => self.computed(|trace| template.iter().for_each(|it| trace.template(scope, it))),
            },
            Expression::HeredocTemplate(heredoc) => {
                self.computed(|trace| heredoc.template.iter().for_each(|it| trace.template(scope, it)));
            }
            Expression::Variable(name) => self.name(scope, name.as_str(), path),
            Expression::Conditional(conditional) => {
                let condition = self.evaluate(scope, &conditional.cond_expr).and_then(|it| it.as_bool());
                let branches = [(true, &conditional.true_expr), (false, &conditional.false_expr)].into_iter();
                branches.filter(|(when, _)| condition != Some(!when)).for_each(|(_, it)| self.visit(scope, it, path));
            }
            Expression::FuncCall(call) => {
                self.with_sensitivity(call.name.name.as_str() == "sensitive", |trace| trace.call(scope, call, path));
            }
            Expression::Traversal(traversal) => {
                let operators: Vec<_> = traversal.operators.iter().map(|operator| operator.value()).collect();
                match self.traversal(scope, &operators, path) {
                    Some(path) => self.visit(scope, &traversal.expr, &path),
                    None => self.computed_from(scope, [expression]),
                }
            }
            Expression::UnaryOp(operation) => {
                let operand = self.evaluate(scope, &operation.expr).and_then(|it| it.as_bool());
                let negated = operand.filter(|_| *operation.operator.value() == UnaryOperator::Not).map(|it| !it);
                self.constant(negated.map(Json::from), path);
            }
            Expression::BinaryOp(operation) => {
                let [left, right] = [&operation.lhs_expr, &operation.rhs_expr].map(|it| self.evaluate(scope, it));
                self.constant(compare(*operation.operator.value(), left, right).map(Json::from), path);
            }
            Expression::ForExpr(iteration) => self.iteration(scope, iteration, path),
        }
        self.depth -= 1;
    }

    fn object(&mut self, scope: &Scope<'c>, entries: &'c Object, path: &[Selector]) {
        let Some((selector, rest)) = split(path) else { return self.collection(entries.is_empty()) };
        if matches!(selector, Selector::Index(_) | Selector::Element) {
            // JSON syntax can write a list of one block as an object.
            return self.object(scope, entries, rest);
        }
        let mut is_present = !matches!(selector, Selector::Name(_));
        for (key, value) in entries {
            let key = match key {
                ObjectKey::Ident(name) => Selector::Name(name.as_str().to_owned()),
                ObjectKey::Expression(Expression::String(name)) => Selector::Name(name.as_str().to_owned()),
                ObjectKey::Expression(_) => Selector::Any,
            };
            if let (Selector::Name(name), Selector::Everything) = (&key, selector) {
                self.literal(name);
            }
            is_present |= key == *selector;
            if key == *selector || key == Selector::Any || !matches!(selector, Selector::Name(_)) {
                self.visit(scope, value.expr(), rest);
            }
        }
        if !is_present {
            self.found.constants.push(Json::Null);
        }
    }

    fn template(&mut self, scope: &Scope<'c>, element: &'c Element) {
        match element {
            Element::Literal(text) => {
                self.literal(text);
                self.found.fragments.push(text.as_str().to_owned());
            }
            Element::Interpolation(inner) => self.visit(scope, &inner.expr, &[Selector::Everything]),
            Element::Directive(directive) => match &**directive {
                Directive::If(choice) => {
                    let otherwise = choice.else_expr.iter().flat_map(|it| it.template.iter());
                    choice.if_expr.template.iter().chain(otherwise).for_each(|it| self.template(scope, it));
                }
                Directive::For(repeat) => {
                    self.visit(scope, &repeat.for_expr.collection_expr, &[Selector::Everything]);
                    repeat.for_expr.template.iter().for_each(|it| self.template(scope, it));
                }
            },
        }
    }

    /// The path from the start of a traversal. Returns `None` if `path` selects the whole result of a splat.
    fn traversal(
        &mut self,
        scope: &Scope<'c>,
        operators: &[&'c TraversalOperator],
        path: &[Selector],
    ) -> Option<Vec<Selector>> {
        let Some((operator, rest)) = operators.split_first() else { return Some(path.to_vec()) };
        let selector = match operator {
            TraversalOperator::GetAttr(name) => Selector::Name(name.as_str().to_owned()),
            TraversalOperator::Index(key) => self.selector(scope, key),
            TraversalOperator::LegacyIndex(index) => Selector::Index(i64::try_from(*index.value()).ok()?),
            TraversalOperator::FullSplat(_) | TraversalOperator::AttrSplat(_) => {
                let applies_inside = |next: &TraversalOperator| {
                    matches!(operator, TraversalOperator::FullSplat(_)) || !matches!(next, TraversalOperator::Index(_))
                };
                let (inside, after) = rest.split_at(rest.iter().take_while(|next| applies_inside(next)).count());
                let path = self.traversal(scope, after, path)?;
                let (element, path) = split(&path)?;
                let element = if let Selector::Index(_) = element { element.clone() } else { Selector::Element };
                return Some(joined([element], &self.traversal(scope, inside, path)?));
            }
        };
        Some(joined([selector], &self.traversal(scope, rest, path)?))
    }

    fn iteration(&mut self, scope: &Scope<'c>, iteration: &'c ForExpr, path: &[Selector]) {
        let Some((selector, mut rest)) = split(path) else {
            let is_empty = self.is_empty(scope, &iteration.intro.collection_expr);
            return self.collection(is_empty);
        };
        let key_name = iteration.key_expr.as_ref().and_then(Expression::as_variable);
        let keeps_keys = key_name.is_some() && key_name == iteration.intro.key_var.as_deref();
        let selected = match selector {
            Selector::Name(_) if keeps_keys => selector.clone(),
            _ => Selector::Any,
        };
        if iteration.grouping {
            rest = split(rest).map_or(&[], |(_, rest)| rest);
        } else if iteration.key_expr.is_none() && matches!(selector, Selector::Name(_)) {
            // A `dynamic` block generates a single block.
            rest = path;
        }
        let inner = Scope { iteration: Some(Rc::new((iteration, selected, scope.clone()))), ..scope.clone() };
        self.visit(&inner, &iteration.value_expr, rest);
    }

    fn call(&mut self, scope: &Scope<'c>, call: &'c FuncCall, path: &[Selector]) {
        let arguments: Vec<_> = call.args.iter().collect();
        let name = if call.name.namespace.is_empty() { call.name.name.as_str() } else { "" };
        let mut visit = |arguments: &[&'c Expression], path: &[Selector]| {
            for (position, argument) in arguments.iter().enumerate() {
                let is_expanded = call.args.expand_final() && position + 1 == call.args.len();
                self.visit(scope, argument, &joined(is_expanded.then_some(Selector::Element), path));
            }
        };
        let moved = || split(path).map(|(_, rest)| joined([Selector::Any], rest)).unwrap_or_default();
        match (name, arguments.as_slice()) {
            ("try" | "coalesce" | "coalescelist" | "merge" | "sensitive" | "nonsensitive", all)
            | ("tobool" | "tomap" | "tonumber" | "tostring", all) => visit(all, path),
            (
                "compact" | "concat" | "distinct" | "reverse" | "setunion" | "sort" | "tolist" | "toset" | "values",
                all,
            ) => {
                visit(all, &moved());
            }
            ("slice", [list, ..]) => visit(&[list], &moved()),
            ("zipmap", [_, values]) => visit(&[values], &moved()),
            ("flatten", all) => {
                let depths = if path.is_empty() { 0..1 } else { 0..3 };
                depths.for_each(|depth| visit(all, &joined(vec![Selector::Element; depth], &moved())));
            }
            ("element" | "one", [list, ..]) => visit(&[list], &joined([Selector::Any], path)),
            ("lookup", [map, key, default @ ..]) => {
                visit(default, path);
                let key = self.selector(scope, key);
                self.visit(scope, map, &joined([key], path));
            }
            ("keys", [map]) if self.is_empty(scope, map) => self.constant(Some(json!([])), path),
            ("length", [collection]) => {
                let is_empty = self.is_empty(scope, collection);
                self.constant(is_empty.then(|| 0.into()), path);
            }
            _ => self.computed_from(scope, arguments),
        }
    }

    fn name(&mut self, scope: &Scope<'c>, root: &str, path: &[Selector]) {
        let mut iterations =
            std::iter::successors(scope.iteration.as_deref(), |(.., outer)| outer.iteration.as_deref());
        let binds = |iteration: &ForExpr| {
            iteration.intro.key_var.iter().chain([&iteration.intro.value_var]).any(|name| name.as_str() == root)
        };
        if let Some((iteration, selected, outer)) = iterations.find(|(iteration, ..)| binds(iteration)) {
            return match iteration.intro.value_var.as_str() == root {
                true => self.visit(outer, &iteration.intro.collection_expr, &joined([selected.clone()], path)),
                false => self.constant(None, path),
            };
        }
        let [Selector::Name(name), path @ ..] = path else { return self.constant(None, path) };
        let key = scope.instance.as_ref().and_then(|(_, key)| key.clone());
        match (root, name.as_str(), path) {
            ("var", ..) => {
                let Some(variable) = self.find(scope, &format!("var.{name}")) else { return self.constant(None, path) };
                self.with_sensitivity(variable.is_sensitive(), |trace| trace.variable(scope, name, variable, path));
            }
            ("local", ..) => {
                let path = joined([Selector::Name(name.clone())], path);
                self.block(&Scope::of(scope.module.clone()), self.find(scope, "local"), &path);
            }
            ("each", "key", _) | ("count", "index", _) => self.constant(key.map(Json::from), path),
            ("each", "value", _) => {
                let selected = if let Some(Key::Name(key)) = key { Selector::Name(key) } else { Selector::Any };
                let path = joined([Selector::Name("for_each".to_owned()), selected], path);
                self.block(&Scope::of(scope.module.clone()), scope.instance.as_ref().map(|(block, _)| *block), &path);
            }
            ("module", ..) => self.output(scope, name, path),
            ("data" | "ephemeral", _, [Selector::Name(label), path @ ..]) => {
                let block = self.find(scope, &format!("{root}.{name}.{label}"));
                let instance = block.map(|block| (block, instance_key(block, path).0));
                self.found.reads_data = true;
                let scope = Scope { instance, ..Scope::of(scope.module.clone()) };
                self.computed(|trace| trace.block(&scope, block, &[Selector::Everything]));
            }
            _ => {
                let Some(block) = self.find(scope, &format!("{root}.{name}")) else { return self.constant(None, path) };
                let (key, path) = instance_key(block, path);
                let resource = Step { name: name.clone(), key };
                let resource = Address { module: scope.module.clone(), type_name: root.to_owned(), resource };
                self.found.references.push(Reference { resource, path: path.to_vec() });
            }
        }
    }

    fn variable(&mut self, scope: &Scope<'c>, name: &str, variable: &'c Block, path: &[Selector]) {
        let is_set =
            matches!(variable.argument("type"), Some(Expression::FuncCall(ty)) if ty.name.name.as_str() == "set");
        // `for_each` selects an element of a set by its value.
        let path = &split(path).filter(|_| is_set).map_or(path.to_vec(), |(_, rest)| joined([Selector::Element], rest));
        let mut has_default = variable.has("default");
        if let Some((step, parent)) = scope.module.0.split_last() {
            let mut caller = Scope::of(Module(parent.to_vec()));
            if let Some(call) = self.find(&caller, &format!("module.{}", step.name)).filter(|call| call.has(name)) {
                caller.instance = Some((call, step.key.clone()));
                self.argument(&caller, call, name, path);
                has_default &= variable.body["nullable"] == false;
            }
        } else {
            self.found.variables.insert(name.to_owned());
            self.found.passed_variable = path.is_empty().then(|| name.to_owned());
            self.found.is_open |= !has_default || self.tracer.assigned.contains(name);
        }
        if has_default {
            self.argument(scope, variable, "default", path);
        }
        match variable.argument("type") {
            // JSON syntax writes a type as a string.
            Some(Expression::String(ty)) => self.found.is_open |= without_interpolation(ty).contains("optional"),
            Some(ty) => self.optional_defaults(scope, ty, path),
            None => {}
        }
    }

    /// Adds the defaults of a type constraint's optional attributes.
    fn optional_defaults(&mut self, scope: &Scope<'c>, ty: &'c Expression, path: &[Selector]) {
        let Expression::FuncCall(call) = ty else { return };
        let arguments: Vec<_> = call.args.iter().collect();
        match (call.name.name.as_str(), arguments.as_slice(), split(path)) {
            ("optional", [inner, default @ ..], _) => {
                default.iter().for_each(|default| self.visit(scope, default, path));
                self.optional_defaults(scope, inner, path);
            }
            ("object", [Expression::Object(attributes)], Some((selector, rest))) => {
                for (key, attribute) in attributes {
                    let is_other =
                        matches!((key, selector), (ObjectKey::Ident(a), Selector::Name(b)) if a.as_str() != b);
                    if !is_other {
                        self.optional_defaults(scope, attribute.expr(), rest);
                    }
                }
            }
            ("list" | "map" | "set", [element], Some((_, rest))) => self.optional_defaults(scope, element, rest),
            _ => {}
        }
    }

    fn output(&mut self, scope: &Scope<'c>, name: &str, path: &[Selector]) {
        let Some(call) = self.find(scope, &format!("module.{name}")) else { return self.constant(None, path) };
        let (key, path) = instance_key(call, path);
        let mut child = Scope::of(scope.module.clone());
        child.module.0.push(Step { name: name.to_owned(), key });
        let [Selector::Name(output), path @ ..] = path else { return self.constant(None, path) };
        let output = self.find(&child, &format!("output.{output}"));
        let path = joined([Selector::Name("value".to_owned())], path);
        self.with_sensitivity(output.is_some_and(Block::is_sensitive), |trace| trace.block(&child, output, &path));
    }
}

/// The result of a logical operator or a comparison, if its known operands decide it.
fn compare(operator: BinaryOperator, left: Option<Json>, right: Option<Json>) -> Option<bool> {
    let has = |flag: bool| [&left, &right].into_iter().any(|operand| *operand == Some(flag.into()));
    match operator {
        BinaryOperator::And if has(false) => Some(false),
        BinaryOperator::Or if has(true) => Some(true),
        BinaryOperator::And | BinaryOperator::Or => right?.as_bool().and(left?.as_bool()),
        BinaryOperator::Greater => Some(left?.as_f64()? > right?.as_f64()?),
        BinaryOperator::Eq | BinaryOperator::NotEq => {
            let (left, right) = (left?, right?);
            // A variable's type constraint may have converted a value of another type.
            let is_comparable = left.is_null() || right.is_null() || left.is_string() && right.is_string();
            is_comparable.then_some((left == right) == (operator == BinaryOperator::Eq))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Flavor;

    const ROOT: &str = r#"
        variable given { default = null }
        locals { ids = { for key, it in t.keyed : key => it.id } }
        resource t single {}
        resource t counted { count = 2 }
        resource t keyed { for_each = {} }
        data t document { text = "${t.single.arn}/*" }
        module m {
          source = "./child"
          input  = t.single.name
          rules  = [{ port = 1 }, {}]
        }
    "#;

    const CHILD: &str = r#"
        variable input {}
        variable unset { default = null }
        variable rules { type = list(object({ port = optional(number), mode = optional(string, "a") })) }
        output input { value = var.unset == null ? var.input : "other" }
        output unset { value = var.unset }
        output rules { value = var.rules }
    "#;

    fn trace(body: &str, path: &[Selector]) -> Origins {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("child")).unwrap();
        std::fs::write(folder.path().join("child/main.tf"), CHILD).unwrap();
        let root = format!("{ROOT}resource t traced {{\nfor_each = local.ids\n{body}\n}}");
        std::fs::write(folder.path().join("main.tf"), root).unwrap();
        let configuration = Configuration::read(folder.path(), Flavor::Terraform).unwrap();
        let tracer = Tracer { configuration: &configuration, assigned: &HashSet::new() };
        tracer.resource(&Address::parse(r#"t.traced["k"]"#).unwrap(), &joined([Selector::Name("a".into())], path))
    }

    fn listed(references: &[Reference]) -> Vec<String> {
        let name =
            |selector: &Selector| if let Selector::Name(name) = selector { format!(".{name}") } else { String::new() };
        references.iter().map(|it| it.resource.to_string() + &it.path.iter().map(name).collect::<String>()).collect()
    }

    #[test]
    fn finds_references_through_indirections() {
        for (body, expected) in [
            ("a = module.m.input", "t.single.name"),
            ("a = each.value", r#"t.keyed["k"].id"#),
            ("a = element(concat(t.counted[*].id, [1]), 5)", "t.counted.id"),
            ("a = t.counted.*.id[1]", "t.counted[1].id"),
            ("a = lookup({ x = t.single.x, y = t.single.y }, \"y\", null)", "t.single.y"),
        ] {
            assert_eq!(listed(&trace(body, &[]).references), [expected], "{body}");
        }
    }

    #[test]
    fn follows_paths_into_blocks() {
        let body = "dynamic a {\n for_each = t.counted\n content {\n x = a.value.id\n y = \"id\"\n}\n}";
        let field = |name: &str| trace(body, &[Selector::Element, Selector::Name(name.into())]);
        assert_eq!(listed(&field("x").references), ["t.counted.id"]);
        assert_eq!(field("y").only(), Some(&json!("id")));
        assert_eq!(field("z").only(), Some(&Json::Null));
    }

    #[test]
    fn finds_parts_of_computed_values() {
        let origins = trace("a = upper(data.t.document.json)", &[]);
        assert_eq!((listed(&origins.parts), origins.fragments), (vec!["t.single.arn".into()], vec!["/*".into()]));
        assert!(origins.is_open && origins.reads_data && origins.references.is_empty());
    }

    #[test]
    fn finds_possible_constants() {
        assert_eq!(trace("a = module.m.unset", &[]).only(), Some(&Json::Null));
        assert_eq!(trace("a = module.m.rules[1].mode", &[]).constants, [Json::Null, json!("a")]);
        let overridable = trace("a = var.given == null ? 1 : 2", &[]);
        assert_eq!((overridable.constants.len(), overridable.variables.len()), (2, 1));
    }

    #[test]
    fn cyclic_definitions_are_open() {
        assert!(trace("a = local.a\n}\nlocals {\na = try(local.a, local.a)", &[]).is_open);
    }
}
