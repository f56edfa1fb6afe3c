//! Translates paths between Terraform and Pulumi names.

use denobridge_core::cty::{Path, PathStep};
use thiserror::Error;

use crate::names::{Field, ObjectNames, Shape};
use crate::path::{PropertyPath, PropertyStep};

/// An error resolving a Pulumi path in a schema.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum TranslateError {
    /// There is no such property.
    #[error("unknown property {property:?} at {}", describe_path(.at))]
    UnknownProperty {
        /// The unknown name.
        property: String,
        /// The valid prefix of the path.
        at: PropertyPath,
    },
    /// The step is of the wrong kind: an index into an object, a name in an array, or any step into a plain value.
    #[error("cannot access {part}: {} is {is}", describe_path(.at))]
    NoSuchPart {
        /// The valid prefix of the path.
        at: PropertyPath,
        /// The kind of value at that prefix.
        is: &'static str,
        /// The invalid step.
        part: String,
    },
    /// The path contains a wildcard, which Terraform paths do not support.
    #[error("unexpected wildcard `*` at {}", describe_path(.at))]
    Pattern {
        /// The part before the `*`.
        at: PropertyPath,
    },
}

fn describe_path(path: &PropertyPath) -> String {
    if path.is_root() { "the top level".to_owned() } else { format!("`{path}`") }
}

/// The current position in the schema.
#[derive(Clone, Copy)]
enum SchemaCursor<'n> {
    Object(&'n ObjectNames),
    Value(&'n Shape),
    /// A list or set that Pulumi represents as its single element.
    Flattened(&'n Shape),
}

impl<'n> SchemaCursor<'n> {
    fn from_field(field: &'n Field) -> Self {
        match field.shape.element() {
            Some(element) if field.flattened => Self::Flattened(element),
            _ => Self::from_shape(&field.shape),
        }
    }

    fn from_shape(shape: &'n Shape) -> Self {
        match shape {
            Shape::Object(names) => Self::Object(names),
            other => Self::Value(other),
        }
    }

    /// Returns the Pulumi step, if one is needed, and the next position. Returns `None` for an invalid step.
    fn to_pulumi(self, step: &PathStep) -> Option<(Option<PropertyStep>, Self)> {
        match (self, step) {
            // Pulumi paths omit the index of a flattened list's only element.
            (Self::Flattened(element), PathStep::Index(_) | PathStep::Element(_)) => {
                Some((None, Self::from_shape(element)))
            }
            (Self::Object(names), PathStep::Attribute(name) | PathStep::Key(name)) => {
                let field = names.by_terraform(name)?;
                Some((Some(PropertyStep::Name(field.pulumi.clone())), Self::from_field(field)))
            }
            // Map keys and the fields of dynamic values are user data, so they are not renamed.
            (Self::Value(shape), PathStep::Attribute(name) | PathStep::Key(name)) => {
                let next = match shape {
                    Shape::Map(element) => Self::from_shape(element),
                    Shape::Dynamic => self,
                    _ => return None,
                };
                Some((Some(PropertyStep::Name(name.clone())), next))
            }
            (Self::Value(shape), PathStep::Index(position)) => {
                let position = usize::try_from(*position).ok()?;
                let next = match shape {
                    Shape::List(element) | Shape::Set(element) => Self::from_shape(element),
                    Shape::Tuple(elements) => Self::from_shape(elements.get(position)?),
                    Shape::Dynamic => self,
                    _ => return None,
                };
                Some((Some(PropertyStep::Index(position)), next))
            }
            _ => None,
        }
    }

    fn describe(self) -> &'static str {
        match self {
            Self::Object(_) => "an object",
            Self::Flattened(_) => "a single value",
            Self::Value(shape) => match shape {
                Shape::String => "a string",
                Shape::Number => "a number",
                Shape::Bool => "a boolean",
                Shape::Dynamic => "a dynamic value",
                Shape::List(_) | Shape::Set(_) | Shape::Tuple(_) => "an array",
                Shape::Map(_) => "a map",
                Shape::Object(_) => "an object",
            },
        }
    }
}

impl ObjectNames {
    /// Replaces each [old name](Self::old_name) in a Pulumi path. Map keys, wildcards and unknown names are unchanged.
    #[must_use]
    pub fn current_path(&self, path: &PropertyPath) -> PropertyPath {
        let mut current = PropertyPath::root();
        let mut cursor = Some(SchemaCursor::Object(self));

        for mut step in path.steps().iter().cloned() {
            if let Some(SchemaCursor::Flattened(element)) = cursor {
                cursor = Some(SchemaCursor::from_shape(element));
            }

            cursor = match (cursor, &mut step) {
                (Some(SchemaCursor::Object(names)), PropertyStep::Name(name)) => names.by_pulumi(name).map(|field| {
                    name.clone_from(&field.pulumi);
                    SchemaCursor::from_field(field)
                }),
                (Some(SchemaCursor::Value(shape)), _) => shape.element().map(SchemaCursor::from_shape),
                _ => None,
            };
            current.push(step);
        }

        current
    }

    /// Translates a Terraform path to Pulumi names. The path is truncated at the first step that is not in the schema
    /// or that Pulumi cannot express, so this never fails.
    ///
    /// A set element is such a step, because its index depends on the value. To translate past it, first replace it
    /// with its index in the set's canonical order.
    #[must_use]
    pub fn to_pulumi(&self, path: &Path) -> PropertyPath {
        let mut translated = PropertyPath::root();
        let mut cursor = SchemaCursor::Object(self);

        for step in path.steps() {
            let Some((step, next)) = cursor.to_pulumi(step) else { break };
            if let Some(step) = step {
                translated.push(step);
            }
            cursor = next;
        }

        translated
    }

    /// Translates a Pulumi path to Terraform names. Set positions remain indexes; before using the path, replace each
    /// with the element at that position in the set's canonical order.
    ///
    /// # Errors
    /// The path is not in the schema or contains a wildcard.
    pub fn to_terraform(&self, path: &PropertyPath) -> Result<Path, TranslateError> {
        let mut translated = Path::root();
        let mut cursor = SchemaCursor::Object(self);

        for (position, step) in path.steps().iter().enumerate() {
            // Pulumi paths omit the index of a flattened list's only element.
            if let SchemaCursor::Flattened(element) = cursor {
                translated.push(PathStep::Index(0));
                cursor = SchemaCursor::from_shape(element);
            }

            let valid_prefix = || path.steps().iter().take(position).cloned().collect::<PropertyPath>();
            let no_such_part = || {
                let part = PropertyPath::from_iter([step.clone()]).to_string();
                TranslateError::NoSuchPart { at: valid_prefix(), is: cursor.describe(), part }
            };

            let (step, next) = match (cursor, step) {
                // In a collection, `*` is a wildcard, which a Terraform path cannot express.
                (
                    SchemaCursor::Value(Shape::List(_) | Shape::Set(_) | Shape::Tuple(_) | Shape::Map(_)),
                    PropertyStep::Name(name),
                ) if &**name == "*" => {
                    return Err(TranslateError::Pattern { at: valid_prefix() });
                }
                (SchemaCursor::Object(names), PropertyStep::Name(name)) => {
                    let field = names.by_pulumi(name).ok_or_else(|| TranslateError::UnknownProperty {
                        property: name.to_string(),
                        at: valid_prefix(),
                    })?;
                    (PathStep::Attribute(field.terraform.clone()), SchemaCursor::from_field(field))
                }
                // Map keys and the fields of dynamic values are user data, so they are not renamed.
                (SchemaCursor::Value(Shape::Map(element)), PropertyStep::Name(name)) => {
                    (PathStep::Key(name.clone()), SchemaCursor::from_shape(element))
                }
                (SchemaCursor::Value(Shape::Dynamic), PropertyStep::Name(name)) => {
                    (PathStep::Attribute(name.clone()), cursor)
                }
                (SchemaCursor::Value(shape), PropertyStep::Index(index)) => {
                    let element = element_at(shape, *index).ok_or_else(no_such_part)?;
                    let index = i64::try_from(*index).unwrap_or(i64::MAX);
                    (PathStep::Index(index), SchemaCursor::from_shape(element))
                }
                _ => return Err(no_such_part()),
            };

            translated.push(step);
            cursor = next;
        }

        Ok(translated)
    }
}

fn element_at(shape: &Shape, index: usize) -> Option<&Shape> {
    match shape {
        Shape::List(element) | Shape::Set(element) => Some(element),
        Shape::Tuple(elements) => elements.get(index),
        Shape::Dynamic => Some(shape),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use denobridge_core::cty::Type;
    use denobridge_core::schema::Nesting;

    use super::*;
    use crate::names::FieldSource;

    fn field(name: &str, shape: Shape) -> Field {
        Field {
            terraform: name.into(),
            pulumi: name.to_uppercase().into(),
            script: name.into(),
            ty: Type::Dynamic,
            shape,
            source: FieldSource::Block(Nesting::List),
            required: false,
            optional: true,
            computed: false,
            sensitive: false,
            write_only: false,
            flattened: true,
            kept_empty: false,
            is_id: false,
            annotations: None,
        }
    }

    /// A list of at most one object, which under Pulumi is the object itself.
    fn flattened_list() -> ObjectNames {
        let inside = ObjectNames::new(vec![Field { flattened: false, ..field("size", Shape::Number) }]);
        ObjectNames::new(vec![field("disk", Shape::List(Arc::new(Shape::Object(Arc::new(inside)))))])
    }

    #[test]
    fn flattened_list_omits_index_step() {
        let names = flattened_list();
        let size = Path::root().attribute("disk").index(0).attribute("size");
        assert_eq!(names.to_pulumi(&size).to_string(), "DISK.SIZE");
        assert_eq!(names.to_terraform(&"DISK.SIZE".parse().unwrap()).unwrap(), size);
        // The list and its single element have the same Pulumi path.
        assert_eq!(names.to_pulumi(&Path::root().attribute("disk").index(0)).to_string(), "DISK");
        assert_eq!(names.to_terraform(&"DISK".parse().unwrap()).unwrap(), Path::root().attribute("disk"));
        assert!(names.to_terraform(&"DISK[0]".parse().unwrap()).is_err());
    }
}
