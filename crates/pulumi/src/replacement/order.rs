//! The default order of a replacement. The `deleteBeforeReplace` option overrides it in the engine.

use denobridge_core::cty::{Path, Value};
use denobridge_core::schema::IdentitySchema;

use super::conflict::{Conflict, ConflictDetector};
use crate::deployment::DeleteFirstReason;
use crate::options::ReplacementOrder;
use crate::resource::ResourcePlan;

/// Attributes that make a provider generate a unique name.
const NAME_PREFIX_ATTRIBUTES: [&str; 2] = ["name_prefix", "generate_name"];

/// The properties of a resource type that determine whether its replacement deletes or creates first.
pub(crate) struct OrderRules<'a> {
    pub(crate) order: ReplacementOrder,
    pub(crate) is_bridged: bool,
    pub(crate) is_state_only: bool,
    pub(crate) identity: Option<&'a IdentitySchema>,
}

impl OrderRules<'_> {
    /// Returns the reason to delete the old object before creating the one in `plan`, if there is one.
    pub(crate) fn delete_first_reason(
        &self,
        plan: &ResourcePlan,
        detector: &ConflictDetector<'_>,
    ) -> Option<DeleteFirstReason> {
        match self.order {
            ReplacementOrder::GoBridge => None,
            ReplacementOrder::Terraform if self.is_bridged && changes_name(plan) => None,
            ReplacementOrder::Terraform => Some(DeleteFirstReason::PackageOrder),
            ReplacementOrder::CreateFirst if self.is_state_only => None,
            ReplacementOrder::CreateFirst => {
                let common = match detector.find_conflict(self.identity)? {
                    Conflict::Name(path) => format!("`{}`", detector.fields.to_pulumi(&path)),
                    Conflict::Identity => "identity".to_owned(),
                    Conflict::Id => "ID".to_owned(),
                };
                Some(DeleteFirstReason::Conflict(common))
            }
        }
    }
}

/// Returns the hint for a creation that failed while the old object of its replacement still exists.
pub(crate) fn conflict_hint(name: &str, deletes_first: Option<&DeleteFirstReason>) -> Option<String> {
    match deletes_first {
        None => Some(format!(
            "if this error is a conflict with the old object, set `deleteBeforeReplace: true` on {name:?}. That \
             deletes the old object and its data first, even if the creation fails again"
        )),
        // With `retainOnDelete`, the engine records the deletion but never calls Delete. Later runs only call Create.
        Some(DeleteFirstReason::Conflict(_)) => Some(format!(
            "if `retainOnDelete` kept the old object, give the new one another name or ID. To return to the old \
             object instead, revert the change and remove `pendingReplacement` from {name:?} with `pulumi state edit`"
        )),
        Some(_) => None,
    }
}

/// Returns `true` if `name` or Kubernetes' `metadata.name` is generated again, or changes and forces the replacement.
fn changes_name(plan: &ResourcePlan) -> bool {
    let is_set = |path: &Path| path.find(&plan.config).is_some_and(|value| !value.is_null());
    let owners = [Path::root(), Path::root().attribute("metadata").index(0)];

    owners.iter().any(|owner| {
        let name = owner.clone().attribute("name");
        if !is_set(&name) {
            return NAME_PREFIX_ATTRIBUTES.iter().any(|prefix| is_set(&owner.clone().attribute(*prefix)));
        }

        // Many APIs compare names without regard to case.
        let folded = |state: &Value| name.find(state).and_then(Value::as_str).map(str::to_lowercase);
        plan.requires_replace.contains(&name) && folded(&plan.prior.value) != folded(&plan.planned)
    })
}
