//! Renders a page's front matter and sections.

use denobridge_core::schema::{Description, DescriptionKind};

use super::escape::escape_markdown;
use super::sources::Example;
use super::{Documentation, Page, PageContent, PageKind, PageSubject, Problem, function, plain_text, schema};

/// Identifies generated pages on disk. Only pages with this exact line are ever removed.
pub(super) const GENERATED_MARKER: &str =
    "# Generated from the provider's schema. Changes are lost; write them into the schema.";

/// Renders the page for `subject` and adds invalid examples to `problems`.
pub(super) fn render_page(
    documentation: &Documentation,
    subject: &PageSubject<'_>,
    problems: &mut Vec<Problem>,
) -> Page {
    let renderer = PageRenderer { documentation, subject };
    let is_resource = subject.kind == PageKind::Resource;

    let mut sections = vec![renderer.render_front_matter(), renderer.render_title()];
    if let Some(deprecation) = renderer.render_deprecation() {
        sections.push(escape_markdown(&deprecation));
    }
    if let Some(description) = renderer.render_description() {
        sections.push(escape_markdown(&description));
    }
    if let Some(examples) = renderer.render_examples(problems) {
        sections.push(examples);
    }

    sections.push(match subject.content {
        PageContent::Schema(content) => schema::render_schema(&content.block, is_resource),
        PageContent::Function(signature) => function::render_sections(subject.name, signature),
    });
    if is_resource && let Some(import) = renderer.render_import(problems) {
        sections.push(import);
    }

    let sections: Vec<&str> = sections.iter().map(|section| section.trim_end()).collect();
    Page {
        path: subject.kind.page_path(&documentation.provider, subject.name),
        text: format!("{}\n", sections.join("\n\n")),
    }
}

struct PageRenderer<'p> {
    documentation: &'p Documentation,
    subject: &'p PageSubject<'p>,
}

impl PageRenderer<'_> {
    fn render_front_matter(&self) -> String {
        let Self { documentation, subject } = self;
        let kind = subject.kind;
        let title = match kind {
            PageKind::Provider => format!("{} Provider", subject.name),
            _ => format!("{} {} - terraform-provider-{}", subject.name, kind.title(), documentation.provider),
        };

        let mut lines = vec!["---".to_owned(), GENERATED_MARKER.to_owned()];
        lines.push(format!("page_title: {}", yaml_string(&title)));

        // The provider's page has no category.
        if kind != PageKind::Provider {
            let key = (kind, subject.name.to_owned());
            let subcategory = documentation.subcategories.get(&key).map_or("", String::as_str);
            lines.push(format!("subcategory: {}", yaml_string(subcategory)));
        }

        lines.push(format!("description: {}", yaml_block(&self.summary())));
        lines.push("---".to_owned());
        lines.join("\n")
    }

    /// Returns the plain-text description that the registry shows in lists and search results.
    fn summary(&self) -> String {
        match self.subject.content {
            PageContent::Schema(schema) => plain_description(&schema.block.description),
            PageContent::Function(signature) if signature.summary.trim().is_empty() => {
                plain_description(&signature.description)
            }
            PageContent::Function(signature) => signature.summary.trim().to_owned(),
        }
    }

    fn render_title(&self) -> String {
        let name = self.subject.name;
        match self.subject.kind {
            PageKind::Provider => format!("# {name} Provider"),
            PageKind::Function => format!("# function: {name}"),
            kind => format!("# {name} ({})", kind.title()),
        }
    }

    fn render_deprecation(&self) -> Option<String> {
        let message = self.subject.content.deprecation()?.trim();

        // `~>` starts a callout in the registry's Markdown dialect.
        if message.is_empty() {
            Some("~> **Deprecated**".to_owned())
        } else {
            Some(format!("~> **Deprecated:** {message}"))
        }
    }

    fn render_description(&self) -> Option<String> {
        let text = match self.subject.content {
            PageContent::Schema(schema) => schema.block.description.text.trim(),
            PageContent::Function(signature) => match signature.description.text.trim() {
                "" => signature.summary.trim(),
                text => text,
            },
        };
        (!text.is_empty()).then(|| text.to_owned())
    }

    fn render_examples(&self, problems: &mut Vec<Problem>) -> Option<String> {
        let examples = self.documentation.sources.examples(self.subject.kind, self.subject.name);
        let blocks: Vec<String> =
            examples.iter().filter_map(|example| render_code_block("terraform", example, problems)).collect();
        if blocks.is_empty() {
            return None;
        }

        Some(format!("## Example Usage\n\n{}", blocks.join("\n\n")))
    }

    fn render_import(&self, problems: &mut Vec<Problem>) -> Option<String> {
        let dir = self.subject.kind.example_dir(self.subject.name);
        let source = |file: &str| self.documentation.sources.get(&format!("{dir}{file}"));

        // Document an import method only if the provider has an example file for it.
        let mut methods = Vec::new();
        if let Some(example) = source("import-by-identity.tf")
            && let Some(method) = self.render_identity_import(&example, problems)
        {
            methods.push(method);
        }

        if let Some(example) = source("import-by-string-id.tf")
            && let Some(block) = render_code_block("terraform", &example, problems)
        {
            methods.push(format!(
                "With an [`import` block]({IMPORT_DOCS_URL}) and an id (Terraform 1.5 or later):\n\n{block}"
            ));
        }

        if let Some(example) = source("import.sh")
            && let Some(block) = render_code_block("shell", &example, problems)
        {
            methods.push(format!("With [`terraform import`]({IMPORT_COMMAND_DOCS_URL}):\n\n{block}"));
        }

        if methods.is_empty() {
            return None;
        }
        Some(format!("## Import\n\n{}", methods.join("\n\n")))
    }

    fn render_identity_import(&self, example: &Example<'_>, problems: &mut Vec<Problem>) -> Option<String> {
        let Some(identity) = self.documentation.schema.identities.get(self.subject.name) else {
            let resource = self.subject.name.to_owned();
            problems.push(Problem::NoIdentity { path: example.path.to_owned(), resource });
            return None;
        };

        let block = render_code_block("terraform", example, problems)?;
        let attributes = schema::render_identity(identity);
        let head = format!("With an [`import` block]({IMPORT_DOCS_URL}) and an identity (Terraform 1.12 or later):");
        Some(format!("{head}\n\n{block}\n\n{}", attributes.trim_end()))
    }
}

const IMPORT_DOCS_URL: &str = "https://developer.hashicorp.com/terraform/language/import";
const IMPORT_COMMAND_DOCS_URL: &str = "https://developer.hashicorp.com/terraform/cli/commands/import";

fn render_code_block(language: &str, example: &Example<'_>, problems: &mut Vec<Problem>) -> Option<String> {
    let text = example.text.trim();
    if text.is_empty() {
        problems.push(Problem::EmptyExample { path: example.path.to_owned() });
        return None;
    }
    Some(format!("```{language}\n{text}\n```"))
}

fn plain_description(description: &Description) -> String {
    match description.kind {
        DescriptionKind::Plain => description.text.trim().to_owned(),
        DescriptionKind::Markdown => plain_text::to_plain_text(&description.text),
    }
}

/// Formats a double-quoted YAML string.
fn yaml_string(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

/// Formats a YAML literal block, which needs no escaping.
fn yaml_block(text: &str) -> String {
    if text.is_empty() {
        return "\"\"".to_owned();
    }
    let lines: Vec<String> = text.lines().map(|line| format!("  {line}").trim_end().to_owned()).collect();
    format!("|-\n{}", lines.join("\n"))
}
