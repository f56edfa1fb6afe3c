name: migration
runtime: yaml
resources:
  first: { type: everything:Life, properties: { name: a, size: 1 } }
