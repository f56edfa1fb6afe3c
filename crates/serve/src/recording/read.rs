//! Reads recordings.

use std::collections::BTreeMap;

use denobridge_bridge::RecordedPackage;
use denobridge_core::recording::FORMAT;
use denobridge_package_support::identity::PluginIdentity;
use denobridge_script_package::RecordedScripts;
use denobridge_terraform::recording::go_log::{self, Log};
use denobridge_terraform::recording::{RecordedCall, RecordedResponse};
use serde_json::Value as Json;
use thiserror::Error;

/// An error while parsing a recording.
#[derive(Debug, Error)]
pub enum ReadError {
    /// A line is invalid.
    #[error("invalid recording at line {line}: {reason}")]
    Line {
        /// The line number, starting at 1.
        line: usize,
        /// The parse error.
        reason: String,
    },
    /// The recording was written by a later version.
    #[error("unsupported recording format {found} at line {line}; this version of denobridge supports format {FORMAT}")]
    Form {
        /// The line number, starting at 1.
        line: usize,
        /// The format version of the line.
        found: Json,
    },
    /// The file is an invalid Go bridge log.
    #[error("{0}")]
    GoLog(String),
    /// The file is empty.
    #[error("the recording is empty")]
    Empty,
}

/// The contents of a recording file.
pub enum RecordingFile {
    /// A denobridge recording, with its processes in start order.
    Ours(Vec<Process>),
    /// A Go bridge log.
    GoLog(Log),
}

/// The recording of one process.
#[derive(Debug, Default)]
pub struct Process {
    name: String,
    /// Whether bridged providers defaulted to the create-first replacement order when the process ran.
    pub(super) creates_first: bool,
    /// The replacement order that the environment selected.
    pub(super) environment_order: Option<String>,
    /// The version of denobridge that wrote the recording.
    pub(super) version: String,
    /// The host: `terraform` or `pulumi`.
    pub tool: String,
    /// The Pulumi plugin, if the process was one.
    pub plugin: Option<PluginIdentity>,
    /// The bridged package that the process served, if any.
    pub package: Option<RecordedPackage>,
    /// The script package that the process served, if any.
    pub scripts: Option<RecordedScripts>,
    /// The responses to GetProviderSchema and GetResourceIdentitySchemas.
    pub schemas: BTreeMap<String, Json>,
    /// Calls to the provider.
    pub seam: Vec<RecordedCall>,
    /// Calls from the Pulumi engine.
    pub door: Vec<EngineCall>,
}

/// A call from the Pulumi engine.
#[derive(Clone, Debug)]
pub struct EngineCall {
    /// The sequence number within the process, in start order.
    pub number: u64,
    /// The RPC name.
    pub procedure: String,
    /// The resource or other subject of the call.
    pub about: String,
    /// The request.
    pub request: Json,
    /// The response or error.
    pub answer: Result<Json, Json>,
}

/// Parses a recording or a Go bridge log. Ignores a truncated last line, which a killed process can leave.
///
/// # Errors
/// Fails if the text is in neither format.
pub fn read(text: &str) -> Result<RecordingFile, ReadError> {
    let first = text.lines().find(|line| !line.trim().is_empty()).ok_or(ReadError::Empty)?;

    // Every line of a recording has a `format` field, which a Go bridge log lacks.
    let is_recording = serde_json::from_str::<Json>(first).is_ok_and(|line| line.get("format").is_some());
    if !is_recording && (first.starts_with('[') || text.contains("\"request\"")) {
        return go_log::read(text).map(RecordingFile::GoLog).map_err(ReadError::GoLog);
    }

    let mut parser = RecordingParser::default();
    for (index, line) in text.split_inclusive('\n').enumerate() {
        if line.trim().is_empty() {
            continue;
        }

        match serde_json::from_str(line) {
            Ok(json) => parser.parse_line(index + 1, &json)?,
            // A killed process can leave a truncated last line.
            Err(_) if !line.ends_with('\n') && !parser.processes.is_empty() => {}
            Err(error) => return Err(ReadError::Line { line: index + 1, reason: error.to_string() }),
        }
    }

    Ok(RecordingFile::Ours(parser.finish()))
}

/// Parser state. Lines are written in completion order, and sorted here into start order.
#[derive(Default)]
struct RecordingParser {
    processes: Vec<Process>,
    provider_calls: BTreeMap<(usize, u64), RecordedCall>,
}

impl RecordingParser {
    fn parse_line(&mut self, line: usize, json: &Json) -> Result<(), ReadError> {
        let invalid = |reason: &str| ReadError::Line { line, reason: reason.to_owned() };

        let format = json.get("format").ok_or_else(|| invalid("missing field `format`"))?;
        if *format != FORMAT {
            return Err(ReadError::Form { line, found: format.clone() });
        }

        // Several processes append to one recording, so their lines can be interleaved.
        let process_id = json["process"].as_str().ok_or_else(|| invalid("missing or invalid field `process`"))?;
        let index = self.process_index(process_id);
        let process = &mut self.processes[index];

        let call_number = || json["call"].as_u64().ok_or_else(|| invalid("missing or invalid field `call`"));
        match json["kind"].as_str() {
            Some("process") => {
                process.version = string_field(json, "denobridge");
                process.tool = string_field(json, "tool");

                let plugin = json.get("plugin").filter(|plugin| plugin.is_object());
                process.plugin = plugin.map(|plugin| PluginIdentity {
                    name: string_field(plugin, "name"),
                    version: string_field(plugin, "version"),
                });
            }
            Some("package") => {
                let package =
                    serde_json::from_value(json["package"].clone()).map_err(|error| invalid(&error.to_string()))?;
                process.package = Some(package);
            }
            Some("scripts") => {
                let scripts =
                    serde_json::from_value(json["scripts"].clone()).map_err(|error| invalid(&error.to_string()))?;
                process.scripts = Some(scripts);
            }
            Some("create-first") => process.creates_first = true,
            Some("replacement-order") => process.environment_order = Some(string_field(json, "order")),
            Some("schema") => {
                process.schemas.insert(string_field(json, "procedure"), json["response"].clone());
            }
            // In the file format, `door` is a call from the Pulumi engine, and `seam` is a call to the provider.
            Some("door") => process.door.push(parse_engine_call(call_number()?, json)),
            Some("seam") => {
                self.provider_calls.insert((index, call_number()?), parse_provider_call(json));
            }
            // Later versions may add kinds without changing the format.
            _ => {}
        }

        Ok(())
    }

    fn process_index(&mut self, name: &str) -> usize {
        if let Some(index) = self.processes.iter().position(|process| process.name == name) {
            return index;
        }

        self.processes.push(Process { name: name.to_owned(), ..Process::default() });
        self.processes.len() - 1
    }

    fn finish(mut self) -> Vec<Process> {
        for ((process_index, _), call) in self.provider_calls {
            self.processes[process_index].seam.push(call);
        }
        for process in &mut self.processes {
            process.door.sort_by_key(|call| call.number);
        }

        self.processes
    }
}

fn string_field(json: &Json, name: &str) -> String {
    json[name].as_str().unwrap_or_default().to_owned()
}

fn parse_engine_call(number: u64, json: &Json) -> EngineCall {
    let subject = json["subject"].as_str().or_else(|| json["resource"].as_str());
    EngineCall {
        number,
        procedure: string_field(json, "procedure"),
        about: subject.unwrap_or_default().to_owned(),
        request: json["request"].clone(),
        answer: match json.get("error") {
            Some(error) => Err(error.clone()),
            None => Ok(json["response"].clone()),
        },
    }
}

fn parse_provider_call(json: &Json) -> RecordedCall {
    RecordedCall {
        procedure: string_field(json, "procedure"),
        resource: json["resource"].as_str().map(str::to_owned),
        request: json["request"].clone(),
        encoded: None,
        answer: match json.get("error") {
            Some(error) => RecordedResponse::Error(error.clone()),
            None => RecordedResponse::Readable(json["response"].clone()),
        },
    }
}
