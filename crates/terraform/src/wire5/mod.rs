//! Converts the protocol 5 messages that differ from protocol 6. Outgoing responses are narrowed and incoming ones are
//! widened. All other messages share their types and the conversions in `wire6`.

mod schema;
mod widen;

pub(crate) use schema::provider_schema;
pub(crate) use widen::{provider_schema as widened_schema, widen_schema as widened_type};

use crate::proto::{tfplugin5 as pb, tfplugin6 as pb6};

/// Converts protocol 6 metadata to protocol 5, dropping the state stores, which protocol 5 does not support.
pub(crate) fn get_metadata(response: pb6::get_metadata::Response) -> pb::get_metadata::Response {
    pb::get_metadata::Response {
        server_capabilities: response.server_capabilities,
        diagnostics: response.diagnostics,
        data_sources: response.data_sources,
        resources: response.resources,
        functions: response.functions,
        ephemeral_resources: response.ephemeral_resources,
        list_resources: response.list_resources,
        actions: response.actions,
    }
}

/// Converts protocol 5 metadata to protocol 6.
pub(crate) fn widen_metadata(response: pb::get_metadata::Response) -> pb6::get_metadata::Response {
    pb6::get_metadata::Response {
        server_capabilities: response.server_capabilities,
        diagnostics: response.diagnostics,
        data_sources: response.data_sources,
        resources: response.resources,
        functions: response.functions,
        ephemeral_resources: response.ephemeral_resources,
        list_resources: response.list_resources,
        actions: response.actions,
        state_stores: Vec::new(),
    }
}
