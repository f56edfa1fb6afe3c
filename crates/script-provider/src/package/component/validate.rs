//! Validates a component's configuration.
//!
//! The JSON Schema that a library such as Zod exports is lossy: it lacks regex flags, `trim()` and more. A violation of
//! such a schema therefore only triggers a `validate` call, and the library decides. Values that match the export need
//! no call, because the library parses them in `modifyPlan`, `read` or `open`.

use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::HintLine;
use denobridge_core::planning::mark_sensitive;
use denobridge_core::schema::Schema;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::Context;
use denobridge_framework::model::FieldRules;
use denobridge_sdk_gen::ComponentKind;

use super::script::has_unknown_settings;
use super::{Component, PackageData};
use crate::client::protocol::ValidateRequest;
use crate::client::validate::{Issue, Verdict};
use crate::client::{Scope, ScriptMethod, UnconfiguredRunner, attribute, values};
use crate::lifecycle::write_only_plan::IGNORE_CHANGES_HINT;
use crate::package::validation::{Violation, issue_error};

/// The field under which a schema library sees the write-only props.
const WRITE_ONLY: &str = "writeOnly";

impl Component {
    /// Returns the framework's rules. A library may accept more than an enum lists, for example with `preprocess`.
    pub(crate) fn field_rules(&self) -> FieldRules {
        FieldRules::default().with_enum_validation(self.library.is_some())
    }

    /// Validates the known props. `config` has the component's attributes.
    pub(crate) async fn check_props(&self, context: &Context, schema: &Schema, config: &Value) -> Diagnostics {
        // A required prop may have a default.
        let config = self.apply_defaults(config);

        let (mut diagnostics, violations) = self.check_json_schema(&config);
        diagnostics.extend(self.confirm_violations(context, schema, &config, &violations).await);
        diagnostics
    }

    /// Runs the schema library on values that no other method receives during the plan. `prior` may be null.
    pub(crate) async fn check_with_library(
        &self,
        context: &Context,
        schema: &Schema,
        config: &Value,
        prior: &Value,
    ) -> Diagnostics {
        let Some(library) = &self.library else { return Diagnostics::new() };

        match self.request_verdict(context, library, schema, &self.apply_defaults(config), prior).await {
            Ok(verdict) => verdict.issues.iter().map(|issue| self.plan_error(issue, config, prior)).collect(),
            Err(_) if has_unknown_settings(context) => Diagnostics::new(),
            Err(error) => self.layout.remap_diagnostics(error.into()),
        }
    }

    /// Returns the diagnostics about field names, and the violations of the JSON Schemas.
    fn check_json_schema(&self, config: &Value) -> (Diagnostics, Vec<Violation>) {
        let inputs = [
            (&self.props, self.configured_props(config), None),
            (&self.write_only, self.layout.write_only_props(config), Some(WRITE_ONLY)),
        ];

        let mut diagnostics = Diagnostics::new();
        let mut violations = Vec::new();
        for (validator, input, parent) in inputs {
            let Some(validator) = validator else { continue };
            diagnostics.extend(validator.check_field_names(&input, config));

            for mut violation in validator.find_violations(&input, config) {
                if let Some(parent) = parent {
                    violation.steps.insert(0, parent.to_owned());
                }
                violations.push(violation);
            }
        }
        (diagnostics, violations)
    }

    /// Returns errors for the violations that the schema library, if there is one, does not overrule.
    async fn confirm_violations(
        &self,
        context: &Context,
        schema: &Schema,
        config: &Value,
        violations: &[Violation],
    ) -> Diagnostics {
        let report_all = || violations.iter().map(Violation::to_diagnostic).collect::<Diagnostics>();
        let Some(library) = self.library.as_ref().filter(|_| !violations.is_empty()) else { return report_all() };

        let verdict = match self.request_verdict(context, library, schema, config, &Value::null(Type::Dynamic)).await {
            Ok(verdict) => verdict,
            // The script may need its settings or permissions. The host validates again once it has configured them.
            Err(_) if context.provider_data::<PackageData>().is_none() => return Diagnostics::new(),
            Err(_) if has_unknown_settings(context) => return report_all(),
            Err(error) => return self.layout.remap_diagnostics(error.into()),
        };

        // Leave the other issues to the plan, which knows the settings and the stored values.
        let is_confirmed = |issue: &&Issue| violations.iter().any(|violation| issue.overlaps(&violation.steps));
        let confirmed = verdict.issues.iter().filter(is_confirmed).map(|issue| self.issue_error(issue, config));
        let undecided = violations.iter().filter(|violation| verdict.is_undecided(&violation.steps));
        confirmed.chain(undecided.map(Violation::to_diagnostic)).collect()
    }

    /// Calls `validate`. Until the provider can run scripts, the script runs like a function, without permissions.
    async fn request_verdict(
        &self,
        context: &Context,
        functions: &UnconfiguredRunner,
        schema: &Schema,
        config: &Value,
        prior: &Value,
    ) -> Result<Verdict, Diagnostic> {
        let marked = mark_sensitive(&schema.block, config);
        let secrets = [
            ("props", Value::tuple([marked, mark_sensitive(&schema.block, prior)])),
            ("write_only_props", self.layout.write_only_props(config)),
        ];

        let script = match context.provider_data::<PackageData>() {
            Some(data) if !data.scripts.is_deno_unknown() => self.script.configured(context, ScriptMethod::Validate)?,
            _ => self.script.unconfigured(functions.get(context)?),
        };

        script.validate(context, &self.validate_request(config, prior), Scope::of(&Value::object(secrets))).await
    }

    fn validate_request(&self, config: &Value, prior: &Value) -> ValidateRequest {
        let (props, unknown_props) = values::to_json_with_unknowns(&self.configured_props(config), "");
        let (write_only, mut unknown) =
            values::to_json_with_unknowns(&self.layout.write_only_props(config), WRITE_ONLY);

        // Skip the first step of each path, which is the empty root name.
        unknown.extend(unknown_props.into_iter().map(|path| path.into_iter().skip(1).collect::<Vec<_>>()));

        ValidateRequest {
            props,
            write_only_props: Some(write_only),
            unknown_paths: Some(unknown),
            current_props: (!prior.is_null()).then(|| values::to_json(&self.configured_props(prior))),
            list: (self.layout.kind() == ComponentKind::ListResource).then_some(true),
            ..ValidateRequest::default()
        }
    }

    fn configured_props(&self, config: &Value) -> Value {
        self.layout.script_props(config, &self.layout.omitted_props(config))
    }

    /// Converts an issue in a plan. If an existing object lacks a write-only value, `ignore_changes` may hide it.
    fn plan_error(&self, issue: &Issue, config: &Value, prior: &Value) -> Diagnostic {
        let mut error = self.issue_error(issue, config);
        let Some((first, rest)) = issue.path.split_first() else { return error };

        let props = self.layout.write_only_props(config);
        let value = rest.first().map_or(&props, |name| attribute(&props, name));
        if first == WRITE_ONLY && value.is_null() && !prior.is_null() {
            error.detail = format!("{}\n\n{}", error.detail, HintLine(IGNORE_CHANGES_HINT));
        }
        error
    }

    fn issue_error(&self, issue: &Issue, config: &Value) -> Diagnostic {
        match issue.path.split_first() {
            Some((first, rest)) if first == WRITE_ONLY && self.write_only.is_some() => {
                issue_error(&self.layout.write_only, rest, &issue.message, config)
            }
            _ => issue_error(&self.layout.props, &issue.path, &issue.message, config),
        }
    }
}
