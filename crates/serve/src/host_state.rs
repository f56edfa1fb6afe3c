//! Gives scripts the state of the host that started this plugin.

use std::sync::LazyLock;

use async_trait::async_trait;
use denobridge_core::Call;
use denobridge_core::hinted::Hinted;
use denobridge_hosts::stored_objects::{StoredObject, pulumi};
use denobridge_hosts::tool::Tool;
use denobridge_integrations::protocol::HostKind;
use denobridge_integrations::run_state::HostProcess;
use denobridge_integrations::{identify_project, read_stored_attributes, read_stored_objects};
use denobridge_script_provider::generic::HostState;

/// The state of the parent process.
pub(crate) struct ParentState(pub HostKind);

#[async_trait]
impl HostState for ParentState {
    fn tool(&self) -> Tool {
        static PARENT: LazyLock<Tool> = LazyLock::new(|| {
            let program = HostProcess::of_process().program().unwrap_or_default();
            Tool::from_program(program.as_ref()).filter(|tool| *tool != Tool::Pulumi).unwrap_or_default()
        });

        match self.0 {
            HostKind::Pulumi => Tool::Pulumi,
            HostKind::Terraform => *PARENT,
        }
    }

    async fn read(&self, call: &Call) -> Result<Vec<StoredObject>, Hinted> {
        match self.0 {
            HostKind::Pulumi => pulumi::read(call.subject().unwrap_or_default()).await,
            HostKind::Terraform => read_stored_objects().await,
        }
    }

    fn project(&self, call: &Call) -> Option<String> {
        static TERRAFORM_PROJECT: LazyLock<Option<String>> = LazyLock::new(identify_project);

        match self.0 {
            HostKind::Pulumi => pulumi::identify_project(call.subject()?),
            HostKind::Terraform => TERRAFORM_PROJECT.clone(),
        }
    }

    async fn read_attributes(&self, id: &str) -> Vec<(StoredObject, serde_json::Value)> {
        read_stored_attributes(id).await.unwrap_or_default()
    }
}
