//! Derives the name of an enum's member from its value alone, so that the name survives changes to the other members.

use std::collections::BTreeSet;

use serde_json::Value;

use super::capitalize;

/// Values that are named as a whole.
const OPERATORS: [(&str, &str); 6] = [
    ("", "Empty"),
    ("!=", "NotEqual"),
    ("<=", "LessThanOrEqual"),
    ("=", "EqualSign"),
    ("==", "Equal"),
    (">=", "GreaterThanOrEqual"),
];

/// Characters that only separate words, unless they start or end the value.
const SEPARATORS: &str = "-./:_";

/// The punctuation of prose, which is only spelled out if the value has no words.
const PUNCTUATION: &str = " \"'(),";

/// The words that Go appends to an enum's name for its helper types. Go names a member in the same way.
const GO_HELPER_WORDS: [&str; 5] = ["Array", "Input", "Map", "Output", "Ptr"];

/// The methods of an enum in .NET.
const DOTNET_METHODS: [&str; 3] = ["Equals", "GetHashCode", "ToString"];

/// Names the members of the enum `enum_name`. Returns `None` if two of the names would collide in some language.
pub(crate) fn of_values<'v>(enum_name: &str, values: impl Iterator<Item = &'v Value>) -> Option<Vec<String>> {
    let names: Vec<String> = values.map(of_value).collect();

    // Python converts members to uppercase, and .NET rejects a member that has the name of its type.
    let mut taken = BTreeSet::from([enum_name.to_lowercase()]);
    let are_unique = names.iter().all(|name| taken.insert(name.to_lowercase()));

    are_unique.then_some(names)
}

/// Returns a name that is valid in every language, such as `InProgress` for `in_progress` or `GreaterThan` for `>`.
fn of_value(value: &Value) -> String {
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    if let Some((_, name)) = OPERATORS.iter().find(|(operator, _)| *operator == text) {
        return (*name).to_owned();
    }

    let name = spell(&text);
    if name.starts_with(|first: char| first.is_ascii_digit()) {
        return format!("Value{name}");
    }
    if is_reserved(&name) {
        return format!("{name}Value");
    }
    name
}

/// Joins the words and symbols of `text` in Pascal case.
fn spell(text: &str) -> String {
    let is_word_character = |character: char| character.is_ascii_alphanumeric();
    let has_words = text.contains(is_word_character);

    let mut name = String::new();
    let mut previous_word = "";
    let mut rest = text;

    while !rest.is_empty() {
        let (symbols, after_symbols) = rest.split_at(rest.find(is_word_character).unwrap_or(rest.len()));
        let word_length = after_symbols.find(|next| !is_word_character(next)).unwrap_or(after_symbols.len());
        let (word, after_word) = after_symbols.split_at(word_length);

        // The hyphen in `GMT-9` is a sign.
        let is_number = word.starts_with(|first: char| first.is_ascii_digit());
        let is_offset = is_number && symbols == "-" && matches!(previous_word, "GMT" | "UTC");
        let separates_words = !previous_word.is_empty() && !word.is_empty() && !is_offset;

        for symbol in symbols.chars() {
            let is_separator = separates_words && SEPARATORS.contains(symbol);
            let is_punctuation = has_words && PUNCTUATION.contains(symbol);
            if !is_separator && !is_punctuation {
                name.push_str(&symbol_name(symbol));
            }
        }

        // Keep `1.2` apart from `12`.
        if is_number && name.ends_with(|last: char| last.is_ascii_digit()) {
            name.push('_');
        }
        name.push_str(&title_case(word));

        previous_word = word;
        rest = after_word;
    }

    name
}

/// Converts `READ` to `Read`, and `readOnly` to `ReadOnly`.
fn title_case(word: &str) -> String {
    if word.contains(|character: char| character.is_ascii_lowercase()) {
        return capitalize(word);
    }

    capitalize(&word.to_ascii_lowercase())
}

fn symbol_name(symbol: char) -> String {
    let name = match symbol {
        ' ' => "Space",
        '\t' => "Tab",
        '\n' => "Newline",
        '!' => "Not",
        '"' => "Quote",
        '#' => "Hash",
        '$' => "Dollar",
        '%' => "Percent",
        '&' => "And",
        '\'' => "Apostrophe",
        '(' => "OpenParenthesis",
        ')' => "CloseParenthesis",
        '*' => "Asterisk",
        '+' => "Plus",
        ',' => "Comma",
        '-' => "Minus",
        '.' => "Dot",
        '/' => "Slash",
        ':' => "Colon",
        ';' => "Semicolon",
        '<' => "LessThan",
        '=' => "Equal",
        '>' => "GreaterThan",
        '?' => "QuestionMark",
        '@' => "At",
        '[' => "OpenBracket",
        '\\' => "Backslash",
        ']' => "CloseBracket",
        '^' => "Caret",
        '_' => "Underscore",
        '`' => "Backtick",
        '{' => "OpenBrace",
        '|' => "Pipe",
        '}' => "CloseBrace",
        '~' => "Tilde",
        other => return format!("U{:04x}", u32::from(other)),
    };
    name.to_owned()
}

/// Returns `true` if generated code can use the name, as Go does with `Input` and `ArrayOutput`.
fn is_reserved(name: &str) -> bool {
    let mut rest = name;
    while let Some(shorter) = GO_HELPER_WORDS.iter().find_map(|word| rest.strip_prefix(word)) {
        rest = shorter;
    }

    rest.is_empty() || DOTNET_METHODS.contains(&name)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn names_members_after_their_values() {
        for (value, expected) in [
            (json!("in_progress"), "InProgress"),
            (json!("IN_PROGRESS"), "InProgress"),
            (json!("readOnly"), "ReadOnly"),
            (json!("us-east-1"), "UsEast1"),
            (json!("Small (1 GB)"), "Small1Gb"),
            (json!("-created"), "MinusCreated"),
            (json!("c++"), "CPlusPlus"),
            (json!(">"), "GreaterThan"),
            (json!(">="), "GreaterThanOrEqual"),
            (json!(" "), "Space"),
            (json!(""), "Empty"),
            (json!("é"), "U00e9"),
            (json!("Etc/GMT+9"), "EtcGmtPlus9"),
            (json!("Etc/GMT-0"), "EtcGmtMinus0"),
            (json!("Etc/GMT0"), "EtcGmt0"),
            (json!("input"), "InputValue"),
            (json!("array_output"), "ArrayOutputValue"),
            (json!("mapping"), "Mapping"),
            (json!("toString"), "ToStringValue"),
            (json!(12), "Value12"),
            (json!(1.2), "Value1_2"),
            (json!(-1), "Minus1"),
        ] {
            assert_eq!(of_value(&value), expected, "{value}");
        }
    }
}
