//! Rejects schemas that Terraform would refuse to load or would crash on later.

use std::collections::BTreeSet;

use denobridge_core::cty::{Path, PathStep, Type};
use denobridge_core::limits::MAX_DEPTH;
use denobridge_core::schema::{Attribute, AttributeType, Block, IdentitySchema, NestedBlock, Nesting, Schema};

use super::error::{SchemaProblem, SchemaProblemKind};

/// The kind of schema, which selects the validation rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SchemaKind {
    /// A provider's own configuration.
    Provider,
    /// A managed resource.
    Resource,
    /// A data source, ephemeral resource, list resource or action.
    Other,
}

/// Terraform's meta-arguments for resources, data sources and actions.
const RESERVED_NAMES: [&str; 7] =
    ["connection", "count", "depends_on", "for_each", "lifecycle", "provider", "provisioner"];

/// Names that Terraform uses or reserves in provider blocks.
const RESERVED_PROVIDER_NAMES: [&str; 6] = ["alias", "count", "depends_on", "for_each", "source", "version"];

/// Returns whether Terraform reserves `name` at the top level of this kind of schema.
#[must_use]
pub fn is_reserved(kind: SchemaKind, name: &str) -> bool {
    let names: &[&str] = match kind {
        SchemaKind::Provider => &RESERVED_PROVIDER_NAMES,
        SchemaKind::Resource | SchemaKind::Other => &RESERVED_NAMES,
    };
    names.contains(&name)
}

/// Returns all errors in a schema, with their paths. `component` labels the errors.
#[must_use]
pub fn check(component: &str, kind: SchemaKind, schema: &Schema) -> Vec<SchemaProblem> {
    let mut checker =
        SchemaChecker { component, kind, path: Path::root(), nesting: NestingContext::default(), problems: Vec::new() };
    if schema.version < 0 {
        checker.report(SchemaProblemKind::NegativeVersion(schema.version));
    }
    checker.check_block(&schema.block);
    checker.problems
}

/// Returns all errors in an identity schema.
#[must_use]
pub fn check_identity(component: &str, schema: &IdentitySchema) -> Vec<SchemaProblem> {
    let kind = SchemaKind::Other;
    let mut checker =
        SchemaChecker { component, kind, path: Path::root(), nesting: NestingContext::default(), problems: Vec::new() };
    if schema.version < 0 {
        checker.report(SchemaProblemKind::NegativeVersion(schema.version));
    }

    let mut names = BTreeSet::new();
    for attribute in &schema.attributes {
        checker.with_path(&attribute.name, |checker| {
            if !is_identifier(&attribute.name) {
                checker.report(SchemaProblemKind::Name);
            }
            if !names.insert(&attribute.name) {
                checker.report(SchemaProblemKind::Duplicate);
            }

            // Terraform only allows primitives and lists of primitives in an identity.
            let is_supported_type = match &attribute.ty {
                Type::List(element) => element.is_primitive(),
                ty => ty.is_primitive(),
            };
            if !is_supported_type {
                checker.report(SchemaProblemKind::IdentityType(attribute.ty.clone()));
            }

            // Exactly one of the two flags must be set.
            if attribute.required_for_import == attribute.optional_for_import {
                checker.report(SchemaProblemKind::IdentityFlag);
            }
        });
    }

    checker.problems
}

/// The nesting context of the current attribute.
#[derive(Clone, Copy, Default)]
struct NestingContext {
    collection: bool,
    set: bool,
    depth: usize,
}

impl NestingContext {
    fn nested(self, nesting: Nesting) -> Self {
        Self {
            collection: self.collection || matches!(nesting, Nesting::List | Nesting::Set | Nesting::Map),
            set: self.set || nesting == Nesting::Set,
            // A level for the collection and one for the object.
            depth: self.depth + 2,
        }
    }
}

struct SchemaChecker<'c> {
    component: &'c str,
    kind: SchemaKind,
    path: Path,
    nesting: NestingContext,
    problems: Vec<SchemaProblem>,
}

impl SchemaChecker<'_> {
    fn report(&mut self, fault: SchemaProblemKind) {
        self.problems.push(SchemaProblem { component: self.component.to_owned(), path: self.path.clone(), fault });
    }

    fn report_if(&mut self, condition: bool, error: SchemaProblemKind) {
        if condition {
            self.report(error);
        }
    }

    fn with_path(&mut self, name: &std::sync::Arc<str>, check: impl FnOnce(&mut Self)) {
        self.path.push(PathStep::Attribute(std::sync::Arc::clone(name)));
        check(self);
        self.path.pop();
    }

    fn with_nesting(&mut self, nesting: Nesting, check: impl FnOnce(&mut Self)) {
        let outer = self.nesting;
        self.nesting = outer.nested(nesting);

        // Report excessive depth once and stop descending.
        if self.nesting.depth > MAX_DEPTH {
            self.report(SchemaProblemKind::TooDeep(MAX_DEPTH));
        } else {
            check(self);
        }

        self.nesting = outer;
    }

    fn check_block(&mut self, block: &Block) {
        self.check_attributes(&block.attributes, &mut BTreeSet::new());

        let mut names: BTreeSet<&str> = block.attributes.iter().map(|attribute| &*attribute.name).collect();
        for nested in &block.blocks {
            self.with_path(&nested.name, |checker| {
                checker.report_if(!is_valid_block_name(&nested.name), SchemaProblemKind::Name);
                checker.report_if(!names.insert(&nested.name), SchemaProblemKind::Duplicate);
                checker.check_reserved(&nested.name);
                checker.check_nested_block(nested);
            });
        }
    }

    fn check_attributes<'a>(&mut self, attributes: &'a [Attribute], names: &mut BTreeSet<&'a str>) {
        for attribute in attributes {
            self.with_path(&attribute.name, |checker| {
                checker.report_if(!is_identifier(&attribute.name), SchemaProblemKind::Name);
                checker.report_if(!names.insert(&attribute.name), SchemaProblemKind::Duplicate);
                checker.check_reserved(&attribute.name);
                checker.check_flags(attribute);
                checker.check_values(attribute);
                checker.check_attribute_type(attribute);
            });
        }
    }

    fn check_reserved(&mut self, name: &str) {
        let is_top_level = self.path.steps().len() == 1;
        self.report_if(is_top_level && is_reserved(self.kind, name), SchemaProblemKind::Reserved);
    }

    fn check_flags(&mut self, attribute: &Attribute) {
        let Attribute { required, optional, computed, write_only, .. } = *attribute;
        self.report_if(!required && !optional && !computed, SchemaProblemKind::NoFlag);
        self.report_if(required && optional, SchemaProblemKind::RequiredAndOptional);
        self.report_if(required && computed, SchemaProblemKind::RequiredAndComputed);
        self.report_if(write_only && computed, SchemaProblemKind::WriteOnlyComputed);
        self.report_if(write_only && self.nesting.set, SchemaProblemKind::WriteOnlyInSet);
        self.report_if(write_only && self.kind != SchemaKind::Resource, SchemaProblemKind::WriteOnlyKind);

        let Some(annotations) = &attribute.annotations else { return };
        self.report_if(annotations.keeps_state && !computed, SchemaProblemKind::KeepsWithoutComputed);
        if annotations.default.is_some() {
            self.report_if(required, SchemaProblemKind::RequiredDefault);
            self.report_if(write_only, SchemaProblemKind::WriteOnlyDefault);
            self.report_if(computed && !optional && !required, SchemaProblemKind::ComputedOnlyDefault);
        }
    }

    fn check_values(&mut self, attribute: &Attribute) {
        let Some(annotations) = &attribute.annotations else { return };
        let expected = attribute.implied_type();

        if let Some(default) = &annotations.default {
            self.report_if(default.is_null() || !default.is_wholly_known(), SchemaProblemKind::DefaultNotKnown);
            let actual = default.ty();
            if !actual.conforms_to(&expected) {
                self.report(SchemaProblemKind::DefaultType { wanted: expected.clone(), found: actual });
            }
        }

        // An allowed value may describe either the whole attribute or its elements, at any depth.
        for value in &annotations.enum_values {
            let actual = value.ty();
            let mut allowed_types = std::iter::successors(Some(&expected), |ty| ty.element());
            if !allowed_types.any(|ty| actual.conforms_to(ty)) {
                self.report(SchemaProblemKind::EnumType { wanted: expected.clone(), found: actual });
            }
        }
    }

    fn check_attribute_type(&mut self, attribute: &Attribute) {
        match &attribute.ty {
            AttributeType::Plain(ty) => {
                let depth = self.nesting.depth + ty.depth();
                self.report_if(depth > MAX_DEPTH, SchemaProblemKind::TooDeep(MAX_DEPTH));

                let dynamic = has_dynamic_in_collection(ty) || (self.nesting.collection && ty.has_dynamic());
                self.report_if(dynamic, SchemaProblemKind::DynamicInCollection);
            }
            AttributeType::Nested(nested) => {
                self.report_if(nested.nesting == Nesting::Group, SchemaProblemKind::GroupAttribute);
                self.with_nesting(nested.nesting, |checker| {
                    checker.check_attributes(&nested.attributes, &mut BTreeSet::new())
                });
            }
        }
    }

    fn check_nested_block(&mut self, nested: &NestedBlock) {
        let min = nested.min_items;
        let max = nested.max_items;
        match nested.nesting {
            Nesting::Single => self.report_if(min > 1 || max > 1 || min > max, SchemaProblemKind::SingleItemBounds),
            Nesting::Group | Nesting::Map => {
                self.report_if(min > 0 || max > 0, SchemaProblemKind::ItemBoundsNotAllowed);
            }
            Nesting::List | Nesting::Set => {
                self.report_if(max > 0 && min > max, SchemaProblemKind::ItemBounds { min, max });
            }
        }

        if nested.block.computed {
            let is_invalid = min > 0 || nested.nesting == Nesting::Group || !is_fully_computed(&nested.block);
            self.report_if(is_invalid, SchemaProblemKind::ComputedBlock);
        }

        self.with_nesting(nested.nesting, |checker| checker.check_block(&nested.block));
    }
}

fn is_fully_computed(block: &Block) -> bool {
    block.attributes.iter().all(|attribute| attribute.computed)
        && block.blocks.iter().all(|nested| nested.block.computed)
}

/// Whether `dynamic` is anywhere inside a list, set or map.
fn has_dynamic_in_collection(ty: &Type) -> bool {
    match ty {
        Type::String | Type::Number | Type::Bool | Type::Dynamic => false,
        Type::List(element) | Type::Set(element) | Type::Map(element) => element.has_dynamic(),
        Type::Object(object) => object.attributes.values().any(has_dynamic_in_collection),
        Type::Tuple(elements) => elements.iter().any(has_dynamic_in_collection),
    }
}

fn is_valid_block_name(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_')
}

fn is_identifier(name: &str) -> bool {
    is_valid_block_name(name) && !name.starts_with(|first: char| first.is_ascii_digit())
}
