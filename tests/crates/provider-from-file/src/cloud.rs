//! The simulated cloud: a directory with one file per object and counter, which a case can read, edit or delete.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use denobridge_core::cty::Value;
use parking_lot::Mutex;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value as Json;

use crate::format::Condition;
use crate::schema::parse_value;

/// The directory, and this process's call count for each operation.
#[derive(Default)]
pub(crate) struct FakeCloud {
    /// Without a directory nothing is stored, and reads return the prior state.
    dir: Option<PathBuf>,
    counters: Mutex<BTreeMap<String, usize>>,
    calls: Mutex<BTreeMap<String, usize>>,
}

impl FakeCloud {
    /// A cloud in that folder.
    pub(crate) fn new(dir: Option<PathBuf>) -> Self {
        Self { dir, ..Self::default() }
    }

    /// Whether objects are stored.
    pub(crate) fn is_persistent(&self) -> bool {
        self.dir.is_some()
    }

    /// The object of that key.
    ///
    /// # Errors
    /// Its file cannot be read.
    pub(crate) fn load(&self, type_name: &str, key: &str) -> Result<Option<Json>> {
        let Some(file) = self.object_path(type_name, key) else { return Ok(None) };
        match fs::read(&file) {
            Ok(bytes) => serde_json::from_slice(&bytes).map(Some).with_context(|| file.display().to_string()),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error).with_context(|| file.display().to_string()),
        }
    }

    /// Stores an object.
    ///
    /// # Errors
    /// Its file cannot be written.
    pub(crate) fn store(&self, type_name: &str, key: &str, object: &Json) -> Result<()> {
        let Some(file) = self.object_path(type_name, key) else { return Ok(()) };
        if let Some(dir) = file.parent() {
            fs::create_dir_all(dir)?;
        }
        fs::write(&file, serde_json::to_vec_pretty(object)?).with_context(|| file.display().to_string())
    }

    /// Removes an object, if it is there.
    pub(crate) fn remove(&self, type_name: &str, key: &str) {
        if let Some(file) = self.object_path(type_name, key) {
            let _ = fs::remove_file(file);
        }
    }

    /// The next number of a counter, from 1.
    pub(crate) fn increment_counter(&self, name: &str) -> usize {
        let mut counters = self.counters.lock();
        let Some(dir) = &self.dir else {
            let counter = counters.entry(name.to_owned()).or_default();
            *counter += 1;
            return *counter;
        };
        let file = dir.join(format!("counter-{name}"));
        let next = fs::read_to_string(&file).ok().and_then(|text| text.trim().parse().ok()).unwrap_or(0) + 1;
        let _ = fs::create_dir_all(dir);
        let _ = fs::write(file, next.to_string());
        next
    }

    /// The number of this call of an operation, from 1.
    pub(crate) fn next_call_number(&self, operation: &str) -> usize {
        let mut calls = self.calls.lock();
        let call = calls.entry(operation.to_owned()).or_default();
        *call += 1;
        *call
    }

    /// Whether a condition is met in that call for that object.
    pub(crate) fn matches_condition(&self, condition: &Condition, call: usize, object: &Value) -> bool {
        let there = |name: &String| self.dir.as_ref().is_some_and(|dir| dir.join(name).exists());
        let equal = |(name, expected): (&String, &Json)| {
            let Some(value) = object.attribute(name) else { return false };
            parse_value(expected, &value.ty()).is_ok_and(|expected| expected == value.clone().without_marks_deep())
        };
        condition.file.as_ref().is_none_or(there)
            && !condition.no_file.as_ref().is_some_and(there)
            && condition.call.is_none_or(|wanted| wanted == call)
            && condition.attributes.iter().all(equal)
    }

    fn object_path(&self, type_name: &str, key: &str) -> Option<PathBuf> {
        let name = utf8_percent_encode(key, NON_ALPHANUMERIC).to_string().replace("%2D", "-").replace("%5F", "_");
        Some(self.dir.as_ref()?.join(type_name).join(format!("{name}.json")))
    }
}
