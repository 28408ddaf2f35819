package project

import (
	"context"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

const (
	fileMaxBytes = 8 << 20
	// listedMaxDepth is the number of nested directories in which files are listed.
	listedMaxDepth = 5
)

// foreignDir matches the names of directories whose projects and tests are not the repository's own.
var foreignDir = lazyregexp.MustCompile(`(?i)^(\..+|node_modules|vendor|third[_-]?party|3rdparty|extern(al)?|deps|testdata|_*fixtures_*|_?examples?|samples?|docs?)$`)

// list finds the project's files. Those that git ignores are left out, because the runner's checkouts lack them.
func (s *survey) list(ctx context.Context) {
	s.ignored = make(map[string]bool)
	out, _ := git.Tree{Dir: s.dir}.Run(ctx, "ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory")
	for name := range strings.SplitSeq(out, "\x00") {
		s.ignored[strings.TrimSuffix(name, "/")] = true
	}
	_ = fs.WalkDir(os.DirFS(s.dir), ".", func(name string, entry fs.DirEntry, _ error) error {
		switch {
		case name == ".":
		case strings.ContainsFunc(name, unicode.IsControl): // names reach the terminal and the commands
		case entry.IsDir():
			if s.ignored[name] || foreignDir.MatchString(entry.Name()) || strings.Count(name, "/") >= listedMaxDepth {
				return fs.SkipDir
			}
		case !s.ignored[name]:
			s.files = append(s.files, name)
		}
		return nil
	})
}

// find returns the project's files, in any directory, whose names match one of the patterns.
func (s *survey) find(patterns ...string) (names []string) {
	for _, name := range s.files {
		if slices.ContainsFunc(patterns, func(pattern string) bool { return matches(pattern, path.Base(name)) }) {
			names = append(names, name)
		}
	}
	return names
}

func matches(pattern, name string) bool {
	matched, _ := path.Match(pattern, name)
	return matched
}

// has reports whether the checkout has one of the files, and git does not ignore it.
func (s *survey) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		for part := path.Clean(name); part != path.Dir(part); part = path.Dir(part) {
			if s.ignored[part] {
				return false
			}
		}
		_, err := os.Stat(filepath.Join(s.dir, name))
		return err == nil
	})
}

// read returns the joined texts of files of the checkout.
func (s *survey) read(names ...string) string {
	var texts []string
	for _, name := range names {
		texts = append(texts, readText(filepath.Join(s.dir, name)))
	}
	return strings.Join(texts, "\n")
}

// readText returns the beginning of a regular file; "" for anything else.
func readText(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { //nolint:gosec // a file of the user's checkout or home
		return ""
	}
	f, err := os.Open(path) //nolint:gosec // as above
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }()
	data, _ := io.ReadAll(smallfile.NewReader(io.LimitReader(f, fileMaxBytes)))
	return strings.ReplaceAll(string(data), "\r\n", "\n")
}
