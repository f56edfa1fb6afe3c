//! The `identifiers` repair: renames properties that are not valid identifiers, such as `with-dash`, `6qi` and `$ref`.
//!
//! It runs after all other naming rules, so valid names never change. Type names derive from the repaired names.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use denobridge_core::schema::ProviderSchema;

use super::fields::Builder;
use super::naming::{lower_first, pascal};
use super::{BridgedOptions, Repair, kinds, tokens};
use crate::error::SchemaError;
use crate::languages;
use crate::names::{Field, Returns, Shape};
use crate::native::{self, ComponentKind, Level};

/// Renames the invalid properties of one object. Returns the new names, keyed by the old ones.
pub(super) fn repair_properties(fields: &mut [Field]) -> BTreeMap<Arc<str>, Arc<str>> {
    repair(fields, is_reserved)
}

/// Renames the invalid parameters of a function. SDK generators do not escape keywords in parameter lists.
pub(super) fn repair_parameters(fields: &mut [Field]) {
    repair(fields, |name| is_reserved(name) || languages::is_keyword(name));
}

fn repair(fields: &mut [Field], is_reserved: fn(&str) -> bool) -> BTreeMap<Arc<str>, Arc<str>> {
    let (valid, mut invalid): (Vec<_>, Vec<_>) = fields.iter_mut().partition(|field| has_valid_name(field));
    let mut taken: BTreeSet<_> = valid.iter().map(|field| collision_key(&field.pulumi)).collect();
    // Numbering must not depend on the order in which the provider lists its attributes.
    invalid.sort_by(|left, right| left.terraform.cmp(&right.terraform));
    let mut renamed = BTreeMap::new();
    for field in invalid {
        let mut base = identifier(&field.pulumi);
        if is_reserved(&base) {
            base.push_str("Value");
        }
        let mut candidates = std::iter::once(base.clone()).chain((2..).map(|number| format!("{base}{number}")));
        let name: Arc<str> = candidates.find(|name| taken.insert(collision_key(name))).unwrap_or_default().into();
        renamed.insert(std::mem::replace(&mut field.pulumi, Arc::clone(&name)), name);
    }
    renamed
}

/// Languages accept non-ASCII letters, but Pulumi rejects them in the type token that is derived from the name.
fn has_valid_name(field: &Field) -> bool {
    let name = &field.pulumi;
    let is_letter = |character: char| character.is_alphabetic() || character == '_';
    name.starts_with(is_letter)
        && name.chars().all(|character| is_letter(character) || character.is_ascii_digit())
        && (name.is_ascii() || !has_named_type(&field.shape))
}

fn has_named_type(shape: &Shape) -> bool {
    matches!(shape, Shape::Object(_)) || shape.element().is_some_and(has_named_type)
}

/// `with-dash` → `withDash`, `6qi` → `sixQi`, `$ref` → `ref`.
fn identifier(name: &str) -> String {
    let words = pascal(&name.replace(|character: char| !character.is_ascii_alphanumeric(), "_"));
    if words.is_empty() { "value".to_owned() } else { lower_first(&words) }
}

/// Checks every level, so that an attribute has the same name in a resource and in its data source.
fn is_reserved(name: &str) -> bool {
    let levels = [Level::Provider, Level::Resource, Level::Action, Level::Function, Level::List, Level::Nested];
    levels.into_iter().any(|level| native::is_reserved(level, name))
}

/// SDK generators change case and underscores, so names must differ in more than those.
fn collision_key(name: &str) -> String {
    name.replace('_', "").to_lowercase()
}

/// Returns whether [`Repairs::with_identifiers`](super::Repairs::with_identifiers) would rename anything in the package.
/// This builds only the name tables, not the package schema.
///
/// # Errors
/// The provider cannot become a package; see [`generate_bridged`](super::generate_bridged).
pub fn needs_identifier_repair(schema: &ProviderSchema, options: &BridgedOptions) -> Result<bool, SchemaError> {
    let tokens = tokens::compute(schema, options)?;
    let repairs = options.repairs.clone().with_identifiers(false);
    let builder = Builder { package: options.package_name(), prefix: &tokens.prefix, repairs: &repairs };
    let mut needed = any_invalid(builder.configuration(&schema.provider.block, "provider configuration")?.fields());
    for (name, resource) in schema.resources.iter().filter(|(name, _)| options.offers(name)) {
        needed |= any_invalid(builder.resource(name, &resource.block, name)?.0.fields());
    }
    for (name, source) in schema.data_sources.iter().filter(|(name, _)| options.offers(name)) {
        needed |= any_invalid(builder.block(&source.block, name, 0)?.fields());
    }
    for (name, signature) in schema.functions.iter().filter(|(name, _)| options.offers(name)) {
        let (parameters, returns) = builder.function(signature, name)?;
        needed |= any_invalid(&parameters);
        needed |= match returns {
            Returns::Object(result) => any_invalid(result.fields()),
            Returns::Value(result) => contains_invalid(&result.shape),
            Returns::Fields => false,
        };
    }
    if repairs.contains(Repair::NewKinds) {
        for (kind, name, component) in kinds::offered(schema, options) {
            needed |= any_invalid(builder.of_kind(kind, &component.block, name)?.fields());
            if kind == ComponentKind::ListResource {
                needed |= any_invalid(builder.list_result(name, schema, name)?.fields());
            }
        }
    }
    Ok(needed)
}

fn any_invalid<'f>(fields: impl IntoIterator<Item = &'f Field>) -> bool {
    fields.into_iter().any(|field| !has_valid_name(field) || contains_invalid(&field.shape))
}

fn contains_invalid(shape: &Shape) -> bool {
    match shape {
        Shape::Object(names) => any_invalid(names.fields()),
        // Tuples are untyped in SDKs, and the repair skips them.
        other => other.element().is_some_and(contains_invalid),
    }
}
