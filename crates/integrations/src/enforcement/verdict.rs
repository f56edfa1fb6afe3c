//! Keeps a run that failed or skipped a check from being reported as allowed.

use super::command_records::CommandRecord;
use crate::review::Observer;

/// Adds an error for each command that was not checked, and for failures that no finding explains.
///
/// `code` is the run's exit code, if the command could be run.
pub(super) fn add_command_errors(observer: &Observer, records: &[CommandRecord], code: Option<u8>) {
    // A denial also makes its command fail, which needs no second finding.
    let is_explained = observer.has_failed();

    for record in records {
        match record {
            CommandRecord::Unchecked(message) => observer.add_error(message),
            CommandRecord::Failed(message) if !is_explained => observer.add_error(message),
            CommandRecord::Unfinished if !is_explained => observer.add_error("a checked command did not finish"),
            _ => {}
        }
    }

    // `plan -detailed-exitcode` succeeds with a code other than 0, which a script may pass on.
    if let Some(code) = code
        && code != 0
        && !records.contains(&CommandRecord::Succeeded { code })
        && !observer.has_failed()
    {
        observer.add_error(&format!("the command exited with code {code}"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_checked_success_is_allowed() {
        let succeeded = |code| CommandRecord::Succeeded { code };

        for (records, code, has_failed) in [
            (vec![succeeded(0)], 0, false),
            (vec![succeeded(2)], 2, false),
            (vec![succeeded(0)], 2, true),
            (vec![succeeded(0), CommandRecord::Unfinished], 0, true),
            (vec![succeeded(0), CommandRecord::Failed("failed".to_owned())], 0, true),
            (vec![succeeded(0), CommandRecord::Unchecked("refused".to_owned())], 0, true),
        ] {
            let observer = Observer::default();
            add_command_errors(&observer, &records, Some(code));
            assert_eq!(observer.has_failed(), has_failed, "{records:?} {code}");
        }
    }
}
