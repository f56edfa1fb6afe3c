// Stand-ins for Pulumi's language hosts, whose Go modules are not available everywhere. The executable's name selects
// the language: pulumi-language-nodejs, -python or -go.
//
// Every host generates SDKs with Pulumi's generators. The Node.js and Python hosts also install and run projects. They
// launch Pulumi's own runtimes from .tools/, and never contact a package registry. The Go host runs built programs.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/common/util/rpcutil"
	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
	"google.golang.org/grpc"
)

// How often the CLI is asked whether it is still there.
const healthCheckInterval = time.Minute

func main() {
	program := strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe")
	language := strings.TrimPrefix(program, "pulumi-language-")
	generate, known := generators[language]
	if !known {
		fail(fmt.Errorf("started as %s, but this program is pulumi-language-nodejs, -python and -go", program))
	}
	if err := serve(&host{program: program, generate: generate, runtime: runtimes[language]}); err != nil {
		fail(err)
	}
}

// serve answers until the CLI is gone. The first line of standard output is the port, as of every plugin.
func serve(host *host) error {
	// The CLI may give options of tracing before its address.
	flag.String("tracing", "", "ignored")
	flag.String("root", "", "ignored")
	flag.Parse()
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt)
	defer cancel()
	if host.engine = flag.Arg(0); host.engine != "" {
		if err := rpcutil.Healthcheck(ctx, host.engine, healthCheckInterval, cancel); err != nil {
			return err
		}
	}
	ended := make(chan bool)
	go func() {
		<-ctx.Done()
		close(ended)
	}()
	handle, err := rpcutil.ServeWithOptions(rpcutil.ServeOptions{
		Cancel: ended,
		Init: func(server *grpc.Server) error {
			pulumirpc.RegisterLanguageRuntimeServer(server, host)
			return nil
		},
	})
	if err != nil {
		return err
	}
	fmt.Println(handle.Port)
	return <-handle.Done
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}
