//! Generates pages in the layout of the AWS provider's documentation, which no test tool includes.
//!
//! The pages of AWS 5.46 average 4 KB. Generated pages have about that size, but cover every component.

use std::collections::{BTreeSet, VecDeque};
use std::path::Path;

use anyhow::Result;
use serde_json::Value;

use super::entries;

/// The longest real pages describe about this many blocks.
const MAX_BLOCKS: usize = 100;

/// The interval between descriptions that mention a field name, which the schema expands for each language. With this
/// interval, generated and real pages add a similar amount of text to the schema.
const NAME_INTERVAL: usize = 5;

const EXAMPLE_LINES: usize = 35;

/// Writes a page for each resource and data source in a flat schema. Returns the number of pages and of bytes.
pub(super) fn generate(schema: &Value, dir: &Path) -> Result<(usize, usize)> {
    let mut count = 0;
    let mut bytes = 0;

    for (section, folder, prefix, properties) in
        [("resources", "r", "", "/properties"), ("functions", "d", "get_", "/outputs/properties")]
    {
        let folder = dir.join("website/docs").join(folder);
        std::fs::create_dir_all(&folder)?;

        for (token, component) in entries(&schema[section]) {
            let name = snake_case(token.rsplit(':').next().unwrap_or_default());
            let Some(name) = name.strip_prefix(prefix) else { continue };
            let Some(properties) = component.pointer(properties) else { continue };

            let text = page(schema, name, properties);
            std::fs::write(folder.join(format!("{name}.html.markdown")), &text)?;
            count += 1;
            bytes += text.len();
        }
    }
    Ok((count, bytes))
}

fn page(schema: &Value, name: &str, properties: &Value) -> String {
    let example = "  example_argument = \"example\"\n".repeat(EXAMPLE_LINES);
    let mut text = format!(
        "# aws_{name}\n\nManages an `aws_{name}`.\n\n## Example Usage\n\n```terraform\n{example}```\n\n## Argument Reference\n\n"
    );

    let mut seen = BTreeSet::new();
    let mut pending = VecDeque::from([(String::new(), properties)]);
    while let Some((heading, properties)) = pending.pop_front() {
        text.push_str(&heading);

        for (index, (property, spec)) in entries(properties).enumerate() {
            let field = snake_case(property);
            let subject = if index % NAME_INTERVAL == 0 { format!("`{field}`") } else { "this field".to_owned() };
            text.push_str(&format!(
                "* `{field}` - (Optional) Generated text about the value of {subject}. See the [guide](https://example.com).\n"
            ));

            if let Some(nested) = nested_properties(schema, spec)
                && seen.len() < MAX_BLOCKS
                && seen.insert(property)
            {
                let heading = format!("\n### {field}\n\nThe `{field}` block supports the following:\n\n");
                pending.push_back((heading, nested));
            }
        }
    }

    text + &format!("\n## Import\n\nImport by ID:\n\n```console\n% terraform import aws_{name}.example id\n```\n")
}

/// Returns the properties of an object, or of the objects in an array.
fn nested_properties<'s>(schema: &'s Value, property: &Value) -> Option<&'s Value> {
    let reference = property.get("items").unwrap_or(property)["$ref"].as_str()?;
    let token = reference.strip_prefix("#/types/")?.replace("%2F", "/");
    schema["types"].get(token)?.get("properties")
}

/// Approximates a Terraform name. The names of arrays stay plural.
fn snake_case(name: &str) -> String {
    let mut snake = String::new();
    for character in name.chars() {
        if character.is_ascii_uppercase() && !snake.is_empty() {
            snake.push('_');
        }
        snake.push(character.to_ascii_lowercase());
    }
    snake
}
