//! Groups requests into one row per resource.
//!
//! Terraform sends no addresses to providers, and neither labels nor IDs are unique. A request without a known address
//! therefore joins a row by type, ID and values. Rows keep every request, so a mismatch cannot hide an outcome.

use std::collections::HashMap;

use super::request::{RequestEntry, RequestKind, RequestStatus};

/// The requests about one resource or stage, in order.
#[derive(Debug, Default)]
pub(super) struct Row<'r> {
    pub(super) name: &'r str,
    pub(super) requests: Vec<&'r RequestEntry>,
    address: Option<&'r str>,
}

/// Returns the rows of the page, with denials and failures first.
pub(super) fn group_requests(requests: &[RequestEntry]) -> Vec<Row<'_>> {
    let mut table = RowTable::default();
    for request in requests {
        table.add(request);
    }

    table.rows.sort_by_cached_key(Row::status);
    table.rows
}

impl Row<'_> {
    /// Returns the most severe outcome.
    pub(super) fn status(&self) -> RequestStatus {
        self.requests.iter().map(|request| request.status()).min().unwrap_or(RequestStatus::Succeeded)
    }

    /// Returns the most recently planned action.
    ///
    /// A replacement is planned again as a creation and a deletion, but is still reported as `replace`.
    pub(super) fn planned_action(&self) -> Option<&str> {
        let mut action = None;
        for plan in self.requests.iter().filter(|request| request.step == RequestKind::Plan) {
            if action == Some("replace") && !plan.in_destroy {
                continue;
            }
            action = plan.action.as_deref().or(action);
        }
        action
    }

    /// Returns `true` if the request can be this resource's next step.
    fn accepts(&self, request: &RequestEntry) -> bool {
        // Equal addresses are matched earlier, so two known addresses must belong to different resources.
        if self.address.is_some() && request.address.is_some() {
            return false;
        }
        if self.requests.iter().any(|earlier| is_same_step(earlier, request)) {
            return false;
        }

        let Some(action) = request.action.as_deref() else { return true };
        let Some(planned_action) = self.planned_action() else { return true };

        match planned_action {
            // A replacement is applied as a creation and a deletion.
            "replace" if matches!(action, "create" | "delete") => true,
            "no-op" if request.step == RequestKind::Plan => true,
            _ => planned_action == action || request.in_destroy,
        }
    }

    fn is_compatible_with(&self, request: &RequestEntry) -> bool {
        self.requests.iter().all(|earlier| {
            if !earlier.desired.is_compatible_with(&request.desired) {
                return false;
            }

            match (&earlier.current, &request.current) {
                (Some(left), Some(right)) => left.is_compatible_with(right),
                _ => true,
            }
        })
    }
}

/// A way to look up the rows of one resource type.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum RowKey<'r> {
    Address(&'r str),
    /// Existing objects with this ID, or with no visible ID.
    Existing(Option<&'r str>),
    New,
    Replaced,
}

#[derive(Default)]
struct RowTable<'r> {
    rows: Vec<Row<'r>>,
    index: HashMap<(&'r str, RowKey<'r>), Vec<usize>>,
}

impl<'r> RowTable<'r> {
    fn add(&mut self, request: &'r RequestEntry) {
        let existing = self.find(request);
        let position = existing.unwrap_or(self.rows.len());
        let mut register = |key| self.index.entry((&request.qualified_type, key)).or_default().push(position);

        // The first request for a resource starts its row. Later requests find an existing object by its ID.
        if existing.is_none() {
            self.rows.push(Row { name: &request.subject, ..Row::default() });
            let key = if request.current.is_some() { RowKey::Existing(request.id.as_deref()) } else { RowKey::New };
            register(key);
        }

        // Index the row by its address and as a replacement, as soon as a request reveals either.
        let row = &mut self.rows[position];
        if row.address.is_none()
            && let Some(address) = request.address.as_deref()
        {
            row.name = &request.subject;
            row.address = Some(address);
            register(RowKey::Address(address));
        }
        if request.action.as_deref() == Some("replace") && row.planned_action() != Some("replace") {
            register(RowKey::Replaced);
        }

        row.requests.push(request);
    }

    /// Returns the position of the row that `request` belongs to, or `None` if it needs a new row.
    fn find(&self, request: &'r RequestEntry) -> Option<usize> {
        let lookup = |key| self.index.get(&(&*request.qualified_type, key)).into_iter().flatten().copied();
        let accepts = |position: &usize| self.rows[*position].accepts(request);
        let is_compatible = |position: &usize| self.rows[*position].is_compatible_with(request);
        let has_address = |position: &usize| self.rows[*position].address.is_some();

        if let Some(address) = request.address.as_deref()
            && let Some(position) = lookup(RowKey::Address(address)).next()
        {
            return Some(position);
        }

        // Match an existing object by its ID and values. If no values match, a visible ID alone is enough.
        if request.current.is_some() {
            let mut candidates = lookup(RowKey::Existing(request.id.as_deref())).filter(accepts);
            let compatible = candidates.clone().find(is_compatible);
            if compatible.is_none() && request.id.is_some() {
                return candidates.next();
            }
            return compatible;
        }

        // A new object has no ID. Try the rows without an address first, since a mismatch there blames no resource.
        let anonymous = lookup(RowKey::New).filter(|position| !has_address(position));
        if let Some(position) = anonymous.filter(accepts).find(is_compatible) {
            return Some(position);
        }

        // Otherwise, the request may create a resource with a known address, or the new half of a replacement.
        let replaced = lookup(RowKey::Replaced)
            .filter(|position| self.rows[*position].requests.iter().any(|earlier| is_later_walk(earlier, request)));
        let mut candidates = lookup(RowKey::New).filter(has_address).chain(replaced).filter(is_compatible);
        let position = candidates.next()?;

        // Never attribute an outcome to a specific resource when it could belong to another one.
        if !accepts(&position) || candidates.next().is_some() {
            return None;
        }
        Some(position)
    }
}

/// Returns `true` if both requests perform the same step. A resource goes through each step only once, so such requests
/// must belong to different resources.
fn is_same_step(earlier: &RequestEntry, request: &RequestEntry) -> bool {
    if earlier.step != request.step {
        return false;
    }

    match request.step {
        RequestKind::Apply | RequestKind::Invoke => earlier.action == request.action,
        _ => earlier.process == request.process && earlier.current.is_some() == request.current.is_some(),
    }
}

/// Returns `true` if `request` belongs to a later graph walk than `earlier`. Terraform starts a process for each walk.
fn is_later_walk(earlier: &RequestEntry, request: &RequestEntry) -> bool {
    request.step == RequestKind::Apply || earlier.process != request.process
}
