//! A script's write-only values only count as changed if the plan changes their version.

use denobridge_core::planning::{Action, same_value};
use denobridge_sdk_gen::{Field, ObjectNames};

use crate::conventions::Conventions;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::resource::{ResourceEdit, ResourcePlan};

/// The counter that denobridge adds to a script's resource. An import leaves it null.
pub(super) const WRITE_ONLY_VERSION: &str = "write_only_props_version";

/// Returns the version that denobridge adds to a script's resource with write-only values.
pub(crate) fn version_field(fields: &ObjectNames, conventions: Conventions) -> Option<&Field> {
    let is_tracked = conventions == Conventions::Own && fields.fields().any(|field| field.write_only);
    fields.by_terraform(WRITE_ONLY_VERSION).filter(|_| is_tracked)
}

/// Returns `true` if the update reports the write-only values to the script as unchanged.
pub(super) fn keeps_values(fields: &ObjectNames, conventions: Conventions, plan: &ResourcePlan) -> bool {
    // A new object receives every value, and so does the update that finishes a failed create.
    let is_new = plan.action == Action::Replace || plan.prior.is_unfinished_by_script();
    if is_new || version_field(fields, conventions).is_none() {
        return false;
    }

    let versions = plan.prior.value.attribute(WRITE_ONLY_VERSION).zip(plan.planned.attribute(WRITE_ONLY_VERSION));
    versions.is_some_and(|(before, after)| after.is_known() && same_value(before, after))
}

/// Returns the quoted names of the write-only inputs whose edits need a new version.
pub(crate) fn unversioned_edits(
    fields: &ObjectNames,
    conventions: Conventions,
    plan: &ResourcePlan,
    edit: &ResourceEdit<'_>,
) -> Vec<String> {
    if !keeps_values(fields, conventions, plan) {
        return Vec::new();
    }

    let is_edited = |field: &&Field| {
        let property =
            |map: &PropertyMap| map.get(&*field.pulumi).map_or(PropertyValue::Null, PropertyValue::without_secrets);
        let input = property(edit.inputs);
        !input.contains_unknown() && input != property(edit.old_inputs)
    };
    let edited = fields.fields().filter(|field| field.write_only).filter(is_edited);
    edited.map(|field| format!("`{}`", field.pulumi)).collect()
}
