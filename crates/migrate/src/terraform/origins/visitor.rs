//! Follows a path through the operators and functions of an expression.

use std::rc::Rc;

use hcl_edit::expr::{
    BinaryOperator, Expression, ForExpr, FuncCall, Object, ObjectKey, TraversalOperator, UnaryOperator,
};
use hcl_edit::template::{Directive, Element};
use serde_json::{Value as Json, json};

use super::scope::Scope;
use super::{Selector, Tracer, ValueOrigins};
use crate::terraform::configuration::Block;

/// Limits on the expressions that one trace visits. Beyond them, the value has an unknown origin.
const MAX_VISITS: usize = 20_000;
const MAX_DEPTH: usize = 150;

/// Collects the origins of a value. Each `visit` method adds the origins of the part that its `path` selects.
pub(super) struct OriginVisitor<'c> {
    pub tracer: Tracer<'c>,
    pub origins: ValueOrigins,
    visits: usize,
    depth: usize,
}

pub(super) fn join_path(first: impl IntoIterator<Item = Selector>, rest: &[Selector]) -> Vec<Selector> {
    first.into_iter().chain(rest.iter().cloned()).collect()
}

/// Splits a path into the selector for a collection and the path in its elements.
pub(super) fn split_path(path: &[Selector]) -> Option<(&Selector, &[Selector])> {
    let (first, rest) = path.split_first()?;
    if *first == Selector::Everything { Some((first, path)) } else { Some((first, rest)) }
}

impl<'c> OriginVisitor<'c> {
    pub(super) fn new(tracer: Tracer<'c>) -> Self {
        Self { tracer, origins: ValueOrigins::default(), visits: 0, depth: 0 }
    }

    pub(super) fn find_block(&self, scope: &Scope<'c>, name: &str) -> Option<&'c Block> {
        self.tracer.configuration.block(&scope.module, name)
    }

    /// Runs `trace` and returns its origins separately. The current value inherits only its dependencies on variables,
    /// data sources and state.
    fn trace_isolated(&mut self, trace: impl FnOnce(&mut Self)) -> ValueOrigins {
        let outer = std::mem::take(&mut self.origins);
        trace(self);
        let inner = std::mem::replace(&mut self.origins, outer);

        self.origins.variables.extend(inner.variables.iter().cloned());
        self.origins.reads_data |= inner.reads_data;
        self.origins.reads_state |= inner.reads_state;
        inner
    }

    /// Returns the value of an expression, if it is certain.
    fn evaluate(&mut self, scope: &Scope<'c>, expression: &'c Expression) -> Option<Json> {
        let origins = self.trace_isolated(|trace| trace.visit(scope, expression, &[]));
        if origins.variables.is_empty() { origins.single_value().cloned() } else { None }
    }

    fn is_empty(&mut self, scope: &Scope<'c>, expression: &'c Expression) -> bool {
        self.trace_isolated(|trace| trace.visit(scope, expression, &[])).is_empty()
    }

    fn key_selector(&mut self, scope: &Scope<'c>, key: &'c Expression) -> Selector {
        match self.evaluate(scope, key) {
            Some(Json::String(name)) => Selector::Name(name),
            Some(index) => index.as_i64().map_or(Selector::Any, Selector::Index),
            None => Selector::Any,
        }
    }

    /// Records that the value is computed from the results of `trace`.
    pub(super) fn record_computed(&mut self, trace: impl FnOnce(&mut Self)) {
        let inner = self.trace_isolated(trace);
        self.origins.is_open = true;
        self.origins.parts.extend(inner.references.into_iter().chain(inner.parts));
    }

    fn visit_computed(&mut self, scope: &Scope<'c>, operands: impl IntoIterator<Item = &'c Expression>) {
        self.record_computed(|trace| {
            for operand in operands {
                trace.visit(scope, operand, &[Selector::Everything]);
            }
        });
    }

    /// Records `value` as a possible origin. `None` records that the origin is unknown.
    pub(super) fn record_constant(&mut self, value: Option<Json>, path: &[Selector]) {
        match value {
            Some(value) if value.is_null() || matches!(path, [] | [Selector::Everything]) => {
                self.origins.constants.push(value);
            }
            // Ignore a path into the elements of a constant, since `flatten` tries several depths.
            Some(_) if matches!(path, [Selector::Element | Selector::Any, ..]) => {}
            _ => self.origins.is_open = true,
        }
    }

    /// Records a whole collection as an origin. Only an empty collection counts as a constant.
    fn record_collection(&mut self, is_empty: bool) {
        if is_empty {
            self.origins.constants.push(json!([]));
        } else {
            self.origins.is_open = true;
        }
    }

    pub(super) fn visit_block(&mut self, scope: &Scope<'c>, block: Option<&'c Block>, path: &[Selector]) {
        match (block, split_path(path)) {
            (Some(block), Some((Selector::Name(name), rest))) => self.visit_argument(scope, block, name, rest),
            (Some(block), Some((_, rest))) => {
                let names =
                    block.argument_names().filter(|name| !matches!(name.as_str(), "count" | "for_each" | "depends_on"));
                for name in names {
                    self.visit_argument(scope, block, name, rest);
                }
            }
            _ => self.origins.is_open = true,
        }
    }

    pub(super) fn visit_argument(&mut self, scope: &Scope<'c>, block: &'c Block, name: &str, path: &[Selector]) {
        match block.argument(name) {
            Some(expression) => self.visit(scope, expression, path),
            None if block.has_argument(name) => self.record_constant(None, path),
            None => self.record_constant(Some(Json::Null), path),
        }
    }

    pub(super) fn visit(&mut self, scope: &Scope<'c>, expression: &'c Expression, path: &[Selector]) {
        // Bound the work for cyclic or very large expressions. Recording `None` marks the origin as unknown.
        if self.visits >= MAX_VISITS || self.depth >= MAX_DEPTH {
            return self.record_constant(None, path);
        }
        self.visits += 1;
        self.depth += 1;

        match expression {
            Expression::Null(_) => self.record_constant(Some(Json::Null), path),
            Expression::Bool(flag) => self.record_constant(Some((*flag.value()).into()), path),
            Expression::Number(number) => self.record_constant(number.value().to_string().parse().ok(), path),
            Expression::String(text) => self.record_constant(Some(text.as_str().into()), path),
            Expression::Parenthesis(inner) => self.visit(scope, inner.inner(), path),
            Expression::Array(items) => match split_path(path) {
                None => self.record_collection(items.is_empty()),
                Some((Selector::Index(index), rest)) => {
                    let item = usize::try_from(*index).ok().and_then(|index| items.get(index));
                    match item {
                        Some(item) => self.visit(scope, item, rest),
                        None => self.origins.constants.push(Json::Null),
                    }
                }
                Some((selector, rest)) => {
                    // A single block is also parsed as a list of blocks, so apply an attribute name to the list's
                    // items.
                    let path = if matches!(selector, Selector::Name(_)) { path } else { rest };
                    for item in items {
                        self.visit(scope, item, path);
                    }
                }
            },
            Expression::Object(entries) => self.visit_object(scope, entries, path),
            Expression::StringTemplate(template) => match template.as_single_element() {
                // `"${value}"` yields the value itself, without converting it to a string.
                Some(Element::Interpolation(interpolation)) => self.visit(scope, &interpolation.expr, path),
                _ => self.record_computed(|trace| {
                    for element in template {
                        trace.visit_template(scope, element);
                    }
                }),
            },
            Expression::HeredocTemplate(heredoc) => self.record_computed(|trace| {
                for element in &heredoc.template {
                    trace.visit_template(scope, element);
                }
            }),
            Expression::Variable(name) => self.visit_name(scope, name.as_str(), path),
            Expression::Conditional(conditional) => {
                // If the condition is unknown, both branches are possible origins.
                let condition = self.evaluate(scope, &conditional.cond_expr).and_then(|value| value.as_bool());
                if condition != Some(false) {
                    self.visit(scope, &conditional.true_expr, path);
                }
                if condition != Some(true) {
                    self.visit(scope, &conditional.false_expr, path);
                }
            }
            Expression::FuncCall(call) => self.visit_call(scope, call, path),
            Expression::Traversal(traversal) => {
                let operators: Vec<_> = traversal.operators.iter().map(|operator| operator.value()).collect();
                match self.traversal_path(scope, &operators, path) {
                    Some(path) => self.visit(scope, &traversal.expr, &path),
                    // No single path describes the value, as with the whole result of a splat.
                    None => self.visit_computed(scope, [expression]),
                }
            }
            Expression::UnaryOp(operation) => {
                let result = match (operation.operator.value(), self.evaluate(scope, &operation.expr)) {
                    (UnaryOperator::Not, Some(Json::Bool(operand))) => Some(Json::Bool(!operand)),
                    _ => None,
                };
                self.record_constant(result, path);
            }
            Expression::BinaryOp(operation) if is_arithmetic(*operation.operator.value()) => {
                self.visit_computed(scope, [&operation.lhs_expr, &operation.rhs_expr]);
            }
            // A comparison or logical operator yields a boolean, so its operands are not origins.
            Expression::BinaryOp(operation) => {
                let left = self.evaluate(scope, &operation.lhs_expr);
                let right = self.evaluate(scope, &operation.rhs_expr);
                let result = evaluate_condition(*operation.operator.value(), left, right);
                self.record_constant(result.map(Json::from), path);
            }
            Expression::ForExpr(iteration) => self.visit_for_expr(scope, iteration, path),
        }

        self.depth -= 1;
    }

    fn visit_object(&mut self, scope: &Scope<'c>, entries: &'c Object, path: &[Selector]) {
        let Some((selector, rest)) = split_path(path) else { return self.record_collection(entries.is_empty()) };
        if matches!(selector, Selector::Index(_) | Selector::Element) {
            // JSON syntax can write a list of one block as an object.
            return self.visit_object(scope, entries, rest);
        }

        let selects_all = !matches!(selector, Selector::Name(_));
        let mut is_present = selects_all;
        for (key, value) in entries {
            let key = match key {
                ObjectKey::Ident(name) => Selector::Name(name.as_str().to_owned()),
                ObjectKey::Expression(Expression::String(name)) => Selector::Name(name.as_str().to_owned()),
                // A computed key could match any name.
                ObjectKey::Expression(_) => Selector::Any,
            };

            is_present |= key == *selector;
            if selects_all || key == *selector || key == Selector::Any {
                self.visit(scope, value.expr(), rest);
            }
        }

        if !is_present {
            self.origins.constants.push(Json::Null);
        }
    }

    fn visit_template(&mut self, scope: &Scope<'c>, element: &'c Element) {
        match element {
            Element::Literal(_) => {}
            Element::Interpolation(inner) => self.visit(scope, &inner.expr, &[Selector::Everything]),
            Element::Directive(directive) => match &**directive {
                Directive::If(choice) => {
                    let otherwise = choice.else_expr.iter().flat_map(|branch| branch.template.iter());
                    for element in choice.if_expr.template.iter().chain(otherwise) {
                        self.visit_template(scope, element);
                    }
                }
                Directive::For(repeat) => {
                    self.visit(scope, &repeat.for_expr.collection_expr, &[Selector::Everything]);
                    for element in &repeat.for_expr.template {
                        self.visit_template(scope, element);
                    }
                }
            },
        }
    }

    /// Returns the path from the start of a traversal. Returns `None` if `path` selects the whole result of a splat.
    fn traversal_path(
        &mut self,
        scope: &Scope<'c>,
        operators: &[&'c TraversalOperator],
        path: &[Selector],
    ) -> Option<Vec<Selector>> {
        let Some((operator, rest)) = operators.split_first() else { return Some(path.to_vec()) };

        let selector = match operator {
            TraversalOperator::GetAttr(name) => Selector::Name(name.as_str().to_owned()),
            TraversalOperator::Index(key) => self.key_selector(scope, key),
            TraversalOperator::LegacyIndex(index) => Selector::Index(i64::try_from(*index.value()).ok()?),
            TraversalOperator::FullSplat(_) | TraversalOperator::AttrSplat(_) => {
                // `[*]` applies all remaining operators to each element, while `.*` stops at the next index.
                let is_full = matches!(operator, TraversalOperator::FullSplat(_));
                let length =
                    rest.iter().take_while(|next| is_full || !matches!(next, TraversalOperator::Index(_))).count();
                let (inside, after) = rest.split_at(length);

                // The first selector after the splat picks an element, so it moves before the per-element operators.
                let path = self.traversal_path(scope, after, path)?;
                let (element, path) = split_path(&path)?;
                let element = if let Selector::Index(_) = element { element.clone() } else { Selector::Element };
                return Some(join_path([element], &self.traversal_path(scope, inside, path)?));
            }
        };

        Some(join_path([selector], &self.traversal_path(scope, rest, path)?))
    }

    fn visit_for_expr(&mut self, scope: &Scope<'c>, iteration: &'c ForExpr, path: &[Selector]) {
        let Some((selector, mut rest)) = split_path(path) else {
            let is_empty = self.is_empty(scope, &iteration.intro.collection_expr);
            return self.record_collection(is_empty);
        };

        // If the loop preserves its keys, as in `{ for k, v in map : k => ... }`, a name selects the same entry of
        // `map`.
        let key_name = iteration.key_expr.as_ref().and_then(Expression::as_variable);
        let keeps_keys = key_name.is_some() && key_name == iteration.intro.key_var.as_deref();
        let selects_name = matches!(selector, Selector::Name(_));
        let selected = if selects_name && keeps_keys { selector.clone() } else { Selector::Any };

        if iteration.grouping {
            // Grouping with `...` wraps the values for each key in a list, so skip the selector for that list.
            rest = split_path(rest).map_or(&[], |(_, rest)| rest);
        } else if iteration.key_expr.is_none() && selects_name {
            // Selecting a name from a list means that a `dynamic` block generates a single block, so apply the whole
            // path.
            rest = path;
        }

        let inner = Scope { iteration: Some(Rc::new((iteration, selected, scope.clone()))), ..scope.clone() };
        self.visit(&inner, &iteration.value_expr, rest);
    }

    fn visit_call(&mut self, scope: &Scope<'c>, call: &'c FuncCall, path: &[Selector]) {
        let arguments: Vec<_> = call.args.iter().collect();
        // A provider's function must not match a built-in function with the same name.
        let name = if call.name.namespace.is_empty() { call.name.name.as_str() } else { "" };

        let mut visit = |arguments: &[&'c Expression], path: &[Selector]| {
            for (position, argument) in arguments.iter().enumerate() {
                // In `f(list...)`, the actual arguments are the elements of the list.
                let is_expanded = call.args.expand_final() && position + 1 == call.args.len();
                self.visit(scope, argument, &join_path(is_expanded.then_some(Selector::Element), path));
            }
        };

        // For functions that move elements around, the selected element can come from any position in the argument.
        let any_position = || split_path(path).map(|(_, rest)| join_path([Selector::Any], rest)).unwrap_or_default();

        match (name, arguments.as_slice()) {
            // These functions leave the selected value at the same path as in one of their arguments.
            ("try" | "coalesce" | "coalescelist" | "merge" | "sensitive" | "nonsensitive", values)
            | ("tobool" | "tomap" | "tonumber" | "tostring", values) => visit(values, path),
            ("compact" | "concat" | "distinct" | "reverse" | "setunion" | "sort" | "values", lists)
            | ("tolist" | "toset", lists) => visit(lists, &any_position()),
            ("slice", [list, ..]) => visit(&[list], &any_position()),
            ("zipmap", [_, values]) => visit(&[values], &any_position()),
            ("flatten", lists) => {
                // The nesting of the argument is unknown, so look for the element up to two levels deeper.
                let max_depth = if path.is_empty() { 0 } else { 2 };
                for depth in 0..=max_depth {
                    visit(lists, &join_path(vec![Selector::Element; depth], &any_position()));
                }
            }
            ("element" | "one", [list, ..]) => visit(&[list], &join_path([Selector::Any], path)),
            ("lookup", [map, key, default @ ..]) => {
                visit(default, path);
                let key = self.key_selector(scope, key);
                self.visit(scope, map, &join_path([key], path));
            }
            // An empty collection gives a constant result, which can decide a condition.
            ("keys", [map]) if self.is_empty(scope, map) => self.record_constant(Some(json!([])), path),
            ("length", [collection]) if self.is_empty(scope, collection) => self.record_constant(Some(0.into()), path),
            _ => self.visit_computed(scope, arguments),
        }
    }
}

fn is_arithmetic(operator: BinaryOperator) -> bool {
    use BinaryOperator::{Div, Minus, Mod, Mul, Plus};
    matches!(operator, Div | Minus | Mod | Mul | Plus)
}

/// Returns the result of a logical operator or a comparison, if its known operands decide it.
fn evaluate_condition(operator: BinaryOperator, left: Option<Json>, right: Option<Json>) -> Option<bool> {
    let either_is = |flag| left == Some(Json::Bool(flag)) || right == Some(Json::Bool(flag));

    match operator {
        BinaryOperator::And if either_is(false) => Some(false),
        BinaryOperator::Or if either_is(true) => Some(true),
        BinaryOperator::And | BinaryOperator::Or => right?.as_bool().and(left?.as_bool()),
        BinaryOperator::Greater => Some(left?.as_f64()? > right?.as_f64()?),
        BinaryOperator::Eq | BinaryOperator::NotEq => {
            let left = left?;
            let right = right?;

            // Compare only nulls and pairs of strings, since a variable's type constraint may have converted other
            // values.
            let is_comparable = left.is_null() || right.is_null() || (left.is_string() && right.is_string());
            if !is_comparable {
                return None;
            }
            Some(if operator == BinaryOperator::Eq { left == right } else { left != right })
        }
        _ => None,
    }
}
