//! Connects a document in a variable to the resources whose IDs it mentions.
//!
//! The variable holds the document as the server has it, and the code replaces each ID with its reference.

use std::ops::Range;

use crate::hcl_writer::{Expression, TemplatePart};

/// Wraps `document`, whose current value is `text`, so that each range takes the value of its reference.
pub(crate) fn with_references(
    mut document: Expression,
    text: &str,
    references: &[(Range<usize>, String)],
) -> Expression {
    let mut replaced = Vec::new();

    for (range, reference) in references {
        let id = &text[range.clone()];

        // An ID can also be a part of a longer one. The characters around it then tell the two apart.
        let reference_count = references.iter().filter(|(other, _)| text[other.clone()] == *id).count();
        let margin = usize::from(text.matches(id).count() > reference_count);
        let start = text.floor_char_boundary(range.start.saturating_sub(margin));
        let end = text.ceil_char_boundary(range.end + margin);

        let search = &text[start..end];
        if replaced.contains(&search) {
            continue;
        }
        replaced.push(search);

        let (before, after) = (&text[start..range.start], &text[range.end..end]);
        let parts = vec![TemplatePart::Text(before), TemplatePart::Code(reference.clone()), TemplatePart::Text(after)];
        document = replace(document, search, Expression::template(parts));
    }
    document
}

fn replace(text: Expression, search: &str, replacement: Expression) -> Expression {
    // `replace` would read a string between slashes as a regular expression.
    if search.starts_with('/') && search.ends_with('/') {
        return Expression::call("join", [replacement, Expression::call("split", [Expression::string(search), text])]);
    }
    Expression::call("replace", [text, Expression::string(search), replacement])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaces_only_the_references() {
        for (text, starts, expected) in [
            ("[id-1, id-1/*]", &[1, 7][..], r#"replace(var.a, "id-1", b.id)"#),
            ("[id-1, id-12]", &[1], r#"replace(var.a, "[id-1,", "[${b.id},")"#),
            ("id-12\n«id-1", &[8], r#"replace(var.a, "«id-1", "«${b.id}")"#),
            ("[/id/]", &[1], r#"join(b.id, split("/id/", var.a))"#),
        ] {
            let references: Vec<_> = starts.iter().map(|start| (*start..start + 4, "b.id".to_owned())).collect();
            assert_eq!(with_references(Expression::code("var.a"), text, &references).render(0), expected);
        }
    }
}
