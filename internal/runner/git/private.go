package git

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// harmless matches the settings that a sandbox's git needs to read the files as this one does. None has a secret
// or a command. A required filter without its command fails, instead of committing what it would encrypt.
var harmless = lazyregexp.MustCompile(`^(user\.(name|email)|core\.(autocrlf|eol|filemode|symlinks|ignorecase|sparsecheckout\w*)|filter\.[\w-]+\.required)$`)

var configEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// PrivateConfig returns the file config for a repository that borrows this one's objects, one of which is commit.
func (r *Repo) PrivateConfig(commit string) string {
	const sha256Digits = 64
	settings := slices.DeleteFunc(slices.Clone(r.config), func(s setting) bool { return !harmless.MatchString(s.key) })
	settings = append(settings, setting{"core.bare", "false"}, setting{"gc.auto", "0"}, setting{"gc.packRefs", "false"}, setting{"maintenance.auto", "false"})
	if r.HasLFS {
		settings = append(settings, setting{"filter.lfs.process", "git-lfs filter-process"})
		// A missing file would end a merge halfway, and leave the base's other files as the card's work.
		settings = append(settings, setting{"lfs.skipdownloaderrors", "true"})
	}
	if len(commit) == sha256Digits {
		settings = append(settings, setting{"core.repositoryformatversion", "1"}, setting{"extensions.objectformat", "sha256"})
	}
	var text strings.Builder
	for _, s := range settings {
		dot := strings.LastIndexByte(s.key, '.')
		fmt.Fprintf(&text, "[%s]\n%s = \"%s\"\n", s.key[:dot], s.key[dot+1:], configEscapes.Replace(s.value))
	}
	return text.String()
}

// CommonPath returns the path of a file that all worktrees share, such as "objects".
func (r *Repo) CommonPath(name string) string { return filepath.Join(r.common, name) }

// ObjectDirs returns the repository's directory of objects, and those from which it borrows.
func (r *Repo) ObjectDirs() []string {
	dirs := []string{r.CommonPath("objects")}
	for i := 0; i < len(dirs); i++ {
		text, _ := os.ReadFile(filepath.Join(dirs[i], "info", "alternates"))
		for line := range strings.Lines(string(text)) {
			if dir := absolute(dirs[i], strings.TrimSpace(line)); !slices.Contains(dirs, dir) {
				dirs = append(dirs, dir)
			}
		}
	}
	return dirs
}

// Feed runs a command with a standard input of any size, and discards its output.
func (t Tree) Feed(ctx context.Context, input io.Reader, args ...string) error {
	return t.stream(ctx, input, io.Discard, args...)
}
