//go:build soak

package application

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/npm"
)

// A new project outside the checkout installs the package from its tarball, or from its folder, and follows the guide.
func TestSoakTarball(t *testing.T) {
	t.Parallel()
	packed := t.TempDir()
	runIn(t, inputs.Root, "scripts/pack-client", "9.8.7", packed)
	tarball := filepath.Join(packed, "triggerd-mongodb-9.8.7.tgz")
	// The folder is as in a fresh clone, without the devDependencies.
	runIn(t, inputs.Root, "sh", "-c", `git ls-files -z clients/node | tar -c --null -T - | tar -x -C "$0"`, packed)
	folder := filepath.Join(packed, "clients", "node")

	for _, c := range []struct{ name, source, driver, program string }{
		{"Mongoose 8", tarball, "mongoose@8", "mongoose"},
		{"Mongoose 9", tarball, "mongoose@9", "mongoose"},
		{"the latest driver", tarball, "mongodb", "plain"},
		{"the oldest driver, and the folder", folder, "mongodb@6.0.0", "plain"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			runGuide(t, newProject(t, c.source, c.driver, "express@5", "typescript", "@types/express@5", "@types/node@20"), c.program)
		})
	}

	t.Run("Mongoose 7", func(t *testing.T) {
		t.Parallel()
		const script = `
			const { MongoClient } = require("mongoose").mongo;
			const client = new MongoClient("mongodb://127.0.0.1:1"); // it never connects
			const cards = client.db("app").collection("cards");
			const functions = ["ofTenant", "idOf", "settingsOf", "toBoard", "toCard", "toUpdate"].map((name) => [name, () => {}]);
			require("triggerd-mongodb")({ client, cards, boards: cards, versions: cards, ...Object.fromEntries(functions) });`
		node := exec.CommandContext(t.Context(), npm.Node(t), "--input-type=commonjs", "-e", script)
		node.Dir = newProject(t, tarball, "mongoose@7")
		out, err := node.CombinedOutput()
		require.Error(t, err)
		require.Contains(t, string(out), "the MongoDB driver has version 5")
	})
}

func newProject(t *testing.T, packages ...string) string {
	t.Helper()
	project := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(project, "package.json"), []byte(`{"type": "module"}`), 0o600))
	runIn(t, project, "npm", append([]string{"install", "--ignore-scripts", "--no-audit", "--no-fund"}, packages...)...)
	return project
}
