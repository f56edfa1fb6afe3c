package main

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
)

// nodeRuntime supports TypeScript projects. Pulumi's runtime type-checks them with its bundled ts-node.
type nodeRuntime struct{}

// nodePackage is the content of a package.json.
type nodePackage struct {
	Name            string
	Dependencies    map[string]string
	DevDependencies map[string]string
	Pulumi          *sdkPlugin
}

func readNodePackage(folder string) (nodePackage, error) {
	var manifest nodePackage
	err := readJSON(filepath.Join(folder, "package.json"), &manifest)
	return manifest, err
}

func (p nodePackage) allDependencies() map[string]string {
	all := map[string]string{}
	maps.Copy(all, p.DevDependencies)
	maps.Copy(all, p.Dependencies)
	return all
}

func (nodeRuntime) link(project *pulumirpc.ProgramInfo, sdk string) error {
	linked, err := readNodePackage(resolve(project.RootDirectory, sdk))
	if err != nil {
		return err
	}
	file := filepath.Join(project.ProgramDirectory, "package.json")
	manifest := map[string]any{}
	if err := readJSON(file, &manifest); err != nil {
		return err
	}
	dependencies, found := manifest["dependencies"].(map[string]any)
	if !found {
		dependencies = map[string]any{}
		manifest["dependencies"] = dependencies
	}
	dependencies[linked.Name] = "file:" + sdk
	content, err := json.MarshalIndent(manifest, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(file, append(content, '\n'), 0o600)
}

func (nodeRuntime) install(ctx context.Context, project *pulumirpc.ProgramInfo) error {
	return installNodeDependencies(ctx, project.ProgramDirectory, filepath.Join(project.ProgramDirectory, "node_modules"))
}

// installNodeDependencies links the dependencies of the package in a folder into `modules`. It ignores version ranges.
func installNodeDependencies(ctx context.Context, folder, modules string) error {
	manifest, err := readNodePackage(folder)
	if err != nil {
		return err
	}
	for name, version := range manifest.allDependencies() {
		target, isLocal := strings.CutPrefix(version, "file:")
		if isLocal {
			target = resolve(folder, target)
			err = buildNodeSDK(ctx, target, modules)
		} else {
			target, err = tool(filepath.Join("languages/node_modules", name))
		}
		if err == nil {
			err = replaceLink(target, filepath.Join(modules, name))
		}
		if err != nil {
			return fmt.Errorf("failed to install %s: %w", name, err)
		}
	}
	return nil
}

// buildNodeSDK replaces an SDK's install script. It skips the type check, which `cargo xtask languages` runs.
func buildNodeSDK(ctx context.Context, sdk, modules string) error {
	if err := installNodeDependencies(ctx, sdk, modules); err != nil {
		return err
	}
	// Pulumi deletes this file when it generates the SDK again.
	built := filepath.Join(sdk, "bin", "package.json")
	if exists(built) {
		return nil
	}
	compiler, err := tool("languages/node_modules/typescript/bin/tsc")
	if err != nil {
		return err
	}
	// Without the declarations of its dependencies, the compiler emits the same files in half the time.
	err = run(ctx, "node", compiler, "--project", sdk, "--noCheck", "--noResolve", "--lib", "es2022")
	if err != nil {
		return err
	}
	return os.Link(filepath.Join(sdk, "package.json"), built)
}

func replaceLink(target, link string) error {
	if err := os.MkdirAll(filepath.Dir(link), 0o700); err != nil {
		return err
	}
	if err := os.Remove(link); err != nil && !os.IsNotExist(err) {
		return err
	}
	return os.Symlink(target, link)
}

func (nodeRuntime) plugins(project *pulumirpc.ProgramInfo) ([]sdkPlugin, error) {
	manifest, err := readNodePackage(project.ProgramDirectory)
	if err != nil {
		return nil, err
	}
	var plugins []sdkPlugin
	for name := range manifest.allDependencies() {
		installed, err := readNodePackage(filepath.Join(project.ProgramDirectory, "node_modules", name))
		if err != nil && !os.IsNotExist(err) {
			return nil, err
		}
		if installed.Pulumi != nil && installed.Pulumi.Name != "" {
			plugins = append(plugins, *installed.Pulumi)
		}
	}
	return plugins, nil
}

func (nodeRuntime) launcher(ctx context.Context, request *pulumirpc.RunRequest) (*exec.Cmd, error) {
	script := filepath.Join(request.Info.ProgramDirectory, "node_modules/@pulumi/pulumi/cmd/run")
	if !exists(script) {
		return nil, fmt.Errorf("%s does not exist\nhint: run `pulumi install`", script)
	}
	command := exec.CommandContext(ctx, "node", script, "--root-directory", request.Info.RootDirectory)
	if request.DryRun {
		command.Args = append(command.Args, "--dry-run")
	}
	command.Env = append(os.Environ(), "PULUMI_NODEJS_TYPESCRIPT=true")
	return command, nil
}
