//! `denobridge_datasource`: reads data with a script.

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use denobridge_framework::Context;
use denobridge_framework::erased::{ErasedDataSource, ReadResult};

use super::{schema, script};
use crate::client::ScriptMethod;
use crate::lifecycle::data_source;

/// The generic data source.
pub(crate) struct ScriptDataSource;

#[async_trait]
impl ErasedDataSource for ScriptDataSource {
    fn schema(&self) -> Schema {
        schema::data_source()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        script::validate(context, config)
    }

    async fn read(&self, context: &Context, config: Value) -> ReadResult {
        match script::of_object(context, ScriptMethod::ReadData, &config) {
            Ok(script) => data_source::read(context, &script, config).await.unwrap_or_else(ReadResult::failed),
            Err(error) => ReadResult::failed(error),
        }
    }
}
