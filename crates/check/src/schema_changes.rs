//! Finds the changes of a schema that affect users, but that the upgrade of an example does not show.

use denobridge_core::schema::{Attribute, AttributeType};
use denobridge_script_provider::package::ScriptPackage;

use crate::field::Field;
use crate::problem::Problem;
use crate::{Cause, Environment, Finding, Props, Target};

/// Warns about each provider setting that only `next` requires.
pub fn required_settings(earlier: &ScriptPackage, next: &ScriptPackage, environment: &dyn Environment) -> Vec<Finding> {
    let settings = |package: &ScriptPackage| Vec::from_iter(package.config.iter().flat_map(Field::all));
    let earlier_settings = settings(earlier);
    let find_earlier = |path: &str| earlier_settings.iter().find(|setting| setting.path == path);

    let mut findings = Vec::new();
    for setting in settings(next) {
        // No existing configuration sets a new object, so its fields do not count.
        let is_in_new_object = setting.parent_path().is_some_and(|path| find_earlier(path).is_none());
        let was_required = find_earlier(&setting.path).is_some_and(|setting| setting.is_required);

        if setting.is_required && !was_required && !is_in_new_object {
            let message = format!("the provider setting `{}` is now required", setting.path);
            let problem = Problem::warning(Cause::RequiredSetting, message).at(setting.path);
            findings.push(problem.into_finding(None, environment));
        }
    }
    findings
}

/// Compares the attributes that have the same name under Terraform, at any depth. `prefix` is their parent's path.
pub(crate) fn attribute_changes(
    target: &Target,
    prefix: &str,
    earlier: &[Attribute],
    next: &[Attribute],
) -> Vec<Problem> {
    let mut problems = Vec::new();
    for attribute in next {
        let Some(former) = earlier.iter().find(|former| former.name == attribute.name) else { continue };
        let Some((name, pulumi_name)) = names(attribute) else { continue };
        let Some((former_name, former_pulumi_name)) = names(former) else { continue };
        let path = format!("{prefix}{name}");

        let is_stored_prop = (attribute.required || attribute.optional) && !attribute.write_only;
        let is_declared = target.has_keyword(&path, "x-renamed-from", former_name);
        if is_stored_prop && pulumi_name != former_pulumi_name && !is_declared {
            let message = format!("the Pulumi name of `{path}` changes from `{former_pulumi_name}` to `{pulumi_name}`");
            problems.push(Problem::error(Cause::UndeclaredRename, message).at(&path));
        }

        if attribute.sensitive && !attribute.write_only && !former.sensitive {
            problems.push(Problem::warning(Cause::SensitiveOutput, format!("`{path}` becomes sensitive")).at(&path));
        }

        if former.sensitive && !attribute.sensitive && !attribute.write_only {
            let problem = Problem::warning(Cause::SensitiveOutput, format!("`{path}` is no longer sensitive"));
            problems.push(problem.at(&path).with_hint("plans would print the stored value; restore \"x-sensitive\""));
        }

        if let (AttributeType::Nested(former), AttributeType::Nested(nested)) = (&former.ty, &attribute.ty) {
            problems.extend(attribute_changes(target, &format!("{path}."), &former.attributes, &nested.attributes));
        }
    }
    problems
}

/// Returns the attribute's names in the script and under Pulumi.
fn names(attribute: &Attribute) -> Option<(&str, &str)> {
    let annotations = attribute.annotations.as_ref()?;
    Some((annotations.script_name.as_deref()?, annotations.pulumi_name.as_deref()?))
}

/// Warns if an edit that was an update now replaces the object, or if a destroy no longer deletes it.
pub(crate) fn lifecycle_changes(earlier: &Target, next: &Target) -> Vec<Problem> {
    let mut problems = Vec::new();
    for name in earlier.prop_names() {
        if next.field(&name).is_some() && earlier.is_updatable(&name) && next.replaces(&name) {
            let message = format!("a change of `{name}` now replaces the object");
            problems.push(Problem::warning(Cause::ChangedLifecycle, message).at(name));
        }
    }

    if earlier.lifecycle.deletes && !next.lifecycle.deletes {
        let message = "a destroy now leaves the object on the server, because `delete` was removed";
        problems.push(Problem::warning(Cause::ChangedLifecycle, message));
    }
    problems
}

/// Warns about each changed default that no example tests, because all of them set the prop.
pub(crate) fn untested_defaults(earlier: &Target, next: &Target, examples: &[Props]) -> Vec<Problem> {
    let mut problems = Vec::new();
    for field in earlier.fields.iter().filter(|field| !field.is_required && next.field(&field.path).is_some()) {
        let path = &field.path;
        let has_changed = if next.declares(path, "default") {
            earlier.keyword(path, "default") != next.keyword(path, "default")
        } else {
            (earlier.declares(path, "default") || earlier.is_computed(path)) && !next.is_computed(path)
        };

        if has_changed && examples.iter().all(|example| field.omissions(example) == 0) {
            let message = format!("the default of `{path}` has changed, and no example omits the prop");
            let hint = "to test the effect on users who omit the prop, omit it in --props";
            problems.push(Problem::warning(Cause::NotExercised, message).at(path).with_hint(hint));
        }
    }
    problems
}
