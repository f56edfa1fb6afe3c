name: standalone
runtime: yaml
variables:
  thing:
    fn::invoke:
      function: demo:getThing
      options: { version: 1.0.0 }
outputs:
  text: ${thing.text}
