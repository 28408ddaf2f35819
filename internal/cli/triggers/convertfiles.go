package triggers

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/cli/convert"
)

// forgeDirs are the directories whose subdirectory workflows a forge runs.
var forgeDirs = []string{".forgejo", ".gitea", ".github"}

// clone reads the files that `convert` needs.
type clone struct {
	// top is the absolute path of the repository's root.
	top string
}

// cloneOf returns the clone that contains the paths, or else the current directory.
func cloneOf(paths []string) (clone, error) {
	var tops []string
	for _, path := range paths {
		if top := topOf(path); top != "" && !slices.Contains(tops, top) {
			tops = append(tops, top)
		}
	}
	switch {
	case len(tops) > 1:
		return clone{}, fmt.Errorf("%s and %s are different clones: convert one at a time", tops[0], tops[1])
	case len(tops) == 1:
		return clone{tops[0]}, nil
	}
	top, err := filepath.Abs(topOf("."))
	return clone{top}, err
}

// topOf returns the nearest directory at or above a path that looks like a repository's root; "" if none does.
func topOf(path string) string {
	dir, err := filepath.Abs(path)
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if isTop(dir) {
			return dir
		}
	}
	return ""
}

func isTop(dir string) bool {
	has := func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	}
	return has(".git") || slices.ContainsFunc(forgeDirs, has)
}

// find reads the named files, and the workflows of the named directories. Without paths, it reads the clone's workflows.
func (c clone) find(paths []string) (files []convert.File) {
	if len(paths) == 0 {
		return c.workflows()
	}
	for _, path := range paths {
		switch info, err := os.Stat(path); {
		case err != nil || !info.IsDir():
			files = append(files, c.read(path))
		case isTop(path):
			files = append(files, c.workflows()...)
		case slices.Contains(forgeDirs, filepath.Base(path)):
			files = append(files, c.list(filepath.Join(path, "workflows"))...)
		default:
			files = append(files, c.list(path)...)
		}
	}
	return files
}

func (c clone) workflows() (files []convert.File) {
	for _, dir := range forgeDirs {
		files = append(files, c.list(filepath.Join(c.top, dir, "workflows"))...)
	}
	return files
}

// list reads the YAML files of a directory, which may be missing.
func (c clone) list(dir string) (files []convert.File) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return []convert.File{c.file(dir, err)}
	}
	for _, entry := range entries {
		extension := strings.ToLower(filepath.Ext(entry.Name()))
		if entry.IsDir() || (extension != ".yml" && extension != ".yaml") {
			continue
		}
		path := filepath.Join(dir, entry.Name())
		info, err := os.Stat(path)
		file := c.readRegular(path, info, err)
		file.IsWorkflow = slices.Contains(forgeDirs, filepath.Base(filepath.Dir(dir)))
		files = append(files, file)
	}
	return files
}

// open reads a file that a workflow names. Neither the path nor a symbolic link may lead out of the clone.
func (c clone) open(name string) convert.File {
	path := filepath.Join(c.top, name)
	root, err := os.OpenRoot(c.top)
	if err != nil {
		return c.file(path, err)
	}
	defer func() { _ = root.Close() }()
	info, err := root.Stat(filepath.Join(".", name))
	return c.readRegular(path, info, err)
}

// readRegular reads a file that nobody has named, given the result of its Stat. A pipe or a device could block.
func (c clone) readRegular(path string, info fs.FileInfo, err error) convert.File {
	if err == nil && !info.Mode().IsRegular() {
		err = errors.New("not a regular file")
	}
	if err != nil {
		return c.file(path, err)
	}
	return c.read(path)
}

func (c clone) read(path string) convert.File {
	data, err := smallfile.Read(path, convert.FileMaxBytes)
	file := c.file(path, err)
	file.Data = data
	return file
}

// file returns a file without data, under its path in the clone if it has one.
func (c clone) file(path string, err error) convert.File {
	if withPath, ok := errors.AsType[*fs.PathError](err); ok {
		err = withPath.Err
	}
	absolute, _ := filepath.Abs(path)
	if inside, _ := filepath.Rel(c.top, absolute); filepath.IsLocal(inside) {
		path = inside
	}
	return convert.File{Path: filepath.ToSlash(path), Err: err}
}
