//! A registry of components.
//!
//! Discovery and code that creates components at run time register them in a [`Hub`]. Use the process-wide hub or
//! create a private one. After a provider first serves the hub's schema, hosts rely on that schema and further
//! registration fails.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};

use denobridge_core::{Diagnostic, Diagnostics};
use parking_lot::Mutex;
use thiserror::Error;

use crate::composite::Composite;
use crate::discovery::MarkerKey;
use crate::erased::{
    ErasedAction, ErasedCapability, ErasedDataSource, ErasedEphemeralResource, ErasedFunction, ErasedListResource,
    ErasedResource, ErasedStateStore,
};

macro_rules! kinds {
    ($($(#[$doc:meta])* $kind:ident($component:ident) $name:literal;)*) => {
        /// The kinds of components.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum ComponentKind {
            $($(#[$doc])* $kind,)*
            /// A custom kind with its display name. See [`Composite`].
            Composite(&'static str),
        }

        impl ComponentKind {
            /// Returns the display name, such as `data source`.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$kind => $name,)*
                    Self::Composite(name) => name,
                }
            }
        }

        /// A component of any kind.
        #[derive(Clone)]
        pub enum Component {
            $($(#[$doc])* $kind(Arc<dyn $component>),)*
            /// A component of a custom kind.
            Composite(Arc<dyn Composite>),
        }

        impl Component {
            /// Returns the component's kind.
            #[must_use]
            pub fn kind(&self) -> ComponentKind {
                match self {
                    $(Self::$kind(_) => ComponentKind::$kind,)*
                    Self::Composite(composite) => ComponentKind::Composite(composite.kind()),
                }
            }

            /// Returns whether both values refer to the same instance.
            #[must_use]
            pub fn is(&self, other: &Self) -> bool {
                match (self, other) {
                    $((Self::$kind(this), Self::$kind(other)) => is_same_instance(this, other),)*
                    (Self::Composite(this), Self::Composite(other)) => is_same_instance(this, other),
                    _ => false,
                }
            }
        }

        $(into_component!($component as $kind);)*
        into_component!(Composite as Composite);
    };
}

macro_rules! into_component {
    ($component:ident as $kind:ident) => {
        impl From<Arc<dyn $component>> for Component {
            fn from(component: Arc<dyn $component>) -> Self {
                Self::$kind(component)
            }
        }

        impl From<Box<dyn $component>> for Component {
            fn from(component: Box<dyn $component>) -> Self {
                Self::$kind(component.into())
            }
        }
    };
}

fn is_same_instance<C: ?Sized>(this: &Arc<C>, other: &Arc<C>) -> bool {
    std::ptr::addr_eq(Arc::as_ptr(this), Arc::as_ptr(other))
}

kinds! {
    /// A managed resource.
    Resource(ErasedResource) "resource";
    /// A data source.
    DataSource(ErasedDataSource) "data source";
    /// A function.
    Function(ErasedFunction) "function";
    /// An ephemeral resource.
    EphemeralResource(ErasedEphemeralResource) "ephemeral resource";
    /// An action.
    Action(ErasedAction) "action";
    /// A list resource.
    ListResource(ErasedListResource) "list resource";
    /// A state store.
    StateStore(ErasedStateStore) "state store";
    /// A capability.
    Capability(ErasedCapability) "capability";
}

impl std::fmt::Debug for Component {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.kind().name())
    }
}

/// A component with the capability that it belongs to.
#[derive(Clone, Debug)]
pub struct Registration {
    /// The component.
    pub component: Component,
    /// The name of its capability, if it belongs to one.
    pub capability: Option<Arc<str>>,
}

/// The result of a registration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RegisterOutcome {
    /// The component was added.
    Added,
    /// The same instance was already registered.
    Unchanged,
    /// The component replaced another one. The schema response includes a warning.
    Replaced,
}

/// A registration error.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum HubError {
    /// Another component has the name, and the hub is strict.
    #[error("another {} is already registered as {name}", kind.name())]
    Taken {
        /// The kind of the rejected component.
        kind: ComponentKind,
        /// The name that is already in use.
        name: Arc<str>,
    },
    /// The component was registered after the provider served its schema.
    #[error(
        "the {} {name} was registered after the provider's schema was served; register it before the provider starts",
        kind.name()
    )]
    TooLate {
        /// The kind of the rejected component.
        kind: ComponentKind,
        /// The name of the rejected component.
        name: Arc<str>,
    },
}

type ComponentMap = BTreeMap<(ComponentKind, Arc<str>), Registration>;

#[derive(Default)]
struct HubState {
    components: ComponentMap,
    warnings: Diagnostics,
    sealed: bool,
    /// The markers that have been processed.
    discovered: BTreeSet<MarkerKey>,
}

/// A registry of components, indexed by kind and name.
#[derive(Default)]
pub struct Hub {
    strict: bool,
    state: Mutex<HubState>,
}

static GLOBAL_HUB: LazyLock<Arc<Hub>> = LazyLock::new(Arc::default);

impl Hub {
    /// Creates a hub in which the last registration of a name takes precedence.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates a hub that rejects duplicate names.
    #[must_use]
    pub fn strict() -> Self {
        Self { strict: true, state: Mutex::default() }
    }

    /// Returns the process-wide hub.
    #[must_use]
    pub fn process() -> &'static Arc<Hub> {
        &GLOBAL_HUB
    }

    /// Registers a component.
    ///
    /// # Errors
    /// Fails if a strict hub already has the name, or if the schema has been served.
    pub fn register(
        &self,
        name: impl Into<Arc<str>>,
        component: impl Into<Component>,
    ) -> Result<RegisterOutcome, HubError> {
        self.add(name.into(), Registration { component: component.into(), capability: None })
    }

    /// Registers a component in a capability. The capability must exist when the provider is built.
    ///
    /// # Errors
    /// See [`Hub::register`].
    pub fn register_in(
        &self,
        capability: impl Into<Arc<str>>,
        name: impl Into<Arc<str>>,
        component: impl Into<Component>,
    ) -> Result<RegisterOutcome, HubError> {
        self.add(name.into(), Registration { component: component.into(), capability: Some(capability.into()) })
    }

    /// Records a marker and returns whether it is new.
    pub(crate) fn insert_marker(&self, marker: MarkerKey) -> bool {
        self.state.lock().discovered.insert(marker)
    }

    /// Adds a warning to the schema response.
    pub(crate) fn warn(&self, warning: Diagnostic) {
        self.state.lock().warnings.push(warning);
    }

    pub(crate) fn add(&self, name: Arc<str>, registration: Registration) -> Result<RegisterOutcome, HubError> {
        let kind = registration.component.kind();
        let mut state = self.state.lock();

        // Registering the same instance again is harmless, even after the hub is sealed.
        let existing = state.components.get(&(kind, Arc::clone(&name)));
        if let Some(existing) = existing
            && existing.component.is(&registration.component)
            && existing.capability == registration.capability
        {
            return Ok(RegisterOutcome::Unchanged);
        }

        if state.sealed {
            return Err(HubError::TooLate { kind, name });
        }

        // A strict hub rejects a duplicate name. Otherwise, the last registration wins with a warning.
        let replaces = existing.is_some();
        if replaces {
            if self.strict {
                return Err(HubError::Taken { kind, name });
            }

            let detail = format!(
                "The provider registered two {}s named {name}. The last registration takes precedence.",
                kind.name()
            );
            state.warnings.push(Diagnostic::warning("Duplicate component registration", detail));
        }

        state.components.insert((kind, name), registration);
        Ok(if replaces { RegisterOutcome::Replaced } else { RegisterOutcome::Added })
    }

    /// Looks up a component by kind and name.
    #[must_use]
    pub fn get(&self, kind: ComponentKind, name: &str) -> Option<Component> {
        let state = self.state.lock();
        let registration = state.components.get(&(kind, Arc::from(name)))?;
        Some(registration.component.clone())
    }

    /// Returns the registered components, optionally filtered by `kind`.
    #[must_use]
    pub fn list(&self, kind: Option<ComponentKind>) -> BTreeMap<(ComponentKind, Arc<str>), Component> {
        let state = self.state.lock();
        state
            .components
            .iter()
            .filter(|((component_kind, _), _)| kind.is_none_or(|kind| kind == *component_kind))
            .map(|(key, registration)| (key.clone(), registration.component.clone()))
            .collect()
    }

    /// Returns the registrations and warnings.
    pub(crate) fn snapshot(&self) -> (Vec<(Arc<str>, Registration)>, Diagnostics) {
        let state = self.state.lock();
        let registrations =
            state.components.iter().map(|((_, name), registration)| (Arc::clone(name), registration.clone())).collect();
        (registrations, state.warnings.clone())
    }

    /// Rejects further registrations.
    pub(crate) fn seal(&self) {
        self.state.lock().sealed = true;
    }
}

impl std::fmt::Debug for Hub {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.state.lock().components.keys()).finish()
    }
}
