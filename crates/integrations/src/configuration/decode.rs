//! Decodes a document into integrations. Decoding continues after an error, so that all errors are reported together.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::hinted::Hinted;
use serde_json::{Map, Value as Json};

use super::document::{Table, TableEntry, Value, ValueKind};
use super::error::{ConfigurationErrorKind, ErrorCollector};
use super::{
    BlindSpotMode, Configuration, DEFAULT_GIVE_UP_AFTER, DynamicMode, FailMode, Inclusion, Integration,
    MAXIMUM_TIMEOUT, Program, ValueMode, permissions, scope,
};
use crate::Hook;

/// The top-level keys.
const FILE_KEYS: &[&str] = &["integration", "report"];

const INTEGRATION_KEYS: &[&str] = &[
    "name",
    "command",
    "script",
    "permissions",
    "hooks",
    "timeout",
    "give_up_after",
    "fail_mode",
    "blind_spots",
    "scope",
    "env",
    "inherit_env",
    "values",
    "attributes",
    "dynamic",
    "include",
    "variables",
    "pulumi_names",
    "replan_events",
    "settings",
];

const REPORT_KEYS: &[&str] = &["directory", "values"];

const SCOPE_KEYS: &[&str] = &["providers"];

/// Decodes a parsed configuration file. Relative paths resolve against `dir`.
pub(super) fn decode(table: &Table, dir: &Path, errors: &mut ErrorCollector) -> Configuration {
    let mut file = Configuration::default();
    let mut names: BTreeMap<String, usize> = BTreeMap::new();

    for entry in &table.entries {
        match entry.key.as_str() {
            "integration" => {
                for value in expect_list(entry, "integration", errors) {
                    if let Some(integration) = decode_integration(value, dir, &mut names, errors) {
                        file.integrations.push(Arc::new(integration));
                    }
                }
            }
            "report" => decode_report(entry, dir, &mut file, errors),
            _ => report_unknown_key(entry, "the file", FILE_KEYS, errors),
        }
    }

    file
}

/// Decodes `report`, which is either a directory or a table.
fn decode_report(entry: &TableEntry, base: &Path, file: &mut Configuration, errors: &mut ErrorCollector) {
    let table = match &entry.value.kind {
        ValueKind::Table(table) => table,
        ValueKind::String(dir) => {
            file.report = Some(base.join(dir));
            return;
        }
        _ => return errors.add_type_mismatch(entry.line, "report", "a directory or a table", &entry.value),
    };

    for setting in &table.entries {
        let label = format!("report.{}", setting.key);
        match setting.key.as_str() {
            "directory" => {
                file.report = expect_string(setting, &label, errors).map(|path| base.join(path));
            }
            "values" => {
                let choices = &[("none", ValueMode::None), ("redacted", ValueMode::Redacted)];
                file.report_values = Some(decode_choice(setting, label, choices, &["none", "redacted"], errors));
            }
            _ => report_unknown_key(setting, "report", REPORT_KEYS, errors),
        }
    }

    if !table.entries.iter().any(|setting| setting.key == "directory") {
        let error = ConfigurationErrorKind::Type {
            what: "report".into(),
            expected: "a table with the key `directory`",
            found: "a table without it",
        };
        errors.add(entry.line, error);
    }
}

/// Decodes an `integration` table. Returns `None` if its name or program is invalid.
///
/// `names` maps the names of earlier integrations to their lines, to detect duplicates.
fn decode_integration(
    value: &Value,
    dir: &Path,
    names: &mut BTreeMap<String, usize>,
    errors: &mut ErrorCollector,
) -> Option<Integration> {
    let ValueKind::Table(table) = &value.kind else {
        errors.add_type_mismatch(value.line, "an integration", "a table", value);
        return None;
    };

    let (name, line) = decode_name(table, value.line, errors);
    if let Some(name) = name {
        match names.entry(name.to_owned()) {
            Entry::Vacant(entry) => {
                entry.insert(line);
            }
            Entry::Occupied(first) => {
                errors.add(line, ConfigurationErrorKind::DuplicateName { name: name.to_owned(), first: *first.get() });
            }
        }
    }

    let label = match name {
        Some(name) => format!("integration {name:?}"),
        None => "this integration".to_owned(),
    };
    let mut decoder = Decoder { subject: label, errors };

    // Decode the fields even if the name is invalid, to report all errors at once. The empty command is a placeholder.
    let mut integration = Integration::new(name.unwrap_or_default(), Program::Command(Vec::new()), dir);
    for entry in &table.entries {
        decoder.decode_field(entry, &mut integration);
    }
    integration.program = decoder.decode_program(table, line)?;

    let find = |key: &str| table.entries.iter().find(|entry| entry.key == key);
    if find("timeout").is_none() {
        integration.timeout = integration.fail_mode.default_timeout();
    }

    // A repeated plan has the values that were unknown, so a strict policy can check them instead of blocking.
    if find("replan_events").is_none() {
        integration.replan_events = integration.is_strict();
    }

    // A rule that searches the whole document would pass without noticing the missing values.
    let has_redacted_plan = integration.includes(Inclusion::Plan) && integration.values == ValueMode::Redacted;
    if has_redacted_plan && integration.fail_mode == FailMode::Hard && find("variables").is_none() {
        let line = find("include").map_or(line, |entry| entry.line);
        decoder.errors.add(line, ConfigurationErrorKind::NoVariables(decoder.subject));
    }

    name.is_some().then_some(integration)
}

/// Returns the integration's name, if it is valid, and the line to which errors about the integration refer.
fn decode_name<'t>(table: &'t Table, line: usize, errors: &mut ErrorCollector) -> (Option<&'t str>, usize) {
    let Some(entry) = table.entries.iter().find(|entry| entry.key == "name") else {
        errors.add(line, ConfigurationErrorKind::NoName);
        return (None, line);
    };
    let ValueKind::String(name) = &entry.value.kind else {
        errors.add_type_mismatch(entry.line, "`name`", "a string", &entry.value);
        return (None, entry.line);
    };

    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.');
    if name.is_empty() || name.len() > 64 || !name.chars().all(is_allowed) {
        errors.add(entry.line, ConfigurationErrorKind::BadName(name.clone()));
        return (None, entry.line);
    }

    (Some(name), entry.line)
}

struct Decoder<'f> {
    /// The integration's name in error messages.
    subject: String,
    errors: &'f mut ErrorCollector,
}

impl ErrorCollector {
    /// Records a type mismatch, unless the value already has an error.
    fn add_type_mismatch(&mut self, line: usize, label: impl Into<String>, expected: &'static str, found: &Value) {
        if found.kind != ValueKind::Invalid {
            self.add(line, ConfigurationErrorKind::Type { what: label.into(), expected, found: found.type_name() });
        }
    }
}

impl Decoder<'_> {
    fn decode_field(&mut self, entry: &TableEntry, integration: &mut Integration) {
        let label = format!("`{}` for {}", entry.key, self.subject);
        match entry.key.as_str() {
            // `decode_name` and `decode_program` handle these keys.
            "name" | "command" | "script" | "permissions" => {}
            "hooks" => integration.hooks = self.decode_hooks(entry, &label),
            "timeout" => integration.timeout = self.decode_timeout(entry, &label).unwrap_or_default(),
            "give_up_after" => integration.give_up_after = self.decode_count(entry, &label),
            "fail_mode" => {
                let choices = &[("soft", FailMode::Soft), ("hard", FailMode::Hard)];
                integration.fail_mode = decode_choice(entry, label, choices, &["soft", "hard"], self.errors);
            }
            "blind_spots" => {
                let choices = &[
                    ("warn", BlindSpotMode::Warn),
                    ("undecided", BlindSpotMode::Undecided),
                    ("undecided-unless-unset", BlindSpotMode::UndecidedUnlessUnset),
                ];
                let names = &["warn", "undecided", "undecided-unless-unset"];
                integration.blind_spots = decode_choice(entry, label, choices, names, self.errors);
            }
            "values" => {
                let choices =
                    &[("none", ValueMode::None), ("redacted", ValueMode::Redacted), ("full", ValueMode::Full)];
                integration.values = decode_choice(entry, label, choices, &["none", "redacted", "full"], self.errors);
            }
            "dynamic" => {
                let choices = &[("walk", DynamicMode::Walk), ("omit", DynamicMode::Omit)];
                integration.dynamic = decode_choice(entry, label, choices, &["walk", "omit"], self.errors);
            }
            "scope" => integration.providers = self.decode_scope(entry, &label),
            "env" => integration.environment.set = self.decode_variables(entry, &label),
            "inherit_env" => integration.environment.only = expect_strings(entry, &label, self.errors),
            "attributes" => integration.attributes = expect_strings(entry, &label, self.errors),
            "include" => self.decode_inclusions(entry, &label, integration),
            "variables" => integration.variables = expect_strings(entry, &label, self.errors).unwrap_or_default(),
            "pulumi_names" => integration.pulumi_names = self.decode_bool(entry, &label),
            "replan_events" => integration.replan_events = self.decode_bool(entry, &label),
            "settings" => integration.settings = self.decode_settings(entry, &label),
            _ => report_unknown_key(entry, &self.subject, INTEGRATION_KEYS, self.errors),
        }
    }

    fn decode_inclusions(&mut self, entry: &TableEntry, label: &str, integration: &mut Integration) {
        for name in expect_strings(entry, label, self.errors).unwrap_or_default() {
            let Some(inclusion) = Inclusion::parse(&name) else {
                let error = ConfigurationErrorKind::BadChoice {
                    what: label.to_owned(),
                    allowed: Inclusion::NAMES,
                    found: name,
                };
                self.errors.add(entry.line, error);
                continue;
            };

            integration.include.insert(inclusion);
        }
    }

    fn decode_program(&mut self, table: &Table, line: usize) -> Option<Program> {
        let find = |key: &str| table.entries.iter().find(|entry| entry.key == key);
        let permissions = find("permissions");

        // An integration has exactly one of `command` and `script`, and only a script accepts `permissions`.
        match (find("command"), find("script")) {
            (None, None) => {
                self.errors.add(line, ConfigurationErrorKind::NoProgram(self.subject.clone()));
                None
            }
            (Some(_), Some(script)) => {
                self.errors.add(script.line, ConfigurationErrorKind::TwoPrograms(self.subject.clone()));
                None
            }
            (Some(command), None) => {
                if let Some(permissions) = permissions {
                    let error = ConfigurationErrorKind::PermissionsOfCommand(self.subject.clone());
                    self.errors.add(permissions.line, error);
                }

                let words = expect_strings(command, &format!("`command` for {}", self.subject), self.errors)?;
                if words.first().is_none_or(String::is_empty) {
                    self.report_empty_program(command, "command");
                    return None;
                }

                Some(Program::Command(words))
            }
            (None, Some(entry)) => {
                let script = expect_string(entry, &format!("`script` for {}", self.subject), self.errors)?;
                let permissions = self.decode_permissions(permissions);
                if script.is_empty() {
                    self.report_empty_program(entry, "script");
                    return None;
                }

                Some(Program::Script { script, permissions })
            }
        }
    }

    fn report_empty_program(&mut self, entry: &TableEntry, key: &'static str) {
        let error = ConfigurationErrorKind::EmptyProgram { integration: self.subject.clone(), what: key };
        self.errors.add(entry.line, error);
    }

    /// Decodes a script's `permissions`, which default to `"none"`.
    fn decode_permissions(&mut self, entry: Option<&TableEntry>) -> Json {
        let Some(entry) = entry else { return Json::String(permissions::NONE.to_owned()) };

        let value = entry.value.to_json();
        if !permissions::is_well_formed(&value) {
            self.errors.add(entry.line, ConfigurationErrorKind::BadPermissions(self.subject.clone()));
        }
        value
    }

    fn decode_hooks(&mut self, entry: &TableEntry, label: &str) -> Option<BTreeSet<Hook>> {
        let values = expect_list(entry, label, self.errors);

        let mut hooks = BTreeSet::new();
        for value in values {
            let ValueKind::String(name) = &value.kind else {
                self.errors.add_type_mismatch(value.line, format!("each element in {label}"), "a string", value);
                continue;
            };
            let Some(hook) = Hook::parse(name) else {
                let error =
                    ConfigurationErrorKind::UnknownHook { integration: self.subject.clone(), hook: name.clone() };
                self.errors.add(value.line, error);
                continue;
            };
            hooks.insert(hook);
        }

        // `values` is also empty if the setting is not a list, which `expect_list` has already reported.
        if values.is_empty() && matches!(entry.value.kind, ValueKind::List(_)) {
            let message =
                Hinted::new(format!("`hooks` for {} is empty, so the integration would never run", self.subject))
                    .or_hint("remove `hooks` to allow all hooks")
                    .to_string();
            self.errors.add(entry.line, ConfigurationErrorKind::EmptyList(message));
        }

        Some(hooks)
    }

    fn decode_timeout(&mut self, entry: &TableEntry, label: &str) -> Option<Duration> {
        let text = expect_string(entry, label, self.errors)?;

        let integration = self.subject.clone();
        let error = match humantime::parse_duration(&text) {
            Ok(Duration::ZERO) => ConfigurationErrorKind::BadDuration {
                integration,
                text,
                reason: "it must be greater than zero".to_owned(),
            },
            Ok(timeout) if timeout <= MAXIMUM_TIMEOUT => return Some(timeout),
            Ok(_) => ConfigurationErrorKind::LongTimeout { integration },
            Err(error) => ConfigurationErrorKind::BadDuration {
                integration,
                text,
                reason: format!("{error}; write a duration such as \"2s\" or \"1m30s\""),
            },
        };

        self.errors.add(entry.line, error);
        None
    }

    fn decode_count(&mut self, entry: &TableEntry, label: &str) -> u32 {
        let ValueKind::Number(number) = &entry.value.kind else {
            self.errors.add_type_mismatch(entry.line, label, "a number", &entry.value);
            return DEFAULT_GIVE_UP_AFTER;
        };

        if let Some(count) = number.as_u64()
            && let Ok(count) = u32::try_from(count)
        {
            return count;
        }

        let error = ConfigurationErrorKind::BadCount { what: label.to_owned(), found: number.to_string() };
        self.errors.add(entry.line, error);
        DEFAULT_GIVE_UP_AFTER
    }

    fn decode_scope(&mut self, entry: &TableEntry, label: &str) -> Vec<String> {
        let Some(table) = self.expect_table(entry, label) else { return Vec::new() };

        let mut providers = Vec::new();
        for setting in &table.entries {
            if setting.key != "providers" {
                report_unknown_key(setting, label, SCOPE_KEYS, self.errors);
                continue;
            }

            let providers_label = format!("`scope.providers` for {}", self.subject);
            for provider in expect_strings(setting, &providers_label, self.errors).unwrap_or_default() {
                if scope::is_valid_provider(&provider) {
                    // A mistake in the namespace must not exempt the provider from the policy.
                    providers.extend(provider.rsplit('/').next().map(str::to_owned));
                } else {
                    let error = ConfigurationErrorKind::BadProvider { integration: self.subject.clone(), provider };
                    self.errors.add(setting.value.line, error);
                }
            }
        }

        providers
    }

    fn decode_variables(&mut self, entry: &TableEntry, label: &str) -> BTreeMap<String, String> {
        let mut variables = BTreeMap::new();
        let Some(table) = self.expect_table(entry, label) else { return variables };

        for variable in &table.entries {
            let name = &variable.key;
            if name.is_empty() || name.contains(['=', '\0']) {
                self.errors.add(variable.line, ConfigurationErrorKind::BadVariable(name.clone()));
                continue;
            }

            if let Some(value) = expect_string(variable, &format!("`{name}` in {label}"), self.errors) {
                variables.insert(name.clone(), value);
            }
        }

        variables
    }

    fn decode_bool(&mut self, entry: &TableEntry, label: &str) -> bool {
        if let ValueKind::Bool(flag) = entry.value.kind {
            return flag;
        }
        self.errors.add_type_mismatch(entry.line, label, "a boolean", &entry.value);
        false
    }

    fn decode_settings(&mut self, entry: &TableEntry, label: &str) -> Map<String, Json> {
        self.expect_table(entry, label).map(Table::to_json).unwrap_or_default()
    }

    fn expect_table<'t>(&mut self, entry: &'t TableEntry, label: &str) -> Option<&'t Table> {
        if let ValueKind::Table(table) = &entry.value.kind {
            return Some(table);
        }
        self.errors.add_type_mismatch(entry.line, label, "a table", &entry.value);
        None
    }
}

fn report_unknown_key(entry: &TableEntry, within: &str, known: &'static [&'static str], errors: &mut ErrorCollector) {
    errors.add(
        entry.line,
        ConfigurationErrorKind::UnknownKey { key: entry.key.clone(), within: within.to_owned(), known },
    );
}

fn expect_string(entry: &TableEntry, label: &str, errors: &mut ErrorCollector) -> Option<String> {
    if let ValueKind::String(text) = &entry.value.kind {
        return Some(text.clone());
    }
    errors.add_type_mismatch(entry.line, label, "a string", &entry.value);
    None
}

/// Returns a list's elements. Records an error for any other type.
fn expect_list<'t>(entry: &'t TableEntry, label: &str, errors: &mut ErrorCollector) -> &'t [Value] {
    if let ValueKind::List(values) = &entry.value.kind {
        return values;
    }
    errors.add_type_mismatch(entry.line, label, "a list", &entry.value);
    &[]
}

/// Returns `None` unless the value is a list of strings.
fn expect_strings(entry: &TableEntry, label: &str, errors: &mut ErrorCollector) -> Option<Vec<String>> {
    let ValueKind::List(values) = &entry.value.kind else {
        errors.add_type_mismatch(entry.line, label, "a list of strings", &entry.value);
        return None;
    };

    let mut strings = Vec::new();
    for value in values {
        match &value.kind {
            ValueKind::String(string) => strings.push(string.clone()),
            _ => errors.add_type_mismatch(value.line, format!("each element in {label}"), "a string", value),
        }
    }

    (strings.len() == values.len()).then_some(strings)
}

fn decode_choice<T: Copy + Default>(
    entry: &TableEntry,
    label: String,
    choices: &[(&str, T)],
    allowed: &'static [&'static str],
    errors: &mut ErrorCollector,
) -> T {
    let Some(text) = expect_string(entry, &label, errors) else { return T::default() };
    if let Some((_, choice)) = choices.iter().find(|(name, _)| *name == text) {
        return *choice;
    }

    errors.add(entry.line, ConfigurationErrorKind::BadChoice { what: label, allowed, found: text });
    T::default()
}
