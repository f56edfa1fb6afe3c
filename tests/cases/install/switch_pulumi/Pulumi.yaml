name: switched
runtime: yaml
resources:
  now:
    type: time:Static
