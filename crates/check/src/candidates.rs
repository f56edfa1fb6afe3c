//! Proposes candidate fixes for a problem, most likely first.
//!
//! A candidate is only shown to the user after the prover has repeated the failing probe with it successfully.

use serde_json::{Value as Json, json};

use crate::empty_values::{OMITS_EMPTY, is_empty};
use crate::facts::{OMIT_UNCHANGED, VERIFY_PATH};
use crate::origin::Choice;
use crate::problem::Problem;
use crate::{Cause, Fix, Fixes, Props, Target};

/// The fields in which APIs commonly wrap an object.
const WRAPPERS: [&str; 2] = ["data", "result"];

pub(crate) fn candidates(target: &Target, examples: &[Props], problem: &Problem) -> Vec<Fix> {
    let example = &examples[0];
    let path = problem.path.as_deref().unwrap_or_default();

    let mut fixes = match problem.cause {
        Cause::Normalized => Vec::from_iter(problem.rule.map(|rule| keyword(path, "x-equality", json!(rule)))),
        Cause::ServerFilled | Cause::NotRemoved if target.is_singleton() => {
            vec![chosen_by_server(path, &Choice::Singleton)]
        }
        Cause::ServerFilled => vec![unconfirmed_choice(path)],
        Cause::NotReturned | Cause::Different => not_returned(target, example, problem, path),
        Cause::NotRemoved => {
            let emptied = removals(target, path);
            let patched = entry_removals(target, &emptied);
            [
                emptied,
                merges(target),
                patched,
                Vec::from_iter(empty_reset(target, path)),
                vec![keeps_removed_value(path)],
            ]
            .concat()
        }
        Cause::Overwritten | Cause::Cleared | Cause::NotUpdated => merges(target),
        Cause::UpdateFailed => failed_update(target, problem),
        Cause::LostOutput => vec![returned_once(target, path)],
        Cause::CopiedSecret => hidden_copy(path),
        Cause::UnexpectedReplacement => vec![keyword(path, "x-stable", json!(true))],
        Cause::EmptyListFailed => vec![empty_list_status()],
        Cause::ReadFailed => vec![collection_read()],
        // A resource that reads by searching its collection misses the new object if the server changed the letter
        // case of its name.
        Cause::CreateFailed if has_id_in_props(target, example) && target.facts.shares_reads => {
            let name = target.rest().and_then(|rest| rest.id_parts.last());
            name.map(|name| keyword(name, "x-equality", json!("case-insensitive"))).into_iter().collect()
        }
        Cause::CreateFailed if has_id_in_props(target, example) => vec![collection_read()],
        Cause::TakesOver => unique_keys(target, examples),
        Cause::ParallelWrites => return vec![lock(target)],
        _ => Vec::new(),
    };

    // The server may reset or require the fields that a PATCH omits.
    let may_need_all_props = matches!(problem.cause, Cause::Overwritten | Cause::Cleared | Cause::UpdateFailed);
    let omits_unchanged = target.rest().is_some_and(|rest| rest.omits_unchanged)
        || target.fixes.options.get(OMIT_UNCHANGED) == Some(&json!(true));
    if may_need_all_props && omits_unchanged {
        fixes.insert(0, option(OMIT_UNCHANGED, json!(false)));
    }

    // A response that omits an empty value looks as if the prop were unset, or had its default.
    let is_mismatch = matches!(problem.cause, Cause::NotReturned | Cause::Different | Cause::NotUpdated);
    if is_mismatch && is_empty(&problem.planned) {
        fixes.push(omits_empty());
    }

    // A default is sent with every create, and with the variants that lack the field.
    fixes.retain(|fix| !fix.changes.paths_with("default").any(|path| target.is_variant_field(path)));
    for fix in &mut fixes {
        if fix.is_safe && fix.changes.paths_with("default").next().is_some() {
            *fix = fix
                .clone()
                .with_risk("do so only if the server never chooses another value, because every create sends it");
        }
    }

    // Every plan prints the ID, so no part of it can be a secret.
    let id_parts = target.id_parts().unwrap_or_default();
    fixes.retain(|fix| !fix.changes.paths_with("x-sensitive").any(|path| id_parts.iter().any(|part| part == path)));

    // Options can only be tried on REST resources. Schema keywords work for any script.
    fixes.retain(|fix| target.rest().is_some() || fix.changes.options.is_empty());
    fixes
}

/// Returns the fix for a value that only a write returns. Such an output is usually a credential.
fn returned_once(target: &Target, path: &str) -> Fix {
    let unreadable = keyword(path, "x-unreadable", json!(true));
    let is_output = !target.fields.iter().any(|field| field.holds(path));

    if is_output { unreadable.and(keyword(path, "x-sensitive", json!(true))) } else { unreadable }
}

/// Returns the fixes for an output that repeats a secret. A field of a dynamic or shared schema cannot have a keyword of
/// its own, so the second fix hides the whole output.
fn hidden_copy(path: &str) -> Vec<Fix> {
    let output = path.split_once('.').map(|(output, _)| output);
    std::iter::once(path).chain(output).map(|path| keyword(path, "x-sensitive", json!(true))).collect()
}

/// Returns the fix for a prop that no update can change.
pub(crate) fn immutable(target: &Target, prop: &str) -> Fix {
    let consequence = "each change then deletes the object, with everything in it, and creates a new one";
    if target.rest().is_none() {
        return keyword(prop, "x-replaces", json!(true)).with_risk(&format!("no update changed it, but {consequence}"));
    }

    let description = format!(
        "add \"{prop}\" to the option `createOnly`, which refuses changes, because no update changed it. \
         To plan a replacement instead, list it in the script's option `replaceOnChange`; {consequence}"
    );
    Fix { description, ..option("createOnly", json!([prop])) }
}

/// Returns the proposal for a string whose surrounding whitespace the server changes. No built-in rule ignores that.
pub(crate) fn ignore_whitespace(path: &str) -> Fix {
    let description = format!(
        "add `\"x-equality\": (a: string, b: string) => a.trim() === b.trim()` to the string schema of `{path}` \
         in the script, because the values differ only in surrounding whitespace"
    );
    Fix { description, is_safe: false, changes: Fixes::default() }
}

pub(crate) fn reset(path: &str, value: &Json) -> Fix {
    let mut fix = keyword(path, "x-reset", value.clone());
    fix.description += "; removing it from a configuration sends that value";
    fix
}

pub(crate) fn chosen_by_server(path: &str, choice: &Choice) -> Fix {
    let fix = keyword(path, "x-computed", json!(true));
    let description =
        format!("{}, because {choice}; removing it from a configuration keeps its value", fix.description);
    Fix { description, ..fix }
}

/// Returns the proposal for a value that the server filled in, but that the probes could not compare between objects.
fn unconfirmed_choice(path: &str) -> Fix {
    keyword(path, "x-computed", json!(true)).with_risk(
        "removing it from a configuration then keeps its value. If the value is a constant, declare it as \"x-reset\" \
         instead; --probe finds that out from two examples with different names",
    )
}

pub(crate) fn verify_path(path: &str) -> Fix {
    option(VERIFY_PATH, json!(path))
}

pub(crate) fn empty_list_status() -> Fix {
    option("emptyListStatus", json!(404))
}

fn omits_empty() -> Fix {
    let mut fix = option(OMITS_EMPTY, json!(true));
    fix.description += ", because responses omit false, 0 and empty values";
    fix
}

/// Returns one fix that combines the equality rules for all differences in a prop, since they may only work together.
pub(crate) fn combined_rules<'p>(problem: &Problem, faults: impl Iterator<Item = &'p Problem>) -> Option<Fix> {
    // Only a problem that an equality rule explains can benefit.
    problem.rule?;

    let rules: Vec<_> = faults
        .filter(|fault| fault.prop() == problem.prop())
        .filter_map(|fault| {
            let path = fault.path.as_deref()?;
            let rule = fault.rule?;
            Some(keyword(path, "x-equality", json!(rule)))
        })
        .collect();

    if rules.len() > 1 { rules.into_iter().reduce(Fix::and) } else { None }
}

impl Fix {
    pub(crate) fn with_risk(self, risk: &str) -> Self {
        Self { description: format!("{}; {risk}", self.description), is_safe: false, ..self }
    }

    fn and(self, other: Self) -> Self {
        Self {
            description: format!("{}, and {}", self.description, other.description),
            is_safe: self.is_safe && other.is_safe,
            changes: self.changes.with(&other.changes),
        }
    }
}

fn keyword(path: &str, name: &str, value: Json) -> Fix {
    let description = match name {
        "default" => format!("give `{path}` the default {value}"),
        _ => format!("add \"{name}\": {value} to `{path}`"),
    };

    let mut changes = Fixes::default();
    changes.keywords.entry(path.to_owned()).or_default().insert(name.to_owned(), value);
    Fix { description, is_safe: true, changes }
}

pub(crate) fn option(name: &str, value: Json) -> Fix {
    let description = format!("set the option `{name}: {value}`");

    let mut changes = Fixes::default();
    changes.options.insert(name.to_owned(), value);
    Fix { description, is_safe: true, changes }
}

fn not_returned(target: &Target, example: &Props, problem: &Problem, path: &str) -> Vec<Fix> {
    let is_absent = problem.cause == Cause::NotReturned;
    let mut fixes = Vec::new();

    // The response may wrap the object in another field. Only guess that field if the props contain the ID: after a
    // wrong guess, a create would lose an ID that the server chooses.
    if is_absent && has_id_in_props(target, example) {
        fixes.extend(WRAPPERS.map(|field| option("unwrap", json!(field))));
    }

    // The server may only accept the prop in an update.
    if target.rest().is_some_and(|rest| rest.update_method.is_some()) {
        fixes.push(option("updateAfterCreate", json!(true)));
    }
    if !is_absent {
        fixes.extend(merges(target).into_iter().take(1));
    }

    // Many servers omit zero values from their responses.
    if is_absent && (problem.planned == false || problem.planned == 0) {
        fixes.push(keyword(path, "default", problem.planned.clone()));
    }

    // The server may hide the value, by omitting it or by returning a mask such as `****`.
    let is_masked = problem.actual.as_str().is_some_and(|text| text.chars().all(|letter| letter == '*'));
    let may_be_absent = target.fixes.options.contains_key(OMITS_EMPTY) && is_empty(&problem.actual);
    if is_absent || may_be_absent || is_masked {
        // The keyword also silences a `read` that loses the value, so no probe can tell the two apart.
        let fix = keyword(path, "x-unreadable", json!(true)).with_risk("a refresh then cannot detect drift");
        let description = format!(
            "if the server's response has the value, correct `read` or `fields` to return it. Only if the server uses \
             the value but hides it, {}",
            fix.description
        );
        fixes.push(Fix { description, ..fix });
    }
    fixes
}

/// Returns the fixes that send an empty value instead of `null` when the prop is removed.
fn removals(target: &Target, path: &str) -> Vec<Fix> {
    let types = target.keyword(path, "type");
    let empty = match types.iter().filter_map(|name| name.as_str()).find(|name| *name != "null") {
        Some("string") => json!(""),
        Some("array") => json!([]),
        Some("object") => json!({}),
        Some("boolean") => {
            let risk = "check that the server treats false like an omitted value";
            return vec![keyword(path, "default", json!(false)).with_risk(risk)];
        }
        _ => return Vec::new(),
    };

    let fixes = [keyword(path, "x-equality", json!("empty-is-absent")), keyword(path, "default", empty)];
    if target.has_keyword(path, "x-unreadable", true) || target.is_secret(path) {
        return fixes
            .map(|fix| fix.with_risk("removing it then sends an empty value, which may blank a credential"))
            .into();
    }
    fixes.into()
}

/// Returns the fix for a PUT that keeps an omitted string or list. Unlike a default, a reset is not sent by a create.
fn empty_reset(target: &Target, path: &str) -> Option<Fix> {
    let field = target.field(path)?;
    let is_put = target.rest()?.update_method.as_deref() == Some("PUT");
    let is_hidden = ["x-unreadable", "x-sensitive"].iter().any(|keyword| target.mentions(path, keyword));
    if !is_put || is_hidden || target.is_secret(path) || field.is_nested() || target.is_variant_field(path) {
        return None;
    }

    let empty_values = [("string", json!("")), ("array", json!([]))];
    let (_, empty) = empty_values.iter().find(|(name, _)| target.has_keyword(path, "type", *name))?;
    Some(reset(path, empty))
}

/// Combines each fix that empties an object with `mergePatch`. A server that merges objects ignores an empty one, so
/// the update must remove each entry.
fn entry_removals(target: &Target, removals: &[Fix]) -> Vec<Fix> {
    if target.rest().is_none_or(|rest| rest.update_method.as_deref() != Some("PATCH")) {
        return Vec::new();
    }

    let empties_object =
        |fix: &&Fix| fix.changes.keywords.keys().any(|path| target.has_keyword(path, "type", "object"));
    removals.iter().filter(empties_object).map(|fix| fix.clone().and(merge_patch())).collect()
}

fn merge_patch() -> Fix {
    option("update", json!({ "mergePatch": true }))
}

fn keeps_removed_value(path: &str) -> Fix {
    keyword(path, "x-computed", json!(true))
        .with_risk("removing it from a configuration then leaves its value on the server")
}

/// Returns the fixes that make a REST update merge its changes into the existing object.
fn merges(target: &Target) -> Vec<Fix> {
    let Some(method) = target.rest().and_then(|rest| rest.update_method.as_deref()) else { return Vec::new() };

    let mut fixes = vec![option("update", json!({ "method": method, "merge": true }))];
    if method == "PATCH" {
        fixes.push(merge_patch());
    }
    fixes
}

fn failed_update(target: &Target, problem: &Problem) -> Vec<Fix> {
    // The server may reject `null` for a removed prop. Try an empty value for each prop, then for all at once.
    let fixes_by_prop: Vec<_> = problem.removed.iter().map(|prop| removals(target, prop)).collect();
    let mut fixes = fixes_by_prop.concat();
    if fixes_by_prop.len() > 1
        && let Some(combined) = fixes_by_prop.iter().filter_map(|fixes| fixes.first().cloned()).reduce(Fix::and)
    {
        fixes.push(combined);
    }

    // The server may expect a different request, such as one with the whole object.
    let patched = entry_removals(target, &fixes);
    fixes.extend(merges(target));
    fixes.extend(patched);
    if target.rest().is_some_and(|rest| rest.update_method.as_deref() == Some("PATCH")) {
        let risk = "a PUT may clear the fields that the server does not return, such as passwords";
        fixes.push(option("update", json!({ "method": "PUT", "merge": true })).with_risk(risk));
    }

    // As a last resort, leave the removed values on the server.
    fixes.extend(problem.removed.iter().map(|prop| keeps_removed_value(prop)));
    fixes
}

fn collection_read() -> Fix {
    option("read", json!("collection"))
        .with_risk("do so only if the API cannot read one object and `isNotFound` does not help, because an object that is not listed then counts as deleted")
}

/// Returns candidates for the `unique` option. The widest key comes first, because a narrow key also rejects objects
/// that the server would accept.
fn unique_keys(target: &Target, examples: &[Props]) -> Vec<Fix> {
    let key_props = target.key_props(&examples[0]);
    if key_props.is_empty() {
        return Vec::new();
    }

    // Try all props together, then all but one, then each prop alone.
    let mut keys = vec![key_props.clone()];
    if key_props.len() > 2 {
        for omitted in &key_props {
            keys.push(key_props.iter().filter(|name| *name != omitted).cloned().collect());
        }
    }
    if key_props.len() > 1 {
        keys.extend(key_props.iter().map(|name| vec![name.clone()]));
    }

    let mut fixes = Vec::new();
    for key in keys {
        let mut fix = option("unique", json!(key));
        // The probes cannot show that a prop belongs in the key if every example gives it the same value.
        if key.len() > 1
            && let Some(name) = key.iter().find(|name| !varies_between_examples(examples, name))
        {
            fix = fix.with_risk(&format!(
                "no example changes `{name}`, so leave it out unless the server tells objects apart by it"
            ));
        }
        fixes.push(fix);
    }
    fixes
}

fn varies_between_examples(examples: &[Props], prop: &str) -> bool {
    examples.iter().filter_map(|example| example.get(prop)).any(|value| *value != examples[0][prop])
}

fn lock(target: &Target) -> Fix {
    match target.rest() {
        Some(_) => {
            let mut fix = option("lock", json!("writes"));
            fix.description += "; if writes of other resources conflict too, set the API's `concurrentWrites: false`";
            fix
        }
        // The fixes file only holds options for a `RestResource`, so mark this fix as one that `--fix` must not store.
        None => {
            let mut fix = option("concurrent", json!(false)).with_risk("the script then handles one call at a time");
            fix.description +=
                "; with `resource()`, prefer the option `id`, and start it or `lock` with the shared parent";
            fix
        }
    }
}

fn has_id_in_props(target: &Target, example: &Props) -> bool {
    target.rest().is_some_and(|rest| rest.id_parts.iter().all(|part| example.contains_key(part)))
}

#[cfg(test)]
mod tests {
    use denobridge_script_provider::package::facts::RestFacts;

    use super::*;

    #[test]
    fn removed_map_tries_merge_patch() {
        let mut target = Target::with_props(&json!({ "labels": { "type": "object" } }));
        target.facts.rest = Some(RestFacts { update_method: Some("PATCH".to_owned()), ..RestFacts::default() });

        let problem = Problem { removed: vec!["labels".to_owned()], ..Problem::error(Cause::UpdateFailed, "") };
        let fixes = candidates(&target, &[Props::new()], &problem);

        let expected = keyword("labels", "x-equality", json!("empty-is-absent")).and(merge_patch());
        assert!(fixes.iter().any(|fix| fix.is_safe && fix.changes == expected.changes));
    }

    #[test]
    fn default_is_only_proposed() {
        let target = Target::with_props(&json!({ "encrypted": { "type": "boolean" } }));
        let problem = Problem { planned: json!(false), ..Problem::error(Cause::NotReturned, "").at("encrypted") };
        let fixes = candidates(&target, &[Props::new()], &problem);

        assert_eq!(fixes[0].changes, keyword("encrypted", "default", json!(false)).changes);
        assert!(!fixes[0].is_safe);
    }

    #[test]
    fn variant_field_gets_no_default() {
        let target = Target::with_props(&json!({ "digest": { "type": "boolean", "x-variant-field": true } }));

        for cause in [Cause::ServerFilled, Cause::NotReturned, Cause::NotRemoved] {
            let problem = Problem { planned: json!(false), ..Problem::error(cause, "").at("digest") };
            let fixes = candidates(&target, &[Props::new()], &problem);

            assert!(!fixes.is_empty());
            assert!(fixes.iter().all(|fix| !fix.is_safe && !fix.changes.keywords["digest"].contains_key("default")));
        }
    }
}
