//! Typed list resources.

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use denobridge_framework::Context;
use denobridge_framework::erased::{ErasedListResource, ListItem, ListQuery, ListSink};
use denobridge_framework::model::FieldRules;

use super::resource::{self, TypedResource};
use super::{Component, diagnostics};
use crate::generic::ScriptListResource;

pub(in crate::package) struct TypedList {
    /// The component whose props are the search criteria.
    pub component: Component,
    pub schema: Schema,
    /// The resource type that is listed.
    pub resource: Arc<TypedResource>,
}

#[async_trait]
impl ErasedListResource for TypedList {
    fn schema(&self) -> Schema {
        self.schema.clone()
    }

    fn field_rules(&self) -> FieldRules {
        self.component.field_rules()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        self.component.check_props(context, &self.schema, config).await
    }

    async fn list(&self, context: &Context, query: ListQuery, sink: &ListSink) -> Diagnostics {
        let component = &self.component;
        let input =
            match component.prepare_input(context, &ScriptListResource.schema(), &self.schema, &query.config).await {
                Ok((input, _)) => input,
                Err(errors) => return errors,
            };

        // Run the generic list resource, and convert each item to the typed schema as it arrives.
        let context = component.script.script_context(context);
        let (generic_sink, mut items) = ListSink::channel();
        let search =
            async move { ScriptListResource.list(&context, ListQuery { config: input, ..query }, &generic_sink).await };
        let forward = async move {
            while let Some(item) = items.recv().await {
                if !sink.push(self.convert_item(item)).await {
                    // Dropping the receiver stops the search.
                    break;
                }
            }
        };

        let (diagnostics, ()) = tokio::join!(search, forward);
        component.layout.remap_diagnostics(diagnostics)
    }
}

impl TypedList {
    fn convert_item(&self, listed: ListItem) -> ListItem {
        let mut diagnostics = self.resource.component.layout.remap_diagnostics(listed.diagnostics);
        let object = listed.object.map(|object| {
            let (object, mismatches) = self.resource.convert_list_item(&object);
            diagnostics.extend(diagnostics::mismatch_error(&mismatches, &self.component.script.file, "list", ""));
            object
        });

        ListItem { identity: resource::object_identity(&listed.identity), object, diagnostics, ..listed }
    }
}
