// Package smallfile reads the text files that people name, without reading a large one whole. A file is UTF-8, with or
// without a byte order mark, or UTF-16 with one, as Windows PowerShell writes it.
package smallfile

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// CredentialMaxBytes limits a file with a token, a key or certificates.
const CredentialMaxBytes = 4 << 20

// Read returns the Text of a file of at most maxBytes, which may be a pipe. Its errors are *fs.PathError values.
func Read(path string, maxBytes int) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return ReadOpen(f, maxBytes)
}

// ReadOrStdin is Read, except that the path - stands for standard input.
func ReadOrStdin(path string, maxBytes int) ([]byte, error) {
	if path == "-" {
		return ReadOpen(os.Stdin, maxBytes)
	}
	return Read(path, maxBytes)
}

// ReadOpen is Read for an open file.
func ReadOpen(f *os.File, maxBytes int) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(f, int64(maxBytes)+1))
	switch {
	case err != nil:
		return nil, err
	case len(data) > maxBytes:
		err = fmt.Errorf("too large: at most %d bytes are allowed", maxBytes)
	default:
		data, err = Text(data)
	}
	if err != nil {
		return nil, &fs.PathError{Op: "read", Path: f.Name(), Err: err}
	}
	return data, nil
}

// EncodingError says that a file is in neither UTF-8 nor UTF-16.
type EncodingError struct {
	// Line has the first invalid byte.
	Line int
}

func (e *EncodingError) Error() string {
	return fmt.Sprintf("line %d is not UTF-8: save the file as UTF-8", e.Line)
}

// Text returns a file's content as UTF-8 without a byte order mark. Beside an *EncodingError, it returns the text with
// its invalid bytes, for callers that read another program's file as well as they can.
func Text(data []byte) ([]byte, error) {
	text, _ := io.ReadAll(NewReader(bytes.NewReader(data))) // neither reader can fail
	if _, valid, err := transform.Bytes(encoding.UTF8Validator, text); err != nil {
		return text, &EncodingError{Line: 1 + bytes.Count(text[:valid], []byte("\n"))}
	}
	return text, nil
}

// NewReader decodes a stream as Text does, but doesn't validate it.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}
