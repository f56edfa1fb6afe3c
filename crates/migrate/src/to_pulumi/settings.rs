//! Derives provider settings from `provider` blocks. The state does not have them, so Terraform evaluates the
//! expressions.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use denobridge_core::cty::{Marks, Type, Value, json};
use denobridge_pulumi::property_value::PropertyMap;
use denobridge_pulumi::translate::outputs;
use denobridge_sdk_gen::{Field, ObjectNames, Shape};
use hcl_edit::parser::parse_expr;
use serde_json::Value as Json;

use crate::address::InstanceKey;
use crate::console::Console;
use crate::credentials::{contains_credential, is_credential_name};
use crate::hcl_writer::quoted;
use crate::report::MigrationReport;
use crate::terraform::Workspace;
use crate::terraform::evaluation::{Evaluation, Exposure, Form, SourceKind, Term};
use crate::terraform::origins::{Selector, Tracer};
use crate::terraform::state::ProviderAddress;
use crate::terraform::syntax::{
    argument_source, dynamic_blocks, expression_source, iter_blocks, literal_string, to_native_syntax,
};
use crate::terraform::variables::{EvaluatedValue, VariableSources};

/// The maximum number of lines to show for a failure, since a crash is followed by a long stack trace.
const MAX_ERROR_LINES: usize = 4;

/// The settings of one provider block.
#[derive(Default)]
pub(crate) struct ProviderSettings {
    /// The value of each setting. Credentials are secret, and parts that could not be evaluated are unknown.
    pub values: PropertyMap,
    /// The settings that have expressions, and so may differ between workspaces.
    pub computed: BTreeSet<String>,
    /// The computed settings whose values come from the environment, a private file or a block, with the names of
    /// their inputs.
    pub external: BTreeMap<String, BTreeSet<Arc<str>>>,
    /// Whether a value comes from an input variable, which the user's own commands may set differently.
    pub uses_variables: bool,
}

/// Returns the value of an expression in native syntax.
type EvaluateFn<'e> = dyn FnMut(&str) -> Option<EvaluatedValue> + 'e;

pub(crate) struct SettingsEvaluator<'a> {
    pub workspace: &'a Workspace<'a>,
    pub tracer: Tracer<'a>,
    pub variables: &'a VariableSources,
}

/// An expression of a provider block, as seen from the root module.
struct RootExpression {
    source: String,
    is_credential: bool,
}

impl SettingsEvaluator<'_> {
    /// Evaluates the settings of all providers with one command.
    pub(crate) async fn evaluate_settings(
        &self,
        providers: &[(&ProviderAddress, &ObjectNames)],
        report: &mut MigrationReport,
        console: &mut Console,
    ) -> Vec<ProviderSettings> {
        // First, walk the blocks only to collect their expressions. The callback leaves every value unknown.
        let mut results = Vec::new();
        let mut expressions = HashMap::new();
        for (index, (block, names)) in providers.iter().enumerate() {
            let mut settings = ProviderSettings::default();
            if let Some(body) = self.tracer.configuration.provider_body(block) {
                for field in names.fields() {
                    let mut collect = |source: &str| {
                        settings.computed.insert(field.pulumi.to_string());

                        let uses_variables = &mut settings.uses_variables;
                        if let Some(rooted) =
                            self.to_root_expression(block, &field.terraform, source, uses_variables, report)
                        {
                            expressions.insert((index, source.to_owned()), rooted);
                        }
                        None
                    };
                    evaluate_argument(field, body, &mut collect);
                }
            }
            results.push(settings);
        }

        // Evaluate the collected expressions in one batch.
        let (keys, rooted): (Vec<_>, Vec<_>) = expressions.into_iter().unzip();
        let mut values = HashMap::new();
        if !rooted.is_empty() {
            console.print_step("Evaluating the provider settings");
            let sources: Vec<_> = rooted.iter().map(|expression| expression.source.as_str()).collect();
            let evaluated = self.evaluate(&sources, report, console).await;
            values.extend(keys.into_iter().zip(evaluated.into_iter().zip(&rooted)));
        }

        // Walk the blocks again, this time substituting the evaluated values.
        for (index, ((block, names), settings)) in providers.iter().zip(&mut results).enumerate() {
            let Some(body) = self.tracer.configuration.provider_body(block) else { continue };
            let mut look_up = |source: &str| {
                let (evaluated, rooted) = values.get(&(index, source.to_owned()))?;
                let mut evaluated = evaluated.clone()?;
                evaluated.is_sensitive |= rooted.is_credential;
                Some(evaluated)
            };
            settings.values = outputs::root(&evaluate_object(names, body, &mut look_up), names);
        }

        results
    }

    /// Evaluates `sources` in one batch. If that fails, retries them individually, since a single expression can crash
    /// the console.
    async fn evaluate(
        &self,
        sources: &[&str],
        report: &mut MigrationReport,
        console: &Console,
    ) -> Vec<Option<EvaluatedValue>> {
        if let Ok(values) = self.workspace.evaluate(sources).await {
            return values;
        }

        let mut values = Vec::new();
        for source in sources {
            match self.workspace.evaluate(&[source]).await {
                Ok(mut evaluated) => values.push(evaluated.pop().flatten()),
                Err(error) => {
                    let message = console.redact_error(&error).to_string();
                    let reason = message.lines().take(MAX_ERROR_LINES).collect::<Vec<_>>().join("\n");
                    report.warn(format!("a provider setting was not evaluated. {reason}"));
                    values.push(None);
                }
            }
        }

        values
    }

    /// Rewrites an expression of a provider block in terms of the root module.
    ///
    /// Returns `None` if the console cannot evaluate the expression, or could use the wrong variable file.
    fn to_root_expression(
        &self,
        block: &ProviderAddress,
        setting: &str,
        source: &str,
        uses_variables: &mut bool,
        report: &mut MigrationReport,
    ) -> Option<RootExpression> {
        let configuration = self.tracer.configuration;

        // The console does not define `each`, so bind it with a `for` expression over a single element.
        let mut source = source.to_owned();
        if let Some(InstanceKey::Name(key)) = &block.key
            && source.contains("each")
        {
            let collection = argument_source(configuration.provider_body(block)?, "for_each");
            let key = quoted(key);
            let value = format!("{{ for key, value in {collection} : key => value }}[{key}]");
            source = format!("[for each in [{{ key = {key}, value = {value} }}] : {source}][0]");
        }

        // The console only evaluates in the root module. Walk up the module calls, replacing `var.NAME` with the
        // argument that the caller passes, or with the variable's default.
        let mut module = block.module.clone();
        while let Some(call) = module.0.pop() {
            let name = source.strip_prefix("var.")?;
            let passed = configuration.block(&module, &format!("module.{}", call.name))?.argument(name);

            let mut child = module.clone();
            child.0.push(call);
            let argument = passed.or_else(|| configuration.block(&child, &source)?.argument("default"))?;
            source = expression_source(argument);
        }

        // The console reads one expression per line.
        if source.contains('\n') {
            return None;
        }
        let expression = parse_expr(&source).ok()?;
        let origins = self.tracer.trace_expression(&module, &expression, &[Selector::Everything]);

        let subject = format!("`{setting}` of the provider {}", block.display_name());
        let undecided = origins.variables.iter().find_map(|name| self.variables.undecided.get_key_value(name));
        if let Some((name, file)) = undecided {
            let file = file.display();
            report.warn(format!("{subject} depends on `{name}`, which {file} sets; select your files with --var-file"));
            return None;
        }
        if origins.reads_data || !origins.references.is_empty() || !origins.parts.is_empty() {
            report
                .warn(format!("{subject} comes from a resource or data source, but only its current value is copied"));
        }

        *uses_variables |= !origins.variables.is_empty();
        let is_credential = origins.variables.iter().any(|name| is_credential_name(name));
        Some(RootExpression { source, is_credential })
    }
}

/// Returns the settings that are encrypted for their origin.
pub(super) fn external_settings(
    block: &ProviderAddress,
    names: &ObjectNames,
    evaluation: &Evaluation,
) -> BTreeMap<String, BTreeSet<Arc<str>>> {
    let Some(arguments) = evaluation.providers.get(block) else { return BTreeMap::new() };

    let mut settings = BTreeMap::new();
    for field in names.fields() {
        let term = arguments.attribute(&field.terraform);
        if needs_encryption(&term, evaluation) {
            settings.insert(field.pulumi.to_string(), term.inputs().names);
        }
    }
    settings
}

/// Returns `true` if a setting has private text. The credentials in committed variable files are detected separately.
fn needs_encryption(term: &Term, evaluation: &Evaluation) -> bool {
    if let Form::Read(read) = &term.form
        && let SourceKind::Variable(name) = &read.source.kind
    {
        return evaluation.variables.get(name).is_some_and(|variable| variable.exposure == Exposure::Private);
    }

    term.own_inputs().exposure == Exposure::Private
        || term.children().into_iter().any(|child| needs_encryption(child, evaluation))
}

fn evaluate_object(names: &ObjectNames, body: &Json, evaluate: &mut EvaluateFn<'_>) -> Value {
    Value::object(names.fields().filter_map(|field| {
        let value = evaluate_argument(field, body, evaluate)?;
        Some((Arc::clone(&field.terraform), value))
    }))
}

fn evaluate_argument(field: &Field, body: &Json, evaluate: &mut EvaluateFn<'_>) -> Option<Value> {
    let name = &*field.terraform;
    let value = if dynamic_blocks(body).any(|(label, _)| label == name) {
        evaluate_expression(&argument_source(body, name), &field.shape, evaluate)
    } else {
        evaluate_json(body.get(name)?, &field.shape, evaluate)
    };
    Some(mark_credentials(name, value, &field.shape))
}

/// Marks a string as secret if it looks like a credential, since many providers do not declare theirs as sensitive.
pub(crate) fn mark_credentials(name: &str, value: Value, shape: &Shape) -> Value {
    let is_text = value.as_str().is_some() || (*shape == Shape::String && !value.is_null());
    let has_credential = value.as_str().is_some_and(|text| contains_credential(&text.into()));
    let is_secret = is_text && (is_credential_name(name) || has_credential);
    value.with_marks(if is_secret { Marks::SECRET } else { Marks::NONE })
}

fn evaluate_expression(source: &str, shape: &Shape, evaluate: &mut EvaluateFn<'_>) -> Value {
    let Some(EvaluatedValue { value, is_sensitive }) = evaluate(source) else { return Value::unknown(Type::Dynamic) };
    let marks = if is_sensitive && !value.is_null() { Marks::SECRET } else { Marks::NONE };
    convert_json(&value, shape, None).with_marks(marks)
}

/// Returns the value of an argument in JSON syntax. An expression that `evaluate` has no value for is unknown.
pub(super) fn evaluate_json(written: &Json, shape: &Shape, evaluate: &mut EvaluateFn<'_>) -> Value {
    convert_json(written, shape, Some(evaluate))
}

/// Converts JSON to a value of the given shape. Strings are templates if `evaluate` is given, and literals otherwise.
fn convert_json(written: &Json, shape: &Shape, mut evaluate: Option<&mut EvaluateFn<'_>>) -> Value {
    let element = shape.element().unwrap_or(&Shape::Dynamic);
    match (written, shape, &mut evaluate) {
        (Json::String(template), _, Some(evaluate)) => match literal_string(template) {
            Some(text) => convert_json(&text.into(), shape, None),
            None => evaluate_expression(&to_native_syntax(written), shape, evaluate),
        },
        // A single block can be written as an object, or as an array that contains the object.
        (Json::Array(_) | Json::Object(_), Shape::Object(names), _) => match (iter_blocks(written).next(), evaluate) {
            (None, _) => Value::null(Type::Dynamic),
            (Some(body), Some(evaluate)) => evaluate_object(names, body, evaluate),
            (Some(body), None) => Value::object(names.fields().filter_map(|field| {
                let value = convert_json(body.get(&*field.terraform)?, &field.shape, None);
                Some((Arc::clone(&field.terraform), mark_credentials(&field.terraform, value, &field.shape)))
            })),
        },
        // A lone block stands for a collection with one element.
        (Json::Object(_), Shape::List(_) | Shape::Set(_), _) => {
            Value::tuple([convert_json(written, element, evaluate)])
        }
        (Json::Array(items), ..) => {
            Value::tuple(items.iter().map(|item| convert_json(item, element, evaluate.as_deref_mut())))
        }
        (Json::Object(entries), ..) => Value::object(entries.iter().map(|(key, entry)| {
            let value = convert_json(entry, element, evaluate.as_deref_mut());
            (key.as_str(), mark_credentials(key, value, element))
        })),
        // Terraform converts between primitive types, but Pulumi programs do not.
        (_, Shape::String | Shape::Number | Shape::Bool, _) => {
            json::from_json(written, &shape.ty()).unwrap_or_else(|_| Value::unknown(shape.ty()))
        }
        _ => json::from_json(written, &json::implied_type(written)).unwrap_or_else(|_| Value::unknown(Type::Dynamic)),
    }
}
