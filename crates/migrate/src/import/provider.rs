//! Runs concurrent requests on the configured provider, and restarts the provider after a crash.

use std::num::NonZeroUsize;
use std::time::Duration;

use denobridge_pulumi::Parameter;
use denobridge_pulumi::conversion::Converter;
use denobridge_pulumi::property_value::PropertyMap;
use futures::StreamExt as _;

use super::ImportOptions;
use crate::console::Console;
use crate::{Error, Host, Result, package};

pub(super) struct Provider<'a> {
    host: &'a dyn Host,
    options: &'a ImportOptions,
    arguments: Vec<String>,
    converter: Converter,
    settings: PropertyMap,
}

impl<'a> Provider<'a> {
    /// Configures `converter`, the package that was loaded from `arguments`.
    pub(super) async fn connect(
        host: &'a dyn Host,
        options: &'a ImportOptions,
        arguments: Vec<String>,
        converter: Converter,
        settings: PropertyMap,
    ) -> Result<Self> {
        let provider = Self { host, options, arguments, converter, settings };
        provider.configure().await?;
        Ok(provider)
    }

    pub(super) fn converter(&self) -> &Converter {
        &self.converter
    }

    pub(super) fn options(&self) -> &'a ImportOptions {
        self.options
    }

    pub(super) async fn is_responding(&self) -> bool {
        let probe = async { Ok(self.converter.is_responding(self.settings.clone()).await) };
        self.with_timeout(probe).await.unwrap_or(false)
    }

    pub(super) fn logged_list_errors(&self, type_name: &str) -> Vec<String> {
        self.host.logged_list_errors(type_name)
    }

    /// Runs `work` for each item, and returns the results in order. `progress` has a verb and a noun for the items.
    ///
    /// A crash fails every running request, so the failed items then run again one at a time.
    pub(super) async fn run_all<I, T>(
        &mut self,
        items: &[I],
        progress: (&str, &str),
        console: &mut Console,
        work: impl AsyncFn(&Self, &I) -> Result<T>,
    ) -> Result<Vec<Result<T>>> {
        let this = &*self;
        let work = &work;
        let run = |(index, item)| async move { (index, this.with_timeout(work(this, item)).await) };
        let parallel = self.options.parallel.map_or(1, NonZeroUsize::get);

        let mut results = Vec::with_capacity(items.len());
        let mut running = futures::stream::iter(items.iter().enumerate()).map(run).buffer_unordered(parallel);
        while let Some(result) = running.next().await {
            results.push(result);
            console.report_count(progress, results.len(), items.len());
        }
        drop(running);
        results.sort_by_key(|(index, _)| *index);

        let has_failures = results.iter().any(|(_, result)| result.is_err());
        if has_failures && self.restart_if_crashed(console).await? {
            for (index, result) in results.iter_mut().filter(|(_, result)| result.is_err()) {
                *result = self.with_timeout(work(self, &items[*index])).await;
                if result.is_err() {
                    self.restart_if_crashed(console).await?;
                }
                console.report_count(progress, *index, items.len());
            }
        }

        Ok(results.into_iter().map(|(_, result)| result).collect())
    }

    async fn with_timeout<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        let limit = self.options.timeout.unwrap_or(Duration::MAX);
        tokio::time::timeout(limit, work).await.unwrap_or_else(|_| {
            Err(Error::new(format!("timed out after {} seconds", limit.as_secs())).hint("raise --timeout"))
        })
    }

    async fn restart_if_crashed(&mut self, console: &mut Console) -> Result<bool> {
        if self.is_responding().await {
            return Ok(false);
        }

        console.print_step("Restarting the provider, which stopped responding");
        let parameter = Parameter::Arguments(self.arguments.clone());
        self.converter = package::load(self.host, parameter, &self.options.folder).await?;
        self.configure().await?;
        Ok(true)
    }

    async fn configure(&self) -> Result<()> {
        let request = async { Ok(self.converter.configure(self.settings.clone()).await?) };
        self.with_timeout(request)
            .await
            .map_err(|error| Error::new(format!("failed to configure the provider: {error}")))
    }
}
