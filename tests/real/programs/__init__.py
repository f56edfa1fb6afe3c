"""Python and TypeScript programs that import generated SDKs."""
