//! Re-executes the CLI with the environment that a host would pass to its providers.
//!
//! Providers, scripts and downloads all read environment variables, which a multithreaded process cannot safely modify.

use std::ffi::OsStr;
use std::io;
use std::path::PathBuf;
use std::process::Command;
use std::sync::OnceLock;

/// The variables that locate Terraform's CLI configuration. Terraform reads that file before it applies `-chdir`.
const CLI_CONFIG_VARIABLES: [&str; 2] = ["TF_CLI_CONFIG_FILE", "TERRAFORM_CONFIG"];

/// The initial working directory of the CLI. Unset if this crate is linked into another program.
static START_DIR: OnceLock<PathBuf> = OnceLock::new();

/// Records the working directory before a command changes it, which enables [`with_variables`].
///
/// If the path of the CLI configuration is relative, restarts the process immediately with an absolute path.
pub fn prepare() -> io::Result<()> {
    let current_dir = std::env::current_dir()?;
    let start_dir = START_DIR.get_or_init(|| current_dir);

    let mut absolute_paths = Vec::new();
    for name in CLI_CONFIG_VARIABLES {
        let path = PathBuf::from(std::env::var_os(name).unwrap_or_default());
        if path.is_relative() && path.is_file() {
            absolute_paths.push((name, std::path::absolute(start_dir.join(path))?));
        }
    }

    if absolute_paths.is_empty() { Ok(()) } else { Err(with_variables(absolute_paths)) }
}

/// Replaces this process with one that has the same arguments and these additional variables. Returns only on failure.
/// No destructor runs, so call this before starting a provider or creating a file.
pub fn with_variables(variables: impl IntoIterator<Item = (impl AsRef<OsStr>, impl AsRef<OsStr>)>) -> io::Error {
    let Some(start_dir) = START_DIR.get() else {
        return io::Error::other("only the denobridge command line can change its environment");
    };
    let mut command = match std::env::current_exe() {
        Ok(program) => Command::new(program),
        Err(error) => return error,
    };

    command.args(std::env::args_os().skip(1)).current_dir(start_dir).envs(variables);
    replace_process(&mut command)
}

#[cfg(unix)]
fn replace_process(command: &mut Command) -> io::Error {
    use std::os::unix::process::CommandExt as _;

    // Preserve `argv[0]`, because the executable selects its role by name.
    command.arg0(std::env::args_os().next().unwrap_or_default()).exec()
}

#[cfg(not(unix))]
fn replace_process(command: &mut Command) -> io::Error {
    match command.status() {
        Ok(status) => std::process::exit(status.code().unwrap_or(1)),
        Err(error) => error,
    }
}
