//! The TypeScript type of `context.config`, generated from `config` in `denobridge.json`.

use std::path::Path;

use denobridge_core::cty::{Type, json};
use serde_json::Value as Json;

use super::TypedError;
use super::folder::{MANIFEST, Manifest};
use super::schema::{Place, Property, Shape, read_object};
use denobridge_deno::library;

const HEADER: &str = "// Generated from denobridge.json by `denobridge new sdk`. Do not edit.";

/// The source of the library's config module; `None` for a package without settings.
pub fn module(manifest: &Manifest) -> Result<Option<String>, TypedError> {
    let Some(schema) = &manifest.config else { return Ok(None) };
    let properties = read_object(schema, &Place::new(MANIFEST, "config"))?;
    let (secret, plain): (Vec<_>, Vec<_>) = properties.into_iter().partition(|property| property.facts.sensitive);
    let mut fields = fields(&plain);
    if !secret.is_empty() {
        let optional = if secret.iter().any(is_always_set) { "" } else { "?" };
        fields += &format!("sensitive{optional}: {};\n", object(&secret));
    }
    Ok(Some(format!(
        "{HEADER}\n// deno-fmt-ignore-file\n\n/** The provider's configuration. */\nexport type ProviderConfig = {};\n",
        braces(&fields)
    )))
}

/// A warning if the generated type in a package folder no longer matches the manifest.
pub(super) fn outdated(folder: &Path) -> Option<String> {
    let path = folder.join(library::FOLDER).join(library::CONFIG_MODULE);
    let stored = std::fs::read_to_string(path).ok().filter(|text| text.starts_with(HEADER))?;
    let current = module(&Manifest::of_folder(folder).ok()?).ok()?.unwrap_or_default();
    stored.lines().ne(current.lines()).then(|| {
        format!(
            "the type of `context.config` does not match `config` in {MANIFEST}\nhint: run `denobridge new sdk` in {}",
            folder.display()
        )
    })
}

fn is_always_set(property: &Property) -> bool {
    property.required || property.facts.default.as_ref().is_some_and(|default| !default.is_null())
}

fn object(properties: &[Property]) -> String {
    braces(&fields(properties))
}

fn braces(fields: &str) -> String {
    if fields.is_empty() {
        return "Record<string, never>".to_owned();
    }
    format!("{{\n  {}\n}}", fields.trim_end().replace('\n', "\n  "))
}

fn fields(properties: &[Property]) -> String {
    properties.iter().map(field).collect()
}

fn field(property: &Property) -> String {
    let comment = property.facts.description.as_ref().map(|text| format!("/** {} */\n", text.replace("*/", "*\\/")));
    let name = Json::from(&*property.script);
    let optional = if is_always_set(property) { "" } else { "?" };
    let literals = property.facts.allowed.iter().filter_map(|value| json::to_json(value, &value.ty()).ok());
    let literals = union(literals.map(|literal| literal.to_string())).filter(|_| !property.shape.has_object());
    let null = if property.is_null_if_absent() { " | null" } else { "" };
    let ty = literals.unwrap_or_else(|| shape(&property.shape));
    format!("{}{name}{optional}: {ty}{null};\n", comment.unwrap_or_default())
}

fn shape(of: &Shape) -> String {
    match of {
        Shape::Object(properties) => object(properties),
        Shape::List(element) => format!("Array<{}>", shape(element)),
        Shape::Map(element) => format!("Record<string, {}>", shape(element)),
        Shape::Anything { union_of, .. } => union(union_of.iter().map(value_type)).unwrap_or_else(|| "unknown".into()),
        primitive => value_type(&primitive.ty()),
    }
}

fn value_type(ty: &Type) -> String {
    match ty {
        Type::String => "string".into(),
        Type::Number => "number".into(),
        Type::Bool => "boolean".into(),
        Type::List(element) => format!("Array<{}>", value_type(element)),
        Type::Map(element) => format!("Record<string, {}>", value_type(element)),
        _ => "unknown".into(),
    }
}

fn union(members: impl Iterator<Item = String>) -> Option<String> {
    members.reduce(|union, member| format!("{union} | {member}"))
}
