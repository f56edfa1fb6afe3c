//! Gives scripts the state of the host that started this plugin.

use async_trait::async_trait;
use denobridge_core::Call;
use denobridge_core::hinted::Hinted;
use denobridge_hosts::stored_objects::{StoredObject, pulumi};
use denobridge_hosts::tool::Tool;
use denobridge_integrations::protocol::HostKind;
use denobridge_integrations::read_stored_objects;
use denobridge_integrations::run_state::HostProcess;
use denobridge_scripts::generic::HostState;

/// The state of the parent process.
pub(crate) struct ParentState(pub HostKind);

#[async_trait]
impl HostState for ParentState {
    fn tool(&self) -> Tool {
        match self.0 {
            HostKind::Pulumi => Tool::Pulumi,
            HostKind::Terraform => {
                let program = HostProcess::of_process().program().unwrap_or_default();
                Tool::from_program(program.as_ref()).filter(|tool| *tool != Tool::Pulumi).unwrap_or_default()
            }
        }
    }

    async fn read(&self, call: &Call) -> Result<Vec<StoredObject>, Hinted> {
        match self.0 {
            HostKind::Pulumi => pulumi::read(call.subject().unwrap_or_default()).await,
            HostKind::Terraform => read_stored_objects().await,
        }
    }
}
