//! Package metadata and generation options.

use std::collections::{BTreeMap, BTreeSet};

use crate::native::ComponentKind;
use crate::package::{Collection, ElementStyle};

/// Options for generating a package. Empty and `None` values are omitted from the schema.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PackageOptions {
    /// The name of the Pulumi package.
    pub name: String,
    /// The semantic version, without a leading `v`.
    pub version: String,
    /// The type name prefix, such as `denobridge` in `denobridge_resource`. Defaults to the package name.
    pub type_prefix: Option<String>,
    /// The human-readable name.
    pub display_name: Option<String>,
    /// The package description.
    pub description: Option<String>,
    /// Search keywords.
    pub keywords: Vec<String>,
    /// The home page URL.
    pub homepage: Option<String>,
    /// The licence, as an SPDX expression.
    pub license: Option<String>,
    /// The source repository URL.
    pub repository: Option<String>,
    /// The publisher's name.
    pub publisher: Option<String>,
    /// The URL from which the engine downloads the plugin.
    pub plugin_download_url: Option<String>,
    /// The base plugin of a parameterized package, or `None` for a standalone plugin.
    pub parameterization: Option<BasePlugin>,
    /// Overrides the last token segment, such as `Script`, by component kind and Terraform name. Unknown components are
    /// ignored, so the same options work for several provider versions.
    pub component_names: BTreeMap<(ComponentKind, String), String>,
    /// Wraps string, number and boolean function results in an object with a single `result` field. Parameterized
    /// packages need this, because the Go generator otherwise emits a `return nil` that does not compile.
    pub primitive_results_in_objects: bool,
    /// The component kinds to exclude.
    pub without: BTreeSet<ComponentKind>,
}

/// SDK details that do not follow from the provider's schema.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Refinements {
    /// How to type the collections that are not marked as exact.
    pub style: ElementStyle,
    /// The collections in the provider configuration.
    pub provider: Vec<Collection>,
    /// The collections of each component, by kind and Terraform type name.
    pub components: BTreeMap<(ComponentKind, String), Vec<Collection>>,
    /// Functions with object parameters take named arguments. For a positional object, Pulumi's TypeScript generator
    /// refers to a type that it does not emit.
    pub named_object_arguments: bool,
    /// The Terraform types of the resources whose replacements create the new object first.
    pub create_first: BTreeSet<String>,
}

/// The base plugin of a parameterized package.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BasePlugin {
    /// Its name, as in `pulumi-resource-NAME`.
    pub name: String,
    /// Its version, as [`PackageOptions::version`].
    pub version: String,
    /// The parameter from which the plugin recreates the package on any machine.
    pub parameter: Vec<u8>,
}
