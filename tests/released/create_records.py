"""Moves the records of interrupted creates between the cache and a fixture.

A record expires after a day, and its name starts with a *scope*, which hashes the project's path. A fixture therefore
has the tool's name in place of the scope, and a test gives the record its own scope and time. The rest stays as the
release wrote it.
"""

import fcntl
import hashlib
import json
import re
import time
from pathlib import Path

from sandbox import Sandbox


def cache_folder(box: Sandbox) -> Path:
    return Path(box.env["DENOBRIDGE_CACHE"]) / "creates"


def store_records(box: Sandbox) -> None:
    """Copies the records into the working directory. Fails if the release has computed another scope."""
    for lock in cache_folder(box).glob("*.lock"):
        # A plugin can outlive its tool, and writes until it releases this lock.
        with lock.open() as file:
            fcntl.flock(file, fcntl.LOCK_EX)

    tools = {scope: tool for tool, scope in _scopes(box).items()}
    (box.work / "creates").mkdir()

    for record in cache_folder(box).iterdir():
        scope, _, rest = record.name.partition(".")
        name = record.name if record.suffix == ".lock" else f"{tools[scope]}.{rest}"
        (box.work / "creates" / name).write_bytes(record.read_bytes())


def restore_records(box: Sandbox) -> None:
    """Fills the cache as if the release had just been killed in this sandbox."""
    scopes = _scopes(box)
    cache_folder(box).mkdir(parents=True)

    for record in (box.work / "creates").iterdir():
        tool, _, rest = record.name.partition(".")
        name = record.name if record.suffix == ".lock" else f"{scopes[tool]}.{rest}"
        content = re.sub(r'"time":\d+', f'"time":{int(time.time())}', record.read_text())
        (cache_folder(box) / name).write_text(content)


def _scopes(box: Sandbox) -> dict[str, str]:
    """Returns each tool's scope for `projects/killed`, as 0.10.0 computes it. Never change this to make a test pass."""
    work = str(box.work)
    projects = {
        "terraform": _json([work, "default", f"{work}/terraform.tfstate", [None, None, None]]),
        "pulumi": _json([work, box.env["PULUMI_BACKEND_URL"], None]) + " urn:pulumi:dev killed",
    }
    settings = _json({"tenant": "north"})

    return {tool: _digest([project, "site_ticket", "", settings]) for tool, project in projects.items()}


def _digest(parts: list[str]) -> str:
    return hashlib.sha256(_json(parts).encode()).hexdigest()[:24]


def _json(value: object) -> str:
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)
