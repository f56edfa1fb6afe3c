//! The TypeScript type of `context.config`, generated from `config` in `denobridge.json`.

use std::path::Path;

use denobridge_core::cty::{Type, json};
use denobridge_core::hinted::Hinted;
use denobridge_deno::imports::library_copy;
use denobridge_deno::library;
use serde_json::Value as Json;

use super::ProviderError;
use super::manifest::{MANIFEST, Manifest};
use super::schema::{Property, SchemaLocation, Shape, read_object};

const HEADER: &str = "// Generated from denobridge.json by `denobridge new sdk`. Do not edit.";

/// Returns the source of the library's config module; `None` for a package without settings.
pub fn generate_module(manifest: &Manifest) -> Result<Option<String>, ProviderError> {
    let Some(schema) = &manifest.config else { return Ok(None) };
    let properties = read_object(schema, &SchemaLocation::new(MANIFEST, "config"))?;
    let (secret, plain): (Vec<_>, Vec<_>) =
        properties.into_iter().partition(|property| property.metadata.in_sensitive_config);

    let mut fields = render_fields(&plain);
    if !secret.is_empty() {
        fields += &format!("sensitive: {};\n", render_object(&secret));
    }

    Ok(Some(format!(
        "{HEADER}\n// deno-fmt-ignore-file\n\n/** The provider's configuration. */\nexport type ProviderConfig = {};\n",
        wrap_in_braces(&fields)
    )))
}

/// Returns a warning if the generated type in a package folder no longer matches the manifest.
pub fn outdated_warning(dir: &Path) -> Option<String> {
    let path = dir.join(library::VENDOR_DIR).join(library::CONFIG_MODULE);
    let stored = std::fs::read_to_string(path).ok().filter(|text| text.starts_with(HEADER))?;

    // The user of a stored package cannot update its copy.
    if library_copy::is_stored(dir) {
        return None;
    }

    // An invalid manifest is reported when the package is loaded.
    let manifest = Manifest::of_folder(dir).ok()?;
    let current = generate_module(&manifest).ok()?.unwrap_or_default();
    if stored.lines().eq(current.lines()) {
        return None;
    }

    let message = format!("the type of `context.config` does not match `config` in {MANIFEST}");
    Some(Hinted::new(message).or_hint(format!("run `denobridge new sdk` in {}", dir.display())).to_string())
}

fn is_always_set(property: &Property) -> bool {
    property.required || property.metadata.default.as_ref().is_some_and(|default| !default.is_null())
}

fn render_object(properties: &[Property]) -> String {
    wrap_in_braces(&render_fields(properties))
}

fn wrap_in_braces(fields: &str) -> String {
    if fields.is_empty() {
        return "Record<string, never>".to_owned();
    }
    format!("{{\n  {}\n}}", fields.trim_end().replace('\n', "\n  "))
}

fn render_fields(properties: &[Property]) -> String {
    properties.iter().map(render_field).collect()
}

fn render_field(property: &Property) -> String {
    let comment = match &property.metadata.description {
        Some(text) => format!("/** {} */\n", text.replace("*/", "*\\/")),
        None => String::new(),
    };
    let name = Json::from(&*property.script);
    let optional = if is_always_set(property) { "" } else { "?" };

    // Render an enum as a union of its literal values.
    let literals = property
        .metadata
        .allowed
        .iter()
        .filter_map(|value| json::to_json(value, &value.ty()).ok())
        .map(|literal| literal.to_string());
    let ty = match render_union(literals) {
        Some(union) if !property.shape.contains_object() => union,
        _ => render_shape(&property.shape),
    };

    let null = if property.is_null_if_absent() { " | null" } else { "" };
    format!("{comment}{name}{optional}: {ty}{null};\n")
}

fn render_shape(shape: &Shape) -> String {
    match shape {
        Shape::Object(properties) => render_object(properties),
        Shape::List(element) => format!("Array<{}>", render_shape(element)),
        Shape::Map(element) => format!("Record<string, {}>", render_shape(element)),
        Shape::Dynamic { union_of, .. } => {
            render_union(union_of.iter().map(render_type)).unwrap_or_else(|| "unknown".into())
        }
        primitive => render_type(&primitive.ty()),
    }
}

fn render_type(ty: &Type) -> String {
    match ty {
        Type::String => "string".into(),
        Type::Number => "number".into(),
        Type::Bool => "boolean".into(),
        Type::List(element) => format!("Array<{}>", render_type(element)),
        Type::Map(element) => format!("Record<string, {}>", render_type(element)),
        _ => "unknown".into(),
    }
}

fn render_union(members: impl Iterator<Item = String>) -> Option<String> {
    members.reduce(|union, field| format!("{union} | {field}"))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use serde_json::json;

    use super::*;

    #[test]
    fn reports_outdated_type_unless_stored() {
        let dir = tempfile::tempdir().unwrap();
        let manifest = json!({ "config": { "properties": { "token": { "type": "string", "x-sensitive": true } } } });
        fs::write(dir.path().join(MANIFEST), manifest.to_string()).unwrap();

        let current = generate_module(&Manifest::of_folder(dir.path()).unwrap()).unwrap().unwrap();
        assert!(current.contains("  sensitive: {\n    \"token\"?: string;"), "{current}");

        let path = dir.path().join(library::VENDOR_DIR).join(library::CONFIG_MODULE);
        fs::create_dir_all(path.parent().unwrap()).unwrap();

        fs::write(&path, &current).unwrap();
        assert_eq!(outdated_warning(dir.path()), None);

        fs::write(&path, current.replace("token", "password")).unwrap();
        assert!(outdated_warning(dir.path()).is_some());

        library_copy::mark_stored(dir.path()).unwrap();
        assert_eq!(outdated_warning(dir.path()), None);
    }
}
