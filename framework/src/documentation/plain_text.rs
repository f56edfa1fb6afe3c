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
        let marked = parse_code_span(rest).or_else(|| parse_link(rest)).or_else(|| parse_escape(rest));
        if let Some((plain, after)) = marked.or_else(|| parse_emphasis(rest, text.chars().last())) {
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

/// A backslash before punctuation.
fn parse_escape(rest: &str) -> Option<(String, &str)> {
    let after = rest.strip_prefix('\\')?;
    let next = after.chars().next().filter(char::is_ascii_punctuation)?;
    Some((next.to_string(), after.get(1..)?))
}

/// Parses emphasis between matching runs of asterisks or underscores. Underscores inside words are literal.
fn parse_emphasis(rest: &str, before: Option<char>) -> Option<(String, &str)> {
    let mark = rest.chars().next().filter(|mark| matches!(mark, '*' | '_'))?;
    let opened = rest.trim_start_matches(mark);
    let run = rest.get(..rest.len() - opened.len())?;
    let (inside, after) = opened.split_once(run)?;
    let is_word = |side: Option<char>| side.is_some_and(char::is_alphanumeric);
    let within_words = mark == '_' && (is_word(before) || is_word(after.chars().next()));
    let touches = |text: &str| !text.is_empty() && text.trim() == text;
    (touches(inside) && !within_words).then(|| (strip_inline_markup(inside), after))
}
