//! Looks up descriptions and deprecations in the schema, because the name tables do not store them.

use std::borrow::Cow;

use denobridge_core::schema::{Attribute, AttributeType, Block, Description};

/// The part of the schema that documents one object level.
#[derive(Clone, Copy)]
pub(crate) enum DocSource<'s> {
    /// The attributes and nested blocks of a block.
    Block(&'s Block),
    /// Nested attributes.
    Attributes(&'s [Attribute]),
    /// Object types inside attribute types have no documentation.
    None,
}

/// The documentation of an attribute or block and of its children.
pub(crate) struct FieldDocs<'s> {
    pub(crate) description: Cow<'s, Description>,
    /// The provider's deprecation message, which can be empty.
    pub(crate) deprecation: Option<&'s str>,
    pub(crate) inside: DocSource<'s>,
}

impl<'s> DocSource<'s> {
    /// Looks up the documentation of an attribute or block by Terraform name.
    pub(crate) fn find(self, name: &str) -> FieldDocs<'s> {
        let attributes = match self {
            Self::Block(block) => &block.attributes,
            Self::Attributes(attributes) => attributes,
            Self::None => return FieldDocs::empty(),
        };

        if let Some(attribute) = attributes.iter().find(|attribute| &*attribute.name == name) {
            let inside = match &attribute.ty {
                AttributeType::Plain(_) => Self::None,
                AttributeType::Nested(nested) => Self::Attributes(&nested.attributes),
            };
            let description = Cow::Borrowed(&attribute.description);
            return FieldDocs { description, deprecation: attribute.deprecation.as_deref(), inside };
        }

        let Self::Block(block) = self else { return FieldDocs::empty() };
        let Some(nested) = block.nested_block(name) else { return FieldDocs::empty() };
        FieldDocs {
            description: Cow::Borrowed(&nested.block.description),
            deprecation: nested.block.deprecation.as_deref(),
            inside: Self::Block(&nested.block),
        }
    }
}

impl FieldDocs<'_> {
    fn empty() -> Self {
        Self { description: Cow::default(), deprecation: None, inside: DocSource::None }
    }
}

/// The text of a description.
pub(crate) fn description_text(description: &Description) -> String {
    description.text.trim_end().to_owned()
}

/// Appends the command that imports a resource to its description.
pub(super) fn with_import_section(description: &str, token: &str, quoted_id: &str) -> String {
    let section = format!("## Import\n\n```sh\npulumi import {token} example {quoted_id}\n```");

    if description.is_empty() { section } else { format!("{description}\n\n{section}") }
}

/// The message of a deprecation. An empty message would mean "not deprecated" to Pulumi.
pub(crate) fn deprecation_message(message: Option<&str>) -> Option<String> {
    match message? {
        "" => Some("Deprecated".to_owned()),
        text => Some(text.to_owned()),
    }
}
