package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// atURL is atServer with the flag --url of 0.1.0.
func atURL(t *testing.T) (o *operator, url string) {
	t.Helper()
	o = atServer(t, trigger.RoleAdmin)
	at := slices.Index(o.flags, "--server")
	o.flags[at] = "--url"
	return o, o.flags[at+1]
}

func TestCompat_FirstReleaseScript(t *testing.T) {
	t.Parallel()
	o, _ := atURL(t)
	shown := func(args ...string) map[string]any {
		return parsed[map[string]any](t, o.ok(t, append(args, "--tenant", "acme", "-o", "json")...))
	}
	require.Equal(t, "Acme Inc", parsed[map[string]any](t, o.ok(t, "tenants", "rename", "acme", "Acme Inc", "-o", "json"))["name"])
	require.Subset(t, shown("bots", "create", "fixer", "--bot-url", "http://127.0.0.1:1/a"), map[string]any{"id": "fixer", "url": "http://127.0.0.1:1/a"})
	require.Subset(t, shown("bots", "edit", "fixer", "--bot-url", "http://127.0.0.1:1/b"), map[string]any{"revision": 2.0, "url": "http://127.0.0.1:1/b"})
	require.Subset(t, shown("subs", "create", "fix", "--bot", "fixer", "--label", "fix", "--var", "team=core"),
		map[string]any{"bot_id": "fixer", "enabled": true, "vars": map[string]any{"team": "core"}})

	file := filepath.Join(t.TempDir(), "edit.yaml")
	require.NoError(t, os.WriteFile(file, []byte("enabled: false"), 0o600))
	o.ok(t, "subs", "edit", "fix", "--tenant", "acme", "-f", file, "--var", "size=2")
	require.Subset(t, shown("subs", "show", "fix"), map[string]any{"disabled": true, "vars": map[string]any{"team": "core", "size": "2"}})
	for _, form := range []string{"table", "yaml"} {
		require.NotRegexp(t, `bot.id|enabled`, o.ok(t, "subs", "show", "fix", "--tenant", "acme", "-o", form))
	}
}

func TestCompat_FirstReleaseVariable(t *testing.T) {
	o, url := atURL(t)
	at := slices.Index(o.flags, "--url")
	o.flags = slices.Delete(o.flags, at, at+2)
	t.Setenv(call.URLEnv, url)
	require.Contains(t, o.ok(t, "tenants", "ls"), "acme")
	t.Setenv(call.URLEnv, "not a URL")
	require.Contains(t, o.ok(t, "tenants", "ls", "--server", url), "acme", "the current name takes precedence")
}

func TestCompat_FirstReleaseFlags(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	current := commandLine(t)
	for _, fact := range current {
		if command, ok := strings.CutSuffix(fact, ": --server takes a value"); ok {
			require.Contains(t, current, command+": --url takes a value")
		}
	}
	for _, args := range [][]string{{"tenants"}, {"tenants", "ls"}, {"bots", "create"}, {"subs", "create"}} {
		help := command(t, append(args, "--help")...).out
		require.NotRegexp(t, `(?i)rename|bot-url|--var|TRIGGERD_URL|deprecated`, help)
		require.Equal(t, args[0] == "bots", strings.Contains(help, "--url"), args)
	}
}
