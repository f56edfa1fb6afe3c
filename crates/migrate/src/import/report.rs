//! The result of a scan, as a table or as JSON.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::sync::Arc;

use denobridge_pulumi::conversion::ImportKey;
use serde::Serialize;
use serde_json::{Map, Value as Json, json};

use super::{Candidate, ImportOptions, VerifiedObject, ignored};
use crate::console::Console;
use crate::hcl_writer::format_traversal;
use crate::report::format_table;
use crate::{Error, Result};

/// The maximum number of unlistable types to print by name. Beyond this, the table only shows their count.
const MAX_NAMED_TYPES: usize = 40;

/// The maximum number of lines to show for a reason, since a crash is followed by a long stack trace.
const MAX_REASON_LINES: usize = 8;

/// The prefixes of the attributes that make a destroy lose more data.
const DESTRUCTIVE_FLAGS: [&str; 3] = ["force_delete", "force_destroy", "skip_final_"];

pub(super) enum TypeStatus {
    Searched,
    /// The objects of the type are missing or incomplete.
    Failed(BTreeSet<String>),
    NotSearched(String),
    /// The provider has no list resource for the type.
    Unlistable,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
enum ObjectStatus {
    Import,
    Managed,
    Excluded,
    LeftOut,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ObjectRow {
    #[serde(rename = "type")]
    type_name: String,
    status: ObjectStatus,
    name: Option<String>,
    display_name: String,
    id: Option<String>,
    identity: Option<Map<String, Json>>,
    /// The attributes that the first plan updates.
    updates: Vec<String>,
    /// The paths in `ignore_changes`.
    ignored: Vec<String>,
    /// The paths of the unreadable secrets, which the user must supply.
    missing_secrets: Vec<String>,
    created_by_cloud: bool,
    managed_by: Option<String>,
    reason: Option<String>,
    #[serde(skip)]
    short_key: String,
}

#[derive(Default)]
pub(super) struct ImportReport {
    objects: Vec<ObjectRow>,
    /// The selected types.
    pub types: BTreeMap<Arc<str>, TypeStatus>,
    pub warnings: BTreeSet<String>,
}

/// Returns a string that uniquely identifies `key`.
pub(super) fn key_text(key: &ImportKey) -> String {
    match key {
        ImportKey::Id(id) => id.clone(),
        ImportKey::Identity(fields) => json!(BTreeMap::from_iter(fields)).to_string(),
    }
}

/// Formats a key for display. Omits the account and the region, unless the identity has no other fields.
pub(super) fn format_key(key: &ImportKey) -> String {
    let ImportKey::Identity(fields) = key else { return key_text(key) };

    let parts: Vec<_> = fields
        .iter()
        .filter(|(name, _)| !matches!(name.as_str(), "account_id" | "region"))
        .map(|(_, part)| match part {
            Json::String(text) => text.clone(),
            _ => part.to_string(),
        })
        .collect();
    if parts.is_empty() { key_text(key) } else { parts.join(" ") }
}

impl ImportReport {
    pub(super) fn add_imported(&mut self, resource: &VerifiedObject) {
        let row = self.add_resource(resource, ObjectStatus::Import);
        row.updates.clone_from(&resource.verification.changes);
        row.ignored = ignored::lifecycle(&resource.verification).ignore_changes.iter().map(format_traversal).collect();

        let secrets = resource.verification.missing_secrets.iter();
        row.missing_secrets = secrets.map(|secret| format_traversal(&secret.path)).collect();
        row.missing_secrets.dedup();

        let comments = ignored::comments(&resource.verification);
        if !comments.is_empty() {
            self.warnings.insert(format!("{}: {}", resource.address, comments.join("\n")));
        }

        for name in &resource.verification.rejected {
            self.warnings.insert(format!(
                "the code omits a value in `{name}` of {}, because the provider rejects it",
                resource.address
            ));
        }

        // Flags such as `force_destroy` exist only in the provider, whose importer may choose the unsafe value.
        for (name, value) in resource.verification.config.as_entries().into_iter().flatten() {
            if value.as_bool() == Some(true) && DESTRUCTIVE_FLAGS.iter().any(|flag| name.starts_with(flag)) {
                self.warnings
                    .insert(format!("the provider set `{name}` on {}; review it before a destroy", resource.address));
            }
        }
    }

    pub(super) fn add_excluded(&mut self, resource: &VerifiedObject) {
        self.add_resource(resource, ObjectStatus::Excluded);
    }

    pub(super) fn add_managed(&mut self, candidate: &Candidate, owner: &str) {
        self.add(candidate, ObjectStatus::Managed).managed_by = Some(owner.to_owned());
    }

    pub(super) fn add_left_out(&mut self, candidate: &Candidate, reason: impl Display) {
        self.add(candidate, ObjectStatus::LeftOut).reason = Some(reason.to_string());
    }

    fn add_resource(&mut self, resource: &VerifiedObject, status: ObjectStatus) -> &mut ObjectRow {
        let row = self.add(&resource.candidate, status);
        row.name = Some(resource.address.resource.name.clone());
        row.created_by_cloud = resource.is_cloud_default;
        if let ImportKey::Id(id) = &resource.key {
            row.id = Some(id.clone());
        }
        row
    }

    fn add(
        &mut self,
        Candidate { type_name, key, display_name, .. }: &Candidate,
        status: ObjectStatus,
    ) -> &mut ObjectRow {
        let (id, identity) = match key {
            ImportKey::Id(id) => (Some(id.clone()), None),
            ImportKey::Identity(fields) => (None, Some(fields.clone())),
        };

        let index = self.objects.len();
        self.objects.push(ObjectRow {
            type_name: type_name.to_string(),
            status,
            name: None,
            display_name: display_name.clone(),
            id,
            identity,
            updates: Vec::new(),
            ignored: Vec::new(),
            missing_secrets: Vec::new(),
            created_by_cloud: false,
            managed_by: None,
            reason: None,
            short_key: format_key(key),
        });
        &mut self.objects[index]
    }

    /// Prints the report. Fails if no type was searched and no object was read, so that this never looks like success.
    pub(super) fn print(mut self, options: &ImportOptions, console: &Console) -> Result<()> {
        self.objects
            .sort_by_cached_key(|row| (row.status, row.type_name.clone(), row.name.clone(), row.short_key.clone()));

        // Short keys omit the region, so add it back if the objects span several regions.
        let region_of = |row: &ObjectRow| Some(row.identity.as_ref()?.get("region")?.as_str()?.to_owned());
        let regions: BTreeSet<_> = self.objects.iter().filter_map(region_of).collect();
        if regions.len() > 1 {
            for row in &mut self.objects {
                if let Some(region) = region_of(row) {
                    row.short_key = format!("{} ({region})", row.short_key);
                }
            }
        }

        if options.json {
            console.print_json(&self.to_json(console));
        } else {
            self.print_text(options, console);
        }

        let has_results = self.types.values().any(|status| matches!(status, TypeStatus::Searched))
            || self.objects.iter().any(|row| row.status != ObjectStatus::LeftOut);
        if !has_results {
            return Err(Error::new("no type could be searched, and no object could be imported"));
        }
        Ok(())
    }

    fn to_json(&self, console: &Console) -> Json {
        fn redact(json: &mut Json, console: &Console) {
            match json {
                Json::String(text) => *text = console.secrets.mask(text).into_owned(),
                Json::Array(items) => {
                    for item in items {
                        redact(item, console);
                    }
                }
                Json::Object(fields) => {
                    for (name, value) in fields {
                        // These fields hold only schema names and fixed keywords, which masking could corrupt.
                        if !matches!(name.as_str(), "type" | "status" | "updates" | "ignored" | "missingSecrets") {
                            redact(value, console);
                        }
                    }
                }
                _ => {}
            }
        }

        let types = self.types.iter().map(|(name, status)| {
            let (status, reasons) = match status {
                TypeStatus::Searched => ("searched", Vec::new()),
                TypeStatus::Failed(reasons) => ("failed", Vec::from_iter(reasons)),
                TypeStatus::NotSearched(reason) => ("not-searched", vec![reason]),
                TypeStatus::Unlistable => ("unlistable", Vec::new()),
            };
            json!({"type": **name, "status": status, "reasons": reasons})
        });

        let mut json = json!({"objects": self.objects, "types": Vec::from_iter(types), "warnings": self.warnings});
        redact(&mut json, console);
        json
    }

    fn print_text(&self, options: &ImportOptions, console: &Console) {
        let with_status = |status| self.objects.iter().filter(move |row| row.status == status);
        let mask = |text: &str| console.secrets.mask(text).into_owned();
        let shorten = |reason: &str| shorten_reason(&mask(reason));

        let mut rows = Vec::new();
        for row in with_status(ObjectStatus::Import) {
            let mut notes = Vec::new();
            if !row.updates.is_empty() {
                notes.push(format!("updates {}", row.updates.join(", ")));
            }
            if !row.missing_secrets.is_empty() {
                notes.push(format!("needs {}", row.missing_secrets.join(", ")));
            }
            if row.created_by_cloud {
                notes.push("created by the cloud".to_owned());
            }

            let name = row.name.clone().unwrap_or_default();
            let key = mask(&row.short_key).escape_debug().to_string();
            rows.push([row.type_name.clone(), name, key, notes.join("; ")]);
        }
        if !rows.is_empty() {
            rows.insert(0, ["TYPE", "NAME", "ID", "NOTES"].map(str::to_owned));
            console.print(&format_table(&rows));
        }

        let left_out = with_status(ObjectStatus::LeftOut).map(|row| {
            let reason = shorten(row.reason.as_deref().unwrap_or_default());
            format!("{} {}: {reason}", row.type_name, mask(&row.short_key))
        });
        console.print_list("Left out:", left_out);

        // Summarize the searches. Show only the first error of each type, and group the skipped types by reason.
        let mut searched = 0;
        let mut failed = Vec::new();
        let mut skipped = BTreeMap::<_, Vec<&str>>::new();
        let mut unlistable = Vec::new();
        for (name, status) in &self.types {
            match status {
                TypeStatus::Searched => searched += 1,
                TypeStatus::Failed(reasons) => {
                    let Some(first) = reasons.first() else { continue };
                    failed.push(match reasons.len() - 1 {
                        0 => format!("{name}: {}", shorten(first)),
                        more => format!("{name}: {}\n--json shows {more} more errors", shorten(first)),
                    });
                }
                TypeStatus::NotSearched(reason) => skipped.entry(reason).or_default().push(name),
                TypeStatus::Unlistable => unlistable.push(&**name),
            }
        }
        console.print_list("Failed or incomplete searches, whose objects may be missing:", failed);

        let mut not_searched: Vec<_> =
            skipped.into_iter().map(|(reason, types)| format!("{}: {reason}", types.join(", "))).collect();
        if !unlistable.is_empty() {
            let types = if unlistable.len() <= MAX_NAMED_TYPES {
                unlistable.join(", ")
            } else {
                format!("{} types, which --json names", unlistable.len())
            };
            not_searched.push(format!("{types}: the provider has no list for them; pass IDs with --ids"));
        }
        console.print_list("Not searched:", not_searched);
        console.print_list("Warnings:", self.warnings.iter().map(|warning| shorten(warning)));

        let new = with_status(ObjectStatus::Import).count();
        let managed = with_status(ObjectStatus::Managed).count();
        let excluded = with_status(ObjectStatus::Excluded).count();
        let omitted = with_status(ObjectStatus::LeftOut).count();
        let scope = if self.types.is_empty() {
            String::new()
        } else {
            format!("Searched {searched} of {} selected types. ", self.types.len())
        };
        console.print(&format!(
            "\n{scope}{new} to import, {managed} already managed, {excluded} excluded, {omitted} left out."
        ));

        if new > 0 && !options.write {
            console.print("Nothing was written. Pass --write to generate the code.");
        }
    }
}

/// Limits a reason to [`MAX_REASON_LINES`], and says where to find the rest, which may include a hint.
fn shorten_reason(reason: &str) -> String {
    let mut lines: Vec<_> = reason.lines().collect();
    if lines.len() > MAX_REASON_LINES {
        lines.truncate(MAX_REASON_LINES);
        lines.push("(truncated; pass --json for the full message)");
    }

    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marks_only_truncated_reasons() {
        let short = "line\n".repeat(MAX_REASON_LINES);
        let long = format!("{short}hint: grant the permission");

        assert_eq!(shorten_reason(&short), short.trim_end());
        assert_eq!(shorten_reason(&long), format!("{short}(truncated; pass --json for the full message)"));
    }
}
