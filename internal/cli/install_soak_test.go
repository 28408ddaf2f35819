//go:build soak

package cli

import (
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
)

// bashIn runs a script with more variables, and returns its output.
func bashIn(t *testing.T, dir, script string, env ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s\n%s", script, out)
	return string(out)
}

// TestSoakInstall installs triggerd in each way outside the checkout, and follows Getting started.
func TestSoakInstall(t *testing.T) {
	root := manual.Root(t)
	release := func(umask string) string {
		bashIn(t, root, "umask "+umask+" && make release VERSION=v9.8.7 PLATFORMS=linux/$(go env GOARCH)")
		return bashIn(t, root, "cat dist/SHA256SUMS")
	}
	sums := release("077")
	require.Equal(t, sums, release("022"), "the same commit makes the same files")
	require.Regexp(t, `(?s)\.deb\n.*\.rpm\n.*\.tar\.gz\n$`, sums)
	dist := "DIST=" + filepath.Join(root, "dist")

	t.Run("archive", func(t *testing.T) {
		dir := t.TempDir()
		bashIn(t, dir, `(cd "$DIST" && sha256sum -c SHA256SUMS) && tar xzf "$DIST"/*.tar.gz && mv triggerd-v9.8.7-linux-* archive`, dist)
		requireManual(t, filepath.Join(dir, "archive"))
		followGettingStarted(t, filepath.Join(dir, "archive"), "v9.8.7")
	})

	t.Run("deb", func(t *testing.T) {
		dir := t.TempDir()
		const dpkg = `dpkg --root "$PWD" --log /dev/null --path-include '*' --force-not-root --force-script-chrootless `
		bashIn(t, dir, `mkdir -p var/lib/dpkg/{info,updates} && touch var/lib/dpkg/status && `+dpkg+`--install "$DIST"/*.deb`, dist)
		requireManual(t, filepath.Join(dir, "usr/share/doc/triggerd"))
		require.FileExists(t, filepath.Join(dir, "usr/lib/systemd/system/triggerd.service"))
		require.FileExists(t, filepath.Join(dir, "usr/lib/systemd/user/triggerd-runner@.service"))
		require.Equal(t, "600\n", bashIn(t, dir, "stat -c %a etc/triggerd/seal.key"))
		require.Equal(t, "serve\n", bashIn(t, dir, `PATH=$PWD/usr/bin:$PATH && source usr/share/bash-completion/completions/triggerd &&
			COMP_WORDS=(triggerd serv) COMP_CWORD=1 && _triggerd && echo "${COMPREPLY[@]}"`))
		followGettingStarted(t, filepath.Join(dir, "usr/bin"), "v9.8.7", "--seal-key-file", filepath.Join(dir, "etc/triggerd/seal.key"))

		const showKey = "cat etc/triggerd/seal.key"
		key := bashIn(t, dir, showKey)
		bashIn(t, dir, dpkg+`--install "$DIST"/*.deb && `+dpkg+"--purge triggerd && test ! -e usr/bin/triggerd", dist)
		require.Equal(t, key, bashIn(t, dir, showKey), "neither an upgrade nor a purge touches the seal key")
	})

	t.Run("rpm", func(t *testing.T) {
		// The header, which is not compressed, lists the names of the files.
		bashIn(t, root, `for name in triggerd.service triggerd.env triggerd.fish _triggerd getting-started.md; do grep -qaF $name dist/*.rpm; done`)
	})

	t.Run("go install", func(t *testing.T) {
		dir := t.TempDir()
		command := find(t, manual.Read(t, "docs/install.md").Text, `(?m)^(go install .*)$`)
		bashIn(t, dir, `git clone --quiet --no-tags "$ROOT" clone && cd clone && git tag v0.98.7 && `+command,
			"ROOT="+root, "GOBIN="+dir, "GOFLAGS="+os.Getenv("GOFLAGS")+" -buildvcs=true")
		followGettingStarted(t, dir, "v0.98.7")
	})
}

var relativeLink = regexp.MustCompile(`\]\(([^)#:\s]+)[^):]*\)`)

// requireManual checks that a released directory has the licences, and a manual without dead links.
func requireManual(t *testing.T, dir string) {
	t.Helper()
	for _, name := range []string{"README.md", "LICENSE", "LICENSES-OF-OTHERS.txt", "docs/getting-started.md", "deploy/helm/triggerd/Chart.yaml"} {
		require.FileExists(t, filepath.Join(dir, name))
	}
	var dead []string
	require.NoError(t, filepath.WalkDir(dir, func(page string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(page) != ".md" {
			return err
		}
		text, err := os.ReadFile(page)
		for _, link := range relativeLink.FindAllStringSubmatch(string(text), -1) {
			if _, err := os.Stat(filepath.Join(filepath.Dir(page), link[1])); err != nil {
				dead = append(dead, strings.TrimPrefix(page, dir)+": "+link[1])
			}
		}
		return err
	}))
	require.Empty(t, dead)
}

// followGettingStarted starts the triggerd in a directory for a new user, and runs the tutorial.
func followGettingStarted(t *testing.T, bin, version string, serveFlags ...string) {
	t.Helper()
	sh := &readerShell{dir: t.TempDir()}
	sh.env = []string{"PATH=" + bin + ":/usr/bin:/bin", "HOME=" + t.TempDir()}
	out := newOutput()
	server := exec.Command(filepath.Join(bin, program), append([]string{"serve", "--sign-in-link", "--listen", "127.0.0.1:0"}, serveFlags...)...)
	server.Dir = t.TempDir()
	server.Env = sh.env
	server.Stdout = out
	server.Stderr = out
	require.NoError(t, server.Start())
	defer func() {
		require.NoError(t, server.Process.Signal(syscall.SIGTERM))
		require.NoError(t, server.Wait(), out.String())
	}()
	out.await(t, `"message":"ready"`)
	out.await(t, "/sign-in/")
	status, page := ask(t, http.MethodGet, find(t, out.String(), `(http://localhost:\d+/sign-in/\S+)\n`), nil, nil)
	require.Less(t, status, http.StatusBadRequest, page)
	sh.run(t, "triggerd version | grep -F "+version+"\n"+sh.script(t, "docs/bots.md"))
}
