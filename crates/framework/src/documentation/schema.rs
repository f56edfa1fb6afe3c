//! Renders the Schema section: required, optional and read-only attributes, followed by nested schemas.

use std::fmt::Write as _;

use denobridge_core::cty::{ObjectType, Type, json};
use denobridge_core::schema::{
    Annotations, Attribute, AttributeType, Block, IdentityAttribute, IdentitySchema, NestedBlock, Nesting,
};

use super::escape::{code_span, escape_markdown};
use super::types;

const WRITE_ONLY_DOCS_URL: &str =
    "https://developer.hashicorp.com/terraform/language/resources/ephemeral#write-only-arguments";

/// Renders a component's Schema section.
pub(super) fn render_schema(block: &Block, is_resource: bool) -> String {
    let attributes = block.attributes.iter().map(BlockItem::Attribute);
    let blocks = block.blocks.iter().map(BlockItem::Block);

    let mut writer = SchemaWriter { text: "## Schema\n\n".to_owned(), is_resource };
    writer.write_children(&[], attributes.chain(blocks));

    let text = writer.text.trim_end();
    format!("{text}\n")
}

/// Renders the Identity Schema section.
pub(super) fn render_identity(identity: &IdentitySchema) -> String {
    let mut attributes: Vec<&IdentityAttribute> = identity.attributes.iter().collect();
    attributes.sort_by(|left, right| left.name.cmp(&right.name));
    let (required, optional): (Vec<_>, Vec<_>) =
        attributes.into_iter().partition(|attribute| attribute.required_for_import);

    let mut text = "### Identity Schema\n".to_owned();
    for (heading, attributes) in [("Required", required), ("Optional", optional)] {
        if attributes.is_empty() {
            continue;
        }

        let _ = write!(text, "\n#### {heading}\n\n");
        for attribute in attributes {
            let head = format!("- `{}` ({})", attribute.name, types::attribute_type_name(&attribute.ty));
            let _ = writeln!(text, "{}", append_description(head, &attribute.description));
        }
    }

    text
}

/// Appends the description to `head`, indenting continuation lines to keep them in the list item.
pub(super) fn append_description(head: String, description: &str) -> String {
    let mut text = head;
    for (index, line) in escape_markdown(description.trim()).lines().enumerate() {
        let needs_indent = !line.starts_with([' ', '\t']) && !line.trim().is_empty();
        if index == 0 {
            text.push(' ');
        } else if needs_indent {
            text.push_str("\n  ");
        } else {
            text.push('\n');
        }
        text.push_str(line.trim_end());
    }
    text
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Section {
    Required,
    Optional,
    ReadOnly,
}

impl Section {
    fn title(self) -> &'static str {
        match self {
            Self::Required => "Required",
            Self::Optional => "Optional",
            Self::ReadOnly => "Read-Only",
        }
    }

    /// Returns the section that lists `attribute`. An attribute without flags is optional.
    fn for_attribute(attribute: &Attribute, is_root: bool) -> Self {
        if attribute.required {
            Self::Required
        } else if (is_root && is_implicit_id(attribute)) || (attribute.computed && !attribute.optional) {
            Self::ReadOnly
        } else {
            Self::Optional
        }
    }

    fn for_block(block: &NestedBlock) -> Self {
        if block.min_items > 0 {
            Self::Required
        } else if block.block.computed || (!is_empty(&block.block) && is_read_only(&block.block)) {
            Self::ReadOnly
        } else {
            Self::Optional
        }
    }
}

/// Returns `true` for the `id` attribute that older SDKs add to every resource. It is configurable, but never set in
/// practice.
fn is_implicit_id(attribute: &Attribute) -> bool {
    &*attribute.name == "id" && attribute.description.text.trim().is_empty()
}

fn is_empty(block: &Block) -> bool {
    block.attributes.is_empty() && block.blocks.is_empty()
}

fn is_read_only(block: &Block) -> bool {
    block.attributes.iter().all(|attribute| Section::for_attribute(attribute, false) == Section::ReadOnly)
        && block.blocks.iter().all(|nested| Section::for_block(nested) == Section::ReadOnly)
}

fn has_write_only(block: &Block) -> bool {
    block.attributes.iter().any(|attribute| attribute.write_only)
        || block.blocks.iter().any(|nested| has_write_only(&nested.block))
}

#[derive(Clone, Copy)]
enum BlockItem<'s> {
    Attribute(&'s Attribute),
    Block(&'s NestedBlock),
}

impl<'s> BlockItem<'s> {
    fn name(self) -> &'s str {
        match self {
            Self::Attribute(attribute) => &attribute.name,
            Self::Block(block) => &block.name,
        }
    }

    fn section(self, is_root: bool) -> Section {
        match self {
            Self::Attribute(attribute) => Section::for_attribute(attribute, is_root),
            Self::Block(block) => Section::for_block(block),
        }
    }

    fn has_write_only(self) -> bool {
        match self {
            Self::Attribute(attribute) => attribute.write_only,
            Self::Block(block) => has_write_only(&block.block),
        }
    }

    /// The nested schema, if any.
    fn nested_content(self) -> Option<NestedContent<'s>> {
        match self {
            Self::Block(block) => Some(NestedContent::Block(&block.block)),
            Self::Attribute(attribute) => match &attribute.ty {
                AttributeType::Nested(nested) => Some(NestedContent::Attributes(&nested.attributes)),
                AttributeType::Plain(ty) => types::nested_object_type(ty).map(NestedContent::Object),
            },
        }
    }

    fn anchor_prefix(self) -> &'static str {
        match self {
            Self::Attribute(_) => "nestedatt",
            Self::Block(_) => "nestedblock",
        }
    }
}

enum NestedContent<'s> {
    Block(&'s Block),
    Attributes(&'s [Attribute]),
    Object(&'s ObjectType),
}

/// A nested schema to render after the section that links to it.
struct NestedSchema<'s> {
    anchor: String,
    path: Vec<&'s str>,
    content: NestedContent<'s>,
    section: Section,
}

impl<'s> NestedSchema<'s> {
    fn new(
        anchor_prefix: &str,
        parents: &[&'s str],
        name: &'s str,
        content: NestedContent<'s>,
        section: Section,
    ) -> Self {
        let path: Vec<&str> = parents.iter().copied().chain([name]).collect();
        Self { anchor: format!("{anchor_prefix}--{}", path.join("--")), path, content, section }
    }

    fn link(&self) -> String {
        format!(" (see [below for nested schema](#{}))", self.anchor)
    }
}

struct SchemaWriter {
    text: String,
    /// Whether to document replacement. Other components may share a resource's model, but are never replaced.
    is_resource: bool,
}

impl SchemaWriter {
    fn write_children<'s>(&mut self, parents: &[&'s str], children: impl Iterator<Item = BlockItem<'s>>) {
        let is_root = parents.is_empty();
        let mut children: Vec<BlockItem<'_>> = children.collect();
        children.sort_by_key(|child| child.name());

        let mut nested_schemas = Vec::new();
        for section in [Section::Required, Section::Optional, Section::ReadOnly] {
            let items: Vec<BlockItem<'_>> =
                children.iter().copied().filter(|child| child.section(is_root) == section).collect();
            if items.is_empty() {
                continue;
            }

            self.write_heading(section, is_root);
            if items.iter().any(|item| item.has_write_only()) {
                let _ = write!(
                    self.text,
                    "> **Note:** [write-only]({WRITE_ONLY_DOCS_URL}) needs Terraform 1.11 or later.\n\n"
                );
            }

            for item in items {
                self.text.push_str(&render_item(item, is_root, section, self.is_resource));
                // Only link to a nested schema here. Its content follows after all sections of this level.
                if let Some(content) = item.nested_content() {
                    let nested = NestedSchema::new(item.anchor_prefix(), parents, item.name(), content, section);
                    self.text.push_str(&nested.link());
                    nested_schemas.push(nested);
                }
                self.text.push('\n');
            }
            self.text.push('\n');
        }

        self.write_nested_schemas(nested_schemas);
    }

    fn write_heading(&mut self, section: Section, is_root: bool) {
        let title = section.title();
        let _ = if is_root { write!(self.text, "### {title}\n\n") } else { write!(self.text, "{title}:\n\n") };
    }

    fn write_nested_schemas(&mut self, schemas: Vec<NestedSchema<'_>>) {
        for nested in schemas {
            let path = nested.path.join(".");
            let _ = write!(self.text, "<a id=\"{}\"></a>\n### Nested Schema for `{path}`\n\n", nested.anchor);

            match nested.content {
                NestedContent::Block(block) => {
                    let attributes = block.attributes.iter().map(BlockItem::Attribute);
                    let blocks = block.blocks.iter().map(BlockItem::Block);
                    self.write_children(&nested.path, attributes.chain(blocks));
                }
                NestedContent::Attributes(attributes) => {
                    self.write_children(&nested.path, attributes.iter().map(BlockItem::Attribute));
                }
                NestedContent::Object(object) => self.write_object(&nested.path, object, nested.section),
            }
        }
    }

    /// Writes the attributes of an object type. They have no flags, so they inherit the parent attribute's `section`.
    fn write_object<'s>(&mut self, parents: &[&'s str], object: &'s ObjectType, section: Section) {
        self.write_heading(section, false);

        let mut nested_schemas = Vec::new();
        for (name, ty) in &object.attributes {
            let _ = write!(self.text, "- `{name}` ({})", types::attribute_type_name(ty));
            if let Some(object) = types::nested_object_type(ty) {
                let nested = NestedSchema::new("nestedobjatt", parents, name, NestedContent::Object(object), section);
                self.text.push_str(&nested.link());
                nested_schemas.push(nested);
            }
            self.text.push('\n');
        }
        self.text.push('\n');

        self.write_nested_schemas(nested_schemas);
    }
}

fn render_item(child: BlockItem<'_>, is_root: bool, section: Section, is_resource: bool) -> String {
    let (labels, description, deprecation) = match child {
        BlockItem::Attribute(attribute) => {
            let description = attribute_description(attribute, is_root, is_resource);
            (attribute_labels(attribute), description, &attribute.deprecation)
        }
        BlockItem::Block(nested) => {
            let description = nested.block.description.text.trim().to_owned();
            (block_labels(nested, section), description, &nested.block.deprecation)
        }
    };

    let head = format!("- `{}` ({})", child.name(), labels.join(", "));
    let mut text = append_description(head, &description);

    let deprecation = deprecation.as_deref().unwrap_or_default().trim();
    if !deprecation.is_empty() {
        text.push_str(&append_description(" **Deprecated:**".to_owned(), deprecation));
    }
    text
}

/// Returns `true` if the attribute's type is dynamic. The nested attributes of a union only document its fields.
fn is_dynamic(attribute: &Attribute) -> bool {
    match &attribute.ty {
        AttributeType::Plain(ty) => *ty == Type::Dynamic,
        AttributeType::Nested(_) => {
            attribute.annotations.as_ref().is_some_and(|annotations| !annotations.union_of.is_empty())
        }
    }
}

fn attribute_labels(attribute: &Attribute) -> Vec<String> {
    let ty = match &attribute.ty {
        AttributeType::Plain(ty) => types::attribute_type_name(ty),
        AttributeType::Nested(_) if is_dynamic(attribute) => types::attribute_type_name(&Type::Dynamic),
        AttributeType::Nested(nested) => format!("Attributes{}", nesting_suffix(nested.nesting)),
    };

    let mut labels = vec![ty];
    if attribute.sensitive {
        labels.push("Sensitive".to_owned());
    }
    if attribute.deprecation.is_some() {
        labels.push("Deprecated".to_owned());
    }
    if attribute.write_only {
        labels.push(format!("[Write-only]({WRITE_ONLY_DOCS_URL})"));
    }
    labels
}

fn block_labels(block: &NestedBlock, section: Section) -> Vec<String> {
    let mut labels = vec![format!("Block{}", nesting_suffix(block.nesting))];

    if matches!(block.nesting, Nesting::Single | Nesting::Group) {
        let label = match section {
            Section::Required => "Required",
            Section::Optional => "Optional",
            Section::ReadOnly => "Read-only",
        };
        labels.push(label.to_owned());
    } else if block.min_items > 0 {
        labels.push(format!("Min: {}", block.min_items));
    }

    if block.max_items > 0 {
        labels.push(format!("Max: {}", block.max_items));
    }
    if block.block.deprecation.is_some() {
        labels.push("Deprecated".to_owned());
    }
    labels
}

fn nesting_suffix(nesting: Nesting) -> &'static str {
    match nesting {
        Nesting::Single | Nesting::Group => "",
        Nesting::List => " List",
        Nesting::Set => " Set",
        Nesting::Map => " Map",
    }
}

fn attribute_description(attribute: &Attribute, is_root: bool, is_resource: bool) -> String {
    let mut text = attribute.description.text.trim().to_owned();
    if is_root && is_implicit_id(attribute) {
        text.push_str("Identifies the object.");
    }

    let Some(annotations) = &attribute.annotations else { return text };
    for sentence in describe_annotations(annotations, attribute, is_resource) {
        if !text.is_empty() {
            text.push(' ');
        }
        text.push_str(&sentence);
    }
    text
}

/// Describes an attribute's annotations. Sensitive defaults are omitted.
fn describe_annotations(annotations: &Annotations, attribute: &Attribute, is_resource: bool) -> Vec<String> {
    let literal = |value: &denobridge_core::cty::Value| {
        let json = json::to_json(value, &value.ty()).ok()?;
        Some(code_span(&json.to_string()))
    };
    let ty = attribute.implied_type();
    let mut sentences = Vec::new();

    let allowed: Vec<String> = annotations.enum_values.iter().filter_map(literal).collect();
    if !allowed.is_empty() {
        // The allowed values of a collection describe its elements, unless they have the collection's own type.
        let applies_to_elements = ty.is_collection() && annotations.enum_values.iter().all(|value| value.ty() != ty);
        let subject = if applies_to_elements { "Each element is one" } else { "One" };
        sentences.push(format!("{subject} of {}.", allowed.join(", ")));
    }

    // Terraform has no union types, so list the alternatives that the dynamic type stands for.
    let union: Vec<String> = annotations.union_of.iter().map(types::attribute_type_name).collect();
    if !union.is_empty() && is_dynamic(attribute) {
        let introduction = if union.len() == 1 { "Type:" } else { "One of the types" };
        sentences.push(format!("{introduction} {}.", union.join(", ")));
    }

    if !attribute.sensitive
        && let Some(default) = &annotations.default
        && !default.is_null()
        && let Some(default) = literal(default)
    {
        sentences.push(format!("Default: {default}."));
    }

    if annotations.replaces && is_resource {
        sentences.push("A change replaces the resource.".to_owned());
    }
    sentences
}
