//! Matches arguments such as `role_name` with the resource type that supplies them. The schema does not declare this.

use std::sync::Arc;

use denobridge_sdk_gen::ObjectNames;

/// Argument suffixes that name an attribute of the parent rather than its type.
const ATTRIBUTE_SUFFIXES: [&str; 5] = ["id", "arn", "name", "url", "identifier"];

/// Maps argument names to the words that providers use in the corresponding type names.
const SYNONYMS: [(&str, &str); 2] = [("load_balancer", "lb"), ("owner", "organization")];

/// Splits `role_name` into `role` and `name`.
fn split_argument(argument: &str) -> (&str, Option<&str>) {
    match argument.rsplit_once('_') {
        Some((noun, suffix)) if ATTRIBUTE_SUFFIXES.contains(&suffix) => (noun, Some(suffix)),
        _ => (argument, None),
    }
}

/// Returns the type that an argument of the `child` type refers to. The parent type must be in the child's service, or
/// have no service.
pub(super) fn parent_type<'t>(
    child: &str,
    argument: &str,
    types: impl Iterator<Item = &'t Arc<str>>,
) -> Option<&'t Arc<str>> {
    let (noun, _) = split_argument(argument);
    let synonym = SYNONYMS.iter().find(|(word, _)| *word == noun).map(|(_, synonym)| *synonym);

    // Among the types that end with the noun, choose the one that shares the longest prefix with the child.
    let (_, parent) = types
        .filter(|name| &***name != child)
        .filter_map(|name| {
            let prefix = strip_noun(name, noun).or_else(|| strip_noun(name, synonym?))?;
            child.starts_with(prefix).then_some((prefix.len(), name))
        })
        .max()?;
    Some(parent)
}

/// Returns the part of `type_name` before `noun`, such as `aws_iam_` for `aws_iam_role` and `role`.
fn strip_noun<'t>(type_name: &'t str, noun: &str) -> Option<&'t str> {
    type_name.strip_suffix(noun).filter(|prefix| prefix.ends_with('_'))
}

/// Returns the attribute of the parent that has the value for an argument.
pub(super) fn parent_attribute(argument: &str, parent: &ObjectNames) -> Option<Arc<str>> {
    let (_, suffix) = split_argument(argument);
    let candidates: &[&str] = match suffix {
        Some("arn") => &[argument, "arn"],
        Some(suffix) => &[argument, suffix, "id"],
        None => &[argument, "name", "id"],
    };

    let field = candidates.iter().find_map(|name| parent.by_terraform(name))?;
    Some(Arc::clone(&field.terraform))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parent_is_in_the_same_service() {
        let types = "aws_iam_role aws_role aws_route_table aws_ec2_transit_gateway_route_table aws_lb aws_eks_cluster \
                     aws_s3_bucket aws_s3_directory_bucket aws_route53_zone";
        let types: Vec<Arc<str>> = types.split(' ').map(Into::into).collect();
        for (child, argument, expected) in [
            ("aws_iam_role_policy", "role_name", Some("aws_iam_role")),
            ("aws_route", "route_table_id", Some("aws_route_table")),
            ("aws_lb_listener", "load_balancer_arn", Some("aws_lb")),
            ("aws_s3_object", "bucket", Some("aws_s3_bucket")),
            ("aws_route53_record", "zone_id", Some("aws_route53_zone")),
            ("aws_ecs_service", "cluster", None),
            ("aws_s3_bucket", "bucket", None),
        ] {
            assert_eq!(parent_type(child, argument, types.iter()).map(|it| &**it), expected, "{child}");
        }
    }
}
