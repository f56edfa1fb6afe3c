"""Runs examples/glue against a real PostgreSQL, Git and an HTTP server."""

import re
import shutil
import threading
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from harness.sandbox import ROOT
from harness.servers.postgresql import PostgreSQL
from scripts.host import Instance, copy_npm_packages

EXAMPLE = ROOT / "examples/glue"
GUIDE = ROOT / "docs/guides/replace-glue.md"


@pytest.fixture
def service():
    """An HTTP server that returns the queued `statuses`, and then 503."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(server.statuses.pop(0) if server.statuses else HTTPStatus.SERVICE_UNAVAILABLE)
            self.end_headers()

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.statuses = []
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def database(session, host):
    """The URL of an empty database, and a function that queries it."""
    server = session.shared(PostgreSQL)
    name = f"{host.workspace.prefix}-glue"
    server.sql(f'create database "{name}"')

    port = server.sql("show port")
    yield f"postgres://127.0.0.1:{port}/{name}?user=postgres", lambda query: server.sql(query, name).split()

    server.sql(f'drop database "{name}" with (force)')


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def contents(folder):
    return {str(path.relative_to(folder)): path.read_text() for path in folder.rglob("*") if path.is_file()}


def create_repository(host):
    """Make the project a Git repository with an `origin`, and return its commit."""
    host.run("git", "init", "--bare", "origin.git")
    host.run("git", "init")
    host.run("git", "remote", "add", "origin", "origin.git")
    host.run("git", "-c", "user.name=Test", "-c", "user.email=test@example.test", "commit", "--allow-empty", "-m", "A")
    return host.run("git", "rev-parse", "HEAD").strip()


@pytest.fixture
def glue(host, database, service):
    """Copy the example, and point its settings at the test servers."""
    url, _ = database
    host.workspace.env |= {"DATABASE_URL": url, "SERVICE_URL": f"http://127.0.0.1:{service.server_port}"}

    shutil.copytree(EXAMPLE, host.package, dirs_exist_ok=True)
    copy_npm_packages(EXAMPLE / "migrations.ts", Path(host.workspace.env["DENO_DIR"]))


@pytest.mark.slow
@pytest.mark.usefixtures("glue")
def test_create_change_fail_and_destroy(host, database, service):
    def tags():
        return host.run("git", "ls-remote", "--tags", "origin").split()

    _, query = database
    project = host.workspace.directory
    migrations, site, public = (project / name for name in ("migrations", "site", "public"))
    commit = create_repository(host)
    host.install()

    # Create. The gate passes on its second request.
    write(migrations, {"001.sql": "create table users (name text); insert into users values ('ada');"})
    write(site, {"index.html": "one", "same.txt": "same", "old/page.html": "old"})
    write(public, {"unmanaged.txt": "mine"})
    service.statuses += [HTTPStatus.BAD_GATEWAY, HTTPStatus.OK]
    gate = {"path": "/health", "timeoutSeconds": 60}
    program = {
        "schema": Instance("Migrations", {"folder": "migrations"}),
        "site": Instance("FolderSync", {"source": "site", "target": "public"}),
        "gate": Instance("HealthGate", gate),
        "tag": Instance("GitTag", {"name": "v1", "ref": "HEAD"}),
    }
    assert host.apply(program).check().applied == dict.fromkeys(program, "create")
    assert query("select name from users") == ["ada"]
    assert contents(public) == contents(site) | {"unmanaged.txt": "mine"}
    assert service.statuses == []
    assert tags() == [commit, "refs/tags/v1"]

    # Changed files are updates, although their resources have the same props.
    write(migrations, {"002.sql": "insert into users values ('bob');"})
    shutil.rmtree(site / "old")
    write(site, {"index.html": "two", "old": "now a file", "new/page.html": "new"})
    unchanged_time = (public / "same.txt").stat().st_ctime_ns
    program["tag"].props["name"] = "v2"
    assert host.apply(program).check().applied == {"schema": "update", "site": "update", "tag": "replace"}
    assert query("select name from users order by name") == ["ada", "bob"]
    assert contents(public) == contents(site) | {"unmanaged.txt": "mine"}
    assert (public / "same.txt").stat().st_ctime_ns == unchanged_time
    assert tags() == [commit, "refs/tags/v2"]

    # A mistyped ref stops the replacement before it deletes the tag.
    program["tag"].props["ref"] = "missing"
    assert not host.apply(program).ok
    assert tags() == [commit, "refs/tags/v2"]
    program["tag"].props["ref"] = "HEAD"

    # A failed migration also rolls back the one before it.
    write(migrations, {"003.sql": "insert into users values ('eve');", "004.sql": "select missing;"})
    failed = host.apply(program)
    assert (failed.ok, failed.applied) == (False, {})
    assert "004.sql failed" in failed.diagnostics

    # An edited migration is refused.
    (migrations / "004.sql").unlink()
    original = (migrations / "002.sql").read_text()
    write(migrations, {"002.sql": "insert into users values ('edited');"})
    failed = host.apply(program)
    assert (failed.ok, failed.applied) == (False, {})
    assert "002.sql was edited or removed" in failed.diagnostics

    # An unhealthy service fails the gate. Nothing else may fail, because Pulumi starts no step after an error.
    (migrations / "003.sql").unlink()
    write(migrations, {"002.sql": original})
    program["new_gate"] = Instance("HealthGate", gate | {"timeoutSeconds": 3})
    failed = host.apply(program)
    assert not failed.ok and "new_gate" not in failed.applied
    assert "Timed out waiting for" in failed.diagnostics
    assert "status 503" in failed.diagnostics

    # Destroying removes the copied files and the tag, and keeps the data.
    host.destroy().check()
    assert query("select name from users order by name") == ["ada", "bob"]
    assert query("select name from applied_migrations order by name") == ["001.sql", "002.sql"]
    assert [path.name for path in public.iterdir()] == ["unmanaged.txt"]
    assert tags() == []


@pytest.mark.guard
@pytest.mark.usefixtures("glue")
@pytest.mark.parametrize("host", ["terraform"], indirect=True)
def test_existing_objects_are_refused(host):
    project = host.workspace.directory
    create_repository(host)
    host.run("git", "push", "origin", "HEAD:refs/tags/v1")
    write(project, {"site/a.html": "new", "site/b.html": "new", "public/b.html": "mine"})
    host.install()

    site = {"site": Instance("FolderSync", {"source": "site", "target": "public"})}
    failed = host.apply(site | {"tag": Instance("GitTag", {"name": "v1", "ref": "HEAD"})})
    assert (failed.ok, failed.applied) == (False, {})
    assert "public/b.html" in failed.diagnostics
    assert 'found the object "v1"' in failed.diagnostics
    assert contents(project / "public") == {"b.html": "mine"}

    # An update must not take over the file either, even if it is equal.
    (project / "site/b.html").unlink()
    host.apply(site).check()
    write(project, {"site/b.html": "mine"})
    assert "public/b.html" in host.apply(site).diagnostics

    host.destroy().check()
    assert contents(project / "public") == {"b.html": "mine"}
    assert "refs/tags/v1" in host.run("git", "ls-remote", "origin")


@pytest.mark.slow
@pytest.mark.usefixtures("glue")
@pytest.mark.parametrize("host", ["terraform"], indirect=True)
@pytest.mark.warns("these props were not exercised: `ref`")
def test_check_passes(host, service):
    create_repository(host)
    write(host.workspace.directory, {"migrations/001.sql": "create table users ();", "site/docs/index.html": "one"})
    service.statuses += [HTTPStatus.OK] * 100

    assert "4 of 4 resources passed" in host.probe()

    host.assert_upgrades_from_itself()


def test_guide_quotes_the_examples():
    quotes = re.findall(r"^```ts\n// infra/(\S+)\n(.*?)^```", GUIDE.read_text(), re.DOTALL | re.MULTILINE)

    assert quotes
    for name, code in quotes:
        assert code in (EXAMPLE / name).read_text(), f"{GUIDE.name} differs from {name}"
