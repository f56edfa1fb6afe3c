//! Builds Deno's command line from a script's settings:
//! `DENO run -q [-c CONFIG | --no-config] --no-prompt [PERMISSIONS] SCRIPT`, or `serve` for HTTP scripts.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

/// A script's permissions. Each entry is a Deno permission without dashes, such as `read` or `net=example.com:443`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Permissions {
    /// Grants everything that is not in `deny`.
    pub all: bool,
    /// The permissions to grant. Ignored when `all` is set.
    pub allow: Vec<String>,
    /// The permissions to deny, even if `allow` or `all` grants them.
    pub deny: Vec<String>,
}

/// Permissions that bypass all others when unscoped, because subprocesses and native libraries are not sandboxed.
const UNRESTRICTED_PERMISSIONS: [&str; 3] = ["all", "run", "ffi"];

impl Permissions {
    /// Returns `true` if every permission is granted and none is denied.
    pub(crate) fn is_unrestricted(&self) -> bool {
        self.deny.is_empty() && (self.all || self.allow.iter().any(|entry| entry == "all"))
    }

    /// Returns `true` if the script may run some programs, but not all.
    pub(crate) fn restricts_commands(&self) -> bool {
        let covers_all = |entries: &[String]| entries.iter().any(|entry| entry == "run" || entry == "all");
        let lists_programs = |entries: &[String]| entries.iter().any(|entry| entry.starts_with("run="));

        if covers_all(&self.deny) {
            return false;
        }
        if self.all || covers_all(&self.allow) { lists_programs(&self.deny) } else { lists_programs(&self.allow) }
    }

    /// Returns the first `allow` entry that effectively grants every permission, such as an unscoped `run`.
    ///
    /// Returns `None` if `all` is set, since full access is then explicit.
    pub fn amounts_to_all(&self) -> Option<&str> {
        if self.all {
            return None;
        }

        let is_denied = |name: &str| self.deny.iter().any(|denied| denied == name || denied == "all");
        let can_run_programs = !is_denied("run") && self.allow.iter().any(|entry| entry.starts_with("run="));

        self.allow.iter().map(String::as_str).find(|entry| {
            // With unscoped write access, a script could overwrite a program that it may run.
            let is_unrestricted = UNRESTRICTED_PERMISSIONS.contains(entry) || (*entry == "write" && can_run_programs);
            is_unrestricted && !is_denied(entry)
        })
    }
}

/// The location of a script.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Location {
    /// The absolute path of a local file.
    File(PathBuf),
    /// Anything that Deno itself resolves: `https:`, `jsr:`, `npm:`, `data:`.
    Remote(String),
}

impl Location {
    /// Parses a script specifier, resolving relative paths against the absolute `working_dir`.
    ///
    /// `file://` URLs become paths and other URLs are unchanged. A single letter before a colon is a Windows drive.
    pub fn parse(script: &str, working_dir: &Path) -> io::Result<Self> {
        if let Some((scheme, rest)) = script.split_once("://")
            && scheme.len() > 1
            && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'-' | b'.'))
        {
            if !scheme.eq_ignore_ascii_case("file") {
                return Ok(Self::Remote(script.to_owned()));
            }
            return std::path::absolute(file_url_to_path(rest)).map(Self::File);
        }

        if ["jsr:", "npm:", "data:"].iter().any(|scheme| script.starts_with(scheme)) {
            return Ok(Self::Remote(script.to_owned()));
        }

        std::path::absolute(working_dir.join(script)).map(Self::File)
    }

    /// Returns the path of a local script.
    pub fn file(&self) -> Option<&Path> {
        match self {
            Self::File(path) => Some(path),
            Self::Remote(_) => None,
        }
    }

    fn to_argument(&self) -> OsString {
        match self {
            Self::File(path) => path.into(),
            Self::Remote(specifier) => specifier.into(),
        }
    }
}

/// Converts the part of a URL after `file://` to a percent-decoded path. Strips the host, query and fragment, and the
/// slash before a Windows drive letter.
fn file_url_to_path(rest: &str) -> PathBuf {
    let rest = rest.split(['?', '#']).next().unwrap_or_default();
    let path = rest.strip_prefix("localhost").filter(|path| path.starts_with('/')).unwrap_or(rest);
    let decoded = percent_encoding::percent_decode_str(path).decode_utf8_lossy().into_owned();

    if let [b'/', drive, b':', ..] = decoded.as_bytes()
        && drive.is_ascii_alphabetic()
    {
        return PathBuf::from(&decoded[1..]);
    }
    PathBuf::from(decoded)
}

/// The Deno configuration of a script.
///
/// By default, Deno searches upward from a local script's directory, preferring `deno.json` to `deno.jsonc`. Unlike
/// passing the same file with `-c`, this also finds the directory's `package.json` and workspace.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum ConfigurationFile {
    /// Lets Deno discover the configuration file.
    Discovered,
    /// Passes this absolute path with `-c`.
    File(PathBuf),
    /// Disables the configuration with `--no-config`.
    Off,
}

/// The `config_file` value that disables configuration discovery.
pub const NO_CONFIG: &str = "/dev/null";

impl ConfigurationFile {
    /// Parses the `config_file` setting. `/dev/null` disables the configuration.
    pub fn parse(setting: Option<&str>, working_dir: &Path) -> io::Result<Self> {
        match setting {
            None | Some("") => Ok(Self::Discovered),
            Some(NO_CONFIG) => Ok(Self::Off),
            Some(path) => std::path::absolute(working_dir.join(path)).map(Self::File),
        }
    }

    /// Resolves the configuration for `mode`. `deno serve` searches from the working directory, which may belong to
    /// another project, so denobridge searches from the script's directory as `deno run` does.
    pub(crate) fn in_mode(&self, mode: RunMode, location: &Location) -> Self {
        if mode == RunMode::Run || *self != Self::Discovered {
            return self.clone();
        }

        let script_dir = location.file().and_then(Path::parent);
        match script_dir.and_then(Self::search) {
            Some(path) => Self::File(path),
            None => Self::Off,
        }
    }

    /// Finds the nearest configuration file in `dir` or its ancestors, in Deno's search order.
    pub fn search(dir: &Path) -> Option<PathBuf> {
        dir.ancestors().flat_map(|dir| [dir.join("deno.json"), dir.join("deno.jsonc")]).find(|file| file.is_file())
    }

    /// Returns the Deno arguments that select this configuration.
    pub fn arguments(&self) -> Vec<OsString> {
        match self {
            Self::Discovered => Vec::new(),
            Self::File(path) => vec!["-c".into(), path.into()],
            Self::Off => vec!["--no-config".into()],
        }
    }
}

/// How Deno runs a script.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RunMode {
    /// As a program that communicates over stdin and stdout.
    Run,
    /// As an HTTP server on a free loopback port.
    Serve,
}

/// Returns Deno's arguments for a script, with `flags` before the script.
pub(crate) fn arguments(
    mode: RunMode,
    location: &Location,
    configuration: &ConfigurationFile,
    flags: Vec<OsString>,
) -> Vec<OsString> {
    let subcommand: &[&str] = match mode {
        RunMode::Run => &["run", "-q"],
        // No `-q`: the port is read from Deno's output.
        RunMode::Serve => &["serve", "--host", "127.0.0.1", "--port", "0"],
    };

    let mut arguments: Vec<OsString> = subcommand.iter().map(Into::into).collect();
    arguments.extend(configuration.arguments());
    // Stdin carries requests, so a prompt would hang.
    arguments.push("--no-prompt".into());
    arguments.extend(flags);
    arguments.push(location.to_argument());
    arguments
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    fn parse_location(script: &str) -> Location {
        Location::parse(script, Path::new("/work dir")).unwrap()
    }

    #[test]
    fn parses_script_specifiers() {
        let file = |path: &str| Location::File(path.into());
        let remote = |text: &str| Location::Remote(text.into());
        assert_eq!(parse_location("script.ts"), file("/work dir/script.ts"));
        assert_eq!(parse_location("./a/script.ts"), file("/work dir/a/script.ts"));
        assert_eq!(parse_location("/a/script.ts"), file("/a/script.ts"));
        assert_eq!(parse_location("file:///a%20b/%C3%A9.ts"), file("/a b/é.ts"));
        assert_eq!(parse_location("FILE://localhost/a.ts?x#y"), file("/a.ts"));
        assert_eq!(file_url_to_path("/C:/a.ts"), Path::new("C:/a.ts"));
        assert_eq!(parse_location("https://example.com/a.ts?x=1"), remote("https://example.com/a.ts?x=1"));
        assert_eq!(parse_location("jsr:@scope/package@1/entry"), remote("jsr:@scope/package@1/entry"));
        assert_eq!(parse_location("npm:package"), remote("npm:package"));
        assert_eq!(parse_location("data:application/typescript,1"), remote("data:application/typescript,1"));
        assert_eq!(parse_location("odd:name.ts"), file("/work dir/odd:name.ts"));
    }

    fn command_line(configuration: Option<&str>, permissions: &Permissions) -> String {
        let configuration = ConfigurationFile::parse(configuration, Path::new("/here")).unwrap();
        let flags = permissions.flags(Path::new("."));
        let arguments = arguments(RunMode::Run, &Location::File("/s.ts".into()), &configuration, flags);
        arguments.join(&OsString::from(" ")).into_string().unwrap()
    }

    #[test]
    fn builds_command_lines() {
        let list = |entries: &[&str]| entries.iter().map(|entry| entry.to_string()).collect::<Vec<_>>();
        let none = Permissions::default();
        assert_eq!(command_line(None, &none), "run -q --no-prompt /s.ts");
        assert_eq!(command_line(Some("deno.json"), &none), "run -q -c /here/deno.json --no-prompt /s.ts");
        assert_eq!(command_line(Some("/dev/null"), &none), "run -q --no-config --no-prompt /s.ts");

        let some =
            Permissions { all: false, allow: list(&["read", "net=host:443"]), deny: list(&["write", "env=A,B"]) };
        assert_eq!(
            command_line(None, &some),
            "run -q --no-prompt --allow-read --allow-net=host:443 --deny-write --deny-env=A,B /s.ts"
        );

        // With deny rules, `all` expands to individual flags, except for a permission that is denied entirely.
        let all = Permissions { all: true, ..some };
        assert_eq!(
            command_line(None, &all),
            "run -q --no-prompt --allow-read --allow-net --allow-env --allow-run --allow-sys --allow-ffi --allow-import \
             --deny-write --deny-env=A,B /s.ts"
        );

        // Entries for one permission merge into one flag, and an unrestricted entry absorbs the others.
        let repeated = Permissions {
            all: false,
            allow: list(&["env=A", "read", "env=B,A", "read=a"]),
            deny: list(&["net=a", "net"]),
        };
        assert_eq!(command_line(None, &repeated), "run -q --no-prompt --allow-env=A,B --allow-read --deny-net /s.ts");
    }

    #[test]
    fn detects_permissions_equivalent_to_all() {
        let entry = |all: bool, allow: &[&str], deny: &[&str]| {
            let list = |entries: &[&str]| entries.iter().map(|entry| (*entry).to_owned()).collect();
            let permissions = Permissions { all, allow: list(allow), deny: list(deny) };
            permissions.amounts_to_all().map(str::to_owned)
        };
        assert_eq!(entry(false, &["read", "run"], &[]).as_deref(), Some("run"));
        assert_eq!(entry(false, &["write", "run=git"], &[]).as_deref(), Some("write"));
        assert_eq!(entry(false, &["write", "ffi=/lib/a.so"], &[]), None);
        assert_eq!(entry(false, &["run=git", "write=/tmp", "net", "env", "read", "sys"], &[]), None);
        assert_eq!(entry(false, &["run"], &["run"]), None);
        assert_eq!(entry(true, &["run"], &[]), None, "said openly");
    }
}
