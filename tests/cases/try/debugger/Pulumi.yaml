name: app
runtime: yaml
resources:
  paused:
    type: denobridge:Script
    properties: { path: paused.ts, props: {} }
outputs:
  id: ${paused.id}
