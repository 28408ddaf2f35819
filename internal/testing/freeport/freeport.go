// Package freeport chooses ports for the programs that tests start.
package freeport

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// The ports are below the kernel's ephemeral range. One from that range may be given to another socket
// before the program binds it, or while the program restarts.
const (
	first    = 11_000
	count    = 10_000
	attempts = 100
)

// Find returns a loopback port that is free now.
func Find(ctx context.Context) (port int, err error) {
	for range attempts {
		port = first + rand.IntN(count) //nolint:gosec // no secret
		var l net.Listener
		if l, err = new(net.ListenConfig).Listen(ctx, "tcp", address(port)); err == nil {
			return port, l.Close()
		}
	}
	return 0, fmt.Errorf("find a free port: %w", err)
}

// Port is Find for a test.
func Port(tb testing.TB) int {
	tb.Helper()
	port, err := Find(tb.Context())
	require.NoError(tb, err)
	return port
}

// Address returns 127.0.0.1 with a free port.
func Address(tb testing.TB) string {
	tb.Helper()
	return address(Port(tb))
}

func address(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }
