package manual

import (
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

// docs are the repository's pages.
var docs = os.DirFS("../../../docs")

func manualOf(version string, files map[string]string) *Manual {
	fsys := make(fstest.MapFS)
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return New(fsys, version)
}

func bodyOf(t *testing.T, m *Manual, requested string) string {
	t.Helper()
	page, err := m.Page(requested)
	require.NoError(t, err)
	return string(page.Body)
}

func TestLinks(t *testing.T) {
	t.Parallel()
	const repository = "https://github.com/triggerd/triggerd/blob/v0.7.0/"
	for link, want := range map[string]string{
		"backup.md":                   "/manual/ops/backup",
		"../triggers.md#order":        "/manual/triggers#order",
		"#sizing":                     "#sizing",
		"../README.md#operators":      "/manual#operators",
		"..":                          "/manual",
		"../reference/README.md":      "/manual/reference",
		"../examples/":                "/manual/examples",
		"alerts.yaml":                 "/manual/ops/alerts.yaml",
		"../../deploy/nginx.conf":     repository + "deploy/nginx.conf",
		"../../README.md#limits":      repository + "README.md#limits",
		"../adr/README.md":            repository + "docs/adr/README.md",
		"../devices.md":               "/manual/devices",
		"https://example.com/docs.md": "https://example.com/docs.md",
	} {
		m := manualOf("v0.7.0", map[string]string{"ops/deploy.md": "[text](" + link + ") ![picture](" + link + ")"})
		require.Equal(t, `<p><a href="`+want+`">text</a> <img src="`+want+`" alt="picture"></p>`+"\n", bodyOf(t, m, "ops/deploy"))
	}
}

func TestRendering(t *testing.T) {
	t.Parallel()
	m := manualOf("dev", map[string]string{"page.md": strings.Join([]string{
		"# Limits", "<!-- tutorial -->", `<a id="old"></a>Text <!-- a note --> & more`,
		"## Limits", "```yaml title=\"a<b>.yaml\"\nhref: <a href=\"/\">\n```",
		"### Of `when`", "<details><summary>More</summary>", "*Inside*", "</details>",
		"#### Deep", "| A |\n|--:|\n| 1 |",
	}, "\n\n")})
	page, err := m.Page("page.md")
	require.NoError(t, err)
	require.Equal(t, Heading{1, "limits", "Limits"}, page.Title)
	require.Equal(t, []Heading{{2, "limits-1", "Limits"}, {3, "of-when", "Of when"}}, page.Contents)
	for _, want := range []string{
		`<a id="old"></a>Text  &amp; more`,
		`<h3 id="of-when">Of <code>when</code><a class="self" href="#of-when"`,
		`<figcaption>a&lt;b&gt;.yaml</figcaption><pre tabindex="0"><code>href: &lt;a href=&#34;/&#34;&gt;`,
		"<details><summary>More</summary>\n<p><em>Inside</em></p>\n</details>",
		`<td align="right">1</td>`,
	} {
		require.Contains(t, string(page.Body), want)
	}
	require.NotRegexp(t, "<h1|tutorial|a note|style=", page.Body)
}

func TestPagesFilesAndDirectories(t *testing.T) {
	t.Parallel()
	m := manualOf("dev", map[string]string{
		"README.md": "front", "reference/README.md": "index", "examples/bot.py": "<b>", "examples/bot/main.go": "", "a.webp": "RIFF",
	})
	for requested, want := range map[string]string{
		"": "front", "README.md": "front", "reference": "index", "reference/": "index",
		"examples": `<a href="/manual/examples/bot.py">`, "examples/bot": `<a href="/manual/examples/bot/main.go">`,
	} {
		require.Contains(t, bodyOf(t, m, requested), want)
		_, isFile := m.File(requested)
		require.False(t, isFile, requested)
	}
	for requested, want := range map[string]File{
		"examples/bot.py": {"text/plain; charset=utf-8", []byte("<b>")},
		"a.webp":          {"image/webp", []byte("RIFF")},
	} {
		file, _ := m.File(requested)
		require.Equal(t, want, file)
	}
}

func TestNothingOutsideTheManualIsFound(t *testing.T) {
	t.Parallel()
	m := New(docs, "dev")
	for _, requested := range []string{"missing", "../CHANGELOG.md", "../go.mod", "/../go.mod", "triggers.md/x", "\x00"} {
		_, err := m.Page(requested)
		require.ErrorIs(t, err, fs.ErrNotExist, requested)
		_, isFile := m.File(requested)
		require.False(t, isFile, requested)
	}
}

func TestTheFrontPageGivesTheNavigation(t *testing.T) {
	t.Parallel()
	groups, err := manualOf("dev", map[string]string{"README.md": strings.Join([]string{
		"# Manual", "See [this](a.md).",
		"## Users", "| Page |\n|---|\n| [`B`](b.md), [A](a.md) |",
		"## Operators", "- [Backup](ops/backup.md)\n- [Changelog](../CHANGELOG.md)",
		"## About", "Text.",
	}, "\n\n")}).Groups()
	require.NoError(t, err)
	require.Equal(t, []Group{
		{"Users", []Link{{"B", "/manual/b"}, {"A", "/manual/a"}}},
		{"Operators", []Link{{"Backup", "/manual/ops/backup"}}},
	}, groups)
}

// A page is listed on the front page, or in the README.md of a directory that the front page lists.
func TestEveryPageIsListed(t *testing.T) {
	t.Parallel()
	m := New(docs, "dev")
	front := bodyOf(t, m, "")
	lists := func(body, name string) bool { return strings.Contains(body, `href="`+address(name, "")+`"`) }
	var unlisted []string
	pages := 0
	require.NoError(t, fs.WalkDir(docs, ".", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) != pageExt || name == indexName || IsForContributors(name) {
			return err
		}
		pages++
		dir := path.Dir(name)
		listedInDirectory := lists(front, dir) && lists(bodyOf(t, m, dir), name)
		if !lists(front, name) && !listedInDirectory {
			unlisted = append(unlisted, name)
		}
		return err
	}))
	require.Greater(t, pages, 50)
	require.Empty(t, unlisted, "add them to docs/README.md")
}

func TestEveryPageForContributorsIsListed(t *testing.T) {
	t.Parallel()
	for pattern, list := range map[string]string{"dev/*.md": indexName, "adr/0*.md": "adr/README.md"} {
		text, err := fs.ReadFile(docs, list)
		require.NoError(t, err)
		names, err := fs.Glob(docs, pattern)
		require.NoError(t, err)
		require.NotEmpty(t, names)
		for _, name := range names {
			require.Contains(t, string(text), path.Base(name)+")", list)
		}
	}
}

// countingFS counts the files that are opened.
type countingFS struct {
	fs.FS
	opened int
}

func (c *countingFS) Open(name string) (fs.File, error) {
	c.opened++
	return c.FS.Open(name)
}

func TestFilesAreReadOnlyWhenNeeded(t *testing.T) {
	t.Parallel()
	files := &countingFS{FS: docs}
	m := New(files, "dev")
	require.Zero(t, files.opened)
	bodyOf(t, m, "triggers")
	require.Equal(t, 1, files.opened)
}
