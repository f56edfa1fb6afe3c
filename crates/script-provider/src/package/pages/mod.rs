//! Generates a package's pages for the Terraform Registry.
//!
//! The scripts' schemas add to Terraform's schema: the fields of dynamic values, examples and import IDs.

mod example;
mod fields;
mod functions;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use denobridge_core::hcl;
use denobridge_core::schema::ProviderSchema;
use denobridge_framework::documentation::{Documentation, Page, Sources};
use denobridge_process::shell;
use serde_json::Value as Json;

use super::component::ComponentName;
use super::facts::Facts;
use super::schema::{Property, SchemaLocation, read_object};
use super::{Description, Kind, ProviderError, ScriptPackage, type_prefix};

/// Generates the pages. `schema` is the schema of the package's provider.
///
/// # Errors
/// The package has an invalid name or schema.
pub fn generate(package: &ScriptPackage, schema: &ProviderSchema) -> Result<Vec<Page>, ProviderError> {
    let prefix = type_prefix(package)?;
    let mut schema = schema.clone();
    let mut sources = Sources::default();

    let settings = read_properties("denobridge.json", &[("config", &package.config)])?;
    fields::list_dynamic_fields(&mut schema.provider.block.attributes, &settings);

    for script in &package.scripts {
        let description = &script.description;
        let components = match description.kind {
            Kind::Resource => &mut schema.resources,
            Kind::Datasource => &mut schema.data_sources,
            Kind::Ephemeral => &mut schema.ephemeral_resources,
            Kind::Action => &mut schema.actions,
            Kind::Function => {
                functions::list_parameter_fields(&mut schema.functions, script)?;
                continue;
            }
        };

        let type_name = ComponentName::new(&script.file, description, &prefix)?.terraform;
        let Some(component) = components.get_mut(type_name.as_str()) else { continue };
        let attributes = &mut component.block.attributes;

        let schemas = [
            ("props", &description.props),
            ("writeOnlyProps", &description.write_only_props),
            ("state", &description.state),
            ("sensitiveState", &description.sensitive_state),
        ];
        let properties = read_properties(&script.file, &schemas)?;

        let short_name = type_name.strip_prefix(&format!("{prefix}_")).unwrap_or(&type_name);
        let props = description.props.as_ref().map_or(&Json::Null, |props| &props["examples"][0]);
        let render =
            |block_type| example::render_block(block_type, &type_name, short_name, attributes, &properties, props);

        match description.kind {
            Kind::Resource => {
                sources.add(format!("examples/resources/{type_name}/resource.tf"), render("resource"));
                add_import_examples(&mut sources, &type_name, description);
            }
            // A lookup may need one of its optional props, which only an example can show.
            Kind::Datasource if props.is_object() || !attributes.iter().any(|attribute| attribute.optional) => {
                sources.add(format!("examples/data-sources/{type_name}/data-source.tf"), render("data"));
            }
            _ => {}
        }
        fields::list_dynamic_fields(attributes, &properties);

        if let Some(list) = schema.list_resources.get_mut(type_name.as_str())
            && description.kind == Kind::Resource
        {
            let criteria = read_properties(&script.file, &[("list", &description.list)])?;
            fields::list_dynamic_fields(&mut list.block.attributes, &criteria);
        }
    }

    let documentation = Documentation::new(prefix, Arc::new(schema)).with_sources(sources);
    Ok(documentation.generate().pages)
}

/// Reads the properties of several schemas, each given with the name of its field in the description.
fn read_properties(file: &str, schemas: &[(&str, &Option<Json>)]) -> Result<Vec<Property>, ProviderError> {
    let mut properties = Vec::new();
    for (field, schema) in schemas {
        if let Some(schema) = schema {
            properties.extend(read_object(schema, &SchemaLocation::new(file, field))?);
        }
    }
    Ok(properties)
}

/// Adds an `import` block and an import command, unless the resource has no `read` to import with.
fn add_import_examples(sources: &mut Sources, type_name: &str, description: &Description) {
    if !Facts::lifecycle(description).unwrap_or_default().reads {
        return;
    }

    let format = Facts::of(description).import_id;
    let id = format.as_deref().unwrap_or("{id}");
    let comment = match format {
        None => "# Replace {id} with the ID that the script assigns to the object.\n",
        Some(_) if id.contains('{') => "# Replace each {placeholder} with the object's value.\n",
        Some(_) => "",
    };

    let block = format!("{comment}import {{\n  to = {type_name}.example\n  id = {}\n}}", hcl::quote(id));
    let command = format!("terraform import {type_name}.example {}", shell::quote(id));

    let dir = format!("examples/resources/{type_name}");
    sources.add(format!("{dir}/import-by-string-id.tf"), block);
    sources.add(format!("{dir}/import.sh"), command);
}
