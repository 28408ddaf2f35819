package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// opsSection returns the triggerd commands in one section of a page in docs/ops, without their comments.
func opsSection(t *testing.T, page, heading string) (calls [][]string) {
	t.Helper()
	text, err := os.ReadFile("../../docs/ops/" + page)
	require.NoError(t, err)
	_, section, ok := strings.Cut(string(text), "# "+heading+"\n")
	require.True(t, ok, "%s has no section %q", page, heading)
	section, _, _ = strings.Cut(section, "\n##")
	for _, m := range regexp.MustCompile(`(?m)^ *triggerd ([^#\n]+)`).FindAllStringSubmatch(section, -1) {
		var args []string
		for _, word := range regexp.MustCompile(`'[^']*'|\S+`).FindAllString(m[1], -1) {
			args = append(args, strings.Trim(word, "'"))
		}
		calls = append(calls, args)
	}
	require.NotEmpty(t, calls, heading)
	return calls
}

// The token of the security page is created and revoked, and the audit log shows both.
func TestOpsDocs_TokensAndAudit(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	var printed strings.Builder
	for _, args := range slices.Concat(opsSection(t, "security.md", "Create or revoke an API token"), opsSection(t, "security.md", "Audit log: who changed what")) {
		printed.WriteString(o.ok(t, args...))
	}
	require.Contains(t, printed.String(), "trg_")
	require.Contains(t, o.ok(t, "tokens", "ls", "-o", "json"), `"revoked_at"`)
	require.Len(t, regexp.MustCompile(`"outcome": ?"done"`).FindAllString(o.ok(t, "audit", "ls", "--fleet", "-o", "json"), -1), 2)
}

// After the seal key is lost, a secret can't be replaced, but its bot and trigger can be recreated.
func TestOpsDocs_LostSealKey(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	withKey := func(digits string, args ...string) []string {
		path := filepath.Join(t.TempDir(), "key")
		require.NoError(t, os.WriteFile(path, []byte(strings.Repeat(digits, 32)), 0o600))
		return append(args, "--tenant", "acme", "--seal-key-file", path)
	}
	o.ok(t, withKey("ab", "bots", "create", "coder", "--url", "https://bot.example/launch")...)
	o.ok(t, "boards", "create", "work", "--column", "ready", "--tenant", "acme")
	o.ok(t, "triggers", "create", "ship", "--bot", "coder", "--board", "work", "--to", "ready", "--tenant", "acme")
	require.Contains(t, o.refused(t, withKey("cd", "bots", "rotate", "coder")...), "seal key")
	o.ok(t, withKey("cd", "triggers", "delete", "ship")...)
	o.ok(t, withKey("cd", "bots", "delete", "coder")...)
	o.ok(t, withKey("cd", "bots", "create", "coder", "--url", "https://bot.example/launch")...)
	o.ok(t, withKey("cd", "bots", "rotate", "coder")...)
}
