//! Runs the script kinds that have no state.

use denobridge_core::cty::{Type, Value};
use denobridge_core::diagnostics::Diagnostic;
use denobridge_framework::host::{Host, ListedObject};

use super::Target;
use super::arguments::Kind;
use crate::cli::local::display;
use crate::cli::local::findings::Findings;

/// Terraform's default limit for list results.
const LIST_LIMIT: i64 = 100;

/// Runs a script of a kind that has no state. `name` is what messages call the instance. `cleanup` is the host to use
/// after an interruption.
///
/// # Errors
/// Fails if the arguments are invalid for the kind.
pub(super) async fn run(
    target: &Target,
    cleanup: &Host,
    findings: &mut Findings<'_>,
    name: &str,
) -> Result<(), Diagnostic> {
    let nothing = Value::object::<&str>([]);
    let written = target.configurations.first().unwrap_or(&nothing);
    match target.kind {
        Kind::Datasource => data_source(target, findings, name, written).await,
        Kind::Ephemeral => ephemeral(target, cleanup, findings, name, written).await,
        Kind::Action => action(target, findings, name, written).await,
        Kind::List => list(target, findings, name, written).await,
        Kind::Function => function(target, findings).await,
        // Resources run through their lifecycle instead.
        Kind::Resource => Ok(()),
    }
}

/// Converts the user's configuration to the component's schema, or reports the errors and returns.
macro_rules! configured {
    ($component:ident, $findings:ident, $written:ident) => {
        match $component.config($written) {
            Ok(config) => config,
            Err(diagnostics) => {
                $findings.printer.diagnostics(&diagnostics);
                $findings.fail("configuration", "the configuration does not match the schema");
                return Ok(());
            }
        }
    };
}

async fn data_source(
    target: &Target,
    findings: &mut Findings<'_>,
    name: &str,
    written: &Value,
) -> Result<(), Diagnostic> {
    let source = target.host.data_source(&target.type_name, name)?;
    let config = configured!(source, findings, written);
    findings.printer.heading("read");
    if let Some(Some(state)) = findings.value("read", source.read(&config).await) {
        findings.printer.success("read");
        findings.printer.resolved_unknowns(&source.marked(&config), &source.marked(&state));
    }
    Ok(())
}

async fn ephemeral(
    target: &Target,
    cleanup: &Host,
    findings: &mut Findings<'_>,
    name: &str,
    written: &Value,
) -> Result<(), Diagnostic> {
    let resource = target.host.ephemeral_resource(&target.type_name, name)?;
    let config = configured!(resource, findings, written);
    findings.printer.heading("open");
    let Some(Some(mut open)) = findings.value("open", resource.open(&config).await) else { return Ok(()) };
    findings.printer.success("opened");
    findings.printer.resolved_unknowns(&resource.marked(&config), &resource.marked(&open.value));
    if open.renew_at.is_some() {
        findings.printer.heading("renew (without waiting for the renewal time)");
        let step = resource.renew(open).await;
        if findings.succeeded("renew", &step.report) {
            findings.printer.success("renewed");
        }
        open = step.value;
    }
    findings.printer.heading("close");
    let resource = cleanup.ephemeral_resource(&target.type_name, name)?;
    if findings.value("close", resource.close(open).await).is_some() {
        findings.printer.success("closed");
    }
    Ok(())
}

async fn action(target: &Target, findings: &mut Findings<'_>, name: &str, written: &Value) -> Result<(), Diagnostic> {
    let action = target.host.action(&target.type_name, name)?;
    let config = configured!(action, findings, written);
    findings.printer.heading("invoke");
    if findings.value("invoke", action.invoke(&config).await).is_some() {
        findings.printer.success("done");
    }
    Ok(())
}

async fn list(target: &Target, findings: &mut Findings<'_>, name: &str, written: &Value) -> Result<(), Diagnostic> {
    let list = target.host.list_resource(&target.type_name, name)?;
    let resource = target.host.resource(&target.type_name, name)?;
    let config = configured!(list, findings, written);
    findings.printer.heading("list");
    let step = list.list(&config, true, LIST_LIMIT).await;
    for ListedObject { identity, display_name, object } in &step.value {
        findings.printer.note(&format!("{display_name}: {}", display::value(identity)));
        let Some(object) = object else { continue };
        if target.is_typed {
            findings.printer.note(&format!("  {}", display::value(&resource.marked(object))));
        } else {
            let state = |name: &str| resource.marked(object).attribute(name).map(display::value).unwrap_or_default();
            findings.printer.note(&format!("  props = {}, state = {}", state("props"), state("state")));
        }
    }
    if findings.succeeded("list", &step.report) {
        findings.printer.success(&format!("found {}", step.value.len()));
    }
    Ok(())
}

async fn function(target: &Target, findings: &mut Findings<'_>) -> Result<(), Diagnostic> {
    let function = target.host.function(&target.type_name)?;
    findings.printer.heading("call");
    if let Some(result) = findings.value("call", function.call(&target.call).await) {
        let result = result.unwrap_or_else(|| Value::null(Type::Dynamic));
        findings.printer.success(&format!("returned {}", display::value(&result)));
    }
    Ok(())
}
