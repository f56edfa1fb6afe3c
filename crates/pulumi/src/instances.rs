//! Groups requests into provider instances, which own packages, configuration and open ephemeral resources.
//!
//! The engine normally starts one process per instance. A manually started plugin instead gets one connection per
//! instance and deployment, and requests do not identify the instance (`NewProvider` in the engine's plugin host,
//! v3.274). In that mode, each connection has its own instance, which closes with the connection.

use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};

use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_util::sync::{CancellationToken, DropGuard};
use tonic::transport::server::Connected;

use crate::deployment::EngineEnvironment;
use crate::package::PackageSource;
use crate::service::options::Options;
use crate::service::{InstanceHandle, InstanceState};

/// The provider instances of a process.
pub(crate) enum InstanceRegistry {
    /// The engine started the plugin. All connections share one instance.
    One(Arc<InstanceState>),
    /// The plugin was started manually.
    PerConnection {
        host: Box<EngineEnvironment>,
        options: Options,
        source: Arc<dyn PackageSource>,
        open: Mutex<Vec<Weak<InstanceState>>>,
    },
}

impl InstanceRegistry {
    pub(crate) fn new(host: EngineEnvironment, options: Options, source: Arc<dyn PackageSource>) -> Self {
        match options.engine_address {
            Some(_) => Self::One(Arc::new(InstanceState::new(host, options, source))),
            None => Self::PerConnection { host: Box::new(host), options, source, open: Mutex::default() },
        }
    }

    /// Associates a new connection with an instance.
    pub(crate) fn connect(&self, stream: TcpStream) -> Connection {
        match self {
            Self::One(shared) => Connection { stream, instance: InstanceHandle(Arc::clone(shared)), _end: None },
            Self::PerConnection { host, options, source, open } => {
                let host = EngineEnvironment::clone(host);
                let shared = Arc::new(InstanceState::new(host, options.clone(), Arc::clone(source)));

                let mut open = open.lock();
                open.retain(|shared| shared.strong_count() > 0);
                open.push(Arc::downgrade(&shared));

                // Close the instance when the connection is dropped.
                let disconnected = CancellationToken::new();
                let guard = disconnected.clone().drop_guard();
                let instance = Arc::clone(&shared);
                tokio::spawn(async move {
                    disconnected.cancelled().await;
                    instance.close().await;
                });

                Connection { stream, instance: InstanceHandle(shared), _end: Some(guard) }
            }
        }
    }

    /// Stops immediately because the engine is gone; see [`InstanceState::abort`].
    pub(crate) async fn abandon(&self) {
        futures::future::join_all(self.all().iter().map(|shared| shared.abort())).await;
    }

    /// Cancels running calls and waits for their results.
    pub(crate) async fn shut_down(&self) {
        futures::future::join_all(self.all().iter().map(|shared| shared.shutdown())).await;
    }

    fn all(&self) -> Vec<Arc<InstanceState>> {
        match self {
            Self::One(shared) => vec![Arc::clone(shared)],
            Self::PerConnection { open, .. } => open.lock().iter().filter_map(Weak::upgrade).collect(),
        }
    }
}

/// A connection and its provider instance.
pub(crate) struct Connection {
    stream: TcpStream,
    instance: InstanceHandle,
    /// Closes a per-connection instance when dropped.
    _end: Option<DropGuard>,
}

impl Connected for Connection {
    type ConnectInfo = InstanceHandle;

    fn connect_info(&self) -> InstanceHandle {
        self.instance.clone()
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<std::io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[std::io::IoSlice<'_>],
    ) -> Poll<std::io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }
}
