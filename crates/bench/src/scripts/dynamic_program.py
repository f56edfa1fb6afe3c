"""Declares files with a dynamic provider that is equivalent to the tutorial's script."""

import os
from pathlib import Path
from typing import Any

from pulumi import dynamic


class FileProvider(dynamic.ResourceProvider):  # type: ignore[misc]
    def create(self, props: dict[str, Any]) -> dynamic.CreateResult:
        Path(props["path"]).write_text(props["text"])
        return dynamic.CreateResult(props["path"], props)

    def read(self, id_: str, props: dict[str, Any]) -> dynamic.ReadResult:
        return dynamic.ReadResult(id_, props | {"text": Path(id_).read_text()})

    def update(self, id_: str, _olds: dict[str, Any], news: dict[str, Any]) -> dynamic.UpdateResult:
        Path(id_).write_text(news["text"])
        return dynamic.UpdateResult(news)

    def delete(self, id_: str, _props: dict[str, Any]) -> None:
        Path(id_).unlink()


class File(dynamic.Resource):  # type: ignore[misc]
    """Pulumi requires a subclass."""


types = [type(f"FileProvider{index}", (FileProvider,), {}) for index in range(int(os.environ["TYPE_COUNT"]))]
providers = [provider_type() for provider_type in types]

for index in range(int(os.environ["FILE_COUNT"])):
    provider = providers[index % len(providers)]
    File(provider, f"file{index}", {"path": f"files/{index}", "text": os.environ["FILE_TEXT"]})
