//! Writes the example of a resource or data source in HCL. Secrets, and values that only the reader knows, become variables.

use std::collections::BTreeMap;

use denobridge_core::hcl;
use denobridge_core::schema::Attribute;
use serde_json::{Map, Value as Json};

use super::fields::find_property;
use crate::client::values;
use crate::package::schema::{Property, Shape};

/// Words that HCL does not read as a plain key in an object.
const KEYWORDS: [&str; 4] = ["false", "for", "null", "true"];

/// A name and its HCL expression.
type Assignment = (String, String);

/// Renders a block that sets the example's `props` and all required attributes, after its variables.
pub(super) fn render_block(
    block_type: &str,
    type_name: &str,
    short_name: &str,
    attributes: &[Attribute],
    properties: &[Property],
    props: &Json,
) -> String {
    let mut writer = ExampleWriter::default();
    let mut arguments = Vec::new();

    for attribute in attributes.iter().filter(|attribute| attribute.required || attribute.optional) {
        let Some(property) = find_property(attribute, properties) else { continue };

        // Write-only props can be inline or grouped.
        let value = match &props[&*property.script] {
            Json::Null if attribute.write_only => &props["writeOnly"][&*property.script],
            value => value,
        };
        if value.is_null() && !attribute.required {
            continue;
        }

        // The prefix avoids the names that Terraform reserves for variables, such as `version`.
        let variable = format!("{short_name}_{}", attribute.name);
        let expression = if attribute.sensitive || attribute.write_only {
            writer.secret(&variable, &property.shape)
        } else if !value.is_null() {
            writer.expression(&variable, &property.shape, value)
        } else if let Some(allowed) = property.metadata.allowed.first() {
            writer.expression(&variable, &property.shape, &values::to_json(allowed))
        } else {
            writer.variable(&variable, &property.shape, None)
        };
        arguments.push((attribute.name.to_string(), expression));
    }

    let mut blocks = Vec::new();
    for (name, settings) in &writer.variables {
        blocks.push(format!("variable \"{name}\" {}", render_body(settings)));
    }
    blocks.push(format!("{block_type} \"{type_name}\" \"example\" {}", render_body(&arguments)));
    blocks.join("\n\n")
}

#[derive(Default)]
struct ExampleWriter {
    /// The settings of each variable that the expressions refer to.
    variables: BTreeMap<String, Vec<Assignment>>,
}

impl ExampleWriter {
    /// Renders `value`. If it needs a variable, the variable is called `name`.
    fn expression(&mut self, name: &str, shape: &Shape, value: &Json) -> String {
        if let Some(description) = describe_placeholder(value) {
            return self.variable(name, shape, Some(("description", hcl::quote(&description))));
        }

        match value {
            Json::String(text) => hcl::quote(text),
            Json::Array(items) => self.array(name, shape, items),
            Json::Object(fields) => self.object(name, shape, fields),
            literal => literal.to_string(),
        }
    }

    fn array(&mut self, name: &str, shape: &Shape, items: &[Json]) -> String {
        let any = Shape::dynamic();
        let element = shape.alternatives().into_iter().find_map(|shape| match shape {
            Shape::List(element) => Some(&**element),
            _ => None,
        });

        let mut expressions = Vec::new();
        for (index, item) in items.iter().enumerate() {
            let name = if items.len() == 1 { name.to_owned() } else { format!("{name}_{index}") };
            expressions.push(self.expression(&name, element.unwrap_or(&any), item));
        }

        if expressions.iter().all(|expression| !expression.contains('\n')) {
            return format!("[{}]", expressions.join(", "));
        }
        format!("[\n{},\n]", indent(&expressions.join(",\n")))
    }

    fn object(&mut self, name: &str, shape: &Shape, fields: &Map<String, Json>) -> String {
        let any = Shape::dynamic();
        let alternatives = shape.alternatives();

        // The keys of a map stay as they are, so a field is only renamed if the value cannot be a map.
        let is_map = alternatives.iter().any(|shape| matches!(shape, Shape::Map(_) | Shape::Dynamic { .. }));
        let element = alternatives.iter().find_map(|shape| match shape {
            Shape::Map(element) => Some(&**element),
            _ => None,
        });

        let mut assignments = Vec::new();
        for (key, value) in fields {
            let property = alternatives.iter().find_map(|shape| match shape {
                Shape::Object(properties) => properties.iter().find(|property| *property.script == **key),
                _ => None,
            });

            let (key, expression) = match property {
                Some(property) => {
                    let name = format!("{name}_{}", property.terraform);
                    let key = if is_map { key.as_str() } else { &*property.terraform };
                    (key, self.field(&name, property, value))
                }
                None => {
                    let name = format!("{name}_{}", key.replace(|character| !is_word_character(character), "_"));
                    (key.as_str(), self.expression(&name, element.unwrap_or(&any), value))
                }
            };
            assignments.push((render_key(key), expression));
        }
        render_body(&assignments)
    }

    fn field(&mut self, name: &str, property: &Property, value: &Json) -> String {
        if property.metadata.sensitive {
            return self.secret(name, &property.shape);
        }
        self.expression(name, &property.shape, value)
    }

    fn secret(&mut self, name: &str, shape: &Shape) -> String {
        self.variable(name, shape, Some(("sensitive", "true".to_owned())))
    }

    /// Declares a variable, and returns a reference to it.
    fn variable(&mut self, name: &str, shape: &Shape, setting: Option<(&str, String)>) -> String {
        let ty = match shape {
            Shape::String => "string",
            Shape::Bool => "bool",
            Shape::Number { .. } => "number",
            _ => "any",
        };

        let mut settings = vec![("type".to_owned(), ty.to_owned())];
        settings.extend(setting.map(|(key, expression)| (key.to_owned(), expression)));

        self.variables.insert(name.to_owned(), settings);
        format!("var.{name}")
    }
}

/// Describes the value that a placeholder of `denobridge check` stands for. Returns `None` for any other value.
fn describe_placeholder(value: &Json) -> Option<String> {
    if let Some(reference) = value["$parent"].as_str() {
        let (resource, attribute) = reference.rsplit_once('.').unwrap_or((reference, "id"));
        return Some(format!("The {attribute} of an existing {resource}."));
    }
    value["$ask"].as_str().map(str::to_owned)
}

fn is_word_character(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

fn render_key(key: &str) -> String {
    let starts_with_letter = key.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_');
    let is_identifier = starts_with_letter && key.chars().all(is_word_character) && !KEYWORDS.contains(&key);
    if is_identifier { key.to_owned() } else { hcl::quote(key) }
}

/// Renders assignments in braces. Like `terraform fmt`, this aligns consecutive single-line assignments.
fn render_body(assignments: &[Assignment]) -> String {
    if assignments.is_empty() {
        return "{}".to_owned();
    }

    let is_single_line = |(_, expression): &Assignment| !expression.contains('\n');
    let mut lines = Vec::new();
    for group in assignments.chunk_by(|left, right| is_single_line(left) && is_single_line(right)) {
        let width = group.iter().map(|(name, _)| name.chars().count()).max().unwrap_or_default();
        lines.extend(group.iter().map(|(name, expression)| format!("{name:width$} = {expression}")));
    }

    format!("{{\n{}\n}}", indent(&lines.join("\n")))
}

fn indent(text: &str) -> String {
    format!("  {}", text.replace('\n', "\n  "))
}
