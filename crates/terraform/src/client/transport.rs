//! The RPCs of both protocols, under their protocol 6 names.
//!
//! Unary RPCs share one call that exchanges bytes. The generated clients would compile tonic again for each message
//! type.

use bytes::Bytes;
use http::uri::PathAndQuery;
use prost::Message;
use tonic::client::Grpc;
use tonic::transport::Channel;
use tonic::{Request, Status, Streaming};

use crate::codec::PassthroughCodec;
use crate::proto::tfplugin5::{self as pb5, provider_client::ProviderClient as Client5};
use crate::proto::tfplugin6::{self as pb, provider_client::ProviderClient as Client6};
use crate::wire5;

/// Responses have no size limit, because schemas and states can exceed 64 MiB and the user chose to run the provider.
const MAX_RESPONSE_BYTES: usize = usize::MAX;

/// A protocol 5 or 6 connection, which concurrent calls share.
pub(crate) enum Transport {
    V5(Channel),
    V6(Channel),
}

/// The path of an RPC, given its names in protocols 6 and 5.
macro_rules! rpc_path {
    ($transport:expr, $six:literal, $five:literal) => {
        match $transport {
            Transport::V6(_) => concat!("/tfplugin6.Provider/", $six),
            Transport::V5(_) => concat!("/tfplugin5.Provider/", $five),
        }
    };
}

/// Defines methods for RPCs whose messages are identical in protocols 5 and 6. Each entry lists the RPC's name in
/// protocol 6, then its name in protocol 5.
macro_rules! shared {
    ($($method:ident: $six:literal, $five:literal;)*) => {
        impl Transport {
            $(
                pub(super) async fn $method(&self, request: pb::$method::Request) -> Result<pb::$method::Response, Status> {
                    self.call(rpc_path!(self, $six, $five), request).await
                }
            )*
        }
    };
}

shared! {
    configure_provider: "ConfigureProvider", "Configure";
    validate_resource_config: "ValidateResourceConfig", "ValidateResourceTypeConfig";
    upgrade_resource_state: "UpgradeResourceState", "UpgradeResourceState";
    upgrade_resource_identity: "UpgradeResourceIdentity", "UpgradeResourceIdentity";
    read_resource: "ReadResource", "ReadResource";
    plan_resource_change: "PlanResourceChange", "PlanResourceChange";
    apply_resource_change: "ApplyResourceChange", "ApplyResourceChange";
    import_resource_state: "ImportResourceState", "ImportResourceState";
    generate_resource_config: "GenerateResourceConfig", "GenerateResourceConfig";
    move_resource_state: "MoveResourceState", "MoveResourceState";
    validate_data_resource_config: "ValidateDataResourceConfig", "ValidateDataSourceConfig";
    read_data_source: "ReadDataSource", "ReadDataSource";
    validate_ephemeral_resource_config: "ValidateEphemeralResourceConfig", "ValidateEphemeralResourceConfig";
    open_ephemeral_resource: "OpenEphemeralResource", "OpenEphemeralResource";
    renew_ephemeral_resource: "RenewEphemeralResource", "RenewEphemeralResource";
    close_ephemeral_resource: "CloseEphemeralResource", "CloseEphemeralResource";
    call_function: "CallFunction", "CallFunction";
    validate_list_resource_config: "ValidateListResourceConfig", "ValidateListResourceConfig";
    validate_action_config: "ValidateActionConfig", "ValidateActionConfig";
    plan_action: "PlanAction", "PlanAction";
    stop_provider: "StopProvider", "Stop";
}

/// Defines RPCs that protocol 5 does not have.
macro_rules! only_in_6 {
    ($($method:ident: $six:literal;)*) => {
        impl Transport {
            $(
                pub(super) async fn $method(&self, request: pb::$method::Request) -> Result<pb::$method::Response, Status> {
                    self.require_v6(stringify!($method))?;
                    self.call(concat!("/tfplugin6.Provider/", $six), request).await
                }
            )*
        }
    };
}

only_in_6! {
    validate_state_store_config: "ValidateStateStoreConfig";
    configure_state_store: "ConfigureStateStore";
    lock_state: "LockState";
    unlock_state: "UnlockState";
    get_states: "GetStates";
    delete_state: "DeleteState";
}

impl Transport {
    pub(super) fn new(protocol: u32, channel: Channel) -> Self {
        if protocol == 5 { Self::V5(channel) } else { Self::V6(channel) }
    }

    pub(super) fn protocol(&self) -> u32 {
        match self {
            Self::V5(_) => 5,
            Self::V6(_) => 6,
        }
    }

    fn require_v6(&self, procedure: &str) -> Result<&Channel, Status> {
        match self {
            Self::V6(channel) => Ok(channel),
            Self::V5(_) => Err(Status::unimplemented(format!("protocol 5 does not support {procedure}"))),
        }
    }

    async fn call<R: Message + Default>(&self, path: &'static str, request: impl Message) -> Result<R, Status> {
        let response = self.call_with_bytes(path, request.encode_to_vec().into()).await?;
        R::decode(response).map_err(|error| Status::internal(error.to_string()))
    }

    async fn call_with_bytes(&self, path: &'static str, request: Bytes) -> Result<Bytes, Status> {
        let (Self::V5(channel) | Self::V6(channel)) = self;
        let mut grpc = Grpc::new(channel.clone()).max_decoding_message_size(MAX_RESPONSE_BYTES);
        grpc.ready().await.map_err(|error| Status::unknown(format!("the connection is not ready: {error}")))?;

        let response = grpc.unary(Request::new(request), PathAndQuery::from_static(path), PassthroughCodec).await?;
        Ok(response.into_inner())
    }

    /// Returns the response without decoding or copying it.
    pub(super) async fn get_provider_schema(&self) -> Result<Bytes, Status> {
        self.call_with_bytes(rpc_path!(self, "GetProviderSchema", "GetSchema"), Bytes::new()).await
    }

    /// Returns the response without decoding or copying it.
    pub(super) async fn get_resource_identity_schemas(&self) -> Result<Bytes, Status> {
        let path = rpc_path!(self, "GetResourceIdentitySchemas", "GetResourceIdentitySchemas");
        self.call_with_bytes(path, Bytes::new()).await
    }

    pub(super) async fn get_metadata(&self) -> Result<pb::get_metadata::Response, Status> {
        let path = rpc_path!(self, "GetMetadata", "GetMetadata");
        let request = pb::get_metadata::Request {};

        match self {
            Self::V6(_) => self.call(path, request).await,
            Self::V5(_) => self.call(path, request).await.map(wire5::widen_metadata),
        }
    }

    pub(super) async fn validate_provider_config(
        &self,
        request: pb::validate_provider_config::Request,
    ) -> Result<pb::validate_provider_config::Response, Status> {
        let path = rpc_path!(self, "ValidateProviderConfig", "PrepareProviderConfig");
        if let Self::V6(_) = self {
            return self.call(path, request).await;
        }

        // Ignore the prepared configuration, as Terraform has since 0.13.
        let pb5::prepare_provider_config::Response { diagnostics, .. } = self.call(path, request).await?;
        Ok(pb::validate_provider_config::Response { diagnostics })
    }

    pub(super) async fn list_resource(
        &self,
        request: pb::list_resource::Request,
    ) -> Result<Streaming<pb::list_resource::Event>, Status> {
        let result = match self {
            Self::V6(channel) => v6_client(channel).list_resource(request).await,
            Self::V5(channel) => v5_client(channel).list_resource(request).await,
        };
        Ok(result?.into_inner())
    }

    pub(super) async fn invoke_action(
        &self,
        request: pb::invoke_action::Request,
    ) -> Result<Streaming<pb::invoke_action::Event>, Status> {
        let result = match self {
            Self::V6(channel) => v6_client(channel).invoke_action(request).await,
            Self::V5(channel) => v5_client(channel).invoke_action(request).await,
        };
        Ok(result?.into_inner())
    }

    pub(super) async fn read_state_bytes(
        &self,
        request: pb::read_state_bytes::Request,
    ) -> Result<Streaming<pb::read_state_bytes::ResponseChunk>, Status> {
        let channel = self.require_v6("read_state_bytes")?;
        let response = v6_client(channel).read_state_bytes(request).await?;
        Ok(response.into_inner())
    }

    pub(super) async fn write_state_bytes(
        &self,
        chunks: impl futures::Stream<Item = pb::write_state_bytes::RequestChunk> + Send + 'static,
    ) -> Result<pb::write_state_bytes::Response, Status> {
        let channel = self.require_v6("write_state_bytes")?;
        let response = v6_client(channel).write_state_bytes(chunks).await?;
        Ok(response.into_inner())
    }
}

fn v5_client(channel: &Channel) -> Client5<Channel> {
    Client5::new(channel.clone()).max_decoding_message_size(MAX_RESPONSE_BYTES)
}

fn v6_client(channel: &Channel) -> Client6<Channel> {
    Client6::new(channel.clone()).max_decoding_message_size(MAX_RESPONSE_BYTES)
}
