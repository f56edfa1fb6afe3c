//! Serves typed script packages: from a Pulumi SDK, from a release, or from a source folder during development.

mod live;
mod offer;
mod packages;
mod parameter;
mod recorded;
mod release;

pub use denobridge_scripts::typed::*;
pub(crate) use live::LivePackage;
pub use packages::{ScriptPackages, told_permissions};
pub use parameter::ScriptParameter;
pub use recorded::RecordedScripts;
pub use release::Release;
pub(crate) use release::ReleaseSource;
