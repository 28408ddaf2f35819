// Command start starts a MongoDB server for tests. With arguments it runs them as a command
// that finds the server in TRIGGERD_TEST_MONGO_URI, and then stops the server. Without, the
// server runs where tests look for it, until it is interrupted.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"sync/atomic"
	"syscall"

	"github.com/triggerd/triggerd/internal/testing/conda"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/testdb/container"
)

var (
	onlyContainer = flag.Bool("container", false, "fail if the server cannot run in Docker")
	preferredPort = flag.String("port", "", "the port of a command's server, unless it is in use")
	printMongod   = flag.Bool("print-mongod", false, "print the path of the local mongod, and exit")
)

func main() {
	flag.Parse()
	err := run(flag.Args())
	if exit, ok := err.(*exec.ExitError); ok { //nolint:errorlint // only of the command itself, which has said why
		os.Exit(max(exit.ExitCode(), 1))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "test database:", err)
		os.Exit(1)
	}
}

func run(command []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	switch {
	case *printMongod:
		path, err := testdb.Mongod(ctx)
		fmt.Println(path)
		return err
	case len(command) == 0:
		return serve(ctx)
	case os.Getenv(testdb.EnvURI) == "" || *onlyContainer:
		uri, closeServer, err := start(ctx, ifFree(ctx, *preferredPort))
		if err != nil {
			return err
		}
		defer func() { _ = closeServer() }()
		if err := errors.Join(os.Setenv(testdb.EnvURI, uri), os.Setenv(testdb.EnvDisposable, "1")); err != nil {
			return err
		}
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	if err := cmd.Run(); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil // the command was interrupted, and has exited with 0
}

// ifFree returns the port if nothing listens on it, and otherwise "". The server's URI is part of the key of
// Go's test cache, so only a run on the same port can reuse results.
func ifFree(ctx context.Context, port string) string {
	if port == "" {
		return ""
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:"+port)
	if err != nil || listener.Close() != nil {
		return ""
	}
	return port
}

// serve runs a server at testdb.Port until the context ends.
func serve(ctx context.Context) error {
	uri, closeServer, err := start(ctx, testdb.Port)
	if err != nil {
		return err
	}
	fmt.Println("MongoDB runs at", uri, "until you press Ctrl-C.")
	<-ctx.Done()
	return closeServer()
}

// start starts a server in Docker or, if that is not possible, a local mongod. An empty port
// means a free one.
func start(ctx context.Context, port string) (uri string, closeServer func() error, err error) {
	if os.Getenv(conda.EnvMongoVersion) != "" {
		return startLocal(ctx, port)
	}
	inDocker, err := container.Start(ctx, port)
	switch {
	case err == nil:
		fmt.Fprintln(os.Stderr, "test database: MongoDB runs in Docker")
		return inDocker.URI, inDocker.Close, nil
	case *onlyContainer:
		return "", nil, err
	case !errors.Is(err, container.ErrNoEngine):
		fmt.Fprintln(os.Stderr, "test database: using a local mongod, because Docker cannot run the image:", err)
	}
	return startLocal(ctx, port)
}

func startLocal(ctx context.Context, port string) (uri string, closeServer func() error, err error) {
	local, err := testdb.StartServer(ctx, port)
	if errors.Is(err, conda.ErrNoInstaller) && os.Getenv(conda.EnvMongoVersion) == "" {
		err = fmt.Errorf("%w, and Docker cannot run MongoDB. On Debian, run\n\n    sudo apt-get install -y docker.io && sudo adduser \"$USER\" docker\n\n"+
			"and log in again. Or set %s to a server's URI", err, testdb.EnvURI)
	}
	if err != nil {
		return "", nil, err
	}
	var closing atomic.Bool
	go func() {
		<-local.Ended()
		if !closing.Load() {
			fmt.Fprintf(os.Stderr, "test database: MongoDB has crashed, so tests will fail or hang. Read %s, and then press Ctrl-C.\n", local.Log())
		}
	}()
	closeServer = func() error {
		closing.Store(true)
		return local.Close()
	}
	return local.URI, closeServer, nil
}
