"""Install conda-forge packages into a directory, without conda or micromamba.

`cargo xtask tools` runs this script. The versions are pinned in `crates/xtask/src/tools/catalog.rs`.
"""

import argparse
import asyncio
import os
from pathlib import Path

import rattler


async def install(prefix: Path, specs: list[str]) -> None:
    records = await rattler.solve(["conda-forge"], specs, virtual_packages=rattler.VirtualPackage.detect())
    await rattler.install(records, prefix, execute_link_scripts=False, show_progress=False)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("prefix", type=Path, help="directory to install into")
    parser.add_argument("specs", nargs="+", metavar="NAME==VERSION")
    arguments = parser.parse_args()
    asyncio.run(install(arguments.prefix.resolve(), arguments.specs))
    # Skip interpreter finalization, which races with py-rattler's worker threads and can crash.
    # See https://github.com/PyO3/pyo3-async-runtimes/issues/40.
    os._exit(0)


if __name__ == "__main__":
    main()
