//! Tests of the Pulumi plugin over gRPC, against a loopback registry and against recordings of the Go bridge.

mod bridged_registry;
mod go_bridge_responses;
mod go_logs;
mod lifecycle;
mod plugin;
