name: reset
runtime: yaml
config:
  forge:permissions: { value: { all: true } }
resources:
  bug:
    type: forge:Label
    properties: { name: bug, color: 00aabb, priority: 7 }
