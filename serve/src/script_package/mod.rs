//! Serves typed script packages: from a Pulumi SDK, from a release, or from a source folder during development.

mod api_summary;
mod dev;
mod embedded;
mod load_error;
mod packages;
mod parameter;
mod recorded;
mod release;
#[doc(hidden)]
pub mod staging;

#[doc(hidden)]
pub use api_summary::{ApiChanges, api_changes};
pub use denobridge_scripts::package::{
    CollectError, CollectedScript, Collector, CollectorOptions, Deprecation, Description, FunctionDescription, Kind,
    LIMIT_VARIABLE, Outcome, PackageScript, ParameterDescription, ProviderError, SchemaErrorKind, ScriptPackage,
    ScriptsRequest, component_names, folder, is_url, provider, type_prefix,
};
#[doc(hidden)]
pub use dev::{DevPackage, marker, namesakes};
pub use packages::{ScriptPackages, told_permissions};
pub use parameter::ScriptParameter;
pub use recorded::RecordedScripts;
pub use release::Release;
pub(crate) use release::ReleaseSource;
