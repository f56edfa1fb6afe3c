"""Declares files with the generated SDK of the tutorial's script."""

import os

import pulumi_glue  # type: ignore[import-not-found]

types = [getattr(pulumi_glue, f"File{index}") for index in range(int(os.environ["TYPE_COUNT"]))]

for index in range(int(os.environ["FILE_COUNT"])):
    file = types[index % len(types)]
    file(f"file{index}", path=f"files/{index}", text=os.environ["FILE_TEXT"])
