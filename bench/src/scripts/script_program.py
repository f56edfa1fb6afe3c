"""Declares files with the generated SDK of `file.ts`."""

import os

import pulumi_glue  # type: ignore[import-not-found]

for index in range(int(os.environ["FILE_COUNT"])):
    pulumi_glue.File(f"file{index}", path=f"files/{index}", text=os.environ["FILE_TEXT"])
