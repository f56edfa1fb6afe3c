//! Automatic component registration.
//!
//! A component attribute with a `name`, and every `#[function]`, adds a marker to the binary. Discovery constructs and
//! registers the marked components from all linked crates:
//!
//! ```
//! use denobridge_framework::prelude::*;
//!
//! #[derive(Model)]
//! struct Host {
//!     #[tf(required)]
//!     name: String,
//!     #[tf(computed)]
//!     address: Tf<String>,
//! }
//!
//! #[derive(Default)]
//! struct Hosts;
//!
//! #[data_source(name = "net_host")]
//! impl DataSource for Hosts {
//!     type Model = Host;
//!
//!     async fn read(&self, _: &Context, request: ConfigRequest<'_, Host>) -> Result<Host, Failure> {
//!         Ok(Host { address: "127.0.0.1".into(), ..request.config })
//!     }
//! }
//!
//! let provider = ProviderBuilder::new("net").discover().build().unwrap();
//! # let _ = provider;
//! ```
//!
//! A component that fails to construct is skipped with a warning. Prefer explicit registration, such as
//! `add_data_source`, for small providers. Without the `discovery` feature, no markers are emitted.

use std::panic::catch_unwind;

use denobridge_core::Diagnostic;
use denobridge_core::call::{LogLevel, LogSink};

use crate::hub::{Component, ComponentKind, Hub, RegisterOutcome, Registration};
use crate::panic_guard::panic_message;

#[cfg(feature = "discovery")]
#[doc(hidden)]
pub use inventory;

/// Marks a component for discovery. The attribute macros generate markers.
pub struct Marker {
    kind: ComponentKind,
    name: &'static str,
    capability: Option<&'static str>,
    module: &'static str,
    factory: fn() -> Result<Component, String>,
}

/// Identifies a marker by kind, name and module.
pub(crate) type MarkerKey = (ComponentKind, &'static str, &'static str);

impl Marker {
    /// Creates a marker for a component that is declared in `module` and constructed by `factory`.
    #[must_use]
    pub const fn new(
        kind: ComponentKind,
        name: &'static str,
        module: &'static str,
        factory: fn() -> Result<Component, String>,
    ) -> Self {
        Self { kind, name, capability: None, module, factory }
    }

    /// Assigns the component to a capability.
    #[must_use]
    pub const fn of_capability(mut self, capability: &'static str) -> Self {
        self.capability = Some(capability);
        self
    }

    fn key(&self) -> MarkerKey {
        (self.kind, self.name, self.module)
    }

    fn is_within(&self, module: &str) -> bool {
        module.is_empty()
            || self.module.strip_prefix(module).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
    }

    fn register(&self, hub: &Hub) -> Result<RegisterOutcome, String> {
        if self.name.is_empty() {
            return Err("the component name is empty".to_owned());
        }

        let component = catch_unwind(self.factory)
            .unwrap_or_else(|panic| Err(format!("the constructor panicked: {}", panic_message(&*panic))))?;

        let registration = Registration { component, capability: self.capability.map(Into::into) };
        hub.add(self.name.into(), registration).map_err(|error| error.to_string())
    }
}

#[cfg(feature = "discovery")]
inventory::collect!(Marker);

/// Adds a marker to the binary.
#[cfg(feature = "discovery")]
#[doc(hidden)]
#[macro_export]
macro_rules! mark {
    ($marker:expr) => {
        $crate::discovery::inventory::submit! { $marker }
    };
}

/// Expands to nothing, because discovery is disabled.
#[cfg(not(feature = "discovery"))]
#[doc(hidden)]
#[macro_export]
macro_rules! mark {
    ($marker:expr) => {};
}

/// The result of discovery.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Discovery {
    /// The registered components, such as `data source net_host`.
    pub added: Vec<String>,
    /// The number of markers that the hub had already processed.
    pub known: usize,
    /// The skipped components and the reasons. The schema response includes them as warnings.
    pub left_out: Vec<(String, String)>,
}

impl Discovery {
    /// Logs the discovered components and the totals at debug level, and skipped components as warnings.
    pub fn log(&self, log: &dyn LogSink) {
        for component in &self.added {
            log.log(LogLevel::Debug, "discovery", "discovered component", &[("component", component)]);
        }
        for (component, reason) in &self.left_out {
            log.log(
                LogLevel::Warn,
                "discovery",
                "skipped invalid component",
                &[("component", component), ("reason", reason)],
            );
        }

        let added = self.added.len().to_string();
        let known = self.known.to_string();
        let left_out = self.left_out.len().to_string();
        let fields = [("added", added.as_str()), ("known", known.as_str()), ("left_out", left_out.as_str())];
        log.log(LogLevel::Debug, "discovery", "discovered components", &fields);
    }
}

impl Hub {
    /// Registers the marked components under a module path, or all of them if `module` is empty. Each marker is
    /// processed once. An invalid component does not affect the others.
    pub fn discover(&self, module: &str) -> Discovery {
        self.discover_markers(registered_markers(), module)
    }

    pub(crate) fn discover_markers<'m>(
        &self,
        markers: impl IntoIterator<Item = &'m Marker>,
        module: &str,
    ) -> Discovery {
        let mut markers: Vec<&Marker> = markers.into_iter().filter(|marker| marker.is_within(module)).collect();
        // Link order is arbitrary. Sort so that logs and duplicate resolution are deterministic.
        markers.sort_by_key(|marker| marker.key());

        let mut discovery = Discovery::default();
        for marker in markers {
            // Skip the markers that an earlier discovery has already handled.
            if !self.insert_marker(marker.key()) {
                discovery.known += 1;
                continue;
            }

            let component = format!("{} {}", marker.kind.name(), marker.name);
            match marker.register(self) {
                Ok(_) => discovery.added.push(component),
                Err(reason) => {
                    // Only warn, so that the provider can still serve its other components.
                    let detail = format!(
                        "Failed to register the component declared in {}: {reason}.\n\nReport this to the \
                         provider developers.",
                        marker.module
                    );
                    self.warn(Diagnostic::warning(format!("The {component} is not available"), detail));
                    discovery.left_out.push((component, reason));
                }
            }
        }

        discovery
    }
}

#[cfg(feature = "discovery")]
fn registered_markers() -> impl Iterator<Item = &'static Marker> {
    inventory::iter::<Marker>.into_iter()
}

#[cfg(not(feature = "discovery"))]
fn registered_markers() -> impl Iterator<Item = &'static Marker> {
    std::iter::empty()
}

#[cfg(test)]
#[cfg(feature = "discovery")]
mod tests;
