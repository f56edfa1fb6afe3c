//! Component-level metadata, which a script declares in the `x-component` keyword of its props schema.

use denobridge_deno::lifecycle::Lifecycle;
use serde::Deserialize;
use serde_json::Value as Json;

use super::Description;

/// The metadata that a script declares about its component.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Facts {
    /// Problems in the script that do not prevent it from running.
    pub warnings: Vec<String>,
    /// The format of the ID, such as `{project}/{id}`.
    pub import_id: Option<String>,
    /// Whether a refresh passes `revision` to `read`.
    pub shares_reads: bool,
    /// The stored fixes, if the script imports them.
    pub fixes: Option<Json>,
    /// Additional metadata, if the component is a `RestResource`.
    pub rest: Option<RestFacts>,
}

/// The metadata of a `RestResource`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct RestFacts {
    /// The placeholders of the ID.
    pub id_parts: Vec<String>,
    /// The props that select the collection.
    pub parents: Vec<String>,
    /// Whether the API, or each parent, has only one such object.
    pub is_singleton: bool,
    /// Whether a create may take over an existing object.
    pub overwrites: bool,
    /// The props that cannot be changed after creation.
    pub create_only: Vec<String>,
    /// Whether an update replaces the whole object with the props.
    pub update_drops_fields: bool,
    /// The HTTP method for updates, or `None` if updates are disabled or implemented by a function.
    pub update_method: Option<String>,
}

impl Facts {
    /// Reads a component's metadata. Returns the default if the keyword is missing or malformed.
    pub fn of(description: &Description) -> Self {
        description
            .props
            .as_ref()
            .and_then(|props| props.get("x-component"))
            .and_then(|facts| Self::deserialize(facts).ok())
            .unwrap_or_default()
    }

    /// Returns the methods and options of a resource, or `None` if it has no props schema to declare them in.
    pub fn lifecycle(description: &Description) -> Option<Lifecycle> {
        description.props.as_ref().map(|props| Lifecycle::from_json(&props["x-component"]))
    }

    /// Returns `true` if the resource is labelled as not having passed `denobridge check --probe`.
    pub fn is_unverified(&self) -> bool {
        self.fixes.as_ref().is_some_and(|fixes| fixes["verified"] == false)
    }
}
