"""Fills moto through boto3, for the benchmark of `denobridge import`.

Prints one line of JSON with the folder and the environment, then keeps the server running until stdin closes.
"""

import argparse
import json
import sys

from harness.servers.moto import Moto
from harness.session import Session
from harness.workspace import GO_TUNING, Workspace
from migrate.tools import Tools

_PROVIDER = 'provider "aws" {\nskip_metadata_api_check = true\n}\n'
_POLICY = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]})

# Terraform generates valid code for these types, so its plan reads every object.
_TYPES = ("aws_cloudwatch_log_group", "aws_ecr_repository", "aws_iam_policy", "aws_iam_user")


def _main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("count", type=int, help="the number of objects of each of the four types")
    count = parser.parse_args().count
    with Session() as session, Workspace(session, _TYPES) as workspace:
        tools, moto = Tools(workspace), session.shared(Moto)
        for name in (f"service-{index}" for index in range(count)):
            moto.aws("logs", "create_log_group", logGroupName=name)
            moto.aws("ecr", "create_repository", repositoryName=name)
            moto.aws("iam", "create_policy", PolicyName=name, PolicyDocument=_POLICY)
            moto.aws("iam", "create_user", UserName=name)
        lists = (f'list "{name}" "all" {{\nprovider = aws\nlimit = {count}\n}}\n' for name in _TYPES)
        tools.write("project/all.tfquery.hcl", "".join(lists))
        tools.write("project/main.tf", _PROVIDER)
        tools.terraform("project", "init")
        # Users do not have the settings that speed up the tests.
        for name in (*GO_TUNING, "TF_DISABLE_PLUGIN_TLS", "TF_LOG_SDK"):
            workspace.env.pop(name, None)
        print(
            json.dumps({"directory": str(tools.root / "project"), "env": dict(workspace.env), "types": _TYPES}),
            flush=True,
        )
        sys.stdin.read()


if __name__ == "__main__":
    _main()
