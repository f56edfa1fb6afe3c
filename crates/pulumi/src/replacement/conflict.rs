//! Finds evidence that the old and new objects of a replacement cannot exist at once.
//!
//! When in doubt, the detector reports no conflict. Creating the new object first may then fail, but deletes nothing.

use std::cmp::Reverse;

use denobridge_core::cty::{Path, Value, ValueKind};
use denobridge_core::schema::IdentitySchema;
use denobridge_sdk_gen::{Field, ObjectNames};

use super::tracking::forecast::{ReplacedOutputs, find_word};
use crate::resource::ResourcePlan;

/// The minimum length of an ID that counts as server-generated. A shorter ID, such as a serial number, can equal a
/// constant by coincidence.
const MIN_GENERATED_ID_LENGTH: usize = 12;

/// Attributes that set the scope in which a name or ID is unique. They are often not part of the name or the ID.
const SCOPE_ATTRIBUTES: [&str; 3] = ["namespace", "project", "region"];

/// Suffixes of attributes that can refer to the object within which a name is unique, such as `vpc_id`.
const REFERENCE_SUFFIXES: [&str; 2] = ["_id", "_arn"];

/// The property that the old and new objects have in common.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Conflict {
    /// The name at this path.
    Name(Path),
    Identity,
    Id,
}

/// The composition of the old object's ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum IdOrigin {
    /// The ID contains an input that changes.
    ChangingInput,
    /// The ID consists of unchanged inputs, so the new object gets the same ID.
    StableInputs,
    /// The ID combines unchanged or computed attributes with other text, as an ARN does.
    Mixed,
    /// The ID contains no attribute.
    Generated,
}

/// What a replacement does with an attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum AttributeChange {
    Changed,
    Unchanged,
    /// The provider chooses the value.
    Computed,
}

/// An object and the plan of its replacement.
pub(super) struct ConflictDetector<'a> {
    pub(super) fields: &'a ObjectNames,
    pub(super) id: Option<&'a str>,
    pub(super) old: &'a Value,
    pub(super) config: &'a Value,
    pub(super) planned: &'a Value,
    /// The paths that force the replacement.
    pub(super) forced: &'a [Path],
}

impl<'a> ConflictDetector<'a> {
    pub(super) fn new(fields: &'a ObjectNames, old: &'a Value, id: Option<&'a str>, plan: &'a ResourcePlan) -> Self {
        Self { fields, id, old, config: &plan.config, planned: &plan.planned, forced: &plan.requires_replace }
    }

    /// Splits the old object's outputs into those that the new object keeps and those that are certain to change.
    pub(super) fn replaced_outputs(&self) -> ReplacedOutputs {
        let origin = self.id_origin();
        let mut staying = leaf_strings(self.planned);
        if origin == IdOrigin::StableInputs
            && let Some(id) = self.id
        {
            staying.push(id.to_owned());
        }

        // Exclude outputs that contain an unchanged value, such as an ARN, because a program could build them
        // from that value. The ID is the exception: programs are assumed to use it verbatim.
        let proves_change = |output: &String| {
            self.id == Some(output.as_str()) || !staying.iter().any(|part| find_word(output, part).is_some())
        };
        let changing = self.old.children().filter_map(scalar_to_string).filter(proves_change).collect();

        // Only report an ID that a program cannot contain by coincidence, or derive from an unchanged value.
        let generated_id = self.id.map(str::to_owned).filter(|id| {
            origin == IdOrigin::Generated
                && id.len() >= MIN_GENERATED_ID_LENGTH
                && id.contains(|character: char| character.is_ascii_digit())
                && !staying.iter().any(|part| part.contains(id) || id.ends_with(&format!("/{part}")))
        });
        ReplacedOutputs { changing, staying, generated_id }
    }

    pub(super) fn find_conflict(&self, identity: Option<&IdentitySchema>) -> Option<Conflict> {
        // The objects cannot conflict if the new one gets a different ID, scope or identity.
        let origin = self.id_origin();
        if origin == IdOrigin::ChangingInput || self.changes_scope() {
            return None;
        }

        let identity = identity.map_or(&[][..], |schema| &schema.attributes);
        let change_for = |name: &str| self.fields.by_terraform(name).map(|field| self.attribute_change(field));
        if identity.iter().any(|attribute| change_for(&attribute.name) == Some(AttributeChange::Changed)) {
            return None;
        }

        let required: Vec<_> = identity
            .iter()
            .filter(|attribute| attribute.required_for_import)
            .map(|attribute| (&*attribute.name, change_for(&attribute.name)))
            .collect();
        let same_identity =
            !required.is_empty() && required.iter().all(|(_, change)| *change == Some(AttributeChange::Unchanged));

        // Equal IDs are no conflict if the identity requires another computed attribute, such as a revision.
        let is_other_key =
            |(name, change): &(&str, _)| *change == Some(AttributeChange::Computed) && !matches!(*name, "id" | "arn");
        let same_id = origin == IdOrigin::StableInputs && !required.iter().any(is_other_key);

        // An unchanged name alone is only a conflict if the object stays in the same container.
        if let Some(name) = self.unchanged_name()
            && (same_identity || same_id || !self.changes_container())
        {
            Some(Conflict::Name(name))
        } else if same_identity {
            Some(Conflict::Identity)
        } else if same_id {
            Some(Conflict::Id)
        } else {
            None
        }
    }

    /// Determines how the old ID was built, by removing the attribute values that it contains, longest first.
    pub(super) fn id_origin(&self) -> IdOrigin {
        let Some(id) = self.id else { return IdOrigin::Generated };
        let mut parts: Vec<_> = self
            .scalar_attributes()
            .filter(|(_, change, old)| *change != AttributeChange::Computed || old != id)
            .collect();

        // If two attributes have the same value, assume that the ID contains the changed one, unless the other is
        // `name`.
        parts.sort_by_key(|(field, change, old)| (Reverse(old.len()), &*field.terraform != "name", *change));

        let mut rest = id.to_owned();
        let mut has_input = false;
        let mut has_computed = false;
        for (field, change, old) in parts {
            let Some(start) = find_word(&rest, &old) else { continue };
            rest.replace_range(start..start + old.len(), " ");

            match change {
                AttributeChange::Changed => return IdOrigin::ChangingInput,
                // Only count string inputs, because a number can equal a serial ID by coincidence.
                AttributeChange::Unchanged => {
                    has_input |= self.old.attribute(&field.terraform).and_then(Value::as_str).is_some();
                }
                AttributeChange::Computed => has_computed = true,
            }
        }

        // A path has fixed words between its inputs, as in `auth/BACKEND/role/NAME`.
        let is_path = id.contains('/');
        let is_fixed = |character: char| !character.is_alphanumeric() || (is_path && character.is_alphabetic());
        match (has_input, has_computed) {
            (true, false) if rest.chars().all(is_fixed) => IdOrigin::StableInputs,
            (false, false) => IdOrigin::Generated,
            _ => IdOrigin::Mixed,
        }
    }

    /// Returns the top-level strings, numbers and booleans of the old object.
    fn scalar_attributes(&self) -> impl Iterator<Item = (&Field, AttributeChange, String)> {
        self.fields.fields().filter_map(|field| {
            let old = scalar_to_string(self.old.attribute(&field.terraform)?)?;
            Some((field, self.attribute_change(field), old))
        })
    }

    fn attribute_change(&self, field: &Field) -> AttributeChange {
        let path = Path::root().attribute(&*field.terraform);
        if field.computed && !self.is_configured(&path) {
            AttributeChange::Computed
        } else if self.is_unchanged(&path) {
            AttributeChange::Unchanged
        } else {
            AttributeChange::Changed
        }
    }

    fn is_configured(&self, path: &Path) -> bool {
        path.find(self.config).is_some_and(|value| !value.is_null())
    }

    /// Returns `true` if a scalar keeps its value. Null and the empty string both mean that it is unset.
    fn is_unchanged(&self, path: &Path) -> bool {
        let old = path.find(self.old);
        let new = path.find(self.planned);
        let is_known = new.is_none_or(|new| new.is_known() && new.children().next().is_none());
        is_known && old.and_then(scalar_to_string) == new.and_then(scalar_to_string)
    }

    fn unchanged_name(&self) -> Option<Path> {
        name_parent_paths()
            .into_iter()
            .map(|parent| parent.attribute("name"))
            .find(|name| self.is_configured(name) && self.is_unchanged(name))
    }

    fn changes_scope(&self) -> bool {
        for parent in name_parent_paths() {
            for attribute in SCOPE_ATTRIBUTES {
                let scope = parent.clone().attribute(attribute);

                // The provider's default for an unset scope can be unknown in the plan of a new object.
                let is_unknown = scope.find(self.planned).is_some_and(|value| !value.is_known());
                let is_default = is_unknown && !self.is_configured(&scope);
                if !is_default && !self.is_unchanged(&scope) {
                    return true;
                }
            }
        }

        false
    }

    /// Returns `true` if the replacement may move the object to another container, where its name is available.
    fn changes_container(&self) -> bool {
        let computed_outputs: Vec<_> = self
            .scalar_attributes()
            .filter(|(_, change, _)| *change == AttributeChange::Computed)
            .map(|(_, _, output)| output)
            .collect();

        self.forced.iter().filter_map(Path::first_attribute).any(|name| {
            if REFERENCE_SUFFIXES.iter().any(|suffix| name.ends_with(suffix)) {
                return true;
            }

            // Look for the old value among the segments of a computed path or ARN.
            let old = self.old.attribute(name).and_then(Value::as_str).unwrap_or_default();
            let mut segments = computed_outputs.iter().flat_map(|output| output.split(['/', ':']).skip(1));
            !old.is_empty() && segments.any(|segment| segment == old)
        })
    }
}

/// Returns the objects that can hold a resource's `name`: the resource itself, and Kubernetes metadata.
fn name_parent_paths() -> [Path; 3] {
    let root = Path::root;
    [root(), root().attribute("metadata").index(0), root().attribute("manifest").attribute("metadata")]
}

/// Returns a string, number or boolean as it would appear in an ID.
pub(super) fn scalar_to_string(value: &Value) -> Option<String> {
    match value.kind() {
        ValueKind::String(string) if !string.is_empty() => Some(string.to_string()),
        ValueKind::Number(number) => Some(number.to_string()),
        ValueKind::Bool(value) => Some(value.to_string()),
        _ => None,
    }
}

fn leaf_strings(value: &Value) -> Vec<String> {
    scalar_to_string(value).into_iter().chain(value.children().flat_map(leaf_strings)).collect()
}

#[cfg(test)]
mod tests;
