//! Runs a script through the generic provider, as `denobridge_resource` and its siblings do.

use denobridge_scripts::generic::{self, ScriptedOptions};
use serde_json::{Value as Json, json};

use super::arguments::Kind;
use super::{Run, Target};
use crate::cli::local::{self, Failure, input};

pub(super) async fn target(run: &Run<'_>, kind: Kind) -> Result<Target, Failure> {
    let Run { arguments, inputs, .. } = run;
    arguments.check_kind(kind)?;

    let settings = &inputs.settings;
    let options = ScriptedOptions { runtime: run.runtime.clone(), deno: settings.deno.as_ref().map(Into::into) };
    let provider = generic::provider(options).map_err(|error| error.to_string())?;
    let host = local::start(provider, run.printer, &run.interrupts.stop).await?;
    let config = json!({
        "deno_binary_path": settings.deno,
        "config": settings.config,
        "sensitive_config": settings.sensitive_config,
    });
    local::configure(&host, &config, run.printer).await?;

    let configuration = |props: &Json| {
        without_nulls(&json!({
            "path": arguments.script,
            "props": props,
            "write_only_props": inputs.write_only,
            "config_file": inputs.launch.config_file,
            "permissions": inputs.launch.permissions,
        }))
    };
    // The generic provider's import ID is JSON with everything needed to run the script.
    let import_id = |id: &String| {
        without_nulls(&json!({
            "id": id,
            "path": arguments.script,
            "props": inputs.props.first(),
            "config_file": inputs.launch.config_file,
            "permissions": inputs.launch.permissions,
        }))
        .to_string()
    };
    let function = [json!(arguments.script), json!(arguments.function)];
    Ok(Target {
        host,
        kind,
        type_name: type_name(kind).to_owned(),
        configurations: inputs
            .props
            .iter()
            .map(|props| input::value(&configuration(props)))
            .collect::<Result<_, _>>()?,
        import: arguments.import.as_ref().map(import_id),
        call: function.iter().chain(&inputs.call).map(input::value).collect::<Result<_, _>>()?,
        is_typed: false,
    })
}

fn type_name(kind: Kind) -> &'static str {
    match kind {
        Kind::Resource | Kind::List => generic::RESOURCE,
        Kind::Datasource => generic::DATA_SOURCE,
        Kind::Ephemeral => generic::EPHEMERAL_RESOURCE,
        Kind::Action => generic::ACTION,
        Kind::Function => generic::FUNCTION,
    }
}

fn without_nulls(object: &Json) -> Json {
    input::fields(object).filter(|(_, value)| !value.is_null()).collect()
}
