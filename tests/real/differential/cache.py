"""Caches Terraform's results, which do not depend on denobridge."""

import hashlib
import pickle
import tempfile
from pathlib import Path

from differential.execute import Record, execute
from differential.sequence import Sequence
from harness.config import provider_of
from harness.sandbox import ROOT, TOOLS, provider_binary, tool
from harness.session import Session
from harness.terraform import Terraform

_DIRECTORY = ROOT / "target/differential"
_SOURCE_PATTERNS = ("harness/**/*.py", "differential/probes/*.py", "differential/execute.py")
_SOURCES = [file.read_bytes() for pattern in _SOURCE_PATTERNS for file in sorted(ROOT.glob(f"tests/real/{pattern}"))]
# The names of these files contain the servers' versions.
_VERSION_PATTERNS = ("conda/conda-meta/*.json", "python/lib/*/site-packages/moto-*")


def terraform_records(session: Session, sequence: Sequence, *, reuse: bool) -> list[Record]:
    file = _DIRECTORY / _key(sequence)
    if reuse and file.exists():
        return list(pickle.loads(file.read_bytes()))
    records = list(execute(session, sequence, Terraform))
    if records[-1].outcome.ok:  # An unexpected failure may be transient.
        _DIRECTORY.mkdir(parents=True, exist_ok=True)
        with tempfile.NamedTemporaryFile(dir=_DIRECTORY, delete=False) as temporary:
            pickle.dump(records, temporary)
        Path(temporary.name).replace(file)
    return records


def _key(sequence: Sequence) -> str:
    binaries = [tool("bin/terraform"), *(provider_binary(provider_of(name)) for name in sequence.names_by_type)]
    builds = [(binary.stat().st_size, binary.stat().st_mtime_ns) for binary in binaries]
    versions = sorted(file.name for pattern in _VERSION_PATTERNS for file in TOOLS.glob(pattern))
    return hashlib.sha256(repr((sequence.steps, _SOURCES, builds, versions)).encode()).hexdigest()
