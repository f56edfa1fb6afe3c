//! Plans of a large folder with `x-contents`, compared with the same hash from `fileset` and `filesha256`.

use std::fs;

use anyhow::Result;

use crate::bench::BenchContext;
use crate::package_project::PackageProject;
use crate::table::Table;

const FILE_BYTES: usize = 4096;
const FILES_PER_FOLDER: usize = 50;

const MANIFEST: &str = r#"{
  "edition": 3,
  "config": { "properties": { "url": { "type": "string" } } },
  "permissions": { "*": ["read"] }
}"#;

const SCRIPT: &str = r#"
import { ResourceProvider } from "@denobridge/script-sdk";

const properties = { folder: { type: "string", "x-contents": true } };
export default new ResourceProvider({ create: () => ({ id: "site" }) }, { schema: { props: { type: "object", properties } } });
"#;

const WITH_CONTENTS: &str = "resource demo_site site {\n folder = \"public\"\n}\n";

const WITH_FILESET: &str = r#"
resource terraform_data site {
  triggers_replace = sha256(jsonencode([for file in fileset("public", "**") : [file, filesha256("public/${file}")]]))
}
"#;

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let count = bench.scaled(7500);
    let projects = [deploy(bench, WITH_CONTENTS, count)?, deploy(bench, WITH_FILESET, count)?];
    let [contents, fileset] = bench.measure_cases(&projects, PackageProject::plan)?;

    let mut table = Table::new(&format!("An empty plan with {count} files"), &[("CPU of all processes, s", "cpu_s")]);
    table.add_row("x-contents", &contents)?;
    table.add_row("fileset and filesha256", &fileset)?;
    table.add_target("CPU, x-contents / fileset", contents.ratio(&fileset, "cpu_s")?, 1.5);
    Ok(table)
}

/// Creates a project with `count` files, and applies `resource`.
fn deploy(bench: &BenchContext, resource: &str, count: usize) -> Result<PackageProject> {
    let project = PackageProject::new(bench)?;

    fs::create_dir(project.dir.join("demo"))?;
    fs::write(project.dir.join("demo/denobridge.json"), MANIFEST)?;
    fs::write(project.dir.join("demo/site.ts"), SCRIPT)?;

    for index in 0..count {
        let folder = project.dir.join(format!("public/{}", index / FILES_PER_FOLDER));
        fs::create_dir_all(&folder)?;
        fs::write(folder.join(format!("{index}.js")), format!("{index:FILE_BYTES$}"))?;
    }

    project.deploy("unused", resource)?;
    Ok(project)
}
