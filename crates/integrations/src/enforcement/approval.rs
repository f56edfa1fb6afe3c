//! Asks for the approval that Terraform skips when it applies a saved plan.

use std::fs::File;
use std::io::{self, Read as _, Write as _};

use denobridge_core::hinted::Hinted;
use denobridge_hosts::terraform_command::CommandLine;

use super::RunError;
use super::child::Termination;
use super::runner::{CommandRunner, EarlyExit};
use super::terraform::{fail_with, root_module};
use crate::protocol::HostKind;
use crate::run_state::RunLocation;

pub(super) async fn confirm(runner: &mut CommandRunner<'_>, line: &CommandLine) -> Result<(), EarlyExit> {
    let (question, name) = if line.subcommand == "destroy" || line.is_set("destroy") {
        ("Do you really want to destroy all resources", "Destroy")
    } else if line.is_set("refresh-only") {
        ("Do you want to record these changes in the state", "Apply")
    } else {
        ("Do you want to perform these actions", "Apply")
    };

    let location = RunLocation::of(HostKind::Terraform, root_module(line), |name| std::env::var(name).ok());
    let workspace = match location.workspace.as_deref() {
        None | Some("default") => String::new(),
        Some(workspace) => format!(" in workspace \"{workspace}\""),
    };
    let prompt = format!(
        "\n{question}{workspace}?\n  The integrations accepted this plan. Type 'yes' to apply it.\n\n  Enter a value: "
    );

    // Use a thread rather than a blocking task, which the runtime would wait for at exit.
    let (sender, receiver) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || {
        let response = print(&prompt).and_then(|()| read_line());
        sender.send(response)
    });

    let Ok(response) = runner.run_until_signal(receiver).await else {
        let _ = print("\n");
        return Err(fail_with("failed to ask for approval: interrupted"));
    };

    match response {
        Ok(Ok(response)) if response.trim() == "yes" => {
            print("\n").map_err(RunError::Pipe)?;
            Ok(())
        }
        Ok(Err(error)) => Err(fail_with(
            &Hinted::new(format!("failed to ask for approval: {error}")).or_hint("pass -auto-approve").to_string(),
        )),
        // As in Terraform, any response other than "yes" cancels the command.
        _ => {
            let _ = print(&format!("\n{name} cancelled.\n"));
            Err(EarlyExit::Terminated(Termination::Code(1)))
        }
    }
}

fn print(text: &str) -> io::Result<()> {
    let mut stdout = io::stdout();
    stdout.write_all(text.as_bytes())?;
    stdout.flush()
}

/// Reads one line from stdin without buffering, so that a script's next command can read the following lines.
fn read_line() -> io::Result<String> {
    #[cfg(unix)]
    let mut input = File::from(std::os::fd::AsFd::as_fd(&io::stdin()).try_clone_to_owned()?);
    #[cfg(windows)]
    let mut input = File::from(std::os::windows::io::AsHandle::as_handle(&io::stdin()).try_clone_to_owned()?);

    let mut line = Vec::new();
    let mut byte = [0];
    while byte != *b"\n" {
        input.read_exact(&mut byte).map_err(|error| match error.kind() {
            io::ErrorKind::UnexpectedEof => io::Error::other("end of input"),
            _ => error,
        })?;
        line.extend(byte);
    }

    Ok(String::from_utf8_lossy(&line).into_owned())
}
