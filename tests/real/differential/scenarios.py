"""The groups of related resources from which sequences are generated.

Every combination of choices should apply under Terraform. Avoid resources for which the provider waits long.
"""

import json
from dataclasses import dataclass
from typing import Any

from differential.choices import Items, Key, Maybe, Name, OneOf
from harness.config import Config, Resource, resource


@dataclass(frozen=True)
class Scenario:
    name: str
    # Relative frequency. Providers that are cheap to start have more weight.
    weight: int
    # The value that a dependent in another provider uses.
    export: str
    # Each type occurs at most once, so that server objects can be attributed to resources.
    resources: Config


def dependents(value: str) -> list[Resource]:
    """Resources that are replaced when `value` changes."""
    return [
        resource("random_pet", keepers={"parent": value}),
        resource("local_file", filename="files/@-dependent", content=value),
    ]


def _labels() -> dict[str, Any]:
    return {"team": Maybe("core", "edge"), "cost_center": Maybe("42")}


def _metadata(stem: str) -> list[dict[str, Any]]:
    return [{"name": Name(stem), "namespace": "default", "labels": _labels()}]


def _policy(**statement: Any) -> str:
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **statement}]})


def _ingress(port: int, *cidr_blocks: str) -> dict[str, Any]:
    return {"from_port": port, "to_port": port, "protocol": "tcp", "cidr_blocks": list(cidr_blocks)}


def _role_ref(name: str) -> list[dict[str, str]]:
    return [{"api_group": "rbac.authorization.k8s.io", "kind": "Role", "name": name}]


_FILES = {
    "order": resource("random_shuffle", input=Items("a", "b", "c", "d", required=True), seed=Key("@-x", "@-y")),
    "file": resource(
        "local_file",
        filename=Key("files/@-a", "files/@-b"),
        content=Key("one", "two", "${order.seed}"),
        file_permission=Maybe("0600", "0640"),
    ),
    "token": resource("random_string", length=OneOf(8, 12), keepers={"file": "${file.filename}", "epoch": Maybe("1")}),
}

_DATABASE = {
    "role": resource(
        "postgresql_role",
        name=Name("role"),
        login=Maybe(True),
        inherit=Maybe(False),
        connection_limit=Maybe(0, 5),
        search_path=Items("one", "two", "three", "four"),
        roles=Items("pg_monitor", "pg_read_all_data", "pg_signal_backend"),
    ),
    "database": resource(
        "postgresql_database",
        name=Name("database"),
        owner=OneOf("postgres", "${role.name}"),
        encoding=Key("UTF8", "LATIN1"),
        connection_limit=Maybe(3, 7),
    ),
}

_GRANTS = {
    "role": resource("postgresql_role", name="@-reader", create_database=Maybe(True), statement_timeout=Maybe(5000)),
    # The name is fixed because Terraform itself loses the schema after a failed rename.
    "schema": resource("postgresql_schema", name="@-schema", owner=OneOf("postgres", "${role.name}")),
    "grant": resource(
        "postgresql_grant",
        database="postgres",
        schema="tables-@",
        role="${role.name}",
        object_type="table",
        objects=Items("one", "two", "three", required=True),
        privileges=Items("SELECT", "INSERT", "UPDATE", required=True),
        with_grant_option=Key(None, True),
    ),
}

_VAULT_IDENTITY = {
    "policy": resource(
        "vault_policy",
        name=Name("policy"),
        policy=OneOf('path "a" { capabilities = ["read"] }', 'path "b" { capabilities = ["list"] }'),
    ),
    "group": resource(
        "vault_identity_group",
        name=Name("group"),
        type=Key("internal", "external"),
        policies=Items("${policy.name}", "audit", "deploy"),
        metadata=_labels(),
    ),
}

_VAULT_PKI = {
    "mount": resource(
        "vault_mount", path="@-pki", type="pki", local=Key(None, True), description=Maybe("first", "second")
    ),
    "role": resource(
        "vault_pki_secret_backend_role",
        backend="${mount.id}",
        name=Name("role"),
        allowed_domains=Items("a.test", "b.test", "c.test", "d.test"),
        allow_localhost=Maybe(False),
        ttl=Maybe("3600", "7200"),
    ),
}

_KUBERNETES_RBAC = {
    "role": resource(
        "kubernetes_role_v1",
        metadata=_metadata("role"),
        rule=[
            {"api_groups": [""], "resources": ["pods"], "verbs": Items("get", "list", "watch", "delete", required=True)}
        ],
    ),
    "binding": resource(
        "kubernetes_role_binding_v1",
        metadata=_metadata("binding"),
        role_ref=Key(_role_ref("${role.metadata.0.name}"), _role_ref("viewer")),
        subject=Items(*({"kind": "Group", "name": name} for name in ("dev", "ops", "qa")), required=True),
    ),
}

_KUBERNETES_CONFIG = {
    "secret": resource("kubernetes_secret_v1", metadata=_metadata("secret"), type=Key("Opaque", "example.test/token")),
    "settings": resource(
        "kubernetes_config_map_v1",
        metadata=_metadata("settings"),
        data={"secret": "${secret.metadata.0.name}", "log_level": Maybe("info", "debug"), "app.mode": Maybe("fast")},
    ),
}

_AWS = {
    "role": resource(
        "aws_iam_role",
        name=Name("role"),
        path=Key("/", "/service/"),
        assume_role_policy=_policy(Action="sts:AssumeRole", Principal={"Service": "lambda.amazonaws.com"}),
        max_session_duration=Maybe(7200),
        tags=_labels(),
    ),
    "inline": resource(
        "aws_iam_role_policy",
        name="@-inline",
        role="${role.id}",
        policy=OneOf(_policy(Action="s3:GetObject", Resource="*"), _policy(Action="sqs:SendMessage", Resource="*")),
    ),
    "logs": resource("aws_cloudwatch_log_group", name="${role.name}-logs", retention_in_days=Maybe(7, 14)),
    "firewall": resource(
        "aws_security_group",
        name="@-firewall",
        description=Key("first", "second"),
        ingress=Items(
            _ingress(22, "10.9.0.0/16"), _ingress(80, "10.1.0.0/16", "10.0.0.0/16"), _ingress(443, "10.0.0.0/8")
        ),
    ),
}

SCENARIOS = [
    Scenario("files", 15, "${order.seed}", _FILES),
    Scenario("postgresql-database", 25, "${database.name}", _DATABASE),
    Scenario("postgresql-grants", 17, "${schema.owner}", _GRANTS),
    Scenario("vault-identity", 12, "${group.name}", _VAULT_IDENTITY),
    Scenario("vault-pki", 10, "${mount.path}", _VAULT_PKI),
    Scenario("kubernetes-rbac", 9, "${binding.metadata.0.name}", _KUBERNETES_RBAC),
    Scenario("kubernetes-config", 8, "${secret.metadata.0.name}", _KUBERNETES_CONFIG),
    Scenario("aws", 4, "${role.name}", _AWS),
]
