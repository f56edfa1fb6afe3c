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

use crate::deployment::Host;
use crate::package::PackageSource;
use crate::server::Options;
use crate::service::InstanceState;

/// The provider instances of a process.
pub(crate) enum Instances {
    /// The engine started the plugin. All connections share one instance.
    One(Arc<InstanceState>),
    /// The plugin was started manually.
    PerConnection {
        host: Box<Host>,
        options: Options,
        source: Arc<dyn PackageSource>,
        open: Mutex<Vec<Weak<InstanceState>>>,
    },
}

impl Instances {
    pub(crate) fn new(host: Host, options: Options, source: Arc<dyn PackageSource>) -> Self {
        match options.engine_address {
            Some(_) => Self::One(Arc::new(InstanceState::new(host, options, source))),
            None => Self::PerConnection { host: Box::new(host), options, source, open: Mutex::default() },
        }
    }

    /// Associates a new connection with an instance.
    pub(crate) fn connect(&self, stream: TcpStream) -> Connection {
        match self {
            Self::One(shared) => Connection { stream, instance: Instance(Arc::clone(shared)), _end: None },
            Self::PerConnection { host, options, source, open } => {
                let shared = Arc::new(InstanceState::new(Host::clone(host), options.clone(), Arc::clone(source)));
                let mut open = open.lock();
                open.retain(|shared| shared.strong_count() > 0);
                open.push(Arc::downgrade(&shared));
                let (ended, ending) = (CancellationToken::new(), Arc::clone(&shared));
                let end = ended.clone().drop_guard();
                tokio::spawn(async move {
                    ended.cancelled().await;
                    ending.end().await;
                });
                Connection { stream, instance: Instance(shared), _end: Some(end) }
            }
        }
    }

    /// Stops immediately because the engine is gone; see [`InstanceState::abandon`].
    pub(crate) async fn abandon(&self) {
        futures::future::join_all(self.all().iter().map(|shared| shared.abandon())).await;
    }

    /// Cancels running calls and waits for their results.
    pub(crate) async fn shut_down(&self) {
        futures::future::join_all(self.all().iter().map(|shared| shared.shut_down())).await;
    }

    fn all(&self) -> Vec<Arc<InstanceState>> {
        match self {
            Self::One(shared) => vec![Arc::clone(shared)],
            Self::PerConnection { open, .. } => open.lock().iter().filter_map(Weak::upgrade).collect(),
        }
    }
}

/// A request extension that identifies the provider instance.
#[derive(Clone)]
pub(crate) struct Instance(pub(crate) Arc<InstanceState>);

/// A connection and its provider instance.
pub(crate) struct Connection {
    stream: TcpStream,
    instance: Instance,
    /// Closes a per-connection instance when dropped.
    _end: Option<DropGuard>,
}

impl Connected for Connection {
    type ConnectInfo = Instance;

    fn connect_info(&self) -> Instance {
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
