//! The functions that modules use to select and rearrange values. The result of any other function is unknown.

use std::collections::BTreeMap;
use std::sync::Arc;

use hcl_edit::expr::FuncCall;
use regex::Regex;
use serde_json::Value as Json;

use super::Evaluator;
use super::exposure::Exposure;
use super::expressions::{collect_map, deciding_empty, selecting};
use super::files::trim_file;
use super::inputs::Inputs;
use super::names::Scope;
use super::term::{Form, Term};
use super::types::{comparing, distinct, to_list, to_primitive, to_set};
use crate::program::FileFunction;
use crate::terraform::origins::Selector;

/// Terraform's limit on the length of a `range`.
const MAX_RANGE: i64 = 1024;

impl Evaluator<'_> {
    pub(super) fn call(&mut self, scope: &Scope, call: &FuncCall) -> Term {
        // Namespaced functions come from providers. Use an empty name so that they match no built-in function.
        let name = if call.name.namespace.is_empty() { call.name.name.as_str() } else { "" };
        let mut arguments: Vec<_> = call.args.iter().map(|argument| self.evaluate(scope, argument)).collect();

        // Expand the final argument of a call such as `merge(maps...)`.
        let mut expansion = Inputs::default();
        if call.args.expand_final()
            && let Some(last) = arguments.pop()
        {
            let Some(items) = last.items() else { return Term::computed(None, arguments.iter().chain([&last])) };
            expansion = Inputs { exposure: Exposure::Code, ..last.shape_inputs() };
            arguments.extend(items);
        }

        let result = match (name, arguments.as_slice()) {
            ("try", _) => first_valid(&arguments),
            ("can", [value]) => can(value),
            // Only `try` and `can` handle errors. All other functions propagate them.
            _ if Term::first_error(&arguments).is_some() => Term::first_error(&arguments),
            ("lookup", [map, key, default @ ..]) if !map.is_null() => {
                let mut candidates = vec![self.index(map, key)];
                candidates.extend_from_slice(default);
                first_valid(&candidates)
            }
            ("csvdecode" | "jsondecode" | "yamldecode", [text]) => self.decode(name, text),
            ("pathexpand", [path]) => Some(expand_path(path)),
            ("abspath", [path]) => Some(Term::computed(None, [path]).depending_on(&outside("path.cwd"))),
            ("fileset", [folder, pattern]) => self.file_set(folder, pattern),
            ("templatefile", [path, variables]) => self.template_file(path, variables),
            (_, [path, ..]) if name.starts_with("file") => self.file(name, path),
            _ => rearrange(name, &arguments).or_else(|| {
                let value = calculate(name, &arguments)?;
                Some(Term::computed(Some(value), &arguments))
            }),
        };
        let result = result.unwrap_or_else(|| {
            let unknown = Term::computed(None, &arguments);
            if reads_outside(name) { unknown.depending_on(&Inputs::private()) } else { unknown }
        });
        result.depending_on(&expansion)
    }
}

/// Returns `true` if a function can return text that its arguments do not determine. A provider's function has no name.
fn reads_outside(name: &str) -> bool {
    name.contains("file") || matches!(name, "" | "uuid")
}

/// Returns the inputs of a value that depends on the user or the machine.
fn outside(name: &str) -> Inputs {
    Inputs { exposure: Exposure::Private, ..Inputs::named(name) }
}

fn expand_path(path: &Term) -> Term {
    match path.text() {
        Some(text) if !text.starts_with('~') => Term::computed(Some(text.into()), [path]),
        _ => Term::computed(None, [path]).depending_on(&outside("the home folder")),
    }
}

/// Evaluates the functions whose result preserves the terms of their arguments, such as `merge` and `join`.
fn rearrange(name: &str, arguments: &[Term]) -> Option<Term> {
    match (name, arguments) {
        ("nonsensitive" | "tomap", [value]) => Some(value.clone()),
        ("sensitive", [value]) => Some(value.clone().depending_on(&Inputs { is_secret: true, ..Inputs::default() })),
        ("tostring" | "tonumber" | "tobool", [value]) => to_primitive(value, name.strip_prefix("to")?),
        ("tolist", [value]) => to_list(value),
        ("toset", [value]) => to_set(value),
        ("setunion", sets) if sets.iter().all(is_fixed_set) => to_set(&build_list("concat", sets)?),
        ("sort", [set]) if is_fixed_set(set) => to_list(set),
        ("jsonencode", [value]) => Some(Form::Json(Arc::new(value.clone())).into()),
        ("base64encode", [value]) => Some(Form::Base64(Arc::new(value.clone())).into()),
        ("chomp", [text]) => trim_file(FileFunction::Chomped, text).or_else(|| chomp_template(text)),
        ("trimspace", [text]) => trim_file(FileFunction::Trimmed, text),
        ("format", [pattern, values @ ..]) => format(pattern, values),
        ("join", [separator, list]) => {
            // Put the separator before every item, then drop the first separator.
            let parts = list.items()?.into_iter().flat_map(|item| [separator.clone(), item]);
            Some(Term::template(parts.skip(1).collect()).depending_on(&structure(list)))
        }
        ("coalesce", values) => first_of(values, is_present, deciding_empty),
        ("coalescelist", lists) => first_of(lists, |list| Some(list.length()? > 0), structure),
        // If all other arguments are empty constants, keep the collection intact so that a program can read it as a
        // whole.
        ("merge", maps) => only_collection(maps).or_else(|| merge(maps)),
        ("concat", lists) => only_collection(lists).or_else(|| build_list(name, lists)),
        // Terraform rejects a null argument to these functions.
        ("length" | "keys" | "values", [null]) if null.is_null() => {
            Some(Term::from(Form::Error).depending_on(&null.inputs()))
        }
        ("length", [collection]) => {
            // The length depends on which elements exist, but not on their values.
            let length = Json::from(collection.length()?);
            Some(Term::computed(Some(length), []).depending_on(&structure(collection)))
        }
        ("element", [list, index]) => element(list, index),
        ("one", [list]) => match list.items()?.pop() {
            Some(item) => Some(item),
            None => Some(Term::constant(Json::Null).depending_on(&structure(list))),
        },
        ("zipmap", [keys, values]) => {
            let pairs: Vec<_> = keys.items()?.into_iter().zip(values.items()?).collect();
            Some(collect_map(&pairs).depending_on(&structure(keys)))
        }
        _ => build_list(name, arguments),
    }
}

/// Evaluates `chomp` for a string that ends with literal text, and keeps its references.
fn chomp_template(template: &Term) -> Option<Term> {
    let mut parts = template.template_parts();
    let Form::Constant(Json::String(end)) = &mut parts.last_mut()?.form else { return None };

    end.truncate(end.trim_end_matches(['\r', '\n']).len());
    (!end.is_empty()).then(|| Term::template(parts))
}

fn build_list(name: &str, arguments: &[Term]) -> Option<Term> {
    // Each item keeps its own inputs. The list itself depends on the inputs that decide which items it has.
    let mut inputs = Inputs::default();
    for argument in arguments {
        inputs.add(&structure(argument));
    }

    let items = match (name, arguments) {
        ("concat", lists) => lists.iter().map(Term::items).collect::<Option<Vec<_>>>()?.concat(),
        ("keys", [map]) => map.pairs()?.into_iter().map(|(key, _)| key).collect(),
        ("values", [map]) => map.entries()?.into_values().collect(),
        ("distinct", [list]) => {
            let items = list.items()?;
            inputs.add(&comparing(&items));
            distinct(items)?
        }
        ("slice", [list, start, end]) => list.items()?.get(start.parse()?..end.parse()?)?.to_vec(),
        ("range", [end]) => (0..end.parse::<i64>()?.min(MAX_RANGE)).map(Term::constant).collect(),
        ("flatten", [list]) => flatten(list, &mut inputs)?,
        ("compact", [list]) => {
            let mut kept = Vec::new();
            for item in list.items()? {
                // An input that can make an item empty also decides whether the list contains that item.
                inputs.add(&deciding_empty(&item));
                if is_present(&item)? {
                    kept.push(to_primitive(&item, "string")?);
                }
            }
            kept
        }
        _ => return None,
    };

    // Dynamic blocks are joined with `concat`, which is not in the configuration, so keep the origin of their loop.
    let origin = arguments.iter().find_map(|argument| argument.origin.clone()).filter(|_| name == "concat");
    Some(Term { origin, ..Term::list(items) }.depending_on(&inputs))
}

/// Computes the value of the functions that are common in conditions and keys.
fn calculate(name: &str, arguments: &[Term]) -> Option<Json> {
    let flags = |list: &Term| list.items()?.iter().map(Term::parse).collect::<Option<Vec<bool>>>();
    let numbers = || arguments.iter().map(Term::parse).collect::<Option<Vec<i64>>>();
    let ascii = |text: &Term| text.text().filter(|text| text.is_ascii());

    Some(match (name, arguments) {
        ("alltrue", [list]) => (!flags(list)?.contains(&false)).into(),
        ("anytrue", [list]) => flags(list)?.contains(&true).into(),
        ("contains", [list, item]) => list.value()?.as_array()?.contains(&item.value()?).into(),
        ("max", _) => numbers()?.into_iter().max()?.into(),
        ("min", _) => numbers()?.into_iter().min()?.into(),
        ("length", [text]) => ascii(text)?.len().into(),
        ("lower", [text]) => ascii(text)?.to_lowercase().into(),
        ("upper", [text]) => ascii(text)?.to_uppercase().into(),
        ("startswith", [text, prefix]) => text.text()?.starts_with(&prefix.text()?).into(),
        ("endswith", [text, suffix]) => text.text()?.ends_with(&suffix.text()?).into(),
        ("chomp", [text]) => text.text()?.trim_end_matches(['\r', '\n']).into(),
        ("trimprefix", [text, prefix]) => {
            let text = text.text()?;
            text.strip_prefix(&prefix.text()?).unwrap_or(&text).into()
        }
        ("trimsuffix", [text, suffix]) => {
            let text = text.text()?;
            text.strip_suffix(&suffix.text()?).unwrap_or(&text).into()
        }
        ("basename", [path]) => plain_path(path)?.rsplit('/').next()?.into(),
        ("dirname", [path]) => plain_path(path)?.rsplit_once('/').map_or(".", |(folder, _)| folder).into(),
        ("split", [separator, text]) => {
            let separator = separator.text().filter(|separator| !separator.is_empty())?;
            text.text()?.split(&separator).collect()
        }
        ("replace", [text, search, replacement]) => {
            replace(&ascii(text)?, &search.text()?, &replacement.text()?)?.into()
        }
        _ => return None,
    })
}

/// Returns a relative path without a leading `./`, unless Terraform would simplify it further.
fn plain_path(path: &Term) -> Option<String> {
    let text = path.text()?;
    let relative = text.trim_start_matches("./");

    let is_plain = relative.split('/').all(|name| !matches!(name, "" | "." | "..") && !name.contains('\\'));
    is_plain.then(|| relative.to_owned())
}

/// Evaluates `replace`, for which a search string between slashes is a regular expression.
fn replace(text: &str, search: &str, replacement: &str) -> Option<String> {
    match search.strip_prefix('/').and_then(|rest| rest.strip_suffix('/')) {
        Some(pattern) => Some(Regex::new(pattern).ok()?.replace_all(text, replacement).into_owned()),
        None => Some(text.replace(search, replacement)),
    }
}

/// Returns `true` for a set of constant strings, such as the result of `fileset`.
fn is_fixed_set(term: &Term) -> bool {
    let Form::Set(items) = &term.form else { return false };
    items.iter().all(|item| matches!(item.form, Form::Constant(Json::String(_))))
}

fn structure(collection: &Term) -> Inputs {
    collection.shape_inputs().into_choice()
}

fn is_present(value: &Term) -> Option<bool> {
    if value.is_null() {
        return Some(false);
    }

    let is_collection = value.length().is_some();
    Some(is_collection || value.value()? != "")
}

fn is_valid(value: &Term) -> Option<bool> {
    match value.form {
        Form::Error => Some(false),
        Form::Computed(None) => None,
        _ => Some(true),
    }
}

/// Returns the first candidate that is not an error, as `try` does. The result is uncertain if it has an unknown part,
/// which may be an error that makes Terraform take the next candidate.
fn first_valid(candidates: &[Term]) -> Option<Term> {
    let mut value = first_of(candidates, is_valid, |candidate| candidate.frozen.clone().into_choice())?;
    value.frozen.is_uncertain |= value.contains(&|form| matches!(form, Form::Computed(None)));
    Some(value)
}

fn can(value: &Term) -> Option<Term> {
    let succeeds = is_valid(value)?;
    if succeeds && value.value().is_none() {
        return None;
    }

    Some(Term::constant(succeeds).depending_on(&selecting(value)))
}

/// Returns the first candidate that `accepts` approves, or `None` if a decision is unknown. The result depends on the
/// inputs of every decision up to that candidate.
fn first_of(
    candidates: &[Term],
    accepts: fn(&Term) -> Option<bool>,
    decision_inputs: fn(&Term) -> Inputs,
) -> Option<Term> {
    let mut inputs = Inputs::default();
    for candidate in candidates {
        inputs.add(&decision_inputs(candidate));
        if accepts(candidate)? {
            return Some(candidate.clone().depending_on(&inputs));
        }
    }
    Some(Term::from(Form::Error).depending_on(&inputs))
}

/// Returns the only collection in `arguments`, ignoring empty constants, so that a program can read it as a whole.
fn only_collection(arguments: &[Term]) -> Option<Term> {
    let is_empty = |term: &Term| (term.is_null() || term.length() == Some(0)) && term.inputs().names.is_empty();

    let mut remaining = arguments.iter().filter(|argument| !is_empty(argument));
    let collection = remaining.next()?;
    if collection.length().is_none() || remaining.next().is_some() {
        return None;
    }
    Some(collection.clone())
}

fn merge(maps: &[Term]) -> Option<Term> {
    let mut entries = BTreeMap::new();
    let mut later_inputs = Inputs::default();

    // Later maps take precedence, so visit them first and keep the first entry for each key.
    for map in maps.iter().rev() {
        if !map.is_null() {
            // Each entry also depends on the later maps, since adding its key to one of them would override it.
            let overriding_inputs = later_inputs.clone().into_choice();
            for (key, entry) in map.entries()? {
                entries.entry(key).or_insert_with(|| entry.depending_on(&overriding_inputs));
            }
        }
        later_inputs.add(&map.shape_inputs());
    }

    Some(Term { structure: later_inputs, ..Term::map(entries) })
}

fn element(list: &Term, index: &Term) -> Option<Term> {
    let position: i64 = index.parse()?;
    let length = i64::try_from(list.length()?).ok()?;
    let wrapped = position.checked_rem_euclid(length).unwrap_or_default();

    // An out-of-range index wraps around, in which case the result also depends on the list's length.
    let element = list.select(&Selector::Index(wrapped)).depending_on(&selecting(index));
    Some(if wrapped == position { element } else { element.depending_on(&structure(list)) })
}

fn flatten(value: &Term, inputs: &mut Inputs) -> Option<Vec<Term>> {
    if value.is_unknown() {
        return None;
    }
    let Some(items) = value.items() else { return Some(vec![value.clone()]) };
    inputs.add(&structure(value));

    let mut flattened = Vec::new();
    for item in &items {
        flattened.extend(flatten(item, inputs)?);
    }
    Some(flattened)
}

/// Evaluates `format`, supporting the verbs `%s` and `%d` without flags. The pattern can be a template.
fn format(pattern: &Term, values: &[Term]) -> Option<Term> {
    let mut values = values.iter();
    let mut parts = Vec::new();

    for part in pattern.template_parts() {
        let text = part.text()?;
        if !text.contains('%') {
            parts.push(part);
            continue;
        }

        let literal = |text: &str| Term::constant(text).depending_on(&part.inputs());
        let mut pieces = text.split('%');
        parts.push(literal(pieces.next()?));
        for piece in pieces {
            parts.push(values.next()?.clone());
            parts.push(literal(piece.strip_prefix(['s', 'd'])?));
        }
    }
    Some(Term::template(parts))
}
