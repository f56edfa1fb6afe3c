//! Finds the keywords that are misspelt, or that [`KEYWORDS`] does not allow with their value or in their place.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use denobridge_core::hinted::Hinted;
use denobridge_hosts::tool::Tool;
use serde_json::Value as Json;

use super::cursor::{SchemaCursor, resolve_ref};
use super::keywords::{
    EQUALITY, KEYWORDS, Keyword, Position, RENAMED_FROM, REPLACES, Section, ValueType, as_list, describe_places,
};
use super::tree::ChildKey;
use crate::package::component::sensitive_function_warnings;
use crate::package::facts::Facts;
use crate::package::schema::{SECRET_KEYWORDS, SchemaLocation, Shape, WRITE_ONLY_KEYWORDS, read_value};
use crate::package::{Description, Kind, ScriptPackage, former_names};

const NO_EFFECT: &str = "has no effect";

/// Common valid keywords outside the table, which skip the spelling check.
const COMMON_KEYWORDS: [&str; 8] =
    ["enum", "examples", "maximum", "minimum", "required", "type", "x-component", "x-default-function"];

/// Maps each keyword to its synonyms, in lowercase and without separators.
const SYNONYMS: [(&str, &[&str]); 19] = [
    ("x-autonamed", &[]),
    ("x-computed", &["serverdefault"]),
    ("x-contents", &[]),
    ("x-create-first", &["createbeforedestroy", "createbeforedelete"]),
    ("x-create-only", &[]),
    ("x-default-function", &[]),
    ("x-deprecated", &[]),
    ("x-env", &["environment", "envvar", "fromenv"]),
    ("x-equality", &["equals", "compare", "unordered", "caseinsensitive"]),
    ("x-exact-types", &[]),
    ("x-keep-names", &[]),
    ("x-renamed-from", &["formername", "formerly", "previousname", "movedfrom"]),
    ("x-replaces", &["replacement", "forcenew", "immutable", "requiresreplace", "replaceonchanges"]),
    ("x-reset", &[]),
    ("x-sensitive", &["secret", "password"]),
    ("x-stable", &["usestateforunknown"]),
    ("x-unreadable", &["notreturned", "returnedonce", "inputonly"]),
    ("x-secret", &["mssecret"]),
    ("writeOnly", &[]),
];

/// A keyword or option that does not have the effect that its author expects.
struct Problem {
    message: String,
    is_misspelling: bool,
}

/// Checks that no keyword or option of `package` is misspelled, and that no script reports an error. Only an author's
/// commands call this, so that the package's users can still manage their objects.
///
/// # Errors
/// Returns a message with a hint for each problem.
pub fn check_declarations(package: &ScriptPackage) -> Result<(), String> {
    let misspellings = find_problems(package, Tool::Pulumi).into_iter().filter(|problem| problem.is_misspelling);
    let mut messages = Vec::from_iter(misspellings.map(|problem| problem.message));

    for script in &package.scripts {
        messages.extend(Facts::of(&script.description).errors.iter().map(|error| format!("{}: {error}", script.file)));
    }
    if messages.is_empty() { Ok(()) } else { Err(messages.join("\n\n")) }
}

/// Returns warnings about keywords that look like denobridge's but have no effect. Other tools' extensions are ignored.
///
/// Warnings that do not concern `tool` are omitted.
pub fn schema_warnings(package: &ScriptPackage, tool: Tool) -> Vec<String> {
    find_problems(package, tool).into_iter().map(|problem| problem.message).collect()
}

fn find_problems(package: &ScriptPackage, tool: Tool) -> Vec<Problem> {
    let to_problem = |message| Problem { message, is_misspelling: false };

    let location = SchemaLocation::new("denobridge.json", "config");
    let mut problems = check_schema(package.config.as_ref(), &location, Section::Settings, None);

    for script in &package.scripts {
        problems.extend(check_script(&script.file, &script.description));
        if tool != Tool::Pulumi {
            problems.extend(sensitive_function_warnings(script).into_iter().map(to_problem));
        }
    }

    // Add the problems that the scripts declare. Report each once, since scripts that share a module repeat them.
    let mut seen = BTreeSet::new();
    for script in &package.scripts {
        let Facts { misspellings, warnings, .. } = Facts::of(&script.description);

        for (messages, is_misspelling) in [(misspellings, true), (warnings, false)] {
            for message in messages.into_iter().filter(|message| seen.insert(message.clone())) {
                problems.push(Problem { message: format!("{}: {message}", script.file), is_misspelling });
            }
        }
    }

    problems.extend(former_names::warnings(package).into_iter().map(to_problem));
    problems
}

/// Returns a warning for each ignored keyword in the schemas of the script in `file`.
pub fn keyword_warnings(file: &str, description: &Description) -> Vec<String> {
    check_script(file, description).into_iter().map(|problem| problem.message).collect()
}

fn check_script(file: &str, description: &Description) -> Vec<Problem> {
    let (inputs, outputs) = match description.kind {
        Kind::Resource => (Section::Props, Section::Outputs),
        _ => (Section::OtherInputs, Section::Results),
    };

    let mut problems = Vec::new();
    let mut check = |path: &str, schema: Option<&Json>, section: Section| {
        problems.extend(check_schema(schema, &SchemaLocation::new(file, path), section, description.props.as_ref()));
    };

    check("props", description.props.as_ref(), inputs);
    check("writeOnlyProps", description.write_only_props.as_ref(), Section::WriteOnly);
    check("state", description.state.as_ref(), outputs);
    check("sensitiveState", description.sensitive_state.as_ref(), outputs);
    check("list", description.list.as_ref(), Section::OtherInputs);

    for (name, function) in &description.functions {
        for parameter in function.parameters.iter().chain(&function.variadic) {
            check(&format!("functions.{name}.{}", parameter.name), Some(&parameter.schema), Section::Functions);
        }
        check(&format!("functions.{name}.returns"), Some(&function.returns), Section::Functions);
    }
    problems
}

fn check_schema(
    schema: Option<&Json>,
    location: &SchemaLocation<'_>,
    section: Section,
    props: Option<&Json>,
) -> Vec<Problem> {
    let Some(root) = schema else { return Vec::new() };

    let mut checker = KeywordChecker {
        root,
        section,
        props,
        shape: OnceCell::new(),
        ancestors: Vec::new(),
        fields: Vec::new(),
        followed: BTreeSet::new(),
        reported: BTreeSet::new(),
        problems: Vec::new(),
    };
    checker.visit(root, location, Position::Root);
    checker.problems
}

/// Checks the keywords of one schema document.
struct KeywordChecker<'s> {
    root: &'s Json,
    section: Section,
    /// The props schema of the same script.
    props: Option<&'s Json>,
    /// The shape of `root`. Reading it is slow in a large package, and few keywords need it.
    shape: OnceCell<Option<Shape>>,
    /// The schemas that enclose the current one, to detect recursion.
    ancestors: Vec<*const Json>,
    /// The field names from the root to the current schema.
    fields: Vec<&'s str>,
    /// The targets of references, each with the top-level field and the position in which it was checked.
    followed: BTreeSet<(*const Json, Option<&'s str>, Position)>,
    /// The values that have a warning, since several references can lead to one.
    reported: BTreeSet<*const Json>,
    problems: Vec<Problem>,
}

impl<'s> KeywordChecker<'s> {
    fn visit(&mut self, schema: &'s Json, location: &SchemaLocation<'_>, position: Position) {
        if self.ancestors.contains(&std::ptr::from_ref(schema)) {
            return;
        }

        self.ancestors.push(schema);
        for (keyword, value) in schema.as_object().into_iter().flatten() {
            match keyword.as_str() {
                "properties" => self.visit_fields(value, location),
                "items" | "prefixItems" | "additionalProperties" => {
                    self.visit_all(as_list(value), &location.elements(), Position::Element);
                }
                "allOf" => self.visit_all(as_list(value), location, position),
                "anyOf" | "oneOf" => {
                    // One type and null form an optional value, not a union.
                    let is_null = |branch: &&Json| branch["type"] == "null" || branch.get("const") == Some(&Json::Null);
                    let is_union = as_list(value).iter().filter(|branch| !is_null(branch)).count() > 1;
                    self.visit_all(as_list(value), location, if is_union { Position::Branch } else { position });
                }
                "$ref" => {
                    // Definitions that refer to each other have too many paths to follow them all.
                    let field = self.fields.first().copied();
                    let target =
                        resolve_ref(self.root, value).filter(|&target| self.followed.insert((target, field, position)));
                    self.visit_all(target, location, position);
                }
                _ => self.check(keyword, value, location, position),
            }
        }
        self.ancestors.pop();
    }

    fn visit_all(
        &mut self,
        schemas: impl IntoIterator<Item = &'s Json>,
        location: &SchemaLocation<'_>,
        position: Position,
    ) {
        for schema in schemas {
            self.visit(schema, location, position);
        }
    }

    fn visit_fields(&mut self, properties: &'s Json, location: &SchemaLocation<'_>) {
        let position = if self.fields.is_empty() { Position::Field } else { Position::Nested };

        for (name, schema) in properties.as_object().into_iter().flatten() {
            self.fields.push(name);
            self.visit(schema, &location.property(name), position);
            self.fields.pop();
        }
    }

    fn check(&mut self, name: &str, value: &Json, location: &SchemaLocation<'_>, position: Position) {
        let keyword = KEYWORDS.iter().find(|keyword| keyword.name == name);
        let is_secret_mark =
            name == "x-sensitive" || SECRET_KEYWORDS.contains(&name) || WRITE_ONLY_KEYWORDS.contains(&name);

        let (effect, hint, is_misspelling) = match keyword {
            // A value such as `"true"` would leave the secret visible.
            _ if is_secret_mark && !value.is_boolean() => (NO_EFFECT, ValueType::Boolean.check(value), true),
            Some(keyword) => {
                (NO_EFFECT, keyword.value.check(value).or_else(|| self.place_hint(keyword, value, position)), false)
            }
            None if SECRET_KEYWORDS.contains(&name) => return,
            None if WRITE_ONLY_KEYWORDS.contains(&name) => {
                let hint = "to keep it out of the state, move the prop into the top-level `writeOnly` object. To store \
                            it, use `x-sensitive` instead";
                let is_stored = value == true && self.section == Section::Props;
                ("hides the value, but the state still stores it", is_stored.then(|| hint.to_owned()), false)
            }
            None => (NO_EFFECT, spelling_hint(name), true),
        };

        if let Some(hint) = hint
            && self.reported.insert(value)
        {
            let message = format!("{}: `{name}` on `{}` {effect}.", location.file, location.path);
            self.problems.push(Problem { message: Hinted::new(message).or_hint(hint).to_string(), is_misspelling });
        }
    }

    /// Returns a hint that says where to move `keyword`, if the table does not allow it here.
    fn place_hint(&self, keyword: &Keyword, value: &Json, position: Position) -> Option<String> {
        // The script library adds an equality function to every input that rewrites strings, as `trim()` does.
        let is_implied = keyword.name == EQUALITY && as_list(value).iter().all(Json::is_object);
        let is_disabled = value == false && keyword.value != ValueType::Any;
        if is_implied || is_disabled {
            return None;
        }

        if keyword.name == REPLACES && self.section == Section::Outputs && self.has_updatable_prop() {
            return Some("set it on the prop with the same name".to_owned());
        }

        let needs_attribute = position == Position::Nested && !keyword.is_allowed(self.section, Position::Dynamic);
        if keyword.is_allowed(self.section, position) && (!needs_attribute || self.is_attribute()) {
            return None;
        }

        let mut hint = format!("it applies only to {}", describe_places(keyword.acts));
        if keyword.name == RENAMED_FROM && position == Position::Root {
            hint.push_str(". For a renamed type, use the option `renamedFrom`");
        }
        Some(hint)
    }

    /// Returns `true` if the current top-level output has a prop of the same name, in which no part has `x-replaces`.
    ///
    /// The author then probably meant to mark the prop. If the prop has the keyword too, the output may only reuse the
    /// prop's schema, which needs no warning.
    fn has_updatable_prop(&self) -> bool {
        let Some(name) = self.fields.first() else { return false };

        let props = SchemaCursor::from_documents(self.props);
        let prop = props.child(&ChildKey::Field((*name).into()));
        props.has_property(name) && !prop.descendants().has_keyword(REPLACES)
    }

    /// Returns `true` if the current field is a Terraform attribute, and not part of a dynamic value.
    fn is_attribute(&self) -> bool {
        let read_shape = || read_value(self.root, &SchemaLocation::new("", "")).ok().map(|(shape, ..)| shape);
        let Some(root) = self.shape.get_or_init(read_shape) else { return true };

        let shape = self.fields.iter().try_fold(root, |parent, name| {
            let property = parent.properties()?.iter().find(|property| &*property.script == *name)?;
            Some(&property.shape)
        });
        shape.is_some()
    }
}

/// Returns a hint if `keyword` is a synonym of one in the table, or differs from one by a letter.
fn spelling_hint(keyword: &str) -> Option<String> {
    if COMMON_KEYWORDS.contains(&keyword) {
        return None;
    }

    let word = normalize(keyword);
    let (suggestion, _) = SYNONYMS.iter().find(|(name, synonyms)| {
        // Two swapped letters count as one difference.
        synonyms.contains(&word.as_str()) || strsim::osa_distance(&word, &normalize(name)) <= 1
    })?;
    Some(format!("did you mean `{suggestion}`?"))
}

/// Returns a keyword in lowercase, without separators and the `x-` prefix.
fn normalize(keyword: &str) -> String {
    let word = keyword.to_lowercase().replace(['-', '_'], "");
    word.strip_prefix('x').unwrap_or(&word).to_owned()
}
