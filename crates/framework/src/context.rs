//! The request context that handlers receive.

use std::any::Any;
use std::sync::Arc;
use std::time::{Duration, Instant};

use denobridge_core::Call;
use denobridge_core::cty::Value;
use denobridge_core::provider::ClientCapabilities;
use tokio::sync::watch;

use crate::model::{Model, ModelError};
use crate::provider::ProviderData;
use crate::typed::Failure;

/// The context of one operation: provider data, cancellation, logging and client capabilities.
#[derive(Clone, Debug)]
pub struct Context {
    call: Call,
    type_name: Arc<str>,
    provider_data: ProviderData,
    provider_meta: Option<Value>,
    identity: Option<Value>,
    capability: Option<Arc<str>>,
    client_capabilities: ClientCapabilities,
    /// Only a create has a recorder.
    recorder: Option<Recorder>,
}

/// Receives the states that a create records.
#[derive(Clone)]
struct Recorder(watch::Sender<Option<Value>>);

impl std::fmt::Debug for Recorder {
    /// Omits the state, whose secrets are not marked yet.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Recorder").finish_non_exhaustive()
    }
}

impl Context {
    pub(crate) fn new(call: Call, type_name: Arc<str>, provider_data: ProviderData) -> Self {
        Self {
            call,
            type_name,
            provider_data,
            provider_meta: None,
            identity: None,
            capability: None,
            client_capabilities: ClientCapabilities::default(),
            recorder: None,
        }
    }

    #[doc(hidden)]
    #[must_use]
    pub fn with_call(mut self, call: Call) -> Self {
        self.call = call;
        self
    }

    pub(crate) fn with_client_capabilities(mut self, capabilities: ClientCapabilities) -> Self {
        self.client_capabilities = capabilities;
        self
    }

    /// Replaces the [`Context::provider_data`], for a component that delegates to another.
    #[must_use]
    pub fn with_provider_data(mut self, data: ProviderData) -> Self {
        self.provider_data = data;
        self
    }

    /// Adds an extension to the call, for a component that delegates to another.
    #[must_use]
    pub fn with_extension<T: Any + Send + Sync>(mut self, value: Arc<T>) -> Self {
        self.call = self.call.with_extension(value);
        self
    }

    pub(crate) fn with_provider_meta(mut self, meta: Option<Value>) -> Self {
        self.provider_meta = meta;
        self
    }

    pub(crate) fn with_identity(mut self, identity: Option<Value>) -> Self {
        self.identity = identity;
        self
    }

    pub(crate) fn with_capability(mut self, capability: Option<Arc<str>>) -> Self {
        self.capability = capability;
        self
    }

    pub(crate) fn with_recorder(mut self, recorder: watch::Sender<Option<Value>>) -> Self {
        self.recorder = Some(Recorder(recorder));
        self
    }

    /// Records the state of the object that `create` has just created. Pass the resource's model, with the values that
    /// `read` and `delete` need. Unknown values are stored as null.
    ///
    /// If `create` then fails, panics, times out or is interrupted, the last record is stored as a failed create. A
    /// state that `create` returns takes precedence. In any other operation, this method has no effect.
    pub fn record_created(&self, state: &impl Model) {
        self.record_created_value(state.to_value());
    }

    /// Like [`Context::record_created`], for an [`ErasedResource`](crate::ErasedResource).
    pub fn record_created_value(&self, state: Value) {
        if let Some(Recorder(sender)) = &self.recorder {
            sender.send_replace(Some(state));
        }
    }

    /// Returns the current call, which holds the cancellation token, deadline, log sink and subject. The client or
    /// `StopProvider` can cancel the call.
    #[must_use]
    pub fn call(&self) -> &Call {
        &self.call
    }

    /// Calls `poll` with growing pauses until it returns a value, for example until a new object is ready. `goal`
    /// completes the phrase "waiting for".
    ///
    /// # Errors
    /// Fails if `poll` fails, or as soon as the operation times out or is cancelled.
    pub async fn wait_for<T, F>(&self, goal: &str, mut poll: impl FnMut() -> F) -> Result<T, Failure>
    where
        F: Future<Output = Result<Option<T>, Failure>>,
    {
        const INITIAL_PAUSE: Duration = Duration::from_millis(100);
        const MAX_PAUSE: Duration = Duration::from_secs(5);

        let polling = async {
            let mut pause = INITIAL_PAUSE;
            loop {
                if let Some(value) = poll().await? {
                    return Ok(value);
                }
                tokio::time::sleep(pause).await;
                pause = (pause * 2).min(MAX_PAUSE);
            }
        };

        if let Some(result) = self.call.cancellation().run_until_cancelled(polling).await {
            return result;
        }

        // A timeout also cancels the call, so only the deadline distinguishes the two cases.
        let has_expired = self.call.deadline().is_some_and(|deadline| deadline <= Instant::now());
        let event = if has_expired { "timed out" } else { "was cancelled" };
        Err(Failure::new("", format!("The operation {event} while waiting for {goal}.")))
    }

    /// Returns the component's type name, such as `example_thing`.
    #[must_use]
    pub fn type_name(&self) -> &str {
        &self.type_name
    }

    /// Returns the result of the provider's configure function, or `None` if the provider is unconfigured or the result
    /// is not a `T`.
    #[must_use]
    pub fn provider_data<T: Any + Send + Sync>(&self) -> Option<Arc<T>> {
        Arc::clone(self.provider_data.as_ref()?).downcast().ok()
    }

    /// Returns the result of the provider's configure function, such as an API client.
    ///
    /// # Errors
    /// Fails if the provider is unconfigured, a setting that it needs is unknown, or the result is not a `T`.
    pub fn data<T: Any + Send + Sync>(&self) -> Result<Arc<T>, Failure> {
        self.provider_data().ok_or_else(|| {
            if let Some(settings) = self.provider_data::<UnknownSettings>() {
                return settings.to_failure(&self.type_name);
            }

            let reason = match &self.provider_data {
                None => "the provider is not configured".to_owned(),
                Some(_) => format!(
                    "the configure function did not return a value of type {}. This is a bug in the provider",
                    std::any::type_name::<T>()
                ),
            };
            Failure::new("", format!("{} requires provider data, but {reason}.", self.type_name))
        })
    }

    /// Returns the module's `provider_meta` block, if the provider declares one and the module sets it.
    #[must_use]
    pub fn provider_meta(&self) -> Option<&Value> {
        self.provider_meta.as_ref()
    }

    /// Returns the module's `provider_meta` block as a model. See [`crate::ProviderBuilder::meta`].
    ///
    /// # Errors
    /// Fails if the block cannot be converted to `M`.
    pub fn meta<M: Model>(&self) -> Result<Option<M>, ModelError> {
        self.provider_meta.as_ref().map(M::from_value).transpose()
    }

    /// Returns the last known resource identity, if the resource has one and the client sent it.
    #[must_use]
    pub fn identity(&self) -> Option<&Value> {
        self.identity.as_ref()
    }

    /// The capability that the component belongs to.
    #[must_use]
    pub fn capability(&self) -> Option<&str> {
        self.capability.as_deref()
    }

    /// The protocol features that the client supports.
    #[must_use]
    pub fn client_capabilities(&self) -> ClientCapabilities {
        self.client_capabilities
    }
}

/// Takes the place of the provider data while the configure function cannot run. Holds the quoted setting names.
pub(crate) struct UnknownSettings(Vec<String>);

impl UnknownSettings {
    /// Returns the unknown settings of a provider configuration, if there are any.
    pub(crate) fn find(config: &Value) -> Option<Self> {
        let mut names = Vec::new();
        for (name, value) in config.as_entries()? {
            if !value.is_wholly_known() {
                names.push(format!("\"{name}\""));
            }
        }

        if names.is_empty() { None } else { Some(Self(names)) }
    }

    fn to_failure(&self, type_name: &str) -> Failure {
        let detail = format!(
            "{type_name} needs a configured provider during planning, but these settings are unknown until apply: {}. \
             Set them to known values, or apply the resources that they depend on first, with `-target` in Terraform \
             or `--target` in Pulumi.",
            self.0.join(", ")
        );
        Failure::unknown_setting(detail)
    }
}
