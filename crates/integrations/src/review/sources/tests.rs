use serde_json::json;
use tempfile::TempDir;

use super::{Dialect, SourceRoot, Sources, source_positions};
use crate::review::{Finding, Level};

/// A Git repository whose root module or project is `app`.
struct Fixture {
    dir: TempDir,
    dialect: Dialect,
    positions: Vec<String>,
}

impl Fixture {
    fn new(files: &[(&str, &str)]) -> Self {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in files.iter().chain(&[(".git", "")]) {
            let path = dir.path().join("repository").join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }

        Self { dir, dialect: Dialect::Unknown, positions: Vec::new() }
    }

    /// Returns `PATH:LINE` for an address or a URN.
    fn locate(&self, name: &str) -> Option<String> {
        let directory = self.dir.path().join("repository/app").canonicalize().unwrap().into();
        let finding = Finding {
            address: Some(name.into()),
            urn: name.starts_with("urn:").then(|| name.into()),
            source_root: Some(SourceRoot { directory, dialect: self.dialect, positions: self.positions.clone() }),
            ..Finding::new(Level::Denied, None, "")
        };

        Sources::default().locate(&finding).map(|location| format!("{}:{}", location.path, location.line))
    }
}

#[test]
fn finds_blocks_in_every_syntax() {
    let fixture = Fixture::new(&[
        ("app/main.tf", "# resource \"box\" \"a\" {}\r\ndata \"box\" \"a\" {}\r\n\r\nresource box a {}\r\n"),
        ("app/override.tf", r#"resource "box" "a" {}"#),
        ("app/.backup.tf", r#"resource "box" "a" {}"#),
        ("app/b.tofu", r#"resource "box" "b" {}"#),
        ("app/c.tf.json", "{\"resource\": [{\"box\": {\n\"c\": {},\n\"d\": [{}]}}]}"),
        ("app/invalid.tf", "resource {"),
    ]);

    for (address, expected) in [
        ("box.a[0]", Some("app/main.tf:4")),
        (r#"box.a["x.\"].y"]"#, Some("app/main.tf:4")),
        ("data.box.a", Some("app/main.tf:2")),
        ("box.b", Some("app/b.tofu:1")),
        ("box.d", Some("app/c.tf.json:3")),
        ("box.removed", None),
    ] {
        assert_eq!(fixture.locate(address).as_deref(), expected, "{address}");
    }
}

#[test]
fn follows_modules_within_repository() {
    let calls = r#"module "local" { source = "../shared" }
        module "installed" { source = "acme/box/aws" }
        module "outside" { source = "../../outside" }
        module "submodule" { source = "../submodule" }
        module "overridden" { source = "acme/box/aws" }"#;
    let resource = r#"resource "box" "a" {}"#;
    let fixture = Fixture::new(&[
        ("app/main.tf", calls),
        ("app/dev_override.tf", r#"module "overridden" { source = "../shared" }"#),
        ("shared/box.tf", resource),
        ("shared/calls.tf.json", r#"{"module": {"inner": {"source": "git::https://example.com/box"}}}"#),
        ("../outside/main.tf", resource),
        ("submodule/.git", ""),
        ("submodule/main.tf", resource),
    ]);

    for (address, expected) in [
        (r#"module.local["module.x"].box.a[1]"#, Some("shared/box.tf:1")),
        ("module.local[0].module.inner.box.a", Some("shared/calls.tf.json:1")),
        ("module.installed.module.inner.box.a", Some("app/main.tf:2")),
        ("module.outside.box.a", Some("app/main.tf:3")),
        ("module.submodule.box.a", Some("app/main.tf:4")),
        ("module.overridden.box.a", Some("shared/box.tf:1")),
        ("module.removed.box.a", None),
    ] {
        assert_eq!(fixture.locate(address).as_deref(), expected, "{address}");
    }
}

#[test]
fn tool_selects_between_twin_files() {
    let resource = r#"resource "box" "a" {}"#;
    let mut fixture = Fixture::new(&[("app/main.tf", resource), ("app/main.tofu", resource)]);

    for (dialect, expected) in [
        (Dialect::Terraform, Some("app/main.tf:1")),
        (Dialect::OpenTofu, Some("app/main.tofu:1")),
        (Dialect::Unknown, None),
    ] {
        fixture.dialect = dialect;
        assert_eq!(fixture.locate("box.a").as_deref(), expected);
    }
}

#[test]
fn finds_resources_of_yaml_program() {
    let program = "runtime: yaml\nvariables:\n  a: 1\nresources:\n  1: {}\n  b:\n    type: aws:s3:Bucket\n    \
                   name: logs\n    properties: {a: 1}\n  'a': {type: 'local:File'}\n";
    let fixture = Fixture::new(&[("app/Pulumi.yaml", program)]);

    for (resource, expected) in [
        ("local:index/file:File::a", Some("app/Pulumi.yaml:10")),
        ("aws:s3/bucket:Bucket::logs", Some("app/Pulumi.yaml:6")),
        ("aws:s3/bucket:Bucket::a", None),
    ] {
        assert_eq!(fixture.locate(&format!("urn:pulumi:dev::app::{resource}")).as_deref(), expected, "{resource}");
    }
}

#[test]
fn skips_frames_of_dependencies() {
    let mut fixture = Fixture::new(&[("app/node_modules/box/index.js", ""), ("app/my stack.ts", "")]);
    let frames = ["project:///missing.ts#3", "project:///my%20stack.ts#7,12"];
    let state = json!({
        "sourcePosition": "project:///node_modules/box/index.js#1",
        "stackTrace": frames.map(|position| json!({"sourcePosition": position})),
    });

    for (field, expected) in [("newState", Some("app/my stack.ts:7")), ("oldState", None)] {
        let step = serde_json::from_value(json!({"op": "same", "urn": "", field: state})).unwrap();
        fixture.positions = source_positions(&step);
        assert_eq!(fixture.locate("urn:pulumi:dev::app::box:index:Box::a").as_deref(), expected);
    }
}
