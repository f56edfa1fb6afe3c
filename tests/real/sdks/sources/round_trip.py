"""Calls each function without arguments, and then with its first result. Exports what the script received."""

import importlib
import inspect
import json
from pathlib import Path

import pulumi

for module_name, functions in json.loads(Path("functions.json").read_text()).items():
    module = importlib.import_module(module_name)

    for function_name, output in functions.items():
        function = getattr(module, function_name)
        result = function()

        names = [name for name in inspect.signature(function).parameters if name != "opts"]
        arguments = {name: getattr(result, name) for name in names}
        pulumi.export(output, function(**arguments).received)
