package main

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"strings"
)

// envSources has the result of sourcesID, for inputs.GoSources.
const envSources = "TRIGGERD_TEST_SOURCES"

// sourcesID returns a hash of the files that the go command reads when a test runs it. It leaves out tests and the
// manual's pages, so that their changes keep the cached results of such tests.
func sourcesID(root fs.FS) (string, error) {
	hash := sha256.New()
	add := func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		isPage := strings.HasPrefix(name, "docs/") && strings.HasSuffix(name, ".md")
		if isPage || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		content, err := fs.ReadFile(root, name)
		fmt.Fprintf(hash, "%q %x\n", name, sha256.Sum256(content))
		return err
	}
	for _, top := range []string{"go.mod", "go.sum", "cmd", "docs", "internal", "pkg"} {
		if err := fs.WalkDir(root, top, add); err != nil {
			return "", fmt.Errorf("hash the sources: %w", err)
		}
	}
	return hex.EncodeToString(hash.Sum(nil)), nil
}
