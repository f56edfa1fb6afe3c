package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/BurntSushi/toml"
	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
)

// pythonRuntime supports projects with a requirements.txt and their own virtual environment.
type pythonRuntime struct{}

// Matches the package name at the start of a requirement.
var requirementName = regexp.MustCompile(`^[\w.-]*`)

func (pythonRuntime) link(project *pulumirpc.ProgramInfo, sdk string) error {
	lines, err := requirements(project)
	if err != nil || slices.Contains(lines, sdk) {
		return err
	}
	return os.WriteFile(requirementsFile(project), []byte(strings.Join(append(lines, sdk), "\n")+"\n"), 0o600)
}

func (pythonRuntime) install(ctx context.Context, project *pulumirpc.ProgramInfo) error {
	environment, err := virtualEnvironment(project)
	if err != nil {
		return err
	}
	prepared, err := tool("languages/venv")
	if err != nil {
		return err
	}
	if !exists(interpreter(environment)) {
		if err := run(ctx, interpreter(prepared), "-m", "venv", "--without-pip", environment); err != nil {
			return err
		}
	}
	source, err := sitePackages(prepared)
	if err != nil {
		return err
	}
	destination, err := sitePackages(environment)
	if err != nil {
		return err
	}
	lines, err := requirements(project)
	if err != nil {
		return err
	}
	for _, line := range lines {
		switch line = strings.TrimSpace(line); {
		case line == "" || strings.HasPrefix(line, "#"):
		case strings.Contains(line, "/"):
			err = installPythonSDK(resolve(project.ProgramDirectory, line), destination)
		case requirementName.FindString(line) == "pulumi":
			err = write(destination, map[string][]byte{"prepared.pth": []byte(source + "\n")})
		default:
			err = errors.New("only `pulumi` and local SDKs are available")
		}
		if err != nil {
			return fmt.Errorf("invalid requirement %q: %w", line, err)
		}
	}
	return nil
}

// installPythonSDK copies an SDK's package, and writes the metadata from which the SDK reads its version.
func installPythonSDK(sdk, destination string) error {
	var manifest struct {
		Project struct{ Name, Version string }
	}
	if _, err := toml.DecodeFile(filepath.Join(sdk, "pyproject.toml"), &manifest); err != nil {
		return err
	}
	name := manifest.Project.Name
	if !filepath.IsLocal(name) {
		return fmt.Errorf("invalid project name %q", name)
	}
	if err := os.RemoveAll(filepath.Join(destination, name)); err != nil {
		return err
	}
	if err := os.CopyFS(filepath.Join(destination, name), os.DirFS(filepath.Join(sdk, name))); err != nil {
		return err
	}
	metadata := fmt.Appendf(nil, "Metadata-Version: 2.1\nName: %s\nVersion: %s\n", name, manifest.Project.Version)
	return write(destination, map[string][]byte{name + ".dist-info/METADATA": metadata})
}

func (pythonRuntime) plugins(project *pulumirpc.ProgramInfo) ([]sdkPlugin, error) {
	environment, err := virtualEnvironment(project)
	if err != nil {
		return nil, err
	}
	files, err := filepath.Glob(filepath.Join(environment, "lib/*/site-packages/*/pulumi-plugin.json"))
	if err != nil {
		return nil, err
	}
	plugins := make([]sdkPlugin, len(files))
	for index, file := range files {
		if err := readJSON(file, &plugins[index]); err != nil {
			return nil, err
		}
	}
	return plugins, nil
}

func (pythonRuntime) launcher(ctx context.Context, request *pulumirpc.RunRequest) (*exec.Cmd, error) {
	environment, err := virtualEnvironment(request.Info)
	if err != nil {
		return nil, err
	}
	if !exists(interpreter(environment)) {
		return nil, fmt.Errorf("%s is not a virtual environment\nhint: run `pulumi install`", environment)
	}
	script, err := tool("python-host/bin/pulumi-language-python-exec")
	if err != nil {
		return nil, err
	}
	dryRun := strconv.FormatBool(request.DryRun)
	return exec.CommandContext(ctx, interpreter(environment), "-u", script, "--dry_run", dryRun), nil
}

func virtualEnvironment(project *pulumirpc.ProgramInfo) (string, error) {
	option := project.Options.GetFields()["virtualenv"].GetStringValue()
	if option == "" {
		return "", errors.New("the project has no `virtualenv` option, so it would use the Python on PATH")
	}
	return resolve(project.RootDirectory, option), nil
}

func interpreter(environment string) string {
	return filepath.Join(environment, "bin", "python")
}

func sitePackages(environment string) (string, error) {
	folders, err := filepath.Glob(filepath.Join(environment, "lib/*/site-packages"))
	if err != nil || len(folders) != 1 {
		return "", fmt.Errorf("expected one site-packages folder in %s, found %d", environment, len(folders))
	}
	return folders[0], nil
}

func requirementsFile(project *pulumirpc.ProgramInfo) string {
	return filepath.Join(project.ProgramDirectory, "requirements.txt")
}

func requirements(project *pulumirpc.ProgramInfo) ([]string, error) {
	content, err := os.ReadFile(requirementsFile(project))
	return strings.Split(strings.TrimSpace(string(content)), "\n"), err
}
