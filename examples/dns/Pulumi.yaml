# pulumi config set denobridge:config '{"api": "http://127.0.0.1:8053"}'
# pulumi config set --secret denobridge:sensitiveConfig '{"token": "open sesame"}'
name: dns
runtime: yaml
config:
  host: { type: string, default: "127.0.0.1:8053" }
  address: { type: string, default: 192.0.2.1 }
variables:
  permissions: { allow: ["net=${host}"] }
  label:
    fn::invoke:
      function: denobridge:callScript
      arguments: { path: names.ts, function: label, arguments: [WWW] }
  reverse:
    fn::invoke:
      function: denobridge:callScript
      arguments: { path: names.ts, function: reverse, arguments: ["${address}"] }
  zone:
    fn::invoke:
      function: denobridge:getScript
      arguments:
        path: zone.ts
        permissions: ${permissions}
        # Depends on the record, so the lookup runs after it is created.
        props: { zone: "${www.props.zone}" }
  session:
    fn::invoke:
      function: denobridge:openScript
      arguments:
        path: session.ts
        permissions: ${permissions}
        props: { zone: example.org }
resources:
  www:
    type: denobridge:Script
    properties:
      path: record.ts
      permissions: ${permissions}
      props: { zone: example.org, name: "${label}", type: A, value: "${address}" }
  flush:
    type: denobridge:ScriptAction
    properties:
      path: flush.ts
      permissions: ${permissions}
      props: { zone: example.org, servers: [ns1, ns2] }
      triggers: ["${www.props.value}"]
outputs:
  name: ${www.state.fqdn}
  reverse: ${reverse}
  session: ${session.sensitiveResult.token}
  records: ${zone.result.records}
