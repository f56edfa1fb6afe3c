//! Serves typed script packages: from a Pulumi SDK, from a release, or from a source folder during development.

mod api_summary;
mod dev;
mod embedded;
mod load_error;
mod packages;
mod parameter;
mod recorded;
mod release;
pub mod staging;

pub use api_summary::{ApiChanges, api_changes};
pub use denobridge_script_provider::package::{
    CollectError, Collector, CollectorOptions, Description, Kind, Outcome, PackageScript, ProviderError, ScriptPackage,
    component_names, folder, provider, type_prefix,
};
pub use dev::{DevPackage, marker, namesakes};
pub use packages::{ScriptPackages, request_lines, told_permissions};
pub use parameter::ScriptParameter;
pub use recorded::RecordedScripts;
pub use release::Release;
pub(crate) use release::ReleaseSource;
