//! The attributes that hold the hashes of props with `x-contents`.

use denobridge_core::cty::Type;
use denobridge_core::schema::Attribute;
use denobridge_sdk_gen::ComponentKind;

use super::AttributeLayout;
use crate::package::ProviderError;
use crate::package::error::SchemaErrorKind;
use crate::package::schema::{Property, SchemaLocation, markdown_description};

/// Follows the name of a prop in the name of its hash attribute.
pub(super) const HASH_SUFFIX: &str = "_contents_hash";

impl Property {
    /// Returns the name of the attribute that holds the hash of this prop's contents.
    pub(super) fn hash_attribute(&self) -> String {
        format!("{}{HASH_SUFFIX}", self.terraform)
    }
}

impl AttributeLayout {
    /// Returns the props with `x-contents`. Only a resource has a state to compare their contents with.
    pub(super) fn contents_props(&self) -> impl Iterator<Item = &Property> {
        let is_resource = self.kind() == ComponentKind::Resource;
        self.props.iter().filter(move |property| is_resource && property.metadata.contents.is_some())
    }

    pub(super) fn hash_attributes(&self) -> impl Iterator<Item = Attribute> {
        self.contents_props().map(|property| Attribute {
            computed: true,
            sensitive: property.metadata.sensitive,
            description: markdown_description(Some(&format!("The hash of the contents of `{}`.", property.terraform))),
            ..Attribute::new(property.hash_attribute(), Type::String)
        })
    }

    /// Checks that the script in `file` declares no property with the name of a hash.
    pub(super) fn check_hash_names(&self, file: &str) -> Result<(), ProviderError> {
        for property in self.contents_props() {
            let name = property.hash_attribute();

            let mut declared = self.props.iter().chain(&self.write_only).chain(&self.state).chain(&self.sensitive);
            if let Some(other) = declared.find(|other| *other.terraform == name) {
                let location = SchemaLocation::new(file, "props").property(&property.script).property("x-contents");
                return Err(location.error(SchemaErrorKind::SameName { other: other.script.to_string(), name }));
            }
        }
        Ok(())
    }
}
