package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/testing/conda"
)

func hasSandbox(ctx context.Context) bool {
	return succeeds(ctx, "bwrap", "--unshare-all", "--ro-bind", "/", "/", "--proc", "/proc", "true")
}

// brokenTools returns an obstacle for each program that is installed, but would make the tests fail.
func brokenTools(ctx context.Context, n needs) (obstacles []string) {
	server, err := conda.Mongod()
	isInstalled := err == nil && !server.Missing
	if isInstalled && !succeeds(ctx, server.Path, "--version") {
		obstacles = append(obstacles, server.Path+" does not run on this machine. Put a mongod that does into the PATH.")
	}
	if n == coreNeeds {
		return obstacles
	}
	if browser := os.Getenv(envBrowser); browser != "" && !inPath(browser) {
		obstacles = append(obstacles, fmt.Sprintf("%s names %s, which is no program.", envBrowser, browser))
	}
	sandboxRequired := os.Getenv("TRIGGERD_TEST_SANDBOX") == "required"
	if sandboxRequired && inPath("bwrap") && !hasSandbox(ctx) {
		obstacles = append(obstacles, "TRIGGERD_TEST_SANDBOX is required, but bwrap can't create a sandbox on this machine.")
	}
	return obstacles
}

func mongoImage() string { return cmp.Or(os.Getenv("TRIGGERD_TEST_MONGO_IMAGE"), "mongo:8") }

// toolsID returns a hash of the tests' inputs that Go's test cache does not see: the programs that tests run, and
// the variables that are read before the first test or by another process.
func toolsID(ctx context.Context) string {
	server, _ := conda.Mongod()        // prepare has found it
	database, _ := conda.Postgres(ctx) // likewise
	commands := [][]string{
		{"uname", "-srm"},
		{"id", "-u"},
		{"git-lfs", "version"},
		{"ssh", "-V"},
		{"openssl", "version"},
		{"docker", "image", "inspect", "--format", "{{.Id}}", mongoImage()},
	}
	for _, program := range []string{
		server.Path, database.Path, "mongosh", "bash", "zsh", "fish", "make", "git", "curl", "python3", "node", "bwrap",
		os.Getenv(envBrowser), "chromium-headless-shell", "chromium", "chromium-browser", "google-chrome", "google-chrome-stable",
		"/Applications/Chromium.app/Contents/MacOS/Chromium", "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome",
	} {
		commands = append(commands, []string{program, "--version"})
	}
	hash := sha256.New()
	for _, command := range commands {
		out, _ := probe(ctx, command...) // a program that is absent prints nothing
		fmt.Fprintln(hash, out)
	}
	fmt.Fprintln(hash, hasSandbox(ctx))
	for _, variable := range slices.Sorted(slices.Values(os.Environ())) {
		if strings.HasPrefix(variable, "TRIGGERD_TEST_") || strings.HasPrefix(variable, "RAPID_") {
			fmt.Fprintln(hash, variable)
		}
	}
	return hex.EncodeToString(hash.Sum(nil)[:6])
}
