name: exact-types
runtime: yaml
