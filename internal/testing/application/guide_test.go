package application

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/npm"
)

const (
	guidePage        = "docs/your-application.md"
	mongoDBGuidePage = "docs/your-application-mongodb.md"
)

// withExamples replaces each line of a script such as "// guide: link" with the page's block of that title. It returns
// the blocks that show files separately.
func withExamples(t *testing.T, script, page string) (filled string, files map[string]string) {
	t.Helper()
	files = make(map[string]string)
	for _, block := range manual.Read(t, page).Blocks {
		switch {
		case block.Title == "":
		case slices.Contains([]string{".js", ".ts"}, filepath.Ext(block.Title)):
			files[block.Title] = block.Text
		default:
			require.Contains(t, script, "// guide: "+block.Title)
			script = strings.Replace(script, "// guide: "+block.Title, block.Text, 1)
		}
	}
	require.NotContains(t, script, "// guide: ")
	return script, files
}

func TestTheGuidesRequestsWork(t *testing.T) {
	t.Parallel()
	script, _ := withExamples(t, readFile(t, packageTests, "http.js"), guidePage)
	runScenarios(t, packageTests, script)
}

// TestSoakTarball does the same with the packed package, and with further versions of Mongoose and the driver.
func TestTheGuideCompilesAndWorks(t *testing.T) {
	t.Parallel()
	project := t.TempDir()
	client := npm.Client(t)
	modules := filepath.Join(project, "node_modules")
	require.NoError(t, os.Mkdir(modules, 0o700))
	require.NoError(t, os.Symlink(client, filepath.Join(modules, "triggerd-mongodb")))
	for _, name := range []string{"@types", "express", "mongodb", "mongoose", "typescript"} {
		require.NoError(t, os.Symlink(filepath.Join(client, "node_modules", name), filepath.Join(modules, name)))
	}
	require.NoError(t, os.WriteFile(filepath.Join(project, "package.json"), []byte(`{"type": "module"}`), 0o600))
	runGuide(t, project, "mongoose", "plain")
}

// runGuide compiles programs of testdata/guide with the guide's code in strict mode, and runs each beside a server.
func runGuide(t *testing.T, project string, programs ...string) {
	t.Helper()
	const dir = "internal/testing/application/testdata/guide"
	script, files := withExamples(t, readFile(t, dir, "mongoose.ts"), mongoDBGuidePage)
	files["mongoose.ts"] = script
	files["plain.ts"] = readFile(t, dir, "plain.ts")
	files["harness.ts"] = readFile(t, dir, "harness.ts")
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(project, name), []byte(text), 0o600))
	}
	args := []string{
		"node_modules/typescript/bin/tsc", "--strict", "--exactOptionalPropertyTypes", "--verbatimModuleSyntax", "--skipLibCheck",
		"--module", "node16", "--target", "es2023", "--types", "node",
	}
	for _, program := range programs {
		args = append(args, program+".ts")
	}
	runIn(t, project, npm.Node(t), args...)
	for _, program := range programs {
		require.Contains(t, runNode(t, "", project, `import("./`+program+`.js")`), "the rule's result has arrived")
	}
}

func runIn(t *testing.T, dir, program string, args ...string) {
	t.Helper()
	command := exec.CommandContext(t.Context(), program, args...)
	command.Dir = dir
	out, err := command.CombinedOutput()
	require.NoError(t, err, string(out))
}

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(inputs.Root, filepath.Join(path...)))
	require.NoError(t, err)
	return string(content)
}
