//! Tests of the Pulumi bridge against a loopback registry and against recordings of the Go bridge.

mod bridged_registry;
mod go_bridge_responses;
mod go_logs;
