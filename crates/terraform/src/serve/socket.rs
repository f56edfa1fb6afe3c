//! The plugin's listener: a user-private Unix socket, or a loopback TCP port as a fallback.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

use tokio::net::TcpListener;

use super::environment::HostEnvironment;
use super::{ServeError, connection::Connection};

/// A portable Unix socket path limit (macOS allows 104 bytes including the terminator, Linux 108).
#[cfg(unix)]
const MAX_SOCKET_PATH_BYTES: usize = 100;

/// The address that the plugin announces in its handshake.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Address {
    /// A Unix socket.
    #[cfg_attr(not(any(unix, test)), expect(dead_code, reason = "the server uses TCP on Windows"))]
    Unix(PathBuf),
    /// A TCP port.
    Tcp(SocketAddr),
}

impl Address {
    /// Returns the network name in the handshake.
    pub(super) fn network(&self) -> &'static str {
        match self {
            Self::Unix(_) => "unix",
            Self::Tcp(_) => "tcp",
        }
    }

    /// Formats the socket path or TCP address for the handshake line.
    pub(super) fn to_handshake_string(&self) -> String {
        match self {
            Self::Unix(path) => path.display().to_string(),
            Self::Tcp(address) => address.to_string(),
        }
    }
}

/// An open listener. Dropping it removes the socket from the file system.
pub(super) struct Listener {
    kind: ListenerKind,
    address: Address,
    /// The private directory of the socket, removed with everything in it.
    #[cfg(unix)]
    _directory: Option<tempfile::TempDir>,
}

enum ListenerKind {
    #[cfg(unix)]
    Unix(tokio::net::UnixListener),
    Tcp(TcpListener),
}

impl Listener {
    /// Opens a listener using the host's settings.
    ///
    /// # Errors
    /// Neither a socket directory nor a port is available, or the group is unknown.
    pub(super) async fn open(environment: &HostEnvironment) -> Result<Self, ServeError> {
        #[cfg(unix)]
        if let Some(listener) = unix::open(environment)? {
            return Ok(listener);
        }
        Self::open_tcp(environment.ports).await
    }

    async fn open_tcp(ports: Option<(u16, u16)>) -> Result<Self, ServeError> {
        let listen_error = |error: std::io::Error| ServeError::Listen { message: error.to_string() };

        let listener = match ports {
            None => TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.map_err(listen_error)?,
            Some((min, max)) => bind_in_range(min, max).await?,
        };
        let address = Address::Tcp(listener.local_addr().map_err(listen_error)?);

        Ok(Self {
            kind: ListenerKind::Tcp(listener),
            address,
            #[cfg(unix)]
            _directory: None,
        })
    }

    /// Returns the address for the handshake line.
    pub(super) fn address(&self) -> &Address {
        &self.address
    }

    /// Waits for the next connection.
    pub(super) async fn accept(&self) -> std::io::Result<Connection> {
        match &self.kind {
            #[cfg(unix)]
            ListenerKind::Unix(listener) => {
                let (stream, _) = listener.accept().await?;
                Ok(Connection::new(stream))
            }
            ListenerKind::Tcp(listener) => {
                let (stream, _) = listener.accept().await?;
                stream.set_nodelay(true)?;
                Ok(Connection::new(stream))
            }
        }
    }
}

/// Binds a free loopback port between `min` and `max`, inclusive.
///
/// The search starts at a random port, so that plugins started together do not compete for the same ports.
async fn bind_in_range(min: u16, max: u16) -> Result<TcpListener, ServeError> {
    let count = u32::from(max - min) + 1;
    let start = rand::random_range(0..count);

    for offset in 0..count {
        // The port never exceeds `max`, so the conversion cannot fail.
        let port = u32::from(min) + (start + offset) % count;
        let Ok(port) = u16::try_from(port) else { continue };

        if let Ok(listener) = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await {
            return Ok(listener);
        }
    }

    let message = format!("no free port in the range {min} to {max} (PLUGIN_MIN_PORT to PLUGIN_MAX_PORT)");
    Err(ServeError::Listen { message })
}

#[cfg(unix)]
mod unix {
    use std::fs::{Permissions, set_permissions};
    use std::os::unix::ffi::OsStrExt as _;
    use std::os::unix::fs::{PermissionsExt as _, chown};
    use std::path::Path;
    use std::process::Command;

    use tempfile::TempDir;
    use tokio::net::UnixListener;

    use super::{Address, Listener, ListenerKind, MAX_SOCKET_PATH_BYTES};
    use crate::serve::ServeError;
    use crate::serve::environment::HostEnvironment;

    /// Opens a Unix socket in the host's socket directory, the temporary directory or `/tmp`, skipping any whose path
    /// is too long. Returns `None` if the caller should fall back to TCP.
    ///
    /// The socket is created in an owner-only subdirectory, so other users cannot connect before its mode is set.
    pub(super) fn open(environment: &HostEnvironment) -> Result<Option<Listener>, ServeError> {
        const SUFFIX_LEN: usize = "/plugin-XXXXXX/socket".len();

        let temp_dir = std::env::temp_dir();
        let locations = [environment.socket_directory.as_deref(), Some(temp_dir.as_path()), Some(Path::new("/tmp"))];

        let mut last_error = None;
        for path in locations.into_iter().flatten() {
            if path.as_os_str().as_bytes().len() + SUFFIX_LEN > MAX_SOCKET_PATH_BYTES {
                continue;
            }
            match open_in(path, environment.socket_group.as_deref()) {
                Ok(listener) => return Ok(Some(listener)),
                Err(error) => last_error = Some(error),
            }
        }

        match last_error {
            // A host that specifies a group may run as another user. Falling back to TCP would silently lock it out.
            Some(error) if environment.socket_group.is_some() => Err(error),
            _ => Ok(None),
        }
    }

    fn open_in(location: &Path, group: Option<&str>) -> Result<Listener, ServeError> {
        let listen_error =
            |error: std::io::Error| ServeError::Listen { message: format!("{}: {error}", location.display()) };

        let dir = tempfile::Builder::new()
            .prefix("plugin-")
            .permissions(Permissions::from_mode(0o700))
            .tempdir_in(location)
            .map_err(listen_error)?;

        let path = dir.path().join("socket");
        let listener = UnixListener::bind(&path).map_err(listen_error)?;
        match group {
            None => set_permissions(&path, Permissions::from_mode(0o600)).map_err(listen_error)?,
            Some(group) => grant_group_access(&dir, &path, group)?,
        }

        Ok(Listener { kind: ListenerKind::Unix(listener), address: Address::Unix(path), _directory: Some(dir) })
    }

    fn grant_group_access(dir: &TempDir, socket: &Path, group: &str) -> Result<(), ServeError> {
        let listen_error = |error: std::io::Error| ServeError::Listen {
            message: format!("failed to assign the socket to group {group:?} (PLUGIN_UNIX_SOCKET_GROUP): {error}"),
        };

        // The group needs to read and write the socket, but only to traverse the directory.
        for (path, mode) in [(socket, 0o660), (dir.path(), 0o710)] {
            match group_id(group) {
                Some(id) => chown(path, None, Some(id)).map_err(listen_error)?,
                None => run_chgrp(path, group).map_err(listen_error)?,
            }
            set_permissions(path, Permissions::from_mode(mode)).map_err(listen_error)?;
        }
        Ok(())
    }

    /// Changes a file's group with `chgrp`, which also knows the groups of macOS and of directory services such as
    /// LDAP. A statically linked executable cannot look those up itself.
    fn run_chgrp(path: &Path, group: &str) -> std::io::Result<()> {
        let output = Command::new("chgrp").args(["--", group]).arg(path).output()?;
        if !output.status.success() {
            return Err(std::io::Error::other(String::from_utf8_lossy(&output.stderr).trim()));
        }
        Ok(())
    }

    /// Resolves a numeric group ID, or looks up a group name in `/etc/group`.
    fn group_id(group: &str) -> Option<u32> {
        if let Ok(id) = group.parse() {
            return Some(id);
        }

        let groups = std::fs::read_to_string("/etc/group").ok()?;
        groups.lines().find_map(|line| {
            // Each line has the form `name:password:id:members`.
            let mut fields = line.split(':');
            if fields.next()? != group {
                return None;
            }
            fields.nth(1)?.parse().ok()
        })
    }

    #[cfg(test)]
    mod tests {
        use super::*;

        fn mode(path: &Path) -> u32 {
            std::fs::metadata(path).unwrap().permissions().mode() & 0o777
        }

        #[tokio::test]
        async fn socket_is_private_and_removed_on_drop() {
            let temp = tempfile::tempdir().unwrap();
            let environment =
                HostEnvironment { socket_directory: Some(temp.path().to_owned()), ..HostEnvironment::default() };
            let listener = open(&environment).unwrap().unwrap();
            let Address::Unix(path) = listener.address().clone() else { panic!("not a Unix socket") };
            assert!(path.starts_with(temp.path()));
            assert_eq!(mode(&path), 0o600);
            assert_eq!(mode(path.parent().unwrap()), 0o700);
            drop(listener);
            assert_eq!(std::fs::read_dir(temp.path()).unwrap().count(), 0);
        }

        #[tokio::test]
        async fn skips_overlong_socket_dir() {
            let temp = tempfile::tempdir().unwrap();
            let long = temp.path().join("x".repeat(100));
            std::fs::create_dir(&long).unwrap();
            let environment = HostEnvironment { socket_directory: Some(long.clone()), ..HostEnvironment::default() };
            let listener = open(&environment).unwrap().unwrap();
            let Address::Unix(path) = listener.address() else { panic!("not a Unix socket") };
            assert!(!path.starts_with(&long));
            assert!(path.as_os_str().len() <= MAX_SOCKET_PATH_BYTES);
        }

        #[tokio::test]
        async fn grants_group_access_to_socket() {
            let temp = tempfile::tempdir().unwrap();
            let own = std::os::unix::fs::MetadataExt::gid(&std::fs::metadata(temp.path()).unwrap());
            let listener = open_in(temp.path(), Some(&own.to_string())).unwrap();
            let Address::Unix(path) = listener.address() else { panic!("not a Unix socket") };
            assert_eq!(mode(path), 0o660);
            assert_eq!(mode(path.parent().unwrap()), 0o710);
        }

        #[tokio::test]
        async fn rejects_unknown_group() {
            let environment =
                HostEnvironment { socket_group: Some("no such group".to_owned()), ..HostEnvironment::default() };
            let error = open(&environment).err().unwrap();
            assert!(error.to_string().contains("group \"no such group\" (PLUGIN_UNIX_SOCKET_GROUP)"), "{error}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn skips_ports_in_use() {
        let taken = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let port = taken.local_addr().unwrap().port();
        let error = bind_in_range(port, port).await.unwrap_err();
        assert!(error.to_string().contains(&format!("no free port in the range {port} to {port}")), "{error}");
        let max = port.saturating_add(50);
        let other = bind_in_range(port, max).await.unwrap().local_addr().unwrap().port();
        assert!(other != port && (port..=max).contains(&other));
    }
}
