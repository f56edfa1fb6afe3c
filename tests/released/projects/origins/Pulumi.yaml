name: origins
runtime: yaml
config:
  forge:permissions: { value: { all: true } }
resources:
  created:
    type: forge:Label
    properties: { name: bug, color: 00aabb }
  imported:
    type: forge:Label
    properties: { name: docs, color: 00aabb }
    options: { import: existing }
