//! Prints a program in PCL, the input language of Pulumi's code generators.

use std::fmt::Write as _;

use denobridge_core::cty::Path;
use denobridge_sdk_gen::{PropertyPath, PropertyStep};

use super::formatting::{comment_lines, number_literal};
use super::{Accessor, ConfigType, Declaration, Expression, OutputReference, Program};
use crate::hcl_writer::{self, Body, TemplatePart, format_traversal, quoted};
use crate::package::Plugin;

pub(crate) fn render_program(program: &Program, plugins: &[Plugin]) -> String {
    let mut source = Body::default();
    for plugin in plugins {
        let mut body =
            string_attributes([("baseProviderName", &plugin.name), ("baseProviderVersion", &plugin.version)]);
        if let Some(parameter) = &plugin.parameter {
            let fields =
                [("name", &plugin.package), ("version", &plugin.package_version), ("value", &parameter.encode())];
            body.add_block("parameterization", &[], &string_attributes(fields));
        }
        source.add_block("package", &[], &body);
    }

    // `__logicalName` preserves the configuration key, which can differ from the identifier in the code.
    for input in &program.inputs {
        let mut body = string_attributes([("__logicalName", &input.key)]);
        if input.is_secret {
            body.add_attribute("secret", &hcl_writer::Expression::code(true));
        }
        if let Some(default) = &input.default {
            body.add_attribute("default", &convert_expression(default));
        }
        if !input.comments.is_empty() {
            body.add_attribute("description", &hcl_writer::Expression::string(&input.comments.join("\n")));
        }

        let kind = match input.kind {
            ConfigType::String => "string",
            ConfigType::Integer | ConfigType::Number => "number",
            ConfigType::Bool => "bool",
            ConfigType::Json => "any",
        };
        source.add_block("config", &[&input.identifier, kind], &body);
    }

    let mut text = source.into_string();
    for (heading, declaration) in program.sections() {
        let mut block = Body::default();
        if declaration.is_call {
            block.add_attribute(&declaration.identifier, &invocation(declaration));
        } else {
            block.add_block("resource", &[&declaration.identifier, &declaration.token], &resource_body(declaration));
        }

        text.push('\n');
        if let Some(heading) = heading {
            let _ = writeln!(text, "// {heading}");
        }
        text.push_str(&comment_lines(&declaration.comments, "//"));
        text.push_str(&block.into_string());
    }

    for output in &program.outputs {
        let mut body = string_attributes([("__logicalName", &output.name)]);
        body.add_attribute("value", &convert_expression(&output.value));

        let mut block = Body::default();
        block.add_block("output", &[&output.identifier], &body);
        let _ = write!(text, "\n{}{}", comment_lines(&output.comments, "//"), block.into_string());
    }

    text
}

fn string_attributes<const N: usize>(attributes: [(&str, &String); N]) -> Body {
    let mut body = Body::default();
    for (name, text) in attributes {
        body.add_attribute(name, &hcl_writer::Expression::string(text));
    }
    body
}

fn resource_body(declaration: &Declaration) -> Body {
    let mut body = string_attributes([("__logicalName", &declaration.name)]);
    for (name, value) in &declaration.properties {
        body.add_attribute(name, &convert_expression(value));
    }

    let mut options = Body::default();
    for (name, value) in declaration.options().iter().filter(|(name, _)| name != "ignoreChanges") {
        options.add_attribute(name, &convert_expression(value));
    }
    options.add_references("ignoreChanges", declaration.ignore_changes.iter().map(property_traversal));

    if !options.is_empty() {
        body.add_block("options", &[], &options);
    }
    body
}

fn invocation(call: &Declaration) -> hcl_writer::Expression {
    let mut arguments = vec![Expression::String(call.token.clone()), Expression::Object(call.properties.clone())];
    let options = call.options();
    if !options.is_empty() {
        arguments.push(Expression::Object(options));
    }

    let arguments: Vec<_> = arguments.iter().map(|argument| convert_expression(argument).render(0)).collect();
    hcl_writer::Expression::Code(format!("invoke({})", arguments.join(", ")))
}

fn property_traversal(path: &PropertyPath) -> String {
    let traversal = path.steps().iter().fold(Path::root(), |path, step| match step {
        PropertyStep::Name(name) => path.attribute(&**name),
        PropertyStep::Index(index) => path.index(i64::try_from(*index).unwrap_or(i64::MAX)),
    });
    format_traversal(&traversal)
}

fn convert_expression(value: &Expression) -> hcl_writer::Expression {
    match value {
        Expression::Null => hcl_writer::Expression::code("null"),
        Expression::Bool(flag) => hcl_writer::Expression::code(flag),
        Expression::Number(value) => hcl_writer::Expression::Code(number_literal(*value)),
        Expression::String(text) => hcl_writer::Expression::string(text),
        Expression::List(items) => hcl_writer::Expression::List(items.iter().map(convert_expression).collect()),
        Expression::Object(entries) | Expression::Map(entries) => hcl_writer::Expression::Object(
            entries.iter().map(|(key, entry)| (key.clone(), convert_expression(entry))).collect(),
        ),
        Expression::Identifier(name) => hcl_writer::Expression::code(name),
        Expression::File(function, path) => {
            hcl_writer::Expression::call(function.pulumi_name(), [hcl_writer::Expression::string(path)])
        }
        Expression::Result(OutputReference { resource, path, .. })
        | Expression::Field(OutputReference { resource, path, .. })
        | Expression::Output(OutputReference { resource, path, .. }) => {
            let steps: String = path
                .iter()
                .map(|step| match step {
                    Accessor::Property(name) => format!(".{name}"),
                    Accessor::Key(key) => format!("[{}]", quoted(key)),
                    Accessor::Index(index) => format!("[{index}]"),
                })
                .collect();
            hcl_writer::Expression::Code(format!("{resource}{steps}"))
        }
        Expression::Template(parts) => {
            let parts = parts.iter().map(|part| match part {
                Expression::String(text) => TemplatePart::Text(text),
                other => TemplatePart::Code(convert_expression(other).render(0)),
            });
            hcl_writer::Expression::template(parts.collect())
        }
        // The JSON encoding of an integer is its decimal text.
        Expression::Digits(value) | Expression::Json(value) => {
            hcl_writer::Expression::call("toJSON", [convert_expression(value)])
        }
        Expression::Base64(value) => hcl_writer::Expression::call("toBase64", [convert_expression(value)]),
        Expression::Secret(value) => hcl_writer::Expression::call("secret", [convert_expression(value)]),
    }
}
