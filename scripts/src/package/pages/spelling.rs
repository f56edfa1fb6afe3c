//! Chooses the names under which a page shows the fields of dynamic values.

use std::sync::Arc;

use denobridge_sdk_gen::Edition;

use crate::package::schema::Shape;

/// Gives the fields in `shape` names that a configuration can use.
///
/// Before edition 3, an open object takes no snake case, so a dynamic value with one shows the declared names.
pub(super) fn use_accepted_names(shape: &mut Shape, edition: Edition) {
    if edition < Edition::V3 {
        respell(shape, false);
    }
}

fn respell(shape: &mut Shape, is_verbatim: bool) {
    let is_verbatim = is_verbatim || (matches!(shape, Shape::Dynamic { .. }) && has_open_object(shape));

    match shape {
        Shape::List(element) | Shape::Map(element) => respell(element, is_verbatim),
        Shape::Dynamic { declared, .. } => {
            for alternative in declared {
                respell(alternative, is_verbatim);
            }
        }
        Shape::Object(properties) => {
            for property in Arc::make_mut(properties) {
                if is_verbatim {
                    property.terraform = Arc::clone(&property.script);
                }
                respell(&mut property.shape, is_verbatim);
            }
        }
        Shape::String | Shape::Bool | Shape::Number { .. } => {}
    }
}

fn has_open_object(shape: &Shape) -> bool {
    let mut fields = shape.declared_objects().into_iter().flatten();
    fields.any(|field| field.metadata.has_open_parent || has_open_object(&field.shape))
}
