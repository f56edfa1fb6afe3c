//! The scripts of one shared process, and the module that serves them.
//!
//! That module is preloaded and never finishes, so Deno does not load the main module. The main module's path only
//! selects the Deno project.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

use reqwest::Url;
use rustc_hash::{FxHashMap, FxHashSet};
use serde_json::Value;

use crate::command::{ConfigurationFile, Location};
use crate::http::Transport;
use crate::imports::{ImportProfile, Project};
use crate::library;
use crate::pool::ScriptSpec;
use crate::release::{CONFIG_FILE, ReleaseDir};

/// The file name of the main module, which need not exist. Logs show it for output that belongs to no call.
const MAIN_MODULE: &str = "shared-process.ts";

/// The module of the library that serves the scripts.
const SERVER_MODULE: &str = "src/shared_process.ts";

/// Local scripts with equal settings and the same way to resolve imports.
pub(in crate::pool) struct Group {
    /// The scripts, in the order of the indexes by which requests name them.
    pub scripts: Vec<Location>,
    library: PathBuf,
}

impl Group {
    /// Returns each group of two or more scripts, with the specs of its members.
    pub(super) fn form(scripts: &FxHashSet<ScriptSpec>) -> Vec<(Self, Vec<ScriptSpec>)> {
        let mut projects = FxHashMap::default();
        let mut groups: FxHashMap<_, Vec<ScriptSpec>> = FxHashMap::default();

        for spec in scripts {
            let Some(dir) = local_dir(spec) else { continue };
            let project = projects.entry((dir, &spec.config_file)).or_insert_with(|| find_project(dir, spec));

            let location = Location::File(PathBuf::from(&spec.script));
            if let Some(profile) = ImportProfile::of_script(project, &location) {
                groups.entry((settings(spec), profile)).or_default().push(spec.clone());
            }
        }

        let to_group = |((_, profile), mut specs): ((ScriptSpec, ImportProfile), Vec<ScriptSpec>)| {
            specs.sort_by(|left, right| left.script.cmp(&right.script));

            let scripts = specs.iter().map(|spec| Location::File(PathBuf::from(&spec.script))).collect();
            (Self { scripts, library: profile.library }, specs)
        };
        groups.into_iter().filter(|(_, specs)| specs.len() > 1).map(to_group).collect()
    }

    /// Returns the path of the main module, in the innermost directory that contains every script.
    pub(in crate::pool) fn main_module(&self) -> PathBuf {
        let files: Vec<&Path> = self.scripts.iter().filter_map(Location::file).collect();

        let mut dirs = files.iter().flat_map(|file| file.ancestors().skip(1));
        let common = dirs.find(|dir| files.iter().all(|file| file.starts_with(dir)));
        common.unwrap_or(Path::new("")).join(MAIN_MODULE)
    }

    /// Returns the flag that makes a process serve the scripts.
    pub(in crate::pool) fn preload_flag(&self) -> io::Result<OsString> {
        let server = specifier(&self.library.join(SERVER_MODULE))?;
        let mut source = format!("import {{ serveScripts }} from {server};\n\nawait serveScripts([\n");

        // Deno resolves literal specifiers in advance, so importing them needs no permission.
        for script in self.scripts.iter().filter_map(Location::file) {
            source.push_str(&format!("  () => import({}),\n", specifier(script)?));
        }
        source.push_str("]);\n");

        let mut flag = OsString::from("--preload=");
        flag.push(library::write_preload(&source)?);
        Ok(flag)
    }
}

/// Returns the directory of a script, unless its settings or its source require a process of its own.
fn local_dir(spec: &ScriptSpec) -> Option<&Path> {
    let path = Path::new(&spec.script);
    let can_share = path.is_absolute() && !spec.fresh && spec.transport != Transport::Http;

    path.parent().filter(|_| can_share && !uses_main_module(path))
}

/// Returns `true` if a script's source mentions a value that differs unless the script is the main module.
fn uses_main_module(script: &Path) -> bool {
    let source = std::fs::read_to_string(script).unwrap_or_default();
    ["import.meta.main", "Deno.mainModule"].iter().any(|name| source.contains(name))
}

fn find_project(dir: &Path, spec: &ScriptSpec) -> Project {
    let configuration = match ReleaseDir::containing(dir) {
        Some(release) => ConfigurationFile::File(release.root().join(CONFIG_FILE)),
        None => {
            let working_dir = spec.working_directory.as_deref().unwrap_or(Path::new("."));
            ConfigurationFile::parse(spec.config_file.as_deref(), working_dir).unwrap_or(ConfigurationFile::Off)
        }
    };

    Project::find(&configuration, Some(dir))
}

/// Returns the spec without its script, and with its permissions in a fixed order.
fn settings(spec: &ScriptSpec) -> ScriptSpec {
    let mut settings = ScriptSpec { script: String::new(), ..spec.clone() };
    settings.permissions.allow.sort();
    settings.permissions.deny.sort();
    settings
}

/// Returns the URL of a module as a string literal.
fn specifier(path: &Path) -> io::Result<Value> {
    let url =
        Url::from_file_path(path).map_err(|()| io::Error::other(format!("{} is not absolute", path.display())))?;
    Ok(url.as_str().into())
}
