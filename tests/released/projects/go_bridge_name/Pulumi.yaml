name: go-bridge-name
runtime: yaml
config:
  classic:folder: { value: . }
  everything:folder: { value: . }
resources:
  life:
    type: everything:Life
    properties: { name: life, size: 1, passwordWo: first password, passwordWoVersion: 1 }
  server:
    type: classic:Server
    properties: { name: web, size: 1, password: server password }
