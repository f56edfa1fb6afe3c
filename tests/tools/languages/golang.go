package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strconv"

	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
)

// goRuntime runs a Go program that is already built. The project names it in the runtime option `binary`.
type goRuntime struct{}

var errNotBuilt = errors.New("this host only runs Go programs that have the runtime option `binary`")

func (goRuntime) link(*pulumirpc.ProgramInfo, string) error {
	return errNotBuilt
}

func (goRuntime) install(context.Context, *pulumirpc.ProgramInfo) error {
	return errNotBuilt
}

// plugins lists nothing, because a binary has no metadata. Its SDKs register their packages when it runs.
func (goRuntime) plugins(*pulumirpc.ProgramInfo) ([]sdkPlugin, error) {
	return nil, nil
}

func (goRuntime) launcher(ctx context.Context, request *pulumirpc.RunRequest) (*exec.Cmd, error) {
	binary := request.Info.Options.GetFields()["binary"].GetStringValue()
	if binary == "" {
		return nil, errNotBuilt
	}

	command := exec.CommandContext(ctx, resolve(request.Info.ProgramDirectory, binary))
	command.Env = append(os.Environ(),
		"PULUMI_MONITOR="+request.MonitorAddress,
		"PULUMI_ORGANIZATION="+request.Organization,
		"PULUMI_PROJECT="+request.Project,
		"PULUMI_STACK="+request.Stack,
		"PULUMI_DRY_RUN="+strconv.FormatBool(request.DryRun),
	)
	return command, nil
}
