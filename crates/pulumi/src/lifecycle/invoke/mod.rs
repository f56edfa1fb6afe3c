//! Invoke: exposes data sources, ephemeral resources, list resources and provider functions as Pulumi functions.

mod data_source;
mod ephemeral;
mod function;
mod list;

use std::borrow::Cow;

use denobridge_core::cty::Value;
use denobridge_sdk_gen::{ComponentKind, Field, ObjectNames, ReturnKind, SdkLanguage};

use crate::errors::RequestError;
use crate::lease::LeaseManager;
use crate::naming::python_names;
use crate::property_value::{PropertyMap, PropertyValue, wire};
use crate::proto::pulumirpc::CheckFailure;
use crate::request::EngineRequest;
use crate::translate::outputs;

pub(crate) use list::has_result;

#[derive(Debug)]
pub(crate) enum InvokeOutcome {
    /// The function returned these properties.
    Success(PropertyMap),
    /// The arguments are invalid.
    InvalidArguments(Vec<CheckFailure>),
}

impl EngineRequest {
    /// Calls a function. Any ephemeral resource that it opens is added to `leases`.
    pub(crate) async fn invoke(
        &self,
        arguments: &PropertyMap,
        leases: &LeaseManager,
    ) -> Result<InvokeOutcome, RequestError> {
        self.register_secrets(&[arguments]);
        let arguments = &*self.with_pulumi_names(arguments);
        self.warn_about_name_conflicts(arguments, &[]);
        self.warn_about_rounded_inputs(arguments, &PropertyMap::new());

        // Provider functions have no validation RPC and do not need a configured provider.
        if self.kind() == Some(ComponentKind::Function) {
            return self.call_function(arguments).await;
        }

        let checked = match self.check_inputs(arguments).await? {
            Ok(checked) => checked,
            Err(failures) => return Ok(InvokeOutcome::InvalidArguments(failures)),
        };

        // The call needs known arguments and provider settings. Until then, a preview gets unknown results.
        if !checked.config.is_wholly_known() || !checked.own.is_wholly_known() {
            return self.handle_unknown_arguments();
        }
        if self.is_unconfigured() && self.is_preview() {
            return self.handle_unknown_arguments();
        }
        self.require_configured()?;

        let result = match self.kind() {
            Some(ComponentKind::DataSource) => self.read_data_source(checked.config).await?,
            Some(ComponentKind::EphemeralResource) => self.open_ephemeral(checked.config, leases).await?,
            Some(ComponentKind::ListResource) => match list::result_limit(&checked.own) {
                Ok(limit) => self.list_resources(checked, limit).await?,
                Err(failure) => return Ok(InvokeOutcome::InvalidArguments(vec![failure])),
            },
            _ => return Err(RequestError::Bridge(format!("`{}` is not a function", self.subject.token))),
        };
        self.build_response(result)
    }

    /// Translates the keys of a Python program's dictionaries.
    fn with_pulumi_names<'a>(&self, arguments: &'a PropertyMap) -> Cow<'a, PropertyMap> {
        let mut arguments = Cow::Borrowed(arguments);

        if self.deployment.sdk.project_language() == Some(SdkLanguage::Python) {
            python_names::translate_object(arguments.to_mut(), self.fields());
        }
        arguments
    }

    /// Handles unknown arguments. The engine skips such calls or drops the arguments, but other clients may send them.
    fn handle_unknown_arguments(&self) -> Result<InvokeOutcome, RequestError> {
        if !self.is_preview() {
            return Err(self.provider_error(&["unknown arguments are only allowed during a preview".to_owned()]));
        }

        let unknown = |field: &Field| (field.pulumi.to_string(), PropertyValue::Unknown);
        let all_unknown = |names: &ObjectNames| names.fields().filter(|field| !field.write_only).map(unknown).collect();

        let result = match self.component().map(|component| &component.returns) {
            Some(ReturnKind::Object(names)) => all_unknown(names),
            Some(ReturnKind::Value(field)) => PropertyMap::from([unknown(field)]),
            Some(ReturnKind::Fields) | None => all_unknown(self.fields()),
        };
        Ok(InvokeOutcome::Success(result))
    }

    /// Converts a result for Pulumi programs.
    fn build_response(&self, result: PropertyMap) -> Result<InvokeOutcome, RequestError> {
        let result = outputs::for_programs(result);

        if let Some((name, _)) = result.iter().find(|(_, property)| property.nesting() > wire::MAX_NESTING) {
            let reason = format!("output `{name}` exceeds the maximum nesting depth of {} levels", wire::MAX_NESTING);
            return Err(self.provider_error(&[reason]));
        }

        Ok(InvokeOutcome::Success(result))
    }

    /// Converts a result to properties, copying secret marks from the configuration.
    fn result_properties(&self, value: &Value, config: &Value) -> PropertyMap {
        self.warn_about_rounded_outputs(value);

        let marked = self.secrets().copy_marks(value, config, &Value::null(config.ty()));
        outputs::root(&marked, self.fields())
    }
}
