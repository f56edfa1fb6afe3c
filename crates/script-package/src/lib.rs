//! Loads and serves typed script packages: from a Pulumi SDK, from a release, or from a source folder during development.
//!
//! This crate is internal: its API can change in any release.

mod api_summary;
mod collect;
mod dev;
mod embedded;
pub mod folder;
pub mod generic_package;
mod load_error;
mod packages;
mod parameter;
mod recorded;
mod release;
mod remote;
pub mod staging;

pub use api_summary::{ApiChanges, api_changes};
pub use collect::{CollectError, CollectedScript, Collector, CollectorOptions, LIMIT_VARIABLE, Outcome};
pub use denobridge_script_provider::package::{
    Description, Kind, PackageScript, ProviderError, ScriptPackage, component_names, provider, type_prefix,
};
pub use dev::{DevPackage, marker, namesakes};
pub use packages::{ScriptPackages, request_lines, told_permissions};
pub use parameter::ScriptParameter;
pub use recorded::RecordedScripts;
pub use release::{Release, ReleaseSource};
