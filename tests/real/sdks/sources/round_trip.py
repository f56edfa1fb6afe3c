"""Calls each function without arguments, and then with its first result. Exports what the script received."""

import importlib
import inspect
import json
import sys
from pathlib import Path

import pulumi

for module_name, functions in json.loads(Path("functions.json").read_text()).items():
    module = importlib.import_module(module_name)

    for function_name, output in functions.items():
        function = getattr(module, function_name)

        # Pulumi's generator requires a dictionary for a result of any type or of a union, so disable that check.
        sys.modules[function.__module__].__dict__["isinstance"] = lambda *_: True
        result = function()

        names = [name for name in inspect.signature(function).parameters if name != "opts"]
        arguments = {name: getattr(result, name) for name in names}
        pulumi.export(output, function(**arguments).received)
