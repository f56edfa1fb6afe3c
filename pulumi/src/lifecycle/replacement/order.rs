//! The default order of a replacement. The `deleteBeforeReplace` option overrides it in the engine.

use denobridge_core::cty::{Path, Value};

use crate::lifecycle::EngineRequest;
use crate::lifecycle::plan::Plan;
use crate::property_value::{PropertyMap, PropertyValue};

/// Attributes that make a provider generate a unique name.
const NAME_PREFIXES: [&str; 2] = ["name_prefix", "generate_name"];

impl EngineRequest {
    /// Whether to delete the old object before creating the new one.
    ///
    /// Providers are written for Terraform, which deletes first. Creating first is only the default when the new object
    /// gets another name. `plan` is the change that causes the replacement, if there is one.
    pub(in crate::lifecycle) fn deletes_first(&self, plan: Option<&Plan>, inputs: &PropertyMap) -> bool {
        !(self.is_auto_named(inputs) || (self.is_bridged() && plan.is_some_and(gets_another_name)))
    }

    fn is_auto_named(&self, inputs: &PropertyMap) -> bool {
        let progress = self.progress();
        if progress.checked {
            return progress.auto_named;
        }
        let names = self.fields().fields().filter(|field| field.is_autonamed());
        names
            .filter_map(|field| inputs.get(&*field.pulumi))
            .any(|name| matches!(name.plain(), PropertyValue::String(name) if self.is_made_up(name)))
    }

    /// Warns, once per provider, about dependents that denobridge can neither see nor protect.
    pub(in crate::lifecycle) fn warn_of_other_plugins(&self) {
        let warning = "by default, a replacement deletes the old object first, as in Terraform. Pulumi may then also \
            replace dependent resources that denobridge does not manage.\nhint: to avoid this, set \
            `deleteBeforeReplace: false` on the resource being replaced, but only if its old and new objects can \
            coexist";
        self.engine_log().warn_once("", format!("provider {}: {warning}", self.package.served.name));
    }
}

/// Whether `name` or Kubernetes' `metadata.name` is generated again, or changes and forces the replacement.
fn gets_another_name(plan: &Plan) -> bool {
    [Path::root(), Path::root().attribute("metadata").index(0)].iter().any(|owner| {
        let name = owner.clone().attribute("name");
        let is_set = |path: &Path| path.find(&plan.config).is_some_and(|value| !value.is_null());
        if !is_set(&name) {
            return NAME_PREFIXES.iter().any(|prefix| is_set(&owner.clone().attribute(*prefix)));
        }
        // Many APIs compare names without regard to case.
        let folded = |state: &Value| name.find(state).and_then(Value::as_str).map(str::to_lowercase);
        plan.requires_replace.contains(&name) && folded(&plan.prior.value) != folded(&plan.planned)
    })
}
