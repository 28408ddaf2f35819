package boardmem

import (
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"syscall"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// ErrInUse says that another process has the file open.
var ErrInUse = errors.New("another process has the file open")

// ErrDamaged says that a file can't be read.
var ErrDamaged = errors.New("the file is damaged: restore a backup")

// resume opens a file, and ends the claims of the process that had it open before.
func resume(path string) (*store, error) {
	s, err := open(path)
	if err == nil {
		s.endClaims()
	}
	return s, err
}

// read copies a file's documents into memory, and closes the file.
func read(path string) (*store, error) {
	if info, err := os.Stat(path); err == nil && info.Size() == 0 { // bbolt would try to write its first pages
		return nil, fmt.Errorf("open %s: the file is empty: choose a file that triggerd created, or restore a backup", path)
	}
	s, err := openWith(path, bbolt.Options{ReadOnly: true})
	if err != nil {
		return nil, err
	}
	db := s.db
	s.db = nil
	return s, db.Close()
}

func open(path string) (*store, error) {
	return openWith(path, bbolt.Options{})
}

func openWith(path string, options bbolt.Options) (s *store, err error) {
	options.Timeout = time.Second
	options.FreelistType = bbolt.FreelistMapType
	options.PreLoadFreelist = true // also to read, so that Read fails where Open does
	// bbolt panics on damaged pages. Those after the end of a file that was cut off are a
	// fault of the memory that it is mapped to.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if recover() != nil {
			s, err = nil, fmt.Errorf("open %s: %w", path, ErrDamaged)
		}
	}()
	db, err := bbolt.Open(path, 0o600, &options)
	if errors.Is(err, bolterrors.ErrTimeout) {
		err = ErrInUse
	} else if _, system := errors.AsType[syscall.Errno](err); err != nil && !system {
		err = fmt.Errorf("%w, or choose a file that triggerd created (%w)", ErrDamaged, err)
	}
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	s = newStore()
	marked := false
	err = db.View(func(tx *bbolt.Tx) error { // bbolt reads what was cut off of a page as zeros
		file, err := os.Open(db.Path()) //nolint:gosec // the operator chooses the path
		if err != nil {
			return err
		}
		defer func() { _ = file.Close() }()
		if info, err := file.Stat(); err != nil || info.Size() < tx.Size() {
			return errors.Join(err, ErrDamaged)
		}
		if err := checkPages(tx, file, db.Info().PageSize); err != nil {
			return err
		}
		if marked, err = checkFormat(tx); err != nil {
			return err
		}
		return s.load(tx, options.ReadOnly)
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("read %s: %w", path, err), db.Close())
	}
	if !marked && !options.ReadOnly {
		if err := db.Update(markFormat); err != nil {
			return nil, errors.Join(fmt.Errorf("write the format marker to %s: %w", path, err), db.Close())
		}
	}
	s.db = db
	return s, nil
}

// Close implements ports.
func (s *store) Close() error {
	unlock := s.lock()
	s.depend(s.latest) // with the changes that no call has waited for
	unlock()
	if s.db == nil {
		return nil
	}
	return s.db.Close()
}

// load builds the indexes. With whole, all documents stay in memory, and the file may be closed.
func (s *store) load(tx *bbolt.Tx, whole bool) error {
	for _, c := range s.stored {
		if err := c.load(tx, whole); err != nil {
			return err
		}
	}
	for lane := range s.dueLanes.scan(everything, false) {
		s.marks = max(s.marks, lane.Version)
	}
	return nil
}

// endClaims ends the lease of each claimed row, and marks its lane.
func (s *store) endClaims() {
	defer s.lock()()
	now := s.Now()
	for _, row := range s.effects.byState.list(inState(trigger.StateClaimed), unlimited) {
		next := *row
		next.NotBefore = now
		s.putEffect(next)
		s.mark(trigger.LaneMark{TenantID: row.TenantID, Lane: row.Lane, Due: now})
	}
}
