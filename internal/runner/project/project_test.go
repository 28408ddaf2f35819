//go:build unix

package project

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

type files map[string]string

func (f files) write(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range f {
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o700))
	}
	return dir
}

// inspect returns the proposal for a user who has no settings but those in home.
func inspect(t *testing.T, home, checkout files) Proposal {
	t.Helper()
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); name != "PATH" && name != "PYENV_ROOT" {
			t.Setenv(name, "")
			require.NoError(t, os.Unsetenv(name))
		}
	}
	dir := home.write(t)
	t.Setenv("HOME", dir)
	t.Setenv("PATH", filepath.Join(dir, "bin")+":"+os.Getenv("PATH"))
	t.Setenv("GOENV", filepath.Join(dir, "go.env"))
	t.Setenv("npm_config_globalconfig", os.DevNull)
	t.Setenv("GO_TELEMETRY_CHILD", "2") // no process writes to the home after the test
	t.Chdir(checkout.write(t))
	p := Inspect(t.Context(), ".", true)
	require.NotContains(t, fmt.Sprint(p), "s3cret")
	require.NoFileExists(t, "ran")
	return p
}

func TestCommands(t *testing.T) {
	t.Parallel()
	const (
		tested = `{"scripts": {"test": "jest"}}`
		pip    = "python3 -m venv .venv && echo '*' > .venv/.gitignore && .venv/bin/pip install "
		active = ". .venv/bin/activate && "
	)
	for _, c := range []struct {
		files        files
		setup, check string
	}{
		{files{"Makefile": "test := 1\n.PHONY: test\nunit-test:\n"}, "", ""},
		{files{"Makefile": "lint test: build\r\n", "go.mod": ""}, "go mod download", "make lint && make test"},
		{files{"go.mod": "", "vendor/modules.txt": "", "package.json": tested}, "npm install", "go test ./... && npm test"},
		{files{"package.json": "\ufeff" + tested, "package-lock.json": ""}, "npm ci", "npm test"},
		{files{"package.json": `{"scripts": {"test": "echo no test specified"}}`, "yarn.lock": ""}, "yarn install", ""},
		{files{"package.json": `{"packageManager": "pnpm@9", "scripts": {"build": "tsc"}}`}, "pnpm install", "pnpm run build"},
		{files{"package.json": `{"packageManager": "./mine@1"}`}, "npm install", ""},
		{files{"Cargo.toml": ""}, "cargo fetch", "cargo test"},
		{files{"pyproject.toml": "[tool.pytest]", "uv.lock": ""}, "uv sync", "uv run python -m pytest"},
		{files{"pyproject.toml": "[tool.poetry]", "test_a.py": "TestCase"}, "poetry install", "poetry run python -m unittest"},
		{files{"pyproject.toml": "[project.optional-dependencies]\ndocs = []\ndev = ['pytest']"}, pip + "-e '.[dev]' pytest", active + "python -m pytest"},
		{files{"pyproject.toml": "[project]\n[project.optional-dependencies]\n[other]\ndev = 1"}, pip + "-e .", ""},
		{files{"setup.py": "", "tests/test_a.py": "def test_a(): pass"}, pip + "-e . pytest", active + "python -m pytest"},
		{files{"requirements.txt": "", "Makefile": "test:"}, pip + "-r requirements.txt", active + "make test"},
	} {
		p := Inspect(t.Context(), c.files.write(t), false)
		p.Notes = nil // they depend on the machine's programs
		require.Equal(t, Proposal{Setup: c.setup, Check: c.check}, p, c.files)
	}
}

func TestDefaultRegistries(t *testing.T) {
	tier.Needs(t, "Node.js and Python")
	for name, hosts := range map[string]int{"go.mod": 2, "package.json": 1, "requirements.txt": 2} {
		p := inspect(t, nil, files{name: "", "pip.py": "open('ran', 'w')"})
		require.GreaterOrEqual(t, len(p.Hosts), hosts, name)
		require.Empty(t, p.Notes, name)
	}
}

func TestGoSettings(t *testing.T) {
	settings := "GOPROXY=https://me:s3cret@a.example|b.example:8443,direct\nGOSUMDB=sums.example+01+key https://c.example\n"
	p := inspect(t, files{"go.env": settings}, files{"go.mod": "go 99"})
	require.Equal(t, []string{"a.example", "c.example", "b.example:8443"}, p.Hosts)
	require.Equal(t, []string{"GOPROXY=https://a.example|b.example:8443,direct", "GOSUMDB=sums.example+01+key https://c.example"}, p.Env)
	require.Contains(t, p.Notes[0], "credentials")
}

func TestNodeSettings(t *testing.T) {
	tier.Needs(t, "Node.js")
	home := files{".npmrc": "registry=https://a.example/\n//a.example/:_authToken=s3cret\n", "bin/yarn": "#!/bin/sh\ntouch ran; echo https://y.example"}
	p := inspect(t, home, files{"package.json": "", "yarn.lock": ""})
	require.Equal(t, []string{"YARN_REGISTRY=https://y.example", "COREPACK_NPM_REGISTRY=https://a.example", "npm_config_registry=https://a.example/"}, p.Env)
	require.Contains(t, p.Notes[0], "credentials in .npmrc")

	p = inspect(t, home, files{"package.json": "", ".npmrc": "registry=https://b.example\n@a:registry=https://*/\n@b:registry=https://c.example/${HOME}"})
	require.Equal(t, []string{"b.example"}, p.Hosts)
	require.Empty(t, p.Env, "it would override the project's registry")
	require.Contains(t, p.Notes[0], "The repository's .npmrc names b.example")

	p = inspect(t, files{".npmrc": "registry=https://me:s3cret@a.example/"}, files{"package.json": ""})
	require.Equal(t, []string{"npm_config_registry=https://a.example/"}, p.Env)
	require.Contains(t, p.Notes[0], "credentials")
}

func TestCorepackSettings(t *testing.T) {
	home := files{"bin/npm": "#!/bin/sh\n", "bin/yarn": "#!/bin/sh\n"}
	p := inspect(t, home, files{"package.json": "{}", "yarn.lock": `  resolved "https://y.example/a.tgz"`})
	require.Equal(t, []string{"y.example"}, p.Hosts)
	require.Empty(t, p.Env, "signatures are verified unless the user says otherwise")
	for value, entry := range map[string]string{"0": "COREPACK_INTEGRITY_KEYS=0", `{"npm": []}`: "COREPACK_INTEGRITY_KEYS"} {
		t.Setenv("COREPACK_INTEGRITY_KEYS", value)
		require.Equal(t, []string{entry}, Inspect(t.Context(), ".", true).Env)
	}
}

func TestPipSettings(t *testing.T) {
	tier.Needs(t, "Python")
	settings := "[global]\nindex-url = https://me:a/s3cret@a.example/simple\nfind-links = https://d.example/?token=s3cret\n" +
		"[install]\nextra-index-url =\n https://b.example\n https://c.example\n"
	p := inspect(t, files{".config/pip/pip.conf": settings}, files{"requirements.txt": "-f http://localhost/"})
	require.Equal(t, []string{"a.example", "b.example", "c.example", "d.example"}, p.Hosts)
	require.Subset(t, p.Env, []string{"PIP_INDEX_URL=https://a.example/simple", "PIP_EXTRA_INDEX_URL=https://b.example https://c.example"})
}

func TestCargoSettings(t *testing.T) {
	const mirror = "[source.mirror]\nregistry = 'sparse+https://a.example/index/'\n"
	for config, read := range map[string][]string{mirror: {"~/.cargo/config.toml"}, mirror + "token = 's3cret'": nil} {
		p := inspect(t, files{".cargo/config.toml": config}, files{"Cargo.toml": ""})
		require.Equal(t, []string{"a.example"}, p.Hosts)
		require.Equal(t, read, p.Read)
	}
}
