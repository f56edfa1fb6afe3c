//! Decodes requests and responses, and collects their secrets before any event is built.

use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::DynamicValue;
use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::mask::carry_marks;

use super::Hooks;
use super::subject::{ComponentSchema, RequestSubject};
use crate::engine::Label;
use crate::protocol::HostKind;
use crate::redaction::{ConfiguredNames, KnownSecrets, StateMarks, UnmarkedInputs};

/// The number of attempts to read the state file. It can be invalid while Terraform rewrites it during an apply.
const READ_ATTEMPTS: usize = 3;
const READ_RETRY_DELAY: Duration = Duration::from_millis(50);

/// The result of reading Terraform's state for one graph walk.
pub(super) type StoredSecrets = tokio::sync::OnceCell<Result<StateMarks, Hinted>>;

/// Everything that determines which parts of one request and its response are secret.
pub(super) struct SecretScope {
    pub(super) component: Arc<ComponentSchema>,
    pub(super) known: KnownSecrets,
    /// The request values whose sensitivity marks are copied to the response, since the provider protocol drops marks.
    inputs: Vec<Value>,
    /// Whether the request has a prior state with marks, which the response can inherit.
    has_prior_marks: bool,
}

impl SecretScope {
    fn apply_marks(&self, value: Value) -> Value {
        self.inputs.iter().fold(value, |value, input| carry_marks(input, value))
    }
}

impl Hooks {
    /// Decodes the values of a request. If there are several, the first is the prior state.
    pub(super) async fn decode_request<const N: usize>(
        &self,
        component: Arc<ComponentSchema>,
        encoded: [&DynamicValue; N],
    ) -> Result<(SecretScope, [Value; N]), Hinted> {
        self.decode_values(component, encoded, 0).await
    }

    /// Decodes the values of a request. The first `states` of them can have the marks of the prior state.
    async fn decode_values<const N: usize>(
        &self,
        component: Arc<ComponentSchema>,
        encoded: [&DynamicValue; N],
        states: usize,
    ) -> Result<(SecretScope, [Value; N]), Hinted> {
        let known = self.engine.known_secrets().scoped();
        let mut values = encoded.map(|_| Value::null(Type::Dynamic));
        for (index, (value, encoded)) in values.iter_mut().zip(encoded).enumerate() {
            *value = encoded.decode(&component.ty).map_err(|error| error.to_string())?;
            let learner = if index < states { known.prior() } else { known.clone() };
            learner.learn(&component.schema.block, value);
        }

        // Add the secrets that only Terraform's state marks as sensitive, then exchange secrets with other providers.
        let stored = self.stored_secrets();
        let state_marks = stored.get_or_init(|| self.load_state()).await.as_ref().map_err(Hinted::clone)?;
        if let Some(prior) = values.first() {
            state_marks.add_to(&known.prior(), prior);
        }
        state_marks.mark_booleans(&mut values);
        self.engine.sync_secrets().await;

        // A new configuration overrides the prior state's marks: policies must see a value that is no longer secret.
        let mut inputs: Vec<Value> = values.iter().skip(1).filter(|value| !value.is_null()).cloned().collect();
        if inputs.is_empty()
            && let Some(prior) = values.first()
        {
            inputs.push(prior.clone());
        }

        let has_prior_marks = states > 0 && !values[0].marks_deep().is_empty();
        let scope = SecretScope { component, known, inputs, has_prior_marks };
        let values = values.map(|value| scope.apply_marks(value));
        Ok((scope, values))
    }

    /// Like [`Self::decode_request`], for a managed resource. If there are several values, the last is its configuration.
    pub(super) async fn decode_resource_request<const N: usize>(
        &self,
        component: Arc<ComponentSchema>,
        encoded: [&DynamicValue; N],
    ) -> Result<(SecretScope, [Value; N]), Hinted> {
        let (mut scope, values) = self.decode_values(component, encoded, (N - 1).max(1)).await?;

        // Only Pulumi passes its marks to providers.
        if self.kind == HostKind::Pulumi {
            let configured = values.iter().skip(1).next_back().and_then(ConfiguredNames::from_config);
            let source = if configured.is_some() { &values[N - 1] } else { &values[0] };
            let inputs = UnmarkedInputs::new(&scope.component.schema.block, source, configured.as_ref());
            scope.known.reveal(inputs);
        }
        Ok((scope, values))
    }

    /// Decodes the state in a response and restores the request's marks on it.
    pub(super) async fn decode_response(
        &self,
        subject: &mut RequestSubject,
        encoded: Option<&DynamicValue>,
    ) -> Option<Value> {
        let encoded = encoded?;
        let state = encoded.decode(subject.ty()).ok().map(|state| subject.scope.apply_marks(state));

        // Collect secrets even from an invalid state, because diagnostics can quote them.
        let attributes = match &state {
            Some(state) => state.clone(),
            None => Value::object(encoded.decode_valid_attributes(subject.ty())),
        };
        if subject.scope.has_prior_marks {
            // The configuration's marks are already known, and any others can come from the prior state.
            subject.known_secrets().prior().learn(subject.block(), &attributes);
            subject.known_secrets().learn(subject.block(), &attributes.without_marks_deep());
        } else {
            subject.known_secrets().learn(subject.block(), &attributes);
        }
        self.engine.sync_secrets().await;

        // The response may be the first to show that the ID is a secret.
        let RequestSubject { resource, label, scope, .. } = subject;
        if resource.id.as_ref().is_some_and(|id| scope.known.would_redact(id)) {
            *label = Label::from_address(resource.address.as_ref().unwrap_or(&resource.type_name));
        }
        if resource.id.take_if(|id| scope.known.hides(id)).is_some() {
            resource.identity = None;
        }

        state
    }

    /// Returns the state file of a local backend.
    pub(super) fn state_file(&self) -> Option<&Path> {
        self.state_source.as_ref()?.file.as_deref()
    }

    /// Under `denobridge run`, collects the secrets of all providers from a local state file. Any other state is loaded by
    /// the first request that needs it.
    pub(crate) fn collect_state_file_secrets(&self) {
        let secrets = if self.engine.shares_secrets() { self.read_state_file() } else { None };
        *self.stored_secrets.lock() = Arc::new(StoredSecrets::new_with(secrets.map(Ok)));
    }

    /// Collects the secrets in the state if it has not been read yet.
    pub(crate) async fn collect_stored_secrets(&self) -> Result<(), Hinted> {
        let stored = self.stored_secrets();
        stored.get_or_init(|| self.load_state()).await.as_ref().map(drop).map_err(Hinted::clone)
    }

    fn stored_secrets(&self) -> Arc<StoredSecrets> {
        Arc::clone(&self.stored_secrets.lock())
    }

    /// Registers the secrets in the local state file. Returns `None` if the state is remote, encrypted or unreadable.
    fn read_state_file(&self) -> Option<StateMarks> {
        match std::fs::read(self.state_file()?) {
            Ok(state) => self.engine.known_secrets().prior().register_state(&state),
            Err(error) if error.kind() == ErrorKind::NotFound => Some(StateMarks::default()),
            Err(_) => None,
        }
    }

    /// Registers the secrets in Terraform's state, from the local file or through `state pull`.
    ///
    /// An error blocks every event that has values, because an event could leak a secret without the state's marks.
    async fn load_state(&self) -> Result<StateMarks, Hinted> {
        const CONTEXT: &str = "cannot find the sensitive values in the state";

        let Some(source) = &self.state_source else { return Ok(StateMarks::default()) };
        if !self.engine.shares_secrets() {
            return Ok(StateMarks::default());
        }

        // Retry a local file, which Terraform may be rewriting. Fall back to `state pull`, which also reads remote and
        // encrypted state.
        if source.file.is_some() {
            for _ in 0..READ_ATTEMPTS {
                if let Some(secrets) = self.read_state_file() {
                    return Ok(secrets);
                }
                tokio::time::sleep(READ_RETRY_DELAY).await;
            }
        }

        let state = source.pull().await.map_err(|error| error.context(CONTEXT))?;
        self.engine
            .known_secrets()
            .prior()
            .register_state(&state)
            .ok_or_else(|| Hinted::new("`state pull` printed an unsupported format").context(CONTEXT))
    }
}
