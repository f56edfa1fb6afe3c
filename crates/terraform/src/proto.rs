//! Terraform plugin protocol types, generated from `proto/`. They are public only for tests; other production crates
//! use the `Provider` trait's types.

/// Package `tfplugin5`: the protocol 5 provider service. Shared messages are declared only in [`tfplugin6`].
#[allow(clippy::all, rust_2018_idioms)]
pub mod tfplugin5 {
    tonic::include_proto!("tfplugin5");
}

/// Package `tfplugin6`: the provider service.
#[allow(clippy::all, rust_2018_idioms)]
pub mod tfplugin6 {
    tonic::include_proto!("tfplugin6");
}

/// Package `plugin`: go-plugin's auxiliary services.
#[allow(clippy::all, rust_2018_idioms)]
pub mod plugin {
    tonic::include_proto!("plugin");
}

/// Package `grpc.health.v1`.
#[allow(clippy::all, rust_2018_idioms)]
pub mod health {
    tonic::include_proto!("grpc.health.v1");
}
