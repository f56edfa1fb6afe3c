//! Serves typed script packages: from a Pulumi SDK, from a release, or from a source folder during development.

mod live;
mod offer;
mod packages;
mod parameter;
mod recorded;
mod release;

pub use denobridge_scripts::typed::{
    CollectError, Collected, Collector, CollectorOptions, Deprecation, Description, FunctionDescription, Kind,
    LIMIT_VARIABLE, Outcome, PackageScript, ParameterDescription, SchemaFault, ScriptPackage, TypedError,
    WantedScripts, component_names, folder, is_url, provider, type_prefix,
};
pub(crate) use live::LivePackage;
pub use packages::{ScriptPackages, told_permissions};
pub use parameter::ScriptParameter;
pub use recorded::RecordedScripts;
pub use release::Release;
pub(crate) use release::ReleaseSource;
