name: docs
runtime: yaml
resources:
  server: { type: classic:Server, properties: { name: web } }
