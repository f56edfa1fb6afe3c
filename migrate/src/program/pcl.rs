//! Prints a program in PCL, the input language of Pulumi's code generators.

use denobridge_core::cty::Path;
use denobridge_sdk_gen::{PropertyPath, PropertyStep};

use super::text::number;
use super::{Access, Declaration, Expression, Kind, Output, Program};
use crate::code::{self, Body, Part, quoted, traversal};
use crate::package::Plugin;

pub(crate) fn render_program(program: &Program, plugins: &[Plugin]) -> String {
    let mut source = Body::default();
    for plugin in plugins {
        let mut body =
            string_attributes([("baseProviderName", &plugin.name), ("baseProviderVersion", &plugin.version)]);
        if let Some(parameter) = &plugin.parameter {
            let fields =
                [("name", &plugin.package), ("version", &plugin.package_version), ("value", &parameter.encode())];
            body.block("parameterization", &[], &string_attributes(fields));
        }
        source.block("package", &[], &body);
    }
    for input in &program.inputs {
        let mut body = string_attributes([("__logicalName", &input.key)]);
        if input.is_secret {
            body.attribute("secret", &code::Expression::code(true));
        }
        let kind = match input.kind {
            Kind::String => "string",
            Kind::Number => "number",
            Kind::Bool => "bool",
            Kind::Json => "any",
        };
        source.block("config", &[&input.identifier, kind], &body);
    }
    let mut text = source.into_text();
    for (heading, declaration) in program.sections() {
        let mut block = Body::default();
        block.block("resource", &[&declaration.identifier, &declaration.token], &resource_body(declaration));
        text.extend(
            ["\n".to_owned()].into_iter().chain(heading.map(|it| format!("// {it}\n"))).chain([block.into_text()]),
        );
    }
    text
}

fn string_attributes<const N: usize>(attributes: [(&str, &String); N]) -> Body {
    let mut body = Body::default();
    attributes.into_iter().for_each(|(name, text)| body.attribute(name, &code::Expression::string(text)));
    body
}

fn resource_body(declaration: &Declaration) -> Body {
    let (mut body, mut options) = (string_attributes([("__logicalName", &declaration.name)]), Body::default());
    declaration.properties.iter().for_each(|(name, value)| body.attribute(name, &convert_expression(value)));
    for (name, value) in declaration.options().iter().filter(|(name, _)| name != "ignoreChanges") {
        options.attribute(name, &convert_expression(value));
    }
    options.references("ignoreChanges", declaration.ignore_changes.iter().map(property_traversal));
    if !options.is_empty() {
        body.block("options", &[], &options);
    }
    body
}

fn property_traversal(path: &PropertyPath) -> String {
    traversal(&path.steps().iter().fold(Path::root(), |path, step| match step {
        PropertyStep::Name(name) => path.attribute(&**name),
        PropertyStep::Index(index) => path.index(i64::try_from(*index).unwrap_or(i64::MAX)),
    }))
}

fn convert_expression(value: &Expression) -> code::Expression {
    match value {
        Expression::Null => code::Expression::code("null"),
        Expression::Bool(flag) => code::Expression::code(flag),
        Expression::Number(value) => code::Expression::Code(number(*value)),
        Expression::String(text) => code::Expression::string(text),
        Expression::List(items) => code::Expression::List(items.iter().map(convert_expression).collect()),
        Expression::Object(entries) | Expression::Map(entries) => code::Expression::Object(
            entries.iter().map(|(key, entry)| (key.clone(), convert_expression(entry))).collect(),
        ),
        Expression::Identifier(name) => code::Expression::code(name),
        Expression::Output(Output { resource, path, .. }) => {
            let step = |step: &Access| match step {
                Access::Property(name) => format!(".{name}"),
                Access::Key(key) => format!("[{}]", quoted(key)),
                Access::Index(index) => format!("[{index}]"),
            };
            code::Expression::Code(format!("{resource}{}", path.iter().map(step).collect::<String>()))
        }
        Expression::Template(parts) => {
            let parts = parts.iter().map(|part| match part {
                Expression::String(text) => Part::Text(text),
                other => Part::Code(convert_expression(other).render(0)),
            });
            code::Expression::template(parts.collect())
        }
        Expression::Digits(output) => {
            convert_expression(&Expression::Json(Box::new(Expression::Output(output.clone()))))
        }
        Expression::Json(value) => code::Expression::Call("toJSON", Box::new(convert_expression(value))),
        Expression::Base64(value) => code::Expression::Call("toBase64", Box::new(convert_expression(value))),
        Expression::Secret(value) => code::Expression::Call("secret", Box::new(convert_expression(value))),
    }
}
