//! Runs a resource through its whole lifecycle, or one operation at a time with a state file.

use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::Action;
use denobridge_framework::host::ResourceState;

use super::ScriptTarget;
use super::args::TryArgs;
use super::session::ResourceSession;
use super::state_file::StateFile;
use crate::cli::local::printer::Printer;

/// Creates the object and applies each update. Returns the state, even after a failure, so that [`clean_up`] can delete
/// the object.
pub(super) async fn run_lifecycle(
    session: &mut ResourceSession<'_>,
    printer: &Printer,
    target: &ScriptTarget,
) -> Option<ResourceState> {
    let mut state = None;

    // The first configuration creates the object, and each later one changes it. The session records any failure.
    for (index, raw_config) in target.configurations.iter().enumerate() {
        printer.heading(if index == 0 { "plan" } else { "plan the change" });
        let Some(config) = session.validate_config(raw_config) else { break };
        let Some(plan) = session.plan(&config, state.as_ref()).await else { break };

        printer.heading(&plan.action.to_string());
        state = session.apply(&plan, &config).await;
        if session.has_failed() {
            break;
        }
        let Some(applied) = &state else { break };

        printer.heading("read");
        state = session.refresh(applied).await;
        if session.has_failed() {
            break;
        }
        let Some(refreshed) = &state else {
            session.fail("read", "`read` reports that the object does not exist immediately after apply");
            break;
        };

        // Planning the same configuration again must find no changes, or Terraform would never converge.
        session.expect_empty_plan(&config, refreshed).await;
        if session.has_failed() {
            break;
        }
    }

    state
}

/// Deletes the object that the run created.
pub(super) async fn clean_up(session: &mut ResourceSession<'_>, printer: &Printer, state: &ResourceState) {
    printer.heading("delete");
    if let Some(remaining) = session.destroy(state).await {
        let id = remaining.value.attribute("id").map(|id| printer.format_value(id)).unwrap_or_default();
        printer.note(&format!("the object {id} may still exist and is not tracked in any state; delete it manually"));
    }
}

/// Runs one operation against a state file, like one `terraform` command.
pub(super) async fn run_step(
    session: &mut ResourceSession<'_>,
    printer: &Printer,
    arguments: &TryArgs,
    target: &ScriptTarget,
    file: &StateFile,
) -> Result<(), Hinted> {
    // Fail early, so that no object is created without being tracked. `--plan` does not write the file.
    if !arguments.plan {
        file.check_writable()?;
    }

    let mut state = None;
    if let Some(stored) = file.read()? {
        let step = session.resource().load(&stored).await;
        if !session.record_step("state", &step.report) {
            // The session reports failed steps in its summary, so they are not returned as errors.
            return Ok(());
        }
        state = step.value;
    }

    if let Some(id) = &target.import {
        if state.is_some() {
            let message = format!("{} already tracks an object", file.display());
            return Err(Hinted::new(message).or_hint("import into a new state file").indented());
        }

        printer.heading("import");
        let imported = session.import(id).await;
        return save_state(session, file, imported.as_ref());
    }

    // Like Terraform, refresh before planning or deleting. The state becomes `None` if the object no longer exists.
    if let Some(prior) = &state {
        printer.heading("read");
        state = session.refresh(prior).await;
        if session.has_failed() {
            return Ok(());
        }
    }

    if arguments.refresh {
        return save_state(session, file, state.as_ref());
    }

    if arguments.destroy {
        printer.heading("delete");
        let Some(state) = &state else {
            printer.note("there is nothing to delete");
            return save_state(session, file, None);
        };

        // If the deletion fails, the object stays in the state file.
        let remaining = session.destroy(state).await;
        return save_state(session, file, remaining.as_ref());
    }

    printer.heading("plan");
    let Some(raw_config) = target.configurations.first() else { return Ok(()) };
    plan_and_apply(session, printer, arguments, raw_config, state, file).await
}

async fn plan_and_apply(
    session: &mut ResourceSession<'_>,
    printer: &Printer,
    arguments: &TryArgs,
    raw_config: &Value,
    state: Option<ResourceState>,
    file: &StateFile,
) -> Result<(), Hinted> {
    let Some(config) = session.validate_config(raw_config) else { return Ok(()) };
    let Some(plan) = session.plan(&config, state.as_ref()).await else { return Ok(()) };

    if arguments.plan {
        return Ok(());
    }
    if plan.action == Action::NoOp {
        return save_state(session, file, state.as_ref());
    }

    printer.heading(&plan.action.to_string());
    let state = session.apply(&plan, &config).await;
    save_state(session, file, state.as_ref())
}

/// Saves the state, even if the operation failed.
fn save_state(session: &ResourceSession<'_>, file: &StateFile, state: Option<&ResourceState>) -> Result<(), Hinted> {
    let Some(state) = state else { return Ok(file.write(None)?) };

    let stored = session.resource().store(state).map_err(|error| error.to_string())?;
    Ok(file.write(Some(&stored))?)
}
