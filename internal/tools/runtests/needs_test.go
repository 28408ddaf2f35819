package main

import (
	"net"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func named(commands ...string) []program {
	return slices.DeleteFunc(append([]program{npm}, programs...), func(p program) bool { return !slices.Contains(commands, p.command) })
}

func debian(missing ...string) machine {
	return machine{os: "linux", hasApt: true, mayUseApt: true, freeMB: 50_000, missing: named(missing...)}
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
	m := debian("zsh", "npm", "bwrap")
	m.mayUseApt = false
	m.noMongod = true
	m.freeMB = 100
	m.obstacles = []string{"Node.js is old."}
	require.Equal(t, `
Node.js is old.

The tests need npm, zsh. On Debian, run

    sudo apt-get update && sudo apt-get install -y npm zsh

The tests need mongod in the PATH, or micromamba, mamba or conda, with which `+"`make test`"+` installs it. See docs/install.md#mongodb.

The tests need about 3000 MB of free disk space, and there are 100 MB.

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
	m := machine{os: "darwin", freeMB: 50_000, noMongod: true, missing: named("cc", "chromium-headless-shell", "git-lfs", "npm")}
	text := newPlan(m).announcement()
	for _, command := range []string{
		"xcode-select --install", "brew install --cask google-chrome", "brew install git-lfs", "brew install node", "brew install micromamba",
	} {
		require.Contains(t, text, "\n    "+command+"\n")
	}
	require.NotContains(t, text, "apt-get")
}

func TestUnreachable(t *testing.T) {
	t.Parallel()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { require.NoError(t, listener.Close()) }()
	require.Empty(t, unreachable(t.Context(), "mongodb://"+listener.Addr().String()+"/?directConnection=true"))

	obstacles := unreachable(t.Context(), "mongodb://me:s3cret@127.0.0.1:1/")
	require.Equal(t, []string{"TRIGGERD_TEST_MONGO_URI names 127.0.0.1:1, where no server listens. Start that server, or unset the variable."}, obstacles)
}
