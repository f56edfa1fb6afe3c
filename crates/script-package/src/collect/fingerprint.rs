//! Detects changes to script code without running Deno.
//!
//! Without permissions, a script can only load the local modules that Deno finds before it runs: literal specifiers,
//! import map targets, and the matches of a computed specifier that starts with `./`, `../` or a `file:` URL. The
//! fingerprint follows those recursively. Deno denies any other computed import, so its target cannot affect a schema.
//! Remote modules are pinned by `deno.lock` or by Deno's cache.

use std::collections::{BTreeMap, HashSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use denobridge_deno::command::ConfigurationFile;
use denobridge_deno::imports::library_copy::is_in_replaced_copy;
use denobridge_deno::imports::{Specifier, specifiers};
use denobridge_deno::library;
use denobridge_process::files::without_dots;
use denobridge_process::user_file;
use reqwest::Url;
use serde_json::Value as Json;
use sha2::{Digest as _, Sha256};

/// The maximum number of files in a module graph. A larger graph is unlikely to be a package, and is not cached.
const MAX_FILES: usize = 5000;
/// The maximum total size of the files in a module graph.
const MAX_BYTES: u64 = 64 << 20;
/// Extensions of source files.
pub(super) const CODE_EXTENSIONS: [&str; 8] = ["ts", "mts", "cts", "tsx", "js", "mjs", "cjs", "jsx"];
/// Extensions of JSON modules and configuration files.
const JSON_EXTENSIONS: [&str; 2] = ["json", "jsonc"];
/// Files that Deno discovers in a script's directory or its parents.
const CONFIG_FILES: [&str; 5] = ["deno.json", "deno.jsonc", "package.json", "import_map.json", "deno.lock"];
/// The fields of a configuration file whose values decide which code an import loads.
const RESOLUTION_FIELDS: [&str; 11] = [
    "compilerOptions",
    "exports",
    "imports",
    "links",
    "lock",
    "main",
    "module",
    "patch",
    "scopes",
    "workspace",
    "workspaces",
];

/// The roots of the module graph.
pub(super) struct ModuleRoots<'g> {
    pub(super) configuration: &'g ConfigurationFile,
    /// The package directory, or `None` for remote scripts.
    pub(super) dir: Option<&'g Path>,
    /// Paths relative to `dir`, or URLs.
    pub(super) files: &'g [String],
}

/// Separate digests for code and for lock files, which Deno may rewrite.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Fingerprint {
    code: String,
    locks: String,
}

impl Fingerprint {
    /// Returns `true` if the fingerprints are equal, ignoring lock files.
    pub(super) fn has_same_code(&self, other: &Self) -> bool {
        self.code == other.code
    }

    /// Returns the combined digest in hexadecimal.
    pub(super) fn digest(&self) -> String {
        hex::encode(Sha256::digest(format!("{}{}", self.code, self.locks)))
    }
}

impl ModuleRoots<'_> {
    /// Computes the fingerprint of the module graph. Returns `None` if changes cannot be detected reliably.
    pub(super) fn fingerprint(&self, program: &Path) -> Option<Fingerprint> {
        let mut files = FileCollector::default();
        if let ConfigurationFile::File(path) = self.configuration {
            files.add_config_files(path.parent()?);
            files.follow_config(path)?;
        }

        if let Some(dir) = self.dir {
            let mut visited = HashSet::new();
            for file in self.files {
                let path = dir.join(file);
                files.add(&path);

                // Deno discovers configuration files in every parent directory of a script.
                for ancestor in path.ancestors().skip(1) {
                    if !visited.insert(ancestor.to_path_buf()) {
                        break;
                    }
                    files.add_config_files(ancestor);
                }
            }
        } else if !files.has_lock_file() {
            // Without a lock file, remote scripts can change unnoticed.
            return None;
        }
        let digests = files.into_reachable_digests()?;

        // The schemas also depend on the programs that collect them.
        let mut code = Sha256::new();
        code.update(env!("CARGO_PKG_VERSION"));
        code.update(include_str!("collector.ts"));
        code.update(&*library::DIGEST);
        code.update(executable_identity(program)?);
        code.update(format!("{:?}{:?}", self.configuration, self.files));

        // Hash lock files separately from the code, because Deno may rewrite them.
        let mut locks = Sha256::new();
        for (path, digest) in digests {
            let hasher = if is_lock_file(&path) { &mut locks } else { &mut code };
            hasher.update(format!("{path:?}"));
            hasher.update(digest);
        }

        Some(Fingerprint { code: hex::encode(code.finalize()), locks: hex::encode(locks.finalize()) })
    }
}

/// Identifies the Deno executable without running it.
fn executable_identity(program: &Path) -> Option<String> {
    let metadata = program.metadata().ok()?;
    let modified = metadata.modified().ok()?.duration_since(SystemTime::UNIX_EPOCH).ok()?;
    Some(format!("{program:?} {} {}", metadata.len(), modified.as_nanos()))
}

fn is_lock_file(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "lock")
}

pub(super) fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension().and_then(|extension| extension.to_str()).is_some_and(|extension| extensions.contains(&extension))
}

/// Collects the files of a module graph and their digests.
#[derive(Default)]
struct FileCollector {
    hashes: BTreeMap<PathBuf, Option<[u8; 32]>>,
    pending: Vec<PathBuf>,
    /// The paths that were already checked. Most scripts in a package refer to the same files.
    seen: HashSet<PathBuf>,
    /// The configuration files whose paths were already followed.
    followed_configs: HashSet<PathBuf>,
}

impl FileCollector {
    /// Adds the file at `path`, if it exists.
    fn add(&mut self, path: &Path) {
        // Deno also resolves imports lexically. Counting a file twice through different paths is harmless.
        let path = without_dots(path);
        let is_new = self.hashes.len() <= MAX_FILES && self.seen.insert(path.clone());

        // Only a stored package runs its copy of the library.
        if is_new && path.is_file() && !is_in_replaced_copy(&path) {
            self.hashes.insert(path.clone(), None);
            self.pending.push(path);
        }
    }

    fn add_config_files(&mut self, dir: &Path) {
        for name in CONFIG_FILES {
            self.add(&dir.join(name));
        }
    }

    /// Adds all code under a directory, except hidden directories and `node_modules`.
    fn add_dir(&mut self, dir: &Path) {
        let Ok(entries) = fs::read_dir(dir) else { return };
        for entry in entries.flatten() {
            let Ok(file_type) = entry.file_type() else { continue };
            let path = entry.path();

            // Symlinks to directories are skipped because they may form a cycle.
            if file_type.is_dir() {
                let name = entry.file_name();
                let is_excluded =
                    name.to_string_lossy().starts_with('.') || name == "node_modules" || is_in_replaced_copy(&path);
                if !is_excluded && self.hashes.len() <= MAX_FILES {
                    self.add_dir(&path);
                }
            } else if has_extension(&path, &CODE_EXTENSIONS) || has_extension(&path, &JSON_EXTENSIONS) {
                self.add(&path);
            }
        }
    }

    fn has_lock_file(&self) -> bool {
        self.hashes.keys().any(|path| is_lock_file(path))
    }

    /// Returns the digests of all reachable files.
    fn into_reachable_digests(mut self) -> Option<BTreeMap<PathBuf, [u8; 32]>> {
        let mut bytes = 0;
        while let Some(path) = self.pending.pop() {
            bytes += path.metadata().ok()?.len();
            if bytes > MAX_BYTES || self.hashes.len() > MAX_FILES {
                return None;
            }

            let content = fs::read(&path).ok()?;
            self.hashes.insert(path.clone(), Some(Sha256::digest(&content).into()));

            if has_extension(&path, &CODE_EXTENSIONS) {
                for specifier in specifiers(&String::from_utf8_lossy(&content)) {
                    self.follow_import(path.parent()?, &specifier);
                }
            } else if !is_lock_file(&path) && CONFIG_FILES.iter().any(|name| path.ends_with(name)) {
                self.follow_config(&path)?;
            }
        }

        Some(self.hashes.into_iter().filter_map(|(path, digest)| Some((path, digest?))).collect())
    }

    fn follow_import(&mut self, dir: &Path, specifier: &Specifier<'_>) {
        let path = match specifier.text {
            url if url.starts_with("file://") => file_url_path(url),
            path if path.starts_with("./") || path.starts_with("../") => Some(dir.join(percent_decode(path))),
            path if path.starts_with('/') && !specifier.is_prefix => Some(PathBuf::from(percent_decode(path))),
            _ => None,
        };
        let Some(path) = path else { return };

        // Deno considers every module that a computed specifier could match, but never searches the root directory.
        if specifier.is_prefix {
            let prefix_dir = if specifier.text.ends_with('/') { &path } else { path.parent().unwrap_or(&path) };
            if without_dots(prefix_dir).parent().is_some() {
                self.add_dir(prefix_dir);
            }
            return;
        }

        self.add(&path);
        if has_extension(&path, &JSON_EXTENSIONS) {
            return;
        }

        // Sloppy imports may omit the extension, or use `.js` for a `.ts` file.
        for extension in CODE_EXTENSIONS {
            self.add(&path.with_extension(extension));
        }
    }

    /// Adds a configuration file and the code that it maps. Returns `None` if the file cannot be parsed.
    fn follow_config(&mut self, path: &Path) -> Option<()> {
        let path = without_dots(path);
        if !path.is_file() || !self.followed_configs.insert(path.clone()) {
            return Some(());
        }
        self.add(&path);

        // Deno accepts an empty file.
        let text = user_file::read_json(&path).ok()?;
        if text.trim().is_empty() {
            return Some(());
        }

        let config: Json = serde_json::from_str(&text).ok()?;
        let dir = path.parent()?;
        for field in RESOLUTION_FIELDS {
            self.follow_config_value(dir, &config[field]);
        }

        match config["importMap"].as_str().and_then(|target| config_path(dir, target)) {
            Some(import_map) => self.follow_config(&import_map),
            None => Some(()),
        }
    }

    fn follow_config_value(&mut self, dir: &Path, value: &Json) {
        match value {
            Json::Array(values) => values.iter().for_each(|value| self.follow_config_value(dir, value)),
            Json::Object(fields) => fields.values().for_each(|value| self.follow_config_value(dir, value)),
            Json::String(text) => match config_path(dir, text) {
                Some(path) if path.is_dir() => self.add_dir(&path),
                Some(path) => self.add(&path),
                None => {}
            },
            _ => {}
        }
    }
}

/// Resolves a path in a configuration file. Returns `None` for remote URLs and specifiers such as `npm:zod`.
fn config_path(dir: &Path, text: &str) -> Option<PathBuf> {
    if text.starts_with("file://") {
        return file_url_path(text);
    }
    if text.is_empty() || text.contains(':') {
        return None;
    }

    // For a glob such as the workspace member `packages/*`, follow the path before the wildcard.
    let constant = text.split('*').next()?;
    Some(dir.join(percent_decode(constant)))
}

fn file_url_path(url: &str) -> Option<PathBuf> {
    Url::parse(url).ok()?.to_file_path().ok()
}

pub(super) fn percent_decode(path: &str) -> String {
    percent_encoding::percent_decode_str(path).decode_utf8_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns whether the fingerprint of `infra/a.ts` includes `other/b.ts`. `ROOT` stands for their parent.
    fn tracks_other_dir(files: &[(&str, &str)]) -> bool {
        let temp = tempfile::tempdir().unwrap();
        let root = temp.path().to_str().unwrap().replace('\\', "/");
        for (name, text) in [("infra/a.ts", ""), ("other/b.ts", "")].iter().chain(files) {
            let path = temp.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text.replace("ROOT", &root)).unwrap();
        }

        let mut collector = FileCollector::default();
        collector.add(&temp.path().join("infra/a.ts"));
        collector.add_config_files(&temp.path().join("infra"));
        collector.into_reachable_digests().unwrap().keys().any(|path| path.ends_with("other/b.ts"))
    }

    #[test]
    fn follows_only_imports() {
        for (source, is_tracked) in [
            ("import(`../other/${name}.ts`)", true),
            ("import('../other/' + name + '.ts')", true),
            ("import(`file://${path}`)", false),
            ("get(`ROOT/other/${id}`)", false),
            ("get(`../other/${id}`)", false),
            ("Deno.readTextFile('../other/b.ts')", false),
        ] {
            assert_eq!(tracks_other_dir(&[("infra/a.ts", source)]), is_tracked, "{source}");
        }
    }

    #[test]
    fn follows_only_mapped_paths() {
        let map = ("infra/map.json", r#"{"imports": {"b": "../other/b.ts"}}"#);

        for (config, is_tracked) in [
            (r#"{"importMap": "./map.json"}"#, true),
            (r#"{"links": ["../other"], /* Mine. */ }"#, true),
            (r#"{"imports": {"../other/": "./"}}"#, false),
            (r#"{"exclude": ["../other"]}"#, false),
            ("", false),
        ] {
            assert_eq!(tracks_other_dir(&[("infra/deno.json", config), map]), is_tracked, "{config}");
        }
    }

    #[test]
    fn tracks_imports_in_any_dir() {
        let temp = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| {
            let path = temp.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        };
        write("deno", "");
        write("infra/a.ts", "import '../shared/b.ts'; import 'mapped'; await import(`./parts/${1}.ts`);");
        write("infra/deno.json", r#"{"imports": {"mapped": "../other/mod.ts", "@/": "./all/"}}"#);
        for name in ["shared/b.ts", "shared/c.ts", "other/mod.ts", "infra/all/d.ts", "infra/parts/1.ts", "apart.ts"] {
            write(name, if name == "shared/b.ts" { "export * from \"./c.ts\"" } else { "" });
        }
        let dir = temp.path().join("infra");
        let files = ["a.ts".to_owned()];
        let graph = ModuleRoots { configuration: &ConfigurationFile::Discovered, dir: Some(&dir), files: &files };
        let digest = || graph.fingerprint(&temp.path().join("deno")).unwrap();
        let mut last = digest();
        for name in ["infra/a.ts", "shared/b.ts", "shared/c.ts", "other/mod.ts", "infra/all/d.ts", "infra/parts/1.ts"] {
            write(name, &format!("{} // changed", fs::read_to_string(temp.path().join(name)).unwrap()));
            assert!(!Fingerprint::has_same_code(&last, &digest()), "{name}");
            last = digest();
        }
        write("apart.ts", "changed");
        assert_eq!(last, digest());
        write("infra/deno.lock", "{}");
        assert!(Fingerprint::has_same_code(&last, &digest()) && last.digest() != digest().digest());
    }

    #[test]
    fn reads_only_a_library_copy_that_runs() {
        let reachable_files = |is_stored: bool| {
            let temp = tempfile::tempdir().unwrap();
            let copy = temp.path().join(library::VENDOR_DIR);
            if is_stored {
                denobridge_deno::imports::library_copy::mark_stored(temp.path()).unwrap();
            }

            fs::create_dir(&copy).unwrap();
            fs::write(copy.join("mod.ts"), "edited").unwrap();
            fs::write(temp.path().join("a.ts"), "import './denobridge-sdk/mod.ts';").unwrap();

            let mut files = FileCollector::default();
            files.add(&temp.path().join("a.ts"));
            files.into_reachable_digests().unwrap().len()
        };

        assert_eq!(reachable_files(false), 1);
        assert_eq!(reachable_files(true), 2);
    }

    #[test]
    fn remote_scripts_require_lock_file() {
        let temp = tempfile::tempdir().unwrap();
        let path = |name: &str| temp.path().join(name);
        fs::write(path("deno"), "").unwrap();
        fs::write(path("deno.json"), "{}").unwrap();
        let files = ["https://example.com/a.ts".to_owned()];
        let configuration = ConfigurationFile::File(path("deno.json"));
        let graph = ModuleRoots { configuration: &configuration, dir: None, files: &files };
        assert_eq!(graph.fingerprint(&path("deno")), None);
        fs::write(path("deno.lock"), "{}").unwrap();
        assert!(graph.fingerprint(&path("deno")).is_some());
    }
}
