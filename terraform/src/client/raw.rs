//! The schema RPCs, whose responses are returned without decoding or copying them.

use bytes::{Buf as _, Bytes};
use http::uri::PathAndQuery;
use tonic::client::Grpc;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::transport::Channel;
use tonic::{Request, Status};

/// A protocol 5 or 6 connection for the schema RPCs.
pub(super) struct RawSchemaClient {
    protocol: u32,
    grpc: Grpc<Channel>,
}

impl RawSchemaClient {
    /// Creates a client without a message size limit, because large schemas exceed 64 MiB.
    pub(super) fn new(protocol: u32, channel: Channel) -> Self {
        Self { protocol, grpc: Grpc::new(channel).max_decoding_message_size(usize::MAX) }
    }

    pub(super) async fn get_provider_schema(&self) -> Result<Bytes, Status> {
        self.call("/tfplugin5.Provider/GetSchema", "/tfplugin6.Provider/GetProviderSchema").await
    }

    pub(super) async fn get_resource_identity_schemas(&self) -> Result<Bytes, Status> {
        self.call("/tfplugin5.Provider/GetResourceIdentitySchemas", "/tfplugin6.Provider/GetResourceIdentitySchemas")
            .await
    }

    async fn call(&self, path5: &'static str, path6: &'static str) -> Result<Bytes, Status> {
        let path = PathAndQuery::from_static(if self.protocol == 5 { path5 } else { path6 });
        let mut grpc = self.grpc.clone();
        grpc.ready().await.map_err(|error| Status::unknown(format!("the connection is not ready: {error}")))?;
        Ok(grpc.unary(Request::new(()), path, RawCodec).await?.into_inner())
    }
}

/// Sends an empty request and takes the response out of the receive buffer.
struct RawCodec;

impl Codec for RawCodec {
    type Encode = ();
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for RawCodec {
    type Item = ();
    type Error = Status;

    fn encode(&mut self, (): (), _: &mut EncodeBuf<'_>) -> Result<(), Status> {
        Ok(())
    }
}

impl Decoder for RawCodec {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}
