//! The results of a review.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use denobridge_core::{Diagnostic, Severity};
use denobridge_hosts::pulumi_preview::Step;
use parking_lot::Mutex;
use serde::Serialize;

use super::sources::{Location, SourceRoot, source_positions};
use crate::HookSubject;
use crate::configuration::{FailMode, Integration};
use crate::engine::HookCall;
use crate::process::Failure;
use crate::protocol::{HookResult, Status};

/// The severity of a finding, in ascending order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Level {
    /// The message of a check that passed.
    Note,
    Warning,
    /// A check could not be performed.
    Error,
    Denied,
}

impl Level {
    pub(crate) fn of_response(fail_mode: FailMode, response: &Result<HookResult, Failure>) -> Self {
        match (response, fail_mode) {
            (Ok(HookResult { status: Status::Pass, action: None, .. }), _) => Self::Note,
            (Ok(HookResult { status: Status::Warn, action: None, .. }), _) | (_, FailMode::Soft) => Self::Warning,
            (Ok(_), FailMode::Hard) => Self::Denied,
            (Err(_), FailMode::Hard) => Self::Error,
        }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Note => "note",
            Self::Warning => "warning",
            Self::Error => "error",
            Self::Denied => "denied",
        }
    }
}

/// A response of an integration, or a problem with the review itself.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Finding {
    pub(super) level: Level,
    pub(super) integration: Option<Arc<str>>,
    pub(super) hook: Option<&'static str>,
    pub(super) file: Option<Arc<str>>,
    pub(super) root_module: Option<Arc<str>>,
    pub(super) address: Option<Arc<str>>,
    /// The Pulumi URN, which distinguishes resources that share an address but have different parents.
    pub(super) urn: Option<Arc<str>>,
    pub(super) messages: Vec<String>,
    /// Whether a policy needed a value that it could not see.
    #[serde(skip)]
    pub(super) is_blind_spot: bool,
    #[serde(skip)]
    pub(super) source_root: Option<SourceRoot>,
    /// The declaration of the resource, once the review has located it.
    #[serde(skip)]
    pub(super) declaration: Option<Location>,
}

impl Finding {
    pub(super) fn new(level: Level, file: Option<&Arc<str>>, text: &str) -> Self {
        Self {
            level,
            integration: None,
            hook: None,
            file: file.cloned(),
            root_module: None,
            address: None,
            urn: None,
            messages: text.lines().filter(|line| !line.is_empty()).map(str::to_owned).collect(),
            is_blind_spot: false,
            source_root: None,
            declaration: None,
        }
    }

    /// Returns `None` for a check that passed without a message.
    pub(crate) fn for_response(
        call: &HookCall<'_>,
        integration: &Integration,
        level: Level,
        messages: Vec<String>,
    ) -> Option<Self> {
        let is_silent = level == Level::Note && messages.is_empty();
        if is_silent { None } else { Some(Self::for_call(call, integration, level, messages)) }
    }

    pub(crate) fn for_call(
        call: &HookCall<'_>,
        integration: &Integration,
        level: Level,
        mut messages: Vec<String>,
    ) -> Self {
        if messages.is_empty() {
            messages.push("check failed (no reason given)".to_owned());
        }

        let unit = call.context.unit.cloned().unwrap_or_default();
        let resource = call.context.change.map(|change| &change.resource);

        // A provider's event that matches no planned change has only its label.
        let address = match resource {
            Some(resource) => resource.address.clone(),
            None if call.hook.subject() == HookSubject::Instance => Some(call.label.as_str().into()),
            None => None,
        };

        Self {
            level,
            integration: Some(Arc::clone(&integration.name)),
            hook: Some(call.hook.configured()),
            file: unit.plan_file,
            root_module: unit.root_module,
            address,
            urn: resource.and_then(|resource| resource.urn.clone()),
            messages,
            is_blind_spot: false,
            source_root: SourceRoot::of(call),
            declaration: None,
        }
    }

    pub(crate) fn into_blind_spot(self) -> Self {
        Self { is_blind_spot: true, ..self }
    }

    pub(crate) fn without_resource(self) -> Self {
        Self { address: None, urn: None, ..self }
    }

    /// Returns `true` if a check failed for a reason that has nothing to do with its resource.
    pub(super) fn is_check_failure(&self) -> bool {
        self.level == Level::Error && !self.is_blind_spot
    }

    /// Returns the key used for deduplication.
    ///
    /// The key is the same for a violation that several hooks report, and for an error that repeats for every resource.
    fn identity(&self) -> Self {
        let mut key = Self { hook: None, ..self.clone() };
        if self.is_check_failure() {
            key.address = None;
            key.urn = None;
        }
        key
    }
}

impl From<&Diagnostic> for Finding {
    fn from(diagnostic: &Diagnostic) -> Self {
        let level = if diagnostic.severity == Severity::Error { Level::Error } else { Level::Warning };
        Self::new(level, None, &format!("{}\n{}", diagnostic.summary, diagnostic.detail))
    }
}

/// Collects findings from concurrent calls.
#[derive(Default)]
pub(crate) struct Findings {
    findings: Mutex<Vec<Finding>>,
    call_stacks: Mutex<HashMap<PreviewedResource, Vec<String>>>,
}

/// The file of a Pulumi preview, and a URN in it.
type PreviewedResource = (Arc<str>, Arc<str>);

impl Findings {
    pub(crate) fn add(&self, finding: Finding) {
        self.findings.lock().push(finding);
    }

    /// Stores the source positions that the steps of a Pulumi preview carry.
    pub(super) fn add_call_stacks(&self, file: &Arc<str>, steps: &[Step]) {
        let mut call_stacks = self.call_stacks.lock();

        for step in steps {
            let positions = source_positions(step);
            if !positions.is_empty() {
                call_stacks.insert((Arc::clone(file), step.urn.as_str().into()), positions);
            }
        }
    }

    /// Returns `true` if a finding is at least as severe as `level`.
    pub(super) fn has_level(&self, level: Level) -> bool {
        self.findings.lock().iter().any(|finding| finding.level >= level)
    }

    /// Takes the findings without duplicates, most severe first. The order does not depend on timing.
    pub(super) fn take(&self) -> Vec<Finding> {
        let mut findings = std::mem::take(&mut *self.findings.lock());
        findings.sort_by_cached_key(|finding| {
            let plan = (finding.file.clone(), finding.root_module.clone());
            (std::cmp::Reverse(finding.level), plan, finding.address.clone(), finding.urn.clone())
        });

        let mut seen = HashSet::new();
        findings.retain(|finding| seen.insert(finding.identity()));

        let call_stacks = self.call_stacks.lock();
        for finding in &mut findings {
            if let Some(root) = &mut finding.source_root
                && let Some(resource) = finding.file.clone().zip(finding.urn.clone())
                && let Some(positions) = call_stacks.get(&resource)
            {
                root.positions.clone_from(positions);
            }
        }

        findings
    }
}
