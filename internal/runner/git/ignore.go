package git

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"github.com/triggerd/triggerd/internal/base/smallfile"
)

// IgnoreRules returns the rules that are not in the repository's files: the user's global ones, and then the clone's,
// which override those.
func (r *Repo) IgnoreRules() string {
	var rules strings.Builder
	for _, path := range []string{r.globalIgnoreFile(), r.CommonPath("info/exclude")} {
		if data, err := os.ReadFile(path); err == nil {
			text, _ := smallfile.Text(data) // git's patterns may have any bytes
			rules.WriteString(string(text) + "\n")
		}
	}
	return rules.String()
}

// globalIgnoreFile resolves a relative path in the checkout: in a worktree, an agent could make it a link to any file.
func (r *Repo) globalIgnoreFile() string {
	path := filepath.Join(cmp.Or(os.Getenv("XDG_CONFIG_HOME"), "~/.config"), "git", "ignore")
	for _, s := range r.config {
		if s.key == "core.excludesfile" {
			path = s.value
		}
	}
	if rest, inHome := strings.CutPrefix(path, "~/"); inHome {
		return filepath.Join(os.Getenv("HOME"), rest)
	}
	return absolute(r.Dir, path)
}
