"""A filesystem mirror that offers each installed provider under any version, to simulate upgrades."""

import platform
import sys

from isolation import write_cli_config

from harness.sandbox import provider_binary
from harness.session import Session

_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
_PLATFORM = f"{sys.platform}_{_ARCHITECTURES.get(platform.machine(), platform.machine())}"


class Mirror:
    """The layout is also that of the Go bridge's provider cache, because the Go bridge does not read mirrors."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self.directory = session.mkdir("versions")
        self.cli_config = session.mkdir("versions-config") / "terraformrc"
        write_cli_config(self.cli_config, mirror=self.directory)

    def publish(self, provider: str, version: str) -> str:
        """Add a version and return the provider's address."""
        address = f"registry.opentofu.org/hashicorp/{provider}"

        def link() -> None:
            package = self.directory / address / version / _PLATFORM
            package.mkdir(parents=True)
            (package / f"terraform-provider-{provider}_v{version}").symlink_to(provider_binary(provider))

        self._session.once((address, version), link)
        return address
