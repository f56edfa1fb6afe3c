//! A test provider for Terraform whose schema and responses come from a JSON file. See `tests/providers/README.md` and the
//! `format` module.
//!
//! Environment:
//!
//! - `FROM_FILE_PROVIDER`: the file; defaults to `provider.json` beside the program, under the name that it was called by.
//! - `FROM_FILE_PROTOCOL`: 5 or 6, overriding the file.
//! - `FROM_FILE_CLOUD`: the folder for objects and counters; without it none are stored.
//! - `FROM_FILE_REQUESTS`: the file that gets a line of JSON for every request.

mod cloud;
mod components;
mod faults;
mod format;
mod record;
mod resource;
mod responses;
mod rules;
mod schema;
#[cfg(test)]
mod tests;

use std::env;
use std::fs::{self, OpenOptions};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context as _, Result, bail};
use denobridge_core::Provider;
use denobridge_core::provider::{Layered, Surrounded};
use denobridge_core::schema::ProviderSchema;
use denobridge_framework::provider::{ConfigureContext, Configured};
use denobridge_framework::{Edition, ProviderBuilder};
use denobridge_terraform::{Protocol, ServeOptions, refuse_direct_start, serve, started_by_host};
use parking_lot::Mutex;

use cloud::FakeCloud;
use faults::{EmptyResponseLayer, FaultLayer, Faults};
use format::{ProviderFile, ResponseSpec};
use record::RecordingLayer;

#[tokio::main]
async fn main() -> ExitCode {
    let program = env::args_os().next().map(PathBuf::from).unwrap_or_default();
    let called = program.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    if !started_by_host() {
        return refuse_direct_start(&called);
    }
    match run(&program, &called).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{called}: {error:#}");
            ExitCode::FAILURE
        }
    }
}

async fn run(program: &Path, called: &str) -> Result<()> {
    let path = match env::var_os("FROM_FILE_PROVIDER") {
        Some(path) => PathBuf::from(path),
        None => program.with_file_name("provider.json"),
    };
    let file = read_provider_file(&path)?;
    let name = called.strip_prefix("terraform-provider-").unwrap_or(called);
    let protocol = match env::var("FROM_FILE_PROTOCOL").ok().as_deref().unwrap_or(&file.protocol.to_string()) {
        "5" => Protocol::V5,
        "6" => Protocol::V6,
        other => bail!("there is no protocol {other}"),
    };
    let cloud = Arc::new(FakeCloud::new(env::var_os("FROM_FILE_CLOUD").map(PathBuf::from)));
    let faults = Arc::new(Faults { specs: file.faults.clone(), cloud: Arc::clone(&cloud) });
    let crash_on_absent_values = file.crash_on_absent_values;
    let provider = provider_from_spec(name, file, cloud).with_context(|| path.display().to_string())?;
    let schema = fetch_schema(&provider).await?;
    let inner: Arc<dyn Provider> = Arc::new(provider);
    let inner = Arc::new(Layered(EmptyResponseLayer { inner, faults: Arc::clone(&faults) }));
    let inner = Arc::new(Surrounded(FaultLayer { inner, faults: Arc::clone(&faults) }));
    let requests = match env::var_os("FROM_FILE_REQUESTS") {
        Some(path) => Some(Mutex::new(OpenOptions::new().create(true).append(true).open(path)?)),
        None => None,
    };
    let recorded = Layered(RecordingLayer { inner, schema, file: requests, crash_on_absent_values });
    let options = ServeOptions::new(format!("example.com/reports/{name}")).with_protocols([protocol]);
    let options = options.with_statuses(Arc::new(move |procedure: &str| faults.injected_status(procedure)));
    Ok(serve(Arc::new(recorded), options).await?)
}

fn read_provider_file(path: &Path) -> Result<ProviderFile> {
    let text = fs::read_to_string(path).with_context(|| path.display().to_string())?;
    parse_provider_file(&text).with_context(|| path.display().to_string())
}

fn parse_provider_file(text: &str) -> Result<ProviderFile> {
    Ok(serde_json::from_str(text)?)
}

/// The provider that the file describes.
fn provider_from_spec(name: &str, file: ProviderFile, cloud: Arc<FakeCloud>) -> Result<impl Provider + use<>> {
    let config = schema::build_schema(0, &file.config).context("config")?;
    let mut builder = ProviderBuilder::new(name).edition(Edition::V3).config_schema(config);
    builder = add_provider_handlers(builder, file.validate, file.configure, &cloud);
    for (type_name, spec) in file.resources {
        let spec = Arc::new(spec);
        for copy in 1..=spec.copies + 1 {
            let name = if copy == 1 { type_name.clone() } else { format!("{type_name}_{copy}") };
            let resource = resource::Resource::new(Arc::clone(&spec), Arc::clone(&cloud));
            builder = builder.resource(name, Box::new(resource.with_context(|| type_name.clone())?));
        }
    }
    for (type_name, spec) in file.data_sources {
        let source = components::DataSource::new(spec, Arc::clone(&cloud)).with_context(|| type_name.clone())?;
        builder = builder.data_source(type_name, Box::new(source));
    }
    for (type_name, spec) in file.ephemeral_resources {
        let ephemeral =
            components::EphemeralResource::new(spec, Arc::clone(&cloud)).with_context(|| type_name.clone())?;
        builder = builder.ephemeral_resource(type_name, Box::new(ephemeral));
    }
    for (name, spec) in file.functions {
        let function = components::build_function(&name, spec, Arc::clone(&cloud)).with_context(|| name.clone())?;
        builder = builder.function(name, function);
    }
    Ok(builder.build()?)
}

fn add_provider_handlers(
    builder: ProviderBuilder,
    validate: Vec<ResponseSpec>,
    configure: Vec<ResponseSpec>,
    cloud: &Arc<FakeCloud>,
) -> ProviderBuilder {
    let validated = Arc::clone(cloud);
    let builder = builder.validate(move |config| {
        responses::response_diagnostics(responses::select_response(
            &validated,
            "validate the provider",
            &validate,
            config,
        ))
    });
    let (configured, configure) = (Arc::clone(cloud), Arc::new(configure));
    builder.configure(move |context: ConfigureContext| {
        let (cloud, configure) = (Arc::clone(&configured), Arc::clone(&configure));
        async move {
            let reply = responses::await_response(&cloud, "configure the provider", &configure, &context.config).await;
            Configured { data: None, diagnostics: responses::response_diagnostics(reply) }
        }
    })
}

async fn fetch_schema(provider: &impl Provider) -> Result<Arc<ProviderSchema>> {
    let response = provider.get_provider_schema(&denobridge_core::Call::new(), Default::default()).await?;
    Ok(response.schema)
}
