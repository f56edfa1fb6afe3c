//! Reads a plan file in any supported format, and finds its root module.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_hosts::pulumi_preview::Digest;
use denobridge_hosts::pulumi_project;
use denobridge_hosts::terraform_backend::data_dir;
use denobridge_hosts::terraform_plan::Plan;
use denobridge_process::user_file;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use serde_json::error::Category;

use super::workspace::recorded_workspace;
use super::{Finding, Findings, Level, ProjectPackages, ReviewOptions};
use crate::configuration::{DynamicMode, Inclusion};
use crate::engine::Engine;
use crate::protocol::{Action, Host, HostKind, Operation};
use crate::pulumi_preview::Preview;
use crate::run_state::RunLocation;
use crate::saved_plan::{PlanCommand, SavedPlan};
use crate::supervisor::{PlanOrigin, Purpose};
use crate::unit::Unit;

const MAX_FILE_MIB: u64 = 256;

const STANDARD_INPUT: &str = "-";

/// The magic bytes of a zip archive, which is the format of a saved plan.
const ZIP_SIGNATURE: &[u8] = b"PK\x03\x04";

const CONFIGURATION_SUFFIXES: [&str; 5] = [".tf", ".tf.json", ".tofu", ".tofu.json", "terragrunt.hcl"];

const FORMAT_HINT: HintLine<&str> =
    HintLine("pass a saved plan, the output of `terraform show -json PLAN`, or the output of `pulumi preview --json`");

pub(super) struct PlanReader<'a> {
    pub(super) options: &'a ReviewOptions,
    pub(super) packages: &'a dyn ProjectPackages,
    pub(super) engine: &'a Arc<Engine>,
    pub(super) findings: &'a Findings,
}

pub(super) struct Input {
    pub(super) plan: SavedPlan,
    pub(super) origin: PlanOrigin,
    /// Whether the input is a Pulumi preview that ran without `--show-sames`.
    pub(super) omits_unchanged: bool,
}

impl PlanReader<'_> {
    /// Reads the plan at `path`, which findings refer to as `file`.
    pub(super) async fn read(&self, path: &Path, file: &Arc<str>) -> Result<Input, String> {
        let bytes = read_bytes(path).await.map_err(|error| format!("failed to read the plan: {error}"))?;
        let dir = self.expected_root(path)?;

        // Terraform saves a plan as a ZIP archive. Any other input must be JSON.
        let is_archive = bytes.starts_with(ZIP_SIGNATURE);
        let mut input = if is_archive {
            self.read_saved_plan(path, &dir).await?
        } else {
            let text = user_file::decode(&bytes).map_err(|error| format!("{error}\n{FORMAT_HINT}"))?;
            self.read_json(&text, path, file, &dir).await?
        };

        // Only a saved plan records its workspace. Otherwise, use `--workspace` or assume the selected workspace.
        if input.origin.host.kind == HostKind::Terraform {
            let recorded = if is_archive { recorded_workspace(path) } else { None };
            if let Some(workspace) = self.known_workspace(recorded)? {
                input.origin.location.workspace = Some(workspace.into());
            } else if has_ambiguous_workspace(&dir) {
                let message = Hinted::new("the file does not name its workspace, so the selected one is assumed")
                    .or_hint("if a policy depends on the workspace, pass --workspace");
                self.findings.add(Finding::new(Level::Warning, Some(file), &message.to_string()));
            }
        }

        input.plan.unit.plan_file = Some(Arc::clone(file));
        Ok(input)
    }

    fn known_workspace(&self, recorded: Option<String>) -> Result<Option<String>, String> {
        match (recorded, &self.options.workspace) {
            (Some(recorded), Some(specified)) if recorded != *specified => {
                Err(format!("the plan belongs to the workspace {recorded}, not {specified}"))
            }
            (recorded, specified) => Ok(recorded.or_else(|| specified.clone())),
        }
    }

    /// Returns the root module of the plan at `path`, based on the flags or on the file's location.
    fn expected_root(&self, path: &Path) -> Result<PathBuf, String> {
        let resolve = |dir: &Path| {
            Path::new(".")
                .join(dir)
                .canonicalize()
                .map_err(|error| format!("failed to open {}: {error}", dir.display()))
        };

        if let Some(dir) = &self.options.root_module {
            return resolve(dir);
        }

        // The layout below `--plan-dir` mirrors the root modules below the working directory.
        let dir = resolve(path.parent().unwrap_or(path))?;
        let Some(plan_dir) = &self.options.plan_dir else { return Ok(dir) };
        match dir.strip_prefix(resolve(plan_dir)?) {
            Ok(relative) => resolve(relative),
            Err(_) => Err(format!("the file is not below the --plan-dir {}", plan_dir.display())),
        }
    }

    fn is_root_specified(&self) -> bool {
        self.options.root_module.is_some() || self.options.plan_dir.is_some()
    }

    async fn read_json(&self, text: &str, path: &Path, file: &Arc<str>, dir: &Path) -> Result<Input, String> {
        let plan: Plan = parse(text)?;
        let mut input = if plan.is_plan() && !plan.format_version.is_empty() {
            self.decode_plan(&plan, path, dir).await?
        } else {
            let digest: Digest = parse(text)?;
            if digest.is_preview() {
                self.decode_preview(digest, file, dir).await?
            } else if parse::<Json>(text)?.get("encrypted_data").is_some() {
                // OpenTofu stores an encrypted plan as JSON.
                return self.read_saved_plan(path, dir).await;
            } else {
                return Err(describe_missing_fields(&plan));
            }
        };

        if self.engine.configuration().includes(Inclusion::Plan) {
            input.plan.document = parse(text)?;
        }
        Ok(input)
    }

    async fn decode_plan(&self, json: &Plan, path: &Path, dir: &Path) -> Result<Input, String> {
        let mut plan = SavedPlan::decode_without_schemas(json)?;

        for integration in &self.engine.configuration().integrations {
            if integration.dynamic == DynamicMode::Omit && plan.is_in_scope(integration) {
                return Err(Hinted::new(format!(
                    "the integration {} has `dynamic = \"omit\"`, but a JSON plan does not identify dynamic values",
                    integration.name
                ))
                .or_hint("review the saved plan instead")
                .to_string());
            }
        }

        plan.read_former_addresses(dir);
        if self.engine.configuration().needs_unset_arguments() {
            for program in self.tools().into_iter().filter_map(|name| which::which(name).ok()) {
                let command = PlanCommand::for_file(program, dir, path);
                if command.find_unset_arguments(&mut plan, json, self.engine.schema_cache()).await {
                    break;
                }
            }
        }

        Ok(self.terraform_input(plan, "terraform".to_owned(), dir))
    }

    /// Returns the programs that may have written a plan.
    fn tools(&self) -> Vec<&Path> {
        match self.options.tool.as_deref() {
            Some(tool) => vec![tool],
            None => vec![Path::new("terraform"), Path::new("tofu")],
        }
    }

    async fn read_saved_plan(&self, path: &Path, dir: &Path) -> Result<Input, String> {
        let hint = HintLine(
            "pass the initialized root module as --root-module and the program as --tool, or review the \
                    output of `terraform show -json PLAN`",
        );
        let Some(path) = path.canonicalize().ok().filter(|path| path.is_file()) else {
            return Err(Hinted::new("a saved plan cannot be read from a pipe").or_hint("pass its path").to_string());
        };

        // Like `terraform show`, fall back to the providers of the working directory.
        let working_dir = if self.is_root_specified() || has_configuration(dir) { dir } else { Path::new(".") };

        // Either tool may have written the plan, so use the first one that can read it.
        let mut failures = Vec::new();
        for name in self.tools() {
            let Ok(program) = which::which(name) else {
                failures.push(format!("{} was not found", name.display()));
                continue;
            };

            let command = PlanCommand::for_file(program, working_dir, &path);
            match command.read(self.engine.configuration(), self.engine.schema_cache()).await {
                Ok(plan) => return Ok(self.terraform_input(plan, command.program_name(), dir)),
                Err(reason) => failures.push(reason),
            }
        }

        Err(format!("failed to read the saved plan\n{}\n{hint}", failures.join("\n")))
    }

    fn terraform_input(&self, mut plan: SavedPlan, host_name: String, dir: &Path) -> Input {
        let mut location = RunLocation::default();
        if self.is_root_specified() || has_configuration(dir) {
            plan.unit = Unit::locate(HostKind::Terraform, dir, self.engine.configuration());
            location = RunLocation::of(HostKind::Terraform, dir, |name| std::env::var(name).ok());
        }

        let origin = PlanOrigin {
            host: Host { name: host_name, version: plan.version.clone(), kind: HostKind::Terraform },
            operation: Operation::Plan,
            purpose: Purpose::Review,
            location,
            participants: Vec::new(),
            reanalyzed: BTreeSet::new(),
            is_new: true,
        };
        Input { plan, origin, omits_unchanged: false }
    }

    async fn decode_preview(&self, digest: Digest, file: &Arc<str>, dir: &Path) -> Result<Input, String> {
        if digest.may_omit_deletions() {
            let message = Hinted::new("the preview omits the dependents that a replacement deletes")
                .or_hint("run `pulumi preview --json --show-sames --show-replacement-steps`");
            self.findings.add(Finding::new(Level::Error, Some(file), &message.to_string()));
        }

        self.findings.add_call_stacks(file, &digest.steps);

        let omits_unchanged = digest.omits_unchanged();
        let preview = Preview::from_digest(digest)?;
        let origin = PlanOrigin::for_pulumi(&preview.urn_prefix, Operation::Plan, Purpose::Review);

        let mut resources = preview.changes.iter().filter(|change| !change.is_component);
        if resources.any(|change| change.new.is_some() && change.action != Action::NoOp) {
            let message =
                Hinted::new("the preview omits the defaults that providers fill in, so they were not checked")
                    .or_hint("if a policy depends on a default, use `denobridge run -- pulumi preview`");
            self.findings.add(Finding::new(Level::Warning, Some(file), &message.to_string()));
        }

        // Falling back to the working directory is safe, because the project's name is checked against the preview.
        let fallback = if self.is_root_specified() { None } else { std::env::current_dir().ok() };
        let mut candidates = std::iter::once(dir).chain(fallback.as_deref());
        let project = candidates.find_map(|dir| find_project(dir, origin.location.project.as_deref()?));

        let steps = self.packages.convert(&preview.changes, project).await?;
        let mut plan = SavedPlan::from(steps);
        if let Some(project) = project {
            plan.unit = Unit::locate(HostKind::Pulumi, project, self.engine.configuration());
        }
        Ok(Input { plan, origin, omits_unchanged })
    }
}

/// Returns the error for a JSON document that lacks a field which every plan has.
fn describe_missing_fields(plan: &Plan) -> String {
    let missing = match (plan.format_version.is_empty(), plan.is_plan()) {
        (true, false) => "`format_version` and `planned_values`",
        (true, true) => "`format_version`",
        (false, _) => "`planned_values`",
    };

    if plan.resource_changes.is_empty() {
        return format!("the file is not a plan: it lacks {missing}\n{FORMAT_HINT}");
    }
    Hinted::new(format!("the plan is incomplete: it lacks {missing}"))
        .or_hint("pass the whole output of `terraform show -json PLAN`")
        .to_string()
}

/// Returns the directory of the project that contains `dir`, if the project has this name.
fn find_project<'a>(dir: &'a Path, name: &str) -> Option<&'a Path> {
    let (project, file) = pulumi_project::find_nearest(dir)?;
    let project_file = pulumi_project::ProjectFile::read(file);
    if project_file.name() == Some(name) { Some(project) } else { None }
}

/// Returns `true` if the root module uses workspaces, and the environment selects none.
fn has_ambiguous_workspace(dir: &Path) -> bool {
    let variable = |name: &str| std::env::var(name).ok();
    if variable("TF_WORKSPACE").is_some() {
        return false;
    }

    dir.join("terraform.tfstate.d").exists() || data_dir(dir, variable).join("environment").exists()
}

fn has_configuration(dir: &Path) -> bool {
    let Ok(entries) = std::fs::read_dir(dir) else { return false };

    entries.flatten().any(|entry| {
        let name = entry.file_name();
        CONFIGURATION_SUFFIXES.iter().any(|suffix| name.to_string_lossy().ends_with(suffix))
    })
}

async fn read_bytes(path: &Path) -> io::Result<Vec<u8>> {
    let path = path.to_owned();

    // Use a thread: a pipe can block, and the runtime would wait for a blocking task after an interrupt.
    let (sender, receiver) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || {
        let result = if path == Path::new(STANDARD_INPUT) {
            read_limited(io::stdin())
        } else {
            File::open(path).and_then(read_limited)
        };
        sender.send(result)
    });

    receiver.await.map_err(io::Error::other)?
}

pub(super) fn read_limited(reader: impl Read) -> io::Result<Vec<u8>> {
    // Read one extra byte to detect a file that exceeds the limit.
    let max_bytes = MAX_FILE_MIB * 1024 * 1024;
    let mut reader = reader.take(max_bytes + 1);
    let mut bytes = Vec::new();
    reader.read_to_end(&mut bytes)?;

    if reader.limit() == 0 {
        return Err(io::Error::other(format!("the file is larger than the limit of {MAX_FILE_MIB} MiB")));
    }
    Ok(bytes)
}

fn parse<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    serde_json::from_str(text).map_err(|error| {
        let problem = match error.classify() {
            Category::Eof => "the file is empty or truncated".to_owned(),
            Category::Syntax | Category::Io => format!("the file is not one JSON document: {error}"),
            // serde has no error kind for a missing field. Its message names the field, and quotes no value.
            Category::Data if error.to_string().starts_with("missing field `") => {
                format!("the plan is incomplete: {error}")
            }
            // Omit the parser's message, which can quote a sensitive value.
            Category::Data => {
                format!("a field is missing or has the wrong type at line {} column {}", error.line(), error.column())
            }
        };
        format!("{problem}\n{FORMAT_HINT}")
    })
}
