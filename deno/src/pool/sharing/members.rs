//! The scripts that a shared process may load.

use std::ffi::OsString;
use std::io;
use std::path::PathBuf;

use reqwest::Url;
use serde_json::Value;

use crate::command::{ConfigurationFile, Location};
use crate::imports::ScriptImports;
use crate::library;

const TEMPLATE: &str = include_str!("preload.js");
const SCRIPTS_PLACEHOLDER: &str = "/* SCRIPTS */";

/// Local scripts, each with the index by which requests name it.
#[derive(Clone)]
pub(in crate::pool) struct Members(Vec<(usize, Location)>);

impl Members {
    pub(super) fn new(paths: impl Iterator<Item = PathBuf>) -> Self {
        Self(paths.map(Location::File).enumerate().collect())
    }

    /// Keeps the scripts that take npm packages from the same place as `main`, because one flag selects it for all.
    pub(in crate::pool) fn compatible_with(mut self, main: &Location, configuration: &ConfigurationFile) -> Self {
        let imports = ScriptImports::for_script(configuration, main);
        if imports.project().has_package_json {
            let uses_cache = imports.needs_npm_cache();
            self.0.retain(|(_, other)| ScriptImports::for_script(configuration, other).needs_npm_cache() == uses_cache);
        }
        self
    }

    /// Returns the flag that gives a process the list. A Deno that lacks the flag fails to start, which ends sharing.
    pub(in crate::pool) fn preload_flag(&self) -> io::Result<OsString> {
        // Deno resolves literal specifiers in advance, so importing them needs no permission.
        let mut loaders = String::new();
        for (index, location) in &self.0 {
            if let Some(url) = location.file().and_then(|path| Url::from_file_path(path).ok()) {
                loaders.push_str(&format!("{index}: () => import({}),\n", Value::from(url.as_str())));
            }
        }

        let source = TEMPLATE.replace(SCRIPTS_PLACEHOLDER, &loaders);
        let mut flag = OsString::from("--preload=");
        flag.push(library::write_preload(&source)?);
        Ok(flag)
    }
}
