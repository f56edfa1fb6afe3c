//! A package's provider configuration: its own settings, `permissions` and `deno`.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::planning::{empty_block, mark_sensitive};
use denobridge_core::schema::{Attribute, Block, Nesting, Schema};
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::Permissions;
use denobridge_framework::ConfigureContext;
use denobridge_framework::provider::Configured;
use denobridge_framework::schema::{SchemaKind, is_reserved};
use denobridge_sdk_gen::native::{self, PropertyScope};

use super::bundled_deno::BundledDeno;
use super::component::{ACCEPT_VARIABLE, PackageData, account_settings, server_settings};
use super::env_fallback::{self, EnvAccess};
use super::error::SchemaErrorKind;
use super::hints::{PackageHints, rewrite_setting_names};
use super::manifest::PackageRoot;
use super::names::camel_case;
use super::permissions::{PermissionGrant, covers_entry, effective_permissions};
use super::process_mode::shared_scripts;
use super::rules::with_declared_names;
use super::schema::{
    AttributeRole, Property, SchemaLocation, Shape, build_attribute, markdown_description, object_with_defaults,
    read_object, to_script_object, without_computed,
};
use super::validation::ObjectValidator;
use super::{Kind, ProviderError, ScriptPackage, net_placeholders};
use crate::client::{Settings, version_conflict_warning};
use crate::generic::{Runtime, permissions_schema, provider_schema};

/// The attribute that grants permissions.
const PERMISSIONS_ATTRIBUTE: &str = "permissions";
/// The attribute that holds the Deno settings.
const DENO_ATTRIBUTE: &str = "deno";

/// The configuration of a package's provider.
pub(super) struct ProviderConfig {
    package: Arc<ScriptPackage>,
    /// The provider's name in Terraform.
    provider: String,
    schema: Schema,
    /// The settings that the package declares for its scripts.
    properties: Vec<Property>,
    checker: Option<ObjectValidator>,
    bundled_deno: Option<BundledDeno>,
}

impl ProviderConfig {
    /// Reads the package's `config` schema. `provider` is the Terraform type prefix.
    pub(super) fn from_package(package: &Arc<ScriptPackage>, provider: &str) -> Result<Self, ProviderError> {
        let location = SchemaLocation::new("denobridge.json", "config");
        let (mut properties, checker) = match &package.config {
            Some(schema) => {
                let properties = read_object(schema, &location)?;
                let checker = ObjectValidator::new(schema, &properties, &location)?;
                (properties, Some(checker))
            }
            None => (Vec::new(), None),
        };

        // Prefix reserved setting names with the provider's name, and check that the results are unique.
        let mut names: BTreeMap<Arc<str>, Arc<str>> = BTreeMap::new();
        for property in &mut properties {
            let is_builtin = [PERMISSIONS_ATTRIBUTE, DENO_ATTRIBUTE].contains(&&*property.terraform);
            if is_builtin || is_reserved(SchemaKind::Provider, &property.terraform) {
                property.prefix_terraform_name(provider);
            }
            if is_builtin || !native::is_property_name(PropertyScope::Provider, &property.script) {
                property.prefix_pulumi_name(&camel_case(provider));
            }

            if let Some(other) = names.insert(Arc::clone(&property.terraform), Arc::clone(&property.script)) {
                let kind = SchemaErrorKind::SameName { other: other.to_string(), name: property.terraform.to_string() };
                return Err(location.property(&property.script).error(kind));
            }
        }

        // Every placeholder in a permission, such as `net={url}`, must refer to a string setting.
        let referenced = package.scripts.iter().flat_map(|script| net_placeholders::referenced_settings(&script.asks));
        for name in referenced {
            if !properties.iter().any(|property| *property.script == name && property.shape == Shape::String) {
                let reason = format!("the permission \"net={{{name}}}\" requires a string setting of that name");
                return Err(location.error(SchemaErrorKind::Invalid(reason)));
            }
        }

        Ok(Self {
            package: Arc::clone(package),
            provider: provider.to_owned(),
            schema: schema(package, &properties),
            properties,
            checker,
            bundled_deno: BundledDeno::from_package(package),
        })
    }

    pub(super) fn schema(&self) -> Schema {
        self.schema.clone()
    }

    /// Validates the known parts of a configuration.
    pub(super) fn validate(&self, config: &Value) -> Diagnostics {
        let with_unknowns = env_fallback::mark_unknown(&self.properties, config);
        let with_defaults = self.apply_defaults(&with_unknowns);
        let (_, mut diagnostics) = self.parse_settings(&with_defaults);

        if let Some(checker) = &self.checker {
            let input = self.script_settings(&with_defaults, &|_| true);
            diagnostics.extend(checker.check_field_names(&input, config));
        }

        if let Err(error) = self.validate_permissions(config.attribute(PERMISSIONS_ATTRIBUTE)) {
            diagnostics.push(error);
        }
        diagnostics
    }

    /// Validates the configured permissions, and each of the package's requests that is at least partly granted.
    fn validate_permissions(&self, permissions: Option<&Value>) -> Result<(), Diagnostic> {
        let grant = parse_grant(permissions);
        let granted_requests = self
            .package
            .scripts
            .iter()
            .flat_map(|script| &script.asks)
            .filter(|request| !effective_permissions(std::slice::from_ref(request), &grant).is_empty());

        let permissions = Permissions {
            all: false,
            allow: grant.allow.iter().chain(granted_requests).cloned().collect(),
            deny: permission_list(permissions, "deny"),
        };
        permissions.validate(".".as_ref()).map_err(Into::into)
    }

    /// Applies defaults before validation, because a required setting may have one.
    fn apply_defaults(&self, config: &Value) -> Value {
        object_with_defaults(&self.properties, config)
    }

    /// Returns the settings that `include` accepts, with the names that scripts use.
    fn script_settings(&self, config: &Value, include: &dyn Fn(&Property) -> bool) -> Value {
        let settings = to_script_object(&self.properties, config, include);
        match &self.package.config {
            Some(schema) => with_declared_names(schema, &settings),
            None => settings,
        }
    }

    /// Parses and validates a configuration. Defaults must already be applied.
    fn parse_settings(&self, config: &Value) -> (Option<Settings>, Diagnostics) {
        let input = self.script_settings(config, &|_| true);
        let mut diagnostics =
            self.checker.as_ref().map(|checker| checker.check_values(&input, config)).unwrap_or_default();

        match Settings::from_config(&self.to_generic(config)) {
            Ok(settings) => (Some(settings), diagnostics),
            Err(error) => {
                diagnostics.push(nest_under_deno(error));
                (None, diagnostics)
            }
        }
    }

    /// Creates the script pool for a configuration.
    pub(super) async fn configure(&self, runtime: &Runtime, context: &ConfigureContext) -> Configured {
        let mut configured = match self.try_configure(runtime, context) {
            Ok(configured) => configured,
            Err(diagnostics) => return Configured { data: None, diagnostics },
        };

        let conflict = version_conflict_warning(&self.to_generic(&context.config)).await;
        configured.diagnostics.extend(conflict.map(nest_under_deno));
        configured
    }

    fn try_configure(&self, runtime: &Runtime, context: &ConfigureContext) -> Result<Configured, Diagnostics> {
        // Reading a setting from the environment requires a grant, so such settings are unknown until the grants are
        // known.
        let grants = context.config.attribute(PERMISSIONS_ATTRIBUTE);
        let grants_are_known = grants.is_none_or(Value::is_wholly_known);
        let config = if grants_are_known {
            self.with_env_fallbacks(&context.config)?
        } else {
            env_fallback::mark_unknown(&self.properties, &context.config)
        };
        let config = self.apply_defaults(&config);

        let (settings, mut diagnostics) = self.parse_settings(&config);
        let Some(mut settings) = settings else { return Err(diagnostics) };
        if diagnostics.has_errors() {
            return Err(diagnostics);
        }

        // Terraform shows only the first of several warnings with the same summary.
        let warnings = super::schema_warnings(&self.package, runtime.tool());
        if !warnings.is_empty() {
            diagnostics.push(Diagnostic::warning("Ignored keyword or option", warnings.join("\n\n")));
        }

        // Running a script with incomplete permissions would cause spurious failures.
        settings.is_unknown |= !grants_are_known || self.has_unknown_host(&config);

        // Expand placeholders such as `net={url}`, then give each script the permissions that are requested and
        // granted.
        let with_hosts = |entries: &[String]| net_placeholders::expand_placeholders(entries, &self.properties, &config);
        let mut requests = Vec::new();
        for script in &self.package.scripts {
            requests.push(with_hosts(&script.asks)?);
        }

        let grant = PermissionGrant { allow: with_hosts(&permission_list(grants, "allow"))?, ..parse_grant(grants) };
        let deny = with_hosts(&permission_list(grants, "deny"))?;

        let mut permissions = BTreeMap::new();
        for (script, requested) in self.package.scripts.iter().zip(&requests) {
            let root = PackageRoot::of_script(&script.location, &script.file);
            settings.script.package_dir = Some(root.path().to_owned());

            let grant = PermissionGrant { all: grant.all, allow: root.expand(&grant.allow)? };
            let allow = effective_permissions(&root.expand(requested)?, &grant);
            permissions.insert(script.file.clone(), Permissions { all: false, allow, deny: root.expand(&deny)? });
        }

        let hints = PackageHints::new(&self.package, &self.provider, grant).with_requests(requests).with_denials(deny);
        let mut scripts = runtime.create_runner(settings, context.call.log_sink());
        let components = self.package.scripts.iter().filter(|script| script.description.kind != Kind::Function);
        scripts.allow_sharing(shared_scripts(components, self.package.config_file.as_deref(), &permissions));

        // `try` and `check` supply their own hints, which name command-line flags.
        if scripts.owner.is_none() {
            if grants_are_known && let Some(warning) = hints.missing_grants_warning() {
                diagnostics.push(warning);
            }
            scripts.owner = Some(Arc::new(hints));
        }

        let accepted = std::env::var(ACCEPT_VARIABLE).unwrap_or_default();
        let marked = mark_sensitive(&self.schema.block, &config);
        let account = account_settings(&self.properties, &marked, &accepted);

        let servers = self.package.scripts.iter().map(|script| {
            let names = net_placeholders::referenced_settings(&script.asks);
            (script.file.clone(), server_settings(&self.properties, &names, &marked, &accepted))
        });

        let data = PackageData { scripts: Arc::new(scripts), permissions, account, servers: servers.collect() };
        Ok(Configured { data: Some(Arc::new(data)), diagnostics })
    }

    fn with_env_fallbacks(&self, config: &Value) -> Result<Value, Diagnostics> {
        let grants = config.attribute(PERMISSIONS_ATTRIBUTE);
        let requests: Vec<_> = self.package.scripts.iter().flat_map(|script| &script.asks).cloned().collect();
        let allow = effective_permissions(&requests, &parse_grant(grants));
        let deny = permission_list(grants, "deny");

        let access = |request: &str| {
            if covers_entry(&deny, request) {
                EnvAccess::Denied
            } else if covers_entry(&allow, request) {
                EnvAccess::Granted
            } else {
                EnvAccess::Missing
            }
        };
        env_fallback::fill_from_env(&self.properties, config, |name| std::env::var(name).ok(), access)
    }

    fn has_unknown_host(&self, config: &Value) -> bool {
        let host_settings: Vec<String> = self
            .package
            .scripts
            .iter()
            .flat_map(|script| net_placeholders::referenced_settings(&script.asks))
            .collect();

        self.properties
            .iter()
            .filter(|property| host_settings.iter().any(|name| *property.script == **name))
            .filter_map(|property| config.attribute(&property.terraform))
            .any(|value| !value.is_known())
    }

    /// Converts a package's provider configuration to the format of the generic provider.
    fn to_generic(&self, config: &Value) -> Value {
        // The settings under `deno` are top-level settings of the generic provider.
        let mut generic = empty_block(&provider_schema().block);
        if let Some(deno) = config.attribute(DENO_ATTRIBUTE) {
            if deno.is_known() {
                for (name, value) in deno.as_entries().into_iter().flatten() {
                    generic = generic.with_attribute(Arc::clone(name), value.clone());
                }
            } else {
                // One unknown run setting is enough to stop the generic provider from running scripts.
                generic = generic.with_attribute("deno_binary_path", Value::unknown(Type::String));
            }
        }

        if let Some(deno) = &self.bundled_deno {
            generic = deno.apply_default(generic);
        }
        if self.package.config.is_none() {
            return generic;
        }

        // Split the package's own settings into `config` and `sensitive_config`.
        let marked = mark_sensitive(&self.schema.block, config);
        let plain = self.script_settings(&marked, &|property| !property.metadata.in_sensitive_config);
        let mut secret = self.script_settings(&marked, &|property| property.metadata.in_sensitive_config);

        // Scripts can read `config.sensitive.name` even if the user has omitted every secret.
        let declares_secret = self.properties.iter().any(|property| property.metadata.in_sensitive_config);
        if !declares_secret && secret.as_entries().is_some_and(BTreeMap::is_empty) {
            secret = Value::null(Type::Dynamic);
        }

        generic.with_attribute("config", plain).with_attribute("sensitive_config", secret)
    }
}

fn schema(package: &ScriptPackage, properties: &[Property]) -> Schema {
    let mut requests = Vec::new();
    for script in package.scripts.iter().filter(|script| !script.asks.is_empty()) {
        let flags: Vec<String> = script.asks.iter().map(|flag| format!("`{flag}`")).collect();
        requests.push(format!("{} for `{}`", flags.join(", "), script.file));
    }

    let requested = if requests.is_empty() { "no permissions".to_owned() } else { requests.join("; ") };
    let permissions_text = format!(
        "The permissions to grant to the package's scripts. A script only receives permissions that are both \
         requested and granted. The package requests {requested}."
    );

    let optional = |attribute: Attribute, text: &str| Attribute {
        optional: true,
        description: markdown_description(Some(text)),
        ..attribute
    };
    let permissions = permissions_schema().into_iter().map(|attribute| {
        let text = match &*attribute.name {
            "all" => "Whether to grant all permissions that the package requests.",
            "allow" => "The requested permissions to grant. For example, `env` grants every `env=…` request.",
            "deny" => "The permissions to deny to all scripts, even if requested.",
            _ => "",
        };
        optional(attribute, text)
    });

    // `deno` holds the generic provider's settings, except the free-form ones that the package's settings replace.
    let mut deno = provider_schema().block.attributes;
    deno.retain(|attribute| !matches!(&*attribute.name, "config" | "sensitive_config"));

    let builtin = [
        optional(Attribute::nested(PERMISSIONS_ATTRIBUTE, Nesting::Single, permissions.collect()), &permissions_text),
        optional(Attribute::nested(DENO_ATTRIBUTE, Nesting::Single, deno), "Settings for the Deno runtime."),
    ];
    let attributes = properties.iter().map(setting_attribute).chain(builtin).collect();
    let description = markdown_description(package.description.as_deref());
    Schema { version: 0, block: Block { attributes, description, ..Block::default() } }
}

fn setting_attribute(property: &Property) -> Attribute {
    let mut setting = without_computed(build_attribute(property, AttributeRole::Input));
    if let Some(variable) = &property.metadata.variable {
        setting.required = false;
        setting.optional = true;

        let text = format!("{} Defaults to the environment variable `{variable}`.", setting.description.text);
        setting.description = markdown_description(Some(text.trim_start()));
    }
    setting
}

/// Rewrites a diagnostic about a generic provider setting to refer to the same setting under `deno`.
fn nest_under_deno(diagnostic: Diagnostic) -> Diagnostic {
    let mut attribute = Path::root().attribute(DENO_ATTRIBUTE);
    for step in diagnostic.attribute.steps() {
        attribute.push(step.clone());
    }

    Diagnostic { attribute, detail: rewrite_setting_names(&diagnostic.detail), ..diagnostic }
}

fn parse_grant(permissions: Option<&Value>) -> PermissionGrant {
    let all =
        permissions.and_then(|permissions| permissions.attribute("all")).and_then(Value::as_bool).unwrap_or(false);
    PermissionGrant { all, allow: permission_list(permissions, "allow") }
}

fn permission_list(permissions: Option<&Value>, name: &str) -> Vec<String> {
    let Some(permissions) = permissions else { return Vec::new() };
    let items = permissions.attribute(name).and_then(Value::as_elements).unwrap_or_default();
    items.iter().filter_map(Value::as_str).map(str::to_owned).collect()
}
