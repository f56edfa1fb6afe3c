//! The model of the hosts: the programs, command lines and files of Terraform, OpenTofu and Pulumi.
//!
//! This crate is internal: its API can change in any release.

pub mod command;
mod go_flags;
mod json;
pub mod plugins;
pub mod pulumi_command;
pub mod pulumi_preview;
pub mod pulumi_project;
pub mod pulumi_state;
pub mod restart;
pub mod stored_objects;
pub mod terraform_backend;
pub mod terraform_command;
pub mod terraform_module;
pub mod terraform_plan;
pub mod terraform_state;
pub mod terraform_syntax;
pub mod tool;
pub mod unknown_syntax;
