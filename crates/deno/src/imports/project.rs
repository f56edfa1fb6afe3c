//! The configuration files that Deno applies to a script.

use std::io;
use std::path::{Path, PathBuf};

use denobridge_core::hinted::Hinted;
use globset::GlobBuilder;
use jsonc_parser::ParseOptions;
use reqwest::Url;
use serde_json::Value as Json;

use super::import_map::ImportMap;
use crate::command::ConfigurationFile;
use denobridge_process::files::without_dots;
use denobridge_process::user_file;

/// The nearest folder with a `deno.json` or `package.json`, together with its workspace.
pub struct Project {
    /// The project directory, or `None` if no configuration applies.
    pub folder: Option<PathBuf>,
    /// The project's Deno configuration file, falling back to that of the workspace.
    pub config: Option<PathBuf>,
    /// Whether the folder or its workspace is a Node.js project.
    pub has_package_json: bool,
    /// The Deno configuration file of the workspace root, or of the project if it is not in a workspace.
    pub(super) root_config: Option<PathBuf>,
    settings: Json,
    pub(super) map: io::Result<ImportMap>,
}

impl Project {
    /// Discovers the project in the same way as Deno, searching upward from the absolute path `start`.
    pub fn find(configuration: &ConfigurationFile, start: Option<&Path>) -> Self {
        let (folder, config) = match (configuration, start.map(without_dots)) {
            (ConfigurationFile::File(file), _) => (file.parent().map(without_dots), Some(without_dots(file))),
            (ConfigurationFile::Discovered, Some(start)) => {
                // The nearest Deno or Node project wins, even if it has no Deno configuration file.
                let dir = start.ancestors().find(|dir| find_config(dir).is_some() || is_node_project(dir));
                (dir.map(Path::to_owned), dir.and_then(find_config))
            }
            _ => (None, None),
        };

        // A workspace member takes its settings from the workspace root.
        let workspace = folder.as_deref().and_then(workspace_root);
        let root_config = match workspace {
            Some(root) => find_config(root),
            None => config.clone(),
        };

        // Start from the root's import map. In a workspace, add the member's imports, scoped to the member's folder.
        let map = load_import_map(root_config.as_deref()).and_then(|mut map| {
            if workspace.is_some()
                && let Some(folder) = &folder
                && let Ok(member) = Url::from_directory_path(folder)
            {
                map.add_workspace_member(member, load_import_map(config.as_deref())?);
            }
            Ok(map)
        });

        Self {
            has_package_json: folder.as_deref().is_some_and(is_node_project) || workspace.is_some_and(is_node_project),
            settings: read_settings(root_config.as_deref()),
            config: config.or_else(|| root_config.clone()),
            folder,
            root_config,
            map,
        }
    }

    /// Returns the file that defines the project's `imports`: the Deno configuration or its local `importMap` file.
    pub fn import_map_file(&self) -> Option<PathBuf> {
        let config = self.config.as_deref()?;
        let settings = read_settings(Some(config));
        resolve_import_map_path(config, &settings).ok()
    }

    /// Returns the lock file that Deno uses, which may not exist yet.
    pub fn lock_file(&self) -> Option<PathBuf> {
        let root = self.root_config.as_deref()?.parent()?;

        let lock = &self.settings["lock"];
        let name = lock.as_str().or(lock["path"].as_str()).unwrap_or("deno.lock");
        Some(without_dots(&root.join(name)))
    }

    /// Returns the lock file, if it exists and Deno reads it.
    pub fn active_lock_file(&self) -> Option<PathBuf> {
        if self.settings["lock"] == false {
            return None;
        }
        self.lock_file().filter(|file| file.is_file())
    }

    /// Like [`Self::active_lock_file`], but also finds the lock file of a project that only has a `package.json`.
    pub(super) fn existing_lock_file(&self) -> Option<PathBuf> {
        if self.root_config.is_some() {
            return self.active_lock_file();
        }

        let dir = self.folder.as_deref()?;
        Some(workspace_root(dir).unwrap_or(dir).join("deno.lock")).filter(|file| file.is_file())
    }

    /// Returns a configuration file that Deno cannot parse because it starts with a byte order mark.
    pub fn config_with_bom(&self) -> Option<&Path> {
        self.config.iter().chain(&self.root_config).map(PathBuf::as_path).find(|file| has_byte_order_mark(file))
    }

    /// Explains Deno's "Unexpected token on line 1 column 1" for a configuration file that looks valid in an editor.
    pub fn encoding_error(&self) -> Option<Hinted> {
        let file = self.config_with_bom()?;
        let problem = format!("Deno cannot read {} because it starts with a byte order mark", file.display());
        Some(Hinted::new(problem).or_hint("save the file as UTF-8 without one"))
    }

    /// Returns the `.npmrc` of the workspace root, or of the project if it is not in a workspace.
    pub fn npmrc(&self) -> Option<PathBuf> {
        let dir = self.folder.as_deref()?;
        let root = workspace_root(dir).unwrap_or(dir);

        let path = root.join(".npmrc");
        path.is_file().then_some(path)
    }

    /// Returns `true` if Deno takes npm packages from `node_modules` only because it finds a `package.json`.
    pub(super) fn defaults_to_node_modules(&self) -> bool {
        self.has_package_json && self.settings["nodeModulesDir"].is_null() && self.settings["vendor"] != true
    }
}

/// Returns `true` if the file starts with a UTF-8 or UTF-16 byte order mark.
fn has_byte_order_mark(path: &Path) -> bool {
    let Ok(bytes) = std::fs::read(path) else { return false };
    matches!(bytes[..], [0xef, 0xbb, 0xbf, ..] | [0xff, 0xfe, ..] | [0xfe, 0xff, ..])
}

/// Reads JSON that may have comments and trailing commas.
fn read_jsonc(path: &Path) -> io::Result<Json> {
    let text = user_file::read_text(path).map_err(|error| io::Error::other(format!("{}: {error}", path.display())))?;

    // Deno's syntax is more lenient than that of `user_file::read_json`.
    jsonc_parser::parse_to_serde_value(&text, &ParseOptions::default())
        .map_err(|error| io::Error::other(format!("{}: {error}", path.display())))
}

/// Reads a configuration file. An invalid file is treated as empty, because Deno reports the error itself.
pub(super) fn read_settings(file: Option<&Path>) -> Json {
    file.and_then(|file| read_jsonc(file).ok()).unwrap_or_default()
}

fn find_config(dir: &Path) -> Option<PathBuf> {
    ["deno.json", "deno.jsonc"].into_iter().map(|name| dir.join(name)).find(|file| file.is_file())
}

fn is_node_project(dir: &Path) -> bool {
    dir.join("package.json").is_file()
}

/// Returns the root of the Deno or npm workspace that lists `dir` as a member.
fn workspace_root(dir: &Path) -> Option<&Path> {
    for root in dir.ancestors().skip(1) {
        // Deno lists members in `workspace` or `workspace.members`, and npm lists them in `workspaces`.
        let deno = read_settings(find_config(root).as_deref());
        let node = read_settings(Some(&root.join("package.json")));
        let member_lists = [&deno["workspace"], &deno["workspace"]["members"], &node["workspaces"]];
        let patterns = member_lists.into_iter().filter_map(Json::as_array).flatten().filter_map(Json::as_str);

        let member = dir.strip_prefix(root).unwrap_or(dir);
        for pattern in patterns {
            let pattern = pattern.trim_start_matches("./").trim_end_matches('/');
            if let Ok(glob) = GlobBuilder::new(pattern).literal_separator(true).build()
                && glob.compile_matcher().is_match(member)
            {
                return Some(root);
            }
        }
    }
    None
}

/// Returns the path of the file that holds the import map of `config`.
fn resolve_import_map_path(config: &Path, settings: &Json) -> io::Result<PathBuf> {
    let Some(import_map) = settings["importMap"].as_str() else { return Ok(config.to_owned()) };

    // Deno ignores `importMap` in a configuration that has `imports` or `scopes`.
    if !settings["imports"].is_null() || !settings["scopes"].is_null() {
        return Ok(config.to_owned());
    }

    if let Ok(url) = file_url(config)?.join(import_map)
        && url.scheme() == "file"
        && let Ok(path) = url.to_file_path()
    {
        return Ok(path);
    }
    Err(io::Error::other(format!("`importMap` in {} is not a local file", config.display())))
}

fn load_import_map(config: Option<&Path>) -> io::Result<ImportMap> {
    let Some(config) = config else { return Ok(ImportMap::default()) };

    let settings = read_jsonc(config)?;
    let path = resolve_import_map_path(config, &settings)?;

    let document = read_jsonc(&path)?;
    let map = ImportMap::parse(&document, &file_url(&path)?);

    // Deno only expands package subpaths for imports that are declared in the configuration file itself.
    if path == config {
        return Ok(map.with_package_subpaths());
    }
    Ok(map)
}

fn file_url(path: &Path) -> io::Result<Url> {
    Url::from_file_path(path).map_err(|()| io::Error::other(format!("{} is not an absolute path", path.display())))
}
