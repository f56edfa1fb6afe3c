use std::collections::BTreeMap;
use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use denobridge_core::Call;
use denobridge_integrations::{SchemaEntry, SchemaQuery, SchemaSections};
use denobridge_registry::{Checksum, PackageHash};
use denobridge_terraform::SchemaStore as _;

use super::entry::{CacheEntry, MAX_BYTES_ENV};
use super::*;

const PROGRAM: &str = "real/terraform-provider-x";
const LINK: &str = "linked/terraform-provider-x";
/// An empty cache and a provider behind a symbolic link.
struct Fixture {
    dir: tempfile::TempDir,
    program: &'static str,
    checksums: Vec<PackageHash>,
    variables: BTreeMap<String, String>,
}

impl Fixture {
    fn local() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let variables = [("DENOBRIDGE_CACHE".to_owned(), dir.path().join("cache").display().to_string())].into();
        let fixture = Self { dir, program: LINK, checksums: Vec::new(), variables };
        fixture.write(PROGRAM, "\x7fELF one");
        fs::create_dir(fixture.path("linked")).unwrap();
        symlink(fixture.path(PROGRAM), fixture.path(LINK)).unwrap();
        fixture
    }

    fn installed() -> Self {
        Self { checksums: vec![PackageHash::Files(Checksum::of(b"one"))], ..Self::local() }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn write(&self, name: &str, content: &str) {
        fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        fs::write(self.path(name), content).unwrap();
    }

    fn set_env(&mut self, name: &str, value: &str) -> &mut Self {
        self.variables.insert(name.to_owned(), value.to_owned());
        self
    }

    fn environment(&self) -> Environment {
        Environment::new(self.variables.clone(), self.dir.path())
    }

    fn try_entry(&self) -> Option<CacheEntry> {
        let (program, checksums) = (self.path(self.program), self.checksums.clone());
        let inputs = CacheKeyInputs { program, checksums, environment: self.environment() };
        SchemaCache::from_environment(&self.environment()).unwrap()?.entry(inputs, Arc::clone(Call::new().log_sink()))
    }

    fn entry(&self) -> CacheEntry {
        self.try_entry().unwrap()
    }

    /// Stores a schema of six bytes.
    fn saved_entry(&self) -> CacheEntry {
        let entry = self.entry();
        entry.save(&[b"sch", b"ema"]);
        assert_eq!(read_entry(&entry).as_deref(), Some("schema"));
        entry
    }

    fn is_hit_after(&mut self, change: impl FnOnce(&mut Self)) -> bool {
        self.saved_entry();
        change(self);
        self.entry().open().is_some()
    }
}

fn read_entry(entry: &CacheEntry) -> Option<String> {
    entry.open().map(|file| io::read_to_string(file).unwrap())
}

fn set_modified(path: &Path, seconds: u64) {
    File::open(path).unwrap().set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(seconds)).unwrap();
}

#[test]
fn detects_replaced_provider_with_same_metadata() {
    let mut fixture = Fixture::local();
    set_modified(&fixture.path(PROGRAM), 1);
    assert!(fixture.is_hit_after(|_| {}));
    assert!(!fixture.is_hit_after(|fixture| {
        fixture.write("new", "\x7fELF two");
        set_modified(&fixture.path("new"), 1);
        fs::rename(fixture.path("new"), fixture.path(PROGRAM)).unwrap();
    }));
}

#[test]
fn key_includes_executable_name() {
    assert!(!Fixture::local().is_hit_after(|fixture| {
        fixture.program = "linked/terraform-provider-y";
        symlink(fixture.path(PROGRAM), fixture.path(fixture.program)).unwrap();
    }));
}

#[test]
fn installation_is_keyed_by_checksum() {
    let mut fixture = Fixture::installed();
    assert!(fixture.is_hit_after(|fixture| {
        fixture.program = "reinstalled/terraform-provider-x";
        fixture.write(fixture.program, "\x7fELF one");
    }));
    assert!(!fixture.is_hit_after(|fixture| fixture.checksums = vec![PackageHash::Files(Checksum::of(b"two"))]));
}

#[test]
fn key_ignores_only_irrelevant_variables() {
    let mut fixture = Fixture::installed();
    for (name, value, hits) in [
        ("ARM_FIVEPOINTZERO_BETA", "true", false),
        ("ARM_FIVEPOINTZERO_BETA", "false", false),
        ("AWS_SESSION_TOKEN", "", false),
        ("AWS_SESSION_TOKEN", "first token", false),
        ("AWS_SESSION_TOKEN", "second token", true),
        ("VAULT_SKIP_CHILD_TOKEN", "true", false),
        ("VAULT_SKIP_CHILD_TOKEN", "false", false),
        ("PULUMI_CONFIG", "{}", true),
        ("OLDPWD", "/", true),
    ] {
        assert_eq!(fixture.is_hit_after(|fixture| _ = fixture.set_env(name, value)), hits, "{name}={value}");
    }
}

#[test]
fn key_tracks_data_files() {
    let mut fixture = Fixture::local();
    fixture.set_env("SPECIFICATION", "api/v1.yaml").set_env("REQUESTS", "requests.log");
    for (file, hits) in [
        ("linked/provider.json", false),
        ("real/provider.json", false),
        ("api/v1.yaml", false),
        ("linked/Pulumi.dev.yaml", true),
        ("linked/index.ts", true),
        ("requests.log", true),
    ] {
        for content in ["created", "then edited"] {
            assert_eq!(fixture.is_hit_after(|fixture| fixture.write(file, content)), hits, "{file} {content}");
        }
    }
}

#[test]
fn skips_launchers_and_sidecar_executables() {
    for (file, content) in [(PROGRAM, "#!/bin/sh"), ("real/x.denobridge.json", "{}"), ("linked/x.denobridge.json", "")]
    {
        for fixture in [Fixture::local(), Fixture::installed()] {
            fixture.saved_entry();
            fixture.write(file, content);
            assert!(fixture.try_entry().is_none(), "{file}");
        }
    }
}

#[test]
fn skips_provider_changed_during_startup() {
    let fixture = Fixture::local();
    let entry = fixture.saved_entry();
    fixture.write(PROGRAM, "\x7fELF rebuilt");
    assert_eq!(read_entry(&entry), None);
    entry.save(&[b"rebuilt"]);
    assert_eq!(fs::read(entry.path()).unwrap(), b"schema");
}

#[test]
fn invalidation_covers_all_environments() {
    let mut fixture = Fixture::installed();
    let other_provider = fixture.saved_entry();
    fixture.checksums.clear();
    let other_environment = fixture.saved_entry();
    let mut entry = fixture.set_env("FLAG", "1").saved_entry();
    entry.invalidate();
    fixture.saved_entry();
    assert_eq!([other_provider, other_environment, entry].map(|entry| entry.open().is_some()), [true, false, false]);
}

#[test]
fn evicts_least_recently_used_files() {
    let mut fixture = Fixture::local();
    fixture.set_env(MAX_BYTES_ENV, "12");
    let [used, unused] = ["1", "2"].map(|value| fixture.set_env("FLAG", value).saved_entry());
    let abandoned = used.path().with_extension("tmp");
    fs::write(&abandoned, "s").unwrap();
    for (path, seconds) in [(&used.path(), 1), (&unused.path(), 2), (&abandoned, 3)] {
        set_modified(path, seconds);
    }
    used.open().unwrap();
    let new = fixture.set_env("FLAG", "3").saved_entry();
    let oversized = fixture.set_env("FLAG", "4").entry();
    oversized.save(&[&[0; 13]]);
    assert_eq!([used, unused, new, oversized].map(|entry| entry.path().exists()), [true, false, true, false]);
    assert!(!abandoned.exists());
}

#[test]
fn handles_zero_and_invalid_limits() {
    let mut fixture = Fixture::local();
    assert!(fixture.set_env(MAX_BYTES_ENV, "0").try_entry().is_none());
    let error =
        SchemaCache::from_environment(&fixture.set_env(MAX_BYTES_ENV, "1GB").environment()).err().unwrap().to_string();
    assert!(
        error.starts_with(&format!("invalid {MAX_BYTES_ENV}: expected a number of bytes, found \"1GB\"")),
        "{error}"
    );
}

#[test]
fn failed_write_leaves_no_file() {
    let fixture = Fixture::local();
    let entry = fixture.entry();
    fs::create_dir_all(entry.path()).unwrap();
    entry.save(&[b"schema"]);
    assert_eq!(read_entry(&entry), None);
    assert_eq!(fs::read_dir(fixture.path("cache/schemas")).unwrap().count(), 1);
}

#[test]
fn concurrent_writers_never_expose_partial_entry() {
    let fixture = Fixture::local();
    let contents = ["a", "b", "c", "d"].map(|letter| letter.repeat(4096));
    std::thread::scope(|scope| {
        for content in &contents {
            let (entry, contents) = (fixture.entry(), &contents);
            scope.spawn(move || {
                for _ in 0..25 {
                    entry.save(&content.as_bytes().chunks(64).collect::<Vec<_>>());
                    assert!(contents.contains(&read_entry(&entry).unwrap()));
                }
            });
        }
    });
}

#[test]
fn clean_keeps_open_and_unrelated_files() {
    let fixture = Fixture::local();
    let entry = fixture.saved_entry();
    let open = entry.open().unwrap();
    fixture.write(&format!("cache/descriptions/{}.json", Checksum::of(b"")), "[]");
    fixture.write(&format!("cache/dependencies/{}.json", Checksum::of(b"")), "{ }");
    let spared = ["cache/notes.txt", "cache/schemas/mine.json", "cache/deno/v2.1.4/deno"];
    for file in spared {
        fixture.write(file, "");
    }
    assert_eq!(clean(&fixture.path("cache")).unwrap(), [6, 2, 3]);
    assert_eq!(read_entry(&entry), None);
    assert_eq!(io::read_to_string(open).unwrap(), "schema");
    assert!(spared.iter().all(|file| fixture.path(file).exists()));
}

const INSTALLED: &str = "module/.terraform/providers/example.com/acme/x/1.0.0/linux_amd64";

/// The cached schemas of saved plans.
impl Fixture {
    /// A root module whose provider is linked from a plugin cache.
    fn root_module() -> Self {
        let mut fixture = Self::local();
        fixture.set_env("HOME", &fixture.path("home").display().to_string());
        fixture.write("module/.terraform.lock.hcl", "1.0.0");
        fixture.write("terraform", "\x7fELF tool");

        fs::create_dir_all(fixture.path(INSTALLED).parent().unwrap()).unwrap();
        symlink(fixture.path("real"), fixture.path(INSTALLED)).unwrap();
        fixture
    }

    fn plan_entry(&self) -> Option<Box<dyn SchemaEntry>> {
        open_plan_entry(SchemaQuery {
            tool: self.path("terraform"),
            working_dir: self.path(""),
            root_module: self.path("module"),
            variables: self.variables.clone().into_iter().collect(),
        })
    }
}

fn sections(names: &[&str]) -> SchemaSections {
    names.iter().map(|name| ((*name).to_owned(), format!("schema of {name}").into_bytes())).collect()
}

#[test]
fn plan_entry_verifies_requested_sections() {
    let fixture = Fixture::root_module();
    let entry = fixture.plan_entry().unwrap();
    let load = |name: &str| entry.load(&[name.to_owned()]);

    entry.save(&sections(&["a", "b"]));
    assert_eq!(load("b"), Some(sections(&["b"])));
    assert_eq!(load("c"), None);

    let file = fs::read_dir(fixture.path("cache/schemas")).unwrap().next().unwrap().unwrap().path();
    let stored = fs::read_to_string(&file).unwrap();
    fs::write(&file, stored.replace("schema of b", "schema of c")).unwrap();
    assert_eq!(load("a"), Some(sections(&["a"])));
    assert_eq!(load("b"), None);

    fs::write(&file, stored.replace(r#""b""#, r#""c""#)).unwrap();
    assert_eq!(load("c"), None);
    assert_eq!(clean(&fixture.path("cache")).unwrap().len(), 1);
}

#[test]
fn changed_input_misses_plan_entry() {
    for (file, content) in [
        (PROGRAM, "\x7fELF another provider"),
        ("real/types.json", "{}"),
        ("terraform", "\x7fELF another tool"),
        ("module/.terraform.lock.hcl", "2.0.0"),
    ] {
        let fixture = Fixture::root_module();
        let before = fixture.plan_entry().unwrap();
        before.save(&sections(&["a"]));
        assert!(fixture.plan_entry().unwrap().exists());

        fixture.write(file, content);
        assert!(!fixture.plan_entry().unwrap().exists(), "{file}");
        assert_eq!(before.load(&["a".to_owned()]), None, "{file}");
    }
}

#[test]
fn unidentified_providers_have_no_plan_entry() {
    for (file, content) in [
        (PROGRAM, "#!/bin/sh"),
        ("real/x.denobridge.json", "{}"),
        ("real/terraform-provider-denobridge", "\x7fELF"),
        ("terraform", "#!/bin/sh"),
        ("home/.terraformrc", "provider_installation { dev_overrides {} }"),
        ("home/.terraform.d/local.tfrc", "provider_installation { dev_overrides {} }"),
    ] {
        let fixture = Fixture::root_module();
        fixture.write(file, content);
        assert!(fixture.plan_entry().is_none(), "{file}");
    }

    assert!(Fixture::root_module().set_env("TF_REATTACH_PROVIDERS", "{}").plan_entry().is_none());
}
