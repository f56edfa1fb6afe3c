name: openapi
runtime: yaml
config:
  forge:permissions: { value: { all: true } }
resources:
  bug:
    type: forge:Tag
    properties: { name: bug, color: 00AABB }
