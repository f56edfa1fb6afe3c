//! The cost of `--docs`. Only `pulumi package add` reads the pages, so a preview must cost the same without them.

mod pages;

use std::ffi::OsStr;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::engine::EngineRunner;
use crate::table::Table;

const COLUMNS: [(&str, &str); 4] = [
    ("GetSchema CPU, s", "add/plugin/cpu_s"),
    ("peak, MiB", "add/plugin/peak_mib"),
    ("schema, MB", "add/schema_mb"),
    ("preview CPU, s", "preview/plugin/cpu_s"),
];

const MAX_ADDED_CPU_SECONDS: f64 = 5.0;

/// The limit on a preview's CPU time with `--docs`, relative to without. The requests are equal, so this allows only
/// for noise.
const MAX_PREVIEW_RATIO: f64 = 1.25;

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::Provider("aws")])?;
    let provider = tools.get(Tool::Provider("aws"))?;
    let engine = EngineRunner::new(bench, &tools)?;

    // This also fills the schema cache.
    let (_, schema) = get_schema(&engine, provider, &[])?;
    let generated = bench.create_temp_dir()?;
    let (docs, source) = if let Some(dir) = bench.docs_dir() {
        (dir, format!("the pages in {}", dir.display()))
    } else {
        let (count, bytes) = pages::generate(&schema, &generated)?;
        (&*generated, format!("{count} generated pages ({:.1} MB)", bytes as f64 / 1e6))
    };
    drop(schema);

    let mut table = Table::new(&format!("The plugin's cost for the AWS provider, with {source}"), &COLUMNS);
    for (name, layout) in [("flat", &[][..]), ("--modules", &[OsStr::new("--modules")])] {
        let with_docs = [layout, &["--docs".as_ref(), docs.as_os_str()]].concat();
        let cases = [layout, &with_docs];
        let [plain, documented] = bench.measure_cases(&cases, |options| measure(&engine, provider, options))?;

        ensure!(documented.ratio(&plain, "described_inputs")? >= 2.0, "the pages described few inputs");
        ensure!(documented.0[0]["parameter"] == plain.0[0]["parameter"], "--docs changed the SDK's parameter");

        table.add_row(name, &plain)?;
        table.add_row(&format!("{name}, --docs"), &documented)?;

        let added = documented.median("add/plugin/cpu_s")? - plain.median("add/plugin/cpu_s")?;
        let ratio = documented.ratio(&plain, "add/plugin/cpu_s")?;
        table.add_target(&format!("{name}: GetSchema, added CPU seconds ({ratio:.2}×)"), added, MAX_ADDED_CPU_SECONDS);

        let ratio = documented.ratio(&plain, "preview/plugin/cpu_s")?;
        table.add_target(&format!("{name}: preview, CPU / without --docs"), ratio, MAX_PREVIEW_RATIO);
    }
    Ok(table)
}

/// Generates the schema, then loads the package in a new process as a preview with its SDK does.
fn measure(engine: &EngineRunner, provider: &Path, options: &[&OsStr]) -> Result<Value> {
    let (add, schema) = get_schema(engine, provider, options)?;

    let encoded = schema["parameterization"]["parameter"].as_str().context("the schema has no parameter")?;
    let parameter = String::from_utf8(BASE64_STANDARD.decode(encoded)?)?;
    let preview = engine.measure(&engine.denobridge, &[&"parameterize-stored", &"aws", &parameter])?;

    let inputs = entries(&schema["resources"]).flat_map(|(_, resource)| entries(&resource["inputProperties"]));
    let described_inputs = inputs.filter(|(_, input)| input["description"].is_string()).count();

    Ok(json!({ "add": add, "preview": preview, "parameter": parameter, "described_inputs": described_inputs }))
}

/// Runs the engine's `save-schema` workload. Returns the resource usage and the schema.
fn get_schema(engine: &EngineRunner, provider: &Path, options: &[&OsStr]) -> Result<(Value, Value)> {
    let file = engine.dir.join("schema.json");

    let mut arguments: Vec<&dyn AsRef<OsStr>> = vec![&"save-schema", &file, &provider];
    arguments.extend(options.iter().map(|option| option as &dyn AsRef<OsStr>));
    let usage = engine.measure(&engine.denobridge, &arguments)?;

    let schema = serde_json::from_slice(&std::fs::read(&file)?)?;
    Ok((usage, schema))
}

/// Iterates over the fields of a JSON object. Yields nothing for other values.
fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}
