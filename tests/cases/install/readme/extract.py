"""Turn the code blocks of a Markdown file into one shell script.

Shell blocks run as written. Every other block must start with a comment that names its file. Diagrams
are skipped. The option `--all` includes the blocks that need a language host or a registry, and
`--checkout` those that run in a checkout.
"""

import re
import shlex
import sys
from pathlib import Path

BLOCK = re.compile(r"^(?:<!-- ([\w ]+) -->\n)?```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
CONDITIONS = {"--all": "needs a language host or a registry", "--checkout": "runs in the checkout"}


def commands(language: str, code: str) -> str:
    if language == "sh":
        return code
    header = re.match(r"(?://|#) ([\w./-]+)\n", code)
    if header is None:
        sys.exit(f"this example does not name its file:\n{code}")
    path = Path(header[1])
    return f"mkdir -p {path.parent}\nprintf %s {shlex.quote(code)} > {path}\n"


conditions = {""} | {condition for option, condition in CONDITIONS.items() if option in sys.argv}

for condition, language, code in BLOCK.findall(Path(sys.argv[1]).read_text()):
    if condition in conditions and language != "text":
        print(commands(language, code))
