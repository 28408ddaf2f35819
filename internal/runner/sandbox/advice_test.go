package sandbox

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRefusals_NameTheLineOfTheFile(t *testing.T) {
	t.Parallel()
	b := &Box{Sandbox: &Sandbox{source: HostSource{File: "own.yaml"}}, refused: []string{"new.example"}}
	require.Contains(t, b.Refusals(), "add this line to `own.yaml`: `sandbox-host: [new.example]`")
	b.source.Listed = []string{"https://ana:secret@old.example/npm", "*.example.com", "[::1]:4873"}
	require.Contains(t, b.Refusals(), `sandbox-host: [old.example, "*.example.com", "[::1]:4873", new.example]`)
	b.ReportURL = "of a run"
	require.Contains(t, b.Refusals(), "sandbox-host: […, new.example]")
}

func TestLookupAdvice(t *testing.T) {
	t.Parallel()
	for output, isLookup := range map[string]bool{
		"Error: getaddrinfo EAI_AGAIN a.example":                              true,
		"ssh: Could not resolve hostname a.example":                           true,
		"java.net.UnknownHostException: a.example":                            true,
		"dial tcp: lookup a.example on [::1]:53: read: connection refused":    true,
		"socket.gaierror: [Errno -3] Temporary failure in name resolution":    true,
		"npm error 503 Service Unavailable - GET https://a.example/dnslookup": false,
		"Could not resolve dependencies for project app":                      false,
	} {
		require.Equal(t, isLookup, new(Box).LookupAdvice(output) != "", output)
		require.Empty(t, (*Box)(nil).LookupAdvice(output), "without a sandbox, it may be an outage")
	}
}
