//! The environment of a case. The developer's credentials and tool settings must not affect the result.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use std::{env, fs};

use anyhow::{Context as _, Result};

use denobridge_test_support::link_executable;

/// The variables that a case inherits, in upper or lower case. A trailing `*` matches any suffix.
const INHERITED_ENV_VARS: &[&str] = &[
    "DENOBRIDGE_TEST_*",
    "LD_LIBRARY_PATH",
    "TMPDIR",
    "USER",
    // Access to package registries.
    "ALL_PROXY",
    "DENO_CERT",
    "DENO_TLS_CA_STORE",
    "HTTP_PROXY",
    "HTTPS_PROXY",
    "NODE_EXTRA_CA_CERTS",
    "NO_PROXY",
    "NPM_CONFIG_*",
    "SSL_CERT_*",
    // Cases that run Cargo must reuse the current build.
    "CARGO",
    "CARGO_BUILD_*",
    "CARGO_HOME",
    "CARGO_HTTP_*",
    "CARGO_INCREMENTAL",
    "CARGO_NET_*",
    "CARGO_PROFILE_*",
    "CARGO_TARGET_*",
    "RUSTC",
    "RUSTC_WRAPPER",
    "RUSTFLAGS",
    "RUSTUP_*",
];

const FIXED_ENV_VARS: &[(&str, &str)] = &[
    ("AWS_EC2_METADATA_DISABLED", "true"),
    ("CHECKPOINT_DISABLE", "1"),
    ("DENO_NO_UPDATE_CHECK", "1"),
    // Terraform and Pulumi are short-lived here, so frequent garbage collection only costs time.
    ("GOGC", "1000"),
    ("GOMEMLIMIT", "1GiB"),
    ("LANG", "C.UTF-8"),
    ("NO_COLOR", "1"),
    ("PYTHONDONTWRITEBYTECODE", "1"),
    ("PYTHONUNBUFFERED", "1"),
    ("TF_IN_AUTOMATION", "1"),
];

/// The interpreter behind `python3`. A version manager's shim needs the real home directory and starts slowly.
static PYTHON: LazyLock<Option<PathBuf>> = LazyLock::new(|| {
    let output = Command::new("python3")
        .args(["-c", "import os, sys; print(os.path.realpath(sys.executable))"])
        .output()
        .ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().into())
});

/// Replaces the environment of `command`, and creates its home directory in `sandbox`.
pub(super) fn isolate(command: &mut Command, sandbox: &Path, programs: &[&Path]) -> Result<()> {
    let home = sandbox.join(".home");
    let bin = create_venv(&home.join("python"))?;

    command.env_clear();
    if let Some(real_home) = env::home_dir() {
        command.env("CARGO_HOME", real_home.join(".cargo")).env("RUSTUP_HOME", real_home.join(".rustup"));
        // Deno reads the URL of an npm mirror from this file.
        if real_home.join(".npmrc").is_file() {
            link_executable(&real_home.join(".npmrc"), &home.join(".npmrc"))?;
        }
    }
    let system_path = env::var_os("PATH").unwrap_or_default();
    let path = programs.iter().map(PathBuf::from).chain([bin]).chain(env::split_paths(&system_path));
    command
        .envs(env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_inherited)))
        .envs(FIXED_ENV_VARS.iter().copied())
        .env("PATH", env::join_paths(path)?)
        .env("HOME", home)
        .env("DENO_DIR", sandbox.join("deno-cache"));
    Ok(())
}

/// Creates an empty virtual environment, which hides installed packages, and returns its `bin` directory.
fn create_venv(prefix: &Path) -> Result<PathBuf> {
    let python = PYTHON.as_ref().context("could not run python3")?;
    let installation = python.parent().context("python3 has no directory")?.display();
    let bin = prefix.join("bin");
    fs::create_dir_all(&bin)?;
    fs::write(prefix.join("pyvenv.cfg"), format!("home = {installation}\ninclude-system-site-packages = false\n"))?;
    link_executable(python, &bin.join("python3"))?;
    Ok(bin)
}

fn is_inherited(name: &str) -> bool {
    let name = name.to_ascii_uppercase();
    INHERITED_ENV_VARS
        .iter()
        .any(|pattern| pattern.strip_suffix('*').map_or(name == *pattern, |prefix| name.starts_with(prefix)))
}
