//! Proves that one field of a partly unknown value is absent.
//!
//! The proof does not make an expression known: `try` and `lookup` can return an unknown value for such a field. It
//! therefore applies only to a whole argument, never to an operand.

use hcl_edit::expr::{Expression, FuncCall, ObjectKey, Traversal, TraversalOperator};
use serde_json::Value as Json;

use super::expressions::{MAX_DEPTH, Scope};

/// Selects a part of a value.
#[derive(Clone, Copy)]
pub(super) enum Step<'a> {
    Field(&'a str),
    EveryElement,
    /// The keys of a collection, which are absent only if it is empty.
    Keys,
}

impl Step<'_> {
    fn may_select(self, key: &ObjectKey) -> bool {
        match (self, key) {
            (Self::Field(name), ObjectKey::Ident(key)) => key.as_str() == name,
            (Self::Field(name), ObjectKey::Expression(Expression::String(key))) => key.as_str() == name,
            _ => true,
        }
    }
}

impl Scope<'_> {
    /// Returns `true` if the part of `expression` at `path` will be null or missing.
    pub(super) fn is_absent(&self, expression: &Expression, path: &[Step<'_>]) -> bool {
        match (expression, path) {
            (Expression::Null(_), _) => true,
            (Expression::Array(items), [Step::Keys]) => items.is_empty(),
            (Expression::Object(fields), [Step::Keys]) => fields.is_empty(),
            (Expression::Array(items), [_, rest @ ..]) => items.iter().all(|item| self.is_absent(item, rest)),
            (Expression::Object(fields), [step, rest @ ..]) => {
                fields.iter().all(|(key, value)| !step.may_select(key) || self.is_absent(value.expr(), rest))
            }
            (Expression::Parenthesis(group), _) => self.is_absent(group.inner(), path),
            (Expression::Conditional(choice), _) => {
                self.is_absent(&choice.true_expr, path) && self.is_absent(&choice.false_expr, path)
            }
            (Expression::FuncCall(call), _) => self.is_absent_in_call(call, path),
            (Expression::Traversal(traversal), _) => self.is_absent_in_traversal(traversal, path) == Some(true),
            _ => false,
        }
    }

    fn is_absent_in_call(&self, call: &FuncCall, path: &[Step<'_>]) -> bool {
        if !call.name.namespace.is_empty() || call.args.expand_final() {
            return false;
        }

        let arguments: Vec<_> = call.args.iter().collect();
        match (call.name.name.as_str(), &arguments[..], path) {
            ("try", _, _) | ("merge", _, [_, ..]) => arguments.iter().all(|argument| self.is_absent(argument, path)),
            ("lookup", [map, key, default], _) => {
                self.is_absent(map, &[&[index_step(key)], path].concat()) && self.is_absent(default, path)
            }
            _ => false,
        }
    }

    fn is_absent_in_traversal(&self, traversal: &Traversal, path: &[Step<'_>]) -> Option<bool> {
        let mut steps = Vec::new();
        for operator in &traversal.operators {
            steps.push(match &**operator {
                TraversalOperator::GetAttr(name) => Step::Field(name.as_str()),
                TraversalOperator::Index(key) => index_step(key),
                _ => return None,
            });
        }
        steps.extend(path);

        let Some(root) = traversal.expr.as_variable() else { return Some(self.is_absent(&traversal.expr, &steps)) };
        let [Step::Field(name), rest @ ..] = &steps[..] else { return None };

        if let Some((scope, collection)) = self.collections.get(root.as_str()) {
            return Some(*name == "value" && scope.is_absent(collection, &[&[Step::EveryElement], rest].concat()));
        }

        match root.as_str() {
            _ if self.depth == MAX_DEPTH => None,
            "local" => Some(self.enter(self.module).is_absent(self.local(name)?, rest)),
            "var" => self.is_absent_in_variable(name, rest),
            _ => None,
        }
    }

    fn is_absent_in_variable(&self, name: &str, path: &[Step<'_>]) -> Option<bool> {
        let declaration = self.facts.sources.find(self.module, "variable", &[name])?;
        let default = declaration.get_attribute("default").map(|default| self.is_absent(&default.value, path));

        // The declaration can replace an absent value with a default.
        let is_filled = declaration.get_attribute("type").is_some_and(|ty| self.has_default(&ty.value, path));
        if is_filled || (declaration.has_attribute("nullable") && default == Some(false)) {
            return None;
        }

        let Some((call, parent)) = self.module.split_last() else {
            return Some(is_absent_in_json(self.facts.root_variables.get(name)?.get("value")?, path));
        };

        let call = self.facts.sources.find(parent, "module", &[call]).filter(|call| !call.has_blocks("_"))?;
        let Some(argument) = call.get_attribute(name) else { return default };
        Some(self.enter(parent).with_iterator("each", call).is_absent(&argument.value, path))
    }

    /// Returns `true` if an `optional` in a type constraint may supply the value at `path`.
    fn has_default(&self, constraint: &Expression, path: &[Step<'_>]) -> bool {
        let Expression::FuncCall(call) = constraint else { return constraint.as_variable().is_none() };

        let arguments: Vec<_> = call.args.iter().collect();
        match (call.name.name.as_str(), &arguments[..], path) {
            ("optional", [inner, default @ ..], _) => {
                self.has_default(inner, path) || default.iter().any(|default| !self.is_absent(default, path))
            }
            (_, _, []) => false,
            ("list" | "map" | "set", [element], [_, rest @ ..]) => self.has_default(element, rest),
            ("object", [Expression::Object(fields)], [step @ (Step::Field(_) | Step::EveryElement), rest @ ..]) => {
                fields.iter().any(|(key, field)| step.may_select(key) && self.has_default(field.expr(), rest))
            }
            _ => true,
        }
    }
}

fn index_step(key: &Expression) -> Step<'_> {
    key.as_str().map_or(Step::EveryElement, Step::Field)
}

fn is_absent_in_json(value: &Json, path: &[Step<'_>]) -> bool {
    match (value, path) {
        (Json::Object(_), [Step::Field(name), rest @ ..]) => is_absent_in_json(&value[*name], rest),
        (Json::Object(fields), [_, ..]) => fields.is_empty(),
        (Json::Array(items), [_, ..]) => items.is_empty(),
        _ => value.is_null(),
    }
}
