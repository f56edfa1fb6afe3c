//! Makes Cargo expand `#[needs]` again after a tool is installed or removed.

use std::{env, fs, io};

use denobridge_test_support::{OVERRIDE_ENV_VARS, REPORT_NEEDS_ENV_VAR, tools_dir};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-env-changed={REPORT_NEEDS_ENV_VAR}");
    if env::var_os(REPORT_NEEDS_ENV_VAR).is_some() {
        return Ok(());
    }

    for (_, variable) in OVERRIDE_ENV_VARS {
        println!("cargo::rerun-if-env-changed={variable}");
    }

    // Cargo considers a missing path to be changed in every build.
    let stamps = tools_dir().join("stamps");
    fs::create_dir_all(&stamps)?;
    println!("cargo::rerun-if-changed={}", stamps.display());

    Ok(())
}
