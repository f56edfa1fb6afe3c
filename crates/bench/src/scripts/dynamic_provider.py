"""A dynamic provider that is equivalent to the tutorial's script.

Pulumi serializes a class of another module by name. It cannot serialize the methods of one in `__main__`, because
dill does not support the code objects of Python 3.15.
"""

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
