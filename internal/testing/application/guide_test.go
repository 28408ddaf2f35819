package application

import (
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/launch"
)

// The script testdata/guide.js has the steps. Each of its lines such as "// guide: link" stands for a block of the guide.
func TestTheGuideWorksInNode(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	s := newSite(t, store)
	address := s.serve(t.Context(), launch.NewHTTP(launch.HTTPParams{Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}))

	steps, err := os.ReadFile("testdata/guide.js")
	require.NoError(t, err)
	script := string(steps)
	dir := t.TempDir()
	for _, block := range manual.Read(t, "docs/your-application.md").Blocks {
		switch block.Title {
		case "":
		case "triggers.js":
			require.LessOrEqual(t, strings.Count(block.Text, "\n"), 80, "lines of the application's side")
			require.NoError(t, os.WriteFile(filepath.Join(dir, block.Title), []byte(block.Text), 0o600))
		default:
			require.Contains(t, script, "// guide: "+block.Title)
			script = strings.Replace(script, "// guide: "+block.Title, block.Text, 1)
		}
	}
	node := exec.CommandContext(t.Context(), npm.Node(t), "-")
	node.Dir = dir
	node.Stdin = strings.NewReader(script)
	node.Env = []string{
		"NODE_PATH=" + npm.Modules(t), "MONGO_URI=" + testdb.URI(t), "APP_DATABASE=" + testdb.Name(t), "TRIGGERD_DATABASE=" + store.Database().Name(),
		"TRIGGERD_URL=http://" + address, "TRIGGERD_TOKEN=" + s.admin, "MASTER_SECRET=" + secret,
	}
	out, err := node.CombinedOutput()
	require.NoError(t, err, string(out))
	require.Contains(t, string(out), "the copies agree")
}
