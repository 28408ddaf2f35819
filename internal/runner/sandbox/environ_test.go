package sandbox

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEnviron(t *testing.T) {
	for _, name := range []string{"GH_TOKEN", "GH_HOST", "TRIGGERD_TOKEN", "CODEX_HOME", "HTTPS_PROXY", "AWS_PROFILE", "NAMED"} {
		t.Setenv(name, "outside")
	}
	p := Params{Env: []string{"GH_*", "TRIGGER*", "CODEX_*", "NAMED", "MODE=a=b,c"}, Withheld: []string{"GH_TOKEN"}}
	env, err := environ(p)
	require.NoError(t, err)
	require.Subset(t, env, []string{"GH_HOST=outside", "NAMED=outside", "MODE=a=b,c", "HOME=" + Home})
	require.Equal(t, 2, strings.Count(strings.Join(env, " "), "=outside"))

	for _, entry := range []string{"", "*", "A B", "GH_TOKEN", "TRIGGERD_TOKEN", "API_KEY=hunter2hunter2"} {
		p.Env = []string{entry}
		_, err := environ(p)
		require.ErrorContains(t, err, "--sandbox-env", entry)
		require.NotContains(t, err.Error(), "hunter2")
	}
}

func TestAnAllowedNameOfTheMachineUsesTheProxy(t *testing.T) {
	t.Parallel()
	for allowed, direct := range map[string]string{
		"localhost:5432":                 "0.0.0.0,.localhost",
		"http://Registry.localhost:4873": "0.0.0.0",
		"0.0.0.0:4000":                   ".localhost",
	} {
		env, err := environ(Params{Hosts: []string{allowed}})
		require.NoError(t, err)
		require.Contains(t, env, "NO_PROXY=localhost,127.0.0.1,::1,"+direct)
	}
}
