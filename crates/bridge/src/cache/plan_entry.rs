//! Stores the schemas of a root module, so that a plan reads only the types that it uses.
//!
//! An entry has a line with a checksum, a line with the index, and then the sections. The checksum covers the key and the
//! index, which has a checksum for each section.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead as _, BufReader, Read as _, Seek as _, SeekFrom};

use denobridge_integrations::{SchemaEntry, SchemaQuery, SchemaSections};
use denobridge_registry::{Checksum, Environment};
use serde::{Deserialize, Serialize};

use super::entry::{SchemaCache, record_use};
use super::key::CacheKey;
use super::plan_key::PlanKeyInputs;

struct PlanEntry {
    cache: SchemaCache,
    inputs: PlanKeyInputs,
    key: CacheKey,
}

/// The position of a section after the index.
#[derive(Serialize, Deserialize)]
struct Location {
    offset: u64,
    length: u64,
    checksum: String,
}

/// Returns the entry for a `providers schema` command, or `None` if its output must not be cached.
pub fn open_plan_entry(query: SchemaQuery) -> Option<Box<dyn SchemaEntry>> {
    let SchemaQuery { tool, working_dir, root_module, variables } = query;
    let environment = Environment::new(variables, working_dir);
    let cache = SchemaCache::from_environment(&environment).ok()??;

    let inputs = PlanKeyInputs { tool, root_module, environment };
    Some(Box::new(PlanEntry { cache, key: inputs.key()?, inputs }))
}

impl PlanEntry {
    /// Returns `true` if the inputs are unchanged. Otherwise, the tool may have started other providers.
    fn is_fresh(&self) -> bool {
        self.inputs.key().as_ref() == Some(&self.key)
    }

    fn header(&self, index: &str) -> String {
        let checksum = Checksum::of(format!("{} {index}", self.key.name).as_bytes());
        format!("{checksum}\n")
    }
}

impl SchemaEntry for PlanEntry {
    fn exists(&self) -> bool {
        self.cache.path(&self.key).is_file()
    }

    fn load(&self, names: &[String]) -> Option<SchemaSections> {
        if !self.exists() || !self.is_fresh() {
            return None;
        }

        let path = self.cache.path(&self.key);
        let mut file = BufReader::new(File::open(&path).ok()?);
        let mut header = String::new();
        let mut index = String::new();
        file.read_line(&mut header).ok()?;
        file.read_line(&mut index).ok()?;
        if header != self.header(&index) {
            return None;
        }

        let locations: BTreeMap<String, Location> = serde_json::from_str(&index).ok()?;
        let start = file.stream_position().ok()?;

        let mut sections = SchemaSections::new();
        for name in names {
            let location = locations.get(name)?;
            file.seek(SeekFrom::Start(start.checked_add(location.offset)?)).ok()?;

            let mut content = Vec::new();
            file.by_ref().take(location.length).read_to_end(&mut content).ok()?;
            if Checksum::of(&content).to_string() != location.checksum {
                return None;
            }
            sections.insert(name.clone(), content);
        }

        // The cache may be read-only.
        let _ = record_use(&path);
        Some(sections)
    }

    fn save(&self, sections: &SchemaSections) {
        if !self.is_fresh() {
            return;
        }

        let mut locations = BTreeMap::new();
        let mut offset = 0;
        for (name, content) in sections {
            let length = content.len() as u64;
            locations.insert(name, Location { offset, length, checksum: Checksum::of(content).to_string() });
            offset += length;
        }

        let Ok(json) = serde_json::to_string(&locations) else { return };
        let index = format!("{json}\n");
        let header = self.header(&index);

        let mut parts = vec![header.as_bytes(), index.as_bytes()];
        parts.extend(sections.values().map(Vec::as_slice));
        let _ = self.cache.write(&self.key, &parts);
    }
}
