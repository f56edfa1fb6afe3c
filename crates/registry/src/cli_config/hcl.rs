//! A parser for HCL 1, the syntax of Terraform's CLI configuration.
//!
//! HCL 2 libraries reject the quoted keys of `dev_overrides { "hashicorp/random" = "/path" }`.
//!
//! ```text
//! body  = { key { key } [ "=" ] value [ "," ] }
//! key   = identifier | string
//! value = string | heredoc | number | true | false | "[" { value [ "," ] } "]" | "{" body "}"
//! ```

use super::ast::{Body, Item, Value};

/// The nesting limit, which prevents a stack overflow.
const MAX_DEPTH: usize = 64;

/// Parses a file. Syntax errors include the line number.
pub(super) fn parse(text: &str) -> Result<Body, String> {
    let mut parser = Parser { rest: text, line: 1, depth: 0 };
    parser.body(None)
}

struct Parser<'t> {
    rest: &'t str,
    line: usize,
    depth: usize,
}

impl<'t> Parser<'t> {
    fn error<T>(&self, message: &str) -> Result<T, String> {
        Err(format!("line {}: {message}", self.line))
    }

    fn advance(&mut self, bytes: usize) -> &'t str {
        let (taken, rest) = self.rest.split_at(bytes);
        self.line += taken.matches('\n').count();
        self.rest = rest;
        taken
    }

    fn eat(&mut self, token: &str) -> bool {
        if !self.rest.starts_with(token) {
            return false;
        }

        self.advance(token.len());
        true
    }

    /// Skips whitespace and comments.
    fn skip_trivia(&mut self) -> Result<(), String> {
        loop {
            let trimmed = self.rest.trim_start_matches(|c: char| c.is_whitespace() || c == '\u{feff}');
            self.advance(self.rest.len() - trimmed.len());

            if self.rest.starts_with('#') || self.rest.starts_with("//") {
                self.advance(self.rest.find('\n').unwrap_or(self.rest.len()));
            } else if let Some(comment) = self.rest.strip_prefix("/*") {
                let Some(end) = comment.find("*/") else { return self.error("unterminated comment") };
                self.advance("/*".len() + end + "*/".len());
            } else {
                return Ok(());
            }
        }
    }

    fn with_depth_limit<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T, String>) -> Result<T, String> {
        if self.depth == MAX_DEPTH {
            return self.error("the configuration is nested too deeply");
        }

        self.depth += 1;
        let value = read(self);
        self.depth -= 1;
        value
    }

    /// Parses items up to the closing delimiter or the end of the file.
    fn body(&mut self, end: Option<&str>) -> Result<Body, String> {
        let mut items = Vec::new();
        loop {
            self.skip_trivia()?;
            match end {
                Some(end) if self.eat(end) => return Ok(Body { items }),
                None if self.rest.is_empty() => return Ok(Body { items }),
                Some(_) if self.rest.is_empty() => return self.error("unclosed block"),
                _ => items.push(self.item()?),
            }

            self.skip_trivia()?;
            self.eat(",");
        }
    }

    fn item(&mut self) -> Result<Item, String> {
        let line = self.line;
        let mut keys = Vec::new();

        // Read the name and any labels, up to the `=` of an attribute or the `{` of a block.
        loop {
            self.skip_trivia()?;
            if self.eat("=") {
                self.skip_trivia()?;
                break;
            }
            if self.rest.starts_with('{') && !keys.is_empty() {
                break;
            }
            keys.push(self.key()?);
        }

        if keys.is_empty() {
            return self.error("expected a name before \"=\"");
        }
        Ok(Item { keys, line, value: self.value()? })
    }

    fn key(&mut self) -> Result<String, String> {
        if self.rest.starts_with('"') {
            return self.string();
        }

        let word = self.word();
        if word.is_empty() { self.unexpected("a name") } else { Ok(word.to_owned()) }
    }

    fn word(&mut self) -> &'t str {
        let is_word_char = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-' | '.' | '+');
        let length = self.rest.find(|c| !is_word_char(c)).unwrap_or(self.rest.len());
        self.advance(length)
    }

    fn unexpected<T>(&self, expected: &str) -> Result<T, String> {
        match self.rest.chars().next() {
            Some(character) => self.error(&format!("expected {expected}, found {character:?}")),
            None => self.error(&format!("expected {expected}, found the end of the file")),
        }
    }

    fn value(&mut self) -> Result<Value, String> {
        if self.eat("{") {
            return self.with_depth_limit(|parser| parser.body(Some("}"))).map(Value::Body);
        }
        if self.eat("[") {
            return self.with_depth_limit(Self::list).map(Value::List);
        }
        if self.rest.starts_with('"') {
            return self.string().map(Value::String);
        }
        if self.rest.starts_with("<<") {
            return self.heredoc().map(Value::String);
        }

        match self.word() {
            "" => self.unexpected("a value"),
            "true" => Ok(Value::Bool(true)),
            "false" => Ok(Value::Bool(false)),
            number if number.starts_with(|c: char| c.is_ascii_digit() || c == '-') => {
                Ok(Value::Number(number.to_owned()))
            }
            word => self.error(&format!("invalid value {word:?}; strings must be quoted")),
        }
    }

    fn list(&mut self) -> Result<Vec<Value>, String> {
        let mut values = Vec::new();
        loop {
            self.skip_trivia()?;
            if self.eat("]") {
                return Ok(values);
            }

            values.push(self.value()?);
            self.skip_trivia()?;
            if !self.eat(",") && !self.rest.starts_with(']') {
                return self.unexpected("\",\" or \"]\"");
            }
        }
    }

    fn string(&mut self) -> Result<String, String> {
        // Skip the opening quote.
        self.advance(1);

        let mut text = String::new();
        loop {
            let literal_length = self.rest.find(['"', '\\', '\n', '$']).unwrap_or(self.rest.len());
            text.push_str(self.advance(literal_length));

            // Copy `${...}` verbatim, since quotes inside an interpolation do not end the string.
            if self.rest.starts_with('$') {
                let length = interpolation_length(self.rest).unwrap_or("$".len());
                text.push_str(self.advance(length));
                continue;
            }

            if self.eat("\"") {
                return Ok(text);
            }
            if !self.eat("\\") {
                return self.error("unterminated string");
            }
            text.push(self.escape_sequence()?);
        }
    }

    fn escape_sequence(&mut self) -> Result<char, String> {
        let Some(escape) = self.rest.chars().next() else { return self.error("unterminated string") };
        self.advance(escape.len_utf8());

        let digits = match escape {
            'n' => return Ok('\n'),
            't' => return Ok('\t'),
            'r' => return Ok('\r'),
            '"' | '\\' => return Ok(escape),
            'x' => 2,
            'u' => 4,
            'U' => 8,
            _ => return self.error(&format!("invalid escape sequence \\{escape}")),
        };

        let code = self.rest.get(..digits).and_then(|hex| u32::from_str_radix(hex, 16).ok());
        let Some(character) = code.and_then(char::from_u32) else {
            return self.error(&format!("\\{escape} requires {digits} hexadecimal digits"));
        };
        self.advance(digits);
        Ok(character)
    }

    /// Parses a heredoc. `<<-` removes the common indentation.
    fn heredoc(&mut self) -> Result<String, String> {
        self.advance("<<".len());
        let is_indented = self.eat("-");
        let Some(end_of_line) = self.rest.find('\n') else { return self.error("unterminated heredoc") };
        let delimiter = self.advance(end_of_line + 1).trim();

        let mut lines = Vec::new();
        loop {
            if self.rest.is_empty() {
                return self.error(&format!("unterminated heredoc: expected {delimiter:?}"));
            }

            let line_length = self.rest.find('\n').map_or(self.rest.len(), |index| index + 1);
            let line = self.advance(line_length);
            if line.trim() == delimiter {
                break;
            }
            lines.push(line);
        }

        let indentation = |line: &&str| line.len() - line.trim_start_matches([' ', '\t']).len();
        let common_indent = if is_indented { lines.iter().map(indentation).min().unwrap_or(0) } else { 0 };
        Ok(lines.into_iter().map(|line| line.get(common_indent..).unwrap_or_default()).collect())
    }
}

/// Returns the length of the `${…}` sequence that `text` starts with. HCL 1 keeps it verbatim, including any quotes.
fn interpolation_length(text: &str) -> Option<usize> {
    let inner = text.strip_prefix("${")?;

    let mut depth = 0_usize;
    for (index, character) in inner.char_indices() {
        match character {
            '}' if depth == 0 => return Some("${".len() + index + 1),
            '}' => depth -= 1,
            '{' => depth += 1,
            _ => {}
        }
    }

    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_full_syntax() {
        let body = parse(
            r#"
            # one
            plugin_cache_dir = "$HOME/cache" // two
            credentials "app.example" { token = "a\"b\u00e9" }
            provider_installation {
              dev_overrides {
                "hashicorp/random" = "/path", /* three
                */ "a/b" = <<-END
                    /other
                      deep
                  END
              }
              network_mirror { url = "https://m/", include = ["a/*", "b/*",], trust_all_hashes = true, retries = 3 }
              direct {}
            }
            "#,
        );
        insta::assert_snapshot!(body.unwrap().to_string(), @r#"
        plugin_cache_dir = "$HOME/cache"
        credentials app.example = { token = "a\"bé" }
        provider_installation = { dev_overrides = { hashicorp/random = "/path"; a/b = "/other\n  deep\n" }; network_mirror = { url = "https://m/"; include = ["a/*", "b/*"]; trust_all_hashes = true; retries = 3 }; direct = {  } }
        "#);
    }

    #[test]
    fn comment_delimiters_do_not_overlap() {
        let body = parse("/*/ a = 1 */ b = 2").unwrap();
        assert_eq!(body.to_string().trim(), "b = 2");
    }

    #[test]
    fn syntax_errors_include_line_number() {
        for (text, message) in [
            ("a = ", "line 1: expected a value, found the end of the file"),
            ("\n= 1", "line 2: expected a name before \"=\""),
            ("a {\n b = 1\n", "line 3: unclosed block"),
            ("a = \"b\n\"", "line 1: unterminated string"),
            ("a = b", "line 1: invalid value \"b\"; strings must be quoted"),
            ("a = [1 2]", "line 1: expected \",\" or \"]\", found '2'"),
            ("a = \"\\q\"", "line 1: invalid escape sequence \\q"),
            ("a = \"\\u12\"", "line 1: \\u requires 4 hexadecimal digits"),
            ("/* a", "line 1: unterminated comment"),
            ("a = <<E\nb\n", "line 3: unterminated heredoc: expected \"E\""),
            ("}", "line 1: expected a name, found '}'"),
        ] {
            assert_eq!(parse(text).unwrap_err(), message, "{text}");
        }
        let deep = "a = ".to_owned() + &"[".repeat(100_000);
        assert_eq!(parse(&deep).unwrap_err(), "line 1: the configuration is nested too deeply");
    }
}
