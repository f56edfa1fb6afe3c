"""Lists the Rust API by public path, following re-exports across workspace crates."""

import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from facts import ALIAS, REQUIRES
from rust_signatures import Signatures
from sandbox import HERE, REPOSITORY, Sandbox

AUTO_TRAITS = {"Send", "Sync"}
UNSTABLE_TRAITS = {"StructuralPartialEq", "TrivialClone"}


def rust(box: Sandbox) -> Iterator[str]:
    return workspace_facts(REPOSITORY, box.work)


def public_crates(workspace: Path) -> set[str]:
    """The libraries of the packages that do not set `publish = false`."""
    metadata = subprocess.check_output(["cargo", "metadata", "--format-version=1", "--no-deps"], cwd=workspace)
    return {
        target["name"]
        for package in json.loads(metadata)["packages"]
        for target in package["targets"]
        if package["publish"] is None and {"lib", "proc-macro"} & set(target["kind"])
    }


def workspace_facts(workspace: Path, scratch: Path) -> Iterator[str]:
    crates = public_crates(workspace)
    env = os.environ | {
        "RUSTDOC_JSON_CRATES": ",".join(crates),
        "RUSTDOC": str(HERE / "rustdoc_json.py"),
        "RUSTDOC_JSON_DIR": str(scratch),
        "RUSTDOC_JSON_CACHE": str(workspace / "target/rustdoc-json"),
    }
    subprocess.run(["cargo", "test", "--workspace", "--doc"], cwd=workspace, env=env, check=True)
    if missing := crates - {file.stem for file in scratch.glob("*.json")}:
        raise RuntimeError(f"`cargo test --doc` skipped these public crates: {', '.join(sorted(missing))}")
    return Workspace(scratch).facts()


class Workspace:
    def __init__(self, directory: Path) -> None:
        self.crates = [json.loads(file.read_text()) for file in directory.glob("*.json")]
        self.definitions = {
            (summary["kind"], *summary["path"]): (crate, crate["index"][identifier])
            for crate in self.crates
            for identifier, summary in crate["paths"].items()
            if summary["crate_id"] == 0 and identifier in crate["index"]
        }

    def facts(self) -> Iterator[str]:
        for crate in self.crates:
            root = crate["index"][str(crate["root"])]
            yield from self._item(crate, root, root["name"])

    def _resolve(self, crate: Any, identifier: int | None) -> tuple[Any, Any]:
        """Returns the crate that defines an item, and the item. The item is None outside the workspace."""
        item = crate["index"].get(str(identifier))
        if item is None and (summary := crate["paths"].get(str(identifier))):
            return self.definitions.get((summary["kind"], *summary["path"]), (crate, None))
        return crate, item

    def _children(self, crate: Any, identifiers: list[int | None], parent: str, name: str) -> Iterator[str]:
        for item in _items(crate, identifiers):
            match item["inner"]:
                case {"use": use}:
                    yield from self._reexport(crate, use, parent)
                case {"impl": impl}:
                    yield from self._impl(crate, impl, parent, name)
                case _:
                    yield from self._item(crate, item, f"{parent}::{item['name']}")

    def _reexport(self, crate: Any, use: Any, parent: str) -> Iterator[str]:
        path = parent if use["is_glob"] else f"{parent}::{use['name']}"
        crate, item = self._resolve(crate, use["id"])
        yield path
        if item is not None:
            yield from self._item(crate, item, path)

    def _aliased_struct(self, crate: Any, alias: Any, path: str) -> Iterator[str]:
        """A type alias can replace only a struct with named fields: it exports no constructor and no variants."""
        target = alias["type"].get("resolved_path")
        if target and not target["args"]:
            crate, item = self._resolve(crate, target["id"])
            if item and "plain" in item["inner"].get("struct", {}).get("kind", {}):
                yield from self._item(crate, item, path)

    def _impl(self, crate: Any, impl: Any, path: str, name: str) -> Iterator[str]:
        if impl["trait"] is None:
            yield from self._children(crate, impl["items"], path, name)
            return
        if impl["blanket_impl"] or impl["is_negative"]:
            return
        render = Signatures(crate).render
        trait = render(impl["trait"])
        if impl["is_synthetic"]:
            if trait in AUTO_TRAITS:
                yield f"{path}: {trait}"
        elif trait not in UNSTABLE_TRAITS:
            # Rustdoc also lists `impl From<A> for B` under A, but only if both are in one crate.
            target = render(impl["for"])
            is_own = target.partition("<")[0] == name
            header = f"impl{render(impl['generics'])} {trait} for {path + ' as ' if is_own else ''}{target}"
            if is_own or not self._is_workspace_type(crate, impl["for"]):
                yield header
                for item in _items(crate, impl["items"]):
                    if associated := item["inner"].get("assoc_type"):
                        yield f"{header}: {item['name']} = {render(associated['type'])}"

    def _is_workspace_type(self, crate: Any, ty: Any) -> bool:
        summary = crate["paths"].get(str(ty.get("resolved_path", {}).get("id")))
        return summary is not None and (summary["kind"], *summary["path"]) in self.definitions

    def _item(self, crate: Any, item: Any, path: str) -> Iterator[str]:
        render = Signatures(crate).render
        ((kind, body),) = item["inner"].items()
        name, exported_name = item["name"], path.rpartition("::")[2]
        yield path
        if exported_name != name and kind in {"struct", "enum", "trait", "type_alias"}:
            yield f"{exported_name}{ALIAS}{name}"
        if kind == "type_alias":
            yield from self._aliased_struct(crate, body, path)
        match kind:
            case "module":
                yield from self._children(crate, body["items"], path, name)
            case "function" | "struct_field":
                yield f"{path}: {render(body)}"
            case "constant" | "static" | "assoc_const" | "type_alias":
                yield f"{path}: {kind} {render(body['type'])}"
            case "assoc_type":
                yield f"{path}: type {render(body['bounds'])}"
            case "struct" | "enum" | "variant":
                yield f"{path}: {kind}{render(body.get('generics'))}"
                members, has_private = _members(body)
                if not has_private and "non_exhaustive" not in item["attrs"]:
                    yield f"{path}: all members are public"
                yield from self._children(crate, members + body.get("impls", []), path, name)
            case "trait":
                yield f"{path}: trait{render(body['generics'])} {render(body['bounds'])}"
                if body["is_dyn_compatible"]:
                    yield f"{path}: dyn compatible"
                yield from self._children(crate, body["items"] + body["implementations"], path, name)
                for member in filter(_is_required, _items(crate, body["items"])):
                    yield f"{path}{REQUIRES}{member['name']}"


def _items(crate: Any, identifiers: list[int | None]) -> list[Any]:
    return [crate["index"][str(one)] for one in identifiers if str(one) in crate["index"]]


def _members(body: Any) -> tuple[list[int | None], bool]:
    """Returns the public fields or variants, and whether there are others."""
    match body:
        case {"variants": variants}:
            return variants, body["has_stripped_variants"]
        case {"kind": {"tuple": fields}}:
            return fields, None in fields
        case {"kind": {"plain": named} | {"struct": named}}:
            return named["fields"], named["has_stripped_fields"]
    return [], False


def _is_required(member: Any) -> bool:
    match member["inner"]:
        case {"function": {"has_body": False}} | {"assoc_type": {"type": None}} | {"assoc_const": {"value": None}}:
            return True
    return False
