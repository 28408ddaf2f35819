// Package filelock provides advisory file locks that end with their process, however it ends.
package filelock

import (
	"errors"
	"os"
)

// ErrLocked means that another holder has the lock.
var ErrLocked = errors.New("the file is locked")

// Lock opens a file for writing and locks it exclusively, without waiting. It creates a missing file
// with mode 0600. Closing the file releases the lock. The holder may remove the file before that.
func Lock(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err = lock(f, true); err == nil && !stillAt(f, path) {
		err = ErrLocked // the previous holder has just removed it
	}
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return f, nil
}

// Held reports whether somebody holds the file's lock.
func Held(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	return errors.Is(lock(f, false), ErrLocked)
}

func stillAt(f *os.File, path string) bool {
	opened, openedErr := f.Stat()
	named, namedErr := os.Stat(path)
	return openedErr == nil && namedErr == nil && os.SameFile(opened, named)
}
