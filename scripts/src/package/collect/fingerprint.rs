//! Detects changes to script code without running Deno.
//!
//! Without permissions, a script can only load literal specifiers and import map targets. The fingerprint therefore
//! follows every quoted path recursively. Including a file that is not an import only causes an extra cache miss.
//! Remote modules are pinned by `deno.lock` or by Deno's cache.

use std::collections::{BTreeMap, HashSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use memchr::{memchr2, memchr3_iter};
use reqwest::Url;
use sha2::{Digest as _, Sha256};

use denobridge_deno::command::ConfigurationFile;
use denobridge_deno::imports::library_copy::is_in_replaced_copy;
use denobridge_deno::library;
use denobridge_process::files::without_dots;

/// The maximum number of files in a module graph. A larger graph is unlikely to be a package, and is not cached.
const MAX_FILES: usize = 5000;
/// The maximum total size of the files in a module graph.
const MAX_BYTES: u64 = 64 << 20;
/// Extensions of source files.
pub(super) const CODE_EXTENSIONS: [&str; 8] = ["ts", "mts", "cts", "tsx", "js", "mjs", "cjs", "jsx"];
/// Extensions of files that may map imports.
const CONFIG_EXTENSIONS: [&str; 2] = ["json", "jsonc"];
/// Files that Deno discovers in a script's directory or its parents.
const CONFIG_FILES: [&str; 5] = ["deno.json", "deno.jsonc", "package.json", "import_map.json", "deno.lock"];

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
            files.add(path);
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
}

impl FileCollector {
    /// Adds the file at `path`, if it exists.
    fn add(&mut self, path: &Path) {
        // Deno also resolves imports lexically. Counting a file twice through different paths is harmless.
        let path = without_dots(path);
        let is_new = self.hashes.len() <= MAX_FILES && self.seen.insert(path.clone());

        // Scripts do not run a copy of the library that only serves editors.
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
            } else if has_extension(&path, &CODE_EXTENSIONS) || has_extension(&path, &CONFIG_EXTENSIONS) {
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

            // Instead of parsing the file, treat every string literal as a possible reference to another file.
            let dir = path.parent()?;
            let text = String::from_utf8_lossy(&content);
            if has_extension(&path, &CODE_EXTENSIONS) {
                for literal in string_literals(&text) {
                    self.follow_import(dir, &literal);
                }
            } else if has_extension(&path, &CONFIG_EXTENSIONS) {
                for literal in string_literals(&text) {
                    self.follow_config_path(dir, &literal);
                }
            }
        }

        Some(self.hashes.into_iter().filter_map(|(path, digest)| Some((path, digest?))).collect())
    }

    fn follow_import(&mut self, dir: &Path, literal: &StringLiteral<'_>) {
        let path = match literal.text {
            url if url.starts_with("file://") => Url::parse(url).ok().and_then(|url| url.to_file_path().ok()),
            path if path.starts_with("./") || path.starts_with("../") => Some(dir.join(percent_decode(path))),
            path if path.starts_with('/') => Some(PathBuf::from(path)),
            _ => None,
        };
        let Some(path) = path else { return };

        // Deno considers every module that a template literal could match.
        if literal.is_prefix {
            let prefix_dir = if literal.text.ends_with('/') { &path } else { path.parent().unwrap_or(&path) };
            self.add_dir(prefix_dir);
            return;
        }

        self.add(&path);

        // Most literals that look like paths belong to an API, so avoid searching folders that do not exist.
        if has_extension(&path, &CONFIG_EXTENSIONS) || !without_dots(&path).parent().is_some_and(Path::is_dir) {
            return;
        }

        // Sloppy imports may omit the extension, or use `.js` for a `.ts` file.
        for extension in CODE_EXTENSIONS {
            self.add(&path.with_extension(extension));
        }
    }

    fn follow_config_path(&mut self, dir: &Path, literal: &StringLiteral<'_>) {
        // For a glob such as the workspace member `packages/*`, follow the path before the wildcard. Skip URLs and
        // specifiers such as `npm:zod`.
        let text = literal.text.split('*').next().unwrap_or_default();
        if text.is_empty() || text.contains(':') {
            return;
        }

        let path = dir.join(text);
        if path.is_dir() {
            self.add_dir(&path);
        } else {
            self.add(&path);
        }
    }
}

/// A string literal.
pub(super) struct StringLiteral<'t> {
    pub(super) text: &'t str,
    /// Whether this is the constant prefix of a template literal.
    is_prefix: bool,
}

/// Returns the text between each quote and the next matching quote on its line.
///
/// Every quote is treated as an opening quote.
pub(super) fn string_literals(text: &str) -> impl Iterator<Item = StringLiteral<'_>> {
    memchr3_iter(b'"', b'\'', b'`', text.as_bytes()).filter_map(|start| {
        let quote = text.as_bytes()[start];
        let rest = &text[start + 1..];
        let end = memchr2(quote, b'\n', rest.as_bytes())?;

        // A specifier's query and fragment are not part of the file path.
        let literal = &rest[..end];
        let path = &literal[..memchr2(b'?', b'#', literal.as_bytes()).unwrap_or(end)];

        match path.split_once("${") {
            Some((prefix, _)) => Some(StringLiteral { text: prefix, is_prefix: quote == b'`' }),
            None => Some(StringLiteral { text: path, is_prefix: false }),
        }
    })
}

pub(super) fn percent_decode(path: &str) -> String {
    percent_encoding::percent_decode_str(path).decode_utf8_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_all_quoted_paths() {
        let seen =
            |text| string_literals(text).map(|literal: StringLiteral<'_>| literal.text.to_owned()).collect::<Vec<_>>();
        let text = "/* don't */ import x from \"./a.ts\"; // isn't\nimport('./b.ts')\n`./parts/${name}.ts`";
        for path in ["./a.ts", "./b.ts", "./parts/"] {
            assert!(seen(text).contains(&path.to_owned()), "{path}: {:?}", seen(text));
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
        let reachable_files = |content: &str| {
            let temp = tempfile::tempdir().unwrap();
            let copy = temp.path().join(library::VENDOR_DIR);
            let original = BTreeMap::from([(PathBuf::from("mod.ts"), b"original".to_vec())]);

            fs::create_dir(&copy).unwrap();
            fs::write(copy.join(".gitignore"), denobridge_deno::imports::library_copy::gitignore(&original)).unwrap();
            fs::write(copy.join("mod.ts"), content).unwrap();
            fs::write(temp.path().join("a.ts"), "import './denobridge-sdk/mod.ts';").unwrap();

            let mut files = FileCollector::default();
            files.add(&temp.path().join("a.ts"));
            files.into_reachable_digests().unwrap().len()
        };

        assert_eq!(reachable_files("original"), 1);
        assert_eq!(reachable_files("edited"), 2);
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
