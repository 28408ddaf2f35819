package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Neither serve nor the demo gets as far as a database.
func TestListenIsCheckedAtTheDoor(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{
		{"serve", "--listen", ":0"}, {"demo", "--listen", ":0"}, {"serve", "--tls-cert", "/nowhere/cert.pem"},
	} {
		r := command(t, append(args, "--mongo-uri", nobody)...)
		require.Equal(t, 1, r.code, args)
		require.NotContains(t, r.err, "MongoDB", args)
		require.Regexp(t, `triggerd: (--listen|--tls-key): `, r.err)
	}
	r := command(t, "serve", "--in-memory", "--listen", ":0", "--tls-cert", "/nowhere/cert.pem", "--tls-key", "/nowhere/key.pem")
	require.Equal(t, 1, r.code)
	require.Contains(t, r.err, "/nowhere/cert.pem")

	p := begin(t, "serve", "--in-memory", "--listen", "0.0.0.0:0", "--insecure-listen")
	p.err.await(t, `"message":"ready"`)
	p.interrupt()
	p.end(t)
	require.Regexp(t, `"level":"warn".*LISTENING WITHOUT TLS`, p.result(t).err)
	require.Contains(t, p.result(t).err, `"tls":false`)
}
