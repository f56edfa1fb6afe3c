//! Records the permissions that scripts use, by acting as Deno's permission broker.
//!
//! Deno's audit log (`DENO_AUDIT_PERMISSIONS`) is not used, because it omits subprocesses, and reports each read as a
//! write too.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use denobridge_core::hinted::Hinted;
use parking_lot::Mutex;
use semver::Version;
use serde::Deserialize;
use serde_json::json;
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncWrite, AsyncWriteExt as _, BufReader};

use super::usage::PermissionUsage;
use crate::command::RunMode;
use crate::node_options;
use crate::permission::PermissionRule;
use crate::version::query_version;

/// The oldest Deno whose broker protocol is tested.
const BROKER_MIN_VERSION: Version = Version::new(2, 6, 0);

/// The variable that makes Deno send every permission check to a socket, and ignore its permission flags.
const BROKER_VARIABLE: &str = "DENO_PERMISSION_BROKER_PATH";

/// A permission check.
#[derive(Deserialize)]
struct BrokerRequest {
    id: u64,
    permission: String,
    /// The target, or `None` for the unrestricted permission.
    value: Option<String>,
}

/// The permissions that each script has used so far.
pub struct PermissionRecorder {
    /// Whether scripts receive the unrestricted `run` permission, instead of one for each program.
    allows_unrestricted_run: bool,
    scripts: Mutex<BTreeMap<String, PermissionUsage>>,
}

/// The additions to the command that starts Deno.
pub(crate) struct BrokerSettings {
    pub(crate) flag: OsString,
    pub(crate) variable: (OsString, OsString),
}

impl PermissionRecorder {
    /// Creates a recorder. `allows_unrestricted_run` is for scripts that a list of programs is not enough for.
    pub fn new(allows_unrestricted_run: bool) -> Self {
        // With one of these variables, Deno starts subprocesses only if `run` is unrestricted.
        let has_loader_variable = std::env::vars_os().any(|(name, value)| {
            let name = name.to_string_lossy();
            !value.is_empty() && (name.starts_with("LD_") || name.starts_with("DYLD_"))
        });

        Self { allows_unrestricted_run: allows_unrestricted_run || has_loader_variable, scripts: Mutex::default() }
    }

    /// Verifies that `deno` can report its permission checks.
    ///
    /// # Errors
    /// The executable is too old, or is not Deno.
    pub async fn ensure_supported(deno: &Path) -> Result<(), Hinted> {
        let version = query_version(deno).await.map_err(|error| error.to_string())?;
        if version >= BROKER_MIN_VERSION {
            return Ok(());
        }

        let message = format!(
            "listing permissions requires Deno {BROKER_MIN_VERSION} or newer, but {} is Deno {version}",
            deno.display()
        );
        Err(Hinted::new(message).or_hint("run `deno upgrade`, or select a newer Deno with --deno").indented())
    }

    /// Returns the rules that each started script needs to repeat its run, by [`ScriptSpec::script`](crate::ScriptSpec).
    ///
    /// `package_dir` returns the canonical directory of a script's package, if the script is part of one.
    pub fn rules(&self, package_dir: impl Fn(&str) -> Option<PathBuf>) -> BTreeMap<String, Vec<PermissionRule>> {
        let scripts = self.scripts.lock();
        scripts.iter().map(|(script, usage)| (script.clone(), usage.rules(package_dir(script).as_deref()))).collect()
    }

    /// Returns `true` if a script failed to do something that only the unrestricted `run` permission allows.
    pub fn has_refused_run(&self) -> bool {
        self.scripts.lock().values().any(|usage| usage.refused_runs > 0)
    }

    /// Starts a broker for one process of `script`, which runs in `dir`.
    pub(crate) fn start_broker(
        self: &Arc<Self>,
        script: &str,
        dir: &Path,
        dependency_grants: &[String],
    ) -> io::Result<BrokerSettings> {
        self.scripts.lock().entry(script.to_owned()).or_insert_with(|| PermissionUsage::new(dir)).dependency_grants =
            PermissionRule::parse(dependency_grants);

        let (path, connection) = listen()?;
        let recorder = Arc::clone(self);
        let script = script.to_owned();
        tokio::spawn(async move { recorder.serve(&script, connection.await?).await });

        // A Deno that the script starts must use its own permissions.
        let flag = format!("--preload=data:text/javascript,Deno.env.delete('{BROKER_VARIABLE}')");
        Ok(BrokerSettings { flag: flag.into(), variable: (BROKER_VARIABLE.into(), path.into()) })
    }

    /// Responds to the checks of one process. After an error, Deno exits, so no check goes unrecorded.
    async fn serve(&self, script: &str, connection: impl AsyncRead + AsyncWrite) -> io::Result<()> {
        let (reader, mut writer) = tokio::io::split(connection);
        let mut lines = BufReader::new(reader).lines();

        while let Some(line) = lines.next_line().await? {
            let BrokerRequest { id, permission, value } = serde_json::from_str(&line)?;
            let is_allowed = self.record(script, PermissionRule { kind: permission, target: value });

            let response = json!({ "id": id, "result": if is_allowed { "allow" } else { "deny" } });
            writer.write_all(format!("{response}\n").as_bytes()).await?;
        }
        Ok(())
    }

    /// Records a check, and returns whether to allow it.
    fn record(&self, script: &str, check: PermissionRule) -> bool {
        let mut scripts = self.scripts.lock();
        let Some(usage) = scripts.get_mut(script) else { return false };

        match (check.kind.as_str(), check.target.as_deref()) {
            _ if check.is_implicit() => return true,
            // denobridge's preloaded modules cause these checks.
            ("env", Some(BROKER_VARIABLE | node_options::SAVED_VARIABLE)) => return true,
            ("env", Some(node_options::VARIABLE)) if is_node_options_hidden() => return true,
            // Deno checks the unrestricted permission first, and names the program only if that is denied.
            ("run", None) if !self.allows_unrestricted_run => {
                usage.refused_runs += 1;
                return false;
            }
            ("run", Some(_)) => usage.refused_runs = usage.refused_runs.saturating_sub(1),
            _ => {}
        }

        usage.add(check);
        true
    }
}

fn is_node_options_hidden() -> bool {
    std::env::var_os(node_options::VARIABLE).is_some_and(|options| node_options::affects_deno(&options, RunMode::Run))
}

/// Returns the path of a new socket, and its only connection.
#[cfg(unix)]
fn listen() -> io::Result<(PathBuf, impl Future<Output = io::Result<tokio::net::UnixStream>>)> {
    use std::os::unix::fs::PermissionsExt as _;

    let dir = tempfile::Builder::new().permissions(std::fs::Permissions::from_mode(0o700)).tempdir()?;
    let path = dir.path().join("broker");
    let listener = tokio::net::UnixListener::bind(&path)?;

    let connection = async move {
        let (stream, _) = listener.accept().await?;
        drop(dir);
        Ok(stream)
    };
    Ok((path, connection))
}

/// Returns the path of a new named pipe, and its only connection.
#[cfg(windows)]
fn listen() -> io::Result<(PathBuf, impl Future<Output = io::Result<tokio::net::windows::named_pipe::NamedPipeServer>>)>
{
    let path = PathBuf::from(format!(r"\\.\pipe\denobridge-{:032x}", rand::random::<u128>()));
    let pipe = tokio::net::windows::named_pipe::ServerOptions::new().first_pipe_instance(true).create(&path)?;

    let connection = async move {
        pipe.connect().await?;
        Ok(pipe)
    };
    Ok((path, connection))
}
