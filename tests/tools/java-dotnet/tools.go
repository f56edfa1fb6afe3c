//go:build tools

// Package tools pins Pulumi's language hosts for Java and .NET, which `cargo xtask languages` runs. Shared modules have
// the versions of the Pulumi CLI, so that the builds share a cache.
package tools

import (
	_ "github.com/pulumi/pulumi-dotnet/pulumi-language-dotnet/v3"
	_ "github.com/pulumi/pulumi-java/pkg/cmd/pulumi-language-java"
)
