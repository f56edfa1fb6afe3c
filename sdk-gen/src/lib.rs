//! Generates a Pulumi package from a provider schema: the package schema for SDK generators, and the name tables that
//! the Pulumi protocol server uses at run time. Both come from the same traversal, so their names always agree.
//!
//! This crate is internal: its API can change in any release, except for the types that `denobridge-plugin` re-exports.
//!
//! - [`generate`] builds a [`Package`] from a provider schema and [`PackageOptions`].
//! - [`PackageNames`] maps tokens to Terraform type names; [`ObjectNames`] maps the field names of one object.
//! - [`PropertyPath`] is a path in Pulumi notation; [`ObjectNames::to_pulumi`] and [`ObjectNames::to_terraform`]
//!   translate paths.
//!
//! There are two naming policies. [`generate`] applies the [`native`] rules for scripts and framework providers.
//! [`generate_bridged`] matches the Go dynamic bridge for third-party providers, and [`generate_bridged_lazily`] builds
//! the same package on demand. The crate does no IO and is deterministic.

mod bridged;
mod case;
mod error;
mod languages;
pub mod names;
pub mod native;
mod options;
mod package;
mod path;
pub mod spelling;
mod translate;

pub use bridged::{
    BridgedOptions, Repair, Repairs, catalog_mapped_provider, catalog_mapping, generate_bridged,
    generate_bridged_lazily, needs_identifier_repair, unparameterized,
};
pub use bridged::{ProviderDocs, matches_filter};
pub use error::{GenerateError, SchemaError};
pub use languages::python::identifier as python_name;
pub use languages::{AdaptedSchema, SdkLanguage, adapt_schema};
pub use names::{ComponentNames, Field, FieldSource, ObjectNames, PackageNames, ResourceId, ReturnKind, Shape};
pub use native::ComponentKind;
pub use options::{BasePlugin, PackageOptions, Refinements, SdkNames};
pub use package::{Collection, ElementStyle, ElementType, Package, PackageSchema, generate};
pub use path::{PropertyPath, PropertyPathError, PropertyStep};
pub use translate::TranslateError;
