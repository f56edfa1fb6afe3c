//! The default order of a replacement. The `deleteBeforeReplace` option overrides it in the engine.

use denobridge_core::cty::{Path, Value};

use super::conflict::{Conflict, ConflictDetector};
use crate::deployment::DeleteFirstReason;
use crate::errors::RequestError;
use crate::lifecycle::EngineRequest;
use crate::lifecycle::plan::ResourcePlan;
use crate::options::ReplacementOrder;
use crate::property_value::{PropertyMap, PropertyValue};

/// Attributes that make a provider generate a unique name.
const NAME_PREFIX_ATTRIBUTES: [&str; 2] = ["name_prefix", "generate_name"];

impl EngineRequest {
    /// The reason to delete `old` before creating its replacement, if there is one. `plan` is for the new inputs.
    pub(in crate::lifecycle) fn delete_first_reason(
        &self,
        old: &Value,
        plan: &ResourcePlan,
        inputs: &PropertyMap,
    ) -> Option<DeleteFirstReason> {
        if self.is_auto_named(inputs) || self.package.served.package.names.creates_first(&self.type_name) {
            return None;
        }
        let default = if self.is_bridged() { ReplacementOrder::CreateFirst } else { ReplacementOrder::Terraform };
        match self.package.options.replacement_order.unwrap_or(default) {
            ReplacementOrder::Terraform if self.is_bridged() && changes_name(plan) => None,
            ReplacementOrder::Terraform => Some(DeleteFirstReason::PackageOrder),
            ReplacementOrder::CreateFirst if self.is_state_only() => None,
            ReplacementOrder::CreateFirst => {
                let id = self.id_attribute(old);
                let conflict =
                    self.conflict_detector(old, id.as_deref(), plan).find_conflict(self.identity_schema())?;
                Some(DeleteFirstReason::Conflict(match conflict {
                    Conflict::Name(path) => format!("`{}`", self.fields().to_pulumi(&path)),
                    Conflict::Identity => "identity".to_owned(),
                    Conflict::Id => "ID".to_owned(),
                }))
            }
        }
    }

    pub(super) fn conflict_detector<'a>(
        &'a self,
        old: &'a Value,
        id: Option<&'a str>,
        plan: &'a ResourcePlan,
    ) -> ConflictDetector<'a> {
        let (config, planned, forced) = (&plan.config, &plan.planned, &plan.requires_replace);
        ConflictDetector { fields: self.fields(), id, old, config, planned, forced }
    }

    fn is_auto_named(&self, inputs: &PropertyMap) -> bool {
        let progress = self.progress();
        if progress.checked {
            return progress.auto_named;
        }
        let names = self.fields().fields().filter(|field| field.is_autonamed());
        names
            .filter_map(|field| inputs.get(&*field.pulumi))
            .any(|name| matches!(name.plain(), PropertyValue::String(name) if self.is_generated_name(name)))
    }

    /// Explains an order that differs from the package's usual one. It is not a warning, because the program may have
    /// chosen an order, which the engine does not reveal.
    pub(super) async fn log_replacement_order(&self) {
        if let Some(DeleteFirstReason::Conflict(common)) = self.progress().deletes_first {
            self.info_once(&format!(
                "the replacement of {:?} has the same {common}, so by default the old object is deleted first",
                self.subject.name
            ));
            self.flush_log().await;
        }
    }

    /// Adds a hint to a failed Create if the old object of its replacement has not been deleted.
    pub(in crate::lifecycle) fn with_order_hint(&self, failure: RequestError) -> RequestError {
        let progress = self.progress();
        let old_exists = match progress.replaces {
            Some(outputs) => {
                self.deployment.objects.with_replacement(outputs, |it| !it.deleted && !it.gone) == Some(true)
            }
            None => self.deployment.command.replaces(&self.subject.urn) && !progress.deleted,
        };
        let name = &self.subject.name;
        match progress.deletes_first {
            _ if !old_exists || self.is_state_only() => failure,
            None => failure.with_hint(&format!(
                "if this error is a conflict with the old object, set `deleteBeforeReplace: true` on {name:?}. That \
                 deletes the old object and its data first, even if the creation fails again"
            )),
            // With `retainOnDelete`, the engine records the deletion without making it, and then only ever creates.
            Some(DeleteFirstReason::Conflict(_)) => failure.with_hint(&format!(
                "if `retainOnDelete` kept the old object, give the new one another name or ID. To return to the old \
                 object instead, revert the change and remove `pendingReplacement` from {name:?} with `pulumi state edit`"
            )),
            Some(_) => failure,
        }
    }
}

/// Whether `name` or Kubernetes' `metadata.name` is generated again, or changes and forces the replacement.
fn changes_name(plan: &ResourcePlan) -> bool {
    [Path::root(), Path::root().attribute("metadata").index(0)].iter().any(|owner| {
        let name = owner.clone().attribute("name");
        let is_set = |path: &Path| path.find(&plan.config).is_some_and(|value| !value.is_null());
        if !is_set(&name) {
            return NAME_PREFIX_ATTRIBUTES.iter().any(|prefix| is_set(&owner.clone().attribute(*prefix)));
        }
        // Many APIs compare names without regard to case.
        let folded = |state: &Value| name.find(state).and_then(Value::as_str).map(str::to_lowercase);
        plan.requires_replace.contains(&name) && folded(&plan.prior.value) != folded(&plan.planned)
    })
}
