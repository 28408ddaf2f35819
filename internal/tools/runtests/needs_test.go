package main

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/conda"
)

func named(commands ...string) []program {
	return slices.DeleteFunc(slices.Clone(programs), func(p program) bool { return !slices.Contains(commands, p.command) })
}

func debian(missing ...string) machine {
	return machine{needs: allNeeds, os: "linux", mayUseApt: true, freeMB: 50_000, missing: named(missing...)}
}

func TestPlan_AnnouncesWhatItInstalls(t *testing.T) {
	t.Parallel()
	require.Equal(t, "Everything is installed.\n", newPlan(debian()).announcement())

	m := debian("chromium-headless-shell", "bwrap")
	m.downloads = []download{{what: "MongoDB", mb: 600}}
	require.Equal(t, `This installs about 921 MB:
   320 MB  chromium-headless-shell, with apt-get
     1 MB  bubblewrap, with apt-get
   600 MB  MongoDB
`, newPlan(m).announcement())
}

func TestPlan_ReportsAllProblemsAtOnce(t *testing.T) {
	t.Parallel()
	m := debian("zsh", "ps", "bwrap")
	m.mayUseApt = false
	m.withoutConda = []condaProgram{mongod, node}
	m.freeMB = 100
	m.obstacles = []string{"No server listens."}
	require.Equal(t, `
No server listens.

The tests need ps, zsh. On Debian, run

    sudo apt-get update && sudo apt-get install -y procps zsh

The tests need mongod and Node.js 26 or later in the PATH, or else micromamba, mamba or conda to install what is missing. See https://mamba.readthedocs.io for micromamba.

The tests need about 6000 MB of free disk space, and there are 100 MB.

Nothing was installed, and no test ran.
`, newPlan(m).announcement())
}

func TestPlan_DoesWithoutASandbox(t *testing.T) {
	t.Parallel()
	m := debian("bwrap")
	m.mayUseApt = false
	require.Empty(t, newPlan(m).problems)
}

func TestPlan_NamesHomebrewOnAMac(t *testing.T) {
	t.Parallel()
	m := machine{os: "darwin", freeMB: 50_000, withoutConda: []condaProgram{mongod}, missing: named("cc", "chromium-headless-shell", "git-lfs")}
	text := newPlan(m).announcement()
	for _, command := range []string{
		"xcode-select --install", "brew install --cask google-chrome", "brew install git-lfs", "brew install micromamba",
	} {
		require.Contains(t, text, "\n    "+command+"\n")
	}
	require.NotContains(t, text, "apt-get")
}

func TestPlan_AsksForABrowserOnUbuntu(t *testing.T) {
	t.Parallel()
	m := debian(browser)
	m.isUbuntu = true
	require.Contains(t, newPlan(m).announcement(), "Install Google Chrome")
}

func TestBrokenTools(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"mongod", "bwrap"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\nexit 1\n"), 0o700))
	}
	t.Setenv("PATH", dir)
	t.Setenv(conda.EnvMongoVersion, "")
	t.Setenv(envBrowser, "/no/chrome")
	t.Setenv("TRIGGERD_TEST_SANDBOX", "required")
	require.Equal(t, []string{
		dir + "/mongod does not run on this machine. Put a mongod that does into the PATH.",
		"TRIGGERD_TEST_CHROMIUM names /no/chrome, which is no program.",
		"TRIGGERD_TEST_SANDBOX is required, but bwrap can't create a sandbox on this machine.",
	}, brokenTools(t.Context(), allNeeds))
}

func TestToolsID_ChangesWithProgramsAndVariables(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	first := toolsID(t.Context())
	require.Equal(t, first, toolsID(t.Context()))

	require.NoError(t, os.WriteFile(filepath.Join(dir, "git"), []byte("#!/bin/sh\necho 3\n"), 0o700))
	withGit := toolsID(t.Context())
	require.NotEqual(t, first, withGit)

	t.Setenv("RAPID_SEED", "another")
	require.NotEqual(t, withGit, toolsID(t.Context()))
}

func TestUnreachable(t *testing.T) {
	t.Parallel()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { require.NoError(t, listener.Close()) }()
	require.Empty(t, unreachable(t.Context(), "mongodb://"+listener.Addr().String()+"/?directConnection=true"))

	require.Equal(t, []string{"TRIGGERD_TEST_MONGO_URI must begin with mongodb:// or mongodb+srv://."}, unreachable(t.Context(), "127.0.0.1:1"))

	obstacles := unreachable(t.Context(), "mongodb://me:s3cret@127.0.0.1:1/")
	require.Equal(t, []string{"TRIGGERD_TEST_MONGO_URI names 127.0.0.1:1, where no server listens. Start that server, or unset the variable."}, obstacles)
}
