//! Hides `NODE_OPTIONS` from Deno, but not from the commands that a script runs.
//!
//! Deno obeys some of the options, although they are meant for Node.js. For example, it runs the `--require` hook of
//! Yarn's Plug'n'Play with the script's permissions. Deno therefore starts with the value in another variable, and a
//! preloaded module moves the value back.

use std::ffi::OsStr;

use semver::Version;

use crate::command::RunMode;

pub(crate) const VARIABLE: &str = "NODE_OPTIONS";

/// Holds the value while Deno starts.
pub(crate) const SAVED_VARIABLE: &str = "DENOBRIDGE_NODE_OPTIONS";

/// The first Deno that reads the variable at startup.
pub(crate) const MIN_VERSION: Version = Version::new(2, 6, 7);

/// The prefixes of the options that load a module before the program.
const HOOK_OPTIONS: [&str; 3] = ["-r", "--require", "--import"];

/// Returns `true` if `options` could make Deno load a hook or start a debugger.
pub(crate) fn affects_deno(options: &OsStr, mode: RunMode) -> bool {
    let options = options.to_string_lossy().replace('"', "");

    options.split_whitespace().any(|option| {
        // `deno serve` loads no hooks.
        let is_hook = mode == RunMode::Run && HOOK_OPTIONS.iter().any(|prefix| option.starts_with(prefix));
        is_hook || option.starts_with("--inspect")
    })
}

/// Returns the flag that restores the variable. The module does nothing if `deny` covers the variable.
pub(crate) fn restore_flag() -> String {
    let restore = format!("Deno.env.set('{VARIABLE}'%2CDeno.env.get('{SAVED_VARIABLE}'))");
    format!("--preload=data:text/javascript,try{{{restore};Deno.env.delete('{SAVED_VARIABLE}')}}catch{{}}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_hooks_and_debuggers() {
        for (options, affects_run, affects_serve) in [
            ("--max-old-space-size=4096 --enable-source-maps", false, false),
            ("--no-warnings -r ./hook.cjs", true, false),
            (r#""--require" "/a b/.pnp.cjs""#, true, false),
            ("--inspect-brk=9229", true, true),
        ] {
            assert_eq!(affects_deno(options.as_ref(), RunMode::Run), affects_run, "{options}");
            assert_eq!(affects_deno(options.as_ref(), RunMode::Serve), affects_serve, "{options}");
        }
    }
}
