//! `denobridge new package --openapi`.

use std::path::Path;

use clap::Args;
use denobridge_deno::Deno;
use denobridge_deno::program::DenoSearch;
use denobridge_openapi::{
    Change, Document, Generated, SKIPPED_FILE, Settings, format_scripts, generate, update_package,
};
use denobridge_process::shell;
use denobridge_script_package::folder::MANIFEST;

use super::{NewError, library, package};

#[derive(Debug, Args)]
pub(super) struct OpenApiArgs {
    /// Generate the resources from a Swagger 2.0 or OpenAPI 3 document. Run the command again to merge a new version.
    #[arg(long = "openapi", value_name = "FILE|URL", conflicts_with = "rest")]
    pub document: Option<String>,
    /// Generate only the resources whose names match one of these patterns, such as 'org*,repo'.
    #[arg(long, value_name = "PATTERNS", value_delimiter = ',', requires = "document")]
    include: Vec<String>,
    /// Download the URLs that the document refers to.
    #[arg(long, requires = "document")]
    allow_remote_refs: bool,
}

/// Creates or updates the package in `parent/name`. Returns the next steps.
pub(super) async fn create(
    name: &str,
    parent: &Path,
    location: &str,
    arguments: &OpenApiArgs,
) -> Result<String, NewError> {
    // Reject an invalid name before loading the document.
    package::parse_type_prefix(name)?;
    let dir = parent.join(name);

    let settings = Settings::read(&dir)?;
    let document = Document::load(location, arguments.allow_remote_refs).await?;
    let mut generated = generate(name, &document, settings, &arguments.include)?;
    drop(document);

    let deno = Deno::from(DenoSearch::from_environment()).locate().await.map_err(Box::new)?;
    format_scripts(&mut generated, &deno)?;

    let is_new = !dir.join(MANIFEST).exists();
    let changes = update_package(&dir, &generated)?;
    print_changes(&dir, &changes);

    if is_new {
        print!("{}", package::write_agent_rules(&dir)?);
    }
    print!("{}", library::update(&dir)?);
    for warning in &generated.warnings {
        eprintln!("warning: {warning}");
    }

    // Fail on conflicts last, so that the user still sees every change and warning.
    if changes.iter().any(|(_, change)| *change == Change::Conflict) {
        return Err(NewError::Conflicts);
    }
    Ok(next_steps(&dir, &generated))
}

fn print_changes(dir: &Path, changes: &[(String, Change)]) {
    for (name, change) in changes {
        let path = dir.join(name);
        let path = path.display();

        match change {
            Change::Added => println!("wrote {path}"),
            Change::Updated(diff) => print!("updated {path}\n{diff}"),
            Change::Conflict => println!("kept {path}, and wrote both versions to {path}.conflict"),
            Change::Deleted => println!("skipped {path}, which was deleted"),
            Change::Orphaned => eprintln!("warning: kept {path}, which is no longer generated"),
        }
    }
}

fn next_steps(dir: &Path, generated: &Generated) -> String {
    let mut text = format!(
        "\nResources: {}\nSkipped operations: {} (see {})\n",
        generated.resources.join(", "),
        generated.skipped_count,
        dir.join(SKIPPED_FILE).display(),
    );
    for line in &generated.summary {
        text += &format!("{line}\n");
    }

    text + &format!(
        "\nSet these environment variables for a test server:\n\n    {}\n\n\
         Review the examples in each script, then verify the resources:\n\n    \
         denobridge check {} --probe --fix --allow-requested\n",
        generated.variables.join("\n    "),
        shell::quote_path(dir),
    )
}
