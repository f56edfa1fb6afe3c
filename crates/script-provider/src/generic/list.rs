//! The `denobridge_resource` list resource.

use async_trait::async_trait;
use denobridge_core::cty::Value;
use denobridge_core::planning::empty_block;
use denobridge_core::schema::Schema;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::Context;
use denobridge_framework::erased::{ErasedListResource, ListItem, ListQuery, ListSink};

use super::{remote_options, resource, schema, script};
use crate::client::{SCRIPT_ATTRIBUTES, ScriptMethod, attribute};
use crate::lifecycle;

/// The generic list resource.
pub(crate) struct ScriptListResource;

#[async_trait]
impl ErasedListResource for ScriptListResource {
    fn schema(&self) -> Schema {
        schema::list_resource()
    }

    async fn list(&self, context: &Context, query: ListQuery, sink: &ListSink) -> Diagnostics {
        list(context, &query, sink).await.unwrap_or_else(Into::into)
    }
}

async fn list(context: &Context, query: &ListQuery, sink: &ListSink) -> Result<Diagnostics, Diagnostic> {
    let config = &query.config;
    script::validate_permissions(config)?;
    let script = script::of_object(context, ScriptMethod::List, config)?;

    let convert = |item: ListItem| ListItem {
        identity: resource::identity::from_object(config, attribute(&item.identity, "id")),
        object: item.object.map(|object| with_settings(&object, config)),
        ..item
    };
    let reported = lifecycle::list::list(context, &script, query, sink, convert).await?;

    Ok(remote_options::warnings(context, config).into_iter().chain(reported).collect())
}

/// Returns the state of a listed object, which runs with the settings of the query.
fn with_settings(object: &Value, config: &Value) -> Value {
    let mut state = empty_block(&schema::resource().block);

    for (name, value) in object.as_entries().into_iter().flatten() {
        state = state.with_attribute(name.clone(), value.clone());
    }
    for name in SCRIPT_ATTRIBUTES {
        state = state.with_attribute(name, attribute(config, name).clone());
    }
    state
}
