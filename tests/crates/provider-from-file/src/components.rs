//! Data sources, ephemeral resources and functions.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result};
use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::{Type, Value};
use denobridge_core::provider::FunctionError;
use denobridge_core::schema::{Description, FunctionParameter, FunctionSignature, Schema};
use denobridge_framework::erased::{
    ErasedDataSource, ErasedEphemeralResource, ErasedFunction, OpenResult, ReadResult, RenewResult, async_function,
};
use denobridge_framework::{Context, PrivateData};

use crate::cloud::FakeCloud;
use crate::format::{BlockSpec, DataSourceSpec, EphemeralResourceSpec, FunctionSpec, ParameterSpec, ResponseSpec};
use crate::responses::{apply_overrides, await_response, error_diagnostic, response_diagnostics, set_private_data};
use crate::rules::RuleContext;
use crate::schema;

/// Fills in the attributes that a configuration omits.
struct ComputedAttributes {
    spec: Arc<BlockSpec>,
    schema: Schema,
    ty: Type,
}

impl ComputedAttributes {
    fn new(spec: BlockSpec) -> Result<Self> {
        let schema = schema::build_schema(0, &spec)?;
        Ok(Self { ty: schema.implied_type(), spec: Arc::new(spec), schema })
    }

    fn compute(
        &self,
        cloud: &FakeCloud,
        reply: Option<&ResponseSpec>,
        config: &Value,
        private: &PrivateData,
    ) -> Result<Value> {
        let scope = RuleContext { cloud, private, root: config.clone() };
        let mut value = config.clone();
        // Treat computed attributes that are not configured as unknown.
        for attribute in self.schema.block.attributes.iter().filter(|attribute| attribute.computed) {
            if value.attribute(&attribute.name).is_some_and(Value::is_null) {
                value = value.with_attribute(attribute.name.clone(), Value::unknown(attribute.implied_type()));
            }
        }
        let value = scope.compute_unknowns(&self.spec, &self.schema.block, &value)?;
        apply_overrides(reply, &scope, &self.ty, value)
    }
}

/// A data source of the file.
pub(crate) struct DataSource {
    filled: ComputedAttributes,
    validate: Vec<ResponseSpec>,
    read: Vec<ResponseSpec>,
    cloud: Arc<FakeCloud>,
}

impl DataSource {
    /// The data source that `spec` describes.
    ///
    /// # Errors
    /// The schema is invalid.
    pub(crate) fn new(spec: DataSourceSpec, cloud: Arc<FakeCloud>) -> Result<Self> {
        Ok(Self { filled: ComputedAttributes::new(spec.schema)?, validate: spec.validate, read: spec.read, cloud })
    }
}

#[async_trait]
impl ErasedDataSource for DataSource {
    fn schema(&self) -> Schema {
        self.filled.schema.clone()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        response_diagnostics(
            await_response(&self.cloud, &format!("validate {}", context.type_name()), &self.validate, config).await,
        )
    }

    async fn read(&self, context: &Context, config: Value) -> ReadResult {
        let reply = await_response(&self.cloud, &format!("read {}", context.type_name()), &self.read, &config).await;
        let diagnostics = response_diagnostics(reply);
        if diagnostics.has_errors() {
            return ReadResult::failed(diagnostics);
        }
        match self.filled.compute(&self.cloud, reply, &config, &PrivateData::default()) {
            Ok(state) => ReadResult { state: Some(state), diagnostics, deferred: None },
            Err(error) => ReadResult::failed(error_diagnostic(&error)),
        }
    }
}

/// An ephemeral resource of the file.
pub(crate) struct EphemeralResource {
    filled: ComputedAttributes,
    renew_after: Option<Duration>,
    open: Vec<ResponseSpec>,
    renew: Vec<ResponseSpec>,
    close: Vec<ResponseSpec>,
    cloud: Arc<FakeCloud>,
}

impl EphemeralResource {
    /// The ephemeral resource that `spec` describes.
    ///
    /// # Errors
    /// The schema is invalid.
    pub(crate) fn new(spec: EphemeralResourceSpec, cloud: Arc<FakeCloud>) -> Result<Self> {
        let renew_after = spec.renew_after_ms.map(Duration::from_millis);
        let EphemeralResourceSpec { schema, open, renew, close, .. } = spec;
        Ok(Self { filled: ComputedAttributes::new(schema)?, renew_after, open, renew, close, cloud })
    }

    fn renew_at(&self) -> Option<SystemTime> {
        Some(SystemTime::now() + self.renew_after?)
    }

    async fn handle_operation(&self, context: &Context, operation: &str, replies: &[ResponseSpec]) -> Diagnostics {
        let operation = format!("{operation} {}", context.type_name());
        response_diagnostics(await_response(&self.cloud, &operation, replies, &Value::null(Type::Dynamic)).await)
    }
}

#[async_trait]
impl ErasedEphemeralResource for EphemeralResource {
    fn schema(&self) -> Schema {
        self.filled.schema.clone()
    }

    async fn open(&self, context: &Context, config: Value, private: &mut PrivateData) -> OpenResult {
        let reply = await_response(&self.cloud, &format!("open {}", context.type_name()), &self.open, &config).await;
        let mut opened =
            OpenResult { renew_at: self.renew_at(), diagnostics: response_diagnostics(reply), ..OpenResult::default() };
        if !opened.diagnostics.has_errors() {
            let done = set_private_data(reply, private)
                .and_then(|()| self.filled.compute(&self.cloud, reply, &config, private));
            match done {
                Ok(result) => opened.result = Some(result),
                Err(error) => opened.diagnostics.push(error_diagnostic(&error)),
            }
        }
        opened
    }

    async fn renew(&self, context: &Context, _: &mut PrivateData) -> RenewResult {
        let diagnostics = self.handle_operation(context, "renew", &self.renew).await;
        RenewResult { renew_at: self.renew_at(), diagnostics }
    }

    async fn close(&self, context: &Context, _: &PrivateData) -> Diagnostics {
        self.handle_operation(context, "close", &self.close).await
    }
}

/// A function of the file.
///
/// # Errors
/// The signature is invalid.
pub(crate) fn build_function(name: &str, spec: FunctionSpec, cloud: Arc<FakeCloud>) -> Result<Box<dyn ErasedFunction>> {
    let parameters: Result<Vec<_>> = spec.parameters.iter().map(build_parameter).collect();
    let signature = FunctionSignature {
        parameters: parameters?,
        variadic: spec.variadic.as_ref().map(build_parameter).transpose()?,
        returns: schema::parse_type(&spec.returns)?,
        summary: spec.description.clone(),
        description: spec.description.as_str().into(),
        deprecation: None,
    };
    let (operation, returns, spec) = (format!("call {name}"), signature.returns.clone(), Arc::new(spec));
    Ok(async_function(signature, move |arguments| {
        let result = call_function(&operation, &spec, &cloud, &returns, arguments);
        async move { result }
    }))
}

fn call_function(
    operation: &str,
    spec: &FunctionSpec,
    cloud: &FakeCloud,
    returns: &Type,
    arguments: Vec<Value>,
) -> Result<Value, FunctionError> {
    let all = Value::tuple(arguments.clone());
    let mut arguments = arguments.into_iter();
    let mut named: Vec<(String, Value)> =
        spec.parameters.iter().map(|parameter| parameter.name.clone()).zip(arguments.by_ref()).collect();
    if let Some(variadic) = &spec.variadic {
        named.push((variadic.name.clone(), Value::tuple(arguments)));
    }
    named.push(("arguments".to_owned(), all));
    let named = Value::object(named);
    let call = cloud.next_call_number(operation);
    if let Some(error) = spec.errors.iter().find(|error| cloud.matches_condition(&error.when, call, &named)) {
        return Err(FunctionError { text: error.text.clone(), argument: error.argument });
    }
    let scope = RuleContext { cloud, private: &PrivateData::default(), root: named.clone() };
    scope
        .evaluate(&spec.result, returns, &named)
        .map_err(|error| FunctionError { text: format!("the provider's file is wrong: {error:#}"), argument: None })
}

fn build_parameter(spec: &ParameterSpec) -> Result<FunctionParameter> {
    Ok(FunctionParameter {
        name: spec.name.as_str().into(),
        ty: schema::parse_type(&spec.ty).with_context(|| format!("parameter {}", spec.name))?,
        allow_null: spec.allow_null,
        allow_unknown: spec.allow_unknown,
        description: Description::from(spec.description.as_str()),
    })
}
