//! The package options that apply at run time, as flags of `pulumi package add` and as fields in an SDK.

use clap::{Args, ValueEnum};
use denobridge_pulumi::{LifecycleOptions, ReplacementOrder};
use serde::{Deserialize, Serialize};

// A doc comment here would replace the help text of the command that includes the flags.
#[derive(Args, Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct LifecycleFlags {
    /// The default order of a replacement. Defaults to create-first for Terraform providers and terraform for scripts.
    #[arg(long, value_name = "ORDER")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replacement_order: Option<OrderArg>,
    /// Refresh each resource before every preview and update, as Terraform does.
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub refresh_before_update: bool,
    /// Return the secrets in function results as plain values, as the Go bridge does. Plain calls in Go need this.
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub plain_results: bool,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum OrderArg {
    CreateFirst,
    Terraform,
    GoBridge,
}

impl LifecycleFlags {
    /// Sets the order unless the user has chosen one.
    pub fn with_default_order(self, order: OrderArg) -> Self {
        Self { replacement_order: self.replacement_order.or(Some(order)), ..self }
    }

    /// Returns the flags as they appear in a command, each preceded by a space.
    pub fn to_cli_args(self) -> String {
        let order = self.replacement_order.and_then(|order| order.to_possible_value());
        let mut flags = order.map(|order| format!(" --replacement-order {}", order.get_name())).unwrap_or_default();

        if self.refresh_before_update {
            flags.push_str(" --refresh-before-update");
        }
        if self.plain_results {
            flags.push_str(" --plain-results");
        }
        flags
    }
}

impl From<LifecycleFlags> for LifecycleOptions {
    fn from(flags: LifecycleFlags) -> Self {
        let mut options = Self::default();
        options.replacement_order = flags.replacement_order.map(|order| match order {
            OrderArg::CreateFirst => ReplacementOrder::CreateFirst,
            OrderArg::Terraform => ReplacementOrder::Terraform,
            OrderArg::GoBridge => ReplacementOrder::GoBridge,
        });
        options.refresh_before_update = flags.refresh_before_update;
        options.plain_results = flags.plain_results;
        options
    }
}

/// The options for a script package.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ScriptFlags {
    pub lifecycle: LifecycleFlags,
    /// Whether to embed the scripts in the SDK, or `None` to use the default.
    pub embed: Option<bool>,
}
