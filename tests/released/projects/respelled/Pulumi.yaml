name: respelled
runtime: yaml
config:
  embedded:permissions: { value: { all: true } }
  cloned:permissions: { value: { all: true } }
resources:
  embedded:
    type: embedded:Queue
    properties: { name: embedded, limits: [{ max_size: 50, labels: {} }] }
  cloned:
    type: cloned:Queue
    properties: { name: cloned, source: { fn::toJSON: "${embedded.shards}" } }
  last:
    type: embedded:Queue
    properties: { name: last, source: { fn::toJSON: "${cloned.shards}" } }
