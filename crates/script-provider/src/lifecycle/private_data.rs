//! Declares the private data of a script's object: the key and the type of every entry.
//!
//! Data from any release must stay readable, so never change a key or the JSON of a type. Each entry is read and
//! written separately. An unknown or malformed entry therefore keeps its bytes, and does not affect the others.

use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;

use denobridge_core::Diagnostic;
use denobridge_framework::{PrivateData, PrivateDataError};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::ExtraFields;
use crate::client::protocol::Origin;

/// The entries of an object's private data. A `bool` entry is a mark: only its presence counts.
pub(crate) struct PrivateEntries {
    // Every resource.
    /// Marks an imported object until its first read. That read sends null for missing props.
    pub imported: Entry<bool>,
    /// Marks an object whose creation failed.
    pub unfinished: Entry<bool>,
    /// Marks the object of a failed create that needs no update, until a read has shown it.
    pub unseen: Entry<bool>,
    /// Marks an unfinished or unseen object that a refresh has missed.
    pub missed: Entry<bool>,
    /// The ID of a planned object. Terraform passes it on to the plan of a replacement.
    pub planned_id: Entry<String>,
    /// The object's current defaults from `modifyPlan`.
    pub applied_defaults: Entry<ExtraFields>,
    /// The defaults of the plan. They are stored separately, because a failed update must keep the current defaults.
    pub planned_defaults: Entry<ExtraFields>,
    /// The hash of the write-only props that the script last received.
    pub write_only_hash: Entry<SaltedHash>,
    /// The Go provider's hash of the write-only props.
    pub legacy_write_only_hash: Entry<LegacyHash>,
    /// The names of the write-only values that the plan of an update had.
    pub planned_write_only_names: Entry<BTreeSet<String>>,
    /// The ID of an object that has been moved but not yet adopted.
    pub takeover_id: Entry<String>,
    /// The digest of each trigger of the moved resource, by its path.
    pub takeover_triggers: Entry<BTreeMap<String, String>>,
    /// The script's digests of the values that its server has respelled. Only the script reads them.
    pub respelled_values: Entry<Json>,

    // The generic resource.
    /// The digest of each local module of the last applied script, by its URL relative to the script.
    pub imported_modules: Entry<BTreeMap<String, String>>,

    // Typed resources.
    /// How the object entered the state. The state lacks an unreadable prop after a create and after an import, but
    /// only a created object is known not to have a value for it.
    pub origin: Entry<Origin>,
    /// The Terraform names of the top-level props whose values the server chose. Without a readable entry, all props
    /// count as configured.
    pub omitted_props: Entry<BTreeSet<String>>,
    /// The values that the server or a default function added inside dynamic attributes.
    pub hidden_values: Entry<ExtraFields>,
    /// The outputs that differ from the prop of the same name, by that name.
    pub returned_outputs: Entry<BTreeMap<String, ReturnedOutput>>,
    /// Whether the last create or update had each `x-reset` prop in its configuration, by position.
    pub configured_resets: Entry<BTreeMap<String, bool>>,
    /// The positions of the server-chosen props that the last create or update had in its configuration.
    pub configured_computed: Entry<BTreeSet<String>>,
    /// Marks a plan that contains resets, for its apply. The mark never reaches the state.
    pub planned_resets: Entry<bool>,
    /// The portable hash of each stored hash of contents.
    pub portable_hashes: Entry<BTreeMap<String, String>>,
    /// The names of the unreadable props, at any depth, that the script had when it created the object.
    pub created_unreadable: Entry<BTreeSet<String>>,
    /// The paths of the props that a create or an update has set. A refresh never changes them.
    pub created_props: Entry<BTreeSet<String>>,
    /// The props and outputs that the last apply or refresh returned.
    pub prop_names: Entry<PropRecord>,
    /// The hash of each provider setting that selects the account, by its path in scripts.
    pub account_settings: Entry<BTreeMap<String, String>>,
    /// The hash of each provider setting that selects the server, by its path in scripts.
    pub server_settings: Entry<BTreeMap<String, String>>,

    // Ephemeral resources.
    /// The key of the resource in the table of leases.
    pub lease_key: Entry<String>,
    /// The script's own private data, or null.
    pub lease_data: Entry<Json>,
    /// The run settings of a generic component's script. `renew` and `close` receive no configuration.
    pub script_settings: Entry<Json>,
}

/// The key of each entry.
pub(crate) const PRIVATE: PrivateEntries = PrivateEntries {
    imported: Entry::new("imported"),
    unfinished: Entry::new("unfinished"),
    unseen: Entry::new("unseen"),
    missed: Entry::new("missed"),
    planned_id: Entry::new("planned_id"),
    applied_defaults: Entry::new("default_props"),
    planned_defaults: Entry::new("planned_default_props"),
    write_only_hash: Entry::new("write_only_props_digest"),
    legacy_write_only_hash: Entry::new("write_only_props_hash"),
    planned_write_only_names: Entry::new("planned_write_only_names"),
    takeover_id: Entry::new("takeover_id"),
    takeover_triggers: Entry::new("takeover_triggers"),
    respelled_values: Entry::new("respelled_values"),
    imported_modules: Entry::new("imported_modules"),
    origin: Entry::new("origin"),
    omitted_props: Entry::new("left_out_props"),
    hidden_values: Entry::new("hidden_props"),
    returned_outputs: Entry::new("returned_outputs"),
    configured_resets: Entry::new("configured_resets"),
    configured_computed: Entry::new("configured_computed"),
    planned_resets: Entry::new("planned_resets"),
    portable_hashes: Entry::new("portable_hashes"),
    created_unreadable: Entry::new("created_unreadable"),
    created_props: Entry::new("created_props"),
    prop_names: Entry::new("prop_names"),
    account_settings: Entry::new("provider_settings"),
    server_settings: Entry::new("server_settings"),
    lease_key: Entry::new("lease"),
    lease_data: Entry::new("data"),
    script_settings: Entry::new("script"),
};

/// A PBKDF2 hash and its salt, both in base64.
#[derive(Deserialize, Serialize)]
pub(crate) struct SaltedHash {
    pub salt: String,
    pub rounds: u32,
    pub hash: String,
}

/// A SHA-256 hash, in hexadecimal.
#[derive(Deserialize, Serialize)]
pub(crate) struct LegacyHash {
    pub hash: String,
}

/// An output that its attribute cannot show.
#[derive(PartialEq, Deserialize, Serialize)]
pub(crate) struct ReturnedOutput {
    /// The attribute's value. The record is void once a migration or an earlier release has changed that.
    pub shown: Json,
    pub returned: Json,
}

/// The paths of an object's props, with and without a value.
#[derive(Deserialize, Serialize)]
pub(crate) struct PropRecord {
    pub version: i64,
    pub present: BTreeSet<String>,
    pub unset: BTreeSet<String>,
    /// The outputs that have a value.
    pub outputs: BTreeSet<String>,
}

/// A key of the private data, whose value is a `T`.
pub(crate) struct Entry<T> {
    key: &'static str,
    value: PhantomData<T>,
}

impl<T: Serialize + DeserializeOwned> Entry<T> {
    const fn new(key: &'static str) -> Self {
        Self { key, value: PhantomData }
    }

    /// Returns the same entry without its type, to copy or edit a value in any format.
    pub(crate) fn untyped(&self) -> Entry<Json> {
        Entry::new(self.key)
    }

    /// Returns `true` if the entry has a value, even a malformed one.
    pub(crate) fn exists(&self, private: &PrivateData) -> bool {
        private.contains(self.key)
    }

    /// Returns the value, if there is one. Fails if it is malformed.
    pub(crate) fn try_load(&self, private: &PrivateData) -> Result<Option<T>, PrivateDataError> {
        private.get(self.key)
    }

    /// Returns the value, unless it is absent or malformed.
    pub(crate) fn load(&self, private: &PrivateData) -> Option<T> {
        self.try_load(private).ok().flatten()
    }

    pub(crate) fn load_or_default(&self, private: &PrivateData) -> T
    where
        T: Default,
    {
        self.load(private).unwrap_or_default()
    }

    pub(crate) fn set(&self, private: &mut PrivateData, value: &T) -> Result<(), PrivateDataError> {
        private.set(self.key, value)
    }

    /// Like [`set`](Self::set), but reports a failure as a diagnostic.
    pub(crate) fn store(&self, private: &mut PrivateData, value: &T) -> Result<(), Diagnostic> {
        self.set(private, value).map_err(|error| Diagnostic::error("Failed to store private data", error.to_string()))
    }

    /// Stores a collection, or removes the entry if the collection is empty.
    pub(crate) fn store_or_remove(&self, private: &mut PrivateData, collection: &T) -> Result<(), Diagnostic>
    where
        T: Default + PartialEq,
    {
        if *collection == T::default() {
            self.remove(private);
            return Ok(());
        }
        self.store(private, collection)
    }

    pub(crate) fn remove(&self, private: &mut PrivateData) {
        private.remove(self.key);
    }
}

#[cfg(test)]
mod tests;
