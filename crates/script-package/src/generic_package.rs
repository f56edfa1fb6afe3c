//! The Pulumi package of the generic provider, which runs any script by its path.

use denobridge_core::schema::ProviderSchema;
use denobridge_framework::ErasedResource as _;
use denobridge_package_support::identity::{TERRAFORM_ADDRESS, VERSION};
use denobridge_pulumi::{ComponentKind, FormerType, PackageOptions, Plugin, plugin};
use denobridge_script_provider::generic::{
    ACTION, DATA_SOURCE, EPHEMERAL_RESOURCE, FUNCTION, PROVIDER_NAME, RESOURCE, ScriptResource,
};
use denobridge_sdk_gen::{Refinements, generate};

/// The Pulumi names of the generic provider's components.
const COMPONENT_NAMES: [(ComponentKind, &str, &str); 6] = [
    (ComponentKind::Resource, RESOURCE, "Script"),
    (ComponentKind::DataSource, DATA_SOURCE, "getScript"),
    (ComponentKind::EphemeralResource, EPHEMERAL_RESOURCE, "openScript"),
    (ComponentKind::Action, ACTION, "ScriptAction"),
    (ComponentKind::Function, FUNCTION, "callScript"),
    (ComponentKind::ListResource, RESOURCE, "listScript"),
];

/// Returns the plugin of the generic package.
pub fn generic_plugin(version: &str, download_url: Option<&str>) -> Plugin {
    // The generic provider declares no guarantees, so its outputs would all become optional in SDKs.
    plugin(PROVIDER_NAME, version).without_guarantees().describe(|package| set_metadata(package, download_url))
}

fn set_metadata(package: &mut PackageOptions, download_url: Option<&str>) {
    package.display_name = Some("Deno scripts".to_owned());
    package.description = Some("Manage infrastructure with Deno scripts.".to_owned());
    package.keywords = vec!["category/utility".to_owned(), "kind/native".to_owned()];
    package.plugin_download_url = download_url.map(str::to_owned);
    package.license = Some(env!("CARGO_PKG_LICENSE").to_owned());
    package.component_names = COMPONENT_NAMES
        .map(|(kind, terraform, pulumi)| ((kind, terraform.to_owned()), pulumi.to_owned()))
        .into_iter()
        .collect();
}

/// Returns the generic resource type, whose objects a typed package can adopt.
pub fn generic_resource_type() -> Option<FormerType> {
    let mut options =
        PackageOptions { name: PROVIDER_NAME.to_owned(), version: VERSION.to_owned(), ..PackageOptions::default() };
    set_metadata(&mut options, None);

    let resources = [(RESOURCE.into(), ScriptResource.schema())].into();
    // Generation cannot fail for a subset of the generic provider's schema.
    let package =
        generate(&ProviderSchema { resources, ..ProviderSchema::default() }, &options, &Refinements::default()).ok()?;

    let names = package.names.components().next().cloned()?;
    Some(FormerType { provider_address: TERRAFORM_ADDRESS.to_owned(), names })
}
