//! Escapes HTML and closes unterminated code fences in descriptions, so that they cannot break a page.

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};

/// Escapes HTML tags other than `<br>`, so that a placeholder such as `<name>.example.org` is rendered as text.
pub(super) fn escape_markdown(markdown: &str) -> String {
    let mut text = markdown.to_owned();
    // Escaping the start of an HTML block turns its other lines into Markdown, so parse again.
    while let Some(offset) = find_html_tag(&text) {
        text.replace_range(offset..=offset, "&lt;");
    }

    match find_unclosed_fence(&text) {
        Some(fence) => format!("{text}\n{fence}"),
        None => text,
    }
}

/// Wraps `text` in a code span, with a fence that is longer than any run of backticks in the text.
#[doc(hidden)]
pub fn code_span(text: &str) -> String {
    let longest_run = text.split(|character| character != '`').map(str::len).max().unwrap_or_default();
    let fence = "`".repeat(longest_run + 1);
    let padding = if longest_run == 0 { "" } else { " " };

    format!("{fence}{padding}{text}{padding}{fence}")
}

fn find_html_tag(text: &str) -> Option<usize> {
    Parser::new(text).into_offset_iter().find_map(|(event, range)| match event {
        Event::Html(html) | Event::InlineHtml(html) if !matches!(html.trim(), "<br>" | "<br/>" | "<br />") => {
            Some(range.start + text.get(range)?.find('<')?)
        }
        _ => None,
    })
}

/// Returns the opening fence of a code block that is never closed.
fn find_unclosed_fence(text: &str) -> Option<String> {
    // Append a paragraph as a probe: a code block only reaches the end of the probe if its fence is never closed.
    let continued = format!("{text}\n\nnext");
    let (_, range) = Parser::new(&continued).into_offset_iter().find(|(event, range)| {
        matches!(event, Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_)))) && range.end == continued.len()
    })?;

    // The fence is the run of identical characters, backticks or tildes, at the start of the block.
    let block = continued.get(range)?;
    Some(block.chars().take_while(|mark| block.starts_with(*mark)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_html_and_preserves_markdown() {
        for (text, expected) in [
            ("<script>run()</script>", "&lt;script>run()&lt;/script>"),
            ("<!-- open\n`<code>` <name>", "&lt;!-- open\n`<code>` &lt;name>"),
            ("a < b<br>**c** <https://example.org>", "a < b<br>**c** <https://example.org>"),
            ("````hcl\n<a>", "````hcl\n<a>\n````"),
            ("```\n<a>\n```", "```\n<a>\n```"),
        ] {
            assert_eq!(escape_markdown(text), expected);
        }
    }
}
