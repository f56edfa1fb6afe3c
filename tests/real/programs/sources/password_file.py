import pulumi
import pulumi_local as local
import pulumi_random as random

config = pulumi.Config()
password = random.Password("password", length=config.require_int("length"), special=False)
file = local.File("file", filename=config.require("file"), content=password.result, file_permission="0600")
pulumi.export("password", password.result)
pulumi.export("permission", file.file_permission)
