//! The workloads. Each one verifies the results of the work that it measures.

mod baseline;
mod contents;
mod crud;
mod docs;
mod dynamic;
mod framework;
mod idle;
mod import;
mod integrations;
mod latency;
mod lists;
mod migrate;
mod migrate_aws;
mod openapi;
mod policy;
mod pool;
mod preview;
mod readme;
mod rest;
mod review;
mod scaling;
mod schema;
mod scripts;
mod startup;
mod state;

use std::fmt;

use anyhow::Result;
use clap::ValueEnum;

use crate::bench::BenchContext;
use crate::table::Table;

/// Workloads from `script-calls` onwards need optimized builds of other programs, even with `--binary`, so they run last.
#[derive(Clone, Copy, ValueEnum)]
pub(crate) enum Workload {
    /// Startup time and idle memory of the Pulumi plugin, compared with the Go bridge.
    Start,
    /// Parameterize and GetSchema for the AWS provider, compared with the Go bridge.
    Aws,
    /// Parameterize for the Google provider, compared with the Go bridge.
    Google,
    /// GetSchema and a preview's Parameterize for the AWS provider, with and without --docs.
    Docs,
    /// The lifecycle of a bridged resource, compared with the Go bridge.
    Crud,
    /// Startup and the lifecycle of a bridged resource, compared with the executable from --baseline.
    Baseline,
    /// The diff of a set with 2,000 changed objects, compared with 200.
    Sets,
    /// Creating 400 resources that each have a secret, compared with 100.
    Secrets,
    /// Moving 10,000 resources between Terraform and Pulumi, compared with 1,000 and with a Terraform plan.
    Migrate,
    /// Whole migrations of 50 AWS resources, compared with a Terraform plan.
    MigrateAws,
    /// Importing 100 and 1,000 AWS objects, compared with `terraform query` and a plan.
    Import,
    /// Reviewing a plan of 1,000 and of 10,000 changes, compared with Conftest.
    Review,
    /// Refreshing 1,000 REST resources of one collection, compared with 100.
    Rest,
    /// The lifecycle of 200 REST resources on a server that waits 100 ms, compared with the `restapi` provider.
    Latency,
    /// Planning a masked and an unordered list of 5,000 elements, compared with 500.
    Lists,
    /// Generating a package from 1 MB and 10 MB of OpenAPI, and planning 3 of its 200 resources.
    Openapi,
    /// 50 scripts under Pulumi, with and without the limit on Deno processes.
    Pool,
    /// Life cycles of the tutorial's script under Terraform, compared with `local_file`.
    Readme,
    /// Planning a folder of 7,500 files with `x-contents`, compared with `fileset`.
    Contents,
    /// The memory that a plugin needs to read a state, compared with the size of that state.
    State,
    /// The memory of idle scripts, compared with the script library of 0.3.0.
    Idle,
    /// 1 and 100 script resources under Pulumi, compared with a Python dynamic provider.
    Dynamic,
    /// 20 scripts under Pulumi, compared with 20 Python dynamic providers.
    DynamicTypes,
    /// Adding the AWS provider and previewing 46 resources with generated SDKs, compared with the Go bridge.
    Preview,
    /// Adding the Google provider to a project, compared with the Go bridge.
    AddGoogle,
    /// Adding the azurerm provider to a project, compared with the Go bridge.
    AddAzurerm,
    /// Scripted resources under Terraform, compared with a native Go provider.
    Scripts,
    /// Sequential script calls, compared with a minimal JSON-RPC client.
    ScriptCalls,
    /// Redaction with 10,000 secrets, compared with 100.
    Redaction,
    /// A provider built with the Rust framework, compared with terraform-plugin-framework.
    Framework,
    /// Scripted resources under Terraform, with and without integrations.
    Integrations,
    /// An allowed and a denied apply under `denobridge run`, compared with Terraform's own commands.
    Policy,
}

impl Workload {
    pub(crate) fn run(self, bench: &BenchContext) -> Result<Table> {
        match self {
            Self::Start => startup::run(bench),
            Self::Aws => schema::run_aws(bench),
            Self::Google => schema::run_google(bench),
            Self::Docs => docs::run(bench),
            Self::Crud => crud::run(bench),
            Self::Baseline => baseline::run(bench),
            Self::Sets => scaling::run_sets(bench),
            Self::Secrets => scaling::run_secrets(bench),
            Self::Migrate => migrate::run(bench),
            Self::MigrateAws => migrate_aws::run(bench),
            Self::Import => import::run(bench),
            Self::Review => review::run(bench),
            Self::Rest => rest::run(bench),
            Self::Latency => latency::run(bench),
            Self::Lists => lists::run(bench),
            Self::Openapi => openapi::run(bench),
            Self::Pool => pool::run(bench),
            Self::Readme => readme::run(bench),
            Self::Contents => contents::run(bench),
            Self::State => state::run(bench),
            Self::Idle => idle::run(bench),
            Self::Dynamic => dynamic::run(bench),
            Self::DynamicTypes => dynamic::run_types(bench),
            Self::Preview => preview::run_aws(bench),
            Self::AddGoogle => preview::run_google(bench),
            Self::AddAzurerm => preview::run_azurerm(bench),
            Self::Scripts => scripts::run_terraform(bench),
            Self::ScriptCalls => scripts::run_calls(bench),
            Self::Redaction => scaling::run_redaction(bench),
            Self::Framework => framework::run(bench),
            Self::Integrations => integrations::run(bench),
            Self::Policy => policy::run(bench),
        }
    }
}

impl fmt::Display for Workload {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self.to_possible_value().ok_or(fmt::Error)?.get_name())
    }
}
