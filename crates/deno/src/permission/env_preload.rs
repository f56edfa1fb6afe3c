//! Lets a script read unset variables without a grant, through a module that Deno loads before the script.
//!
//! Deno's `--ignore-env` is not used: with it, a list of the environment silently omits variables, and `Deno.env.set`
//! silently does nothing.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::Path;

use super::rule::PermissionRule;
use crate::version::{PRELOAD_MINIMUM, cached_version};
use crate::{Permissions, library};

const TEMPLATE: &str = include_str!("env_preload.js");
const NAMES_PLACEHOLDER: &str = r#"["$NAMES"]"#;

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
        library::preload_flag(&source)
    }

    fn grants_every_variable(&self) -> bool {
        let env = PermissionRule::new("env", None);
        let is_granted =
            self.all || PermissionRule::parse(&self.allow).iter().any(|rule| rule.covers(&env, Path::new("")));
        let has_denial = PermissionRule::parse(&self.deny).iter().any(|rule| rule.is_all() || rule.kind == env.kind);

        is_granted && !has_denial
    }
}
