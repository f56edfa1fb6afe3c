"""Declares files with a dynamic provider."""

import os

from dynamic_provider import FileProvider
from pulumi import dynamic


class File(dynamic.Resource):  # type: ignore[misc]
    """Pulumi requires a subclass."""


types = [type(f"FileProvider{index}", (FileProvider,), {}) for index in range(int(os.environ["TYPE_COUNT"]))]
providers = [provider_type() for provider_type in types]

for index in range(int(os.environ["FILE_COUNT"])):
    provider = providers[index % len(providers)]
    File(provider, f"file{index}", {"path": f"files/{index}", "text": os.environ["FILE_TEXT"]})
