//! Matches arguments such as `role_name` with the resource type that supplies them. The schema does not declare this.

use std::sync::Arc;

use denobridge_sdk_gen::ObjectNames;

/// The endings that name an attribute of the parent instead of its type.
const ATTRIBUTE_SUFFIXES: [&str; 5] = ["id", "arn", "name", "url", "identifier"];

/// The names of arguments, with the names that providers use for their types.
const SYNONYMS: [(&str, &str); 2] = [("load_balancer", "lb"), ("owner", "organization")];

/// Splits `role_name` into `role` and `name`.
fn split_argument(argument: &str) -> (&str, Option<&str>) {
    let split = argument.rsplit_once('_').filter(|(_, suffix)| ATTRIBUTE_SUFFIXES.contains(suffix));
    split.map_or((argument, None), |(noun, suffix)| (noun, Some(suffix)))
}

/// The type that an argument of the `child` type names. It is in the child's service, or has no service.
pub(super) fn parent_type<'t>(
    child: &str,
    argument: &str,
    types: impl Iterator<Item = &'t Arc<str>>,
) -> Option<&'t Arc<str>> {
    let noun = split_argument(argument).0;
    let synonym = SYNONYMS.iter().find(|(word, _)| *word == noun).map(|(_, synonym)| *synonym);
    let prefix = |name: &'t str| {
        let prefix = |noun: &str| name.strip_suffix(noun).filter(|prefix| prefix.ends_with('_'));
        prefix(noun).or_else(|| prefix(synonym?)).filter(|prefix| child.starts_with(prefix) && name != child)
    };
    types.filter_map(|name| Some((prefix(name)?.len(), name))).max().map(|(_, name)| name)
}

/// The attribute of the parent that has the value for an argument.
pub(super) fn parent_attribute(argument: &str, parent: &ObjectNames) -> Option<Arc<str>> {
    let fallbacks = match split_argument(argument).1 {
        Some(suffix) => [suffix, if suffix == "arn" { suffix } else { "id" }],
        None => ["name", "id"],
    };
    let mut names = [argument].into_iter().chain(fallbacks);
    names.find_map(|name| parent.by_terraform(name)).map(|field| Arc::clone(&field.terraform))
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
