//! Lets a script read unset variables without a grant, through a module that Deno loads before the script.
//!
//! Deno's `--ignore-env` is not used: with it, a list of the environment silently omits variables, and `Deno.env.set`
//! silently does nothing.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::Path;

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

use super::rule::PermissionRule;
use crate::version::{PRELOAD_MINIMUM, cached_version};
use crate::{Permissions, library};

const TEMPLATE: &str = include_str!("env_preload.js");
const NAMES_PLACEHOLDER: &str = r#"["$NAMES"]"#;

/// The maximum length of a module on the command line. Windows limits the whole line to 32,767 characters.
const MAX_INLINE_LENGTH: usize = 24_000;

impl Permissions {
    /// Returns the flag that loads the module into a process with the variables `names`.
    ///
    /// Returns `None` if the script does not need the module or cannot load it. Deno then refuses every variable that
    /// is not granted.
    pub(crate) async fn env_preload_flag(&self, deno: &Path, names: &BTreeSet<String>) -> Option<OsString> {
        if self.grants_every_variable() || cached_version(deno).await.ok()? < PRELOAD_MINIMUM {
            return None;
        }

        let source = TEMPLATE.replace(NAMES_PLACEHOLDER, &serde_json::to_string(names).ok()?);
        let module = match library::write_preload(&source) {
            Ok(path) => path.into_os_string(),
            Err(_) => inline_module(&source)?.into(),
        };

        let mut flag = OsString::from("--preload=");
        flag.push(module);
        Some(flag)
    }

    fn grants_every_variable(&self) -> bool {
        let env = PermissionRule::new("env", None);
        let is_granted =
            self.all || PermissionRule::parse(&self.allow).iter().any(|rule| rule.covers(&env, Path::new("")));
        let has_denial = PermissionRule::parse(&self.deny).iter().any(|rule| rule.is_all() || rule.kind == env.kind);

        is_granted && !has_denial
    }
}

/// Returns the module as a URL, if that fits on a command line.
fn inline_module(source: &str) -> Option<String> {
    let url = format!("data:text/javascript,{}", utf8_percent_encode(source, NON_ALPHANUMERIC));
    (url.len() <= MAX_INLINE_LENGTH).then_some(url)
}
