//! Converts Pulumi provider resources to Terraform provider blocks.

use std::collections::HashMap;
use std::path::PathBuf;

use denobridge_core::cty::Value;
use denobridge_core::well_known::{DEFAULT_VERSION, LOCAL_NAMESPACE, LOCAL_REGISTRY_HOST, PLUGIN_NAME};
use denobridge_hosts::plugins::pulumi_requirements::SUPPORTED_PLUGINS;
use denobridge_hosts::pulumi_state::{ResourceEntry, is_default_provider};
use denobridge_process::files::without_dots;
use denobridge_pulumi::Parameter;
use denobridge_pulumi::conversion::Converter;
use denobridge_pulumi::property_value::json;

use crate::address::ModulePath;
use crate::console::Console;
use crate::hcl_generator::Requirement;
use crate::names::{IdentifierAllocator, snake_case};
use crate::package::{self, StoredParameter};
use crate::terraform::Flavor;
use crate::terraform::configuration::Configuration;
use crate::terraform::state::{ProviderAddress, State, instance_provider, provider_type};
use crate::{Error, Host, Options, Result};

/// The alias for a default provider whose settings the destination's default provider lacks.
const FALLBACK_ALIAS: &str = "migrated";

/// A Pulumi package, and the Terraform provider that replaces it.
pub(super) struct Package {
    pub converter: Converter,
    /// The fully qualified source address.
    pub source: String,
    pub local_name: String,
    /// The entry to add to `required_providers`, unless the root module has one.
    pub requirement: Option<Requirement>,
    /// A script package that the destination has no provider for.
    pub scripts_to_install: Option<PathBuf>,
}

pub(super) struct Provider {
    pub package: usize,
    pub block: ProviderAddress,
    pub settings: Value,
}

#[derive(Default)]
pub(super) struct ProviderConverter {
    pub packages: Vec<Package>,
    pub all: Vec<Provider>,
    /// The index of each loaded package, keyed by its name, version and parameter.
    loaded: HashMap<String, Result<usize>>,
    by_reference: HashMap<String, Result<usize>>,
    aliases: IdentifierAllocator,
    /// The provider blocks of the destination's resources.
    in_use: Vec<ProviderAddress>,
}

/// The host, options and destination configuration that are needed to convert a provider.
pub(super) type ConversionContext<'a> = (&'a dyn Host, &'a Options, &'a Configuration);

impl ProviderConverter {
    pub(super) fn new(destination: &State) -> Self {
        let in_use = destination
            .resources
            .iter()
            .filter_map(|resource| instance_provider(resource, resource.instances.first()?))
            .collect();
        Self { in_use, ..Self::default() }
    }

    /// Returns the index of the Terraform provider for a Pulumi provider resource, converting it on first use.
    pub(super) async fn get_or_convert(
        &mut self,
        entry: &ResourceEntry,
        context: ConversionContext<'_>,
        console: &mut Console,
    ) -> Result<usize> {
        let reference = entry.provider_reference();
        if let Some(cached) = self.by_reference.get(&reference) {
            return cached.clone();
        }

        let index = self.convert(entry, context, console).await;
        self.by_reference.insert(reference, index.clone());
        index
    }

    async fn convert(
        &mut self,
        entry: &ResourceEntry,
        context: ConversionContext<'_>,
        console: &mut Console,
    ) -> Result<usize> {
        let package = self.package_index(entry, context, console).await?;
        let Package { converter, source, .. } = &self.packages[package];
        let inputs = json::decode(&entry.inputs).map_err(Error::new)?;
        let settings = converter.settings(&inputs).await?;
        console.secrets.add_marked(&settings);

        let (_, _, configuration) = context;
        let name = entry.name();
        let in_root =
            |alias| ProviderAddress { module: ModulePath::default(), source: source.clone(), alias, key: None };

        let mut block = if is_default_provider(name) {
            // Use an alias if adding a default `provider` block would reconfigure the destination's existing resources.
            let default = in_root(None);
            let has_settings = settings.children().any(|value| !value.is_null() && !is_empty_block(value));
            let is_shared =
                has_settings && self.in_use.contains(&default) && configuration.provider_body(&default).is_none();
            if is_shared { in_root(Some(FALLBACK_ALIAS.to_owned())) } else { default }
        } else {
            // Reuse the address in the provider's name if that block is declared or can be generated.
            ProviderAddress::from_pulumi_name(name, source)
                .filter(|block| match configuration.provider_body(block) {
                    Some(body) => body.get("for_each").is_some() == block.key.is_some(),
                    None => block.module.is_root() && block.key.is_none(),
                })
                .unwrap_or_else(|| in_root(Some(snake_case(name))))
        };

        // Each Pulumi provider needs its own block, so resolve collisions with a new alias.
        while self.all.iter().any(|other| other.block == block) {
            block = in_root(Some(self.aliases.allocate(&snake_case(name))));
        }

        self.all.push(Provider { package, block, settings });
        Ok(self.all.len() - 1)
    }

    async fn package_index(
        &mut self,
        entry: &ResourceEntry,
        context: ConversionContext<'_>,
        console: &mut Console,
    ) -> Result<usize> {
        // Providers with the same type, version and parameter share a package. Failures are cached too.
        let input = |name| entry.inputs.get(name).map(ToString::to_string).unwrap_or_default();
        let key = format!("{} {} {}", entry.token, input("version"), input("__internal"));
        if let Some(cached) = self.loaded.get(&key) {
            return cached.clone();
        }

        let index = load_package(entry, context, console).await.and_then(|package| {
            let version = &package.converter.package().version;
            let has_conflict = self
                .packages
                .iter()
                .any(|other| other.source == package.source && other.converter.package().version != *version);
            if has_conflict {
                let error = Error::new(format!("the stack uses several versions of {}", package.source));
                return Err(error.hint("Terraform allows one version; upgrade the program and run `pulumi up` first"));
            }

            self.packages.push(package);
            Ok(self.packages.len() - 1)
        });

        self.loaded.insert(key, index.clone());
        index
    }
}

fn is_empty_block(value: &Value) -> bool {
    (value.as_elements().is_some() || value.as_entries().is_some()) && value.children().all(Value::is_null)
}

async fn load_package(
    entry: &ResourceEntry,
    (host, options, configuration): ConversionContext<'_>,
    console: &mut Console,
) -> Result<Package> {
    let name = entry.provided_package().unwrap_or_default();
    // Pulumi stores the plugin and its parameter under `__internal`.
    let internal = entry.inputs.get("__internal").cloned().unwrap_or_default();
    let is_supported = internal["name"].as_str().is_some_and(|plugin| SUPPORTED_PLUGINS.contains(&plugin));
    let stored =
        if is_supported { internal["parameterization"].as_str().and_then(StoredParameter::decode) } else { None };

    // `--package` takes precedence over the stored parameter. Only denobridge's own provider needs neither.
    let parameter = match (options.packages.get(name), &stored) {
        (Some(arguments), _) => Parameter::Arguments(arguments.clone()),
        (None, Some(stored)) => {
            let version = entry.inputs.get("version").and_then(|value| value.as_str()).unwrap_or_default().to_owned();
            Parameter::Value { name: name.to_owned(), version, value: stored.to_bytes().into() }
        }
        (None, None) if name == PLUGIN_NAME => Parameter::None,
        (None, None) => {
            return Err(Error::new(format!("{name} is a native Pulumi provider, whose state Terraform cannot read")));
        }
    };

    console.print_step(&format!("Loading the package {name}"));
    let is_overridden = matches!(parameter, Parameter::Arguments(_));
    let converter = package::load(host, parameter, &options.pulumi_folder).await?;
    let stored = if is_overridden { package::Plugin::from_package(converter.package())?.parameter } else { stored };

    let remote = stored.as_ref().and_then(StoredParameter::provider_address);
    let scripts = stored.as_ref().and_then(StoredParameter::script_location);
    let type_name = remote.map_or(name, provider_type);
    let required = configuration.provider_requirement(type_name);

    // Prefer the source that the configuration already requires, then the package's registry address. Script packages
    // and denobridge itself use a local address.
    let mut source = if let Some(required) = &required {
        required.source.clone()
    } else if let Some(address) = remote {
        strip_default_host(address, options.flavor)
    } else if scripts.is_some() || name == PLUGIN_NAME {
        format!("{LOCAL_REGISTRY_HOST}/{LOCAL_NAMESPACE}/{name}")
    } else {
        return Err(Error::new(format!("the package {name} runs a local executable, which has no source address"))
            .hint(format!("add {name} to `required_providers` in the destination")));
    };

    // Add a requirement unless the root module has one. Only a provider from a registry has a version to pin.
    let version = &converter.package().version;
    let requirement = match &required {
        Some(required) if required.is_in_root => None,
        _ if remote.is_some() && version != DEFAULT_VERSION => Some((source.clone(), Some(version.clone()))),
        _ => Some((source.clone(), None)),
    };

    // A fully qualified address has the form `HOST/NAMESPACE/TYPE`.
    if source.matches('/').count() < 2 {
        source = format!("{}/{source}", options.flavor.default_registry());
    }

    let local_name = required.as_ref().map_or(type_name, |required| &required.local_name).to_owned();
    let scripts_to_install = scripts
        .map(|path| without_dots(&options.pulumi_folder.join(path)))
        .filter(|path| required.is_none() && path.exists());
    Ok(Package { converter, source, local_name, requirement, scripts_to_install })
}

/// Removes the default registry host from `address`. The Pulumi plugin assumes OpenTofu's registry, so any other host
/// was chosen explicitly.
fn strip_default_host(address: &str, flavor: Flavor) -> String {
    [flavor, Flavor::OpenTofu]
        .into_iter()
        .find_map(|tool| address.strip_prefix(tool.default_registry())?.strip_prefix('/'))
        .unwrap_or(address)
        .to_owned()
}
