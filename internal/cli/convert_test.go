package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/convert"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/manual"
)

const switchPage = "docs/switch-from-actions.md"

// The guide runs as printed, in virtual time. Only the week before closing is shortened.
func TestSwitchFromActions(t *testing.T) {
	page := manual.Read(t, switchPage)
	synctest.Test(t, func(t *testing.T) {
		sweep := time.Date(2027, time.March, 4, 3, 0, 0, 0, time.UTC)
		time.Sleep(time.Until(sweep.Add(-5 * time.Minute)))
		hub := githubtest.InProcess(t, nil)
		hub.URL = "https://github.com"
		repo := hub.Repo("octo/hello")
		repo.Grant("robot", "write")
		backlog := repo.Fill(12, switchIssue)
		quiet := backlog[0]
		answered := backlog[1]
		pinned := backlog[4]
		warnedBefore := backlog[5]
		t.Setenv("GH_HOST", "")
		t.Setenv("GH_TOKEN", "")
		t.Setenv("GITHUB_TOKEN", hub.NewToken("robot", "metadata:read", "issues:write", "pull_requests:write"))
		r := newTriageReader(t, page, hub)
		require.NoError(t, exec.Command("git", "init").Run())
		require.NoError(t, exec.Command("git", "remote", "add", "origin", "git@github.com:octo/hello.git").Run())

		r.enter("convert")
		r.enter("github connect")
		r.enter("apply housekeeping.yaml --dry-run")
		time.Sleep(time.Minute)
		require.Contains(t, r.enter("cards ls"), "#6")
		require.Zero(t, r.writes.Load(), "comparing writes nothing")

		rules, err := os.ReadFile("housekeeping.yaml")
		require.NoError(t, err)
		require.NoError(t, os.WriteFile("housekeeping.yaml", []byte(strings.ReplaceAll(string(rules), "idle: 7d", "idle: 13m")), 0o600))
		require.NotContains(t, r.enter("apply housekeeping.yaml"), "warning")
		pull := repo.OpenPull("stranger", githubtest.IssueSpec{Title: "Fix a typo", Files: []string{"help/guide.md"}})
		time.Sleep(time.Until(sweep.Add(2 * time.Minute)))
		require.Equal(t, []string{"docs"}, pull.Labels())
		require.Equal(t, []string{"Stale"}, answered.Labels())
		require.Len(t, quiet.Comments(), 1)
		require.Regexp(t, `^(<!--.*-->\s*)?Is this still relevant\?`, quiet.Comments()[0].Text)
		require.Empty(t, warnedBefore.Comments())
		require.False(t, warnedBefore.Closed())

		answered.Comment("stranger", "Yes.")
		time.Sleep(14 * time.Minute)
		require.True(t, quiet.Closed())
		require.True(t, warnedBefore.Closed())
		require.Empty(t, answered.Labels())
		require.False(t, answered.Closed())
		require.Equal(t, []string{"pinned"}, pinned.Labels())

		r.enter("triggers undo")
		time.Sleep(2 * time.Minute)
		require.False(t, slices.ContainsFunc(backlog, (*githubtest.Issue).Closed))
		r.enter("connections delete")
		require.Empty(t, r.blocks)
	})
}

// switchIssue describes the guide's repository. Six issues are old: the fifth is pinned, and the sixth has been warned.
func switchIssue(i int) githubtest.IssueSpec {
	spec := githubtest.IssueSpec{By: "stranger", Labels: map[int][]string{4: {"pinned"}, 5: {"Stale"}}[i]}
	if i < 6 {
		spec.CreatedAt = time.Now().AddDate(0, 0, -61)
		spec.UpdatedAt = spec.CreatedAt
	}
	return spec
}

// The README's example is an excerpt of the guide.
func TestSwitchFromActions_InTheReadme(t *testing.T) {
	t.Parallel()
	readme := manual.Read(t, "README.md")
	example := readme.Section(t, "Example: switch from Actions")
	guide := manual.Read(t, switchPage).Text
	blocks := slices.DeleteFunc(readme.Blocks, func(b manual.Block) bool { return !strings.Contains(example, b.Text) })
	require.NotEmpty(t, blocks)
	for _, block := range blocks {
		for line := range strings.Lines(block.Text) {
			require.Contains(t, guide, "\n"+line)
		}
	}
}

func TestConvert_FindsAndGuardsFiles(t *testing.T) {
	t.Parallel()
	const labeler = "on: pull_request\njobs: {a: {steps: [{uses: actions/labeler@v4, with: {configuration-path: PATH}}]}}"
	clone := filepath.Join(t.TempDir(), "clone")
	for name, text := range map[string]string{
		".gitea/workflows/good.yaml":    strings.Replace(labeler, "PATH", "./labels.yml", 1),
		".github/workflows/up.yml":      strings.Replace(labeler, "PATH", "../private.yml", 1),
		".github/workflows/linked.yml":  strings.Replace(labeler, "PATH", "link.yml", 1),
		".github/workflows/large.yml":   strings.Repeat("#", convert.FileMaxBytes+1),
		".forgejo/workflows/broken.yml": "on: push\n\tjobs:",
		"labels.yml":                    "docs: docs/*",
		"../private.yml":                "private: hidden",
	} {
		path := filepath.Join(clone, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	}
	require.NoError(t, os.Symlink("../private.yml", filepath.Join(clone, "link.yml")))

	all := command(t, "convert", clone, "--repository", "octo/Web.App")
	require.Equal(t, exit.Failed, all.code)
	require.Contains(t, all.out, "board: web-app")
	require.NotContains(t, all.out, "hidden")
	require.Contains(t, all.err, "\n.forgejo/workflows/broken.yml:2: not YAML")
	require.Contains(t, all.err, "large.yml: too large")

	named := command(t, "convert", filepath.Join(clone, "labels.yml"), filepath.Join(clone, ".gitea"), "--repository", "octo/Web.App")
	require.Zero(t, named.code, named.err)
	require.Equal(t, all.out, named.out)

	unnamed := command(t, "convert", clone)
	require.Equal(t, exit.Usage, unnamed.code)
	require.Contains(t, unnamed.err, "pass --repository")
}
