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
use crate::client::ScriptMethod;
use crate::lifecycle::list;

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
        self.try_list(context, query, sink).await.unwrap_or_else(|errors| errors)
    }
}

impl TypedList {
    async fn try_list(&self, context: &Context, query: ListQuery, sink: &ListSink) -> Result<Diagnostics, Diagnostics> {
        let component = &self.component;
        let (input, _) = component.prepare_input(context, &self.schema, &query.config).await?;
        let script = component.script.configured(context, ScriptMethod::List)?;

        let query = ListQuery { config: input, ..query };
        let reported = list::list(context, &script, &query, sink, |item| self.convert_item(item)).await;
        Ok(component.layout.remap_diagnostics(reported.unwrap_or_else(Into::into)))
    }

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
