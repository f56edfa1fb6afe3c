//! Finds the import specifiers in source code without parsing it.
//!
//! The scan also finds an import that is inside a comment or a string.

use memchr::{memchr3, memmem};

/// The words that can precede a specifier. `defer` and `source` end `import.defer` and `import.source`.
const KEYWORDS: [&str; 5] = ["from", "import", "require", ".defer", ".source"];

/// The string literal at the start of an import's specifier.
#[derive(Debug, PartialEq, Eq)]
pub struct Specifier<'t> {
    /// The text between the quotes.
    pub literal: &'t str,
    /// The constant part of the text, without a query or fragment.
    pub text: &'t str,
    /// Whether a template or a concatenation computes the rest of the specifier.
    pub is_prefix: bool,
}

/// Returns the specifiers that start with a string literal.
pub fn specifiers(source: &str) -> impl Iterator<Item = Specifier<'_>> {
    KEYWORDS.into_iter().flat_map(move |keyword| {
        memmem::find_iter(source.as_bytes(), keyword)
            .filter_map(move |start| specifier_after(keyword, &source[start + keyword.len()..]))
    })
}

fn specifier_after<'t>(keyword: &str, source: &'t str) -> Option<Specifier<'t>> {
    let mut source = skip_trivia(source);

    // `from(…)` is an ordinary call, such as `Buffer.from(…)`.
    let is_call = keyword != "from" && source.starts_with('(');
    while is_call && let Some(rest) = source.strip_prefix('(') {
        source = skip_trivia(rest);
    }

    let quote = source.bytes().next().filter(|byte| b"\"'`".contains(byte))?;
    let end = 1 + memchr3(quote, b'\n', b'\r', &source.as_bytes()[1..])?;

    // Only a template spans lines. The quote may close a string that ends in a keyword, as in "copied from ".
    if quote != b'`' && source.as_bytes()[end] != quote {
        return None;
    }

    let literal = &source[1..end];
    let is_concatenated = is_call && !skip_trivia(&source[end + 1..]).starts_with([')', ',']);

    let (constant, is_computed) = match literal.split_once("${") {
        Some((prefix, _)) if quote == b'`' => (prefix, true),
        _ => (literal, is_concatenated),
    };

    // A computed query or fragment leaves the path constant.
    Some(match constant.split_once(['?', '#']) {
        Some((path, _)) => Specifier { literal, text: path, is_prefix: false },
        None => Specifier { literal, text: constant, is_prefix: is_computed },
    })
}

/// Skips leading whitespace and comments.
fn skip_trivia(mut source: &str) -> &str {
    loop {
        source = source.trim_start();

        let comment = match source.get(..2) {
            Some("//") => source.split_once(['\n', '\r']),
            Some("/*") => source[2..].split_once("*/"),
            _ => return source,
        };
        source = comment.map_or("", |(_, rest)| rest);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_each_form_of_import() {
        for (source, text, is_prefix) in [
            ("/* don't */ import x from \"./a.ts\"; // isn't", "./a.ts", false),
            ("export*from'./a.ts'", "./a.ts", false),
            ("import // why\n './a.ts'", "./a.ts", false),
            ("import // why\r './a.ts'", "./a.ts", false),
            ("import(/* why */ './a.json', options)", "./a.json", false),
            ("import.defer('./a.ts')", "./a.ts", false),
            ("require('./a.cjs')", "./a.cjs", false),
            ("import(`./a.ts?v=${version}`)", "./a.ts", false),
            ("import(\n  `./parts/${name}.ts`\n)", "./parts/", true),
            ("import('./parts/' + name + '.ts')", "./parts/", true),
        ] {
            let found: Vec<_> = specifiers(source).map(|found| (found.text, found.is_prefix)).collect();
            assert_eq!(found, [(text, is_prefix)], "{source}");
        }
    }

    #[test]
    fn keeps_the_literal_of_a_subpath_import() {
        assert_eq!(specifiers("import '#lib/a.ts'").next().unwrap().literal, "#lib/a.ts");
    }

    #[test]
    fn ignores_other_strings() {
        for source in [
            "get(`/${id}`)",
            "const path = './a.ts'",
            "Buffer.from(`../${id}`)",
            "import(name)",
            "from '",
            "log('copied from ' + name);\n",
        ] {
            assert_eq!(specifiers(source).next(), None, "{source}");
        }
    }
}
