//! Checks random permission sets against the oldest and the newest supported Deno.
//!
//! The property: an operation succeeds exactly when some grant matches it and no denial does. Tables list the operations that
//! each entry matches, so the expectation does not depend on the code under test.

use std::collections::BTreeSet;
use std::net::TcpListener;
use std::path::PathBuf;

use denobridge_test_macros::needs;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::json;

use crate::tests::{PoolFixture, deno, oldest_deno};
use crate::version::{MINIMUM, query_version};
use crate::{CallOptions, Limits, Permissions, ScriptSpec};

/// Kinds, a target (empty for all targets), and the probed targets that it matches.
type PermissionCase = (&'static str, &'static str, &'static str);

const COMMON_CASES: &[PermissionCase] = &[
    ("read write ffi", "", "a/f a/b/f ab/f"),
    ("read write ffi", ".", "a/f a/b/f ab/f"),
    ("read write ffi", "a", "a/f a/b/f"),
    ("read write ffi", "$DIR/a/b/", "a/b/f"),
    ("read write ffi", "./ab/../a/f", "a/f"),
    ("read write ffi", "ab,a/b/f", "ab/f a/b/f"),
    ("env", "", "PROBE_A PROBE_AB PROBE_C"),
    ("env", "PROBE_A", "PROBE_A"),
    ("env", "PROBE_AB,PROBE_C", "PROBE_AB PROBE_C"),
    ("net", "", "$ONE $TWO a.b.test:80 a.b.test:81 c.b.test:80"),
    ("net", "127.0.0.1", "$ONE $TWO"),
    ("net", "$ONE,a.b.test:80", "$ONE a.b.test:80"),
    ("net", ":$PORT", "$TWO"),
    ("net", "A.b.test", "a.b.test:80 a.b.test:81"),
    ("sys", "", "loadavg osUptime"),
    ("sys", "loadavg", "loadavg"),
    ("sys", "osUptime", "osUptime"),
    ("run", "", "$DIR/one $DIR/two"),
    ("run", "$DIR/one", "$DIR/one"),
    ("run", "./one,./two", "$DIR/one $DIR/two"),
];

const CASES_SINCE_2_4: &[PermissionCase] = &[
    ("env", "PROBE_*", "PROBE_A PROBE_AB PROBE_C"),
    ("env", "PROBE_A*", "PROBE_A PROBE_AB"),
    ("net", "127.0.0.0/8", "$ONE $TWO"),
    ("net import", "*.b.test", "a.b.test:80 a.b.test:81 c.b.test:80"),
    ("net import", "*.b.test:80", "a.b.test:80 c.b.test:80"),
    ("import", "", "a.b.test:80 a.b.test:81 c.b.test:80"),
    ("import", "a.b.test", "a.b.test:80 a.b.test:81"),
];

struct PermissionEntry {
    text: String,
    matches: Vec<String>,
}

/// Files, programs, variables and listeners for the script to probe.
struct Sandbox {
    bench: PoolFixture,
    spec: ScriptSpec,
    dir: PathBuf,
    listeners: [TcpListener; 2],
}

impl Sandbox {
    fn new(deno: PathBuf) -> Self {
        let bench = PoolFixture::new(Limits::default());
        let dir = bench.dir.path().canonicalize().unwrap();
        for folder in ["a", "a/b", "ab"] {
            std::fs::create_dir(dir.join(folder)).unwrap();
            std::fs::write(dir.join(folder).join("f"), "").unwrap();
        }
        for name in ["one", "two"] {
            denobridge_registry_testing::write_executable(&dir.join(name), "#!/bin/sh\n").unwrap();
        }
        std::fs::write(dir.join("probe.ts"), include_str!("probe.ts")).unwrap();
        let mut spec = bench.write_script(r#"case "probe": return (await import("./probe.ts")).run(params.probes);"#);
        spec.deno = deno.into();
        spec.working_directory = Some(dir.clone());
        // Cargo sets LD_LIBRARY_PATH, with which Deno refuses to run listed programs.
        spec.inherited = crate::InheritedEnv::Only(Vec::new());
        spec.environment = ["PROBE_A", "PROBE_AB", "PROBE_C"].map(|name| (name.into(), "set".into())).into();
        spec.environment.push(("DENO_DIR".into(), dir.join("cache").into()));
        spec.environment.push(("DENO_NO_UPDATE_CHECK".into(), "1".into()));
        Self { bench, spec, dir, listeners: [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap()) }
    }

    fn entries(&self, rows: &[PermissionCase]) -> Vec<PermissionEntry> {
        let [one, two] = self.listeners.each_ref().map(|listener| listener.local_addr().unwrap());
        let entry = |kind: &str, target: &str| {
            format!("{kind}={target}")
                .trim_end_matches('=')
                .replace("$DIR", self.dir.to_str().unwrap())
                .replace("$ONE", &one.to_string())
                .replace("$TWO", &two.to_string())
                .replace("$PORT", &two.port().to_string())
        };
        let entries = rows.iter().flat_map(|(kinds, target, matches)| {
            kinds.split(' ').map(|kind| PermissionEntry {
                text: entry(kind, target),
                matches: matches.split(' ').map(|probed| entry(kind, probed)).collect(),
            })
        });
        entries.collect()
    }

    async fn permitted_probes(self, permissions: &Permissions, probes: impl serde::Serialize) -> BTreeSet<String> {
        let spec = ScriptSpec { permissions: permissions.clone(), ..self.spec };
        let response =
            self.bench.pool.call(&spec, "probe", &json!({ "probes": probes }), &CallOptions::default()).await;
        self.bench.pool.shutdown().await;
        let response = response.unwrap_or_else(|error| panic!("{permissions:?}: {error}"));
        serde_json::from_value(response).unwrap()
    }
}

fn matched_probes<'a>(entries: impl IntoIterator<Item = &'a PermissionEntry>) -> BTreeSet<String> {
    entries.into_iter().flat_map(|entry| entry.matches.clone()).collect()
}

async fn check_random_sets(deno: PathBuf, rows: &[PermissionCase]) {
    let seeds = std::env::var("DENOBRIDGE_TEST_PERMISSION_SEEDS").map_or(30, |count| count.parse().unwrap());
    for seed in 0..seeds {
        let sandbox = Sandbox::new(deno.clone());
        let mut random = StdRng::seed_from_u64(seed);
        let mut entries = sandbox.entries(rows);
        entries.shuffle(&mut random);
        let all = random.random_bool(0.2);
        let [allow, deny] =
            [0.4, 0.2].map(|chance| entries.iter().filter(|_| random.random_bool(chance)).collect::<Vec<_>>());
        let texts = |entries: &[&PermissionEntry]| entries.iter().map(|entry| entry.text.clone()).collect();
        let permissions = Permissions { all, allow: texts(&allow), deny: texts(&deny) };

        let granted = if all { matched_probes(&entries) } else { matched_probes(allow) };
        let permitted = sandbox.permitted_probes(&permissions, matched_probes(&entries)).await;
        assert_eq!(permitted, &granted - &matched_probes(deny), "seed {seed}: {permissions:?}");
    }
}

fn permissions(allow: &str, deny: &str) -> Permissions {
    let list = |entries: &str| entries.split_terminator(';').map(str::to_owned).collect();
    Permissions { all: false, allow: list(allow), deny: list(deny) }
}

#[needs(deno, oldest_deno)]
#[tokio::test]
async fn oldest_deno_enforces_random_sets() {
    assert_eq!(query_version(&oldest_deno()).await.unwrap(), MINIMUM);
    check_random_sets(oldest_deno(), COMMON_CASES).await;
}

#[needs(deno)]
#[tokio::test]
async fn newest_deno_enforces_random_sets() {
    let is_recent = query_version(&deno()).await.unwrap() >= semver::Version::new(2, 4, 0);
    check_random_sets(deno(), &[COMMON_CASES, if is_recent { CASES_SINCE_2_4 } else { &[] }].concat()).await;
}

#[needs(deno, oldest_deno)]
#[tokio::test]
async fn shorthands_and_default_grants_respect_denials() {
    let variables = ["env=PROBE_A", "env=PROBE_C"];
    let imports = ["import=jsr.io:443", "import=esm.sh:443"];
    for (deno, allow, deny, probes, expected) in [
        (oldest_deno(), "all;env", "env=PROBE_A*", variables, Some("env=PROBE_C")),
        (oldest_deno(), "env", "all", variables, None),
        (deno(), "", "import", imports, None),
        (deno(), "", "import=jsr.io", imports, Some("import=esm.sh:443")),
        (deno(), "import=a.test", "import=a.test", imports, None),
    ] {
        let permitted = Sandbox::new(deno).permitted_probes(&permissions(allow, deny), probes).await;
        assert_eq!(Vec::from_iter(permitted), expected.as_slice(), "allow {allow}, deny {deny}");
    }
}

#[test]
fn rejects_ambiguous_entries() {
    let dir = tempfile::tempdir().unwrap();
    for name in ["Acme, Inc", "a/x,y,z", "b", "end,"] {
        std::fs::create_dir_all(dir.path().join(name)).unwrap();
    }
    let error = |allow, deny| permissions(allow, deny).validate(dir.path()).unwrap_err().to_string();
    for entry in ["read=Acme, Inc", "write=b,Acme, Inc/new/file,a", "ffi=a/x,y,z,b", "run=end,/tool"] {
        assert!(error(entry, "").contains("at its comma") && error("", entry).contains("at its comma"), "{entry}");
    }
    for entry in ["env=A, B", "read=", "read=a,,b", "read=~/.ssh", "write=b,a/*"] {
        assert!(error("", entry).starts_with("cannot deny"), "{entry}");
    }
    for entry in ["read=a,b", "read=/a,/b", "write=a/x,y", "env=a/x,y,z", "read=é,ü"] {
        assert_eq!(permissions(entry, entry).validate(dir.path()), Ok(()));
    }
}
