name: runtime
runtime: yaml
resources:
  typed:
    type: demo:Thing
    properties: { serial: 0 }
    options: { deleteBeforeReplace: true }
  generic:
    type: denobridge:Script
    properties:
      path: pkg/thing.ts
      props: { serial: 1 }
      permissions: { allow: [read, write] }
