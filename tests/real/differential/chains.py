"""Replaces the first of three dependent objects, and compares the servers' contents with those of two peers."""

import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any

from harness.config import PREFIX, Config, resource
from harness.outcome import Outcome
from harness.pulumi import GoBridge, Pulumi
from harness.servers.vault import Vault
from harness.session import Session
from harness.terraform import Terraform
from harness.workspace import Workspace

Driver = type[Terraform | Pulumi]

_SECRET = '{"key":"value"}'


@dataclass(frozen=True)
class Chain:
    seed: int
    server: str
    # Whether `child` uses the ID of `parent`, and whether `grandchild` uses an output that changes with `child`.
    # Otherwise, they use names.
    child_uses_id: bool
    grandchild_uses_id: bool
    protected: str | None
    preview: bool


@dataclass(frozen=True)
class Server:
    # Returns the resources, before or after the change that replaces `parent`.
    config: Callable[[Chain, bool], Config]
    # Adds data to `parent` that no resource manages.
    add_data: Callable[[Workspace], object]
    has_data: Callable[[Workspace], bool]
    # Returns the managed objects and privileges, without generated values.
    read: Callable[[Workspace], object]


@dataclass(frozen=True)
class Result:
    outcome: Outcome
    has_data: bool
    contents: object


def _database_config(chain: Chain, is_changed: bool) -> Config:
    encoding = "LATIN1" if is_changed else "UTF8"
    database = "${parent.id}" if chain.child_uses_id else "${parent.name}"
    grant = {"role": "@-reader", "object_type": "schema", "privileges": ["USAGE"], "schema": "${child.name}"}

    return {
        "parent": resource("postgresql_database", name="@", encoding=encoding, lc_collate="C", lc_ctype="C"),
        "child": resource("postgresql_schema", name="sales", database=database, drop_cascade=True),
        "grandchild": resource(
            "postgresql_grant", database="${child.database}" if chain.grandchild_uses_id else "@", **grant
        ),
    }


def _read_database(workspace: Workspace) -> object:
    query = "select has_schema_privilege('@-reader', oid, 'USAGE') from pg_namespace where nspname = 'sales'"
    return workspace.sql(query, "@"), workspace.sql("show server_encoding", "@")


def _vault(workspace: Workspace, method: str, path: str, body: Any = None) -> Any:
    response = workspace.session.shared(Vault).call(method, workspace.expand(f"/v1/{path}"), body, missing_ok=True)
    return response and response["data"]


def _login_config(chain: Chain, is_changed: bool) -> Config:
    backend = "${parent.id}" if chain.child_uses_id else "${parent.path}"
    role = "${child.role_id}" if chain.grandchild_uses_id else "${child.role_name}"

    return {
        "parent": resource("vault_auth_backend", path="@", type="approle", local=is_changed),
        "child": resource("vault_approle_auth_backend_role", backend=backend, role_name="web"),
        "grandchild": resource("vault_policy", name="@", policy=f"# {role}"),
    }


def _read_login(workspace: Workspace) -> object:
    role = _vault(workspace, "GET", "auth/@/role/web/role-id")
    policy = _vault(workspace, "GET", "sys/policies/acl/@")["policy"]
    is_current = policy in ("# web", f"# {role and role['role_id']}")

    return _vault(workspace, "GET", "sys/auth")[f"{workspace.prefix}/"]["local"], role is not None, is_current


def _mount_config(chain: Chain, is_changed: bool) -> Config:
    mount = "${parent.id}" if chain.child_uses_id else "${parent.path}"
    folder = "${child.id}" if chain.grandchild_uses_id else "${child.path}"

    return {
        "parent": resource("vault_mount", path="@", type="kv", local=is_changed),
        "child": resource("vault_generic_secret", path=f"{mount}/child", data_json=_SECRET),
        "grandchild": resource("vault_generic_secret", path=f"{folder}/grandchild", data_json=_SECRET),
    }


def _read_mount(workspace: Workspace) -> object:
    return [_vault(workspace, "GET", path) for path in ("@/child", "@/child/grandchild")]


SERVERS = {
    "database": Server(
        _database_config,
        lambda workspace: workspace.sql("create table sales.orders as select 1", "@"),
        lambda workspace: bool(workspace.sql("select to_regclass('sales.orders')", "@")),
        _read_database,
    ),
    "login": Server(
        _login_config,
        lambda workspace: _vault(workspace, "POST", "auth/@/role/manual", {"token_ttl": 60}),
        lambda workspace: _vault(workspace, "GET", "auth/@/role/manual") is not None,
        _read_login,
    ),
    "mount": Server(
        _mount_config,
        lambda workspace: _vault(workspace, "POST", "@/manual", {"key": "value"}),
        lambda workspace: _vault(workspace, "GET", "@/manual") is not None,
        _read_mount,
    ),
}


def generate(seed: int) -> Chain:
    rng = random.Random(seed)

    return Chain(
        seed,
        server=rng.choice(sorted(SERVERS)),
        child_uses_id=rng.random() < 0.7,
        grandchild_uses_id=rng.random() < 0.6,
        protected=rng.choice([None, None, None, "child", "grandchild"]),
        preview=rng.random() < 0.65,
    )


def configure(chain: Chain, *, is_changed: bool) -> Config:
    """Without `deleteBeforeReplace`, the Go bridge cannot replace any of these parents."""
    config = SERVERS[chain.server].config(chain, is_changed)
    config["parent"] = replace(config["parent"], pulumi_options={"deleteBeforeReplace": True})

    if chain.protected:
        config[chain.protected] = replace(config[chain.protected], pulumi_options={"protect": True})
    return config


def run(session: Session, chain: Chain, driver: Driver) -> Result:
    server = SERVERS[chain.server]
    before = configure(chain, is_changed=False)

    with Workspace(session, (item.type for item in before.values())) as workspace:
        if chain.server == "database":
            workspace.sql(f'create role "{PREFIX}-reader"')

        tool = driver(workspace)
        _up(tool, before, preview=False).check()
        server.add_data(workspace)

        outcome = _up(tool, configure(chain, is_changed=True), preview=chain.preview)
        return Result(outcome, server.has_data(workspace), server.read(workspace))


def _up(tool: Terraform | Pulumi, config: Config, *, preview: bool) -> Outcome:
    return tool.up(config, preview=preview) if isinstance(tool, Pulumi) else tool.up(config)


@dataclass(frozen=True)
class Comparison:
    chain: Chain
    actual: Result
    terraform: Result
    go_bridge: Result

    @property
    def peers_keep_data(self) -> bool:
        return self.terraform.has_data and self.go_bridge.has_data

    @property
    def peers_agree(self) -> bool:
        have_succeeded = self.terraform.outcome.ok and self.go_bridge.outcome.ok
        return have_succeeded and self.terraform.contents == self.go_bridge.contents

    def errors(self) -> Iterator[str]:
        if self.peers_keep_data and not self.actual.has_data:
            yield "lost data that both peers keep"

        if not (self.chain.preview and self.peers_agree):
            return
        if not self.actual.outcome.ok:
            yield f"failed where both peers succeed:\n{self.actual.outcome.diagnostics}"
        if self.actual.contents != self.terraform.contents:
            yield f"left {self.actual.contents}, but both peers leave {self.terraform.contents}"


def compare(session: Session, seed: int, go_bridge: Driver = GoBridge) -> Comparison:
    chain = generate(seed)
    return Comparison(chain, *(run(session, chain, driver) for driver in (Pulumi, Terraform, go_bridge)))
