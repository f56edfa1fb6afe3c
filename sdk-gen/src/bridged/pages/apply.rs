//! Writes the text of a page into the schema of its component. The provider's own descriptions take precedence.

use std::collections::VecDeque;
use std::rc::Rc;

use rustc_hash::FxHashSet;

use super::ProviderDocs;
use super::matching::{Matcher, ObjectDocs};
use super::parse::{Entry, Page};
use crate::bridged::components::Component;
use crate::bridged::dedup::referenced_tokens;
use crate::bridged::markdown;
use crate::bridged::module::Module;
use crate::bridged::references::ReferenceRewriter;
use crate::bridged::template::TypeDefinition;
use crate::bridged::types::nested_table;
use crate::bridged::writer::WRITE_ONLY_NOTE;
use crate::names::{Field, ObjectNames};
use crate::package::spec::{Properties, ReturnSpec};

/// Some providers unroll a recursive structure into tens of thousands of types. Only the shallowest are documented.
const MAX_TYPES: usize = 500;

/// What Terraform's documentation says about a field and an SDK already shows.
const REDUNDANT_QUALIFIERS: [&str; 4] = ["optional", "required", "computed", "read-only"];

/// Documents the component in `module`, if it has a page.
pub(in crate::bridged) fn add_descriptions(
    module: &mut Module,
    component: &Component,
    docs: &ProviderDocs,
    references: &ReferenceRewriter,
) {
    let Some(fields) = module.fields.clone() else { return };
    let Some(file) = docs.find(component.kind, &component.type_name) else { return };

    let page = Page::parse(&file.text);
    let mut writer =
        PageWriter { matcher: Matcher::new(&page, &fields), references, root: &fields, pending: VecDeque::new() };
    let root = writer.matcher.root();

    for resource in module.resources.values_mut() {
        let import = import_section(&page, &component.token);
        resource.description = writer.component_text(&resource.description, &page, docs.attribution(file), import);

        let state = resource.state_inputs.iter_mut().map(|state| &mut state.properties);
        for properties in [&mut resource.input_properties, &mut resource.properties].into_iter().chain(state) {
            writer.describe_root(properties, &root);
        }
    }

    for function in module.functions.values_mut() {
        function.description = writer.component_text(&function.description, &page, docs.attribution(file), None);

        if let Some(inputs) = &mut function.inputs {
            writer.describe_root(&mut inputs.properties, &root);
        }
        if let Some(ReturnSpec::Object(outputs)) = &mut function.outputs {
            writer.describe_root(&mut outputs.properties, &root);
        }
    }

    writer.describe_types(module);
}

struct PageWriter<'p> {
    matcher: Matcher<'p>,
    references: &'p ReferenceRewriter,
    root: &'p ObjectNames,
    /// The object types that await their descriptions, the shallowest first.
    pending: VecDeque<PendingType<'p>>,
}

struct PendingType<'p> {
    token: Rc<str>,
    field: &'p Field,
    parent: ObjectDocs<'p>,
}

impl<'p> PageWriter<'p> {
    fn component_text(&self, own: &str, page: &Page, attribution: String, import: Option<String>) -> String {
        let summary =
            if own.is_empty() { self.clean(&page.introduction.join("\n\n"), self.root) } else { own.to_owned() };
        let import = import.map(|text| self.clean(&text, self.root));

        let parts = [summary.trim(), &attribution, import.as_deref().unwrap_or_default()];
        let parts: Vec<_> = parts.into_iter().filter(|part| !part.is_empty()).collect();
        markdown::terminate_lines(&parts.join("\n\n"))
    }

    fn describe_root(&mut self, properties: &mut Properties, docs: &ObjectDocs<'p>) {
        let tokens: Vec<_> = properties.values().flat_map(|property| referenced_tokens(&property.ty)).collect();
        self.describe(properties, self.root, docs, &tokens);
    }

    fn describe_types(&mut self, module: &mut Module) {
        let mut seen = FxHashSet::default();

        while seen.len() < MAX_TYPES
            && let Some(PendingType { token, field, parent }) = self.pending.pop_front()
        {
            let Some(ty) = module.types.get_mut(&token).filter(|_| seen.insert(Rc::clone(&token))) else { continue };
            let Some(table) = nested_table(&field.shape) else { continue };
            let docs = self.matcher.nested(&parent, field, table);

            // Other types can share the definition.
            let mut spec = ty.definition.spec.clone();
            self.describe(&mut spec.properties, table, &docs, &ty.references);
            ty.definition = Rc::new(TypeDefinition::new(spec));
        }
    }

    /// Describes the properties of one object. `tokens` has the types that they refer to, in property order.
    fn describe(
        &mut self,
        properties: &mut Properties,
        table: &'p ObjectNames,
        docs: &ObjectDocs<'p>,
        tokens: &[Rc<str>],
    ) {
        let mut tokens = tokens.iter();

        for (name, property) in properties {
            let token = referenced_tokens(&property.ty).first().and_then(|_| tokens.next());
            let Some(field) = table.by_pulumi(name) else { continue };
            if let Some(token) = token {
                self.pending.push_back(PendingType { token: Rc::clone(token), field, parent: docs.clone() });
            }

            let is_undocumented = ["", WRITE_ONLY_NOTE].contains(&property.description.as_str());
            if is_undocumented && let Some(entry) = self.matcher.entry(docs, &field.terraform) {
                let text = self.clean(&entry_text(entry, field), table);
                property.description += &markdown::terminate_lines(&text);
            }
        }
    }

    fn clean(&self, text: &str, table: &ObjectNames) -> String {
        markdown::clean_page_text(text, self.references, &[table, self.root])
    }
}

/// The text about a field. The items below a field without an object describe its values, so they belong to the text.
fn entry_text(entry: &Entry, field: &Field) -> String {
    let text = entry.split().map_or("", |(_, text)| text);
    let mut text = without_qualifiers(text);

    if nested_table(&field.shape).is_none() {
        text.extend(entry.children.iter().map(|child| format!("\n* {}", child.source)));
    }
    text
}

/// Turns `- (Optional, Forces new resource) Text` into `(Forces new resource) Text`.
fn without_qualifiers(text: &str) -> String {
    let trim = |text| str::trim_start_matches(text, [' ', '\t', '\n', '-', '–', '—', ':']);

    let text = trim(text);
    let Some((qualifiers, rest)) = text.strip_prefix('(').and_then(|rest| rest.split_once(')')) else {
        return text.to_owned();
    };

    let is_useful = |qualifier: &&str| !REDUNDANT_QUALIFIERS.contains(&qualifier.trim().to_lowercase().as_str());
    let useful: Vec<_> = qualifiers.split(',').filter(is_useful).collect();
    if useful.is_empty() { trim(rest).to_owned() } else { format!("({}){rest}", useful.join(",").trim()) }
}

/// Explains the import ID with Pulumi's command.
fn import_section(page: &Page, token: &str) -> Option<String> {
    if page.import_ids.is_empty() {
        return None;
    }

    // A page that also explains `import` blocks repeats their text for the command.
    let paragraphs = page.import_text.iter().filter(|text| !text.contains("`import` block"));
    let text: String = paragraphs.map(|text| text.replace("terraform import", "pulumi import") + "\n\n").collect();
    let commands: String = page.import_ids.iter().map(|id| format!("$ pulumi import {token} example {id}\n")).collect();

    Some(format!("## Import\n\n{text}```sh\n{commands}```"))
}
