// Package cause says whose fault an error of a run is: that of the runner's surroundings, or that of the card. One
// classification serves the model, git, the forge and the set-up.
//
// The code that meets an error marks it with Blame. The runner defers a launch for a marked error, and fails the
// run for any other.
package cause

import (
	"errors"
	"net/http"
	"strconv"
	"syscall"
	"time"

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
	// Until is the earliest time for a retry, if the other side has named one.
	Until time.Time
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
	return Card
}

// Passes reports whether an error ends by itself.
func Passes(err error) bool { return Of(err) == Outage || Of(err) == Limit }

// RetryAt returns the Until of a marked error.
func RetryAt(err error) time.Time {
	if marked, ok := errors.AsType[*Error](err); ok {
		return marked.Until
	}
	return time.Time{}
}

// Verdict returns the error with which a run ends: a deferral for a fault of the surroundings, or else err.
func Verdict(err error) error {
	if Of(err) == Card {
		return err
	}
	return &botkit.DeferredError{Until: RetryAt(err), Text: err.Error()}
}

// OfStatus returns the cause of an HTTP status.
func OfStatus(status int) Kind {
	switch {
	case status == http.StatusTooManyRequests, status == http.StatusPaymentRequired:
		return Limit
	case status == http.StatusUnauthorized, status == http.StatusForbidden, status == http.StatusProxyAuthRequired:
		return Login
	case status == http.StatusRequestTimeout, status/100 == 5:
		return Outage
	}
	return Card
}

// limitPause is what GitHub asks for after a rate limit that names no time.
const limitPause = time.Minute

// OfResponse returns the cause of a response with a message, and the earliest time for a retry, which may be zero.
func OfResponse(response *http.Response, message string, now time.Time) (Kind, time.Time) {
	kind := OfStatus(response.StatusCode)
	until := retryTime(response.Header, now)
	soundsLimited := !until.IsZero() || OfMessage(message) == Limit
	if response.StatusCode == http.StatusForbidden && soundsLimited {
		kind = Limit
	}
	if kind == Limit && until.IsZero() {
		until = now.Add(limitPause)
	}
	return kind, until
}

// retryPauseMax bounds the time that a response can name.
const retryPauseMax = 24 * time.Hour

func retryTime(header http.Header, now time.Time) time.Time {
	sent, err := http.ParseTime(header.Get("Date"))
	if err != nil {
		sent = now
	}
	after := func(pause time.Duration) time.Time { return now.Add(min(max(pause, time.Second), retryPauseMax)) }
	if seconds, err := strconv.ParseUint(header.Get("Retry-After"), 10, 32); err == nil {
		return after(time.Duration(seconds) * time.Second)
	}
	if at, err := http.ParseTime(header.Get("Retry-After")); err == nil {
		return after(at.Sub(sent))
	}
	if reset, err := strconv.ParseInt(header.Get("X-RateLimit-Reset"), 10, 64); err == nil && header.Get("X-RateLimit-Remaining") == "0" {
		return after(time.Unix(reset, 0).Sub(sent))
	}
	return time.Time{}
}
