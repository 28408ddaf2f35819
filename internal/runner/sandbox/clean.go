package sandbox

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// cachesDir is where a clean box has its caches. Its home has only links to them, since a command could redirect
// a mount there.
const cachesDir = "/run/triggerd/caches"

// These directories of a clean home are kept. No program reads settings or finds commands in them.
var (
	sharedCaches = []string{
		"go/pkg/mod", "go/pkg/sumdb", ".cache/go-build", ".cache/golangci-lint",
		".npm/_cacache", ".local/share/pnpm/store", ".cache/pnpm", ".cache/node/corepack/v1", ".yarn/berry/cache", ".yarn/berry/metadata",
		".bun/install/cache", ".cache/node-gyp", ".cache/ms-playwright",
		".cache/pip", ".cache/uv", ".cache/pypoetry/cache", ".cache/pypoetry/artifacts",
	}
	// exclusiveCaches have no lock that works between two sandboxes, so each slot has its own.
	exclusiveCaches = []string{".cache/yarn", ".cargo/registry", ".cargo/git", ".m2/repository", ".m2/wrapper", ".gradle/caches", ".gradle/wrapper"}
)

// ModelAccess has the hosts and the patterns of the variables by which an agent reaches its model.
type ModelAccess struct{ Hosts, Env []string }

// CleanParams describes a clean box.
type CleanParams struct {
	// Home is a directory to create.
	Home string
	// Slot is a name that no other clean box has at the same time. Later ones reuse it.
	Slot string
	// Withheld is what the box lacks.
	Withheld ModelAccess
}

// Clean returns a sandbox that has nothing of the agent's, and the mount of its caches, which its commands need.
func (s *Sandbox) Clean(p CleanParams) (*Sandbox, Mount, error) {
	clean := *s
	clean.home = p.Home
	clean.env = slices.DeleteFunc(slices.Clone(s.env), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return matchesAny(p.Withheld.Env, name)
	})
	clean.hosts = slices.Clone(s.hosts)
	for _, text := range p.Withheld.Hosts {
		ofModel, _ := parseHost(text)
		if i := slices.Index(clean.hosts, ofModel); i >= 0 { // the user may have named it again, for a registry
			clean.hosts = slices.Delete(clean.hosts, i, i+1)
		}
	}
	caches := Mount{Path: cachesDir, Source: s.home + ".caches", Writable: true}
	if err := clean.linkCaches(caches.Source, p.Slot); err != nil {
		return nil, caches, fmt.Errorf("create a home directory for the check: %w", err)
	}
	return &clean, caches, nil
}

// linkCaches creates the home with a link to each cache, unless --sandbox-read supplies that path.
func (s *Sandbox) linkCaches(kept, slot string) error {
	if err := errors.Join(os.Mkdir(s.home, 0o700), os.MkdirAll(kept, 0o700)); err != nil {
		return err
	}
	for _, path := range slices.Concat(sharedCaches, exclusiveCaches) {
		if slices.ContainsFunc(s.view.links, func(link string) bool { return contains(link, path) }) {
			continue
		}
		name := strings.ReplaceAll(strings.TrimPrefix(path, "."), "/", "-") // with one level, Mkdir follows no link
		if slices.Contains(exclusiveCaches, path) {
			name += "-" + slot
		}
		if err := os.Mkdir(filepath.Join(kept, name), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		link := filepath.Join(s.home, path)
		if err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o700), os.Symlink(filepath.Join(cachesDir, name), link)); err != nil {
			return err
		}
	}
	return nil
}

// AdoptRefusals adds the hosts that another box of the run has refused. Both may be nil.
func (b *Box) AdoptRefusals(other *Box) {
	if b == nil || other == nil {
		return
	}
	other.mu.Lock()
	refused := slices.Clone(other.refused)
	other.mu.Unlock()
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, name := range refused {
		if len(b.refused) < refusedMax && !slices.Contains(b.refused, name) {
			b.refused = append(b.refused, name)
		}
	}
}
