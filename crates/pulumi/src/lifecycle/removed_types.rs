//! Warns in a preview about resource types that a script package has lost since the last update.
//!
//! A preview never calls Delete, and the engine sends no provider its earlier parameter. The provider's inputs
//! therefore record its types.

use denobridge_core::hinted::Hinted;

use super::configure::diff_config;
use super::settings::RESOURCE_TYPES;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::diff_response::DiffChanges::DiffNone;
use crate::request::EngineRequest;

/// Adds the package's resource types to `inputs`, and warns about those that only `old_inputs` has.
pub(crate) fn record_resource_types(request: &EngineRequest, old_inputs: &PropertyMap, inputs: &mut PropertyMap) {
    let served = &request.package.served;
    if !served.is_script_package() {
        return;
    }

    // The engine would store the input without an update, and version 0.6.0 would then preview one.
    let lacks_record = !old_inputs.is_empty() && !old_inputs.contains_key(RESOURCE_TYPES);
    if lacks_record && !request.subject.is_default_provider() && diff_config(old_inputs, inputs).changes() == DiffNone {
        return;
    }

    let names = &served.package.names;
    let resources = names.tokens().filter(|(kind, _)| kind.is_resource());
    let tokens = resources.map(|(_, token)| PropertyValue::from(&**token)).collect();
    inputs.insert(RESOURCE_TYPES.to_owned(), PropertyValue::Array(tokens));

    let Some(PropertyValue::Array(stored)) = old_inputs.get(RESOURCE_TYPES) else { return };
    let mut removed = Vec::new();
    for token in stored {
        // A former name still resolves.
        if let PropertyValue::String(token) = token
            && names.resource(token).is_none()
        {
            removed.push(token.as_str());
        }
    }

    // An update reports the failed deletion itself.
    if !removed.is_empty() && !request.deployment.is_applying() {
        request.warn_once(&removed_types_warning(&served.name, &removed));
    }
}

fn removed_types_warning(package: &str, tokens: &[&str]) -> Hinted {
    let message = format!(
        "the package {package} no longer has a script for {}, so the update cannot delete any remaining resource of \
         that type",
        tokens.join(", ")
    );
    Hinted::new(message).or_hint(
        "if this preview deletes one, restore the script, regenerate the SDK and run `pulumi up`. Then remove the \
         script. Otherwise, no action is needed",
    )
}
