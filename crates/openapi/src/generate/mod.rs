//! Selects the resources of a document, and renders their files.

mod report;
mod selection;
mod warnings;

use std::collections::BTreeMap;

use self::report::{Report, explain_no_resources};
use self::selection::Selection;
use crate::connection::Connections;
use crate::operation::read_operations;
use crate::render::{Examples, Package, Zod, data_source_script, escape_invisible, resource_script};
use crate::resets::ResetTypes;
use crate::resource::Resource;
use crate::{Document, Error, Settings};

/// The file that lists the skipped operations and fields.
pub const SKIPPED_FILE: &str = "skipped.txt";

/// A package that has not been written yet.
pub struct Generated {
    /// The names of the resources.
    pub resources: Vec<String>,
    /// How many operations no resource uses.
    pub skipped_count: usize,
    /// A line for each kind of omission or guess. [`SKIPPED_FILE`] has the details.
    pub summary: Vec<String>,
    /// Warnings for the package's author, one line each.
    pub warnings: Vec<String>,
    /// The environment variables for the provider's settings, each with its description.
    pub variables: Vec<String>,
    /// The files that the author may edit, by name.
    pub(crate) files: BTreeMap<String, String>,
    /// The types of each resource's props, in the order of `resources`.
    pub(crate) reset_types: Vec<ResetTypes>,
    pub(crate) settings: Settings,
    /// The content of [`SKIPPED_FILE`].
    pub(crate) skipped: String,
}

/// Generates the resources in `settings`, and the new ones that match its patterns or `include`.
pub fn generate(
    name: &str,
    document: &Document,
    mut settings: Settings,
    include: &[String],
) -> Result<Generated, Error> {
    let operations = read_operations(document);
    let configured = settings.resources.clone();
    let selection = Selection::new(document, &operations, &configured, &mut settings, include)?;
    let resources = &selection.resources;

    // Store the naming style in the settings, so that it stays the same when the package is generated again.
    let is_snake_case = *settings.snake_case.get_or_insert_with(|| prefers_snake_case(resources));
    let zod = Zod { is_snake_case };

    if resources.is_empty() && configured.is_empty() {
        return Err(Error::NoResources { skipped: explain_no_resources(document, &operations, &selection) });
    }
    if resources.is_empty() {
        // Warnings about the resources in the settings are more useful than the list of skipped operations.
        let warnings: String = selection.warnings.iter().map(|warning| escape_invisible(warning) + "\n").collect();
        return Err(Error::NoResources { skipped: warnings });
    }

    let report = Report::new(document, &operations, &selection, zod);

    let connections = Connections::new(document, resources, &settings.security);
    if settings.security.is_empty() {
        settings.security = connections.main_schemes();
    }

    let package = Package::new(name, document, &operations, &connections, is_snake_case);
    let examples = Examples::new(document, &operations, resources);

    let mut files = BTreeMap::from_iter(package.files.iter().cloned());
    for (resource, index) in resources.iter().zip(&connections.indexes) {
        let api = &package.exports[*index].name;
        files.insert(format!("{}.ts", resource.name), resource_script(resource, &examples, zod, api));
        if resource.has_data_source() {
            files.insert(format!("get_{}.ts", resource.name), data_source_script(resource, zod, api));
        }
    }

    let mut warnings = selection.warnings.clone();
    warnings.extend(resources.iter().flat_map(warnings::secrets_in_id));
    warnings.extend(warnings::unused_security(&settings, &connections));
    warnings.extend(warnings::unsupported_security(&connections));
    warnings.extend(warnings::missing_verify_paths(resources, &operations, &connections, &package));
    warnings.extend(examples.warnings(resources));
    if let Some(first) = document.warnings.first() {
        warnings.push(format!("{first}; {SKIPPED_FILE} lists all problems in the document"));
    }

    let printable = |lines: &[String]| lines.iter().map(|line| escape_invisible(line)).collect();
    Ok(Generated {
        resources: resources.iter().map(|resource| resource.name.clone()).collect(),
        skipped_count: report.skipped_count,
        summary: printable(&report.summary),
        warnings: printable(&warnings),
        variables: package.variables,
        files,
        reset_types: resources.iter().map(ResetTypes::of).collect(),
        settings,
        skipped: report.details,
    })
}

fn prefers_snake_case(resources: &[Resource<'_>]) -> bool {
    let names: Vec<_> = resources.iter().flat_map(Resource::attributes).map(|attribute| attribute.field.name).collect();

    let with_underscore = names.iter().filter(|name| name.contains('_')).count();
    let with_capital = names.iter().filter(|name| name.contains(char::is_uppercase)).count();
    with_underscore > with_capital
}
