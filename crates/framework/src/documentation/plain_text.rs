//! Converts Markdown to plain text for the front matter, which the registry shows in search results and previews.

/// Strips headings, emphasis, code markers and links. External link targets are preserved.
pub(super) fn to_plain_text(markdown: &str) -> String {
    let mut lines = Vec::new();
    let mut in_code = false;

    for line in markdown.trim().lines() {
        if line.trim_start().starts_with("```") {
            in_code = !in_code;
        } else if in_code {
            lines.push(line.to_owned());
        } else if !line.trim().is_empty() {
            let text = line.trim_start_matches('#').trim_start_matches("> ");
            lines.push(strip_inline_markup(text.trim()));
        }
    }

    lines.join("\n")
}

fn strip_inline_markup(line: &str) -> String {
    let mut text = String::with_capacity(line.len());
    let mut rest = line;

    while let Some(next) = rest.chars().next() {
        let markup = parse_code_span(rest)
            .or_else(|| parse_link(rest))
            .or_else(|| parse_escape(rest))
            .or_else(|| parse_emphasis(rest, text.chars().last()));

        if let Some((plain, after)) = markup {
            text.push_str(&plain);
            rest = after;
        } else {
            text.push(next);
            rest = rest.get(next.len_utf8()..).unwrap_or_default();
        }
    }

    text
}

fn parse_code_span(rest: &str) -> Option<(String, &str)> {
    let (inside, after) = rest.strip_prefix('`')?.split_once('`')?;
    Some((inside.to_owned(), after))
}

/// Converts `[text](target)` to `text target`. Relative targets and images are dropped.
fn parse_link(rest: &str) -> Option<(String, &str)> {
    let image = rest.strip_prefix('!');
    let (text, after) = image.unwrap_or(rest).strip_prefix('[')?.split_once("](")?;
    let (target, after) = after.split_once(')')?;

    let plain = match image {
        Some(_) => String::new(),
        None if target.contains("://") => format!("{} {target}", strip_inline_markup(text)),
        None => strip_inline_markup(text),
    };
    Some((plain, after))
}

/// Parses a backslash-escaped punctuation character, such as `\*`.
fn parse_escape(rest: &str) -> Option<(String, &str)> {
    let after = rest.strip_prefix('\\')?;
    let next = after.chars().next().filter(char::is_ascii_punctuation)?;
    Some((next.to_string(), after.get(1..)?))
}

/// Parses emphasis between matching runs of asterisks or underscores. Underscores inside words are literal.
fn parse_emphasis(rest: &str, before: Option<char>) -> Option<(String, &str)> {
    let mark = rest.chars().next().filter(|mark| matches!(mark, '*' | '_'))?;
    let after_opening = rest.trim_start_matches(mark);
    let delimiter = rest.get(..rest.len() - after_opening.len())?;

    let (inside, after) = after_opening.split_once(delimiter)?;
    if inside.is_empty() || inside.trim() != inside {
        return None;
    }

    let is_within_word = before.is_some_and(char::is_alphanumeric) || after.starts_with(char::is_alphanumeric);
    if mark == '_' && is_within_word {
        return None;
    }

    Some((strip_inline_markup(inside), after))
}
