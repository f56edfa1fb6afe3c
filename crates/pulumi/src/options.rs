//! Package options that change how resources are replaced and refreshed, and how functions return secrets.

use crate::errors::PackageError;

/// The environment variable that selects the replacement order if the generated SDK does not specify one.
pub const REPLACEMENT_ORDER_ENV_VAR: &str = "DENOBRIDGE_REPLACEMENT_ORDER";

/// The environment variable that enables [`LifecycleOptions::plain_results`] for every package.
pub const PLAIN_RESULTS_ENV_VAR: &str = "DENOBRIDGE_PLAIN_RESULTS";

/// The run-time options of one package.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct LifecycleOptions {
    /// The default order of a replacement. If `None`, `DENOBRIDGE_REPLACEMENT_ORDER` selects it. Without that variable,
    /// bridged providers create first and other packages use Terraform's order.
    pub replacement_order: Option<ReplacementOrder>,
    /// Refresh each resource before every preview and update, as Terraform does.
    pub refresh_before_update: bool,
    /// Return the secrets in function results as plain values, as Pulumi's Go bridge does. Go programs need this to
    /// call such a function without its `Output` form.
    pub plain_results: bool,
    /// The order if neither the SDK nor the environment selects one, for SDKs that predate the current default.
    pub fallback_order: Option<ReplacementOrder>,
    /// A native provider's object is read again after a failed update, as a bridged provider's always is.
    pub(crate) rereads_failed_updates: bool,
}

impl LifecycleOptions {
    /// Fills in a missing order from the value of [`REPLACEMENT_ORDER_ENV_VAR`].
    ///
    /// # Errors
    /// The value does not name an order.
    pub fn with_environment_order(self, variable: Option<&str>) -> Result<Self, PackageError> {
        let default = match variable.unwrap_or_default() {
            "" => self.fallback_order,
            "create-first" => Some(ReplacementOrder::CreateFirst),
            "terraform" => Some(ReplacementOrder::Terraform),
            "go-bridge" => Some(ReplacementOrder::GoBridge),
            other => {
                return Err(PackageError::InvalidParameter(format!(
                    "invalid {REPLACEMENT_ORDER_ENV_VAR}: expected `create-first`, `terraform` or `go-bridge`, found {other:?}"
                )));
            }
        };
        Ok(Self { replacement_order: self.replacement_order.or(default), ..self })
    }

    /// Applies the value of [`PLAIN_RESULTS_ENV_VAR`].
    ///
    /// # Errors
    /// The value is not a boolean.
    pub fn with_environment_plain_results(self, variable: Option<&str>) -> Result<Self, PackageError> {
        match variable.unwrap_or_default() {
            "" | "false" | "0" => Ok(self),
            "true" | "1" => Ok(Self { plain_results: true, ..self }),
            other => Err(PackageError::InvalidParameter(format!(
                "invalid {PLAIN_RESULTS_ENV_VAR}: expected `true` or `false`, found {other:?}"
            ))),
        }
    }
}

/// The default order of a replacement. The `deleteBeforeReplace` resource option overrides it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ReplacementOrder {
    /// Create the new object first, unless there is evidence that it cannot exist alongside the old one.
    CreateFirst,
    /// Delete the old object first, unless the new one gets another name.
    Terraform,
    /// Match Pulumi's Go bridge, which always creates the new object first. If the program sets `deleteBeforeReplace`,
    /// also replace every dependent that the provider would replace when its input is unknown.
    GoBridge,
}
