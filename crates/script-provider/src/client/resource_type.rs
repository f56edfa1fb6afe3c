//! The names by which users refer to a resource type.

use denobridge_core::well_known::PLUGIN_NAME;
use denobridge_hosts::tool::Tool;

/// Terraform's name of the generic resource.
pub(crate) const GENERIC_RESOURCE: &str = "denobridge_resource";

/// A resource type in both tools' spellings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ResourceType {
    /// Terraform's name, such as `infra_note`.
    pub terraform: String,
    /// The Pulumi package, such as `infra`.
    pub package: String,
    /// The last part of the Pulumi token, such as `Note`.
    pub pulumi: String,
    /// The names from `renamedFrom`, which a state may still have.
    pub former: Vec<ResourceType>,
}

impl ResourceType {
    /// Returns the type of the generic resource.
    pub(crate) fn generic() -> Self {
        let package = PLUGIN_NAME.to_owned();
        Self { terraform: GENERIC_RESOURCE.to_owned(), package, pulumi: "Script".to_owned(), former: Vec::new() }
    }

    pub(crate) fn is_generic(&self) -> bool {
        self.terraform == GENERIC_RESOURCE
    }

    /// Returns the name by which the users of `tool` know the type.
    pub(crate) fn name_in(&self, tool: Tool) -> String {
        match tool {
            Tool::Pulumi => format!("{}:{}", self.package, self.pulumi),
            Tool::Terraform | Tool::OpenTofu => self.terraform.clone(),
        }
    }

    /// Returns `true` if a comma-separated list names this type. A Pulumi token may omit its module.
    pub(crate) fn is_listed_in(&self, list: &str) -> bool {
        list.split(',').map(str::trim).any(|name| self.has_name(name))
    }

    /// Returns `true` if an entry of the state with this type name belongs to this type.
    pub(crate) fn is_stored_as(&self, name: &str) -> bool {
        self.has_name(name) || self.former.iter().any(|former| former.has_name(name))
    }

    fn has_name(&self, name: &str) -> bool {
        let Some((package, rest)) = name.split_once(':') else { return name == self.terraform };
        package == self.package && rest.rsplit(':').next() == Some(&self.pulumi)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_both_spellings() {
        let note = ResourceType {
            terraform: "my_app_note".into(),
            package: "my-app".into(),
            pulumi: "Note".into(),
            former: Vec::new(),
        };

        for list in ["my_app_note", "a, my-app:Note", "my-app:index:Note,", "my-app:index/note:Note"] {
            assert!(note.is_listed_in(list), "{list}");
        }
        for list in ["", "*", "note", "Note", "my_app_note_tag", "other:Note", "my-app:NoteTag"] {
            assert!(!note.is_listed_in(list), "{list}");
        }
    }
}
