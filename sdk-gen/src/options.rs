//! Package metadata and generation options.

use std::collections::{BTreeMap, BTreeSet};

use denobridge_core::guarantees::ProviderGuarantees;

use crate::languages::SdkLanguage;
use crate::names::DeclaredObjects;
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
    /// The Terraform types of the resources whose deletion leaves the object in place.
    pub never_deleted: BTreeSet<String>,
    /// The names of the generated SDK packages.
    pub sdk_names: SdkNames,
    /// The provider's guarantees about integer ranges and null values. If `None`, every integer has 32 bits in Java and
    /// .NET, and every computed output is declared as always present.
    pub guarantees: Option<ProviderGuarantees>,
    /// The SDK's language. Components and properties whose names are invalid in this language are renamed.
    pub language: Option<SdkLanguage>,
    /// The object types in the provider configuration that Terraform cannot express.
    pub provider_objects: DeclaredObjects,
    /// The object types of each component that Terraform cannot express, by kind and Terraform type name.
    pub component_objects: BTreeMap<(ComponentKind, String), DeclaredObjects>,
    /// The format of each resource's import ID, by Terraform type name and quoted for a POSIX shell.
    pub import_ids: BTreeMap<String, String>,
    /// The Terraform type of each renamed resource, by its former name in Pulumi.
    pub former_names: BTreeMap<String, String>,
}

/// The names of the generated SDK packages. Pulumi chooses those that are not set.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SdkNames(BTreeMap<(&'static str, &'static str), String>);

impl SdkNames {
    /// Sets the npm package, such as `@acme/example`.
    #[must_use]
    pub fn nodejs(self, package: impl Into<String>) -> Self {
        self.with_option("nodejs", "packageName", package.into())
    }

    /// Sets the Python package, such as `acme_example`.
    #[must_use]
    pub fn python(self, package: impl Into<String>) -> Self {
        self.with_option("python", "packageName", package.into())
    }

    /// Sets the Go import path, such as `example.com/pulumi-example/sdk/go/example`.
    #[must_use]
    pub fn go(self, import_path: impl Into<String>) -> Self {
        self.with_option("go", "importBasePath", import_path.into())
    }

    /// Sets the root namespace in .NET, such as `Acme`.
    #[must_use]
    pub fn dotnet(self, root_namespace: impl Into<String>) -> Self {
        self.with_option("csharp", "rootNamespace", root_namespace.into())
    }

    /// Sets the base package in Java, such as `com.acme`.
    #[must_use]
    pub fn java(self, base_package: impl Into<String>) -> Self {
        self.with_option("java", "basePackage", base_package.into())
    }

    fn with_option(mut self, language: &'static str, option: &'static str, name: String) -> Self {
        self.0.insert((language, option), name);
        self
    }

    /// Adds the names to the `language` section of a schema.
    pub(crate) fn apply_to(&self, languages: &mut serde_json::Value) {
        for ((language, option), name) in &self.0 {
            languages[language][option] = name.as_str().into();
        }
    }
}

/// The base plugin of a parameterized package.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BasePlugin {
    /// The plugin's name, as in `pulumi-resource-NAME`.
    pub name: String,
    /// The plugin's version, in the format of [`PackageOptions::version`].
    pub version: String,
    /// The parameter from which the plugin recreates the package on any machine.
    pub parameter: Vec<u8>,
}
