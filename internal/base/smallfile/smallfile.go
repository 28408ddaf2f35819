// Package smallfile reads files that people name, without reading a large one whole.
package smallfile

import (
	"fmt"
	"io"
	"io/fs"
	"os"
)

// CredentialMaxBytes limits a file with a token, a key or certificates.
const CredentialMaxBytes = 4 << 20

// Read is os.ReadFile for a file of at most maxBytes, which may be a pipe. Its errors are *fs.PathError values.
func Read(path string, maxBytes int) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return read(f, maxBytes)
}

// ReadOrStdin is Read, except that the path - stands for standard input.
func ReadOrStdin(path string, maxBytes int) ([]byte, error) {
	if path == "-" {
		return read(os.Stdin, maxBytes)
	}
	return Read(path, maxBytes)
}

func read(f *os.File, maxBytes int) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(f, int64(maxBytes)+1))
	if len(data) > maxBytes {
		return nil, &fs.PathError{Op: "read", Path: f.Name(), Err: fmt.Errorf("too large: at most %d bytes are allowed", maxBytes)}
	}
	return data, err
}
