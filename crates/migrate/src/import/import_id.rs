//! Finds an object's import ID, for tools that cannot import by identity.
//!
//! The schema does not describe the ID's format. Most types take `id`, and the others join a few attributes. A format
//! only counts if importing its ID returns the same object.

use std::cell::RefCell;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_hosts::tool::Tool;
use denobridge_pulumi::conversion::{ResourceConverter, TerraformObject};
use serde_json::{Map, Value as Json};

use super::project::Project;
use super::text_attribute;
use crate::terraform::configuration::configuration_files;
use crate::{Error, Result};

const SEPARATORS: [&str; 5] = ["/", "_", ":", ",", "|"];

/// The maximum number of attributes to combine in pairs.
const MAX_ATTRIBUTES: usize = 6;

/// The number of failed searches for a type after which its remaining objects only try the formats that have worked.
const MAX_FAILED_SEARCHES: usize = 3;

/// When to look for the import ID of an object that has an identity.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum IdPolicy {
    /// Look for the ID only if importing by identity does not produce a clean plan.
    Fallback,
    /// Use the ID whenever possible, since an existing project may also run with an older Terraform version, as in CI
    /// or HCP Terraform.
    Preferred,
    /// The tool cannot import by identity.
    Required,
}

impl IdPolicy {
    pub(super) fn for_project(project: &Project<'_>) -> Self {
        let workspace = &project.states.workspace;
        let is_existing = !configuration_files(workspace.dir, workspace.flavor).is_empty();

        if project.needs_import_ids() {
            Self::Required
        } else if is_existing && project.options.target != Tool::Pulumi {
            Self::Preferred
        } else {
            Self::Fallback
        }
    }
}

/// An import ID format: the attributes to join, and the separator between them.
type Format = (Vec<String>, &'static str);

/// The history of import ID searches, by resource type.
#[derive(Default)]
pub(super) struct IdFormats(RefCell<HashMap<Arc<str>, SearchHistory>>);

#[derive(Clone, Default)]
struct SearchHistory {
    /// The formats that have worked.
    known: Vec<Format>,
    failures: usize,
}

impl IdFormats {
    /// Returns the first ID for which `import` returns the object.
    pub(super) async fn find(
        &self,
        resource: &ResourceConverter,
        identity: &Map<String, Json>,
        state: &Value,
        import: impl AsyncFn(&str) -> Option<TerraformObject>,
    ) -> Result<(String, TerraformObject)> {
        let text = |name: &str| text_attribute(state, name).or_else(|| identity.get(name)?.as_str());

        // Choose the attributes that the ID may consist of: first the identity's attributes, then the inputs.
        let inputs = resource.names().fields().filter(|field| field.is_input() && !field.sensitive && !field.computed);
        let mut attributes: Vec<_> = identity.keys().map(String::as_str).collect();
        attributes.extend(inputs.map(|field| &*field.terraform).filter(|name| !identity.contains_key(*name)));
        attributes.retain(|name| text(name).is_some_and(|value| !value.contains(char::is_whitespace)));
        // The account and region are rarely part of an ID, so they go last. An `@region` suffix is tried separately
        // below.
        attributes.sort_by_key(|name| matches!(*name, "account_id" | "region"));
        attributes.truncate(MAX_ATTRIBUTES);

        // After repeated failures, try only the formats that have worked and the first candidate, which is `id`.
        let SearchHistory { known, failures } = self.0.borrow().get(resource.type_name()).cloned().unwrap_or_default();
        let limit = if failures < MAX_FAILED_SEARCHES { usize::MAX } else { 1 };
        let candidates = candidate_formats(&attributes).into_iter().take(limit);

        let mut tried = HashSet::new();
        for format in known.into_iter().chain(candidates) {
            let (names, separator) = &format;
            let Some(parts) = names.iter().map(|name| text(name)).collect::<Option<Vec<_>>>() else { continue };
            let id = parts.join(separator);
            if !tried.insert(id.clone()) {
                continue;
            }

            let regional_id = text("region").map(|region| format!("{id}@{region}"));
            for id in std::iter::once(id).chain(regional_id) {
                let Some(object) = import(&id).await else { continue };

                let mut histories = self.0.borrow_mut();
                let history = histories.entry(Arc::clone(resource.type_name())).or_default();
                if !history.known.contains(&format) {
                    history.known.push(format);
                }
                return Ok((id, object));
            }
        }

        self.0.borrow_mut().entry(Arc::clone(resource.type_name())).or_default().failures += 1;
        Err(Error::new("its import ID is unknown, and this import cannot use identities")
            .hint("pass the ID with --ids, or use Terraform or OpenTofu 1.12 or later"))
    }
}

/// Returns the formats to try, in order: `id` and `arn`, then each attribute, then each pair of attributes.
fn candidate_formats(attributes: &[&str]) -> Vec<Format> {
    let mut formats: Vec<Format> =
        ["id", "arn"].iter().chain(attributes).map(|name| (vec![(*name).to_owned()], "")).collect();

    for (position, &later) in attributes.iter().enumerate() {
        for &earlier in &attributes[..position] {
            for (first, second) in [(earlier, later), (later, earlier)] {
                for separator in SEPARATORS {
                    formats.push((vec![first.to_owned(), second.to_owned()], separator));
                }
            }
        }
    }

    formats
}
