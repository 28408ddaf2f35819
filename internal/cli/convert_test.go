package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/convert"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
)

func TestConvert_RepositoriesAndPolicy(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "labeler.yml")
	require.NoError(t, os.WriteFile(file, []byte("docs: docs/*"), 0o600))
	shared := command(t, "convert", file, "--policy", "2027", "--repository", "octo/a,octo/b", "--repository", "https://github.com/Octo/A")
	require.Zero(t, shared.code, shared.err)
	require.Contains(t, shared.out, "\npolicy: \"2027\"\n")
	require.Contains(t, shared.out, `fold(card.external.repo) in ["octo/a", "octo/b"]`)

	var many []string
	for n := range 300 {
		many = append(many, fmt.Sprintf("octo/a%d", n))
	}
	for want, flag := range map[string]string{
		"--policy must be":           "--policy=House keeping",
		"--repository must name one": "--repository=octo/*",
		"--repository: the names":    "--repository=" + strings.Join(many, ","),
	} {
		rejected := command(t, "convert", file, "--repository", "octo/a", flag)
		require.Equal(t, exit.Usage, rejected.code)
		require.Contains(t, rejected.err, want)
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
