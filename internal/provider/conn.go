package provider

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/base/rest"
	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	responseMaxBytes = 16 << 20
	// limitedMax bounds the time that a tracker can ask to wait.
	limitedMax = time.Hour
	// LimitedPause is the shortest wait after a rate limit that names none.
	LimitedPause = 30 * time.Second
	// scarceShare is the share of Linear's limits that bulk work leaves. It is small, because they refill continuously.
	scarceShare = 40
)

// Conn is a hook's access to its tracker.
type Conn struct {
	Hook  *trigger.Hook
	Token string
	// Transport obeys --bot-networks, has a timeout, and follows no redirect.
	Transport http.RoundTripper
	// Store is nil if the hook is not stored yet.
	Store trigger.Tables
	// Pacer is nil for the few requests of a person who connects or checks the hook.
	Pacer *pace.Pacer
	// Clock outlives the client, if it is set.
	Clock *Clock
}

// Follow returns what polls have stored about the hook's tracker.
func (c Conn) Follow(ctx context.Context) (*trigger.HookFollow, error) {
	if c.Store == nil {
		return &trigger.HookFollow{}, nil
	}
	state, err := trigger.HookStateOf(ctx, c.Store, c.Hook.TenantID, trigger.HookFollowID(c.Hook.ID))
	if err != nil {
		return nil, err
	}
	return cmp.Or(state.Follow, &trigger.HookFollow{}), nil
}

// Open returns the client of a hook that has a token.
func Open(t Tracker, hook *trigger.Hook, store trigger.Tables, sealer trigger.Sealer, transport http.RoundTripper) (Client, error) {
	return Conn{Hook: hook, Transport: transport, Store: store}.Open(t, sealer)
}

// Open returns a client with the hook's token.
func (c Conn) Open(t Tracker, sealer trigger.Sealer) (Client, error) {
	hook := c.Hook
	token, err := sealer.Open(hook.Owner(), hook.Credential)
	if err != nil {
		return nil, &trigger.LaunchError{Message: fmt.Sprintf("open the token of connection %s: %s", hook.Name(), err), Definite: true}
	}
	c.Token = string(token)
	c.Clock = cmp.Or(c.Clock, new(Clock))
	return t.Client(c), nil
}

// Response is a response of a tracker.
type Response struct {
	Header http.Header
	Body   []byte
	// At is the response's Date header, which a proxy may have replaced. Don't derive a cursor from it.
	At time.Time
}

// Do sends a request that has its authorization, and decodes a successful JSON response into into, unless
// that is nil. Its error is a *trigger.LaunchError without the token. The response is also returned with
// the error of a status.
func (c Conn) Do(req *http.Request, into any) (out Response, _ error) {
	where := c.Hook.Title() + " at " + req.URL.Host
	if err := c.Pacer.Wait(req.Context(), pace.Read); err != nil {
		return out, err
	}
	resp, err := c.Transport.RoundTrip(req)
	if err != nil {
		failure := trigger.LaunchError{Message: "the request failed", Cause: err}
		if known, ok := errors.AsType[*trigger.LaunchError](err); ok {
			failure = *known
		}
		failure.Message = where + ": " + failure.Message
		return out, &failure
	}
	defer func() { _ = resp.Body.Close() }()
	out.Header = resp.Header
	if out.At, err = http.ParseTime(resp.Header.Get("Date")); err != nil {
		out.At = time.Now().Truncate(time.Second)
	} else {
		c.Clock.NoteDate(out.At)
	}
	out.Body, err = io.ReadAll(io.LimitReader(resp.Body, responseMaxBytes))
	code := resp.StatusCode
	if code/100 == 2 {
		c.Pacer.Accepted(req.Context(), isScarce(resp.Header))
	}
	switch {
	case code/100 != 2:
		return out, c.statusError(req.Context(), where, code, out)
	case len(out.Body) == responseMaxBytes:
		return out, &trigger.LaunchError{Message: fmt.Sprintf("%s returned more than the limit of %d MiB", where, responseMaxBytes>>20), Status: code}
	case err != nil, into != nil && json.Unmarshal(out.Body, into) != nil:
		return out, &trigger.LaunchError{Message: where + " returned an incomplete or unexpected response", Status: code}
	}
	return out, nil
}

// statusError returns the error for a response with an error's status.
func (c Conn) statusError(ctx context.Context, where string, status int, response Response) error {
	var said struct {
		Message string `json:"message"`
	}
	_ = json.Unmarshal(response.Body, &said) // the reason is optional
	verdict := rest.Classify(status, response.Header, said.Message)
	if verdict.Kind == rest.Limit {
		return c.RateLimited(ctx, response.Header, time.Minute)
	}
	return &trigger.LaunchError{
		Message:   fmt.Sprintf("%s returned %d %s", where, status, http.StatusText(status)),
		Permanent: verdict.Permanent, Definite: verdict.Definite, RetryAfter: min(verdict.Wait, limitedMax),
		Status: status, Said: redact.Line(said.Message, c.Token),
	}
}

// isScarce reports whether Linear's headers say that little of a limit is left.
func isScarce(header http.Header) bool {
	return slices.ContainsFunc([]string{"X-RateLimit-Requests-", "X-RateLimit-Complexity-"}, func(prefix string) bool {
		limit, _ := strconv.Atoi(header.Get(prefix + "Limit")) // nothing is scarce without one
		left, err := strconv.Atoi(header.Get(prefix + "Remaining"))
		return err == nil && left < limit/scarceShare
	})
}

// RateLimited lets the connection wait after a response of a rate limit, and returns the error for the request.
// unnamed is the wait if the response names none.
func (c Conn) RateLimited(ctx context.Context, header http.Header, unnamed time.Duration) error {
	named := min(rest.Wait(header), limitedMax)
	wait := cmp.Or(named, unnamed)
	c.Pacer.Limited(ctx, wait, named == 0)
	return &trigger.LaunchError{
		Message:  c.Hook.Title() + " is rate limiting this token",
		Definite: true, Busy: true, RetryAfter: wait, Status: http.StatusTooManyRequests,
	}
}

// PollEveryDefault is how often a hook is polled.
const PollEveryDefault = 5 * time.Minute

// NoWebhooks reports whether polling is the only way to learn of a hook's changes: it has accepted no
// webhook since a time, or follows a person's project, for which there are none.
func NoWebhooks(hook *trigger.Hook, deliveries *trigger.HookState, since time.Time) bool {
	accepted := deliveries.Accepted()
	return hook.HasToken() && (address.IsUserProject(hook.Project) || accepted == nil || accepted.At.Before(since))
}

// EndsPoll reports whether the error of one part of a poll, such as an issue, would also fail the others:
// the poll's time is over, the token is rejected or rate limited, or the store has failed.
func EndsPoll(ctx context.Context, err error) bool {
	if err == nil {
		return false
	}
	failure, ok := errors.AsType[*trigger.LaunchError](err)
	return !ok || ctx.Err() != nil || failure.Busy || failure.Status == http.StatusUnauthorized
}

// Share returns the context for one part of a poll. It has a third of the remaining time, so that a request
// that hangs leaves time for the other parts.
func Share(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, time.Until(deadline)/3)
}
