//! Decodes a document into integrations. Decoding continues after an error, so that all errors are reported together.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Map, Value as Json};

use super::document::{Table, TableEntry, Value, ValueKind};
use super::error::{ConfigurationErrorKind, ErrorCollector};
use super::{
    ConfigurationFile, DEFAULT_GIVE_UP_AFTER, DEFAULT_TIMEOUT, DynamicMode, FailMode, Integration, MAXIMUM_TIMEOUT,
    Program, ValueMode, duration, permissions, scope,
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
    "scope",
    "env",
    "inherit_env",
    "values",
    "attributes",
    "dynamic",
    "replan_events",
    "settings",
];

const REPORT_KEYS: &[&str] = &["directory", "values"];

const SCOPE_KEYS: &[&str] = &["providers"];

/// Decodes a document. `dir` contains its file.
pub(super) fn decode(table: &Table, dir: &Path, errors: &mut ErrorCollector) -> ConfigurationFile {
    let mut file = ConfigurationFile::default();
    let mut names: BTreeMap<String, usize> = BTreeMap::new();
    for member in &table.entries {
        match member.key.as_str() {
            "integration" => {
                for value in expect_list(member, "integration", errors) {
                    let integration = decode_integration(value, dir, &mut names, errors);
                    file.configuration.integrations.extend(integration.map(Arc::new));
                }
            }
            "report" => decode_report(member, dir, &mut file, errors),
            _ => report_unknown_key(member, "the file", FILE_KEYS, errors),
        }
    }
    file
}

/// Decodes `report`, which is either a directory or a table.
fn decode_report(member: &TableEntry, base: &Path, file: &mut ConfigurationFile, errors: &mut ErrorCollector) {
    let table = match &member.value.kind {
        ValueKind::Table(table) => table,
        ValueKind::String(dir) => {
            file.configuration.report = Some(base.join(dir));
            return;
        }
        _ => return errors.add_type_mismatch(member.line, "report", "a directory or a table", &member.value),
    };
    for setting in &table.entries {
        let what = format!("report.{}", setting.key);
        match setting.key.as_str() {
            "directory" => {
                file.configuration.report = expect_string(setting, &what, errors).map(|path| base.join(path))
            }
            "values" => {
                let choices = &[("none", ValueMode::None), ("redacted", ValueMode::Redacted)];
                file.report.values = Some(decode_choice(setting, what, choices, &["none", "redacted"], errors));
            }
            _ => report_unknown_key(setting, "report", REPORT_KEYS, errors),
        }
    }
    if !table.entries.iter().any(|setting| setting.key == "directory") {
        errors.add(
            member.line,
            ConfigurationErrorKind::Type { what: "report.directory".into(), expected: "set", found: "omitted" },
        );
    }
}

/// Without a valid name or program, only collects errors. `names` maps earlier names to their lines.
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
            Entry::Vacant(place) => {
                place.insert(line);
            }
            Entry::Occupied(first) => {
                errors.add(line, ConfigurationErrorKind::DuplicateName { name: name.to_owned(), first: *first.get() });
            }
        }
    }
    let called = name.map_or_else(|| "this integration".to_owned(), |name| format!("integration {name:?}"));
    let mut decoder = Decoder { called, errors };
    let mut integration = Integration::new(name.unwrap_or_default(), Program::Command(Vec::new()), dir);
    for member in &table.entries {
        decoder.decode_field(member, &mut integration);
    }
    integration.program = decoder.decode_program(table, line)?;
    name.map(|_| integration)
}

fn decode_name<'t>(table: &'t Table, line: usize, errors: &mut ErrorCollector) -> (Option<&'t str>, usize) {
    let Some(member) = table.entries.iter().find(|member| member.key == "name") else {
        errors.add(line, ConfigurationErrorKind::NoName);
        return (None, line);
    };
    let ValueKind::String(name) = &member.value.kind else {
        errors.add_type_mismatch(member.line, "`name`", "a string", &member.value);
        return (None, member.line);
    };
    let is_usable = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.');
    if name.is_empty() || name.len() > 64 || !name.chars().all(is_usable) {
        errors.add(member.line, ConfigurationErrorKind::BadName(name.clone()));
        return (None, member.line);
    }
    (Some(name), member.line)
}

struct Decoder<'f> {
    /// The integration's name in error messages.
    called: String,
    errors: &'f mut ErrorCollector,
}

impl ErrorCollector {
    /// Records a type mismatch, unless the value already has an error.
    fn add_type_mismatch(&mut self, line: usize, what: impl Into<String>, expected: &'static str, found: &Value) {
        if found.kind != ValueKind::Invalid {
            self.add(line, ConfigurationErrorKind::Type { what: what.into(), expected, found: found.type_name() });
        }
    }
}

impl Decoder<'_> {
    fn decode_field(&mut self, member: &TableEntry, integration: &mut Integration) {
        let what = format!("`{}` for {}", member.key, self.called);
        match member.key.as_str() {
            // Decoded separately.
            "name" | "command" | "script" | "permissions" => {}
            "hooks" => integration.hooks = self.decode_hooks(member, &what),
            "timeout" => integration.timeout = self.decode_timeout(member, &what),
            "give_up_after" => integration.give_up_after = self.decode_count(member, &what),
            "fail_mode" => {
                let choices = &[("soft", FailMode::Soft), ("hard", FailMode::Hard)];
                integration.fail_mode = decode_choice(member, what, choices, &["soft", "hard"], self.errors);
            }
            "values" => {
                let choices =
                    &[("none", ValueMode::None), ("redacted", ValueMode::Redacted), ("full", ValueMode::Full)];
                integration.values = decode_choice(member, what, choices, &["none", "redacted", "full"], self.errors);
            }
            "dynamic" => {
                let choices = &[("walk", DynamicMode::Walk), ("omit", DynamicMode::Omit)];
                integration.dynamic = decode_choice(member, what, choices, &["walk", "omit"], self.errors);
            }
            "scope" => integration.providers = self.decode_scope(member, &what),
            "env" => integration.environment.set = self.decode_variables(member, &what),
            "inherit_env" => integration.environment.only = expect_strings(member, &what, self.errors),
            "attributes" => integration.attributes = expect_strings(member, &what, self.errors),
            "replan_events" => integration.replan_events = self.decode_bool(member, &what),
            "settings" => integration.settings = self.decode_settings(member, &what),
            _ => report_unknown_key(member, &self.called, INTEGRATION_KEYS, self.errors),
        }
    }

    fn decode_program(&mut self, table: &Table, line: usize) -> Option<Program> {
        let find = |key: &str| table.entries.iter().find(|member| member.key == key);
        let permissions = find("permissions");
        match (find("command"), find("script")) {
            (None, None) => {
                self.errors.add(line, ConfigurationErrorKind::NoProgram(self.called.clone()));
                None
            }
            (Some(_), Some(script)) => {
                self.errors.add(script.line, ConfigurationErrorKind::TwoPrograms(self.called.clone()));
                None
            }
            (Some(command), None) => {
                if let Some(permissions) = permissions {
                    self.errors
                        .add(permissions.line, ConfigurationErrorKind::PermissionsOfCommand(self.called.clone()));
                }
                let words = expect_strings(command, &format!("`command` for {}", self.called), self.errors)?;
                let is_empty = words.first().is_none_or(String::is_empty);
                self.check_non_empty(command, "command", is_empty).then_some(Program::Command(words))
            }
            (None, Some(member)) => {
                let script = expect_string(member, &format!("`script` for {}", self.called), self.errors)?;
                let permissions = self.decode_permissions(permissions);
                let is_script = self.check_non_empty(member, "script", script.is_empty());
                is_script.then_some(Program::Script { script, permissions })
            }
        }
    }

    fn check_non_empty(&mut self, member: &TableEntry, what: &'static str, is_empty: bool) -> bool {
        if is_empty {
            self.errors
                .add(member.line, ConfigurationErrorKind::EmptyProgram { integration: self.called.clone(), what });
        }
        !is_empty
    }

    /// Scripts have no permissions by default.
    fn decode_permissions(&mut self, member: Option<&TableEntry>) -> Json {
        let Some(member) = member else { return Json::String(permissions::NONE.to_owned()) };
        let written = member.value.to_json();
        if !permissions::is_well_formed(&written) {
            self.errors.add(member.line, ConfigurationErrorKind::BadPermissions(self.called.clone()));
        }
        written
    }

    fn decode_hooks(&mut self, member: &TableEntry, what: &str) -> Option<BTreeSet<Hook>> {
        let mut hooks = BTreeSet::new();
        let values = expect_list(member, what, self.errors);
        for value in values {
            let ValueKind::String(name) = &value.kind else {
                self.errors.add_type_mismatch(value.line, format!("each element in {what}"), "a string", value);
                continue;
            };
            match Hook::parse(name) {
                Some(hook) => {
                    hooks.insert(hook);
                }
                None => {
                    let error =
                        ConfigurationErrorKind::UnknownHook { integration: self.called.clone(), hook: name.clone() };
                    self.errors.add(value.line, error);
                }
            }
        }
        if values.is_empty() && matches!(member.value.kind, ValueKind::List(_)) {
            let text = format!(
                "`hooks` for {} is empty, so the integration would never run\nhint: remove `hooks` to allow all hooks",
                self.called
            );
            self.errors.add(member.line, ConfigurationErrorKind::EmptyList(text));
        }
        Some(hooks)
    }

    fn decode_timeout(&mut self, member: &TableEntry, what: &str) -> Duration {
        let Some(text) = expect_string(member, what, self.errors) else { return DEFAULT_TIMEOUT };
        let integration = self.called.clone();
        match duration::parse(&text) {
            Ok(timeout) if timeout <= MAXIMUM_TIMEOUT => return timeout,
            Ok(_) => self.errors.add(member.line, ConfigurationErrorKind::LongTimeout { integration }),
            Err(reason) => {
                self.errors.add(member.line, ConfigurationErrorKind::BadDuration { integration, text, reason })
            }
        }
        DEFAULT_TIMEOUT
    }

    fn decode_count(&mut self, member: &TableEntry, what: &str) -> u32 {
        let ValueKind::Number(number) = &member.value.kind else {
            self.errors.add_type_mismatch(member.line, what, "a number", &member.value);
            return DEFAULT_GIVE_UP_AFTER;
        };
        number.as_u64().and_then(|number| number.try_into().ok()).unwrap_or_else(|| {
            self.errors.add(
                member.line,
                ConfigurationErrorKind::BadCount { what: what.to_owned(), found: number.to_string() },
            );
            DEFAULT_GIVE_UP_AFTER
        })
    }

    fn decode_scope(&mut self, member: &TableEntry, what: &str) -> Vec<String> {
        let mut providers = Vec::new();
        let Some(table) = self.expect_table(member, what) else { return providers };
        for inner in &table.entries {
            if inner.key != "providers" {
                report_unknown_key(inner, what, SCOPE_KEYS, self.errors);
                continue;
            }
            for provider in expect_strings(inner, &format!("`scope.providers` for {}", self.called), self.errors)
                .unwrap_or_default()
            {
                if scope::is_valid_provider(&provider) {
                    providers.push(provider);
                } else {
                    let integration = self.called.clone();
                    self.errors.add(inner.value.line, ConfigurationErrorKind::BadProvider { integration, provider });
                }
            }
        }
        providers
    }

    fn decode_variables(&mut self, member: &TableEntry, what: &str) -> BTreeMap<String, String> {
        let mut variables = BTreeMap::new();
        let Some(table) = self.expect_table(member, what) else { return variables };
        for inner in &table.entries {
            if inner.key.is_empty() || inner.key.contains(['=', '\0']) {
                self.errors.add(inner.line, ConfigurationErrorKind::BadVariable(inner.key.clone()));
            } else if let Some(value) = expect_string(inner, &format!("`{}` in {what}", inner.key), self.errors) {
                variables.insert(inner.key.clone(), value);
            }
        }
        variables
    }

    fn decode_bool(&mut self, member: &TableEntry, what: &str) -> bool {
        if let ValueKind::Bool(flag) = member.value.kind {
            return flag;
        }
        self.errors.add_type_mismatch(member.line, what, "a boolean", &member.value);
        false
    }

    fn decode_settings(&mut self, member: &TableEntry, what: &str) -> Map<String, Json> {
        self.expect_table(member, what).map(Table::to_json).unwrap_or_default()
    }

    fn expect_table<'t>(&mut self, member: &'t TableEntry, what: &str) -> Option<&'t Table> {
        if let ValueKind::Table(table) = &member.value.kind {
            return Some(table);
        }
        self.errors.add_type_mismatch(member.line, what, "a table", &member.value);
        None
    }
}

fn report_unknown_key(member: &TableEntry, within: &str, known: &'static [&'static str], errors: &mut ErrorCollector) {
    errors.add(
        member.line,
        ConfigurationErrorKind::UnknownKey { key: member.key.clone(), within: within.to_owned(), known },
    );
}

fn expect_string(member: &TableEntry, what: &str, errors: &mut ErrorCollector) -> Option<String> {
    if let ValueKind::String(text) = &member.value.kind {
        return Some(text.clone());
    }
    errors.add_type_mismatch(member.line, what, "a string", &member.value);
    None
}

/// Returns a list's elements. Records an error for any other type.
fn expect_list<'t>(member: &'t TableEntry, what: &str, errors: &mut ErrorCollector) -> &'t [Value] {
    if let ValueKind::List(values) = &member.value.kind {
        return values;
    }
    errors.add_type_mismatch(member.line, what, "a list", &member.value);
    &[]
}

/// Returns `None` unless the value is a list of strings.
fn expect_strings(member: &TableEntry, what: &str, errors: &mut ErrorCollector) -> Option<Vec<String>> {
    let ValueKind::List(values) = &member.value.kind else {
        errors.add_type_mismatch(member.line, what, "a list of strings", &member.value);
        return None;
    };
    let mut texts = Some(Vec::new());
    for value in values {
        if let ValueKind::String(text) = &value.kind {
            texts.iter_mut().for_each(|texts| texts.push(text.clone()));
        } else {
            errors.add_type_mismatch(value.line, format!("each element in {what}"), "a string", value);
            texts = None;
        }
    }
    texts
}

fn decode_choice<T: Copy + Default>(
    member: &TableEntry,
    what: String,
    choices: &[(&str, T)],
    allowed: &'static [&'static str],
    errors: &mut ErrorCollector,
) -> T {
    let Some(found) = expect_string(member, &what, errors) else { return T::default() };
    if let Some((_, chosen)) = choices.iter().find(|(name, _)| *name == found) {
        return *chosen;
    }
    errors.add(member.line, ConfigurationErrorKind::BadChoice { what, allowed, found });
    T::default()
}
