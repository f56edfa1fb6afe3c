//! Detects a state upgrade that may hide an undeclared rename.
//!
//! If one stored value is discarded and a prop is left without its value, the script may look for the object in the
//! wrong place. It would then report the object as deleted, or fail to delete it.
//!
//! An undeclared rename stops the run if all of these hold:
//!
//! - A stored prop was removed, became an output or changed type, so its value is discarded.
//! - A new or retyped prop has no stored value. In a dynamic value, only required fields count. With `read`, required
//!   outputs count too.
//! - `read` does not find the object, fails or is not implemented.
//!
//! Pulumi stores no unset props, so an unset optional prop can look new.

use std::collections::BTreeSet;

use denobridge_core::configured_paths::ConfiguredPaths;
use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_core::{Call, Diagnostic};
use denobridge_framework::Context;
use serde_json::{Map, Value as Json};

use super::super::contents_layout::HASH_SUFFIX;
use super::super::layout::WRITE_ONLY_VERSION;
use super::TypedResource;
use super::renames::{
    RENAMES_VARIABLE, dynamic_content, matching_alternatives, normalize, object_variants, undeclared_keys,
};
use super::timeouts::TIMEOUTS;
use crate::client::{DETECT_WRITE_ONLY_CHANGES, attribute, values};
use crate::package::names::snake_case;
use crate::package::schema::{Property, Shape};

pub(super) const LOST_PROPS_SUMMARY: &str = "A changed prop may orphan the object";

/// The differences between stored attributes and their upgrade, as dotted paths without indexes or map keys.
#[derive(Default)]
pub(super) struct LostProps {
    /// The stored values that the upgrade lacks.
    pub discarded: BTreeSet<String>,
    /// The new or retyped props that have no value.
    pub missing: BTreeSet<String>,
    /// The optional props that are stored as null.
    pub unset: BTreeSet<String>,
    /// The props that have a stored value.
    pub present: BTreeSet<String>,
}

impl TypedResource {
    /// Returns `true` if the stored state has a value that has lost its prop or output.
    pub(super) fn discards_values(&self, call: &Call, stored: &Json) -> bool {
        !self.compare_props(stored, stored).discarded.is_empty() || !self.props_turned_outputs(call).is_empty()
    }

    /// Returns `true` if `path` names an output and no prop. A former prop with that name is lost to the script.
    pub(super) fn is_output(&self, path: &str) -> bool {
        let layout = &self.component.layout;
        let has_name = |property: &Property| *property.terraform == *path;

        layout.state.iter().chain(&layout.sensitive).any(has_name) && !layout.props.iter().any(has_name)
    }

    fn props_turned_outputs(&self, call: &Call) -> Vec<String> {
        let Some(configured) = call.extension::<ConfiguredPaths>() else { return Vec::new() };
        configured.stored.iter().filter(|path| self.is_output(path)).cloned().collect()
    }

    /// Returns the affected props if the upgrade may hide a rename. `migrated` is the result of `migrateState`.
    pub(super) fn find_lost_props(
        &self,
        context: &Context,
        stored: &Json,
        migrated: Option<&Json>,
        object: &Value,
    ) -> Option<LostProps> {
        let upgraded = values::to_json(object);
        let mut lost = self.compare_props(stored, &upgraded);

        // A value that the migration removed was discarded on purpose.
        if let Some(migrated) = migrated {
            let remaining = self.compare_props(migrated, &upgraded).discarded;
            lost.discarded.retain(|path| remaining.iter().any(|other| normalize(other) == normalize(path)));
        } else {
            lost.discarded.extend(self.props_turned_outputs(context.call()));
        }
        if let Some(configured) = context.call().extension::<ConfiguredPaths>() {
            lost.add_configured_props(&configured, self.lifecycle().reads);
        }

        lost.discarded.retain(|path| !self.may_discard(path));
        if lost.missing.is_empty() {
            return self.lost_outputs(lost.discarded, object);
        }
        (!lost.discarded.is_empty()).then_some(lost)
    }

    /// Pairs discarded values with the required outputs that `object` lacks, since `read` may find it by one of those.
    pub(super) fn lost_outputs(&self, discarded: BTreeSet<String>, object: &Value) -> Option<LostProps> {
        if discarded.is_empty() || !self.lifecycle().reads {
            return None;
        }

        let missing = self.output_names(|output| output.required && attribute(object, &output.terraform).is_null());
        (!missing.is_empty()).then(|| LostProps { discarded, missing, ..LostProps::default() })
    }

    pub(super) fn output_names(&self, is_selected: impl Fn(&&Property) -> bool) -> BTreeSet<String> {
        let layout = &self.component.layout;
        layout
            .state
            .iter()
            .chain(&layout.sensitive)
            .filter(is_selected)
            .map(|output| output.terraform.to_string())
            .collect()
    }

    pub(super) fn compare_props(&self, stored: &Json, upgraded: &Json) -> LostProps {
        let layout = &self.component.layout;
        let mut lost = LostProps::default();
        let Some(fields) = stored.as_object() else { return lost };

        let groups = [&layout.props, &layout.write_only, &layout.state, &layout.sensitive];
        let declared = Vec::from_iter(groups.into_iter().flatten());
        lost.discarded.extend(undeclared_keys(&declared, fields).filter(|key| !is_builtin(key)).cloned());

        for property in &layout.props {
            lost.compare_field(property, fields, upgraded, property.terraform.to_string());
        }
        lost
    }

    /// Returns the error for an upgrade whose object `read` did not confirm. `reason` is a sentence that explains why.
    pub(super) fn lost_props_error(&self, lost: &LostProps, reason: &str) -> Diagnostic {
        let quote = |paths: &BTreeSet<String>| Vec::from_iter(paths.iter().map(|path| format!("`{path}`"))).join(", ");
        let change = if lost.discarded == lost.missing {
            format!("cannot convert the stored {} to its new type", quote(&lost.discarded))
        } else {
            format!(
                "discards the stored {} and leaves {} without a stored value",
                quote(&lost.discarded),
                quote(&lost.missing)
            )
        };

        let file = &self.component.script.file;
        let message = format!("The schema of {file} {change}, so the script may lose track of the object. {reason}");

        let type_name = &self.name.terraform;
        let fix = match lost.example_rename().filter(|(old, _)| !self.is_output(old)) {
            Some((old, new)) => format!(
                "if `{old}` was renamed to `{new}` and kept its type, add `\"x-renamed-from\": \"{}\"` to its schema, or \
                 apply once with {RENAMES_VARIABLE}={type_name}.{old}={}. For other conversions",
                split_path(old).1,
                split_path(new).1,
            ),
            None => "to convert stored values".to_owned(),
        };
        let discards = Vec::from_iter(lost.discarded.iter().map(|path| format!("{type_name}.{path}="))).join(",");
        let hint = format!(
            "{fix}, raise `stateVersion` and add a `migrateState` method. If the object is gone or the values are \
             not needed, apply once with {RENAMES_VARIABLE}={discards} to discard them."
        );

        Diagnostic::error(LOST_PROPS_SUMMARY, Hinted::new(message).or_hint(hint).spaced())
    }
}

impl LostProps {
    fn compare_field(&mut self, property: &Property, stored: &Map<String, Json>, upgraded: &Json, path: String) {
        let key = upgraded.as_object().and_then(|fields| property.stored_key(fields));
        let upgraded = key.map_or(&Json::Null, |key| &upgraded[key]);

        if let Some(value) = property.stored_key(stored).and_then(|key| stored.get(key)) {
            self.compare(&property.shape, value, upgraded, &path);
            self.present.insert(path);
        } else if upgraded.is_null() {
            // A prop that is required or has a default is never stored as null.
            let needs_value = property.is_required_in_config() || property.metadata.default.is_some();
            if needs_value || !stored.contains_key(&*property.terraform) {
                self.missing.insert(path);
            } else {
                self.unset.insert(path);
            }
        }
    }

    fn compare(&mut self, shape: &Shape, stored: &Json, upgraded: &Json, path: &str) {
        match (shape, stored) {
            (Shape::Dynamic { .. }, _) => self.check_dynamic(shape, dynamic_content(upgraded), path),
            // The value does not match its new type.
            _ if upgraded.is_null() && !dynamic_content(stored).is_null() => {
                self.discarded.insert(path.to_owned());
                self.missing.insert(path.to_owned());
            }
            // The value was dynamic. The type of a collection is an array, unlike any field called `type`.
            _ if stored["type"].is_array() && dynamic_content(stored) != stored => {
                self.compare(shape, dynamic_content(stored), dynamic_content(upgraded), path);
            }
            (Shape::Object(properties), Json::Object(fields)) => {
                let declared = Vec::from_iter(properties.iter());
                self.discarded.extend(undeclared_keys(&declared, fields).map(|key| format!("{path}.{key}")));

                for property in declared {
                    self.compare_field(property, fields, upgraded, format!("{path}.{}", property.terraform));
                }
            }
            (Shape::List(element), Json::Array(items)) => {
                for (index, item) in items.iter().enumerate() {
                    self.compare(element, item, &upgraded[index], path);
                }
            }
            (Shape::Map(element), Json::Object(entries)) => {
                for (key, entry) in entries {
                    self.compare(element, entry, &upgraded[key], path);
                }
            }
            _ => {}
        }
    }

    /// Checks the content of a dynamic value, which an upgrade keeps as it is.
    fn check_dynamic(&mut self, shape: &Shape, value: &Json, path: &str) {
        match (matching_alternatives(shape, value).as_slice(), value) {
            ([Shape::List(element)], Json::Array(items)) => {
                items.iter().for_each(|item| self.check_dynamic(element, item, path));
            }
            ([Shape::Map(element)], Json::Object(entries)) => {
                entries.values().for_each(|entry| self.check_dynamic(element, entry, path));
            }
            (alternatives, Json::Object(fields)) => {
                self.check_variants(&object_variants(alternatives).unwrap_or_default(), fields, path);
            }
            _ => {}
        }
    }

    /// A valid dynamic object may have undeclared fields and lack optional ones, so only a required field counts.
    fn check_variants(&mut self, variants: &[&[Property]], fields: &Map<String, Json>, path: &str) {
        let declared = Vec::from_iter(variants.iter().copied().flatten());
        let is_missing =
            |property: &Property| property.is_required_in_config() && property.stored_key(fields).is_none();

        if !variants.is_empty() && variants.iter().all(|variant| variant.iter().any(is_missing)) {
            let missing = declared.iter().filter(|property| is_missing(property));
            self.missing.extend(missing.map(|property| format!("{path}.{}", property.terraform)));
            self.discarded.extend(undeclared_keys(&declared, fields).map(|key| format!("{path}.{key}")));
        }

        for property in &declared {
            // Variants may give one field different shapes.
            let is_ambiguous = declared.iter().any(|other| other.script == property.script && other != property);
            if !is_ambiguous && let Some(value) = property.stored_key(fields).and_then(|key| fields.get(key)) {
                self.check_dynamic(&property.shape, value, &format!("{path}.{}", property.terraform));
            }
        }
    }

    /// Decides from the configuration which null props are new, for a host that stores no nulls.
    fn add_configured_props(&mut self, configured: &ConfiguredPaths, can_read: bool) {
        // Such a host keeps a removed value until the next update, long after the configuration has dropped it.
        if !self.discarded.iter().any(|path| configured.stored.contains(path) || self.missing.contains(path)) {
            if !can_read {
                self.discarded.clear();
            }
            return;
        }

        // Without a new configuration, any of the props may be new, which only `read` can settle.
        let is_set = |path: &String| configured.current.as_ref().map_or(can_read, |current| current.contains(path));
        let added = self.unset.iter().filter(|path| is_set(path) && !configured.stored.contains(*path));
        if self.missing.is_empty() || configured.current.is_some() {
            self.missing.extend(added.cloned());
        }
    }

    /// Returns a removed and a new prop of the same object.
    fn example_rename(&self) -> Option<(&String, &String)> {
        self.discarded.difference(&self.missing).find_map(|old| {
            let mut added = self.missing.difference(&self.discarded);
            added.find(|new| split_path(new).0 == split_path(old).0).map(|new| (old, new))
        })
    }
}

/// Splits a path into its parent and its last name.
pub(super) fn split_path(path: &str) -> (&str, &str) {
    path.rsplit_once('.').unwrap_or(("", path))
}

/// Returns `true` for an attribute that denobridge adds. `migrateState` returns those in camel case.
fn is_builtin(key: &str) -> bool {
    let name = snake_case(key).unwrap_or_default();
    ["id", TIMEOUTS, WRITE_ONLY_VERSION, DETECT_WRITE_ONLY_CHANGES].contains(&&*name) || name.ends_with(HASH_SUFFIX)
}
