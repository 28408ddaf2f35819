// Package cause says whose fault an error of a run is: that of the runner's surroundings, or that of the card. One
// classification serves the model, git, the forge and the set-up.
//
// The code that meets an error marks it with Blame. The runner defers a launch for a marked error, and fails the
// run for any other. A forge's errors are already marked, by package rest.
package cause

import (
	"errors"
	"syscall"
	"time"

	"github.com/triggerd/triggerd/internal/base/rest"
	"github.com/triggerd/triggerd/pkg/botkit"
)

// Kind is the cause of an error.
type Kind int

// All kinds but Card are faults of the surroundings.
const (
	Card Kind = iota
	Limit
	Outage
	Login
	Machine
)

// Error is a fault of the surroundings.
type Error struct {
	Err  error
	Kind Kind
}

func (e *Error) Error() string { return e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// Blame marks an error, which may be nil, with its cause.
func Blame(kind Kind, err error) error {
	if err == nil || kind == Card {
		return err
	}
	return &Error{Err: err, Kind: kind}
}

// Of returns the cause of an error.
func Of(err error) Kind {
	if marked, ok := errors.AsType[*Error](err); ok {
		return marked.Kind
	}
	for _, errno := range []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS, syscall.EMFILE, syscall.ENOMEM} {
		if errors.Is(err, errno) {
			return Machine
		}
	}
	return ofRequest[rest.KindOf(err)]
}

// Passes reports whether an error ends by itself.
func Passes(err error) bool { return Of(err) == Outage || Of(err) == Limit }

// RetryAt returns the earliest time for a retry, if a forge has named one.
func RetryAt(err error) time.Time { return rest.RetryAt(err) }

// Verdict returns the error with which a run ends: a deferral for a fault of the surroundings, or else err.
func Verdict(err error) error {
	if Of(err) == Card {
		return err
	}
	return &botkit.DeferredError{Until: RetryAt(err), Text: err.Error()}
}

// OfStatus returns the cause of an HTTP status.
func OfStatus(status int) Kind { return ofRequest[rest.OfStatus(status)] }

// ofRequest has the cause for each kind of failed request.
var ofRequest = map[rest.Kind]Kind{rest.Invalid: Card, rest.Limit: Limit, rest.Outage: Outage, rest.Login: Login}
