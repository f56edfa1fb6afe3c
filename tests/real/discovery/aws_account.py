"""Fills an AWS emulator through boto3, so that no state knows the objects."""

import json

from harness.servers.moto import Moto

SECRET = "hidden-parameter-value"

TYPES = [
    f"aws_{name}"
    for name in (
        *("vpc", "subnet", "security_group", "vpc_security_group_ingress_rule", "internet_gateway", "route_table"),
        *("route", "route_table_association", "ebs_volume", "iam_role", "iam_role_policy", "iam_policy", "iam_user"),
        *("iam_role_policy_attachment", "sqs_queue", "sns_topic", "sns_topic_policy", "cloudwatch_log_group"),
        *("ssm_parameter", "dynamodb_table", "secretsmanager_secret", "ecr_repository", "kms_key", "route53_zone"),
        *("route53_record", "s3_bucket"),
    )
]


def _policy(**statement: object) -> str:
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **statement}]})


def _named(kind: str, name: str) -> list[object]:
    return [{"ResourceType": kind, "Tags": [{"Key": "Name", "Value": name}]}]


def create_network(moto: Moto) -> dict[str, str]:
    """Return the IDs of the new objects."""
    vpc = moto.aws("ec2", "create_vpc", CidrBlock="10.0.0.0/16", TagSpecifications=_named("vpc", "main"))["Vpc"][
        "VpcId"
    ]
    subnet = moto.aws("ec2", "create_subnet", VpcId=vpc, CidrBlock="10.0.1.0/24")["Subnet"]["SubnetId"]
    group = moto.aws("ec2", "create_security_group", VpcId=vpc, GroupName="web", Description='Say "${hi}"')["GroupId"]
    rule = {"IpProtocol": "tcp", "FromPort": 443, "ToPort": 443, "IpRanges": [{"CidrIp": "10.0.0.0/8"}]}
    moto.aws("ec2", "authorize_security_group_ingress", GroupId=group, IpPermissions=[rule])
    gateway = moto.aws("ec2", "create_internet_gateway")["InternetGateway"]["InternetGatewayId"]
    moto.aws("ec2", "attach_internet_gateway", InternetGatewayId=gateway, VpcId=vpc)
    created = moto.aws("ec2", "create_route_table", VpcId=vpc, TagSpecifications=_named("route-table", "public"))
    table = created["RouteTable"]["RouteTableId"]
    moto.aws("ec2", "create_route", RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", GatewayId=gateway)
    moto.aws("ec2", "associate_route_table", RouteTableId=table, SubnetId=subnet)
    return {"vpc": vpc, "subnet": subnet, "group": group, "table": table}


def create_all(moto: Moto) -> dict[str, str]:
    """Create an object of each of `TYPES`. Unrelated objects share the name `app`."""
    ids = create_network(moto)
    moto.aws("ec2", "create_volume", AvailabilityZone="us-east-1a", Size=1, TagSpecifications=_named("volume", "app"))
    moto.aws("s3", "create_bucket", Bucket="assets")
    moto.aws("s3", "put_object", Bucket="assets", Key="index.html", Body=b"")
    trust = _policy(Action="sts:AssumeRole", Principal={"Service": "ec2.amazonaws.com"})
    read = _policy(Action="s3:GetObject", Resource="arn:aws:s3:::assets/*")
    moto.aws("iam", "create_role", RoleName="app", AssumeRolePolicyDocument=trust)
    moto.aws("iam", "put_role_policy", RoleName="app", PolicyName="inline", PolicyDocument=read)
    policy = moto.aws("iam", "create_policy", PolicyName="read", PolicyDocument=read)["Policy"]["Arn"]
    moto.aws("iam", "attach_role_policy", RoleName="app", PolicyArn=policy)
    moto.aws("iam", "create_user", UserName="app")
    moto.aws("sqs", "create_queue", QueueName="jobs")
    moto.aws("sns", "create_topic", Name="events")
    moto.aws("logs", "create_log_group", logGroupName="app")
    moto.aws("ssm", "put_parameter", Name="/app/key", Type="SecureString", Value=SECRET)
    moto.aws(
        "dynamodb",
        "create_table",
        TableName="app",
        BillingMode="PAY_PER_REQUEST",
        KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
    )
    moto.aws("secretsmanager", "create_secret", Name="database", SecretString=SECRET)
    moto.aws("ecr", "create_repository", repositoryName="app")
    moto.aws("kms", "create_key", Description="data", KeyUsage="ENCRYPT_DECRYPT")
    # moto returns no usage for this key, so its plan would replace it.
    ids["replaced_key"] = moto.aws("kms", "create_key")["KeyMetadata"]["KeyId"]
    zone = moto.aws("route53", "create_hosted_zone", Name="example.test", CallerReference="a")["HostedZone"]["Id"]
    record = {"Name": "www.example.test.", "Type": "A", "TTL": 60, "ResourceRecords": [{"Value": "10.0.0.1"}]}
    changes = {"Changes": [{"Action": "CREATE", "ResourceRecordSet": record}]}
    moto.aws("route53", "change_resource_record_sets", HostedZoneId=zone, ChangeBatch=changes)
    return ids | {"zone": zone.rpartition("/")[2]}
