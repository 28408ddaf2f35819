package git

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// ErrNoLFS is the error for work that has files of Git LFS, if that is not installed.
var ErrNoLFS = errors.New("that needs Git LFS, so nothing was pushed. Install git-lfs on the runner's machine, restart the runner, and retry")

// PointerMaxBytes is the size of the longest pointer of Git LFS.
const PointerMaxBytes = 1024

var pointer = lazyregexp.MustCompile(`\Aversion https://\S+\r?\n(?:ext-.*\n)*oid sha256:([0-9a-f]{64})\r?\nsize \d+`)

// ParsePointer returns the id of the object that a pointer of Git LFS names; "" for any other content.
func ParsePointer(content []byte) string {
	if found := pointer.FindSubmatch(content); found != nil {
		return string(found[1])
	}
	return ""
}

// lfsDefaults returns what `git lfs install` would set, and keeps the objects in the repository's own directory.
func (r *Repo) lfsDefaults() []setting {
	if !r.HasLFS {
		return nil
	}
	return []setting{
		{"filter.lfs.process", inCheckout + "git-lfs filter-process"},
		{"filter.lfs.required", "true"},
		{"lfs.storage", "lfs"}, // relative, because the side of a file:// remote inherits it
	}
}

// lfsStorage returns the settings for a directory in which the user keeps the objects. The process that stands for a
// file:// remote must not inherit it: it would find each object there, and copy none.
func (r *Repo) lfsStorage(dir string) []setting {
	return []setting{
		{"lfs.storage", absolute(r.common, dir)},
		{"lfs.customtransfer.lfs-standalone-file.path", "git"},
		{"lfs.customtransfer.lfs-standalone-file.args", "-c lfs.storage=lfs lfs standalone-file"},
	}
}

// LFSObject returns the path of an object of Git LFS.
func (r *Repo) LFSObject(id string) string {
	var storage string
	for _, s := range r.config {
		if s.key == "lfs.storage" {
			storage = s.value
		}
	}
	return filepath.Join(absolute(r.common, storage), "objects", id[:2], id[2:4], id)
}

// InLFS returns those of some paths that the attributes assign to Git LFS.
func (t Tree) InLFS(ctx context.Context, paths []string) (tracked []string, err error) {
	if len(paths) == 0 {
		return nil, nil
	}
	out, err := t.Pipe(ctx, strings.Join(paths, "\x00"), "check-attr", "-z", "--stdin", "filter")
	for entry := range slices.Chunk(strings.Split(out, "\x00"), 3) { // the path, the attribute and its value
		if len(entry) < 3 || entry[2] != "lfs" {
			continue
		}
		if _, err := os.Readlink(filepath.Join(t.Dir, entry[0])); err != nil { // git filters no link
			tracked = append(tracked, entry[0])
		}
	}
	return tracked, err
}
