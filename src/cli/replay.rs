//! `denobridge replay`: replays a recording without the provider.

use std::io::ErrorKind;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use denobridge_process::user_file;

use crate::recording::{self, CallOutcome, Outcome, RecordingFile};

/// Arguments of `denobridge replay`.
#[derive(Debug, Args)]
pub(super) struct ReplayArgs {
    /// A recording created with DENOBRIDGE_RECORD.
    file: PathBuf,
}

/// Replays the recording. Exits with 1 if any response differs.
pub(super) async fn run(arguments: &ReplayArgs) -> ExitCode {
    match replay(arguments).await {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            super::print_error(format!("{}: {error}", arguments.file.display()));
            ExitCode::FAILURE
        }
    }
}

/// Returns whether every call matches the recording.
async fn replay(arguments: &ReplayArgs) -> Result<bool, String> {
    let text = user_file::read_text(&arguments.file).map_err(|error| match error.kind() {
        ErrorKind::InvalidData => format!("invalid recording: {error}"),
        _ => error.to_string(),
    })?;

    let mut counts = ReplayStats::default();
    match recording::read(&text).map_err(|error| error.to_string())? {
        RecordingFile::Ours(processes) => {
            for (index, process) in processes.iter().enumerate() {
                println!("process {} of {}, for {}:", index + 1, processes.len(), process.tool);
                let unused = recording::play(process, |call| counts.record(&call)).await?;
                print_unused(unused);
            }
        }
        RecordingFile::GoLog(log) => {
            println!("Go bridge log (provider protocol {}):", log.protocol);
            let unused = recording::play_log(log, |call| counts.record(&call)).await?;
            print_unused(unused);
        }
    }

    println!("{} matched, {} different", counts.same, counts.different);
    Ok(counts.different == 0)
}

fn print_unused(unused: usize) {
    if unused > 0 {
        println!("  (unused provider responses in the recording: {unused})");
    }
}

#[derive(Default)]
struct ReplayStats {
    same: usize,
    different: usize,
}

impl ReplayStats {
    fn record(&mut self, call: &CallOutcome) {
        match call.outcome {
            Outcome::NotPlayed => {}
            Outcome::Same if call.unknown.is_empty() => self.same += 1,
            _ => self.different += 1,
        }
        print!("{}", format_outcome(call));
    }
}

fn format_outcome(CallOutcome { procedure, about, unknown, outcome }: &CallOutcome) -> String {
    let status = match outcome {
        Outcome::NotPlayed => "skipped",
        Outcome::Same if unknown.is_empty() => "same",
        _ => "different",
    };
    let mut text = format!("  {status:<10} {procedure} {about}").trim_end().to_owned();
    text.push('\n');

    let mut messages: Vec<_> =
        unknown.iter().map(|request| format!("unexpected provider request: {request}")).collect();
    if let Outcome::Different(differences) = outcome {
        messages.extend(differences.iter().map(ToString::to_string));
    }

    for line in messages.iter().flat_map(|message| message.lines()) {
        text.push_str(&format!("    {line}\n"));
    }
    text
}
