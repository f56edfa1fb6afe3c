name: app
runtime: yaml
config:
  glue:permissions: { value: { all: true } }
resources:
  job:
    type: glue:Job
    properties: { name: first }
    options: { aliases: ["urn:pulumi:dev::app::pulumi-python:dynamic:Resource::job"] }
  database:
    type: glue:Database
    properties: { name: orders }
    options: { aliases: ["urn:pulumi:dev::app::command:local:Command::database"] }
  site:
    type: glue:Folder
    properties: { name: site }
