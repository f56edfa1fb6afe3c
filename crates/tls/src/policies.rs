//! Validates certificate policies (RFC 5280, section 6.1).
//!
//! denobridge accepts any policy, so only the deepest level of the policy tree matters.

use std::collections::BTreeSet;

use crate::certificate::{Certificate, extension};

/// The encoded OID 2.5.29.32.0.
const ANY_POLICY: &[u8] = &[0x55, 0x1d, 0x20, 0x00];

/// Returns whether the chain has a valid policy or requires none. `chain` starts with the server and omits the root.
pub(crate) fn is_chain_valid(chain: &[&Certificate<'_>]) -> bool {
    // The number of certificates that may follow before each restriction applies.
    let mut until_policy_required = u32::MAX;
    let mut until_mapping_inhibited = u32::MAX;
    let mut until_any_policy_inhibited = u32::MAX;

    // Walk from the root towards the server, narrowing the set of valid policies.
    let mut valid = BTreeSet::from([ANY_POLICY]);
    for (index, certificate) in chain.iter().enumerate().rev() {
        let is_intermediate = index > 0;
        let is_self_issued = is_intermediate && certificate.subject() == certificate.issuer();

        let mut declared: BTreeSet<_> = extension!(certificate, CertificatePolicies)
            .into_iter()
            .flatten()
            .map(|policy| policy.policy_id.as_bytes())
            .collect();

        // Keep the declared policies that the issuer allows. `anyPolicy` keeps all of the issuer's, unless inhibited.
        let inherits = declared.remove(ANY_POLICY) && (until_any_policy_inhibited > 0 || is_self_issued);
        declared.retain(|policy| valid.contains(policy) || valid.contains(ANY_POLICY));
        if !inherits {
            valid.clear();
        }
        valid.extend(declared);

        // Replace each mapped policy with its equivalent, or drop the policy if mapping is inhibited.
        if is_intermediate && let Some(extension) = extension!(certificate, PolicyMappings) {
            let mut mapped = Vec::new();
            for mapping in &extension.mappings {
                let from = mapping.issuer_domain_policy.as_bytes();
                let to = mapping.subject_domain_policy.as_bytes();
                if from == ANY_POLICY || to == ANY_POLICY {
                    return false;
                }
                if until_mapping_inhibited > 0 && (valid.contains(from) || valid.contains(ANY_POLICY)) {
                    mapped.push(to);
                }
            }

            for mapping in &extension.mappings {
                valid.remove(mapping.issuer_domain_policy.as_bytes());
            }
            valid.extend(mapped);
        }

        // Decrement each counter unless the certificate is self-issued, then apply any lower limit that it sets.
        let constraints = extension!(certificate, PolicyConstraints);
        let advance = |remaining: u32, limit: Option<u32>| {
            remaining.saturating_sub(u32::from(!is_self_issued)).min(limit.unwrap_or(u32::MAX))
        };
        until_policy_required =
            advance(until_policy_required, constraints.and_then(|extension| extension.require_explicit_policy));
        until_mapping_inhibited =
            advance(until_mapping_inhibited, constraints.and_then(|extension| extension.inhibit_policy_mapping));
        until_any_policy_inhibited = advance(
            until_any_policy_inhibited,
            extension!(certificate, InhibitAnyPolicy).map(|extension| extension.skip_certs),
        );
    }

    until_policy_required > 0 || !valid.is_empty()
}
