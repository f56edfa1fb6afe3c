//! Starts a script's process with the transport that the script needs.

use super::ScriptEntry;
use crate::command::{Permissions, RunMode, arguments};
use crate::dependencies::{DependencyGrants, DependencyQuery};
use crate::dev_tools::DevTools;
use crate::error::ScriptErrorKind;
use crate::http::Transport;
use crate::imports::{ScriptImports, library_copy};
use crate::install::cache_folder;
use crate::log::{LogLevel, LogSink};
use crate::permission::{PermissionDenial, PermissionRule};
use crate::pool::PoolOptions;
use crate::process::{LaunchSpec, ProcessActivity, ScriptProcess};
use crate::release::ReleaseDir;
use crate::sandbox::Sandbox;
use crate::script_log::ScriptLog;
use denobridge_core::call::ProgressSink;
use denobridge_http::progress;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Logs the progress of Deno's download for the script that waits for it.
struct DownloadReporter {
    log: Arc<dyn LogSink>,
    script: String,
}

impl ProgressSink for DownloadReporter {
    fn progress(&self, message: &str) {
        self.log.log(LogLevel::Info, &self.script, message);
    }
}

/// The arguments and additional environment variables for starting Deno.
struct CommandLine {
    arguments: Vec<OsString>,
    environment: Vec<(OsString, OsString)>,
    /// The grants for the files of npm packages, which `arguments` includes.
    dependency_grants: DependencyGrants,
    /// An imported file that the `deny` list covers.
    denied_import: Option<PathBuf>,
}

impl ScriptEntry {
    /// Starts a process and logs its startup to `starter`.
    pub(super) async fn launch(
        &self,
        starter: Option<&Arc<dyn LogSink>>,
        activity: &Arc<ProcessActivity>,
    ) -> Result<ScriptProcess, ScriptErrorKind> {
        let uses_http = match self.spec.transport {
            Transport::Http => true,
            Transport::JsonRpc => false,
            Transport::Auto => self.needs_deno_serve(),
        };

        let PoolOptions { limits, log, watcher, .. } = &self.pool.options;
        let startup_log = starter.unwrap_or(log);
        let script_log = || ScriptLog::new(&self.spec.script, Arc::clone(log), starter.cloned());

        // `auto` tries JSON-RPC first. Under `deno run`, an HTTP script exits at once and Deno suggests `deno serve`.
        if !uses_http {
            let stamp = self.current_stamp().ok();
            let launch = self.prepare_launch(RunMode::Run, startup_log, activity).await?;
            match ScriptProcess::start(launch, limits, script_log(), Arc::clone(watcher)).await {
                Err(kind) if self.spec.transport == Transport::Auto && kind.is_http_script() => {
                    let message = "detected an HTTP script; restarting with `deno serve`";
                    startup_log.log(LogLevel::Debug, &self.spec.script, message);

                    // Later launches of this version of the script go directly to `deno serve`.
                    *self.served.lock() = stamp;
                }
                result => return result,
            }
        }

        let launch = self.prepare_launch(RunMode::Serve, startup_log, activity).await?;
        ScriptProcess::start_http(launch, limits, script_log(), Arc::clone(watcher)).await
    }

    /// Returns `true` if the current version of the script is known to need `deno serve`.
    fn needs_deno_serve(&self) -> bool {
        let served = self.served.lock();
        served.is_some() && *served == self.current_stamp().ok()
    }

    async fn prepare_launch(
        &self,
        mode: RunMode,
        log: &Arc<dyn LogSink>,
        activity: &Arc<ProcessActivity>,
    ) -> Result<LaunchSpec, ScriptErrorKind> {
        let program = self.locate_deno(log).await?;
        let variable = |name: &str| self.spec.inherited.variable(name, &self.spec.environment);
        let sandbox = Sandbox::new(&program, mode, &self.spec.permissions, variable).await;

        let CommandLine { mut arguments, environment, dependency_grants, denied_import } = self
            .command_line(mode, &program, &sandbox.permissions, log)
            .await
            .map_err(|error| ScriptErrorKind::UnusablePath { reason: error.to_string() })?;
        if let Some(file) = denied_import {
            let denied = PermissionDenial { permission: "read".to_owned(), target: Some(file.display().to_string()) };
            let message = format!("a module imports {}, which is outside the package", file.display());
            return Err(ScriptErrorKind::PermissionDenied { denied: Box::new(denied), message, object: None });
        }
        let mut environment = [environment, sandbox.environment].concat();

        // Deno's flags must precede the script, which is the last argument.
        let script = arguments.pop();
        arguments.extend(sandbox.flags);

        // `deno serve` ignores preloaded modules.
        if mode == RunMode::Run {
            let names = self.spec.inherited.variable_names(&environment);
            arguments.extend(self.spec.permissions.env_preload_flag(&program, &names).await);
        }

        if let Some(group) = &self.group {
            let flag = group.preload_flag();
            arguments.push(flag.map_err(|error| ScriptErrorKind::UnusablePath { reason: error.to_string() })?);
        }

        self.apply_dev_tools(&mut arguments, &mut environment, &dependency_grants.entries, log).await?;
        arguments.extend(script);

        Ok(LaunchSpec {
            program,
            arguments,
            working_dir: self.working_dir.clone(),
            permissions: self.spec.permissions.clone(),
            dependency_grants,
            inherited: self.spec.inherited.clone(),
            environment,
            configuration: Arc::clone(&self.pool.options.configuration),
            activity: Arc::clone(activity),
        })
    }

    /// Adds the flags and variables for the permission recorder and the debugger.
    async fn apply_dev_tools(
        &self,
        flags: &mut Vec<OsString>,
        environment: &mut Vec<(OsString, OsString)>,
        dependency_grants: &[String],
        log: &Arc<dyn LogSink>,
    ) -> Result<(), ScriptErrorKind> {
        let DevTools { inspector, recorder } = &self.pool.dev_tools;
        let script = &self.spec.script;

        // The recorder overrides Deno's permission flags, so it must not apply to a script with restrictions.
        if let Some(recorder) = recorder
            && self.spec.permissions.is_unrestricted()
        {
            let broker = recorder.start_broker(script, &self.working_dir, dependency_grants).map_err(|error| {
                ScriptErrorKind::UnusablePath {
                    reason: format!("failed to create a socket for recording permissions: {error}"),
                }
            })?;
            flags.push(broker.flag);
            environment.push(broker.variable);
        }

        let path = self.location.file().unwrap_or(Path::new(script));
        if let Some(inspector) = inspector
            && inspector.applies_to(path)
        {
            inspector.wait_for_port().await;
            flags.push(inspector.flag());
            log.log(LogLevel::Warning, script, &format!("waiting for a debugger on {}", inspector.address()));
        }
        Ok(())
    }

    /// Returns the arguments and additional environment variables for starting Deno.
    async fn command_line(
        &self,
        mode: RunMode,
        deno: &Path,
        permissions: &Permissions,
        log: &Arc<dyn LogSink>,
    ) -> io::Result<CommandLine> {
        let Self { location, configuration, working_dir, .. } = self;

        let scripts = self.group.as_ref().map_or(std::slice::from_ref(location), |group| &group.scripts);
        let release = location.file().and_then(ReleaseDir::containing);
        let (configuration, import_flags, mut environment) = if let Some(release) = release.clone() {
            let prepared =
                self.release.get_or_try_init(|| release.prepare(deno, configuration, scripts, cache_folder())).await?;
            (prepared.configuration.clone(), prepared.flags.clone(), prepared.environment.clone())
        } else {
            let configuration = configuration.in_mode(mode, location);
            let dir = location.file().and_then(Path::parent);
            let imports = ScriptImports::new(&configuration, dir, scripts);
            for warning in imports.library_copies().filter_map(library_copy::take_edit_warning) {
                log.log(LogLevel::Warning, &self.spec.script, &warning.to_string());
            }

            let flags = imports.flags()?;
            (configuration, flags, Vec::new())
        };
        environment.extend_from_slice(&self.spec.environment);

        let mut dependency_grants = DependencyGrants::default();
        let mut flags = [permissions.flags(working_dir), import_flags.clone()].concat();
        let query =
            DependencyQuery { deno, scripts, configuration: &configuration, flags: &flags, environment: &environment };
        let is_denied = |file: &Path| permissions.denies(&PermissionRule::new("read", file.to_str()), working_dir);

        let mut denied_import = None;
        let denies_reads =
            PermissionRule::parse(&permissions.deny).iter().any(|rule| rule.is_all() || rule.kind == "read");
        if denies_reads && let Some(package) = &self.spec.package_dir {
            let package = release.as_ref().map_or(package.as_path(), ReleaseDir::root);
            denied_import = query.find_denied_import(package, is_denied).await?;
        }

        let reads_everything = flags.iter().any(|flag| flag == "--allow-all" || flag == "--allow-read");
        if !reads_everything || self.pool.dev_tools.recorder.is_some() {
            dependency_grants = query.grants(self.pool.options.limits.start, is_denied).await;

            let mut permissions = permissions.clone();
            permissions.allow.extend_from_slice(&dependency_grants.entries);
            flags = [permissions.flags(working_dir), import_flags].concat();
        }

        let arguments = arguments(mode, location, &configuration, flags);
        Ok(CommandLine { arguments, environment, dependency_grants, denied_import })
    }

    /// Returns the path of the Deno executable, downloading it if necessary.
    pub(in crate::pool) async fn locate_deno(&self, log: &Arc<dyn LogSink>) -> Result<PathBuf, ScriptErrorKind> {
        let reporter = Arc::new(DownloadReporter { log: Arc::clone(log), script: self.spec.script.clone() });

        progress::report_to(reporter, self.spec.deno.locate())
            .await
            .map_err(|error| ScriptErrorKind::Deno(Box::new(error)))
    }
}
