//! Converts between the names in scripts and Pulumi and the names in Terraform.

/// Converts to snake case: `maxSize` → `max_size`, `HTTPServer` → `http_server`, `x-port` → `x_port`. Returns `None` if
/// the result is not a valid Terraform name.
pub(crate) fn snake_case(name: &str) -> Option<String> {
    let characters: Vec<char> = name.chars().collect();
    let mut out = String::with_capacity(name.len() + 4);

    for (index, character) in characters.iter().enumerate() {
        match character {
            'A'..='Z' => {
                // An uppercase letter starts a word after another word (`maxSize`) or an acronym (`HTTPServer`).
                let previous = characters[..index].last();
                let next = characters.get(index + 1);
                let follows_word =
                    previous.is_some_and(|previous| previous.is_ascii_lowercase() || previous.is_ascii_digit());
                let follows_acronym =
                    previous.is_some_and(char::is_ascii_uppercase) && next.is_some_and(char::is_ascii_lowercase);

                if (follows_word || follows_acronym) && !out.ends_with('_') {
                    out.push('_');
                }
                out.push(character.to_ascii_lowercase());
            }
            'a'..='z' | '0'..='9' | '_' => out.push(*character),
            '-' | '.' | ' ' | '/' => out.push('_'),
            _ => return None,
        }
    }

    let has_valid_start = out.starts_with(|first: char| first.is_ascii_lowercase() || first == '_');
    let has_letter = out.contains(|character: char| character.is_ascii_lowercase());
    (has_valid_start && has_letter).then_some(out)
}

/// Returns the camel-case form of a name in snake case: `max_size` → `maxSize`.
pub(crate) fn camel_case(name: &str) -> String {
    let mut words = name.split('_').filter(|word| !word.is_empty());
    let first = words.next().unwrap_or_default().to_owned();
    words.fold(first, |name, word| name + &capitalize(word))
}

/// Converts to PascalCase: `storage_bucket`, `storage-bucket` and `storageBucket` all become `StorageBucket`.
pub(crate) fn pascal_case(name: &str) -> String {
    name.split(|character: char| !character.is_ascii_alphanumeric()).map(capitalize).collect()
}

fn capitalize(word: &str) -> String {
    let mut characters = word.chars();
    match characters.next() {
        Some(first) => first.to_ascii_uppercase().to_string() + characters.as_str(),
        None => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn converts_to_snake_case() {
        let cases = [
            ("maxSize", Some("max_size")),
            ("max_size", Some("max_size")),
            ("size", Some("size")),
            ("HTTPServer", Some("http_server")),
            ("serverURL", Some("server_url")),
            ("sha256Sum", Some("sha256_sum")),
            ("x-forwarded.for", Some("x_forwarded_for")),
            ("A", Some("a")),
            ("_private", Some("_private")),
            ("9lives", None),
            ("größe", None),
            ("_1", None),
            ("", None),
        ];
        for (name, expected) in cases {
            assert_eq!(snake_case(name).as_deref(), expected, "{name}");
        }
    }

    #[test]
    fn converts_to_pascal_and_camel_case() {
        for name in ["storage_bucket", "storage-bucket", "storageBucket", "StorageBucket"] {
            assert_eq!(pascal_case(name), "StorageBucket", "{name}");
        }
        assert_eq!(camel_case("max_size_2"), "maxSize2");
    }
}
