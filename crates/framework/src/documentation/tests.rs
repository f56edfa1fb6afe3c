use std::path::PathBuf;
use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::schema::{Annotations, Attribute, Block, ProviderSchema, Schema};

use super::plain_text::to_plain_text;
use super::*;

fn provider_schema() -> Arc<ProviderSchema> {
    let name = Attribute { required: true, ..Attribute::new("name", Type::String) };
    let thing = Schema { version: 0, block: Block { attributes: vec![name], ..Block::default() } };
    Arc::new(ProviderSchema { resources: [("some_thing".into(), thing)].into(), ..ProviderSchema::default() })
}

fn generate(sources: &[(&str, &str)]) -> GeneratedDocs {
    let mut files = Sources::default();
    for (path, text) in sources {
        files.add(*path, *text);
    }
    Documentation::new("some", provider_schema()).with_sources(files).generate()
}

fn page_paths(generated: &GeneratedDocs) -> Vec<&str> {
    generated.pages.iter().map(|page| page.path.as_str()).collect()
}

#[test]
fn plain_text_strips_only_markup() {
    for (markdown, expected) in [
        ("# A title\n\nA **bold** word, `code * _x_`, and _more_.", "A title\nA bold word, code * _x_, and more."),
        ("See [the *guide*](https://example.com/a) or [below](#b).", "See the guide https://example.com/a or below."),
        ("![picture](a.png)left", "left"),
        ("names_with_marks, 2 * 3, *.example.com", "names_with_marks, 2 * 3, *.example.com"),
        (r"\*not bold\* and a [bracket]", "*not bold* and a [bracket]"),
        ("> quoted\n\n```sh\nrun --all *\n```\nend", "quoted\nrun --all *\nend"),
        ("`unclosed and [open](", "`unclosed and [open]("),
    ] {
        assert_eq!(to_plain_text(markdown), expected);
    }
}

#[test]
fn sorts_examples_and_reports_orphans() {
    let generated = generate(&[
        ("examples/resources/some_thing/resource.tf", "first\n"),
        ("examples/resources/some_thing/resource_b.tf", "second\n"),
        ("examples/resources/some_thing/main.tf", "not an example"),
        ("examples/resources/some_thing/module/resource.tf", "not an example"),
        ("examples/resources/some_other/resource.tf", "gone"),
        ("examples/demo/main.tf", "something else"),
    ]);
    let text = &generated.pages[1].text;
    assert!(
        text.contains("## Example Usage\n\n```terraform\nfirst\n```\n\n```terraform\nsecond\n```\n\n## Schema"),
        "{text}"
    );
    assert!(!text.contains("not an example"));
    let path = "examples/resources/some_other/resource.tf".to_owned();
    assert_eq!(generated.problems, [Problem::ExampleOfNothing { path }]);
}

#[test]
fn rejects_empty_and_inapplicable_examples() {
    let identity = "examples/resources/some_thing/import-by-identity.tf";
    let empty = "examples/resources/some_thing/resource.tf";
    let generated = generate(&[(identity, "import {}"), (empty, " \n")]);
    let expected = [
        Problem::EmptyExample { path: empty.to_owned() },
        Problem::NoIdentity { path: identity.to_owned(), resource: "some_thing".to_owned() },
    ];
    assert_eq!(generated.problems, expected);
    assert!(!generated.pages[1].text.contains("## Import"));
}

#[test]
fn custom_page_overrides_generated_page() {
    let generated = generate(&[("templates/resources/thing.md", "mine"), ("templates/guides/start.md", "guide")]);
    assert_eq!(page_paths(&generated), ["docs/guides/start.md", "docs/index.md", "docs/resources/thing.md"]);
    assert_eq!(generated.pages[2].text, "mine");
}

#[test]
fn omits_sensitive_defaults() {
    let annotations = Annotations { default: Some(Value::string("hunter2")), ..Annotations::default() };
    let key = Attribute {
        optional: true,
        sensitive: true,
        annotations: Some(Arc::new(annotations)),
        ..Attribute::new("key", Type::String)
    };
    let text = schema::render_schema(&Block { attributes: vec![key], ..Block::default() }, true);
    assert_eq!(text, "## Schema\n\n### Optional\n\n- `key` (String, Sensitive)\n");
}

#[test]
fn reports_pages_exceeding_registry_limits() {
    let page = |number: usize, size: usize| Page { path: format!("docs/{number}.md"), text: "x".repeat(size) };
    let mut pages: Vec<Page> = (0..MAX_PAGES).map(|number| page(number, 1)).collect();
    pages[3] = page(3, MAX_PAGE_BYTES - 1);
    assert_eq!(error::check_registry_limits(&pages), []);
    pages.push(page(MAX_PAGES, MAX_PAGE_BYTES));
    let path = format!("docs/{MAX_PAGES}.md");
    let expected =
        [Problem::PageTooLarge { path, size: MAX_PAGE_BYTES }, Problem::TooManyPages { count: MAX_PAGES + 1 }];
    assert_eq!(error::check_registry_limits(&pages), expected);
}

/// A folder that goes with the test.
struct TempDir(PathBuf);

impl TempDir {
    fn new(name: &str) -> Self {
        let path = std::env::temp_dir().join(format!("denobridge-documentation-{name}-{}", std::process::id()));
        let _ = std::fs::remove_dir_all(&path);
        std::fs::create_dir_all(&path).unwrap();
        Self(path)
    }
}

impl Drop for TempDir {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

#[test]
fn detects_drift_and_removes_only_generated_pages() {
    let dir = TempDir::new("disk");
    let pages = generate(&[]).pages;
    let expected = ["docs/index.md: missing", "docs/resources/thing.md: missing"].map(str::to_owned).to_vec();
    assert_eq!(check(&dir.0, &pages), Err(Error::NotCurrent { differences: expected }));

    write(&dir.0, &pages).unwrap();
    assert_eq!(check(&dir.0, &pages), Ok(()));
    let resources = dir.0.join("docs/resources");
    let page = std::fs::read_to_string(resources.join("thing.md")).unwrap();
    std::fs::write(resources.join("old.md"), &page).unwrap();
    std::fs::write(resources.join("written.md"), "by somebody").unwrap();
    std::fs::write(resources.join("thing.md"), page.replace("# some_thing", "# something")).unwrap();
    let expected = ["docs/resources/thing.md: differs at line 8", "docs/resources/old.md: no matching component"]
        .map(str::to_owned);
    assert_eq!(check(&dir.0, &pages), Err(Error::NotCurrent { differences: expected.to_vec() }));

    write(&dir.0, &pages).unwrap();
    assert_eq!(check(&dir.0, &pages), Ok(()));
    assert!(resources.join("written.md").exists() && !resources.join("old.md").exists());
}

#[test]
fn ignores_windows_line_endings() {
    let dir = TempDir::new("line-ends");
    let pages = generate(&[]).pages;
    for page in &pages {
        let path = dir.0.join(&page.path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, page.text.replace('\n', "\r\n")).unwrap();
    }
    assert_eq!(check(&dir.0, &pages), Ok(()));
    let example = dir.0.join("examples/provider");
    std::fs::create_dir_all(&example).unwrap();
    std::fs::write(example.join("provider.tf"), "a\r\nb\r\n").unwrap();
    let sources = Sources::read(&dir.0).unwrap();
    assert_eq!(sources.get("examples/provider/provider.tf").unwrap().text, "a\nb\n");
}

#[test]
fn default_with_backticks_stays_code() {
    for default in ["plain", "a`b", "`<b>`", "a```b`"] {
        let annotations = Annotations { default: Some(Value::string(default)), ..Annotations::default() };
        let annotations = Some(Arc::new(annotations));
        let quote = Attribute { optional: true, annotations, ..Attribute::new("quote", Type::String) };
        let thing = Schema { version: 0, block: Block { attributes: vec![quote], ..Block::default() } };
        let schema = ProviderSchema { resources: [("some_thing".into(), thing)].into(), ..ProviderSchema::default() };

        let generated = Documentation::new("some", Arc::new(schema)).generate();
        let expected = pulldown_cmark::Event::Code(format!("{default:?}").into());
        let mut events = generated.pages.iter().flat_map(|page| pulldown_cmark::Parser::new(&page.text));
        assert!(events.any(|event| event == expected), "{default}");
    }
}
