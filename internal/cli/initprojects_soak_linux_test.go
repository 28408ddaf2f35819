//go:build soak

package cli

import (
	"archive/zip"
	"bytes"
	"cmp"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/sandboxtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// sampleProject depends on the package greet. {URL} stands for the address of its registry.
type sampleProject struct {
	// files are in the repository, and home in the user's home directory, whose folder registry is served.
	files, home map[string]string
	// prepare runs before the first commit, and passed is in the output of the tests.
	prepare, passed string
	// byName puts the registry at namedRegistry.
	byName bool
	// dryRun replaces the usual command.
	dryRun string
}

func zipOf(t *testing.T, files map[string]string) string {
	t.Helper()
	var data bytes.Buffer
	archive := zip.NewWriter(&data)
	for name, text := range files {
		w, err := archive.Create(name)
		require.NoError(t, err)
		_, err = w.Write([]byte(text))
		require.NoError(t, err)
	}
	require.NoError(t, archive.Close())
	return data.String()
}

func goProject(t *testing.T) sampleProject {
	t.Helper()
	const version = "registry/example.com/greet/@v/v1.0.0"
	return sampleProject{
		files: map[string]string{
			"go.mod": "module app\ngo 1.21\nrequire example.com/greet v1.0.0\n",
			"app_test.go": `package app; import ("testing"; "example.com/greet")
				func TestWord(t *testing.T) { if greet.Word != "hello" { t.Fail() } }`,
		},
		home: map[string]string{
			".config/go/env":  "GOPROXY={URL}\nGOSUMDB=off\n",
			version + ".info": `{"Version": "v1.0.0"}`,
			version + ".mod":  "module example.com/greet\n",
			version + ".zip":  zipOf(t, map[string]string{"example.com/greet@v1.0.0/greet.go": `package greet; const Word = "hello"`}),
		},
		prepare: "go mod tidy -modcacherw",
		passed:  `ok\s+app`,
	}
}

func nodeProject() sampleProject {
	const versions = `{"dist-tags": {"latest": "1.0.0"}, "versions": {"1.0.0": {"version": "1.0.0", "dist": {"tarball": "{URL}/greet.tgz"}}}}`
	return sampleProject{
		files: map[string]string{
			"package.json": `{"scripts": {"test": "node test.js"}, "dependencies": {"greet": "1.0.0", "@team/greet": "1.0.0"}}`,
			"test.js":      `console.log(require("greet"), require("@team/greet"))`,
		},
		home: map[string]string{
			".npmrc":                      "registry={URL}/\n@team:registry={URL}/scoped/\n",
			"package/package.json":        `{"name": "greet", "version": "1.0.0"}`,
			"package/index.js":            `module.exports = "hello"`,
			"registry/greet":              versions,
			"registry/scoped/@team/greet": versions,
		},
		prepare: "tar -C ~ -czf ~/registry/greet.tgz package",
		passed:  "hello hello",
	}
}

func pythonProject(t *testing.T) sampleProject {
	t.Helper()
	return sampleProject{
		files: map[string]string{
			"requirements.txt":  "greet==1.0\n",
			"tests/test_app.py": "import unittest, greet\nclass Test(unittest.TestCase):\n  def test_word(self): assert greet.word == 'hello'\n",
		},
		home: map[string]string{
			".config/pip/pip.conf": "[global]\nindex-url = {URL}/simple\n",
			"registry/simple/greet/greet-1.0-py3-none-any.whl": zipOf(t, map[string]string{
				"greet.py":                     "word = 'hello'\n",
				"greet-1.0.dist-info/METADATA": "Metadata-Version: 2.1\nName: greet\nVersion: 1.0\n",
				"greet-1.0.dist-info/WHEEL":    "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
				"greet-1.0.dist-info/RECORD":   "",
			}),
		},
		passed: "Ran 1 test",
	}
}

// TestSoakProjects builds and tests small projects in the sandbox, with what init has written.
func TestSoakProjects(t *testing.T) {
	tier.Needs(t, "Node.js, Corepack, Maven, Gradle, and Python with venv")
	t.Parallel()
	for name, p := range map[string]sampleProject{
		"Go": goProject(t), "Node.js": nodeProject(), "Python": pythonProject(t),
		"go.work": workspaceProject(t), "Corepack": corepackProject(t), "Maven": mavenProject(t), "Gradle": gradleProject(),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p.try(t)
		})
	}
}

func (p sampleProject) try(t *testing.T) {
	t.Helper()
	gitea := newGitea(t)
	sh := newUser(t, "--bot-networks", "127.0.0.0/8")
	sh.env = append(sh.env, robotToken(t, gitea), "PYENV_ROOT="+os.Getenv("PYENV_ROOT"))
	registry := httptest.NewServer(http.FileServer(http.Dir(filepath.Join(sh.dir, "registry"))))
	t.Cleanup(registry.Close)
	address := registry.URL
	listed := "'" + registry.Listener.Addr().String() + "'"
	if p.byName {
		sh.serveByName(t, registry.Config.Handler)
		address = "https://" + namedRegistry
		listed = namedRegistry
	}
	for name, text := range p.home {
		sh.write(t, name, strings.ReplaceAll(text, "{URL}", address))
	}
	agent := acptest.New(t, acptest.Script{Dialect: acptest.Claude})
	sh.env = append(sh.env, "PATH="+agent.Installed()+":"+sh.dir+":"+os.Getenv("PATH"))
	origin := gitea.Repo(t).Page() + ".git"
	sh.clone(t, origin)
	for name, text := range p.files {
		sh.write(t, name, text)
	}
	sh.run(t, p.prepare)
	sh.pushAll(t, origin)

	require.Contains(t, sh.call(t, exit.Done, "triggerd init"), "sandbox-host: ["+listed+"]\n")
	if !sandboxtest.Available(t) {
		require.Contains(t, sh.call(t, exit.Failed, "triggerd bots run --dry-run"), "bubblewrap")
		return
	}
	defer sh.run(t, `chmod -R u+w "$PWD.worktrees"`) // Go's module cache is read-only
	out := sh.call(t, exit.Done, cmp.Or(p.dryRun, "triggerd bots run --dry-run"))
	require.Contains(t, out, "Commands run in a sandbox")
	require.Regexp(t, p.passed, out)
	require.NotContains(t, out, "refused")
}
