package application

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/launch"
)

const (
	kanbanDir    = "docs/examples/kanban"
	kanbanTests  = "internal/testing/application/testdata/kanban"
	packageTests = "internal/testing/application/testdata/package"
	release0110  = "internal/testing/application/testdata/0.11.0"
	busyMachine  = "internal/testing/application/testdata/busymachine.js"
)

// runNode runs a script in a directory, beside a new server on MongoDB, and returns the script's output.
func runNode(t *testing.T, modules, dir, script string, env ...string) string {
	t.Helper()
	store := testdb.Store(t)
	s := newSite(t, store)
	loopback := []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
	address := s.serve(t.Context(), launch.NewHTTP(launch.HTTPParams{Networks: loopback, MemberNetworks: loopback}))
	inputs.Files(t, busyMachine)
	node := exec.CommandContext(t.Context(), npm.Node(t), "--require", filepath.Join(inputs.Root, busyMachine), "-")
	node.Dir = dir
	node.Stdin = strings.NewReader(script)
	node.Env = append([]string{
		"NODE_PATH=" + modules, "MONGO_URI=" + testdb.URI(t), "APP_DATABASE=" + testdb.Name(t), "TRIGGERD_DATABASE=" + store.Database().Name(),
		"TRIGGERD_URL=http://" + address, "TRIGGERD_TOKEN=" + s.admin, "MASTER_SECRET=" + secret,
	}, env...)
	out, err := node.CombinedOutput()
	require.NoError(t, err, string(out))
	return string(out)
}

// runScenarios runs a script that uses a harness.js. It can load the example's packages, and then those of clients/node.
func runScenarios(t *testing.T, dir, script string, env ...string) {
	t.Helper()
	inputs.Files(t, kanbanDir, kanbanTests, packageTests, release0110)
	modules := npm.KanbanModules(t) + string(os.PathListSeparator) + filepath.Join(npm.Client(t), "node_modules")
	out := runNode(t, modules, filepath.Join(inputs.Root, dir), script, env...)
	require.Contains(t, out, "all scenarios passed")
	t.Log(out)
}

func runKanbanTests(t *testing.T, file string) {
	t.Helper()
	runScenarios(t, kanbanTests, readFile(t, kanbanTests, file), "KANBAN="+filepath.Join(inputs.Root, kanbanDir))
}

func runPackageTests(t *testing.T, file string, env ...string) {
	t.Helper()
	runScenarios(t, packageTests, readFile(t, packageTests, file), env...)
}

func TestTheKanbanExample(t *testing.T) {
	t.Parallel()
	runKanbanTests(t, "example.js")
}

func TestTheKanbanExampleOffersActions(t *testing.T) {
	t.Parallel()
	runKanbanTests(t, "actions.js")
}

func TestTheKanbanExampleShowsACustomersProblems(t *testing.T) {
	t.Parallel()
	runKanbanTests(t, "problems.js")
}

func TestThePackagePassesItsOwnTests(t *testing.T) {
	t.Parallel()
	node := exec.CommandContext(t.Context(), npm.Node(t), "--test-reporter=tap", "test/all.js")
	node.Dir = npm.Client(t)
	node.Env = []string{"TRIGGERD_TEST_MONGO_URI=" + testdb.URI(t)}
	out, err := node.CombinedOutput()
	require.NoError(t, err, string(out))
	require.Regexp(t, `(?m)^# pass [1-9]`, string(out))
}

func TestThePackageWorksWithAServer(t *testing.T) {
	t.Parallel()
	runPackageTests(t, "scenarios.js")
}

func TestThePackageKeepsEachAcceptedType(t *testing.T) {
	t.Parallel()
	runPackageTests(t, "types.js")
}

func TestThePackageRotatesItsSecret(t *testing.T) {
	t.Parallel()
	runPackageTests(t, "rotation.js")
}

func TestW39_ThePackagesCopiesAgree(t *testing.T) {
	t.Parallel()
	runPackageTests(t, "property.js", fmt.Sprint("SEED=", random.Seed(t)), fmt.Sprint("HISTORIES=", random.Longer(1)))
}
