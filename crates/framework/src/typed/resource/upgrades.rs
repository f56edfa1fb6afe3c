//! Typed state upgrades and moves.

use std::sync::Arc;

use denobridge_core::cty::json;
use serde_json::Value as Json;

use super::defaults::decode_stored_model;
use crate::erased::{MoveSource, StateUpgrades};
use crate::model::Model;
use crate::typed::failure::Failure;
use crate::typed::precision::ExactValue;

/// A chain of state upgrades. Each step converts the model of one schema version to the model of the next.
///
/// ```
/// use denobridge_framework::prelude::*;
///
/// /// The form of version 0.
/// #[derive(Model)]
/// struct First {
///     name: Option<String>,
/// }
///
/// /// The form of version 1.
/// #[derive(Model)]
/// struct Second {
///     names: Option<Vec<String>>,
/// }
///
/// let upgrades = Upgrades::default()
///     .step(0, |old: First| Ok(Second { names: old.name.map(|name| vec![name]) }));
/// # let _ = upgrades;
/// ```
#[derive(Clone, Debug, Default)]
pub struct Upgrades(pub(super) StateUpgrades);

impl Upgrades {
    /// Adds the step from version `from` to `from + 1`. Stored attributes that `Old` lacks are dropped.
    #[must_use]
    pub fn step<Old: Model, New: Model>(
        self,
        from: i64,
        step: impl Fn(Old) -> Result<New, Failure> + Send + Sync + 'static,
    ) -> Self {
        let steps = self.0.from_version(from, move |stored| {
            let (old, exact) = decode_old_model::<Old>(stored).map_err(|reason| {
                let summary = format!("Failed to read state with schema version {from}");
                Failure::new(summary, reason)
            })?;

            let new = exact.restore(step(old)?.to_value());
            json::to_json(&new, &New::ty()).map_err(|error| {
                let summary = format!("The upgrade from schema version {from} produced invalid state");
                Failure::new(summary, format!("{error}.")).into_diagnostics()
            })
        });

        Self(steps.with_schema(from, Old::schema))
    }

    /// Adds a step that transforms the stored JSON, for formats that have no model. The step can run several
    /// times for one object, so it must be deterministic.
    #[must_use]
    pub fn json_step(self, from: i64, step: impl Fn(Json) -> Result<Json, Failure> + Send + Sync + 'static) -> Self {
        Self(self.0.from_version(from, move |stored| Ok(step(stored)?)))
    }
}

/// Converts stored JSON to a model, dropping extra attributes and recording the exact value.
fn decode_old_model<M: Model>(stored: Json) -> Result<(M, ExactValue), String> {
    let value = decode_stored_model::<M>(stored).map_err(|(reason, _)| format!("{reason}."))?;
    let model = M::from_value(&value).map_err(|error| format!("{error}."))?;
    let exact = ExactValue::new(&value, &model);
    Ok((model, exact))
}

/// The stored source object of a move.
#[derive(Clone, Debug)]
pub struct Moved {
    /// The source provider address, such as `registry.terraform.io/hashicorp/aws`.
    pub provider_address: String,
    /// The source resource type.
    pub type_name: String,
    /// The source schema version.
    pub schema_version: i64,
    /// The stored state.
    pub state: Json,
    /// The stored identity, if any.
    pub identity: Option<Json>,
}

type MoveFn<M> = Arc<dyn Fn(Moved) -> Result<M, Failure> + Send + Sync>;

/// The resource types that a resource accepts in `moved` blocks, with their conversions.
///
/// ```
/// use denobridge_framework::erased::MoveSource;
/// use denobridge_framework::prelude::*;
///
/// /// What the other resource stores.
/// #[derive(Model)]
/// struct Old {
///     title: Option<String>,
/// }
///
/// #[derive(Model)]
/// struct Note {
///     name: Option<String>,
/// }
///
/// let moves: Moves<Note> =
///     Moves::default().from_model(MoveSource::of_type("old_note"), |old: Old| Ok(Note { name: old.title }));
/// # let _ = moves;
/// ```
#[derive(Clone)]
pub struct Moves<M>(Vec<(MoveSource, MoveFn<M>)>);

impl<M> Default for Moves<M> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<M> Moves<M> {
    /// Adds a source whose state is read as model `Old`. Stored attributes that `Old` lacks are dropped.
    #[must_use]
    pub fn from_model<Old: Model>(
        self,
        source: MoveSource,
        take_over: impl Fn(Old) -> Result<M, Failure> + Send + Sync + 'static,
    ) -> Self {
        self.from_stored(source, move |moved| {
            let (old, _) = decode_old_model(moved.state).map_err(|reason| {
                let summary = format!("Failed to read the state of {}", moved.type_name);
                Failure::new(summary, reason)
            })?;
            take_over(old)
        })
    }

    /// Adds a source whose conversion receives the raw state and metadata.
    #[must_use]
    pub fn from_stored(
        mut self,
        source: MoveSource,
        take_over: impl Fn(Moved) -> Result<M, Failure> + Send + Sync + 'static,
    ) -> Self {
        self.0.push((source, Arc::new(take_over)));
        self
    }

    pub(super) fn sources(&self) -> Vec<MoveSource> {
        self.0.iter().map(|(source, _)| source.clone()).collect()
    }

    /// Converts the object, or returns `None` if no source matches.
    pub(super) fn convert(&self, moved: Moved) -> Option<Result<M, Failure>> {
        let (_, convert) = self
            .0
            .iter()
            .find(|(source, _)| source.matches(&moved.type_name, &moved.provider_address, moved.schema_version))?;
        Some(convert(moved))
    }
}
