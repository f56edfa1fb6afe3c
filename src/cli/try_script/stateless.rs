//! Runs the script kinds that have no state.

use denobridge_core::cty::{Type, Value};
use denobridge_core::diagnostics::Diagnostic;
use denobridge_framework::host::{Host, ListedObject};

use super::ScriptTarget;
use super::args::ScriptKind;
use crate::cli::local::summary::RunSummary;

/// Terraform's default limit for list results.
const LIST_LIMIT: i64 = 100;

/// Runs a script of a kind that has no state. `name` is what messages call the instance. `cleanup` is the host to use
/// after an interruption.
///
/// # Errors
/// Fails if the arguments are invalid for the kind.
pub(super) async fn run(
    target: &ScriptTarget,
    cleanup: &Host,
    summary: &mut RunSummary<'_>,
    name: &str,
) -> Result<(), Diagnostic> {
    let empty_config = Value::object::<&str>([]);
    let raw_config = target.configurations.first().unwrap_or(&empty_config);

    match target.kind {
        ScriptKind::Datasource => read_data_source(target, summary, name, raw_config).await,
        ScriptKind::Ephemeral => run_ephemeral(target, cleanup, summary, name, raw_config).await,
        ScriptKind::Action => invoke_action(target, summary, name, raw_config).await,
        ScriptKind::List => list_resources(target, summary, name, raw_config).await,
        ScriptKind::Function => call_function(target, summary).await,
        // Resources run through their lifecycle instead.
        ScriptKind::Resource => Ok(()),
    }
}

/// Converts the user's configuration to the component's schema, or reports the errors and returns.
macro_rules! configured {
    ($component:ident, $findings:ident, $raw_config:ident) => {
        match $component.config($raw_config) {
            Ok(config) => config,
            Err(diagnostics) => {
                $findings.printer.diagnostics(&diagnostics);
                $findings.fail("configuration", "the configuration does not match the schema");
                return Ok(());
            }
        }
    };
}

async fn read_data_source(
    target: &ScriptTarget,
    summary: &mut RunSummary<'_>,
    name: &str,
    raw_config: &Value,
) -> Result<(), Diagnostic> {
    let source = target.host.data_source(&target.type_name, name)?;
    let config = configured!(source, summary, raw_config);

    summary.printer.heading("read");
    if let Some(Some(state)) = summary.record_outcome("read", source.read(&config).await) {
        summary.printer.success("read");
        summary.printer.print_computed(&source.marked(&config), &source.marked(&state));
    }
    Ok(())
}

async fn run_ephemeral(
    target: &ScriptTarget,
    cleanup: &Host,
    summary: &mut RunSummary<'_>,
    name: &str,
    raw_config: &Value,
) -> Result<(), Diagnostic> {
    let resource = target.host.ephemeral_resource(&target.type_name, name)?;
    let config = configured!(resource, summary, raw_config);

    summary.printer.heading("open");
    let Some(Some(mut open)) = summary.record_outcome("open", resource.open(&config).await) else { return Ok(()) };
    summary.printer.success("opened");
    summary.printer.print_computed(&resource.marked(&config), &resource.marked(&open.value));

    if open.renew_at.is_some() {
        summary.printer.heading("renew (without waiting for the renewal time)");
        let step = resource.renew(open).await;
        if summary.record_step("renew", &step.report) {
            summary.printer.success("renewed");
        }
        open = step.value;
    }

    // Close through the cleanup host, which the first interrupt does not cancel.
    summary.printer.heading("close");
    let resource = cleanup.ephemeral_resource(&target.type_name, name)?;
    if summary.record_outcome("close", resource.close(open).await).is_some() {
        summary.printer.success("closed");
    }
    Ok(())
}

async fn invoke_action(
    target: &ScriptTarget,
    summary: &mut RunSummary<'_>,
    name: &str,
    raw_config: &Value,
) -> Result<(), Diagnostic> {
    let action = target.host.action(&target.type_name, name)?;
    let config = configured!(action, summary, raw_config);

    summary.printer.heading("invoke");
    if summary.record_outcome("invoke", action.invoke(&config).await).is_some() {
        summary.printer.success("done");
    }
    Ok(())
}

async fn list_resources(
    target: &ScriptTarget,
    summary: &mut RunSummary<'_>,
    name: &str,
    raw_config: &Value,
) -> Result<(), Diagnostic> {
    let list = target.host.list_resource(&target.type_name, name)?;
    let resource = target.host.resource(&target.type_name, name)?;
    let config = configured!(list, summary, raw_config);

    summary.printer.heading("list");
    let include_resource = true;
    let step = list.list(&config, include_resource, LIST_LIMIT).await;

    for ListedObject { identity, display_name, object } in &step.value {
        let display_name = summary.printer.redactor().redact_value(display_name);
        summary.printer.note(&format!("{display_name}: {}", summary.printer.format_value(identity)));

        let Some(object) = object else { continue };

        // The resource's schema marks the sensitive values, so that they are not printed.
        let object = resource.marked(object);
        if target.is_typed {
            summary.printer.note(&format!("  {}", summary.printer.format_value(&object)));
        } else {
            // The generic resource nests the script's data under `props` and `state`.
            let format = |value: &Value| summary.printer.format_value(value);
            let attribute = |name: &str| object.attribute(name).map(format).unwrap_or_default();
            summary.printer.note(&format!("  props = {}, state = {}", attribute("props"), attribute("state")));
        }
    }

    if summary.record_step("list", &step.report) {
        summary.printer.success(&format!("found {}", step.value.len()));
    }
    Ok(())
}

async fn call_function(target: &ScriptTarget, summary: &mut RunSummary<'_>) -> Result<(), Diagnostic> {
    let function = target.host.function(&target.type_name)?;

    summary.printer.heading("call");
    if let Some(result) = summary.record_outcome("call", function.call(&target.call).await) {
        let result = result.unwrap_or_else(|| Value::null(Type::Dynamic));
        summary.printer.success(&format!("returned {}", summary.printer.format_value(&result)));
    }
    Ok(())
}
