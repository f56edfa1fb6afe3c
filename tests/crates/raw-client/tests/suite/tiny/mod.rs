//! Tests of the Terraform protocol server with the tiny provider, called by a raw gRPC client, a Go host and Terraform.

mod connection;
mod go_client;
mod launch;
mod lifecycle;
mod procedures;
mod protocol5;
mod secrets;
mod streams;
mod support;
mod terraform;
