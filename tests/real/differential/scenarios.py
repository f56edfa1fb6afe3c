"""The groups of related resources from which sequences are generated.

Every combination of choices should apply under Terraform. Avoid resources for which the provider waits long.
"""

import json
from dataclasses import dataclass, field
from typing import Any

from differential.choices import Items, Key, KeyItems, Maybe, Name, OneOf
from differential.sequence import Suite
from harness.config import Config, Resource, provider_of, resource

# Stands for one element in the attributes of `ResourceList.template`.
ELEMENT = "<element>"


@dataclass(frozen=True)
class ResourceList:
    """One resource per element, named by its index, so that an insertion or removal shifts objects between names."""

    elements: KeyItems
    template: Resource


@dataclass(frozen=True)
class Scenario:
    name: str
    # The value that a dependent in another provider uses.
    export: str | None
    # If a type occurs twice, see `Sequence.owner` for how server objects are attributed to resources.
    resources: Config
    # The dependents that the server removes together with their parent, each with the name of that parent.
    contained: dict[str, str] = field(default_factory=dict)
    # A resource whose old and new object can be the same one. It often gets `deleteBeforeReplace: false`.
    overwrites: str | None = None
    resource_list: ResourceList | None = None
    # The settings of the default providers.
    settings: dict[str, dict[str, Any]] = field(default_factory=dict)

    @property
    def providers(self) -> set[str]:
        listed = [self.resource_list.template] if self.resource_list else []
        return {provider_of(item.type) for item in (*self.resources.values(), *listed)}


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
        objects=KeyItems("one", "two", "three", required=True),
        privileges=Items("SELECT", "INSERT", "UPDATE", required=True),
        with_grant_option=Key(None, True),
    ),
}

_SCHEMAS = {
    "database": resource(
        "postgresql_database", name="@-database", encoding=Key("UTF8", "LATIN1"), connection_limit=Maybe(30, 70)
    ),
    "schema": resource("postgresql_schema", name="@-schema", database="${database.name}", owner=Maybe("pg_monitor")),
    # An unrelated resource with the same type and name.
    "postgres_schema": resource("postgresql_schema", name="@-schema", database="postgres"),
}

_FILE_LIST = ResourceList(
    KeyItems("a", "b", "c", "d", required=True), resource("local_file", filename=f"files/@-{ELEMENT}", content=ELEMENT)
)

_MEMBERSHIP_LIST = ResourceList(
    KeyItems("pg_monitor", "pg_read_all_data", "pg_signal_backend", "pg_checkpoint", required=True),
    resource("postgresql_grant_role", role="member-@", grant_role=ELEMENT),
)

_POLICY_LIST = ResourceList(
    KeyItems("a", "b", "c", "d", required=True), resource("vault_policy", name=f"@-{ELEMENT}", policy=f"# {ELEMENT}")
)

# The policy and the group often have the same name.
_VAULT_IDENTITY = {
    "policy": resource(
        "vault_policy",
        name=Name("team"),
        policy=OneOf('path "a" { capabilities = ["read"] }', 'path "b" { capabilities = ["list"] }'),
    ),
    "group": resource(
        "vault_identity_group",
        name=Name("team"),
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
        backend=OneOf("${mount.id}", "${mount.path}"),
        name=Name("role"),
        allowed_domains=Items("a.test", "b.test", "c.test", "d.test"),
        allow_localhost=Maybe(False),
        ttl=Maybe("3600", "7200"),
    ),
}

_VAULT_AUTH = {
    "backend": resource("vault_auth_backend", path="@-apps", type="approle", local=Key(None, True)),
    "role": resource(
        "vault_approle_auth_backend_role", backend="${backend.path}", role_name="@-ci", token_ttl=Maybe(60, 120)
    ),
}

# The policy and the group mention the mount and are updated after it, but the server does not remove them with it.
_VAULT_BYSTANDERS = {
    "mount": resource("vault_mount", path="@-store", type="kv", local=Key(None, True)),
    "policy": Resource(
        "vault_policy",
        {
            "name": "@-reader",
            "policy": OneOf(
                'path "@-store/*" { capabilities = ["read"] }', 'path "${mount.path}/*" { capabilities = ["list"] }'
            ),
        },
        {"dependsOn": ["${mount}"]},
    ),
    "group": resource("vault_identity_group", name="@-store", policies=["${policy.name}"]),
}

# The role has the same relation to the database.
_DATABASE_BYSTANDERS = {
    "database": _SCHEMAS["database"],
    "schema": _SCHEMAS["schema"],
    "role": Resource(
        "postgresql_role",
        {"name": "@-role", "search_path": OneOf(["@-database"], ["${database.name}", "one"])},
        {"dependsOn": ["${database}"]},
    ),
}

_VAULT_ENGINE = {
    "engine": resource(
        "vault_aws_secret_backend", path="@-cloud", seal_wrap=Key(False, True), description=OneOf("first", "second")
    ),
    "policy": resource("vault_policy", name=Name("team"), policy='path "${engine.path}/*" { capabilities = ["read"] }'),
}

# Attributes that earlier versions of the providers did not have, and that no scenario sets.
NEWER_ATTRIBUTES: dict[str, tuple[str, ...]] = {
    "vault_aws_secret_backend": ("external_entropy_access", "local", "max_retries"),
    "vault_mount": ("external_entropy_access", "seal_wrap"),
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

# The config map's constant name often equals an output that its annotations use.
_KUBERNETES_NAMES = {
    "owner": resource("random_shuffle", input=["a"], seed=Key("@-orders", "@-orders-api")),
    "secret": Resource(
        "kubernetes_secret_v1", {"metadata": [{"name": Key("@-orders", "@-orders-api")}]}, {"deleteBeforeReplace": True}
    ),
    "settings": resource(
        "kubernetes_config_map_v1",
        metadata=[
            {"name": "@-orders", "annotations": {"owner": "${owner.seed}", "secret": "${secret.metadata.0.name}"}}
        ],
        data={"log_level": Maybe("info", "debug")},
    ),
}

# Everything depends on the role, so the engine configures the provider only after the random parent of the role.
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
        name="${role.name}-firewall",
        description=Key("first", "second"),
        ingress=Items(
            _ingress(22, "10.9.0.0/16"), _ingress(80, "10.1.0.0/16", "10.0.0.0/16"), _ingress(443, "10.0.0.0/8")
        ),
    ),
}

_AWS_SETTINGS = {
    "aws": {"skip_credentials_validation": False, "default_tags": Key(None, [{"tags": {"stack": "payments"}}])}
}

# The role's name is its ID, and a rename changes both in place.
_UPDATES = {
    "role": Resource(
        "postgresql_role",
        {"name": Name("role"), "login": Maybe(True), "search_path": Items("one", "two"), "roles": ["pg_monitor"]},
        {"ignoreChanges": ["roles"]},
    ),
    "file": resource("local_file", filename="files/@-owner", content=OneOf("${role.id}", "owner ${role.id}")),
}

# The only scenario of the suite `updates`.
UPDATES = Scenario("postgresql-updates", None, _UPDATES, settings={"postgresql": {"connect_timeout": OneOf(30, 60)}})

SCENARIOS = [
    Scenario("files", "${order.seed}", _FILES, overwrites="file"),
    Scenario("files-list", None, {}, resource_list=_FILE_LIST),
    Scenario("postgresql-database", "${database.name}", _DATABASE),
    Scenario("postgresql-grants", "${schema.owner}", _GRANTS, overwrites="grant"),
    Scenario("postgresql-schemas", "${database.name}", _SCHEMAS, contained={"schema": "database"}),
    Scenario("postgresql-list", None, {}, resource_list=_MEMBERSHIP_LIST),
    Scenario("vault-identity", "${group.name}", _VAULT_IDENTITY),
    Scenario("vault-pki", "${mount.path}", _VAULT_PKI, contained={"role": "mount"}),
    Scenario("vault-auth", "${backend.path}", _VAULT_AUTH, contained={"role": "backend"}),
    Scenario("vault-list", None, {}, resource_list=_POLICY_LIST),
    Scenario("kubernetes-rbac", "${binding.metadata.0.name}", _KUBERNETES_RBAC),
    Scenario("kubernetes-config", "${secret.metadata.0.name}", _KUBERNETES_CONFIG),
    Scenario("kubernetes-names", None, _KUBERNETES_NAMES),
    Scenario("aws", "${role.name}", _AWS, settings=_AWS_SETTINGS),
    Scenario("postgresql-bystanders", "${database.name}", _DATABASE_BYSTANDERS, contained={"schema": "database"}),
    Scenario("vault-bystanders", "${mount.path}", _VAULT_BYSTANDERS),
    Scenario("vault-engine", None, _VAULT_ENGINE),
]

# Each scenario's number of seeds out of 200, in the order of `Suite`. Providers that are cheap to start have more.
_WEIGHTS = {
    "files": (30, 16, 36),
    "files-list": (12, 8, 6),
    "postgresql-database": (34, 18, 42),
    "postgresql-grants": (26, 22, 30),
    "postgresql-schemas": (32, 20, 32),
    "postgresql-list": (12, 8, 6),
    "vault-identity": (12, 8, 4),
    "vault-pki": (8, 10, 4),
    "vault-auth": (12, 8, 4),
    "vault-list": (3, 4, 1),
    "kubernetes-rbac": (6, 4, 2),
    "kubernetes-config": (5, 4, 2),
    "kubernetes-names": (5, 4, 2),
    "aws": (3, 0, 0),
    "postgresql-bystanders": (0, 28, 24),
    "vault-bystanders": (0, 20, 3),
    "vault-engine": (0, 18, 2),
}


def weight(scenario: Scenario, suite: Suite) -> int:
    return _WEIGHTS[scenario.name][list(Suite).index(suite)]
