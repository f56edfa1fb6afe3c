//! An action that backs up the live database and reports progress.

use denobridge_core::Call;
use denobridge_framework::erased::Progress;
use denobridge_framework::prelude::*;
use rusqlite::Connection;
use rusqlite::backup::{Backup, StepResult};

use crate::database::{DatabaseError, with_connection};

/// Creates a backup of the database.
#[derive(Model)]
pub(crate) struct BackupConfig {
    /// Path of the backup file. An existing file is overwritten.
    #[tf(required)]
    to: String,
    /// Number of pages to copy before releasing the database lock. Defaults to 100.
    pages_per_step: Option<u16>,
}

/// The action `sqlite_backup`.
pub(crate) struct BackupAction;

#[action]
impl Action for BackupAction {
    type Config = BackupConfig;

    async fn invoke(&self, context: &Context, request: InvokeRequest<'_, BackupConfig>) -> Result<(), Failure> {
        let config = request.config;
        let call = context.call().clone();
        let progress = request.progress.clone();

        with_connection(context, move |database| run_backup(database, &config, &call, &progress)).await
    }
}

fn run_backup(
    database: &Connection,
    config: &BackupConfig,
    call: &Call,
    progress: &Progress,
) -> Result<(), DatabaseError> {
    let mut target = Connection::open(&config.to)?;
    let backup = Backup::new(database, &mut target)?;
    let pages = config.pages_per_step.unwrap_or(100).max(1);
    let unfinished = |reason: &str| DatabaseError::Refused(format!("{reason} before {} was complete", config.to));

    loop {
        if call.cancellation().is_cancelled() {
            return Err(unfinished("the backup was cancelled"));
        }

        let step = backup.step(pages.into())?;
        let state = backup.progress();
        let copied = state.pagecount - state.remaining;
        progress.report(format!("{copied} of {} pages copied", state.pagecount));

        match step {
            StepResult::Done => return Ok(()),
            StepResult::More => {}
            // SQLite has already waited for `busy_timeout`.
            _ => return Err(unfinished("the database stayed locked for longer than busy_timeout")),
        }
    }
}
