// Package npm reads the third-party files that tests use: axe-core, MongoDB's driver, Slack's client, minimatch,
// GitHub's and Linear's API descriptions and Octokit's example payloads. package.json pins their packages, and
// `make npm-packages` installs the needed parts in bin/npm.
package npm

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/conda"
	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

const clientDir = "clients/node"

var dir = filepath.Join(inputs.Root, "bin", "npm")

func notInstalled(err error) error {
	return fmt.Errorf("the tests' npm packages are not installed, run `make npm-packages`: %w", err)
}

// Require fails the test if the packages are not installed. With -short, it leaves the test out.
func Require(t testing.TB) {
	t.Helper()
	tier.Needs(t, "npm packages")
	if _, err := os.Stat(dir); err != nil {
		t.Fatal(notInstalled(err))
	}
}

// Modules returns the directory of the packages that scripts can load, for NODE_PATH.
func Modules(t testing.TB) string {
	t.Helper()
	return modulesIn(t, "bin/npm")
}

// KanbanModules is Modules for the packages of docs/examples/kanban, which has its own package.json.
func KanbanModules(t testing.TB) string {
	t.Helper()
	inputs.Files(t, clientDir+"/index.js", clientDir+"/lib") // one of the packages is a link to it
	return modulesIn(t, "bin/examples/kanban")
}

// Client returns the directory of the package triggerd-mongodb. Its node_modules has the devDependencies.
func Client(t testing.TB) string {
	t.Helper()
	tier.Needs(t, "npm packages")
	client := filepath.Join(inputs.Root, clientDir)
	if _, err := os.Stat(filepath.Join(client, "node_modules")); err != nil {
		t.Fatal(notInstalled(err))
	}
	for _, name := range []string{"index.js", "index.d.ts", "lib", "test", "package.json", "node_modules/.checksum"} {
		inputs.Files(t, clientDir+"/"+name)
	}
	return client
}

func modulesIn(t testing.TB, installation string) string {
	t.Helper()
	tier.Needs(t, "npm packages")
	modules := filepath.Join(inputs.Root, installation, "node_modules")
	if _, err := os.Stat(modules); err != nil {
		t.Fatal(notInstalled(err))
	}
	inputs.Files(t, installation+"/checksum") // Node.js reads the modules
	return modules
}

// Node returns the path of a Node.js that can load the packages.
func Node(t testing.TB) string {
	t.Helper()
	tier.Needs(t, "Node.js")
	node, err := conda.Node(t.Context())
	require.NoError(t, err)
	require.FileExists(t, node.Path, "run `make tools`")
	return node.Path
}

// Read returns an installed file. scripts/install-npm-packages lists the names.
func Read(name string) ([]byte, error) {
	content, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		return nil, notInstalled(err)
	}
	return content, nil
}

// The kinds of server that Octokit has examples of.
const (
	GitHubCom        = "api.github.com"
	EnterpriseServer = "ghes-*" // all versions
)

// Example is a real webhook delivery from @octokit/webhooks-examples.
type Example struct {
	Event  string
	Action string
	Body   []byte
}

var examples = map[string]func() ([]Example, error){
	GitHubCom:        sync.OnceValues(func() ([]Example, error) { return readExamples(GitHubCom) }),
	EnterpriseServer: sync.OnceValues(func() ([]Example, error) { return readExamples(EnterpriseServer) }),
}

// Examples returns all deliveries of one kind of server. They are shared: don't modify them.
func Examples(t testing.TB, server string) []Example {
	t.Helper()
	tier.Needs(t, "npm packages")
	all, err := examples[server]()
	require.NoError(t, err)
	return all
}

func readExamples(server string) ([]Example, error) {
	files, err := filepath.Glob(filepath.Join(dir, "examples", server+".json"))
	if err != nil {
		return nil, err
	}
	if len(files) == 0 {
		return nil, notInstalled(fmt.Errorf("%s has no examples of %s", dir, server))
	}
	var all []Example
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		var events []struct {
			Name     string
			Examples []json.RawMessage
		}
		if err := json.Unmarshal(content, &events); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		for _, event := range events {
			for _, body := range event.Examples {
				var head struct{ Action string }
				if err := json.Unmarshal(body, &head); err != nil {
					return nil, fmt.Errorf("%s: %s: %w", file, event.Name, err)
				}
				all = append(all, Example{Event: event.Name, Action: head.Action, Body: body})
			}
		}
	}
	return all, nil
}

// Payload returns the body of github.com's first example with a name like "issues.opened" or "ping".
func Payload(t testing.TB, name string) []byte {
	t.Helper()
	event, action, _ := strings.Cut(name, ".")
	for _, e := range Examples(t, GitHubCom) {
		if e.Event == event && e.Action == action {
			var body bytes.Buffer
			require.NoError(t, json.Indent(&body, e.Body, "", "  "))
			return body.Bytes()
		}
	}
	t.Fatalf("Octokit has no example of %s", name)
	return nil
}
