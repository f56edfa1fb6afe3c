//! Applies defaults and type constraints.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use hcl_edit::expr::{Expression, Object, ObjectKey};
use hcl_edit::parser::parse_expr;
use serde_json::Value as Json;

use super::Evaluator;
use super::exposure::Exposure;
use super::inputs::Inputs;
use super::names::Scope;
use super::term::{Form, Read, Term};
use crate::terraform::configuration::Block;

impl Evaluator<'_> {
    /// Returns the value that a module sees for a `variable` block.
    pub(super) fn apply_declaration(&mut self, variable: &Block, passed: Option<Term>) -> Term {
        // The default applies if no value is passed, or if null is passed to a variable with `nullable = false`.
        let value = match passed {
            Some(passed) if !passed.is_null() || variable.body["nullable"] != false => passed,
            Some(null) => self.argument(&Scope::default(), variable, "default").depending_on(&defaulting(&null)),
            None => self.argument(&Scope::default(), variable, "default"),
        };

        match variable.argument("type") {
            Some(constraint) => {
                // A type can have defaults too.
                let file = self.code_file(variable, "type");
                self.in_file(file, |this| this.convert(value, constraint))
            }
            None => value,
        }
    }

    fn convert(&mut self, value: Term, constraint: &Expression) -> Term {
        if value.is_unknown() || value.is_null() {
            return value;
        }
        self.try_convert(&value, constraint).unwrap_or_else(|| Term::computed(None, [&value]))
    }

    fn try_convert(&mut self, value: &Term, constraint: &Expression) -> Option<Term> {
        let call = match constraint {
            // JSON syntax writes a type as a string.
            Expression::String(source) => return self.try_convert(value, &parse_expr(source).ok()?),
            Expression::Variable(name) => return to_primitive(value, name.as_str()),
            other => other.as_func_call()?,
        };
        let kind = call.name.name.as_str();
        let inner = call.args.get(0)?;

        let converted = match kind {
            "optional" => return self.try_convert(value, inner),
            "list" | "set" => {
                let items = value.items()?.into_iter().map(|item| self.convert(item, inner)).collect();
                Term::list(items)
            }
            "map" => {
                let entries = value.entries()?.into_iter().map(|(key, entry)| (key, self.convert(entry, inner)));
                Term::map(entries.collect())
            }
            "object" => self.convert_object(value, inner.as_object()?)?,
            _ => return None,
        };

        // If the conversion changes nothing, keep the reference so that the program still reads the whole collection.
        let is_unchanged = matches!(value.form, Form::Read(_)) && converted.value() == value.value();
        let converted = if is_unchanged {
            value.clone()
        } else {
            let copy_of = value.source_path().map(Arc::new);
            Term { structure: value.shape_inputs(), copy_of, ..converted }.inside(value)
        };

        match kind {
            "list" => to_list(&converted),
            "set" => to_set(&converted),
            _ => Some(converted),
        }
    }

    fn convert_object(&mut self, value: &Term, attributes: &Object) -> Option<Term> {
        let mut converted = BTreeMap::new();
        for (key, constraint) in attributes {
            let ObjectKey::Ident(name) = key else { return None };
            let constraint = constraint.expr();

            // Fill in a missing attribute from the second argument of `optional(TYPE, DEFAULT)`.
            let mut attribute = value.attribute(name.as_str());
            if attribute.is_null()
                && let Some(default) = constraint.as_func_call().and_then(|call| call.args.get(1))
            {
                attribute = self.evaluate(&Scope::default(), default).depending_on(&defaulting(&attribute));
            }
            converted.insert(name.as_str().to_owned(), self.convert(attribute, constraint));
        }
        Some(Term::map(converted))
    }
}

/// Returns the inputs of a default that replaces `null`. The code spells out the default, wherever the null came from.
fn defaulting(null: &Term) -> Inputs {
    Inputs { exposure: Exposure::Code, ..null.inputs() }
}

pub(super) fn to_primitive(value: &Term, type_name: &str) -> Option<Term> {
    let converted = match (type_name, value.value()) {
        ("string", Some(Json::Number(_) | Json::Bool(_))) => return Some(Term::template(vec![value.clone()])),
        ("number", Some(Json::String(_))) => Json::from(value.parse::<i64>()?),
        ("bool", Some(Json::String(_))) => Json::from(value.parse::<bool>()?),
        _ => return Some(value.clone()),
    };

    match value.form {
        Form::Constant(_) => Some(value.with_form(Form::Constant(converted))),
        _ => Some(Term::computed(Some(converted), [value])),
    }
}

pub(super) fn to_list(value: &Term) -> Option<Term> {
    // Keep a reference symbolic if its elements are already stored in iteration order.
    if let Form::Read(read) = &value.form
        && read.value() == value.value().as_ref()
    {
        let list = Read { is_set: Some(false), ..read.clone() };
        return Some(value.with_form(Form::Read(list)));
    }

    let mut list = Term::list(value.items()?);
    list.structure = value.shape_inputs();
    Some(list.inside(value))
}

pub(super) fn to_set(value: &Term) -> Option<Term> {
    let items = value.items()?;
    let comparison = comparing(&items);

    let mut items = distinct(items)?;
    items.sort_by_cached_key(Term::text);

    // Sorting by text reproduces Terraform's order only for strings.
    let has_known_order = items.len() < 2 || items.iter().all(|item| matches!(item.value(), Some(Json::String(_))));

    // Keep a reference symbolic if no duplicates were removed.
    let mut set = match &value.form {
        Form::Read(read) if value.length() == Some(items.len()) => {
            value.with_form(Form::Read(Read { is_set: Some(true), ..read.clone() }))
        }
        _ => {
            Term { structure: value.own_inputs(), ..value.with_form(Form::Set(items.into())) }.depending_on(&comparison)
        }
    };
    set.frozen.is_uncertain |= !has_known_order;
    Some(set)
}

/// Returns the inputs that decide which items are equal, and their order. Attributes such as IDs never become equal.
pub(super) fn comparing(items: &[Term]) -> Inputs {
    let mut inputs = Inputs::default();
    if items.len() > 1 {
        for item in items.iter().map(Term::inputs).filter(Inputs::has_variable) {
            inputs.add(&item.into_choice());
        }
    }
    inputs
}

/// Removes duplicates. An item still depends on its removed duplicates, because their values may differ later.
pub(super) fn distinct(items: Vec<Term>) -> Option<Vec<Term>> {
    let mut seen = HashMap::new();
    let mut kept = Vec::<Term>::new();

    for item in items {
        let position = *seen.entry(item.value()?.to_string()).or_insert(kept.len());
        match kept.get_mut(position) {
            Some(first) => first.frozen.add(&Inputs { exposure: Exposure::Code, ..item.inputs() }),
            None => kept.push(item),
        }
    }
    Some(kept)
}
