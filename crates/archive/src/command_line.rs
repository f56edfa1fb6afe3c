//! Splits the signing command into arguments.
//!
//! A POSIX shell splitter would remove the backslashes of Windows paths, and reject names such as `O'Brien`.

/// Splits `command` at whitespace outside single or double quotes.
///
/// With `backslash_escapes`, a backslash escapes a following quote or whitespace. Any other backslash is literal.
pub(super) fn split(command: &str, backslash_escapes: bool) -> Result<Vec<String>, String> {
    let mut words = Vec::new();
    // `None` between words, which is distinct from the empty word that `""` produces.
    let mut word: Option<String> = None;
    let mut characters = command.chars();

    while let Some(character) = characters.next() {
        let rest = characters.as_str();
        match character {
            '\\' if backslash_escapes && rest.starts_with(|next: char| is_quote(next) || next.is_whitespace()) => {
                word.get_or_insert_default().extend(characters.next());
            }
            quote if is_quote(quote) => {
                // A quote between letters, as in `O'Brien`, is an apostrophe.
                let follows_letter = word.as_ref().is_some_and(|word| word.ends_with(char::is_alphanumeric));
                let is_apostrophe = |after: &str| follows_letter && after.starts_with(char::is_alphanumeric);

                match parse_quoted(rest, quote, backslash_escapes) {
                    Some((text, after)) if !is_apostrophe(after) => {
                        word.get_or_insert_default().push_str(&text);
                        characters = after.chars();
                    }
                    None if !follows_letter => return Err(format!("the quote {quote} is not closed")),
                    _ => word.get_or_insert_default().push(quote),
                }
            }
            _ if character.is_whitespace() => words.extend(word.take()),
            _ => word.get_or_insert_default().push(character),
        }
    }

    words.extend(word);
    Ok(words)
}

fn is_quote(character: char) -> bool {
    matches!(character, '"' | '\'')
}

/// Splits `text` at the closing `quote` into the unescaped content and the remainder. Returns `None` if it is unclosed.
fn parse_quoted(text: &str, quote: char, backslash_escapes: bool) -> Option<(String, &str)> {
    let mut content = String::new();
    let mut characters = text.chars();

    loop {
        match characters.next()? {
            '\\' if backslash_escapes && quote == '"' && characters.as_str().starts_with('"') => {
                content.extend(characters.next());
            }
            character if character == quote => return Some((content, characters.as_str())),
            character => content.push(character),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splits_quoted_arguments() {
        for (command, words) in [
            (r#"gpg -u "Release Team"  -b"#, &["gpg", "-u", "Release Team", "-b"][..]),
            (r#"./'my tools'/sign --user="a 'b'" -u'c d' """#, &["./my tools/sign", "--user=a 'b'", "-uc d", ""]),
            (r#""C:\Program Files\gpg.exe" \\host\keys"#, &[r"C:\Program Files\gpg.exe", r"\\host\keys"]),
            ("gpg -u O'Brien", &["gpg", "-u", "O'Brien"]),
            ("gpg -u O'Brien -u D'Arcy #1 $KEY", &["gpg", "-u", "O'Brien", "-u", "D'Arcy", "#1", "$KEY"]),
        ] {
            for backslash_escapes in [true, false] {
                assert_eq!(split(command, backslash_escapes).unwrap(), words);
            }
        }
    }

    #[test]
    fn backslash_is_literal_on_windows() {
        assert_eq!(split(r#"C:\keys\ "D:\my keys\""#, false).unwrap(), [r"C:\keys\", r"D:\my keys\"]);
        assert_eq!(split(r#"my\ keys "a \"b\"" 'it'\''s'"#, true).unwrap(), ["my keys", "a \"b\"", "it's"]);
    }

    #[test]
    fn rejects_unclosed_quote() {
        assert_eq!(split("gpg -u \"Release Team", true).unwrap_err(), "the quote \" is not closed");
    }
}
