//! Generates the Terraform blocks that the destination's configuration lacks.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fmt::{self, Display};

use denobridge_core::cty::{Marks, Type, Value, ValueKind, json};
use denobridge_core::mask::Secrets;
use denobridge_core::schema::Nesting;
use denobridge_sdk_gen::{Field, ObjectNames, Shape, Source};
use serde_json::Value as Json;

use super::plan::{Plan, Resource};
use super::references::{Exports, Sources};
use crate::code::{Body, Expression, Part, explicit_dependencies, is_credential, is_identifier, traversal};
use crate::console::Console;
use crate::names::{Identifiers, path_suffix, snake_case};
use crate::portability::{MAX_INLINE_JSON_LENGTH, parse_json_document};
use crate::report::Report;
use crate::terraform::configuration::Configuration;
use crate::terraform::sensitivity::{inherit_marks, is_sensitive};

/// A sensitive input variable.
pub(super) struct Variable {
    pub name: String,
    value: Json,
    /// Whether the generated code uses it. The others supply the plan after an earlier run has generated the code.
    pub is_new: bool,
    ty: Type,
    is_ephemeral: bool,
    origin: String,
}

impl Display for Variable {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}: {}", self.name, self.origin)
    }
}

pub(super) struct Code {
    pub main: String,
    /// Additions to an existing `required_providers` block, which only an override file can make.
    pub overrides: String,
    pub variables: Vec<Variable>,
}

impl Code {
    pub(super) fn new(plan: &Plan<'_>, configuration: &Configuration, report: &mut Report, console: &Console) -> Self {
        let mut writer =
            Writer { secrets: console.secrets.long(), declared: configuration.variables(), ..Writer::default() };
        let (mut blocks, mut required) = (Body::default(), BTreeMap::new());
        let used: HashSet<_> = plan.resources.iter().filter(|it| !it.is_declared).map(|it| it.provider).collect();
        // Without its block, a provider would use its default server.
        let needed: HashSet<_> =
            plan.resources.iter().filter(|it| !it.is_declared || !it.is_moved).map(|it| it.provider).collect();
        for (index, provider) in plan.providers.all.iter().enumerate() {
            let package = &plan.providers.packages[provider.package];
            let mut body = Body::default();
            if let Some(alias) = &provider.block.alias {
                body.attribute("alias", &Expression::string(alias));
            }
            let is_new = needed.contains(&index) && configuration.provider(&provider.block).is_none();
            writer.begin(format!("provider {}", provider_reference(plan, index)), is_new, true);
            writer.fill(&mut body, &package.converter.package().package.names.provider, &provider.settings, "");
            if is_new && !body.is_empty() {
                blocks.block("provider", &[&package.local_name], &body);
            }
            required.extend(
                package.requirement.iter().filter(|_| used.contains(&index)).map(|it| (&package.local_name, it)),
            );
        }
        for resource in &plan.resources {
            let body = writer.resource(plan, resource);
            if !resource.is_declared {
                for name in writer.sources.unreferenced(&writer.referenced) {
                    let warning =
                        "these arguments are computed from other resources, but the code has their current values";
                    report.warn_for_resource(format!("{}.{name}", resource.address), warning.to_owned());
                }
                blocks.block("resource", &[&resource.address.type_name, &resource.address.resource.name], &body);
            }
        }
        let (mut main, mut overrides) = (Body::default(), Body::default());
        if !required.is_empty() {
            let file = if configuration.has_required_providers() { &mut overrides } else { &mut main };
            file.block("terraform", &[], &requirements(&required));
        }
        for variable in writer.variables.iter().filter(|it| it.is_new && !writer.declared.contains(&it.name)) {
            main.block("variable", &[&variable.name], &declaration(variable));
        }
        main.append(&blocks);
        Self { main: main.into_text(), overrides: overrides.into_text(), variables: writer.variables }
    }

    /// The content of a `.tfvars.json` file for the variables that the destination does not set itself.
    pub(super) fn variable_file(&self, is_set: impl Fn(&str) -> bool) -> Json {
        let unset = self.variables.iter().filter(|variable| !is_set(&variable.name));
        unset.map(|variable| (variable.name.clone(), variable.value.clone())).collect()
    }
}

fn provider_reference(plan: &Plan<'_>, index: usize) -> String {
    let provider = &plan.providers.all[index];
    let name = &plan.providers.packages[provider.package].local_name;
    format!("{name}{}", provider.block.suffix())
}

fn requirements(required: &BTreeMap<&String, &(String, Option<String>)>) -> Body {
    let (mut providers, mut settings) = (Body::default(), Body::default());
    for (name, (source, version)) in required {
        let fields = [("source", Some(source)), ("version", version.as_ref())].into_iter();
        let fields = fields.filter_map(|(field, text)| Some((field.to_owned(), Expression::string(text?))));
        providers.attribute(name, &Expression::Object(fields.collect()));
    }
    settings.block("required_providers", &[], &providers);
    settings
}

fn declaration(variable: &Variable) -> Body {
    let mut body = Body::default();
    body.attribute("description", &Expression::string(&variable.origin));
    body.attribute("type", &type_constraint(&variable.ty));
    body.attribute("sensitive", &Expression::code(true));
    if variable.is_ephemeral {
        body.attribute("ephemeral", &Expression::code(true));
    }
    body
}

fn type_constraint(ty: &Type) -> Expression {
    let call = |name, argument| Expression::Call(name, Box::new(argument));
    match ty {
        Type::String => Expression::code("string"),
        Type::Number => Expression::code("number"),
        Type::Bool => Expression::code("bool"),
        Type::List(element) => call("list", type_constraint(element)),
        Type::Set(element) => call("set", type_constraint(element)),
        Type::Map(element) => call("map", type_constraint(element)),
        Type::Tuple(elements) => call("tuple", Expression::List(elements.iter().map(type_constraint).collect())),
        Type::Object(object) if object.attributes.keys().all(|name| is_identifier(name)) => {
            let attributes = object.attributes.iter().map(|(name, ty)| (name.to_string(), type_constraint(ty)));
            call("object", Expression::Object(attributes.collect()))
        }
        Type::Object(_) | Type::Dynamic => Expression::code("any"),
    }
}

/// Converts configurations to blocks, in which references and variables replace all secrets.
#[derive(Default)]
struct Writer {
    secrets: Secrets,
    identifiers: Identifiers,
    /// The variables of the destination.
    declared: HashSet<String>,
    variables: Vec<Variable>,
    exports: Vec<Exports>,
    /// The address of the current resource or provider.
    owner: String,
    is_new: bool,
    is_provider: bool,
    is_write_only: bool,
    sources: Sources,
    /// The index of each resource by URN.
    positions: HashMap<String, usize>,
    /// The path of each reference, and the resource that it refers to.
    referenced: Vec<(String, usize)>,
}

impl Writer {
    fn begin(&mut self, owner: String, is_new: bool, is_provider: bool) {
        (self.owner, self.is_new, self.is_provider) = (owner, is_new, is_provider);
        self.referenced.clear();
    }

    fn resource(&mut self, plan: &Plan<'_>, resource: &Resource<'_>) -> Body {
        let (address, names) = (&resource.address, resource.converter.names());
        self.begin(address.to_string(), !resource.is_declared, false);
        self.sources = Sources::from_resource(resource, &self.positions);
        self.positions.insert(resource.entry.urn.clone(), self.positions.len());
        let mut body = Body::default();
        let provider = provider_reference(plan, resource.provider);
        if address.type_name.split('_').next() != Some(&provider) {
            body.attribute("provider", &Expression::Code(provider));
        }
        self.fill(&mut body, names, &resource.config, "");

        let referenced: Vec<_> = self.referenced.iter().map(|(_, index)| *index).collect();
        let listed = explicit_dependencies(&resource.dependencies, &referenced, |it| &plan.resources[it].dependencies);
        let listed = listed.into_iter().map(|index| match &plan.resources[index].address {
            other if other.module.is_root() => other.block_address(),
            other => other.module.0.iter().take(1).map(|call| format!("module.{}", call.name)).collect(),
        });
        body.references("depends_on", listed.collect::<BTreeSet<_>>());
        let mut lifecycle = Body::default();
        if resource.prevents_destroy() {
            lifecycle.attribute("prevent_destroy", &Expression::code(true));
        }
        if resource.retains {
            lifecycle.attribute("destroy", &Expression::code(false));
        }
        lifecycle.references("ignore_changes", resource.ignore_changes.iter().map(traversal));
        if !lifecycle.is_empty() {
            body.block("lifecycle", &[], &lifecycle);
        }

        self.exports.push(Exports::from_resource(resource));
        body
    }

    /// Writes the arguments of a block, and then its nested blocks.
    fn fill(&mut self, body: &mut Body, names: &ObjectNames, object: &Value, path: &str) {
        let mut fields: Vec<_> = names.fields().collect();
        fields.sort_by_key(|field| matches!(field.source, Source::Block(_)));
        for field in fields {
            let Some(value) = object.attribute(&field.terraform).filter(|value| !value.is_null()) else {
                // A provider may store an empty collection as null.
                match (&field.shape, field.required && field.source == Source::Attribute) {
                    (Shape::List(_) | Shape::Set(_), true) => body.attribute(&field.terraform, &Expression::code("[]")),
                    (Shape::Map(_), true) => body.attribute(&field.terraform, &Expression::code("{}")),
                    _ => {}
                }
                continue;
            };
            let (name, value) = (&*field.terraform, inherit_marks(value, object));
            let path = format!("{path}{name}");
            let Source::Block(nesting) = field.source else {
                body.attribute(name, &self.argument(field, &value, &path));
                continue;
            };
            let Shape::Object(names) = field.shape.element().unwrap_or(&field.shape) else { continue };
            let blocks: Vec<(Option<&str>, &Value)> = match (nesting, value.as_entries()) {
                (Nesting::Single | Nesting::Group, _) => vec![(None, &value)],
                (Nesting::Map, Some(entries)) => entries.iter().map(|(key, block)| (Some(&**key), block)).collect(),
                _ => value.children().map(|block| (None, block)).collect(),
            };
            for (label, block) in blocks {
                let mut content = Body::default();
                self.fill(&mut content, names, &inherit_marks(block, &value), &format!("{path}."));
                if nesting != Nesting::Group || !content.is_empty() {
                    body.block(name, label.as_slice(), &content);
                }
            }
        }
    }

    fn argument(&mut self, field: &Field, value: &Value, path: &str) -> Expression {
        let is_secret =
            field.sensitive || (self.is_provider && field.shape == Shape::String && is_credential(&field.terraform));
        let value = value.clone().with_marks(if is_secret && !value.is_null() { Marks::SECRET } else { Marks::NONE });
        self.is_write_only = field.write_only;
        self.expression(&value, &field.shape, matches!(field.source, Source::NestedAttribute(_)), path)
    }

    /// Only nested attributes can be omitted from an object.
    fn expression(&mut self, value: &Value, shape: &Shape, omits_nulls: bool, path: &str) -> Expression {
        if let Some((index, reference)) = self.sources.find(&self.exports, path, value) {
            self.referenced.push((path.to_owned(), index));
            return Expression::code(reference);
        }
        if is_sensitive(value) && !self.is_write_only {
            return self.variable(value, path);
        }
        let mut texts =
            value.as_str().into_iter().chain(value.as_entries().into_iter().flatten().map(|(key, _)| &**key));
        if is_sensitive(value) || texts.any(|text| self.secrets.contains(text)) {
            // The state does not mark write-only values or copies of secrets, so the plan must not mark them either.
            return Expression::Call("nonsensitive", Box::new(self.variable(value, path)));
        }
        let element = shape.element().unwrap_or(&Shape::Dynamic);
        let literal = match (value.kind(), shape) {
            (ValueKind::Null(_) | ValueKind::Unknown(..), _) => Expression::code("null"),
            (ValueKind::Bool(flag), _) => return Expression::code(flag),
            (ValueKind::Number(number), _) => return Expression::code(number),
            (ValueKind::String(text), _) => {
                let encoded = |document| Expression::Call("jsonencode", Box::new(self.document(&document, path)));
                return parse_json_document(text)
                    .filter(|_| text.len() > MAX_INLINE_JSON_LENGTH)
                    .map(encoded)
                    .unwrap_or_else(|| self.template(text, path));
            }
            (ValueKind::Object(entries), Shape::Object(names)) => {
                let entries = entries.iter().filter(|(_, entry)| !omits_nulls || !entry.is_null());
                let entries = entries.filter_map(|(name, entry)| {
                    Some((name.to_string(), self.argument(names.by_terraform(name)?, entry, &format!("{path}.{name}"))))
                });
                Expression::Object(entries.collect())
            }
            (ValueKind::Object(entries) | ValueKind::Map(_, entries), _) => {
                let entry = |(key, entry): (&std::sync::Arc<str>, _)| {
                    (key.to_string(), self.expression(entry, element, omits_nulls, &format!("{path}.{key}")))
                };
                Expression::Object(entries.iter().map(entry).collect())
            }
            _ => {
                let item = |(index, item)| self.expression(item, element, omits_nulls, &format!("{path}[{index}]"));
                Expression::List(value.children().enumerate().map(item).collect())
            }
        };
        if *shape == Shape::Dynamic { cast_literal(literal, &value.ty()) } else { literal }
    }

    fn document(&mut self, value: &Json, path: &str) -> Expression {
        match value {
            Json::Array(items) => Expression::List(items.iter().map(|item| self.document(item, path)).collect()),
            Json::Object(entries) => Expression::Object(
                entries.iter().map(|(key, entry)| (key.clone(), self.document(entry, path))).collect(),
            ),
            Json::String(text) => self.template(text, path),
            other => Expression::code(other),
        }
    }

    /// A string with references to the generated values inside it.
    fn template(&mut self, mut text: &str, path: &str) -> Expression {
        let mut parts = Vec::new();
        while let Some((range, index, reference)) = self.sources.find_embedded(&self.exports, path, text) {
            parts.extend([Part::Text(&text[..range.start]), Part::Code(reference.to_owned())]);
            self.referenced.push((path.to_owned(), index));
            text = &text[range.end..];
        }
        parts.push(Part::Text(text));
        Expression::template(parts)
    }

    fn variable(&mut self, value: &Value, path: &str) -> Expression {
        // Code from an earlier release has the whole path in its names.
        let [whole, short] = [path, path_suffix(path)].map(|path| snake_case(&format!("{} {path}", self.owner)));
        let name = self.identifiers.unique(if self.declared.contains(&whole) { &whole } else { &short });
        let ty = value.ty();
        self.variables.push(Variable {
            name: name.clone(),
            value: json::to_json(value, &ty).unwrap_or_default(),
            is_new: self.is_new,
            is_ephemeral: self.is_write_only,
            origin: format!("`{path}` of {}", self.owner),
            ty,
        });
        Expression::Code(format!("var.{name}"))
    }
}

/// The state records the type of a dynamic value, so a literal with another type would be a change.
fn cast_literal(literal: Expression, ty: &Type) -> Expression {
    let function = match ty {
        Type::String => "tostring",
        Type::Number => "tonumber",
        Type::Bool => "tobool",
        Type::List(_) => "tolist",
        Type::Set(_) => "toset",
        Type::Map(_) => "tomap",
        Type::Dynamic | Type::Object(_) | Type::Tuple(_) => return literal,
    };
    Expression::Call(function, Box::new(literal))
}
