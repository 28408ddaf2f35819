package application

import (
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/launch"
)

const (
	guidePage   = "docs/your-application.md"
	kanbanDir   = "docs/examples/kanban"
	kanbanTests = "internal/testing/application/testdata/kanban"
)

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(inputs.Root, filepath.Join(path...)))
	require.NoError(t, err)
	return string(content)
}

// runNode runs a script in a directory, beside a new server on MongoDB, and returns the script's output.
func runNode(t *testing.T, modules, dir, script string) string {
	t.Helper()
	store := testdb.Store(t)
	s := newSite(t, store)
	loopback := []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
	address := s.serve(t.Context(), launch.NewHTTP(launch.HTTPParams{Networks: loopback, MemberNetworks: loopback}))
	node := exec.CommandContext(t.Context(), npm.Node(t), "-")
	node.Dir = dir
	node.Stdin = strings.NewReader(script)
	node.Env = []string{
		"NODE_PATH=" + modules, "MONGO_URI=" + testdb.URI(t), "APP_DATABASE=" + testdb.Name(t), "TRIGGERD_DATABASE=" + store.Database().Name(),
		"TRIGGERD_URL=http://" + address, "TRIGGERD_TOKEN=" + s.admin, "MASTER_SECRET=" + secret,
		"KANBAN=" + filepath.Join(inputs.Root, kanbanDir),
	}
	out, err := node.CombinedOutput()
	require.NoError(t, err, string(out))
	return string(out)
}

// withExamples replaces each line of a script such as "// guide: link" with the page's block of that title. It returns
// the blocks that show files separately.
func withExamples(t *testing.T, script, page string) (filled string, files map[string]string) {
	t.Helper()
	files = make(map[string]string)
	for _, block := range manual.Read(t, page).Blocks {
		switch {
		case block.Title == "":
		case strings.HasSuffix(block.Title, ".js"):
			files[block.Title] = block.Text
		default:
			require.Contains(t, script, "// guide: "+block.Title)
			script = strings.Replace(script, "// guide: "+block.Title, block.Text, 1)
		}
	}
	require.NotContains(t, script, "// guide: ")
	return script, files
}

// The directory has the released page and its steps. Don't edit them.
func TestTheModuleOfRelease0100StillWorks(t *testing.T) {
	t.Parallel()
	const released = "internal/testing/application/testdata/0.10.0"
	script, files := withExamples(t, readFile(t, released, "guide.js"), released+"/your-application.md")
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "triggers.js"), []byte(files["triggers.js"]), 0o600))
	require.Contains(t, runNode(t, npm.Modules(t), dir, script), "the copies agree")
}

func TestTheGuideWorksInNode(t *testing.T) {
	t.Parallel()
	script, _ := withExamples(t, readFile(t, kanbanTests, "guide.js"), guidePage)
	runKanbanTests(t, script)
}

func TestTheKanbanExample(t *testing.T) {
	t.Parallel()
	runKanbanTests(t, readFile(t, kanbanTests, "example.js"))
}

func TestTheKanbanExampleOffersActions(t *testing.T) {
	t.Parallel()
	runKanbanTests(t, readFile(t, kanbanTests, "actions.js"))
}

func TestTheKanbanExampleShowsACustomersProblems(t *testing.T) {
	t.Parallel()
	wait.OneMonth(t)
	runKanbanTests(t, readFile(t, kanbanTests, "problems.js"))
}

func TestTheModuleKeepsEachAcceptedType(t *testing.T) {
	t.Parallel()
	runKanbanTests(t, readFile(t, kanbanTests, "types.js"))
}

func runKanbanTests(t *testing.T, script string) {
	t.Helper()
	inputs.Files(t, kanbanDir, kanbanTests)
	out := runNode(t, npm.KanbanModules(t), filepath.Join(inputs.Root, kanbanTests), script)
	require.Contains(t, out, "all scenarios passed")
	t.Log(out)
}

func TestTheGuidePrintsWhatTheExampleRuns(t *testing.T) {
	t.Parallel()
	_, files := withExamples(t, readFile(t, kanbanTests, "guide.js"), guidePage)
	require.Len(t, files, 3)
	for _, name := range []string{"triggers.js", "automation.js", "actions.js"} {
		assert.Equal(t, readFile(t, kanbanDir, name), files[name], name)
	}
}
