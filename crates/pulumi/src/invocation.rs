//! Parses a plugin's executable name and arguments.

use std::ffi::OsStr;
use std::path::Path;

/// The action that the command line requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Invocation {
    /// Serve the engine.
    Serve {
        /// The engine's address, or `None` if the plugin was started manually and the engine attaches later.
        engine_address: Option<String>,
    },
    /// Print this help or version text to stdout and exit.
    Show(String),
    /// Print this usage error to stderr and exit with a failure.
    Refuse(String),
}

impl Invocation {
    /// Parses the arguments of plugin `name`, excluding the executable name.
    ///
    /// The engine passes `[--logtostderr] [-v=N] [--tracing ENDPOINT] HOST:PORT`. Unknown flags are ignored, because
    /// newer engines may add flags.
    #[must_use]
    pub fn of<A: AsRef<str>>(name: &str, version: &str, arguments: &[A]) -> Self {
        let mut engine_address = None;
        let mut arguments = arguments.iter().map(AsRef::as_ref);

        while let Some(argument) = arguments.next() {
            match argument {
                "--version" | "-version" => return Self::Show(format!("{version}\n")),
                "--help" | "-help" | "-h" => return Self::Show(help_text(name, version)),
                "--tracing" | "-tracing" => {
                    // Skip the endpoint, which could be mistaken for the engine's address.
                    arguments.next();
                }
                flag if flag.starts_with('-') => {}
                word if is_address(word) => engine_address = Some(word.to_owned()),
                word => {
                    let problem = format!("pulumi-resource-{name}: unexpected argument `{word}`\n\n");
                    return Self::Refuse(problem + &help_text(name, version));
                }
            }
        }

        Self::Serve { engine_address }
    }
}

fn is_address(word: &str) -> bool {
    word.rsplit_once(':').is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok())
}

fn help_text(name: &str, version: &str) -> String {
    format!(
        "pulumi-resource-{name} {version} is a Pulumi plugin. The Pulumi engine runs it automatically.\n\
         \n\
         To install the plugin, add it to your PATH or run:\n\
         \x20   pulumi plugin install resource {name} {version} --file PATH-TO-EXECUTABLE\n\
         Then use the `{name}` package in your program.\n\
         \n\
         To debug the plugin, run it without arguments. It prints a port; attach Pulumi by setting:\n\
         \x20   PULUMI_DEBUG_PROVIDERS={name}:PORT\n\
         Press Ctrl-C to stop the plugin.\n\
         \n\
         \x20   --version   Print version\n\
         \x20   --help      Print help\n"
    )
}

/// Returns the plugin name from the executable name: `sqlite` for `pulumi-resource-sqlite`.
///
/// Symbolic links are not followed, so one binary can serve several tools under different names.
#[must_use]
pub fn plugin_name(program: Option<&OsStr>) -> Option<String> {
    let name = program.map(Path::new).and_then(Path::file_name)?.to_string_lossy();
    let name = name.strip_suffix(".exe").unwrap_or(&name);
    name.strip_prefix("pulumi-resource-").filter(|plugin| !plugin.is_empty()).map(str::to_owned)
}

/// Returns `true` if the executable name identifies this process as a Pulumi plugin.
#[must_use]
pub fn started_as_plugin() -> bool {
    plugin_name(std::env::args_os().next().as_deref()).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_args(arguments: &[&str]) -> Invocation {
        Invocation::of("demo", "1.2.3", arguments)
    }

    fn serve(engine_address: Option<&str>) -> Invocation {
        Invocation::Serve { engine_address: engine_address.map(str::to_owned) }
    }

    #[test]
    fn parses_engine_address() {
        assert_eq!(parse_args(&["127.0.0.1:4711"]), serve(Some("127.0.0.1:4711")));
        let flags = ["--logtostderr", "-v=9", "--tracing", "http://t:1", "--new=flag", "[::1]:1"];
        assert_eq!(parse_args(&flags), serve(Some("[::1]:1")));
    }

    #[test]
    fn missing_address_enables_attach_mode() {
        assert_eq!(parse_args(&[]), serve(None));
        assert_eq!(parse_args(&["--tracing", "t:1"]), serve(None));
        assert_eq!(parse_args(&["--v=9:1"]), serve(None));
    }

    #[test]
    fn handles_version_help_and_unknown_arguments() {
        assert_eq!(parse_args(&["--version"]), Invocation::Show("1.2.3\n".to_owned()));
        assert!(
            matches!(parse_args(&["-h"]), Invocation::Show(text) if text.contains("PULUMI_DEBUG_PROVIDERS=demo:PORT"))
        );
        let refused = parse_args(&["install"]);
        assert!(
            matches!(&refused, Invocation::Refuse(text) if text.starts_with("pulumi-resource-demo: unexpected argument `install`"))
        );
    }

    #[test]
    fn derives_plugin_name_from_executable() {
        let named = |program: &str| plugin_name(Some(OsStr::new(program)));
        assert_eq!(named("/usr/bin/pulumi-resource-sqlite").as_deref(), Some("sqlite"));
        assert_eq!(named("pulumi-resource-sqlite.exe").as_deref(), Some("sqlite"));
        assert_eq!(named("terraform-provider-sqlite"), None);
        assert_eq!(named("pulumi-resource-"), None);
        assert_eq!(plugin_name(None), None);
    }
}
