// Package handler delivers launches to the handler of an application on PostgreSQL (W40, tickets).
//
// The handler's commit is the acknowledgement. A response only says when to look for that commit, and helps to explain a failure.
package handler

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// responseMaxBytes is how much of a response is read before the ticket is closed.
	responseMaxBytes = 1 << 20
	// While a handler's transaction is running, the pause between two looks at its ticket grows within these limits.
	lookMin = 5 * time.Millisecond
	lookMax = 500 * time.Millisecond
	// commitGrace is how long after a ticket's end a commit that has begun may still appear.
	commitGrace = time.Second
	// closeTimeout limits one look at a ticket, which also happens after the attempt's context has ended.
	closeTimeout = 3 * time.Second
)

// ErrAutocommit is the cause of a probe's error if the handler has committed, but with the call of receive itself.
var ErrAutocommit = errors.New("the application's handler calls triggerd.receive outside a transaction, so it loses a result or an action if a later write fails")

// Client posts tickets to the handler. It is safe for concurrent use.
type Client struct {
	Tickets pgoutbox.Tickets
	URL     string
	// Transport's errors are of the type *trigger.LaunchError, and have no part of the URL.
	Transport http.RoundTripper
	// Timeout is how long the handler has for one ticket.
	Timeout time.Duration
}

// attempt is what has become of one ticket.
type attempt struct {
	pgoutbox.TicketState
	// host is empty if no request was needed.
	host string
	// status is 0 without a response, and noResponse then says why.
	status     int
	noResponse string
}

// Probe sends a ticket that changes nothing. It returns a *trigger.LaunchError unless the handler commits that ticket.
func (c *Client) Probe(ctx context.Context) error {
	done, err := c.deliver(ctx, &pgoutbox.Ticket{Key: "probe/" + rand.Text(), Launch: []byte("{}")}, "")
	if err != nil {
		return err
	}
	if done.Outcome == pgoutbox.Declined {
		return &trigger.LaunchError{Message: ErrAutocommit.Error(), Cause: ErrAutocommit}
	}
	return done.failure()
}

// deliver opens a ticket, posts it, and closes it. It sends nothing if an earlier attempt has left a mark.
func (c *Client) deliver(ctx context.Context, t *pgoutbox.Ticket, traceParent string) (done attempt, err error) {
	code := rand.Text()
	hash := sha256.Sum256([]byte(code))
	t.Hash = hash[:]
	t.Lasts = c.Timeout
	if deadline, ok := ctx.Deadline(); ok {
		t.Lasts = min(t.Lasts, time.Until(deadline)*9/10)
	}
	if done.TicketState, err = c.Tickets.OpenTicket(ctx, t); err != nil {
		return done, databaseFailure(err)
	}
	if done.Outcome != pgoutbox.Open {
		return done, nil
	}
	end := time.Now().Add(t.Lasts)
	posting, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	done.post(posting, c, code, traceParent)
	if done.TicketState, err = c.closeTicket(ctx, t, end.Add(commitGrace)); err != nil {
		return done, databaseFailure(err)
	}
	return done, nil
}

// post sends a ticket's code, and reads the response.
func (a *attempt) post(ctx context.Context, c *Client, code, traceParent string) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.URL, strings.NewReader(`{"ticket":"`+code+`"}`))
	if err != nil {
		a.noResponse = "its address is no URL"
		return
	}
	a.host = request.URL.Host
	request.Header.Set("Content-Type", "application/json")
	if traceParent != "" {
		request.Header.Set("Traceparent", traceParent)
	}
	response, err := c.Transport.RoundTrip(request)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) && err != nil {
		a.noResponse = "it doesn't respond in time"
		return
	}
	if err != nil {
		a.noResponse = err.Error()
		return
	}
	a.status = response.StatusCode
	_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, responseMaxBytes)) // a handler may send its headers before it works
	_ = response.Body.Close()
}

// closeTicket waits for the end of the handler's transaction, until a time. It holds no connection meanwhile, so hanging
// handlers delay no other tenant.
func (c *Client) closeTicket(ctx context.Context, t *pgoutbox.Ticket, until time.Time) (pgoutbox.TicketState, error) {
	for pause := lookMin; ; pause = min(2*pause, lookMax) {
		closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
		state, err := c.Tickets.CloseTicket(closing, t)
		cancel()
		isUndecided := err != nil || state.Outcome == pgoutbox.Locked
		if !isUndecided || time.Now().After(until) || retry.Sleep(ctx, pause) != nil {
			return state, err
		}
	}
}

// databaseFailure returns the error of an attempt whose outcome PostgreSQL didn't tell.
func databaseFailure(err error) error {
	cause := "it doesn't respond in time"
	if failure, ok := errors.AsType[*pgoutbox.Error](err); ok {
		cause = failure.Cause
	}
	return &trigger.LaunchError{Message: fmt.Sprint("the application's PostgreSQL: ", cause), Cause: err}
}
