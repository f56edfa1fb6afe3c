name: platforms
runtime: yaml
resources:
  static: { type: time:Static, properties: { rfc3339: "2026-01-02T03:04:05Z" } }
