//! Checks that a custom schema matches its model.

use std::sync::Arc;

use denobridge_core::cty::{Path, PathStep, Type};
use denobridge_core::schema::{Attribute, AttributeType, Block, IdentitySchema, Schema};

use crate::model::Model;
use crate::schema::{SchemaProblem, SchemaProblemKind};

/// Returns all mismatches between `schema` and model `M`, with their paths.
pub(super) fn find_mismatches<M: Model>(component: &str, schema: &Schema) -> Vec<SchemaProblem> {
    let mut checker = SchemaChecker { component, model: M::NAME, path: Path::root(), problems: Vec::new() };
    checker.compare_blocks(&schema.block, &M::definition().build());
    checker.problems
}

/// Describes the identity attributes that cannot be copied from a state of type `state`.
pub(super) fn unmatched_identity_attributes(identity: &IdentitySchema, state: &Type) -> Vec<String> {
    let mut problems = Vec::new();

    for attribute in &identity.attributes {
        let name = &attribute.name;
        let field_type = state.as_object().and_then(|object| object.attributes.get(name));
        if field_type != Some(&attribute.ty) {
            problems.push(format!(
                "the identity attribute \"{name}\" has no attribute of the same name and type in the model; rename \
                 it or implement `identity`"
            ));
        }
    }

    problems
}

struct SchemaChecker<'c> {
    component: &'c str,
    model: &'static str,
    path: Path,
    problems: Vec<SchemaProblem>,
}

impl SchemaChecker<'_> {
    fn with_path(&mut self, name: &Arc<str>, check: impl FnOnce(&mut Self)) {
        self.path.push(PathStep::Attribute(Arc::clone(name)));
        check(self);
        self.path.pop();
    }

    fn report(&mut self, fault: SchemaProblemKind) {
        self.problems.push(SchemaProblem { component: self.component.to_owned(), path: self.path.clone(), fault });
    }

    fn compare_types(&mut self, schema: Type, field_type: Type) {
        if schema != field_type {
            self.report(SchemaProblemKind::ModelType { model: self.model, schema, held: field_type });
        }
    }

    fn compare_blocks(&mut self, schema: &Block, model: &Block) {
        self.compare_attributes(&schema.attributes, &model.attributes, &|name| model.nested_block(name).is_some());

        // A block in the schema can also correspond to a model attribute of the same type.
        for nested in &schema.blocks {
            self.with_path(&nested.name, |checker| match model.nested_block(&nested.name) {
                Some(field) if field.nesting == nested.nesting => checker.compare_blocks(&nested.block, &field.block),
                Some(field) => checker.compare_types(nested.implied_type(), field.implied_type()),
                None => match model.attribute(&nested.name) {
                    Some(field) => checker.compare_types(nested.implied_type(), field.implied_type()),
                    None => checker.report(SchemaProblemKind::NotInModel { model: checker.model }),
                },
            });
        }

        // Report the model's fields that the schema lacks.
        let block_names = model.blocks.iter().map(|nested| &nested.name);
        let attribute_names = model.attributes.iter().map(|attribute| &attribute.name);
        for name in block_names.chain(attribute_names) {
            if schema.nested_block(name).is_none() && schema.attribute(name).is_none() {
                self.with_path(name, |checker| checker.report(SchemaProblemKind::NotInSchema { model: checker.model }));
            }
        }
    }

    fn compare_attributes(&mut self, schema: &[Attribute], fields: &[Attribute], is_block: &dyn Fn(&str) -> bool) {
        for attribute in schema {
            let field = fields.iter().find(|field| field.name == attribute.name);
            self.with_path(&attribute.name, |checker| match field {
                Some(field) => checker.compare_attribute(attribute, field),
                None if is_block(&attribute.name) => {}
                None => checker.report(SchemaProblemKind::NotInModel { model: checker.model }),
            });
        }
    }

    fn compare_attribute(&mut self, attribute: &Attribute, field: &Attribute) {
        if let AttributeType::Nested(schema) = &attribute.ty
            && let AttributeType::Nested(model) = &field.ty
            && schema.nesting == model.nesting
        {
            self.compare_attributes(&schema.attributes, &model.attributes, &|_| false);
            self.report_missing(&schema.attributes, &model.attributes);
        } else {
            self.compare_types(attribute.implied_type(), field.implied_type());
        }
    }

    fn report_missing(&mut self, schema: &[Attribute], fields: &[Attribute]) {
        for field in fields {
            if schema.iter().any(|attribute| attribute.name == field.name) {
                continue;
            }

            self.with_path(&field.name, |checker| {
                checker.report(SchemaProblemKind::NotInSchema { model: checker.model })
            });
        }
    }
}
