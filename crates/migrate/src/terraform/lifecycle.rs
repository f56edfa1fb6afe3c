//! The meta-arguments of a resource that affect its lifecycle.

use denobridge_core::cty::Path;
use serde_json::Value as Json;

use super::syntax::{labeled_entries, strip_interpolation};
use crate::address::parse_traversal;

#[derive(Default)]
pub(crate) struct Lifecycle {
    pub prevent_destroy: bool,
    pub create_before_destroy: bool,
    /// `destroy = false`: the tool forgets the object instead of deleting it.
    pub retains: bool,
    pub ignores_all: bool,
    pub ignore_changes: Vec<Path>,
    /// The settings that Pulumi has no counterpart for.
    pub unsupported: Vec<String>,
    /// The settings whose values are expressions. Each is assumed to have the less destructive value.
    pub assumed: Vec<String>,
}

impl Lifecycle {
    pub(crate) fn from_resource(resource: &Json) -> Self {
        let mut lifecycle = Self::default();
        for (name, value) in labeled_entries(&resource["lifecycle"]) {
            // If a flag is an expression rather than a literal, assume the less destructive value and record the
            // assumption.
            let mut flag_or = |default: bool| {
                let literal = value.as_bool().or_else(|| strip_interpolation(value.as_str()?).parse().ok());
                if literal.is_none() {
                    lifecycle.assumed.push(format!("{name} = {default}"));
                }
                literal.unwrap_or(default)
            };

            match (name.as_str(), value) {
                ("prevent_destroy", _) => lifecycle.prevent_destroy = flag_or(true),
                ("create_before_destroy", _) => lifecycle.create_before_destroy = flag_or(true),
                ("destroy", _) => lifecycle.retains = !flag_or(false),
                ("ignore_changes", Json::String(all)) if strip_interpolation(all) == "all" => {
                    lifecycle.ignores_all = true;
                }
                ("ignore_changes", Json::Array(paths)) => {
                    let paths = paths.iter().filter_map(Json::as_str).map(strip_interpolation);
                    lifecycle.ignores_all = paths.clone().any(|path| path == "*");
                    lifecycle.ignore_changes.extend(paths.filter_map(parse_traversal));
                }
                // Like `count`, this only decides whether the instance exists.
                ("enabled", _) => {}
                _ => lifecycle.unsupported.push(name.clone()),
            }
        }

        lifecycle
    }
}
