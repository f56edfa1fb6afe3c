name: embedded-rest
runtime: yaml
config:
  classic:folder: { value: . }
  site:permissions: { value: { all: true } }
resources:
  bug:
    type: site:Label
    properties: { color: 00aabb }
  # The second deployment fails to update these resources.
  failedLabel:
    type: site:Label
    properties: { color: ccddee, password: first password }
  failedServer:
    type: classic:Server
    properties: { name: resized, size: 1 }
