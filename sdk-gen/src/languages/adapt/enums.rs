//! Names the members of enums. Generators derive a name from the value, and do not check that it is unique.

use std::collections::BTreeSet;

use serde_json::Value;

use super::collisions::Declarations;
use super::inventory::NamedType;
use crate::languages::{SdkLanguage, capitalize, member_names, python};

pub(super) const MEMBERS_KEY: &str = "enum";

/// The methods of an enum in .NET. The generator renames `Equals` itself.
const DOTNET_METHODS: [&str; 2] = ["GetHashCode", "ToString"];

/// Returns `true` if the generator writes every value of the enum correctly.
///
/// The generator uses Go's string escapes in every language, and writes only six decimal places in Java.
pub(super) fn is_expressible(ty: &Value, language: SdkLanguage) -> bool {
    if language != SdkLanguage::Java {
        return true;
    }

    let Some(members) = ty[MEMBERS_KEY].as_array() else { return true };
    members.iter().all(|member| is_expressible_in_java(&member["value"]))
}

fn is_expressible_in_java(value: &Value) -> bool {
    if let Some(text) = value.as_str() {
        return !text.contains(|c: char| c.is_control() && !matches!(c, '\n' | '\r' | '\t'));
    }

    value.as_f64().is_none_or(|number| format!("{number:.6}").parse() == Ok(number))
}

/// Declares an integer enum as `number` for Java, whose library reads and writes enums only as strings and doubles.
pub(super) fn make_serializable(entry: &mut Value, ty: &NamedType, language: SdkLanguage) {
    if language == SdkLanguage::Java && ty.is_enum && entry["type"] == "integer" {
        entry["type"] = "number".into();
    }
}

/// Gives an explicit name to each member whose identifier is taken or invalid.
pub(super) fn name_members(entry: &mut Value, ty: &NamedType, language: SdkLanguage, declarations: &mut Declarations) {
    let Some(members) = entry.get_mut(MEMBERS_KEY).and_then(Value::as_array_mut) else { return };

    // In .NET, a member cannot share its name with a method or with the enclosing type.
    let mut taken = BTreeSet::new();
    if language == SdkLanguage::Dotnet {
        taken.extend(DOTNET_METHODS.map(str::to_owned));
        taken.insert(ty.name.clone());
    }

    // Claims a name, or returns `false` if it is unusable. Go constants must be unique in the whole package, whereas
    // other languages scope members to their enum.
    let mut try_declare = |name: &str| match language {
        SdkLanguage::Go => declarations.declare_go_constant(ty, &identifier(name, language)),
        SdkLanguage::Java if !is_valid_in_java(name) => false,
        _ => taken.insert(identifier(name, language)),
    };

    // Declare all derived names first, so that a fallback name never takes the name of a later member.
    let colliding: Vec<usize> =
        (0..members.len()).filter(|index| !try_declare(&member_name(&members[*index]))).collect();
    for index in colliding {
        let mut name = format!("Value{}", index + 1);
        while !try_declare(&name) {
            name.insert_str(0, "Other");
        }
        members[index]["name"] = name.into();
    }
}

/// Returns `true` if the Java generator derives a valid identifier from `name`.
///
/// The generator drops hyphens after it has checked the first character, so `-1` becomes `1`.
fn is_valid_in_java(name: &str) -> bool {
    let rest = name.trim_start_matches('-');
    rest == name || rest.starts_with(char::is_alphabetic)
}

fn member_name(member: &Value) -> String {
    member_names::to_text(member.get("name").unwrap_or(&member["value"]))
}

/// The identifier that a generator derives from the name of a member, without the type's name.
fn identifier(name: &str, language: SdkLanguage) -> String {
    const DIGITS: [&str; 10] = ["Zero", "One", "Two", "Three", "Four", "Five", "Six", "Seven", "Eight", "Nine"];

    // Generators spell out a name that consists of a single digit.
    let digit = match name.parse::<usize>() {
        Ok(digit) if name.len() == 1 => DIGITS.get(digit),
        _ => None,
    };
    let name = digit.copied().unwrap_or(name);

    let cased = match language {
        SdkLanguage::Go => name.trim_start_matches('$').split('-').map(capitalize).collect::<Vec<_>>().join("_"),
        SdkLanguage::Java => capitalize(&name.replace('-', "")),
        SdkLanguage::Python => python::to_snake_case(name).to_uppercase(),
        _ => capitalize(name),
    };

    let mut identifier = String::new();
    if cased.starts_with(|first: char| first.is_ascii_digit()) {
        identifier.push('_');
    }

    // Replace each run of invalid characters with one underscore.
    let allows_dollar = matches!(language, SdkLanguage::Java | SdkLanguage::Nodejs);
    for character in cased.chars() {
        if character.is_alphanumeric() || (character == '$' && allows_dollar) {
            identifier.push(character);
        } else if !identifier.ends_with('_') {
            identifier.push('_');
        }
    }

    // Go appends the member to the type's name, separated by an underscore if the member contains one.
    if language == SdkLanguage::Go && identifier.contains('_') && !identifier.starts_with('_') {
        identifier.insert(0, '_');
    }
    identifier
}
