//! Runs a script that declares a schema as a typed package of one script.

use std::path::Path;
use std::sync::Arc;

use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_core::url::redact_urls;
use denobridge_core::{Diagnostic, Provider};
use denobridge_deno::command::Location;
use denobridge_framework::host::Host;
use denobridge_process::shell;
use denobridge_script_package::folder::Manifest;
use denobridge_script_package::{self as script_package, Description, Outcome, PackageScript, ScriptPackage};
use denobridge_script_provider::package::facts::Facts;
use serde_json::{Value as Json, json};

use super::args::{ScriptKind, TryArgs};
use super::schema::{ScriptSchemaResult, file_name};
use super::{ScriptTarget, TryContext};
use crate::cli::local::package::{PermissionHint, ProviderSettings, find_package_root, requested_permissions};
use crate::cli::local::{self, SetupError, input, names};

/// The package name when no manifest declares one.
const DEFAULT_NAME: &str = "script";

const PERMISSION_HINT: PermissionHint = PermissionHint(|entry| {
    if entry == "all" {
        return HintLine("grant the permission with --allow-all, and without --deny or --list-permissions").to_string();
    }

    HintLine(format_args!(
        "grant the permission with --allow {}, or find every permission with --allow-all --list-permissions",
        shell::quote(entry)
    ))
    .to_string()
});

/// The hint if the package has requests that the command line did not grant.
const REQUESTED_HINT: PermissionHint = PermissionHint(|entry| {
    format!("{}\n{}", HintLine("grant the package's requests with --allow-requested"), PERMISSION_HINT.0(entry))
});

/// Returns `None` if the script must run through the generic provider instead.
pub(super) async fn build_target(run: &TryContext<'_>) -> Result<Option<ScriptTarget>, SetupError> {
    // If Deno or the script is missing, the generic provider reports that in more detail.
    let Ok(ScriptSchemaResult { location, outcome }) = run.load_schema().await else { return Ok(None) };
    let mut description = match outcome {
        Outcome::Described(description) => *description,
        Outcome::Failed(reason) if location.file().is_none_or(Path::exists) => {
            let message = format!("{}: {reason}", run.arguments.script);
            warn_untyped(run, &redact_urls(&message));
            return Ok(None);
        }
        _ => return Ok(None),
    };

    let kind = resolve_kind(run.arguments, &description)?;
    if kind == ScriptKind::Function {
        select_function(&mut description, &run.arguments.function)?;
    }
    run.arguments.validate_for_kind(kind)?;

    let lifecycle = Facts::lifecycle(&description);
    if lifecycle.is_some_and(|lifecycle| !lifecycle.plans_deletes) {
        run.printer.add_library_method("modifyPlan");
    }
    let root = location.file().and_then(find_package_root);
    let manifest = root.as_deref().map(Manifest::of_folder).transpose().map_err(|error| error.to_string())?;
    let provider = match build_provider(run, &location, description, manifest.as_ref()) {
        Ok(provider) => provider,
        Err(reason) if manifest.is_some() => {
            let hint = "pass --no-schema to ignore the schema and run the script on its own";
            return Err(Hinted::new(reason).or_hint(hint).indented().into());
        }
        // A standalone script may be meant for the generic provider only.
        Err(reason) => {
            warn_untyped(run, &reason);
            return Ok(Some(super::generic::build_target(run, kind).await?));
        }
    };

    let host = local::start_host(provider, run.printer, &run.interrupts.stop).await?;
    if kind == ScriptKind::Function {
        // Terraform calls functions without configuring the provider.
        return Ok(Some(function_target(run, host)?));
    }

    // Grant everything that the script requests, which `build_provider` limits to the command line's permissions.
    let permissions = json!({ "all": true, "deny": run.inputs.launch.permissions.deny });
    run.inputs.settings.configure(&host, permissions, run.printer).await?;
    Ok(Some(ScriptTarget { lifecycle, ..component_target(run, host, kind)? }))
}

fn warn_untyped(run: &TryContext<'_>, reason: &str) {
    let detail = Hinted::new(reason).or_hint("pass --no-schema to skip loading the schema and silence this warning");
    run.printer.diagnostic(&Diagnostic::warning("Running the script without a schema", detail));
}

/// The declared kind, which `--kind` must not contradict.
fn resolve_kind(arguments: &TryArgs, description: &Description) -> Result<ScriptKind, Hinted> {
    let declared = match description.kind {
        script_package::Kind::Resource if arguments.kind == Some(ScriptKind::List) => ScriptKind::List,
        script_package::Kind::Resource => ScriptKind::Resource,
        script_package::Kind::Datasource => ScriptKind::Datasource,
        script_package::Kind::Ephemeral => ScriptKind::Ephemeral,
        script_package::Kind::Action => ScriptKind::Action,
        script_package::Kind::Function => ScriptKind::Function,
    };

    if arguments.kind.is_some_and(|kind| kind != declared) {
        let script = redact_urls(&arguments.script);
        let declared = json!(description.kind);
        let message = format!("--kind does not match {script}, whose schema declares the kind {declared}");
        return Err(Hinted::new(message).or_hint("omit --kind, or pass --no-schema").indented());
    }
    Ok(declared)
}

/// Removes all functions except `wanted`.
fn select_function(description: &mut Description, wanted: &str) -> Result<(), String> {
    if !description.functions.contains_key(wanted) {
        let names: Vec<_> = description.functions.keys().map(String::as_str).collect();
        return Err(format!("--function must be one of the functions that the script defines: {}", names.join(", ")));
    }

    description.functions.retain(|name, _| name == wanted);
    Ok(())
}

fn build_provider(
    run: &TryContext<'_>,
    location: &Location,
    description: Description,
    manifest: Option<&Manifest>,
) -> Result<Arc<dyn Provider>, String> {
    let settings = &run.inputs.settings;
    let launch = &run.inputs.launch;
    let has_props = run.inputs.props.iter().flat_map(input::object_fields).next().is_some();
    let is_list = run.arguments.kind == Some(ScriptKind::List);

    // Reject the arguments that the schema cannot accept. With `--kind list`, props belong to the `list` schema.
    if is_list && description.list.is_none() {
        return Err("--kind list requires a `list` schema, but the script does not declare one".to_owned());
    }
    if !is_list && has_props && description.props.is_none() {
        return Err("props were passed, but the script does not declare a props schema".to_owned());
    }
    if !run.inputs.write_only.is_null() && description.write_only_props.is_none() {
        return Err("write-only props were passed, but the script's schema does not declare any".to_owned());
    }
    if manifest.is_none() && has_props && run.arguments.import.is_some() {
        return Err("--props cannot be used with --import for a script with a schema".to_owned());
    }

    let location = match location {
        Location::File(path) => path.display().to_string(),
        Location::Remote(url) => url.clone(),
    };
    let file = file_name(Path::new(&redact_urls(&location)));

    // Make the script request exactly the permissions that the command line grants.
    let asks = if launch.permissions.all { vec!["all".to_owned()] } else { launch.permissions.allow.clone() };

    // Wrap the script in a package of its own. Unless a manifest declares a configuration schema, the configuration
    // flags reach the script unchanged.
    let package = ScriptPackage {
        name: manifest.and_then(|manifest| manifest.name.clone()).unwrap_or_else(|| DEFAULT_NAME.to_owned()),
        version: "0.0.0".to_owned(),
        description: None,
        config: manifest.and_then(|manifest| manifest.config.clone()).or(implied_config_schema(settings)?),
        config_file: launch.config_file.clone(),
        scripts: vec![PackageScript { file, location, description, asks }],
    };
    let has_requests = || requested_permissions(Path::new(&run.arguments.script)).is_ok_and(|all| !all.is_empty());
    let hint = if launch.permissions.grants_nothing() && has_requests() { REQUESTED_HINT } else { PERMISSION_HINT };
    settings.build_provider(&package, run.runtime, hint)
}

/// A schema that passes the configuration flags to the script unchanged.
fn implied_config_schema(settings: &ProviderSettings) -> Result<Option<Json>, String> {
    if settings.config.is_null() && settings.sensitive_config.is_null() {
        return Ok(None);
    }

    let mut properties = serde_json::Map::new();
    for (name, _) in input::object_fields(&settings.merged_config()?) {
        let is_sensitive = settings.sensitive_config.get(&name).is_some();
        properties.insert(name, json!({ "x-sensitive": is_sensitive }));
    }

    Ok(Some(json!({ "type": "object", "properties": properties })))
}

fn component_target(run: &TryContext<'_>, host: Host, kind: ScriptKind) -> Result<ScriptTarget, String> {
    let provider_schema = Arc::clone(host.schema());
    let schemas = match kind {
        ScriptKind::Datasource => &provider_schema.data_sources,
        ScriptKind::Ephemeral => &provider_schema.ephemeral_resources,
        ScriptKind::Action => &provider_schema.actions,
        ScriptKind::List => &provider_schema.list_resources,
        ScriptKind::Resource | ScriptKind::Function => &provider_schema.resources,
    };

    // The package has only this script, so the first component of that kind is the target.
    let (type_name, schema) = schemas
        .first_key_value()
        .ok_or("the script does not declare a resource, data source, ephemeral resource or action")?;

    let mut configurations = Vec::new();
    for props in &run.inputs.props {
        // In a typed schema, write-only props are attributes of the same block as the other props.
        let all_props = input::object_fields(props).chain(input::object_fields(&run.inputs.write_only)).collect();
        let config = names::props_to_config(&schema.block, &all_props);
        configurations.push(input::to_value(&config)?);
    }

    Ok(ScriptTarget {
        host,
        kind,
        type_name: type_name.to_string(),
        configurations,
        import: run.arguments.import.clone(),
        call: Vec::new(),
        is_typed: true,
        lifecycle: None,
    })
}

fn function_target(run: &TryContext<'_>, host: Host) -> Result<ScriptTarget, String> {
    // `select_function` has already removed all functions except the requested one.
    let (name, signature) =
        host.schema().functions.first_key_value().ok_or("the script does not declare any functions")?;
    let type_name = name.to_string();

    let mut call = Vec::new();
    for (index, json) in run.inputs.call.iter().enumerate() {
        // Rename object fields from script names to attribute names. A surplus argument has no type and is unchanged.
        let argument = match signature.parameters.get(index).or(signature.variadic.as_ref()) {
            Some(parameter) => input::to_value(&names::rename_argument_fields(&parameter.ty, json))?,
            None => input::to_value(json)?,
        };
        call.push(argument);
    }

    Ok(ScriptTarget {
        host,
        kind: ScriptKind::Function,
        type_name,
        configurations: Vec::new(),
        import: None,
        call,
        is_typed: true,
        lifecycle: None,
    })
}
