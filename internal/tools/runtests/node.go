package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/triggerd/triggerd/internal/testing/conda"
)

// oldestNode is the version of Node.js that Slack's client needs. Debian 12 has version 18.
const oldestNode = 20

var errOldNode = fmt.Errorf("the tests need Node.js %d or later in the PATH, or micromamba, mamba or conda to install it", oldestNode)

// nodeVersion returns the major version of the Node.js in the PATH, or 0 if there is none.
func nodeVersion(ctx context.Context) (major int) {
	out, _ := newCommand(ctx, "node", "--version").Output()
	_, _ = fmt.Sscanf(string(out), "v%d.", &major)
	return major
}

// surveyNode chooses conda-forge's Node.js if the PATH has no suitable one, and puts it into this process's PATH.
// Without conda, a missing Node.js is installed like the other programs.
func (m *machine) surveyNode(ctx context.Context) error {
	version := nodeVersion(ctx)
	if version >= oldestNode && inPath("npm") {
		return nil
	}
	node, err := conda.Find("node", "nodejs-22", "nodejs=22")
	isTooOld := version > 0 && version < oldestNode
	switch {
	case err != nil && isTooOld:
		m.obstacles = append(m.obstacles, fmt.Sprintf("Node.js is version %d, but %v.", version, errOldNode))
		return nil
	case err != nil:
		m.missing = append(m.missing, npm)
		return nil
	case node.Installer != nil:
		what := "Node.js from conda-forge, as " + node.Path
		m.downloads = append(m.downloads, download{what: what, mb: 300, commands: [][]string{node.Installer}})
	}
	return os.Setenv("PATH", filepath.Dir(node.Path)+string(os.PathListSeparator)+os.Getenv("PATH"))
}
