//! The interface to the cache for `providers schema -json`, which starts every provider of a root module.

use std::collections::BTreeMap;
use std::path::PathBuf;

/// A `providers schema -json` command.
pub struct SchemaQuery {
    /// The path of Terraform or OpenTofu.
    pub tool: PathBuf,
    /// The directory in which the tool starts, before it handles `-chdir`.
    pub working_dir: PathBuf,
    /// The directory of the configuration.
    pub root_module: PathBuf,
    /// The tool's whole environment.
    pub variables: Vec<(String, String)>,
}

/// Returns the entry for a query, or `None` if its output must not be cached.
pub type OpenSchemaEntry = fn(SchemaQuery) -> Option<Box<dyn SchemaEntry>>;

/// The parts of an entry, by name. Each can be read without the others.
pub type SchemaSections = BTreeMap<String, Vec<u8>>;

/// The cached schemas of one root module.
pub trait SchemaEntry: Send + Sync {
    /// Returns `true` if schemas have been stored.
    fn exists(&self) -> bool;

    /// Reads the named sections. Returns `None` if any of them is missing or corrupt.
    fn load(&self, names: &[String]) -> Option<SchemaSections>;

    /// Replaces all sections. A failure only costs time, so it is ignored.
    fn save(&self, sections: &SchemaSections);
}
