name: plain
runtime: yaml
variables:
  login:
    fn::invoke:
      function: vault:getLogin
      arguments: { user: admin }
outputs:
  user: ${login.user}
  token: ${login.token}
