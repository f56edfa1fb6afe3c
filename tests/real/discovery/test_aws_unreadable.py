"""Imports AWS objects that the provider cannot read in full."""

import io
import json
import zipfile

import pytest

from discovery.importer import Importer, type_statuses
from discovery.test_aws import SETTINGS
from harness.servers.http_api import Response
from harness.servers.moto import Moto

TRUST = {"Effect": "Allow", "Principal": {"Service": "lambda.amazonaws.com"}, "Action": "sts:AssumeRole"}
ENVIRONMENT = {"DB_PASS": "hidden-database-pass", "STRIPE_KEY": "hidden-stripe-key"}
CLIENT_SECRET = "hidden-client-secret"
SECRET_VARIABLE = "aws_cloudwatch_event_connection_billing_oauth_client_parameters_client_secret"
IDS = """
aws_lambda_function.worker worker
aws_key_pair.deploy "deploy"  # The server only returns a fingerprint.
aws_iam_openid_connect_provider.ci arn:aws:iam::123456789012:oidc-provider/ci.example.test
aws_cloudwatch_event_connection.billing billing
"""


@pytest.fixture(scope="module")
def moto(own_session):
    server = own_session.shared(Moto)
    server.aws("ec2", "create_key_pair", KeyName="deploy")
    issuer = {"Url": "https://ci.example.test", "ClientIDList": ["sts"], "ThumbprintList": ["a" * 40]}
    server.aws("iam", "create_open_id_connect_provider", **issuer)

    archive = io.BytesIO()
    with zipfile.ZipFile(archive, "w") as files:
        files.writestr("main.py", "")
    policy = json.dumps({"Version": "2012-10-17", "Statement": [TRUST]})
    role = server.aws("iam", "create_role", RoleName="worker", AssumeRolePolicyDocument=policy)["Role"]["Arn"]
    code = {"Runtime": "python3.12", "Handler": "main.run", "Code": {"ZipFile": archive.getvalue()}}
    server.aws(
        "lambda", "create_function", FunctionName="worker", Role=role, Environment={"Variables": ENVIRONMENT}, **code
    )

    oauth = {
        "AuthorizationEndpoint": "https://login.invalid/token",
        "HttpMethod": "POST",
        "ClientParameters": {"ClientID": "billing-client", "ClientSecret": CLIENT_SECRET},
        "OAuthHttpParameters": {"BodyParameters": [{"Key": "scope", "Value": "invoices", "IsValueSecret": False}]},
    }
    authorization = {"AuthorizationType": "OAUTH_CLIENT_CREDENTIALS", "AuthParameters": {"OAuthParameters": oauth}}
    server.aws("events", "create_connection", Name="billing", **authorization)
    return server


@pytest.fixture
def tools(tools_for, moto):
    return tools_for("aws_vpc")


@pytest.mark.guard
@pytest.mark.parametrize("target", ["terraform", "yaml"])
@pytest.mark.warns("has a placeholder")
def test_ignores_unreadable_arguments(tools, target):
    tools.write("ids.txt", IDS)
    importer = Importer(tools, "aws", target)
    output = importer.write_with_secret(SECRET_VARIABLE, CLIENT_SECRET, *SETTINGS, "--ids=ids.txt", "--readable-text")

    assert "4 to import" in output
    assert "cannot read `public_key`" in output
    assert "billing-client" in importer.code()
    assert "https://ci.example.test" in importer.code()
    assert "sha256" not in importer.code().lower()
    assert importer.leaks(*ENVIRONMENT.values()) == []
    assert [(name.rpartition(".")[2], action) for name, action in importer.changes().items()] == [("billing", "update")]


@pytest.mark.guard
def test_scan_reports_denied_objects_and_respects_ranges(tools, moto, monkeypatch):
    moto.aws("secretsmanager", "create_secret", Name="denied")
    denial = Response(400, [], b'{"__type": "AccessDeniedException"}')
    send = moto.send
    monkeypatch.setattr(
        moto, "send", lambda request: denial if moto.describe(request) == "GetResourcePolicy" else send(request)
    )

    report = Importer(tools, "aws").scan(*SETTINGS, "--type=aws_secretsmanager_secret,aws_s3_bucket")
    assert type_statuses(report) == {"aws_secretsmanager_secret": "failed", "aws_s3_bucket": "searched"}
