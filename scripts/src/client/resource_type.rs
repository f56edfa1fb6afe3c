//! The names by which users refer to a resource type.

/// A resource type in both tools' spellings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ResourceType {
    /// Terraform's name, such as `infra_note`.
    pub terraform: String,
    /// The Pulumi package, such as `infra`.
    pub package: String,
    /// The last part of the Pulumi token, such as `Note`.
    pub pulumi: String,
}

impl ResourceType {
    /// Returns `true` if a comma-separated list names this type. A Pulumi token may omit its module.
    pub(crate) fn is_listed_in(&self, list: &str) -> bool {
        list.split(',').map(str::trim).any(|name| name == self.terraform || self.has_token(name))
    }

    fn has_token(&self, token: &str) -> bool {
        let Some((package, rest)) = token.split_once(':') else { return false };
        package == self.package && rest.rsplit(':').next() == Some(&self.pulumi)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_both_spellings() {
        let note = ResourceType { terraform: "my_app_note".into(), package: "my-app".into(), pulumi: "Note".into() };

        for list in ["my_app_note", "a, my-app:Note", "my-app:index:Note,", "my-app:index/note:Note"] {
            assert!(note.is_listed_in(list), "{list}");
        }
        for list in ["", "*", "note", "Note", "my_app_note_tag", "other:Note", "my-app:NoteTag"] {
            assert!(!note.is_listed_in(list), "{list}");
        }
    }
}
