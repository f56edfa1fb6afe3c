"""Renders rustdoc JSON as signatures without module paths or parameter names."""

from collections.abc import Iterable
from typing import Any


class Signatures:
    def __init__(self, crate: Any) -> None:
        self.paths = crate["paths"]

    def join(self, nodes: Iterable[Any], separator: str = ", ") -> str:
        return separator.join(map(self.render, nodes))

    def bounds(self, nodes: Iterable[Any]) -> str:
        return " + ".join(sorted(map(self.render, nodes)))

    def render(self, node: Any) -> str:
        match node:
            case None:
                return ""
            case str():
                return node
            case {"path": written, "id": identifier, "args": arguments}:
                known = self.paths.get(str(identifier))
                name = known["path"][-1] if known else written.split("::")[-1]
                return f"{name}{self.render(arguments)}"
            case {"angle_bracketed": {"args": arguments, "constraints": constraints}}:
                return f"<{self.join(arguments + constraints)}>" if arguments or constraints else ""
            case {"name": name, "binding": binding}:
                return f"{name} = {self.render(binding)}"
            case {"borrowed_ref": {"lifetime": lifetime, "is_mutable": mutable, "type": target}}:
                return f"&{lifetime + ' ' if lifetime else ''}{'mut ' * mutable}{self.render(target)}"
            case {"raw_pointer": {"is_mutable": mutable, "type": target}}:
                return f"*{'mut' if mutable else 'const'} {self.render(target)}"
            case {"tuple": elements}:
                return f"({self.join(elements)})"
            case {"slice": element}:
                return f"[{self.render(element)}]"
            case {"array": {"type": element, "len": length}}:
                return f"[{self.render(element)}; {length}]"
            case {"impl_trait": bounds}:
                return f"impl {self.bounds(bounds)}"
            case {"dyn_trait": {"traits": traits}}:
                return f"dyn {self.bounds(traits)}"
            case {"qualified_path": {"self_type": owner, "name": name}}:
                return f"{self.render(owner)}::{name}"
            case {"trait": trait}:
                return ("?" if node.get("modifier") == "maybe" else "") + self.render(trait)
            case {"sig": {"inputs": inputs, "output": output}, "header": header}:
                qualifiers = "async " * header["is_async"] + "unsafe " * header["is_unsafe"]
                call = self.render({"inputs": [ty for _, ty in inputs], "output": output})
                return f"{qualifiers}fn{self.render(node.get('generics'))}{call}"
            case {"inputs": inputs, "output": output}:
                return f"({self.join(inputs)})" + (f" -> {self.render(output)}" if output else "")
            case {"params": parameters, "where_predicates": predicates}:
                named = [one for one in parameters if not one["name"].startswith("impl ")]
                return f"<{self.join(named + predicates)}>" if named or predicates else ""
            case {"name": subject, "kind": {"type": {"bounds": bounds}}} | {"type": subject, "bounds": bounds}:
                return self.render(subject) + (f": {self.bounds(bounds)}" if bounds else "")
            case {"lifetime": lifetime, "outlives": bounds}:
                return f"{lifetime}: {self.bounds(bounds)}"
            case {"name": text, "kind": _} | {"expr": text}:
                return str(text)
            case list():
                return self.bounds(node)
            case dict() if len(node) == 1:
                return self.join(node.values())
        raise ValueError(f"unsupported rustdoc JSON: {node}")
