package manual

import (
	"io"
	"io/fs"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestMain(m *testing.M) {
	remove := chaos.BuildWithManual()
	defer remove()
	defer browser.Close()
	m.Run()
}

type site struct {
	*chaos.Replica
	URL string
}

func start(t *testing.T) site {
	t.Helper()
	inputs.Files(t, "docs")
	address := freeport.Address(t)
	s := site{URL: "http://" + address}
	s.Replica = chaos.Serve(t, nil, "manual", "--in-memory", "--sign-in-link", "--listen", address, "--public-url", s.URL)
	return s
}

func (s site) token(t *testing.T) string {
	t.Helper()
	return s.Printed(t, `(trg_\S+)`)
}

func TestManualIsAccessible(t *testing.T) {
	t.Parallel()
	s := start(t)
	p := browser.Open(t, s.URL+"/manual")
	p.CheckAccessible()
	for _, page := range []string{"triggers", "troubleshooting", "search?q=undo"} {
		p.Go(s.URL + "/manual/" + page)
		p.CheckAccessible()
	}
}

func TestManualWithoutScript(t *testing.T) {
	t.Parallel()
	SearchWithoutScript(t, start(t).URL)
}

// A page far down in the navigation is in view there, and a long command doesn't push a table's text off a phone.
func TestManualKeepsThingsInView(t *testing.T) {
	t.Parallel()
	s := start(t)
	p := browser.Open(t, s.URL+"/manual/reference/deployment")
	p.See("nav.chapters [aria-current]", "Details of a deployment")
	p.Eval(`const entry = document.querySelector("nav.chapters [aria-current]");
		if (entry.getBoundingClientRect().bottom > innerHeight) throw new Error("the navigation hides the current page")`)
	p.Look(browser.Phone)
	p.Eval(`const table = document.querySelector("#requirements + table");
		if (table.scrollWidth > table.clientWidth) throw new Error("the table is wider than the phone")`)
}

// The binary has every file of the manual, wherever it runs. Its schema is the one that an export names.
func TestTheBinaryHasItsManual(t *testing.T) {
	tier.Slow(t)
	docs := os.DirFS(filepath.Join(inputs.Root, "docs"))
	t.Chdir(t.TempDir())
	s := start(t)
	get := func(address string) string {
		response, err := http.Get(address)
		require.NoError(t, err)
		defer func() { _ = response.Body.Close() }()
		body, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, response.StatusCode, address)
		return string(body)
	}
	read := func(name string) string {
		content, err := fs.ReadFile(docs, name)
		require.NoError(t, err)
		return string(content)
	}
	require.NoError(t, fs.WalkDir(docs, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil, name == "embed.go", name == "embed_test.go", name != "." && entry.Name()[0] == '.':
		case name == "adr", name == "dev":
			return fs.SkipDir
		case entry.IsDir(), path.Ext(name) == ".md":
			require.Contains(t, get(s.URL+path.Join("/manual", name)), "<article", name)
		default:
			require.Equal(t, read(name), get(s.URL+"/manual/"+name), name)
		}
		return err
	}))

	schema := s.URL + "/triggers.schema.json"
	require.Equal(t, read("triggers.schema.json"), get(schema))
	env := []string{"TRIGGERD_SERVER=" + s.URL, "TRIGGERD_TOKEN=" + s.token(t)}
	_, stderr, code := chaos.Run(t, env, "tenants", "create", "acme")
	require.Zero(t, code, stderr)
	exported, _, _ := chaos.Run(t, env, "export")
	// A build of a release's commit has that release's version.
	require.Regexp(t, `^# yaml-language-server: \$schema=(`+schema+`|https://\S+/v[\w.-]+/docs/triggers.schema.json)\n`, exported)
}
