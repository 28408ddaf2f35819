package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"

	"github.com/triggerd/triggerd/internal/testing/conda"
)

// tools describes the installed programs that tests run.
type tools struct {
	// id changes when one of the programs does.
	id         string
	hasSandbox bool
}

// versionCommands print the versions of the programs whose behavior tests depend on. Some may be absent.
var versionCommands = [][]string{
	{"uname", "-srm"}, {"id", "-u"}, {"bash", "--version"}, {"zsh", "--version"}, {"fish", "--version"}, {"make", "--version"},
	{"git", "--version"}, {"git-lfs", "version"}, {"ssh", "-V"}, {"curl", "--version"}, {"openssl", "version"},
	{"python3", "--version"}, {"node", "--version"}, {"mongosh", "--version"}, {"bwrap", "--version"},
	{"chromium-headless-shell", "--version"}, {"chromium", "--version"}, {"chromium-browser", "--version"}, {"google-chrome", "--version"},
}

// examineTools runs the installed programs, and returns an error if one of them would make the tests fail.
func examineTools(ctx context.Context) (tools, error) {
	server, err := conda.Mongod()
	if err != nil {
		return tools{}, err
	}
	versions, err := exec.CommandContext(ctx, server.Path, "--version").CombinedOutput() //nolint:gosec // the tests run it too
	if err != nil {
		return tools{}, fmt.Errorf("%s does not run on this machine (%w); put a mongod that does into the PATH\n%s", server.Path, err, versions)
	}
	if nodeVersion(ctx) < oldestNode {
		return tools{}, errOldNode
	}
	t := tools{hasSandbox: succeeds(ctx, "bwrap", "--unshare-all", "--ro-bind", "/", "/", "--proc", "/proc", "true")}
	if !t.hasSandbox && os.Getenv("TRIGGERD_TEST_SANDBOX") == "required" {
		return tools{}, errors.New("TRIGGERD_TEST_SANDBOX is required, but bwrap can't create a sandbox on this machine")
	}
	for _, command := range versionCommands {
		out, _ := newCommand(ctx, command...).CombinedOutput() // a program that is absent prints nothing
		versions = append(versions, out...)
	}
	sum := sha256.Sum256(fmt.Append(versions, t.hasSandbox))
	t.id = fmt.Sprintf("%x", sum[:6])
	return t, nil
}
