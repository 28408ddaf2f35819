// Package rest classifies the responses of trackers and forges, so that the server and the runner agree on what
// is a rate limit, an outage or a rejected token, and on how long to wait. It does no I/O.
//
// Each client keeps its own transport, and calls Classify for a response with an error's status. provider.Conn and
// package githubapi turn the Verdict into a trigger.LaunchError. A provider.Publisher returns an Error.
package rest

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Kind says why a request has failed.
type Kind int

// The kinds of failures.
const (
	// Invalid is a fault of the request itself, such as a missing object.
	Invalid Kind = iota
	// Limit is a rate limit or an exhausted quota.
	Limit
	// Outage is a fault of the server or the network.
	Outage
	// Login is a token that is rejected, or lacks a permission.
	Login
)

// Passes reports whether such a failure ends by itself.
func (k Kind) Passes() bool { return k == Limit || k == Outage }

// OfStatus returns the kind that a status alone shows.
func OfStatus(status int) Kind {
	switch {
	case status == http.StatusTooManyRequests, status == http.StatusPaymentRequired:
		return Limit
	case status == http.StatusUnauthorized, status == http.StatusForbidden, status == http.StatusProxyAuthRequired:
		return Login
	case status == http.StatusRequestTimeout, status/100 == 5:
		return Outage
	}
	return Invalid
}

// Verdict is what a response says about a failed request.
type Verdict struct {
	Kind Kind
	// Wait is the shortest time until a retry, or 0. A Limit always has one.
	Wait time.Duration
	// Definite is set if the server has certainly not done what it was asked for, and Permanent if a retry would fail too.
	Definite, Permanent bool
}

const (
	// LimitWait is the Wait of a rate limit that names no time, as GitHub recommends.
	LimitWait = time.Minute
	// waitMax bounds the time that a response can name.
	waitMax = 24 * time.Hour
)

// limitMessage matches the message of a rate limit that has no header.
var limitMessage = lazyregexp.MustCompile(`(?i)rate[ _]limit|submitted too quickly|too many requests|\bthrottl(ed|ing)\b|slow down|quota (is )?exceeded`)

// creationLimit matches GitHub's limit on new content, which it reports as a failed validation.
var creationLimit = lazyregexp.MustCompile(`was submitted too quickly`)

// Classify returns the verdict on a response. message is the explanation in its body, if it has one.
func Classify(status int, header http.Header, message string) Verdict {
	v := Verdict{Kind: OfStatus(status)}
	soundsLimited := header.Get("Retry-After") != "" || isExhausted(header) || limitMessage.MatchString(message)
	tooQuick := status == http.StatusUnprocessableEntity && creationLimit.MatchString(message)
	if tooQuick || (status == http.StatusForbidden && soundsLimited) {
		v.Kind = Limit
	}
	if v.Kind.Passes() {
		v.Wait = Wait(header)
	}
	if v.Kind == Limit && v.Wait == 0 {
		v.Wait = LimitWait
	}
	rejected := status/100 == 3 || status/100 == 4
	v.Definite = rejected || status == http.StatusServiceUnavailable
	v.Permanent = rejected && !v.Kind.Passes()
	return v
}

func isExhausted(header http.Header) bool { return header.Get("X-RateLimit-Remaining") == "0" }

// Wait returns how long the headers of any response ask for no more requests; 0 if they don't. It compares times
// with the server's own clock.
func Wait(header http.Header) time.Duration {
	now := time.Now()
	bounded := func(wait time.Duration) time.Duration { return min(max(wait, time.Second), waitMax) }
	if wait, ok := RetryAfter(header, now); ok {
		return bounded(wait)
	}
	if reset, err := strconv.ParseInt(header.Get("X-RateLimit-Reset"), 10, 64); err == nil && isExhausted(header) {
		return bounded(time.Unix(reset, 0).Sub(sentAt(header, now)))
	}
	return 0
}

// RetryAfter returns the wait in the header Retry-After (RFC 9110, section 10.2.3), which is 0 for a past date. ok is
// false if the header is missing or malformed.
func RetryAfter(header http.Header, now time.Time) (wait time.Duration, ok bool) {
	value := strings.TrimSpace(header.Get("Retry-After"))
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(seconds) * time.Second, true
	}
	at, err := http.ParseTime(value)
	if err != nil {
		return 0, false
	}
	return max(0, at.Sub(sentAt(header, now))), true
}

// sentAt returns the time of a response by the server's own clock, which may be wrong; now if the response has no Date.
func sentAt(header http.Header, now time.Time) time.Time {
	if sent, err := http.ParseTime(header.Get("Date")); err == nil {
		return sent
	}
	return now
}

// Error is the error of a request, with its kind.
type Error struct {
	Err  error
	Kind Kind
	// Until is the earliest time for a retry, or zero.
	Until time.Time
}

func (e *Error) Error() string { return e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// Mark returns the Error for a response that has just arrived.
func (v Verdict) Mark(err error) *Error {
	marked := &Error{Err: err, Kind: v.Kind}
	if v.Wait > 0 {
		marked.Until = time.Now().Add(v.Wait)
	}
	return marked
}

// KindOf returns the kind of an Error, and Invalid for any other.
func KindOf(err error) Kind {
	if marked, ok := errors.AsType[*Error](err); ok {
		return marked.Kind
	}
	return Invalid
}

// RetryAt returns the Until of an Error, and zero for any other.
func RetryAt(err error) time.Time {
	if marked, ok := errors.AsType[*Error](err); ok {
		return marked.Until
	}
	return time.Time{}
}
