//! Tests of the Pulumi bridge against a loopback registry and against recordings of the Go bridge.

mod bridged_registry;
mod go_bridge_answers;
mod go_logs;
