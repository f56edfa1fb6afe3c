//! Finds Deno and runs the tools' version commands.

use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use denobridge_deno::install::cache_folder_of;
use denobridge_deno::packaged::PackagedDeno;
use denobridge_deno::{DenoSearch, DenoSource, VersionRequest};

use crate::cli::hosts::SystemEnv;

/// The timeout for a version command. A first start on a slow disk takes seconds.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A provider's default search for Deno, with downloads disabled.
pub(super) fn deno_search(system: &SystemEnv) -> DenoSearch {
    let packaged = PackagedDeno::new(system.program.as_deref(), &|name| system.var(name).cloned());
    let source = DenoSource {
        configured: None,
        variable: system.var(denobridge_deno::find::ENVIRONMENT_VARIABLE).cloned(),
        search_path: packaged.append_to(system.var("PATH").cloned()),
    };

    let cache = cache_folder_of(std::env::consts::OS, &|name| system.var(name).cloned());
    DenoSearch { source, version: VersionRequest::Any, download: None, cache, download_limit: TIMEOUT }
}

/// Runs a command and returns its stdout.
pub(super) fn capture_stdout(program: &Path, args: &[&str]) -> Result<String, String> {
    let child = Command::new(program)
        .args(args)
        .env("CHECKPOINT_DISABLE", "1")
        .env("PULUMI_SKIP_UPDATE_CHECK", "1")
        .env("DENO_NO_UPDATE_CHECK", "1")
        .env("NO_COLOR", "1")
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(|error| format!("failed to start: {error}"))?;

    // A hung process is abandoned: denobridge exits soon, which closes the pipes.
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || sender.send(child.wait_with_output()));
    let output = match receiver.recv_timeout(TIMEOUT) {
        Ok(output) => output.map_err(|error| error.to_string())?,
        Err(_) => return Err(format!("timed out after {}s", TIMEOUT.as_secs())),
    };

    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr);
        let last_line = stderr.trim().lines().next_back().unwrap_or_default();
        return Err(format!("failed with {}: {last_line}", output.status));
    }

    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// The first `MAJOR.MINOR.PATCH` version in `text`.
pub(super) fn parse_version(text: &str) -> Option<[u32; 3]> {
    text.split(|character: char| character.is_whitespace() || character == '"').find_map(|word| {
        let word = word.strip_prefix('v').unwrap_or(word);
        let core = word.split(['-', '+', ',']).next().unwrap_or_default();

        let parts: Vec<u32> = core.split('.').map(|part| part.parse().ok()).collect::<Option<_>>()?;
        parts.try_into().ok()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_version_in_output() {
        assert_eq!(
            parse_version("deno 2.9.8 (stable, release, x86_64-unknown-linux-gnu)\nv8 15.0.245.2-rusty"),
            Some([2, 9, 8])
        );
        assert_eq!(parse_version("Terraform v1.11.4\non linux_amd64"), Some([1, 11, 4]));
        assert_eq!(parse_version("OpenTofu v1.12.6-dev"), Some([1, 12, 6]));
        assert_eq!(parse_version("v3.274.1\n"), Some([3, 274, 1]));
        assert_eq!(parse_version("no version 1.2 here"), None);
    }
}
