//! The default order of a replacement. The `deleteBeforeReplace` option overrides it in the engine.

use denobridge_core::cty::{Path, Value};
use denobridge_core::schema::IdentitySchema;

use super::cascade::CascadeTracker;
use super::conflict::{Conflict, ConflictDetector};
use super::keys::ResourceKeys;
use super::tracking::Replacements;
use crate::deployment::DeleteFirstReason;
use crate::naming::autoname;
use crate::options::ReplacementOrder;
use crate::property_value::PropertyMap;
use crate::proto::pulumirpc::DiffResponse;
use crate::request::EngineRequest;
use crate::resource::{ResourceEdit, ResourcePlan};

/// Attributes that make a provider generate a unique name.
const NAME_PREFIX_ATTRIBUTES: [&str; 2] = ["name_prefix", "generate_name"];

/// The properties of a resource type that determine whether its replacement deletes or creates first.
pub(super) struct OrderRules<'a> {
    pub(super) order: ReplacementOrder,
    pub(super) is_bridged: bool,
    pub(super) is_state_only: bool,
    pub(super) identity: Option<&'a IdentitySchema>,
}

impl OrderRules<'_> {
    /// Returns the reason to delete the old object before creating the one in `plan`, if there is one.
    pub(super) fn delete_first_reason(
        &self,
        plan: &ResourcePlan,
        detector: &ConflictDetector<'_>,
    ) -> Option<DeleteFirstReason> {
        match self.order {
            ReplacementOrder::GoBridge => None,
            ReplacementOrder::Terraform if self.is_bridged && changes_name(plan) => None,
            ReplacementOrder::Terraform => {
                let has_conflict = !self.is_state_only && detector.find_conflict(self.identity).is_some();
                Some(DeleteFirstReason::PackageOrder { has_conflict })
            }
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
pub(super) fn conflict_hint(name: &str, deletes_first: Option<&DeleteFirstReason>) -> Option<String> {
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

/// Returns the reason to delete `old` before creating its replacement, if there is one. `plan` is for the new
/// `inputs`.
pub(super) fn delete_first_reason(
    request: &EngineRequest,
    old: &Value,
    plan: &ResourcePlan,
    inputs: &PropertyMap,
) -> Option<DeleteFirstReason> {
    // An auto-named replacement gets a new name, so both objects can exist at once. If Check has not run, infer
    // auto-naming from the inputs.
    let is_auto_named = request
        .with_progress(|progress| progress.checked.then_some(progress.auto_named))
        .unwrap_or_else(|| autoname::has_generated_name(&request.subject.name, request.fields(), inputs));
    if is_auto_named || request.package.served.package.names.creates_first(&request.type_name) {
        return None;
    }

    let rules = OrderRules {
        order: request.replacement_order(),
        is_bridged: request.is_bridged(),
        is_state_only: request.is_state_only(),
        identity: request.identity_schema(),
    };
    let id = request.id_attribute(old);
    rules.delete_first_reason(plan, &ConflictDetector::new(request.fields(), old, id.as_deref(), plan))
}

/// Returns the reason for a preview's Diff to delete first, if the update will do so in its parent's probe. The
/// engine then probes the same chain of dependents in both phases.
pub(super) fn deletion_with_parent(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
    response: &DiffResponse,
) -> Option<DeleteFirstReason> {
    let may_delete_first = match request.deployment.saved_plan() {
        Some(plan) => plan.deletes_first(&request.subject.urn),
        None => !request.deployment.is_applying(),
    };
    if !may_delete_first || request.package.served.package.names.creates_first(&request.type_name) {
        return None;
    }

    let probes = CascadeTracker::of(request, replacements)
        .probes_before_deletion(&ResourceKeys::of(request).stored(edit.outputs));
    let is_probed = |name: &String| probes.iter().any(|probe| probe.properties.contains(name));

    // Neither `replaceOnChanges` nor a script that requests a replacement names the cause.
    let is_forced_by_parent = if response.replaces.iter().all(|name| name == "id") {
        edit.changed_inputs().any(is_probed)
    } else {
        response.replaces.iter().any(is_probed)
    };

    let probe = probes.first().filter(|_| is_forced_by_parent)?;
    Some(DeleteFirstReason::WithParent(probe.key.urn))
}
