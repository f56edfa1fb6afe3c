//! Rewrites Terraform names in descriptions to their equivalents in each SDK language.

use std::collections::BTreeMap;

use super::naming::{to_camel_case, upper_first};
use crate::languages::python;

/// The components that descriptions can refer to.
#[derive(Debug, Default)]
pub(super) struct ReferenceRewriter {
    pub(super) package: String,
    /// The Pulumi names of the resources of the package, with any module, by Terraform name.
    pub(super) resources: BTreeMap<String, String>,
    /// The Pulumi names of the data sources, by Terraform name.
    pub(super) data_sources: BTreeMap<String, String>,
}

/// A name's spelling in each language, including its delimiters.
struct LanguageNames {
    dotnet: String,
    go: String,
    python: String,
    hcl: String,
    others: String,
}

impl ReferenceRewriter {
    /// Rewrites likely identifiers: snake_case names between spaces, quotes, backticks or brackets, and single
    /// lowercase alphanumeric words between backticks.
    pub(super) fn rewrite(&self, text: &str) -> String {
        self.rewrite_with(text, |spellings| spellings.to_html_span())
    }

    /// Like [`Self::rewrite`], but with one spelling for all languages.
    pub(super) fn rewrite_plain(&self, text: &str) -> String {
        self.rewrite_with(text, |spellings| spellings.others)
    }

    fn rewrite_with(&self, text: &str, format: fn(LanguageNames) -> String) -> String {
        if !text.contains(['`', '_']) {
            return text.to_owned();
        }
        let mut out = String::with_capacity(text.len());
        let mut rest = text;
        while let Some(first) = rest.chars().next() {
            let taken = match parse_reference(rest) {
                Some((name, length)) => {
                    let whole = &rest[..length];
                    out.push_str(&format(self.language_names(name, whole)));
                    length
                }
                None => {
                    out.push(first);
                    first.len_utf8()
                }
            };
            rest = &rest[taken..];
        }
        out
    }

    /// `whole` is the name with its delimiters.
    fn language_names(&self, name: &str, whole: &str) -> LanguageNames {
        let (open, close) = whole.split_once(name).unwrap_or_default();
        let quoted = |text: &str| format!("{open}{text}{close}");
        if let Some(resource) = self.resources.get(name) {
            let others = quoted(&format!("{}.{resource}", self.package));
            let (go, python) = (quoted(resource), quoted(resource));
            return LanguageNames { dotnet: others.clone(), go, python, hcl: quoted(name), others };
        }
        if let Some(data_source) = self.data_sources.get(name) {
            let others = quoted(&format!("{}.{data_source}", self.package));
            let (go, python) = (quoted(data_source), quoted(&python::to_snake_case(data_source)));
            return LanguageNames { dotnet: others.clone(), go, python, hcl: quoted(&format!("data.{name}")), others };
        }
        let property = to_camel_case(name);
        LanguageNames {
            dotnet: quoted(&upper_first(&property)),
            go: quoted(&property),
            python: whole.to_owned(),
            hcl: whole.to_owned(),
            others: quoted(&property),
        }
    }
}

impl LanguageNames {
    fn to_html_span(&self) -> String {
        let Self { dotnet, go, python, hcl, others } = self;
        format!(
            "<span pulumi-lang-nodejs=\"{others}\" pulumi-lang-dotnet=\"{dotnet}\" pulumi-lang-go=\"{go}\" \
             pulumi-lang-python=\"{python}\" pulumi-lang-yaml=\"{others}\" pulumi-lang-java=\"{others}\" \
             pulumi-lang-hcl=\"{hcl}\">{others}</span>"
        )
    }
}

/// Parses a delimited name at the start of the text. The returned length includes the delimiters.
fn parse_reference(text: &str) -> Option<(&str, usize)> {
    let blank = |character: char| matches!(character, ' ' | '\t' | '\n' | '\r' | '\x0c');
    let open = text.chars().next().filter(|first| matches!(first, '"' | '`' | '[') || blank(*first))?;
    let inside = &text[1..];
    let end = inside.find(|character: char| !matches!(character, 'a'..='z' | '0'..='9' | '_'))?;
    let (name, after) = inside.split_at(end);
    let close = after.chars().next()?;
    let mut words = name.split('_');
    let joined = name.contains('_') && words.all(|word| !word.is_empty());
    let closes = matches!(close, '"' | '`' | ']') || blank(close);
    let code = open == '`' && close == '`' && !name.is_empty() && !name.contains('_');
    ((joined && closes) || code).then_some((name, end + 2))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rewriter() -> ReferenceRewriter {
        ReferenceRewriter {
            package: "acme".to_owned(),
            resources: [("acme_web_server".to_owned(), "WebServer".to_owned())].into(),
            data_sources: [("acme_ips".to_owned(), "getIPs".to_owned())].into(),
        }
    }

    fn rewrite_for_language(language: &str, text: &str) -> String {
        let rewritten = rewriter().rewrite(text);
        let (_, rest) = rewritten.split_once(&format!("{language}=\"")).unwrap();
        rest.split("\" pulumi").next().unwrap().split("\">").next().unwrap().to_owned()
    }

    #[test]
    fn rewrites_names_per_language() {
        assert_eq!(rewrite_for_language("nodejs", "a `foo_bar` b"), "`fooBar`");
        assert_eq!(rewrite_for_language("dotnet", "a `foo_bar` b"), "`FooBar`");
        assert_eq!(rewrite_for_language("python", "a `foo_bar` b"), "`foo_bar`");
        assert_eq!(rewrite_for_language("go", "a `acme_web_server` b"), "`WebServer`");
        assert_eq!(rewrite_for_language("nodejs", "a `acme_web_server` b"), "`acme.WebServer`");
        assert_eq!(rewrite_for_language("hcl", "a `acme_ips` b"), "`data.acme_ips`");
        assert_eq!(rewrite_for_language("python", "a `acme_ips` b"), "`get_ips`");
    }

    #[test]
    fn leaves_non_identifiers_unchanged() {
        for text in ["a `Foo` b", "'foo_bar'", "`a__b`", "`_a`", "foo bar", "x_y"] {
            assert_eq!(rewriter().rewrite(text), text);
        }
        assert!(rewriter().rewrite("`443`").starts_with("<span"));
    }
}
