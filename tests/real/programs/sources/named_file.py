import pulumi
import pulumi_local as local
import pulumi_random as random

config = pulumi.Config()
release = config.require("release")
suffix = random.Id(
    "suffix",
    byte_length=8,
    keepers={"release": release},
    opts=pulumi.ResourceOptions(delete_before_replace=config.get_bool("deleteSuffixFirst")),
)
local.File(
    "file",
    filename=pulumi.Output.concat(config.require("folder"), "/config-", suffix.hex),
    content=release,
    opts=pulumi.ResourceOptions(delete_before_replace=config.get_bool("deleteFileFirst")),
)
