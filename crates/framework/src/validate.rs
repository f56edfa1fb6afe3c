//! Validates a configuration against a schema. Unknown values are skipped until apply.

use denobridge_core::cty::{Path, PathStep, Value};
use denobridge_core::planning::same_value;
use denobridge_core::schema::{Attribute, AttributeType, Block, NestedBlock, Nesting};
use denobridge_core::{Diagnostic, Diagnostics};

/// Returns all schema violations in a configuration.
#[must_use]
pub(crate) fn configuration(block: &Block, value: &Value) -> Diagnostics {
    find_violations(block, value, true)
}

/// Like [`configuration`], but compares values with their enums only if `checks_enums` is set.
pub(crate) fn find_violations(block: &Block, value: &Value, checks_enums: bool) -> Diagnostics {
    let mut diagnostics = Diagnostics::new();
    validate_block(block, value, checks_enums, &mut Path::root(), &mut diagnostics);
    diagnostics
}

fn validate_block(block: &Block, value: &Value, checks_enums: bool, path: &mut Path, diagnostics: &mut Diagnostics) {
    validate_attributes(&block.attributes, value, checks_enums, path, diagnostics);

    for nested in &block.blocks {
        path.push(PathStep::Attribute(nested.name.clone()));
        if let Some(value) = value.attribute(&nested.name) {
            validate_nested_block(nested, value, checks_enums, path, diagnostics);
        }
        path.pop();
    }
}

fn validate_attributes(
    attributes: &[Attribute],
    value: &Value,
    checks_enums: bool,
    path: &mut Path,
    diagnostics: &mut Diagnostics,
) {
    if value.is_null() || !value.is_known() {
        return;
    }

    for attribute in attributes {
        let configured = value.attribute(&attribute.name).filter(|value| !value.is_null());
        let is_read_only = attribute.computed && !attribute.optional && !attribute.required;

        path.push(PathStep::Attribute(attribute.name.clone()));
        if let Some(value) = configured {
            if is_read_only {
                diagnostics.push(read_only_error(path));
            } else if checks_enums && !accepts_value(attribute, value) {
                diagnostics.push(invalid_value_error(attribute, value, path));
            } else if let AttributeType::Nested(nested) = &attribute.ty {
                for_each_object(nested.nesting, value, path, &mut |object, path| {
                    validate_attributes(&nested.attributes, object, checks_enums, path, diagnostics);
                });
            }
        } else if attribute.required {
            diagnostics.push(missing_attribute_error(path));
        }
        path.pop();
    }
}

fn validate_nested_block(
    nested: &NestedBlock,
    value: &Value,
    checks_enums: bool,
    path: &mut Path,
    diagnostics: &mut Diagnostics,
) {
    // An omitted single block is null, and `min_items` marks it as required.
    if nested.nesting == Nesting::Single && nested.min_items > 0 && value.is_null() {
        let error = block_count_error("Too few blocks", nested, "at least", nested.min_items, 0);
        diagnostics.push(error.at(path.clone()));
    }

    // An unknown collection has no elements to count yet. A `max_items` of zero means no limit.
    if matches!(nested.nesting, Nesting::List | Nesting::Set)
        && let Some(items) = value.as_elements()
    {
        let count = items.len() as u64;
        if count < nested.min_items {
            let error = block_count_error("Too few blocks", nested, "at least", nested.min_items, count);
            diagnostics.push(error.at(path.clone()));
        }
        if nested.max_items > 0 && count > nested.max_items {
            let error = block_count_error("Too many blocks", nested, "at most", nested.max_items, count);
            diagnostics.push(error.at(path.clone()));
        }
    }

    for_each_object(nested.nesting, value, path, &mut |object, path| {
        validate_block(&nested.block, object, checks_enums, path, diagnostics)
    });
}

fn for_each_object(nesting: Nesting, value: &Value, path: &mut Path, visit: &mut dyn FnMut(&Value, &mut Path)) {
    let mut visit_at = |step: PathStep, item: &Value| {
        path.push(step);
        visit(item, path);
        path.pop();
    };

    match nesting {
        Nesting::Single | Nesting::Group => visit(value, path),
        Nesting::List => {
            for (index, item) in value.as_elements().unwrap_or_default().iter().enumerate() {
                visit_at(PathStep::Index(i64::try_from(index).unwrap_or(i64::MAX)), item);
            }
        }
        Nesting::Set => {
            for item in value.as_elements().unwrap_or_default() {
                visit_at(PathStep::Element(Box::new(item.clone())), item);
            }
        }
        Nesting::Map => {
            for (key, item) in value.as_entries().into_iter().flatten() {
                visit_at(PathStep::Key(key.clone()), item);
            }
        }
    }
}

fn accepts_value(attribute: &Attribute, value: &Value) -> bool {
    attribute.annotations.as_ref().is_none_or(|annotations| is_allowed(&annotations.enum_values, value))
}

/// Returns `true` if the value, or each element of a collection, is null, unknown or one of `allowed`. If `allowed` is
/// empty, every value is accepted.
pub(crate) fn is_allowed(allowed: &[Value], value: &Value) -> bool {
    if restricts_elements(allowed, value) {
        return value.children().all(|element| is_allowed(allowed, element));
    }

    allowed.is_empty()
        || value.is_null()
        || !value.is_wholly_known()
        || allowed.iter().any(|allowed| same_value(allowed, value))
}

fn restricts_elements(allowed: &[Value], value: &Value) -> bool {
    !allowed.is_empty() && value.ty().is_collection() && allowed.iter().all(|allowed| allowed.ty() != value.ty())
}

/// Describes the allowed values in a phrase that follows an attribute's name, such as `must be one of "a", "b"`.
pub(crate) fn describe_allowed(allowed: &[Value], value: &Value) -> String {
    let names: Vec<String> = allowed.iter().map(|value| format!("{value:?}")).collect();
    let verb = if restricts_elements(allowed, value) { "contain only" } else { "be one of" };
    format!("must {verb} {}", names.join(", "))
}

fn invalid_value_error(attribute: &Attribute, value: &Value, path: &Path) -> Diagnostic {
    let allowed: &[Value] = match &attribute.annotations {
        Some(annotations) => &annotations.enum_values,
        None => &[],
    };

    let detail = format!("\"{path}\" {}.", describe_allowed(allowed, value));
    Diagnostic::error("Value not allowed", detail).at(path.clone())
}

/// Warns about a deprecated component, and about the deprecated attributes and blocks that its configuration sets.
pub(crate) fn deprecation_warnings(block: &Block, config: &Value) -> Diagnostics {
    let mut diagnostics = Diagnostics::new();
    if let Some(message) = &block.deprecation {
        diagnostics.push(Diagnostic::warning("Deprecated", message));
    }

    collect_deprecations(&block.attributes, &block.blocks, config, &mut Path::root(), &mut diagnostics);
    diagnostics
}

fn collect_deprecations(
    attributes: &[Attribute],
    blocks: &[NestedBlock],
    object: &Value,
    path: &mut Path,
    diagnostics: &mut Diagnostics,
) {
    // An unknown value may still turn out to be null, so it does not count as configured.
    let configured = |name: &str| object.attribute(name).filter(|value| !value.is_null() && value.is_known());
    let warning = |path: &Path, message: &str| {
        let detail = format!("\"{path}\" is deprecated. {message}");
        Diagnostic::warning("Deprecated argument", detail.trim_end()).at(path.clone())
    };

    for attribute in attributes {
        let Some(value) = configured(&attribute.name) else { continue };

        path.push(PathStep::Attribute(attribute.name.clone()));
        if let Some(message) = &attribute.deprecation {
            diagnostics.push(warning(path, message));
        }
        if let AttributeType::Nested(nested) = &attribute.ty {
            for_each_object(nested.nesting, value, path, &mut |object, path| {
                collect_deprecations(&nested.attributes, &[], object, path, diagnostics);
            });
        }
        path.pop();
    }

    for NestedBlock { name, nesting, block, .. } in blocks {
        let Some(value) = configured(name) else { continue };

        // An omitted block is an empty collection rather than null.
        if value.children().next().is_none() {
            continue;
        }

        path.push(PathStep::Attribute(name.clone()));
        if let Some(message) = &block.deprecation {
            diagnostics.push(warning(path, message));
        }
        for_each_object(*nesting, value, path, &mut |object, path| {
            collect_deprecations(&block.attributes, &block.blocks, object, path, diagnostics);
        });
        path.pop();
    }
}

fn missing_attribute_error(path: &Path) -> Diagnostic {
    Diagnostic::error("Missing required argument", format!("The argument \"{path}\" is required, but was not set."))
        .at(path.clone())
}

fn read_only_error(path: &Path) -> Diagnostic {
    Diagnostic::error(
        "Value for a read-only attribute",
        format!("\"{path}\" is computed by the provider and cannot be set. Remove it from the configuration."),
    )
    .at(path.clone())
}

fn block_count_error(summary: &str, nested: &NestedBlock, bound: &str, limit: u64, count: u64) -> Diagnostic {
    Diagnostic::error(summary, format!("Expected {bound} {limit} \"{}\" blocks, but found {count}.", nested.name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use denobridge_core::cty::Type;

    fn block() -> Block {
        let mut name = Attribute::new("name", Type::String);
        name.required = true;
        let mut id = Attribute::new("id", Type::String);
        id.computed = true;
        let nested = Attribute::nested("rules", Nesting::List, vec![name.clone()]);
        Block { attributes: vec![name, id, nested], ..Block::default() }
    }

    fn config(name: Value, id: Value, rule_name: Value) -> Value {
        let rule = Value::object([("name", rule_name)]);
        Value::object([("name", name), ("id", id), ("rules", Value::list(rule.ty(), [rule]))])
    }

    fn validation_errors(config: &Value) -> Vec<(String, String)> {
        let diagnostics = configuration(&block(), config);
        diagnostics.iter().map(|problem| (problem.summary.clone(), problem.attribute.to_string())).collect()
    }

    #[test]
    fn reports_all_errors_with_paths() {
        let null = || Value::null(Type::String);
        assert_eq!(
            validation_errors(&config(null(), Value::string("x"), null())),
            [
                ("Missing required argument".to_owned(), "name".to_owned()),
                ("Value for a read-only attribute".to_owned(), "id".to_owned()),
                ("Missing required argument".to_owned(), "rules[0].name".to_owned()),
            ]
        );
    }

    #[test]
    fn unknown_values_pass() {
        let unknown = || Value::unknown(Type::String);
        assert_eq!(validation_errors(&config(unknown(), Value::null(Type::String), unknown())), []);
        assert_eq!(validation_errors(&Value::unknown(block().implied_type())), []);
    }
}
