from functools import partial

import pytest

from harness.workspace import Workspace
from scripts.pulumi_host import PulumiHost
from scripts.terraform_host import TerraformHost

HOSTS = {
    "terraform": partial(TerraformHost, executable="terraform"),
    "opentofu": partial(TerraformHost, executable="tofu"),
    "pulumi": PulumiHost,
}


@pytest.fixture(params=HOSTS)
def host(request, session):
    with Workspace(session, []) as workspace:
        yield HOSTS[request.param](workspace)
