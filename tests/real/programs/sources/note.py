import pulumi
import pulumi_notes as notes

config = pulumi.Config()
provider = notes.Provider("notes", permissions={"allow": ["read", "write"]})
note = notes.Note(
    "note",
    file_path=config.require("file"),
    text=config.require("text"),
    opts=pulumi.ResourceOptions(provider=provider),
)
pulumi.export("length", note.text_length)
