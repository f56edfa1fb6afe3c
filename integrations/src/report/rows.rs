//! Groups requests into one row per resource.
//!
//! Terraform sends no addresses to providers, and neither labels nor IDs are unique. A request without a known address
//! therefore joins a row by type, ID and values. Rows keep every request, so a mismatch cannot hide an outcome.

use std::collections::HashMap;

use super::request::{Request, Status, Step};

/// The requests about one resource or stage, in order.
#[derive(Debug, Default)]
pub(super) struct Row<'r> {
    pub(super) name: &'r str,
    pub(super) requests: Vec<&'r Request>,
    address: Option<&'r str>,
}

/// The rows of the page, with denials and failures first.
pub(super) fn group(requests: &[Request]) -> Vec<Row<'_>> {
    let mut table = Table::default();
    requests.iter().for_each(|request| table.add(request));
    table.rows.sort_by_cached_key(Row::status);
    table.rows
}

impl Row<'_> {
    /// The most severe outcome.
    pub(super) fn status(&self) -> Status {
        self.requests.iter().map(|request| request.status()).min().unwrap_or(Status::Succeeded)
    }

    /// The planned action. Later plans of the two halves of a replacement do not override it.
    pub(super) fn planned_action(&self) -> Option<&str> {
        let plans = self.requests.iter().filter(|request| request.step == Step::Plan);
        plans.fold(None, |planned, plan| match planned {
            Some("replace") if !plan.in_destroy => planned,
            _ => plan.action.as_deref().or(planned),
        })
    }

    /// Whether the request can be this resource's next step.
    fn accepts(&self, request: &Request) -> bool {
        let is_duplicate = |earlier: &&Request| {
            earlier.step == request.step
                && match request.step {
                    Step::Apply | Step::Invoke => earlier.action == request.action,
                    _ => earlier.process == request.process && earlier.current.is_some() == request.current.is_some(),
                }
        };
        let follows_plan = || match (self.planned_action(), request.action.as_deref()) {
            (Some("replace"), Some("create" | "delete")) | (None, _) => true,
            (planned, action) => {
                planned == action || request.in_destroy || request.step == Step::Plan && planned == Some("no-op")
            }
        };
        (self.address.is_none() || request.address.is_none())
            && !self.requests.iter().any(is_duplicate)
            && (request.action.is_none() || follows_plan())
    }

    fn is_compatible_with(&self, request: &Request) -> bool {
        self.requests.iter().all(|earlier| {
            let current = earlier.current.as_ref().zip(request.current.as_ref());
            earlier.desired.is_compatible_with(&request.desired)
                && current.is_none_or(|(left, right)| left.is_compatible_with(right))
        })
    }
}

/// A way to look up the rows of one resource type.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Key<'r> {
    Address(&'r str),
    /// Existing objects with this ID, or with no visible ID.
    Existing(Option<&'r str>),
    New,
    Replaced,
}

#[derive(Default)]
struct Table<'r> {
    rows: Vec<Row<'r>>,
    index: HashMap<(&'r str, Key<'r>), Vec<usize>>,
}

impl<'r> Table<'r> {
    fn add(&mut self, request: &'r Request) {
        let found = self.find(request);
        let position = found.unwrap_or(self.rows.len());
        let mut register = |key| self.index.entry((&request.qualified_type, key)).or_default().push(position);
        if found.is_none() {
            self.rows.push(Row { name: &request.subject, ..Row::default() });
            register(if request.current.is_some() { Key::Existing(request.id.as_deref()) } else { Key::New });
        }
        let row = &mut self.rows[position];
        if let (None, Some(address)) = (row.address, request.address.as_deref()) {
            (row.name, row.address) = (&request.subject, Some(address));
            register(Key::Address(address));
        }
        if request.action.as_deref() == Some("replace") && row.planned_action() != Some("replace") {
            register(Key::Replaced);
        }
        row.requests.push(request);
    }

    fn find(&self, request: &'r Request) -> Option<usize> {
        let lookup = |key| self.index.get(&(&*request.qualified_type, key)).into_iter().flatten().copied();
        let accepts = |position: &usize| self.rows[*position].accepts(request);
        let agrees = |position: &usize| self.rows[*position].is_compatible_with(request);
        if let Some(position) = request.address.as_deref().and_then(|address| lookup(Key::Address(address)).next()) {
            return Some(position);
        }
        if request.current.is_some() {
            let mut candidates = lookup(Key::Existing(request.id.as_deref())).filter(accepts);
            return candidates.clone().find(agrees).or_else(|| candidates.next().filter(|_| request.id.is_some()));
        }
        let is_named = |position: &usize| self.rows[*position].address.is_some();
        if let Some(position) = lookup(Key::New).filter(|position| !is_named(position)).filter(accepts).find(agrees) {
            return Some(position);
        }
        // Never attribute an outcome to a specific resource when it could belong to another one.
        let replaced = lookup(Key::Replaced)
            .filter(|position| self.rows[*position].requests.iter().any(|earlier| is_later_walk(earlier, request)));
        let mut candidates = lookup(Key::New).filter(is_named).chain(replaced).filter(agrees);
        candidates.next().filter(accepts).filter(|_| candidates.next().is_none())
    }
}

/// Whether `request` belongs to a later graph walk than `earlier`. Terraform starts a process for each walk.
fn is_later_walk(earlier: &Request, request: &Request) -> bool {
    request.step == Step::Apply || earlier.process != request.process
}
