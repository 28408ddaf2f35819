// Package boardmem is the embedded store, for one process: in memory (New), or also in a
// file that outlives the process (Open).
//
// This package is meant for import; see docs/embedding.md.
package boardmem

import (
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Store is created by New, Open or Read. Without a file, all documents are in memory. With one, only the
// indexes, the configuration and a cache are. It is safe for concurrent use.
//
// It has the methods of [trigger.Store], [trigger.LaunchCounter] and [trigger.UsageSummer], and one more:
//
//	Close() error
//
// Close closes the file. A call that needs the file after that never returns, so that nothing is
// acknowledged while the process ends.
type Store struct {
	ports
}

// ports has the methods of Store. The interface hides the generic types of the implementation from the
// compiler, which would otherwise instantiate thousands of their methods in each importing package.
// For the same reason, the constructors are not inlined.
type ports interface {
	trigger.Store
	trigger.LaunchCounter
	trigger.UsageSummer
	Close() error
}

// New returns an empty store in memory.
//
//go:noinline
func New() *Store { return wrap(newStore()) }

// Open returns the store that is kept in the file at path, which it creates if there is
// none. Until Close, no other process can open the file. Claims in it are over, because
// the process that had them is dead.
//
//go:noinline
func Open(path string) (*Store, error) {
	s, err := resume(path)
	if err != nil {
		return nil, err
	}
	return wrap(s), nil
}

// Read returns a copy of the store in a file, in memory. The file stays as it is.
//
//go:noinline
func Read(path string) (*Store, error) {
	s, err := read(path)
	if err != nil {
		return nil, err
	}
	return wrap(s), nil
}

// InternalPorts implements trigger.Store. No other process can use the data.
func (*store) InternalPorts() trigger.InternalPorts { return nil }

func wrap(s *store) *Store {
	return &Store{ports: s}
}
