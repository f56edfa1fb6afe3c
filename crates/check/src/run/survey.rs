//! The probe that observes which values the server gives to omitted fields.

use denobridge_core::cty::Value;
use denobridge_script_provider::package::attribute_names::declared_attributes;
use serde_json::{Value as Json, json};

use super::{Run, id_of};
use crate::Props;
use crate::diff::{DiffCause, diff_values};
use crate::origin::{Source, SourceKind};
use crate::target::to_json;

/// A new object, as a refresh returned it.
pub(crate) struct Sample {
    /// The props that the object was created from.
    pub props: Props,
    pub filled: Vec<Filled>,
    /// The object's props, ID and outputs.
    pub sources: Vec<Source>,
}

/// A value that the server gave to an omitted field.
pub(crate) struct Filled {
    pub path: String,
    /// The value, with the script's field names.
    pub value: Json,
    pub is_secret: bool,
}

impl Sample {
    /// Returns the values of the field at `path`. A field inside a collection has up to one for each element.
    pub(crate) fn filled_at<'s>(&'s self, path: &str) -> impl Iterator<Item = &'s Filled> {
        self.filled.iter().filter(move |filled| filled.path == path)
    }
}

impl Run<'_, '_> {
    /// Creates and reads an object for each configuration, and keeps it while the next ones are created.
    pub(super) async fn survey(&mut self, configurations: &[Props]) -> Option<()> {
        for props in configurations {
            self.others.extend(self.current.take().map(|current| current.state));

            let config = self.configuration(props).await?;
            let plan = self.plan(&config, None).await?;
            self.create(&plan, props, &config).await?;

            // A create that returns an earlier object shows nothing about a new one.
            let state = self.current.as_ref()?.state.clone();
            if self.others.iter().any(|other| id_of(&other.value) == id_of(&state.value)) {
                return None;
            }

            let refreshed = self.refresh(&state).await?;
            let filled = self.filled_values(&plan.after, &refreshed.value);
            let sources = self.sources(props, &refreshed.value);
            self.outcome.samples.push(Sample { props: props.clone(), filled, sources });
        }
        Some(())
    }

    fn filled_values(&self, planned: &Value, actual: &Value) -> Vec<Filled> {
        let mut filled = Vec::new();
        for difference in diff_values(&self.props_of(planned), &self.props_of(actual)) {
            let Some(path) = self.field_path(&difference.path) else { continue };
            if difference.cause != DiffCause::ServerFilled {
                continue;
            }

            let value = self.target.with_script_names(&path, &to_json(&difference.actual));
            let text = value.to_string();
            let is_secret =
                !difference.actual.marks_deep().is_empty() || self.session.environment.redact(&text) != text;
            filled.push(Filled { path, value, is_secret });
        }
        filled
    }

    fn sources(&self, props: &Props, object: &Value) -> Vec<Source> {
        let block = &self.resource.schema().block;
        let outputs = declared_attributes(block, object, |attribute| attribute.computed && !attribute.optional);

        let mut sources = Source::all(SourceKind::Prop, "", &Json::Object(props.clone()));
        sources.extend(Source::all(SourceKind::Output, "id", &json!(id_of(object))));
        sources.extend(Source::all(SourceKind::Output, "", &to_json(&outputs)));
        sources
    }
}
