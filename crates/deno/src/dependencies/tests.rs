//! The grants for npm packages, with a real Deno.

use std::net::TcpListener;
use std::os::unix::fs::symlink;

use denobridge_test_macros::needs;
use serde_json::json;

use super::*;
use crate::permission::PermissionDenial;
use crate::tests::{deno, oldest_deno};

const LIMIT: Duration = Duration::from_secs(60);

/// A folder with the script `app/main.ts`, its own Deno cache, and a registry that never responds.
struct Fixture {
    root: PathBuf,
    deno: PathBuf,
    registry: TcpListener,
    _temp: tempfile::TempDir,
}

impl Fixture {
    fn new(script: &str) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let root = temp.path().canonicalize().unwrap();
        let registry = TcpListener::bind("127.0.0.1:0").unwrap();

        let fixture = Self { root, deno: deno(), registry, _temp: temp };
        fixture.write("app/main.ts", script);
        fixture
    }

    /// Installs `client`, which depends on `tool`, which depends on `inner`. Nothing imports `unused`.
    fn with_packages() -> Self {
        let fixture = Self::new("import 'client';");
        fixture.write_package("", &["client", "unused"]);
        fixture.write_package("node_modules/client", &["tool"]);
        fixture.write_package("node_modules/tool", &["inner"]);
        fixture.write_package("node_modules/inner", &[]);
        fixture.write_package("node_modules/unused", &[]);
        fixture
    }

    fn write(&self, name: impl AsRef<Path>, text: &str) {
        let path = self.root.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    fn write_package(&self, folder: &str, dependencies: &[&str]) {
        let dependencies: BTreeMap<_, _> = dependencies.iter().map(|name| (name, "1")).collect();
        self.write(Path::new(folder).join("package.json"), &json!({ "dependencies": dependencies }).to_string());
        self.write(Path::new(folder).join("index.js"), "");
    }

    /// Creates a link. Both paths are relative to `node_modules`.
    fn link(&self, link: &str, target: &str) {
        let modules = self.root.join("node_modules");
        fs::create_dir_all(modules.join(link).parent().unwrap()).unwrap();
        symlink(modules.join(target), modules.join(link)).unwrap();
    }

    async fn query(&self, limit: Duration, flag: &str, is_denied: impl Fn(&Path) -> bool) -> DependencyGrants {
        let registry = format!("http://localhost:{}/", self.registry.local_addr().unwrap().port());
        let query = DependencyQuery {
            deno: &self.deno,
            scripts: &[Location::File(self.root.join("app/main.ts"))],
            configuration: &ConfigurationFile::Discovered,
            flags: &[flag.into()],
            environment: &[
                ("DENO_DIR".into(), self.root.join("cache").into()),
                ("NPM_CONFIG_REGISTRY".into(), registry.into()),
            ],
        };
        query.grants(limit, is_denied).await
    }

    async fn grants(&self) -> DependencyGrants {
        self.query(LIMIT, "--no-prompt", |_| false).await
    }
}

/// Returns the last folder name of each entry.
fn names(grants: &DependencyGrants) -> String {
    let mut names: Vec<_> = grants.entries.iter().filter_map(|entry| entry.rsplit('/').next()).collect();
    names.sort_unstable();
    names.join(" ")
}

fn explain(grants: &DependencyGrants, permission: &str, path: &str) -> String {
    let denied = PermissionDenial { permission: permission.to_owned(), target: Some(path.to_owned()) };
    grants.explain(&denied).unwrap_or_default()
}

#[needs(deno)]
#[tokio::test]
async fn links_may_lead_only_to_granted_commands() {
    let command = "client/node_modules/.bin/tool";
    let second_command = "tool/node_modules/.bin/inner";

    for (links, expected) in [
        (vec![(command, "tool/index.js"), (second_command, "inner/index.js")], "client inner tool"),
        (vec![(command, "tool/index.js"), (second_command, "client/index.js")], "client inner tool"),
        (vec![(command, "tool/index.js"), (second_command, "unused/index.js")], "inner"),
        (vec![(command, "../package.json")], "inner tool"),
        (vec![(command, "tool/missing.js")], "inner tool"),
        (vec![(command, "tool")], "inner tool"),
        (vec![("client/.bin/tool", "tool/index.js")], "inner tool"),
    ] {
        let fixture = Fixture::with_packages();
        for (link, target) in &links {
            fixture.link(link, target);
        }

        assert_eq!(names(&fixture.grants().await), expected, "{links:?}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn link_does_not_bypass_denial() {
    let fixture = Fixture::with_packages();
    fixture.link("client/node_modules/.bin/tool", "tool/index.js");
    assert_eq!(names(&fixture.grants().await), "client inner tool");

    let grants = fixture.query(LIMIT, "--no-prompt", |file| file.ends_with("tool/index.js")).await;
    assert_eq!(names(&grants), "inner tool");
}

#[needs(deno, oldest_deno)]
#[tokio::test]
async fn oldest_deno_lists_packages() {
    let fixture = Fixture { deno: oldest_deno(), ..Fixture::with_packages() };
    assert_eq!(names(&fixture.grants().await), "client inner tool");
}

#[needs(deno)]
#[tokio::test]
async fn notices_installation_in_sibling_folder() {
    let fixture = Fixture::new("import '../shared/index.js';");
    fixture.write_package("app", &[]);
    fixture.write_package("shared", &["client"]);
    fixture.write("shared/index.js", "import 'client';");
    assert_eq!(names(&fixture.grants().await), "");

    fixture.write_package("shared/node_modules/client", &[]);
    assert_eq!(names(&fixture.grants().await), "client");
}

#[needs(deno)]
#[tokio::test]
async fn waits_only_once_for_silent_registry() {
    let fixture = Fixture::new("import type {} from 'npm:types@1'; import 'npm:client@1';");
    let lock = json!({
        "version": "5",
        "specifiers": { "npm:client@1": "1.0.0" },
        "npm": { "client@1.0.0": { "integrity": "sha512-AAAA" } },
    });
    fixture.write("deno.json", "{}");
    fixture.write("deno.lock", &lock.to_string());

    let port = fixture.registry.local_addr().unwrap().port();
    fixture.write_package(&format!("cache/npm/localhost_{port}/client/1.0.0"), &[]);

    // The reason names the first limit, so the second start did not wait.
    for (limit, flag) in [(2, "--allow-env"), (1, "--allow-net")] {
        let grants = fixture.query(Duration::from_millis(limit), flag, |_| false).await;

        assert_eq!(names(&grants), "1.0.0");
        assert!(explain(&grants, "read", "/node_modules/other/a").contains("timed out after 2ms"), "{grants:?}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn retries_after_a_download() {
    let fixture = Fixture::new("import 'npm:@acme/client@1';");
    let port = fixture.registry.local_addr().unwrap().port();
    let package = format!("cache/npm/localhost_{port}/@acme/client");
    fixture.write(format!("{package}/registry.json"), "{}");
    fixture.query(Duration::from_millis(2), "--no-prompt", |_| false).await;

    fixture.write_package(&format!("{package}/1.0.0"), &[]);
    let grants = fixture.query(Duration::from_millis(1), "--no-prompt", |_| false).await;

    assert!(explain(&grants, "read", "/node_modules/other/a").contains("timed out after 1ms"), "{grants:?}");
}

#[needs(deno)]
#[tokio::test]
async fn retries_with_longer_limit() {
    let fixture = Fixture::with_packages();
    fixture.query(Duration::ZERO, "--no-prompt", |_| false).await;

    let grants = fixture.grants().await;

    assert_eq!(names(&grants), "client inner tool");
    assert_eq!(explain(&grants, "read", "/node_modules/other/a"), "");
}

#[needs(deno)]
#[tokio::test]
async fn failure_explains_only_reads_of_packages() {
    let fixture = Fixture::with_packages();
    fixture.write("deno.json", "{");

    let grants = fixture.grants().await;

    assert_eq!(names(&grants), "");
    assert!(explain(&grants, "read", "/node_modules/client/a").contains("deno.json"), "{grants:?}");
    assert_eq!(explain(&grants, "write", "/node_modules/client/a"), "");
    assert_eq!(explain(&grants, "read", "/app/a"), "");
}

#[test]
fn explains_entries_that_deno_cannot_take() {
    let folders = ["/a,b".to_owned(), "/fits".to_owned(), "/long".repeat(20_000), "/late".to_owned()];
    let packages = folders.map(|folder| Package { folder, outside_links: Vec::new() }).into();

    let grants = DependencyGrants::new(Resolution { packages, ..Resolution::default() }, |_| false);

    assert_eq!(grants.entries, ["read=/fits"]);
    assert!(explain(&grants, "read", "/a,b/file").contains("comma"));
    assert!(explain(&grants, "read", "/late/file").contains("command line"));
    assert_eq!(explain(&grants, "read", "/later/file"), "");
}
