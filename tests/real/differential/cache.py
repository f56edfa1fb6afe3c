"""Caches the results of Terraform and the Go bridge, which do not depend on denobridge."""

import ast
import hashlib
import pickle
import tempfile
from dataclasses import asdict
from pathlib import Path

from differential.execute import Record, execute
from differential.sequence import Sequence
from harness.config import provider_of
from harness.pulumi import GoBridge
from harness.sandbox import ROOT, TOOLS, go_bridge_binary, provider_binary, tool
from harness.session import Session
from harness.terraform import Terraform

Oracle = type[Terraform | GoBridge]

_DIRECTORY = ROOT / "target/differential"
# The drivers that `execute` imports, but does not use for each oracle.
_OTHER_DRIVER: dict[Oracle, str] = {Terraform: "harness.pulumi", GoBridge: "harness.terraform"}
# The names of these files contain the servers' versions.
_VERSION_PATTERNS = ("conda/conda-meta/*.json", "python/lib/*/site-packages/moto-*")


def _sources(oracle: Oracle) -> dict[str, str]:
    """The syntax trees of `execute` and everything that it imports, without comments and docstrings.

    The generator affects records only through the steps, and the comparison does not affect them.
    """
    sources = {_OTHER_DRIVER[oracle]: ""}
    pending = [execute.__module__]
    while pending:
        module = pending.pop()
        path = ROOT / "tests/real" / module.replace(".", "/")
        file = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
        if module in sources or not file.exists():
            continue
        tree = ast.parse(file.read_bytes())
        for node in ast.walk(tree):
            if isinstance(node, ast.ImportFrom) and node.module:
                pending += [node.module, *(f"{node.module}.{alias.name}" for alias in node.names)]
            elif isinstance(node, ast.Module | ast.ClassDef | ast.FunctionDef) and ast.get_docstring(node):
                del node.body[0]
        sources[module] = ast.dump(tree)
    return sources


_SOURCES = {oracle: sorted(_sources(oracle).items()) for oracle in _OTHER_DRIVER}


def oracle_records(session: Session, sequence: Sequence, oracle: Oracle, *, reuse: bool) -> list[Record]:
    file = _DIRECTORY / _key(sequence, oracle)
    if reuse and file.exists():
        return list(pickle.loads(file.read_bytes()))
    records = list(execute(session, sequence, oracle))
    # The Go bridge cannot make some changes. Any other unexpected failure may be transient.
    if records[0 if oracle is GoBridge else -1].outcome.ok:
        _DIRECTORY.mkdir(parents=True, exist_ok=True)
        with tempfile.NamedTemporaryFile(dir=_DIRECTORY, delete=False) as temporary:
            pickle.dump(records, temporary)
        Path(temporary.name).replace(file)
    return records


def _key(sequence: Sequence, oracle: Oracle) -> str:
    if oracle is GoBridge:
        binaries = [go_bridge_binary(), tool("bin/pulumi"), tool("bin/pulumi-language-yaml")]
    else:
        binaries = [tool("bin/terraform")]
    binaries += [provider_binary(provider_of(name)) for name in sequence.names_by_type]
    builds = [(binary.stat().st_size, binary.stat().st_mtime_ns) for binary in binaries]
    versions = sorted(file.name for pattern in _VERSION_PATTERNS for file in TOOLS.glob(pattern))
    steps = [asdict(step) | {"changes": ()} for step in sequence.steps]
    return hashlib.sha256(
        repr((steps, sequence.has_side_effects, _SOURCES[oracle], builds, versions)).encode()
    ).hexdigest()
