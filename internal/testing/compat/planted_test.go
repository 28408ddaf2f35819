//go:build soak

package compat_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// plantedBreak is an edit of the source, with the test that must report it.
type plantedBreak struct{ kind, file, find, replace, pkg, test, want string }

// The compatibility tests fail if a break of each kind is planted in a copy of the source. Each copy has to be
// compiled, so breaks share one unless they would hide each other.
func TestSoakPlantedBreaks(t *testing.T) {
	const gate, cli = "./internal/testing/compat", "./internal/cli"
	requireNoticed(t, []plantedBreak{
		{"Go name", "pkg/botkit/handler.go", `\bfunc NewHandler\(`, "func New(", gate, "GoAPI", "NewHandler: removed"},
		{"Go interface", "pkg/trigger/launch.go", `type Stopper interface \{`, "$0\nFollower", gate, "GoAPI", "Follow: added"},
		{"new Go name", "pkg/tracker/card.go", `\z`, "func (*Card) Planted() {}", gate, "ExportedNames", "pkg/tracker.Card.Planted"},
		{"route", "pkg/server/api/cardedits.go", `/reorder"`, `/sort"`, gate, "HTTPAPI", "/reorder: removed"},
		{"API field", "pkg/server/api/tokens.go", `json:"ttl`, `json:"lifetime`, gate, "HTTPAPI", "request.ttl: removed"},
		{"YAML key", "docs/triggers.schema.json", `"labels_any"`, `"any_label"`, gate, "TriggersYAML", "labels_any: removed"},
		{"stored field", "pkg/tracker/card.go", `json:"upstream`, `json:"remote`, gate, "StoredData", "upstream"},
	})
	requireNoticed(t, []plantedBreak{
		{"command", "internal/cli/cli.go", `(Pauses +tenants\.PausesCmd +.cmd:"")`, `$1 name:"paused"`, cli, "CommandLine", "pauses: exists"},
		{"flag", "internal/cli/serve/serve.go", `name:"http-timeout"`, `name:"bot-timeout"`, cli, "CommandLine", "serve: --http-timeout takes a value"},
		{"default", "internal/cli/serve/serve.go", `default:"64"`, `default:"32"`, cli, "CommandLine", "serve: --slots defaults to 64"},
		{"variable", "internal/cli/internal/call/connect.go", `TokenEnv = "TRIGGERD_TOKEN"`, `TokenEnv = "TRIGGERD_API_TOKEN"`, cli, "CommandLine", "variable TRIGGERD_TOKEN"},
		{"bucket", "pkg/boardmem/store.go", `\(s, "comments"`, `(s, "notes"`, gate, "StoredData/file", "had 1 items, and has 0"},
		{"collection", "pkg/boardmongo/schema.go", `= "bulk_rows"`, `= "bulk_items"`, gate, "StoredData/mongo", "bulk rows"},
	})
}

// requireNoticed plants the breaks together, and checks that the test of each one names it.
func requireNoticed(t *testing.T, breaks []plantedBreak) {
	t.Helper()
	root := copySource(t)
	for _, b := range breaks {
		path := filepath.Join(root, b.file)
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Regexp(t, b.find, string(text), "nothing was planted")
		require.NoError(t, os.WriteFile(path, regexp.MustCompile(b.find).ReplaceAll(text, []byte(b.replace)), 0o600))
	}
	outputs := make(map[string]string) // by test
	for _, b := range breaks {
		t.Run(b.kind, func(t *testing.T) {
			if outputs[b.test] == "" {
				cmd := exec.CommandContext(t.Context(), "go", "test", "-trimpath", "-vet=off", "-count=1", "-run", "TestCompat_"+b.test, b.pkg)
				cmd.Dir = root
				out, err := cmd.CombinedOutput()
				require.Error(t, err, "the break was not noticed")
				outputs[b.test] = string(out)
			}
			require.Contains(t, outputs[b.test], "--- FAIL: TestCompat_")
			require.Contains(t, outputs[b.test], b.want)
		})
	}
}

func copySource(t *testing.T) (root string) {
	t.Helper()
	root = t.TempDir()
	for _, name := range []string{"cmd", "docs", "internal", "pkg"} {
		require.NoError(t, os.CopyFS(filepath.Join(root, name), os.DirFS(filepath.Join("../../..", name))))
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(filepath.Join("../../..", name))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(root, name), text, 0o600))
	}
	return root
}
