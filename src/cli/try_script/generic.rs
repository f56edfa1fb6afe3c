//! Runs a script through the generic provider, as `denobridge_resource` and its siblings do.

use denobridge_script_provider::generic::{self, GenericOptions};
use serde_json::{Value as Json, json};

use super::args::ScriptKind;
use super::{ScriptTarget, TryContext};
use crate::cli::local::{self, SetupError, input};

pub(super) async fn build_target(run: &TryContext<'_>, kind: ScriptKind) -> Result<ScriptTarget, SetupError> {
    let TryContext { arguments, inputs, .. } = run;
    arguments.validate_for_kind(kind)?;

    let settings = &inputs.settings;
    let options = GenericOptions { runtime: run.runtime.clone(), deno: settings.deno.as_ref().map(Into::into) };
    let provider = generic::provider(options).map_err(|error| error.to_string())?;
    let host = local::start_host(provider, run.printer, &run.interrupts.stop).await?;

    let config = json!({
        "deno_binary_path": settings.deno,
        "config": settings.config,
        "sensitive_config": settings.sensitive_config,
    });
    local::configure_provider(&host, &config, run.printer).await?;

    let mut configurations = Vec::new();
    for props in &inputs.props {
        let configuration = strip_nulls(&json!({
            "path": arguments.script,
            "props": props,
            "write_only_props": inputs.write_only,
            "config_file": inputs.launch.config_file,
            "permissions": inputs.launch.permissions,
        }));
        configurations.push(input::to_value(&configuration)?);
    }

    // The generic provider's import ID is JSON with everything needed to run the script.
    let import = arguments.import.as_ref().map(|id| {
        strip_nulls(&json!({
            "id": id,
            "path": arguments.script,
            "props": inputs.props.first(),
            "config_file": inputs.launch.config_file,
            "permissions": inputs.launch.permissions,
        }))
        .to_string()
    });

    // The generic function takes the script's path and the function's name before the user's arguments.
    let function = [json!(arguments.script), json!(arguments.function)];
    let call = function.iter().chain(&inputs.call).map(input::to_value).collect::<Result<_, _>>()?;

    Ok(ScriptTarget {
        host,
        kind,
        type_name: type_name(kind).to_owned(),
        configurations,
        import,
        call,
        is_typed: false,
        lifecycle: None,
    })
}

fn type_name(kind: ScriptKind) -> &'static str {
    match kind {
        ScriptKind::Resource | ScriptKind::List => generic::RESOURCE,
        ScriptKind::Datasource => generic::DATA_SOURCE,
        ScriptKind::Ephemeral => generic::EPHEMERAL_RESOURCE,
        ScriptKind::Action => generic::ACTION,
        ScriptKind::Function => generic::FUNCTION,
    }
}

fn strip_nulls(object: &Json) -> Json {
    input::object_fields(object).filter(|(_, value)| !value.is_null()).collect()
}
