// Command start runs its arguments as a command beside a temporary PostgreSQL, and then deletes the server.
// The command finds an empty database through libpq's environment variables, and has psql in its PATH.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func main() {
	err := run(os.Args[1:])
	if exit, ok := err.(*exec.ExitError); ok { //nolint:errorlint // only of the command itself, which has said why
		os.Exit(max(exit.ExitCode(), 1))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "temporary PostgreSQL:", err)
		os.Exit(1)
	}
}

func run(command []string) error {
	if len(command) == 0 {
		return errors.New("name a command to run, such as psql")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if err := forgetOtherServers(); err != nil {
		return err
	}
	env, stopServer, err := testpg.StartForCommand(ctx)
	if err != nil {
		return err
	}
	defer stopServer()
	// Unlike exec, env looks for the command in the new PATH.
	cmd := exec.CommandContext(ctx, "env", append(env, command...)...) //nolint:gosec // the caller's own command
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil // the command was interrupted, and has exited with 0
}

// forgetOtherServers removes libpq's variables. One such as PGHOSTADDR would lead the command to the user's own server.
func forgetOtherServers() error {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "PG") {
			if err := os.Unsetenv(name); err != nil {
				return err
			}
		}
	}
	return nil
}
