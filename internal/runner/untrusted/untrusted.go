// Package untrusted reads files that an agent may have written.
package untrusted

import (
	"errors"
	"fmt"
	"io"
	"os"
)

var errIrregular = errors.New("it is a link, or no regular file")

// Open opens a regular file, unless the last part of its path is a link.
func Open(path string) (*os.File, error) {
	named, err := os.Lstat(path)
	if err != nil {
		return nil, err
	}
	if !named.Mode().IsRegular() {
		return nil, errIrregular
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	if opened, err := file.Stat(); err != nil || !os.SameFile(named, opened) {
		return nil, errors.Join(errIrregular, file.Close())
	}
	return file, nil
}

// Read returns the content of a file that Open accepts, and that has at most maxBytes.
func Read(path string, maxBytes int) ([]byte, error) {
	file, err := Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	content, err := io.ReadAll(io.LimitReader(file, int64(maxBytes)+1))
	if len(content) > maxBytes {
		return nil, fmt.Errorf("it is larger than %d KiB", maxBytes>>10)
	}
	return content, err
}
