name: launcher
runtime: yaml
config:
  site:permissions: { value: { allow: [read, write] } }
resources:
  home:
    type: site:Upload
    properties: { folder: pulumi, source: public }
