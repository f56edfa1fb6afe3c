//! The cost of generating a package from an OpenAPI document, and of using a small part of that package.

use anyhow::{Result, ensure};
use serde_json::{Value as Json, json};

use crate::bench::BenchContext;
use crate::package_project::PackageProject;
use crate::rest_server::RestServer;
use crate::table::Table;

/// The number of fields per resource, which makes each resource about 10 kB of the document.
const FIELDS: usize = 20;
const USED_RESOURCES: usize = 3;
const MAX_MEMORY_MIB: f64 = 500e6 / 1_048_576.0;

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let columns =
        [("total CPU, s", "cpu_s"), ("without Terraform, s", "provider_cpu_s"), ("peak PSS, MiB", "peak_mib")];
    let mut table = Table::new("Packages from OpenAPI", &columns);

    let documents = [100, 1_000].map(|count| document(bench.scaled(count)));
    let generated = bench.measure_cases(&documents, |document| {
        let (_, usage) = generate(bench, document)?;
        Ok(usage)
    })?;
    for (document, samples) in documents.iter().zip(&generated) {
        table.add_row(&format!("generate from {} kB", document.len() / 1000), samples)?;
    }

    let server = RestServer::start()?;
    let count = bench.scaled(200).max(USED_RESOURCES);
    let projects = [deploy(bench, &server, USED_RESOURCES)?, deploy(bench, &server, count)?];
    let [all_used, few_used] = bench.measure_cases(&projects, PackageProject::plan)?;
    table.add_row(&format!("plan {USED_RESOURCES} of {USED_RESOURCES} types"), &all_used)?;
    table.add_row(&format!("plan {USED_RESOURCES} of {count} types"), &few_used)?;

    let [small, large] = &generated;
    table.add_target("CPU, large / small document", large.ratio(small, "cpu_s")?, 12.0);
    table.add_target("memory for the large document, MiB", large.median("peak_mib")?, MAX_MEMORY_MIB);
    table.add_guard("plan CPU, large / small package", few_used.ratio(&all_used, "cpu_s")?, 2.31);
    Ok(table)
}

fn generate(bench: &BenchContext, document: &str) -> Result<(PackageProject, Json)> {
    let project = PackageProject::new(bench)?;
    std::fs::write(project.dir.join("api.json"), document)?;

    let usage = project.denobridge(&["new", "package", "demo", "--openapi", "api.json"])?;
    let skipped = std::fs::read_to_string(project.dir.join("demo/skipped.txt"))?;
    ensure!(skipped.is_empty(), "the generator skipped operations:\n{skipped}");
    Ok((project, usage))
}

/// Creates three objects with a package of `count` resources, and fills the caches.
fn deploy(bench: &BenchContext, server: &RestServer, count: usize) -> Result<PackageProject> {
    let (project, _) = generate(bench, &document(count))?;
    let blocks: Vec<_> = (0..USED_RESOURCES)
        .map(|index| format!("resource \"demo_kind{index}\" \"one\" {{ field0 = \"value\" }}\n"))
        .collect();

    project.deploy(&server.url, &blocks.concat())?;
    project.plan()?;
    Ok(project)
}

fn document(resources: usize) -> String {
    let mut document = json!({ "openapi": "3.0.3", "info": { "title": "Demo", "version": "1" } });
    let content = |schema: Json| json!({ "content": { "application/json": { "schema": schema } } });

    for index in 0..resources {
        let reference = |suffix| json!({ "$ref": format!("#/components/schemas/Kind{index}{suffix}") });
        let read = json!({ "responses": { "200": content(reference("")) } });
        let write = json!({ "requestBody": content(reference("Input")), "responses": read["responses"] });
        let list = json!({ "responses": { "200": content(json!({ "type": "array", "items": reference("") })) } });
        document["paths"][format!("/kind{index}")] = json!({ "get": list, "post": write });
        document["paths"][format!("/kind{index}/{{id}}")] = json!({ "get": read, "patch": write, "delete": {} });

        let mut schema = json!({ "type": "object", "required": ["field0"] });
        for field in 0..FIELDS {
            let ty = ["string", "integer", "boolean"][field % 3];
            let description = format!(
                "Setting {field} of an object of kind {index}. The server chooses a value if the request has none, and returns it."
            );
            schema["properties"][format!("field{field}")] = json!({ "type": ty, "description": description });
        }
        document["components"]["schemas"][format!("Kind{index}Input")] = schema.clone();

        schema["properties"]["id"] = json!({ "type": "integer" });
        document["components"]["schemas"][format!("Kind{index}")] = schema;
    }
    format!("{document:#}")
}
