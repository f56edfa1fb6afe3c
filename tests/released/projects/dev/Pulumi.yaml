name: dev
runtime: yaml
config:
  site:permissions: { value: { allow: [read, write] } }
resources:
  home:
    type: site:Page
    properties: { path: pulumi.txt, text: first }
