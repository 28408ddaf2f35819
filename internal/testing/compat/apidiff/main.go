// Command apidiff compares the packages that a pattern names with files that `apidiff -m -w` has written.
// For each file, it prints the incompatible changes, and then a form feed.
//
// The original command takes one file at a time, and decodes the dependencies of each package again.
package main

import (
	"archive/zip"
	"fmt"
	"go/token"
	"go/types"
	"io/fs"
	"log"
	"os"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"
)

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: apidiff PATTERN FILE...")
	}
	if err := compare(os.Args[1], os.Args[2:]); err != nil {
		log.Fatal(err)
	}
}

func compare(pattern string, files []string) error {
	current, err := load(pattern)
	if err != nil {
		return fmt.Errorf("load %s: %w", pattern, err)
	}
	for _, file := range files {
		released, err := read(file)
		if err != nil {
			return fmt.Errorf("read %s: %w", file, err)
		}
		if err := apidiff.ModuleChanges(released, current).TextIncompatible(os.Stdout, false); err != nil {
			return err
		}
		fmt.Print("\f")
	}
	return nil
}

func load(pattern string) (*apidiff.Module, error) {
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedTypes | packages.NeedModule}, pattern)
	if err != nil {
		return nil, err
	}
	module := &apidiff.Module{}
	for _, pkg := range loaded {
		if len(pkg.Errors) > 0 {
			return nil, pkg.Errors[0]
		}
		if !isInternal(pkg.PkgPath) {
			module.Path = pkg.Module.Path
			module.Packages = append(module.Packages, pkg.Types)
		}
	}
	return module, nil
}

// read reads an archive that has the module's path in the entry "module", and an entry "PATH.x" for each package.
func read(file string) (*apidiff.Module, error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil, err
	}
	defer func() { _ = archive.Close() }()
	modulePath, err := fs.ReadFile(archive, "module")
	if err != nil {
		return nil, err
	}
	module := &apidiff.Module{Path: string(modulePath)}
	positions := token.NewFileSet()
	imports := make(map[string]*types.Package)
	for _, entry := range archive.File {
		path, isPackage := strings.CutSuffix(entry.Name, ".x")
		if !isPackage || isInternal(path) {
			continue
		}
		data, err := entry.Open()
		if err != nil {
			return nil, err
		}
		pkg, err := gcexportdata.Read(data, positions, imports, path)
		_ = data.Close()
		if err != nil {
			return nil, err
		}
		module.Packages = append(module.Packages, pkg)
	}
	return module, nil
}

func isInternal(path string) bool { return strings.Contains(path+"/", "/internal/") }
