package cli

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestServeShutdownDelay(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	require.Contains(t, command(t, "serve", "--in-memory", "--shutdown-delay=-1s").err, "--shutdown-delay: must")
	p := begin(t, "serve", "--in-memory", "--listen", "127.0.0.1:0", "--shutdown-delay", "1s")
	p.out.await(t, "admin token")
	began := time.Now()
	p.interrupt()
	p.end(t)
	require.GreaterOrEqual(t, time.Since(began), time.Second)
	require.Zero(t, p.result(t).code)
}
