//! The RPCs of both protocols, under their protocol 6 names.

use tonic::transport::Channel;
use tonic::{Status, Streaming};

use crate::proto::tfplugin5::{self as pb5, provider_client::ProviderClient as Client5};
use crate::proto::tfplugin6::{self as pb, provider_client::ProviderClient as Client6};
use crate::wire5;

/// A protocol 5 or 6 connection. Concurrent calls share it by cloning the client.
pub(crate) enum Transport {
    V5(Client5<Channel>),
    V6(Client6<Channel>),
}

/// Defines RPCs that have the same messages in both protocols, given their names in 6 and 5.
macro_rules! shared {
    ($($six:ident / $five:ident;)*) => {
        impl Transport {
            $(
                pub(super) async fn $six(&self, request: pb::$six::Request) -> Result<pb::$six::Response, Status> {
                    let answer = match self {
                        Self::V6(client) => client.clone().$six(request).await,
                        Self::V5(client) => client.clone().$five(request).await,
                    };
                    Ok(answer?.into_inner())
                }
            )*
        }
    };
}

shared! {
    configure_provider / configure;
    validate_resource_config / validate_resource_type_config;
    upgrade_resource_state / upgrade_resource_state;
    upgrade_resource_identity / upgrade_resource_identity;
    read_resource / read_resource;
    plan_resource_change / plan_resource_change;
    apply_resource_change / apply_resource_change;
    import_resource_state / import_resource_state;
    generate_resource_config / generate_resource_config;
    move_resource_state / move_resource_state;
    validate_data_resource_config / validate_data_source_config;
    read_data_source / read_data_source;
    validate_ephemeral_resource_config / validate_ephemeral_resource_config;
    open_ephemeral_resource / open_ephemeral_resource;
    renew_ephemeral_resource / renew_ephemeral_resource;
    close_ephemeral_resource / close_ephemeral_resource;
    call_function / call_function;
    validate_list_resource_config / validate_list_resource_config;
    validate_action_config / validate_action_config;
    plan_action / plan_action;
    stop_provider / stop;
}

/// Defines RPCs that protocol 5 does not have.
macro_rules! only_in_6 {
    ($($six:ident;)*) => {
        impl Transport {
            $(
                pub(super) async fn $six(&self, request: pb::$six::Request) -> Result<pb::$six::Response, Status> {
                    Ok(self.v6_client(stringify!($six))?.$six(request).await?.into_inner())
                }
            )*
        }
    };
}

only_in_6! {
    validate_state_store_config;
    configure_state_store;
    lock_state;
    unlock_state;
    get_states;
    delete_state;
}

impl Transport {
    /// Creates a client without a message size limit: states can be large, and the user chose the provider.
    pub(super) fn new(protocol: u32, channel: Channel) -> Self {
        if protocol == 5 {
            Self::V5(Client5::new(channel).max_decoding_message_size(usize::MAX))
        } else {
            Self::V6(Client6::new(channel).max_decoding_message_size(usize::MAX))
        }
    }

    pub(super) fn protocol(&self) -> u32 {
        match self {
            Self::V5(_) => 5,
            Self::V6(_) => 6,
        }
    }

    fn v6_client(&self, procedure: &str) -> Result<Client6<Channel>, Status> {
        match self {
            Self::V6(client) => Ok(client.clone()),
            Self::V5(_) => Err(Status::unimplemented(format!("protocol 5 does not support {procedure}"))),
        }
    }

    pub(super) async fn get_metadata(&self) -> Result<pb::get_metadata::Response, Status> {
        let request = pb::get_metadata::Request {};
        Ok(match self {
            Self::V6(client) => client.clone().get_metadata(request).await?.into_inner(),
            Self::V5(client) => wire5::widen_metadata(client.clone().get_metadata(request).await?.into_inner()),
        })
    }

    pub(super) async fn validate_provider_config(
        &self,
        request: pb::validate_provider_config::Request,
    ) -> Result<pb::validate_provider_config::Response, Status> {
        Ok(match self {
            Self::V6(client) => client.clone().validate_provider_config(request).await?.into_inner(),
            Self::V5(client) => {
                // Ignore the prepared configuration, as Terraform has since 0.13.
                let pb5::prepare_provider_config::Response { diagnostics, .. } =
                    client.clone().prepare_provider_config(request).await?.into_inner();
                pb::validate_provider_config::Response { diagnostics }
            }
        })
    }

    pub(super) async fn list_resource(
        &self,
        request: pb::list_resource::Request,
    ) -> Result<Streaming<pb::list_resource::Event>, Status> {
        let result = match self {
            Self::V6(client) => client.clone().list_resource(request).await,
            Self::V5(client) => client.clone().list_resource(request).await,
        };
        Ok(result?.into_inner())
    }

    pub(super) async fn invoke_action(
        &self,
        request: pb::invoke_action::Request,
    ) -> Result<Streaming<pb::invoke_action::Event>, Status> {
        let result = match self {
            Self::V6(client) => client.clone().invoke_action(request).await,
            Self::V5(client) => client.clone().invoke_action(request).await,
        };
        Ok(result?.into_inner())
    }

    pub(super) async fn read_state_bytes(
        &self,
        request: pb::read_state_bytes::Request,
    ) -> Result<Streaming<pb::read_state_bytes::ResponseChunk>, Status> {
        Ok(self.v6_client("read_state_bytes")?.read_state_bytes(request).await?.into_inner())
    }

    pub(super) async fn write_state_bytes(
        &self,
        chunks: impl futures::Stream<Item = pb::write_state_bytes::RequestChunk> + Send + 'static,
    ) -> Result<pb::write_state_bytes::Response, Status> {
        Ok(self.v6_client("write_state_bytes")?.write_state_bytes(chunks).await?.into_inner())
    }
}
