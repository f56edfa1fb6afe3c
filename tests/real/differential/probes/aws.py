"""IAM roles and their policies, log groups and security groups in moto."""

from collections.abc import Iterator
from typing import Any

from differential.probes.probe import Action, Probe, ServerObject, pick
from harness.servers.moto import Moto
from harness.workspace import Workspace


def _roles(workspace: Workspace) -> Iterator[ServerObject]:
    aws = workspace.session.shared(Moto).aws
    for role in aws("iam", "list_roles", MaxItems=1000)["Roles"]:
        name = role["RoleName"]
        if name.startswith(workspace.prefix):
            tags = {tag["Key"]: tag["Value"] for tag in aws("iam", "list_role_tags", RoleName=name)["Tags"]}
            content = pick(role, "Path", "MaxSessionDuration", "AssumeRolePolicyDocument") | {"Tags": tags}
            yield ServerObject(name, content, role["RoleId"])


def _role_policies(workspace: Workspace) -> Iterator[ServerObject]:
    aws = workspace.session.shared(Moto).aws
    for role in _roles(workspace):
        for name in aws("iam", "list_role_policies", RoleName=role.name)["PolicyNames"]:
            policy = aws("iam", "get_role_policy", RoleName=role.name, PolicyName=name)
            yield ServerObject(f"{role.name}:{name}", policy["PolicyDocument"])


def _log_groups(workspace: Workspace) -> Iterator[ServerObject]:
    aws = workspace.session.shared(Moto).aws
    for group in aws("logs", "describe_log_groups", logGroupNamePrefix=workspace.prefix)["logGroups"]:
        tags = aws("logs", "list_tags_log_group", logGroupName=group["logGroupName"]).get("tags", {})
        content = pick(group, "retentionInDays") | {"tags": tags}
        yield ServerObject(group["logGroupName"], content, group["creationTime"])


def _security_groups(workspace: Workspace) -> Iterator[ServerObject]:
    for group in workspace.session.shared(Moto).aws("ec2", "describe_security_groups")["SecurityGroups"]:
        if group["GroupName"].startswith(workspace.prefix):
            rules = {
                key: sorted(
                    f"{rule.get('FromPort')} {ips['CidrIp']}" for rule in group[key] for ips in rule["IpRanges"]
                )
                for key in ("IpPermissions", "IpPermissionsEgress")
            }
            yield ServerObject(group["GroupName"], pick(group, "Description") | rules, group["GroupId"])


def _call(service: str, operation: str, name_argument: str, **arguments: Any) -> Action:
    return lambda workspace, name: workspace.session.shared(Moto).aws(
        service, operation, **{name_argument: name}, **arguments
    )


PROBES = {
    "aws_iam_role": Probe(
        _roles, drift={"tagged": _call("iam", "tag_role", "RoleName", Tags=[{"Key": "team", "Value": "drift"}])}
    ),
    "aws_iam_role_policy": Probe(_role_policies),
    "aws_cloudwatch_log_group": Probe(
        _log_groups,
        drift={
            "modified": _call("logs", "put_retention_policy", "logGroupName", retentionInDays=90),
            "deleted": _call("logs", "delete_log_group", "logGroupName"),
        },
    ),
    "aws_security_group": Probe(
        _security_groups, drift={"deleted": _call("ec2", "delete_security_group", "GroupName")}
    ),
}
