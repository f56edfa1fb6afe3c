"""Gitea with SQLite and one administrator."""

import base64
import getpass

from harness.sandbox import Sandbox, free_port, tool
from harness.servers.http_api import HttpApi

USERNAME = "root"
PASSWORD = "hidden-gitea-password"

_SETTINGS = """
RUN_USER = {user}
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
ROOT_URL = http://127.0.0.1:{port}/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
SQLITE_TIMEOUT = 30000
[security]
INSTALL_LOCK = true
; Gitea hashes the password of every request, so one iteration saves time.
PASSWORD_HASH_ALGO = pbkdf2$1$32
[cron.update_checker]
ENABLED = false
"""


class Gitea(HttpApi):
    def __init__(self, sandbox: Sandbox) -> None:
        credentials = base64.b64encode(f"{USERNAME}:{PASSWORD}".encode()).decode()
        super().__init__(free_port(), {"Authorization": f"Basic {credentials}"})
        folder = sandbox.mkdir("gitea")
        (folder / "custom/conf").mkdir(parents=True)
        (folder / "custom/conf/app.ini").write_text(_SETTINGS.format(user=getpass.getuser(), port=self.port))
        executable = tool("gitea/bin/gitea")
        # Gitea needs the Git from its own environment.
        env = {"PATH": f"{executable.parent}:{sandbox.env['PATH']}", "USER": getpass.getuser()}
        command = [str(executable), "-w", str(folder)]
        account = [f"--username={USERNAME}", f"--password={PASSWORD}", "--email=root@example.org"]
        for arguments in (
            ["migrate"],
            ["admin", "user", "create", "--admin", "--must-change-password=false", *account],
        ):
            sandbox.run([*command, *arguments], cwd=folder, env=env)
        sandbox.serve([*command, "web"], lambda: self.call("GET", "/api/healthz"), env=env)
