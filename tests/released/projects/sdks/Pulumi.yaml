name: sdks
runtime: yaml
config:
  embedded:permissions: { value: { all: true } }
  cloned:permissions: { value: { all: true } }
  farm:permissions: { value: { all: true } }
resources:
  embedded: { type: embedded:Field, properties: { yield: high } }
  cloned: { type: cloned:Field, properties: { yield: high } }
  # Java reserves the name `yield`.
  farm: { type: farm:Field, properties: { yieldValue: high } }
