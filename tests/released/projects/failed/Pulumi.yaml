name: failed
runtime: yaml
config:
  classic:folder: { value: . }
  everything:folder: { value: . }
resources:
  failedUpdate:
    type: classic:Server
    properties: { name: resized, size: 1 }
  # The second deployment adds these resources.
  failedSdkCreate:
    type: classic:Server
    properties: { name: partial, fail: create after }
  failedFrameworkCreate:
    type: everything:Life
    properties: { name: partial, fail: create after }
  failedScriptCreate:
    type: denobridge:Script
    properties:
      path: ../tests/scripts/record.ts
      props: { file: record.json, fail: after create }
      permissions: { allow: [read, write, env=RECORD_TRACE] }
