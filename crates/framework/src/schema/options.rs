//! Rejects field options that cannot work where a model is used.

use denobridge_core::cty::Path;

use crate::model::{FieldKind, FieldRules, ReplacePolicy};

/// The use of a model, which determines the options that it supports.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ModelUsage {
    Settings,
    Resource,
    DataSource,
    Other,
}

#[derive(Clone, Copy)]
struct FieldContext {
    usage: ModelUsage,
    is_root_field: bool,
    in_set: bool,
    in_plain_type: bool,
    is_write_only: bool,
}

/// Checks that a model's field options are valid for `usage`. The schema must already be merged into `rules`.
///
/// The error lists every problem with its path.
pub(crate) fn check_options(usage: ModelUsage, rules: &FieldRules) -> Result<(), String> {
    let mut problems = rules.problems.clone();

    // Only check components with a Rust model. Components that are implemented by scripts decide on replacement
    // themselves, even for write-only values.
    if rules.kind == FieldKind::Model {
        let context =
            FieldContext { usage, is_root_field: true, in_set: false, in_plain_type: false, is_write_only: false };
        for (name, field) in &rules.fields {
            collect_errors(field, context, &Path::root().attribute(name.clone()), &mut problems);
        }
    }

    if problems.is_empty() { Ok(()) } else { Err(problems.join("; ")) }
}

fn collect_errors(rules: &FieldRules, mut context: FieldContext, path: &Path, problems: &mut Vec<String>) {
    context.is_write_only |= rules.schema.is_write_only;
    for text in rules.problems.iter().cloned().chain(check_field_options(rules, context)) {
        problems.push(format!("{path}: {text}"));
    }

    // The provider sets a read-only value as a whole, so the options of its fields do not matter.
    if rules.schema.is_read_only && !rules.schema.is_nested {
        return;
    }

    context.is_root_field = false;
    context.in_set |= rules.schema.is_set;
    context.in_plain_type |= !rules.schema.is_nested;

    for (name, field) in &rules.fields {
        collect_errors(field, context, &path.clone().attribute(name.clone()), problems);
    }
    if let Some(element) = &rules.element {
        collect_errors(element, context, path, problems);
    }
}

fn check_field_options(rules: &FieldRules, context: FieldContext) -> Option<String> {
    if context.in_plain_type
        && let Some(option) = rules.schema_option
    {
        return Some(format!(
            "`{option}` cannot work in a plain object, which is a model with `nested = \"object\"`, in a tuple or in a \
             collection of collections"
        ));
    }

    if rules.kind == FieldKind::Timeouts {
        return check_timeouts(rules, context);
    }
    if rules.environment.is_some() && context.usage != ModelUsage::Settings {
        return Some("only provider settings can have `env`".to_owned());
    }

    let problem = match rules.replacement {
        Some(_) if context.is_write_only => {
            "a write-only value is not stored, so its changes cannot force replacement; add a version attribute with \
             `requires_replace`"
        }
        Some(ReplacePolicy::If(_)) if context.in_set => {
            "`requires_replace_if` cannot work inside a set, whose elements have no prior value; set it on the whole set"
        }
        _ => return None,
    };
    Some(problem.to_owned())
}

fn check_timeouts(rules: &FieldRules, context: FieldContext) -> Option<String> {
    let operations: &[&str] = match context.usage {
        ModelUsage::Resource if context.is_root_field => &["create", "read", "update", "delete"],
        ModelUsage::DataSource if context.is_root_field => &["read"],
        _ => return Some("timeouts must be a top-level field of a resource or data source".to_owned()),
    };

    let is_valid =
        rules.fields.iter().all(|(name, field)| operations.contains(&&**name) && field.kind == FieldKind::Duration);
    if is_valid {
        return None;
    }

    let operations = operations.join(", ");
    Some(format!("the timeouts of this component can only be these `DurationString` fields: {operations}"))
}
