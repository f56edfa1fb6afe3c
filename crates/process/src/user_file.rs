//! Reads the text files that users write, in the encodings that editors and shells save them in.
//!
//! Windows PowerShell writes UTF-16 with `>`, and UTF-8 with a byte order mark with `-Encoding utf8`.

use std::io;
use std::ops::Range;
use std::path::Path;

use jsonc_parser::tokens::Token;
use jsonc_parser::{Scanner, ScannerOptions};

/// Reads a text file. See [`decode`] for the encodings.
pub fn read_text(path: impl AsRef<Path>) -> io::Result<String> {
    decode(&std::fs::read(path)?)
}

/// Reads a JSON configuration file and returns its [`standard_json`] text.
pub fn read_json(path: impl AsRef<Path>) -> io::Result<String> {
    read_text(path).map(|text| standard_json(&text))
}

/// Decodes UTF-8, or UTF-16 with a byte order mark, and removes the mark. Invalid text is an
/// [`io::ErrorKind::InvalidData`] error.
pub fn decode(bytes: &[u8]) -> io::Result<String> {
    let (text, encoding, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    if is_malformed {
        let line = text.split('\n').take_while(|line| !line.contains(char::REPLACEMENT_CHARACTER)).count() + 1;
        let message = format!("line {line} is not valid {}; save the file as UTF-8", encoding.name());
        return Err(io::Error::new(io::ErrorKind::InvalidData, message));
    }

    Ok(text.into_owned())
}

/// Replaces comments and trailing commas with spaces, so that a strict parser accepts the text and reports errors at
/// their original lines and columns. Other syntax errors are left for that parser to report.
pub fn standard_json(text: &str) -> String {
    let mut scanner = Scanner::new(text, &ScannerOptions::default());
    let mut blanks: Vec<Range<usize>> = Vec::new();
    let mut follows_value = false;
    let mut comma = None;

    // Collect the ranges to blank out: comments, and any comma between a value and a closing bracket.
    while let Ok(Some(token)) = scanner.scan() {
        let range = scanner.token_start()..scanner.token_end();
        match token {
            Token::CommentLine(_) | Token::CommentBlock(_) => {
                blanks.push(range);
                continue;
            }
            Token::CloseBrace | Token::CloseBracket => {
                if let Some(trailing_comma) = comma.take() {
                    blanks.push(trailing_comma);
                }
            }
            Token::Comma if follows_value => comma = Some(range),
            _ => comma = None,
        }
        follows_value = !matches!(token, Token::OpenBrace | Token::OpenBracket | Token::Comma | Token::Colon);
    }

    // A trailing comma is recorded after any comments that follow it.
    blanks.sort_by_key(|range| range.start);

    // Each byte is replaced by exactly one byte, so the length of `json` is also the current offset in `text`.
    let mut json = String::with_capacity(text.len());
    for range in blanks {
        json.push_str(&text[json.len()..range.start]);
        json.extend(text[range].bytes().map(|byte| if byte == b'\n' { '\n' } else { ' ' }));
    }
    json.push_str(&text[json.len()..]);
    json
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decodes_supported_encodings() {
        let text = "{\"name\": \"Zoë 🦕\"}\r\n";
        let marked = format!("\u{feff}{text}");
        let little = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();

        for bytes in [text.into(), marked.into_bytes(), little, big] {
            assert_eq!(decode(&bytes).unwrap(), text);
        }
        assert_eq!(decode(&[]).unwrap(), "");
    }

    #[test]
    fn rejects_unsupported_encodings() {
        for (bytes, reason) in [
            (&b"a\nZo\xeb"[..], "line 2 is not valid UTF-8"),
            (b"\xff\xfea\0b", "not valid UTF-16"),
            (b"\xff\xfe\x00\xd8a\0", "not valid UTF-16"),
        ] {
            let error = decode(bytes).unwrap_err().to_string();
            assert!(error.contains(reason) && error.ends_with("save the file as UTF-8"), "{error}");
        }
    }

    #[test]
    fn blanks_comments_and_trailing_commas() {
        for (text, expected) in [
            ("// é\n{\"a\": [1,], /* b\nc */}", "     \n{\"a\": [1 ]      \n    }"),
            ("[[1,],]", "[[1 ] ]"),
            ("[1] // end", "[1]       "),
        ] {
            assert_eq!(standard_json(text), expected);
        }
    }

    #[test]
    fn preserves_strings_and_syntax_errors() {
        for text in [r#"{"url": "https://a/*b*/", "c": ",]"}"#, "[,]", "[1,,]", "{\"a\":,}", "[1] /* open", "{'a': 1}"]
        {
            assert_eq!(standard_json(text), text);
        }
    }
}
