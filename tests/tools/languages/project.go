package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"

	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
)

// Pulumi's runtimes exit with this code after they have reported an error to the engine.
const errorAlreadyReported = 32

// runtime installs and launches the projects of one language.
type runtime interface {
	// link adds the SDK in a folder to the project's dependency file.
	link(project *pulumirpc.ProgramInfo, sdk string) error
	// install makes the project's dependencies importable.
	install(ctx context.Context, project *pulumirpc.ProgramInfo) error
	// plugins lists the plugins of the installed SDKs.
	plugins(project *pulumirpc.ProgramInfo) ([]sdkPlugin, error)
	// launcher returns the command that runs a program, without the arguments that all languages share.
	launcher(ctx context.Context, request *pulumirpc.RunRequest) (*exec.Cmd, error)
}

var runtimes = map[string]runtime{"go": goRuntime{}, "nodejs": nodeRuntime{}, "python": pythonRuntime{}}

// sdkPlugin is the metadata in which an SDK names its plugin.
type sdkPlugin struct {
	Name             string
	Version          string
	Server           string
	Parameterization *pulumirpc.PackageParameterization
}

// Link adds generated SDKs to the project's dependencies.
func (h *host) Link(_ context.Context, request *pulumirpc.LinkRequest) (*pulumirpc.LinkResponse, error) {
	for _, sdk := range request.Packages {
		if err := h.runtime.link(request.Info, sdk.Path); err != nil {
			return nil, err
		}
	}
	return &pulumirpc.LinkResponse{}, nil
}

// InstallDependencies installs the project's dependencies from the prepared packages.
func (h *host) InstallDependencies(
	request *pulumirpc.InstallDependenciesRequest, stream pulumirpc.LanguageRuntime_InstallDependenciesServer,
) error {
	return h.runtime.install(stream.Context(), request.Info)
}

// GetRequiredPackages lists the plugins of the installed SDKs.
func (h *host) GetRequiredPackages(
	_ context.Context, request *pulumirpc.GetRequiredPackagesRequest,
) (*pulumirpc.GetRequiredPackagesResponse, error) {
	plugins, err := h.runtime.plugins(request.Info)
	if err != nil {
		return nil, err
	}
	response := &pulumirpc.GetRequiredPackagesResponse{}
	for _, plugin := range plugins {
		response.Packages = append(response.Packages, &pulumirpc.PackageDependency{
			Kind:             "resource",
			Name:             plugin.Name,
			Version:          plugin.Version,
			Server:           plugin.Server,
			Parameterization: plugin.Parameterization,
		})
	}
	return response, nil
}

// Run launches the program and waits for it to exit.
func (h *host) Run(ctx context.Context, request *pulumirpc.RunRequest) (*pulumirpc.RunResponse, error) {
	command, err := h.runtime.launcher(ctx, request)
	if err != nil {
		return nil, err
	}
	command.Args = append(command.Args,
		"--monitor", request.MonitorAddress,
		"--engine", h.engine,
		"--organization", request.Organization,
		"--project", request.Project,
		"--stack", request.Stack,
		"--parallel", strconv.Itoa(int(request.Parallel)),
		"--pwd", request.Info.ProgramDirectory,
		request.Info.EntryPoint,
	)
	command.Env = append(command.Environ(), "PULUMI_ENGINE="+h.engine)
	if len(request.Config) > 0 {
		config, err := json.Marshal(request.Config)
		if err != nil {
			return nil, err
		}
		secretKeys, err := json.Marshal(append([]string{}, request.ConfigSecretKeys...))
		if err != nil {
			return nil, err
		}
		command.Env = append(command.Env,
			"PULUMI_CONFIG="+string(config), "PULUMI_CONFIG_SECRET_KEYS="+string(secretKeys))
	}
	command.Dir, command.Stdout, command.Stderr = request.Info.ProgramDirectory, os.Stdout, os.Stderr
	err = command.Run()
	if exit, exited := errors.AsType[*exec.ExitError](err); exited {
		if exit.ExitCode() == errorAlreadyReported {
			return &pulumirpc.RunResponse{Bail: true}, nil
		}
		return &pulumirpc.RunResponse{Error: fmt.Sprintf("the program failed: %v", exit)}, nil
	}
	return &pulumirpc.RunResponse{}, err
}

// tool returns the path of a file in .tools/. This executable is in .tools/peers/.
func tool(relative string) (string, error) {
	executable, err := os.Executable()
	if err == nil {
		executable, err = filepath.EvalSymlinks(executable)
	}
	if err != nil {
		return "", err
	}
	path := filepath.Join(filepath.Dir(executable), "..", relative)
	if !exists(path) {
		return "", fmt.Errorf("%s does not exist\nhint: run `cargo xtask tools`", path)
	}
	return path, nil
}

// resolve interprets a path relative to a folder, unless the path is absolute.
func resolve(folder, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(folder, path)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func readJSON(path string, value any) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(content, value); err != nil {
		return fmt.Errorf("failed to parse %s: %w", path, err)
	}
	return nil
}

// run runs a command, and includes its output in the error if it fails.
func run(ctx context.Context, program string, arguments ...string) error {
	command := exec.CommandContext(ctx, program, arguments...)
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("`%s` failed: %w\n%s", command, err, output)
	}
	return nil
}
