//! Checks all TypeScript SDKs in one compiler run, so that their shared library is loaded once.

use anyhow::{Context, Result};
use serde_json::json;

use super::{ErrorsByPackage, assign_error};
use crate::languages::Workspace;
use crate::languages::packages::Package;
use crate::process;

/// The path of the compiler in the npm installation.
pub(crate) const TSC_PATH: &str = "typescript/bin/tsc";

pub(crate) fn check<'a>(
    workspace: &Workspace<'_>,
    packages: impl Iterator<Item = &'a Package>,
) -> Result<ErrorsByPackage> {
    println!("checking TypeScript …");
    let files: Vec<String> = packages.map(|package| format!("sdks/{}/nodejs/**/*.ts", package.name)).collect();

    // The compiler options of a generated SDK that affect errors.
    let project = json!({
        "compilerOptions": {
            "strict": true, "noEmit": true, "target": "es2020", "module": "commonjs", "moduleResolution": "node",
            "experimentalDecorators": true, "noFallthroughCasesInSwitch": true, "noImplicitReturns": true,
            "forceConsistentCasingInFileNames": true, "skipLibCheck": true, "types": ["node"],
        },
        "include": files,
    });
    let configuration = workspace.path("tsconfig.json");
    std::fs::write(&configuration, project.to_string()).context("failed to write the TypeScript configuration")?;

    let mut check = workspace.environment.node_command(TSC_PATH)?;
    let output =
        process::capture(check.args(["--pretty", "false", "-p"]).arg(&configuration).current_dir(&workspace.dir))?;

    let mut errors = ErrorsByPackage::new();
    // `sdks/NAME/nodejs/thing.ts(12,3): error TS2300: …`; further lines of an error are indented.
    for line in output.stdout.lines().filter(|line| !line.starts_with(' ')) {
        let path = line.split('(').next().unwrap_or_default();
        assign_error(&mut errors, &workspace.path("sdks"), &workspace.path(path), line.to_owned());
    }

    // A failure without any diagnostic means that the compiler itself crashed.
    if errors.is_empty() {
        output.into_stdout()?;
    }
    Ok(errors)
}
