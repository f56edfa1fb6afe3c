//! Lets every machine compare contents with a hash from version 0.5.0, which can include files such as `.DS_Store`.
//!
//! The attribute keeps such a hash, because other resources may use it. The private data maps each stored hash to its
//! portable hash, which the script computes for the same contents today.

use std::collections::BTreeMap;

use denobridge_core::Diagnostic;
use denobridge_core::cty::Value;
use denobridge_framework::{Context, PrivateData};

use super::{TypedResource, attribute};
use crate::lifecycle::PRIVATE;
use crate::package::schema::Property;

impl TypedResource {
    /// Returns the current hash of a prop's contents, or `stored` if they are unchanged.
    pub(super) async fn current_hash(
        &self,
        context: &Context,
        object: &Value,
        property: &Property,
        stored: Option<&str>,
        private: &PrivateData,
    ) -> Result<Option<String>, Diagnostic> {
        let record = PRIVATE.portable_hashes.load_or_default(private);
        let portable = stored.and_then(|stored| record.get(stored));
        let expected = portable.map(String::as_str).or(stored);

        let hash = self.hash_contents(context, object, property, expected).await?;
        Ok(if hash.as_deref() == expected { stored.map(str::to_owned) } else { hash })
    }

    /// Records the portable hashes that a refreshed object lacks, if its contents are unchanged.
    pub(super) async fn find_portable_hashes(
        &self,
        context: &Context,
        object: &Value,
        private: &mut PrivateData,
    ) -> Result<(), Diagnostic> {
        let mut record = PRIVATE.portable_hashes.load_or_default(private);

        for property in self.component.layout.contents_props() {
            let Some(stored) = stored_hash(object, property) else { continue };
            if record.contains_key(stored) {
                continue;
            }

            if let Some(portable) = self.portable_hash(context, object, property, stored).await {
                record.insert(stored.to_owned(), portable);
                PRIVATE.portable_hashes.store(private, &record)?;
            }
        }
        Ok(())
    }

    /// Records that the new hashes in `planned` are portable, so that no refresh has to hash their contents.
    pub(super) fn record_new_hashes(
        &self,
        prior: &Value,
        planned: &Value,
        private: &mut PrivateData,
    ) -> Result<(), Diagnostic> {
        let earlier = PRIVATE.portable_hashes.load_or_default(private);
        let mut record = BTreeMap::new();

        for property in self.component.layout.contents_props() {
            // The prior hash stays in the state if the update fails.
            let stored = stored_hash(prior, property);
            if let Some((stored, portable)) = stored.and_then(|stored| earlier.get_key_value(stored)) {
                record.insert(stored.clone(), portable.clone());
            }

            if let Some(hash) = stored_hash(planned, property).filter(|hash| Some(*hash) != stored) {
                record.insert(hash.to_owned(), hash.to_owned());
            }
        }

        PRIVATE.portable_hashes.store(private, &record)
    }

    /// Returns `None` if the contents changed or cannot be read. The plan reports both.
    async fn portable_hash(
        &self,
        context: &Context,
        object: &Value,
        property: &Property,
        stored: &str,
    ) -> Option<String> {
        let portable = self.hash_contents(context, object, property, None).await.ok()??;
        if portable == stored {
            return Some(portable);
        }

        let compared = self.hash_contents(context, object, property, Some(stored)).await.ok()??;
        (compared == stored).then_some(portable)
    }
}

fn stored_hash<'v>(object: &'v Value, property: &Property) -> Option<&'v str> {
    attribute(object, &property.hash_attribute()).as_str()
}
