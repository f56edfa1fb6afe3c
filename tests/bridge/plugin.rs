//! Starts denobridge as a Pulumi plugin, and converts the values of its gRPC messages.

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use anyhow::{Context as _, Result};
use denobridge_pulumi::proto::Struct;
use denobridge_test_support::link_executable;
use prost_types::value::Kind;
use prost_types::{ListValue, Value as WireValue};
use serde_json::{Map, Value, json};

/// A plugin process that is killed on drop.
pub(crate) struct PluginProcess(Child);

impl Drop for PluginProcess {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Starts `pulumi-resource-NAME` in `dir`, which is also its home directory and its PATH. Returns the plugin's URL.
pub(crate) fn start_plugin(dir: &Path, name: &str) -> Result<(PluginProcess, String)> {
    let program = dir.join(format!("pulumi-resource-{name}"));
    if !program.exists() {
        link_executable(Path::new(env!("CARGO_BIN_EXE_denobridge")), &program)?;
    }

    let mut command = Command::new(&program);
    command.env_clear().envs(["HOME", "PATH", "PULUMI_HOME"].map(|variable| (variable, dir)));
    command.current_dir(dir).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut plugin = PluginProcess(command.spawn().context("cannot start the plugin")?);

    let mut port = String::new();
    BufReader::new(plugin.0.stdout.take().context("no output")?).read_line(&mut port)?;
    Ok((plugin, format!("http://127.0.0.1:{}", port.trim())))
}

pub(crate) fn to_struct(json: &Value) -> Struct {
    let fields = json.as_object().into_iter().flatten().map(|(name, value)| (name.clone(), to_wire_value(value)));
    Struct { fields: fields.collect() }
}

fn to_wire_value(json: &Value) -> WireValue {
    let kind = match json {
        Value::Null => Kind::NullValue(0),
        Value::Bool(value) => Kind::BoolValue(*value),
        Value::Number(number) => Kind::NumberValue(number.as_f64().unwrap_or(f64::NAN)),
        Value::String(text) => Kind::StringValue(text.clone()),
        Value::Array(items) => Kind::ListValue(ListValue { values: items.iter().map(to_wire_value).collect() }),
        Value::Object(_) => Kind::StructValue(to_struct(json).into()),
    };
    WireValue { kind: Some(kind) }
}

pub(crate) fn struct_to_json(object: Option<Struct>) -> Value {
    let fields = object.unwrap_or_default().fields.into_iter().map(|(name, value)| (name, value_to_json(value)));
    Value::Object(fields.collect::<Map<_, _>>())
}

fn value_to_json(value: WireValue) -> Value {
    match value.kind {
        None | Some(Kind::NullValue(_)) => Value::Null,
        Some(Kind::BoolValue(value)) => json!(value),
        Some(Kind::NumberValue(value)) => json!(value),
        Some(Kind::StringValue(text)) => json!(text),
        Some(Kind::ListValue(list)) => Value::Array(list.values.into_iter().map(value_to_json).collect()),
        Some(Kind::StructValue(object)) => struct_to_json(Some(object.into())),
    }
}
