//! Reports what a package leaves out of its document, and what the generator has guessed.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use super::Selection;
use crate::Document;
use crate::note::{Note, Topic, abbreviate};
use crate::operation::{Operation, path_key};
use crate::render::{Zod, escape_invisible, is_open, named_fields};
use crate::resource::Resource;
use crate::schema::{Field, Kind, Schema, Variants};

pub(super) struct Report {
    /// How many operations no resource uses.
    pub skipped_count: usize,
    /// One line for each topic.
    pub summary: Vec<String>,
    /// One line for each unused operation and each note.
    pub details: String,
}

impl Report {
    pub(super) fn new(document: &Document, operations: &[Operation<'_>], selection: &Selection<'_>, zod: Zod) -> Self {
        let unused = unused_operations(document, operations, selection);
        let mut lines: Vec<_> = unused.iter().map(|(operation, reason)| format!("{operation}: {reason}")).collect();

        let mut subjects: BTreeMap<Topic, BTreeSet<String>> = BTreeMap::new();
        for resource in &selection.resources {
            for note in resource.notes.iter().chain(&field_notes(resource, zod)) {
                lines.push(format!("`{}` {}", resource.name, note.text));
                subjects.entry(note.topic).or_default().insert(format!("{}.{}", resource.name, note.subject));
            }
        }
        lines.extend(selection.warnings.iter().chain(&document.warnings).cloned());

        let missed_paths: Vec<_> = unused
            .iter()
            .filter(|(operation, _)| operation.method == "DELETE")
            .map(|(operation, _)| operation.path)
            .filter(|path| !selection.not_included.contains(&path_key(path)))
            .collect();

        let mut summary = Vec::new();
        if !missed_paths.is_empty() {
            summary.push(format!("Deletable paths without a resource: {}", abbreviate(&missed_paths)));
        }
        summary.extend(
            subjects
                .iter()
                .map(|(topic, names)| format!("{}: {}", topic.heading(), abbreviate(&Vec::from_iter(names)))),
        );

        let details = lines.iter().map(|line| escape_invisible(line) + "\n").collect();
        Self { skipped_count: unused.len(), summary, details }
    }
}

/// Explains in a few lines why a selection is empty.
pub(super) fn explain_no_resources(
    document: &Document,
    operations: &[Operation<'_>],
    selection: &Selection<'_>,
) -> String {
    const MAX_LINES: usize = 10;

    // Only a DELETE leads to a resource.
    let unused = unused_operations(document, operations, selection);
    let deletes = unused.iter().filter(|(operation, _)| operation.method == "DELETE");
    let mut lines: Vec<_> = deletes.map(|(operation, reason)| format!("{operation}: {reason}")).collect();

    if operations.is_empty() {
        lines.push("the document has no operations".to_owned());
    } else if lines.is_empty() {
        lines.push("the document has no DELETE operation".to_owned());
    } else if lines.len() > MAX_LINES {
        let rest = lines.split_off(MAX_LINES);
        lines.push(format!("and {} more", rest.len()));
    }

    lines.extend(document.warnings.iter().take(MAX_LINES).cloned());
    lines.iter().map(|line| escape_invisible(line) + "\n").collect()
}

/// Returns each operation that no resource uses, with the reason.
fn unused_operations<'o, 'd>(
    document: &Document,
    operations: &'o [Operation<'d>],
    selection: &Selection<'_>,
) -> Vec<(&'o Operation<'d>, String)> {
    let mut used = HashSet::new();
    let mut owners = HashMap::new();
    for resource in &selection.resources {
        for operation in resource.operations.all() {
            used.insert(operation.to_string());
            owners.insert(path_key(operation.path), &resource.name);
        }
    }

    let mut unused = Vec::new();
    for operation in operations.iter().filter(|operation| !used.contains(&operation.to_string())) {
        let key = path_key(operation.path);
        let reason = match (owners.get(&key), selection.reasons.get(&key)) {
            // A resource uses other operations on this path. If a script cannot send this one, report why.
            (Some(owner), _) => {
                operation.fixed_query(document).err().unwrap_or_else(|| format!("`{owner}` does not use it"))
            }
            (None, Some(reason)) => reason.clone(),
            (None, None) => "no DELETE operation has this path, or this path followed by an ID".to_owned(),
        };
        unused.push((operation, reason));
    }
    unused
}

/// Returns the notes about the names, the types and the secrecy of a resource's fields.
fn field_notes(resource: &Resource<'_>, zod: Zod) -> Vec<Note> {
    let mut notes = Vec::new();

    for prop in &resource.props {
        visit(prop.field.name, &prop.field, &mut |path, field| {
            if is_truncated(&field.schema) {
                let text =
                    format!("accepts any value for `{path}`, whose schema is recursive, too large or unresolved");
                notes.push(Note::new(Topic::UntypedField, path, text));
            }
            if field.variants != Variants::All && field.schema.valid_default().is_some() {
                let text = format!("has no default for `{path}`, which other variants lack; set the value explicitly");
                notes.push(Note::new(Topic::OmittedDefault, path, text));
            }

            let is_optional_input = !field.is_required && !field.schema.is("readOnly");
            if is_optional_input && !field.schema.has_type(field.schema.keyword("default")) {
                let text =
                    format!("has no default for `{path}`, because the document's is invalid; add one to the script");
                notes.push(Note::new(Topic::MistypedDefault, path, text));
            }
        });
    }

    let mut attributes = Vec::from_iter(&resource.props);
    for output in &resource.outputs {
        let name = output.field.name;
        if let Some(code) = zod.output(output, /* is_resource */ true) {
            // An output leaves out deeply nested fields, so their secrets need no review.
            attributes.extend(code.contains(r#""x-sensitive""#).then_some(output));
        } else {
            let text =
                format!("has no output for the field `{name}`, whose schema is recursive, too deep or unresolved");
            notes.push(Note::new(Topic::OmittedField, name, text));
        }
    }

    for attribute in resource.props.iter().chain(&resource.outputs) {
        note_lossy_names(attribute.field.name, &attribute.name, &attribute.field, &mut notes);
    }

    let mut add_guess = |path: &str| {
        let text = format!("marks `{path}` as sensitive because of its name or context; review that");
        notes.push(Note::new(Topic::GuessedSecret, path, text));
    };
    for attribute in attributes.into_iter().filter(|attribute| !attribute.is_id_part) {
        if attribute.is_secret && !attribute.field.is_hidden() {
            add_guess(attribute.field.name);
        }
        visit(attribute.field.name, &attribute.field, &mut |path, field| {
            if field.is_hidden() && !field.schema.is_marked_secret() {
                add_guess(path);
            }
        });
    }
    notes
}

/// Adds a note for a field, and each field nested in it, whose `name` in the script lacks its non-ASCII characters.
fn note_lossy_names(path: &str, name: &str, field: &Field<'_>, notes: &mut Vec<Note>) {
    if !field.name.is_ascii() {
        let text = format!(
            "uses the name `{name}` for the field `{path}`; to choose another, replace `{name}` in its scripts"
        );
        notes.push(Note::new(Topic::RenamedField, format!("{path} (`{name}`)"), text));
    }

    let inner = field.schema.innermost();
    if !is_open(inner) {
        for (name, nested) in named_fields(inner.fields()) {
            note_lossy_names(&format!("{path}.{}", nested.name), &name, nested, notes);
        }
    }
}

/// Calls `visitor` with a field and each field nested in it, and with their dotted paths.
fn visit(path: &str, field: &Field<'_>, visitor: &mut impl FnMut(&str, &Field<'_>)) {
    visitor(path, field);

    let inner = field.schema.innermost();
    for nested in inner.fields() {
        // An open object has no attributes of its own, but is sensitive if one of its fields is.
        if !is_open(inner) || nested.contains_sensitive() {
            visit(&format!("{path}.{}", nested.name), nested, visitor);
        }
    }
}

fn is_truncated(schema: &Schema<'_>) -> bool {
    matches!(schema.innermost().kind, Kind::Truncated)
}
