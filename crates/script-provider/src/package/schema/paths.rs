//! Converts paths in script values to attribute paths.

use std::sync::Arc;

use denobridge_core::cty::{Path, PathStep};

use super::shape::{Property, Shape};

#[derive(Clone, Debug, Default)]
pub(in crate::package) struct ResolvedPath<'p> {
    pub path: Path,
    /// The property at the path, if any.
    pub property: Option<&'p Property>,
    /// The type at the path, if known.
    pub shape: Option<&'p Shape>,
    /// Whether the value or one of its parents is sensitive.
    pub sensitive: bool,
}

/// Resolves a path of script field names and indexes to the attribute that it refers to.
pub(in crate::package) fn resolve_path<'p>(properties: &'p [Property], steps: &[String]) -> ResolvedPath<'p> {
    let Some((first, rest)) = steps.split_first() else { return ResolvedPath::default() };
    let mut resolved = ResolvedPath::default();
    enter_property(properties, first, &mut resolved);

    for step in rest {
        if let Some(Shape::Object(properties)) = resolved.shape {
            enter_property(properties, step, &mut resolved);
            continue;
        }

        // A numeric step is an index, except in a map, whose keys may look like numbers.
        let path_step = match resolved.shape {
            Some(Shape::Map(_)) => key_step(step),
            _ => match step.parse() {
                Ok(index) => PathStep::Index(index),
                Err(_) => key_step(step),
            },
        };
        resolved.path.push(path_step);

        resolved.property = None;
        resolved.shape = match resolved.shape {
            Some(Shape::List(element) | Shape::Map(element)) => Some(element),
            _ => None,
        };
    }
    resolved
}

fn enter_property<'p>(properties: &'p [Property], name: &str, resolved: &mut ResolvedPath<'p>) {
    let property = properties.iter().find(|property| *property.script == *name);
    resolved.property = property;
    resolved.shape = property.map(|property| &property.shape);

    // A field without an attribute is reported at its parent.
    if let Some(property) = property {
        resolved.path.push(PathStep::Attribute(Arc::clone(&property.terraform)));
        resolved.sensitive |= property.metadata.sensitive;
    }
}

fn key_step(name: &str) -> PathStep {
    PathStep::Key(name.into())
}
