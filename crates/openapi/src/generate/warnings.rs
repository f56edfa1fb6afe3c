//! Warnings about a generated package that its author has to act on.

use std::collections::HashSet;

use crate::connection::Connections;
use crate::note::abbreviate;
use crate::operation::{Operation, path_key};
use crate::render::Package;
use crate::resource::Resource;
use crate::{SETTINGS_FILE, Settings};

/// Warns about each part of the ID that may be a credential.
pub(super) fn secrets_in_id(resource: &Resource<'_>) -> Vec<String> {
    let mut warnings = Vec::new();

    for part in &resource.identity.parts {
        let name = part.field.unwrap_or(part.parameter);

        let certainty = if part.is_marked_secret {
            "is"
        } else if part.may_be_secret() {
            "may be"
        } else {
            continue;
        };

        warnings.push(format!(
            "the ID of `{}` contains `{name}`, which {certainty} a secret, and every plan shows the ID; \
             if the path also accepts another field, set `id` in {SETTINGS_FILE}",
            resource.name
        ));
    }
    warnings
}

pub(super) fn unused_security(settings: &Settings, connections: &Connections<'_>) -> Option<String> {
    let used = connections.main_schemes();
    (!settings.security.is_empty() && settings.security != used).then(|| {
        format!(
            "no resource accepts the `security` in {SETTINGS_FILE}, so the provider's credentials are for {used:?}; \
             review the settings, and update that entry"
        )
    })
}

pub(super) fn unsupported_security(connections: &Connections<'_>) -> Option<String> {
    let names = &connections.unsupported;
    (!names.is_empty()).then(|| {
        format!("these resources need credentials that are not generated: {}; set `auth` in _api.ts", abbreviate(names))
    })
}

/// Warns about the resources for which no path can tell a wrong base URL from a missing object.
///
/// `denobridge check` tries the part of a collection's path that comes before its first parameter.
pub(super) fn missing_verify_paths(
    resources: &[Resource<'_>],
    operations: &[Operation<'_>],
    connections: &Connections<'_>,
    package: &Package,
) -> Option<String> {
    let plain_gets: HashSet<_> = operations
        .iter()
        .filter(|operation| operation.is_plain_get())
        .map(|operation| (operation.server, path_key(operation.path)))
        .collect();

    let mut names = Vec::new();
    for (resource, index) in resources.iter().zip(&connections.indexes) {
        let has_candidate = resource.operations.all().any(|operation| {
            let prefix = operation.path.split('{').next().unwrap_or_default();
            plain_gets.contains(&(operation.server, path_key(prefix)))
        });

        // A singleton's own path is the one that is missing.
        let is_own_path = resource.identity.parts.is_empty();
        let can_be_missing = resource.delete.is_some() || !is_own_path;
        if can_be_missing && (is_own_path || !has_candidate) && !package.exports[*index].has_verify_path {
            names.push(&resource.name);
        }
    }

    (!names.is_empty()).then(|| {
        format!(
            "these resources cannot tell a deleted object from a wrong base URL, so a refresh fails for either: {}; \
             set `verifyPath` in _api.ts to a path whose GET always succeeds",
            abbreviate(&names)
        )
    })
}
