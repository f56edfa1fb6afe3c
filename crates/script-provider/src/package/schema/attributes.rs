//! Builds Terraform attributes, with annotations for Pulumi and for validation.

use std::sync::Arc;

use denobridge_core::cty::Type;
use denobridge_core::schema::{
    Annotations, Attribute, AttributeType, Description, DescriptionKind, NestedObject, Nesting,
};

use super::shape::{Property, Shape};

/// The source of an attribute's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::package) enum AttributeRole {
    /// Configured and stored.
    Input,
    /// Configured and write-only.
    WriteOnly,
    /// Computed by the script.
    Computed {
        /// Whether the property is declared in the sensitive state.
        sensitive: bool,
    },
    /// Configured, or computed by the script if omitted.
    OptionalComputed {
        /// Whether the property is declared in the sensitive state.
        sensitive: bool,
    },
}

/// Builds the Terraform attribute for a property.
pub(in crate::package) fn build_attribute(property: &Property, role: AttributeRole) -> Attribute {
    let name = Arc::clone(&property.terraform);
    let mut attribute = match nested_properties(&property.shape) {
        Some((nesting, properties)) => {
            let attributes = properties.iter().map(|inner| build_attribute(inner, nested_role(role))).collect();
            let ty = AttributeType::Nested(NestedObject { nesting, attributes });
            Attribute { ty, ..Attribute::new(name, Type::Dynamic) }
        }
        None => Attribute::new(name, property.shape.ty()),
    };

    let metadata = &property.metadata;
    let has_default =
        metadata.default.is_some() && matches!(role, AttributeRole::Input | AttributeRole::OptionalComputed { .. });
    match role {
        AttributeRole::Computed { .. } => attribute.computed = true,
        AttributeRole::Input | AttributeRole::WriteOnly | AttributeRole::OptionalComputed { .. } => {
            // A provider may only fill in a default if the attribute is computed.
            let may_be_computed = matches!(role, AttributeRole::OptionalComputed { .. }) || has_default;
            attribute.required = property.is_required_in_config();
            attribute.optional = !attribute.required;
            attribute.write_only = role == AttributeRole::WriteOnly;
            attribute.computed = may_be_computed && attribute.optional;
        }
    }

    if let AttributeRole::Computed { sensitive } | AttributeRole::OptionalComputed { sensitive } = role {
        attribute.sensitive = sensitive;
    }
    attribute.sensitive |= metadata.sensitive;

    attribute.description = markdown_description(metadata.description.as_deref());
    if metadata.create_only && !matches!(role, AttributeRole::Computed { .. }) {
        append_sentence(&mut attribute.description.text, "Cannot be changed after creation.");
    }

    attribute.deprecation.clone_from(&metadata.deprecation);
    attribute.annotations = Some(Arc::new(build_annotations(property, role, has_default)));
    attribute
}

/// Clears `computed` for components without a result, such as actions. Their defaults are only applied in the request
/// to the script.
pub(in crate::package) fn without_computed(attribute: Attribute) -> Attribute {
    let ty = match attribute.ty {
        AttributeType::Nested(nested) => AttributeType::Nested(NestedObject {
            attributes: nested.attributes.into_iter().map(without_computed).collect(),
            ..nested
        }),
        plain => plain,
    };
    Attribute { ty, computed: false, ..attribute }
}

/// Returns a Markdown description, which is empty for `None`.
pub(in crate::package) fn markdown_description(text: Option<&str>) -> Description {
    Description { text: text.unwrap_or_default().to_owned(), kind: DescriptionKind::Markdown }
}

/// Adds a sentence to a description, which may lack its final period.
pub(in crate::package) fn append_sentence(text: &mut String, sentence: &str) {
    text.truncate(text.trim_end().len());
    if text.ends_with(char::is_alphanumeric) {
        text.push('.');
    }
    if !text.is_empty() {
        text.push(' ');
    }
    text.push_str(sentence);
}

fn build_annotations(property: &Property, role: AttributeRole, has_default: bool) -> Annotations {
    let metadata = &property.metadata;
    let is_stored_input = matches!(role, AttributeRole::Input | AttributeRole::OptionalComputed { .. });

    Annotations {
        script_name: Some(Arc::clone(&property.script)),
        pulumi_name: Some(Arc::clone(&property.pulumi)),
        // Outputs are not validated against the enum, so that a new server value cannot drop an object from the state.
        enum_values: if matches!(role, AttributeRole::Computed { .. }) { Vec::new() } else { metadata.allowed.clone() },
        union_of: match &property.shape {
            Shape::Dynamic { union_of, .. } => union_of.clone(),
            _ => Vec::new(),
        },
        replaces: metadata.replaces && is_stored_input,
        autonamed: metadata.autonamed && is_stored_input,
        // SDKs send a default as if the user had configured it. Withhold the default if it would override an
        // environment variable, or if the prop is unreadable, since an imported object may have a different value.
        default: if has_default && !metadata.unreadable && metadata.variable.is_none() {
            metadata.default.clone()
        } else {
            None
        },
        unreadable: metadata.unreadable && is_stored_input,
        whole_number: matches!(property.shape, Shape::Number { integer: true }),
        ..Annotations::default()
    }
}

/// Returns the role of nested attributes. A value is either configured or computed as a whole.
fn nested_role(role: AttributeRole) -> AttributeRole {
    match role {
        AttributeRole::OptionalComputed { .. } => AttributeRole::Input,
        AttributeRole::Computed { .. } => AttributeRole::Computed { sensitive: false },
        other => other,
    }
}

/// Returns the nesting mode and properties of a nested attribute.
fn nested_properties(shape: &Shape) -> Option<(Nesting, &Arc<[Property]>)> {
    match shape {
        Shape::Object(properties) => Some((Nesting::Single, properties)),
        Shape::List(element) => Some((Nesting::List, object_properties(element)?)),
        Shape::Map(element) => Some((Nesting::Map, object_properties(element)?)),
        _ => None,
    }
}

fn object_properties(shape: &Shape) -> Option<&Arc<[Property]>> {
    match shape {
        Shape::Object(properties) => Some(properties),
        _ => None,
    }
}
