//go:build unix

package tenants

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWithScheme(t *testing.T) {
	t.Parallel()
	for server, want := range map[string]string{
		"localhost:8080":           "http://localhost:8080",
		"[::1]:8080":               "http://[::1]:8080",
		"triggerd.example":         "https://triggerd.example",
		"10.0.0.7:8080/triggerd":   "https://10.0.0.7:8080/triggerd",
		"localhost.example:8080":   "https://localhost.example:8080",
		"http://triggerd.example":  "http://triggerd.example",
		"https://localhost:8443/a": "https://localhost:8443/a",
	} {
		require.Equal(t, want, withScheme(server))
	}
}
