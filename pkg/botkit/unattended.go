package botkit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// ErrShutDown is wrapped by the error of a run that was deferred because its unattended Puller shuts down.
var ErrShutDown = errors.New("it continues when a runner is back")

const (
	// signalLag is how much earlier than this process its children may get the signal of a shutdown.
	signalLag = time.Second
	// An unattended Puller pauses for probePause if a deferral has no time. The pause grows by probeGrowth up to
	// probePauseMax, so work resumes within about a fifth of an outage's length.
	probePause    = 10 * time.Second
	probeGrowth   = 1.2
	probePauseMax = 5 * time.Minute
)

// probeAfter returns the pause that follows some consecutive ones.
func probeAfter(earlier int) time.Duration {
	return time.Duration(min(float64(probePause)*math.Pow(probeGrowth, float64(earlier)), float64(probePauseMax)))
}

// shutDownError returns the error that defers a run at a shutdown. Its time is for a server before 0.5.0.
func shutDownError() error {
	return fmt.Errorf("%w: %w", &DeferredError{Until: time.Now().Add(handBackFor), Text: trigger.ShutDownText}, ErrShutDown)
}

// makeUnattended applies Puller.Unattended to a run that has not begun.
func (r *Run) makeUnattended(shutdown <-chan struct{}) {
	r.unattended = true
	r.shutdown = shutdown
	if r.Card != nil {
		r.cardRev.Store(r.Card.Rev)
	}
}

// shutsDown reports whether the run is unattended, and its Puller shuts down now or within some time.
func (r *Run) shutsDown(within time.Duration) bool {
	if !r.unattended {
		return false
	}
	select {
	case <-r.shutdown:
	case <-time.After(within):
	}
	select {
	case <-r.shutdown:
		return true
	default:
		return false
	}
}

// unattendedEnd returns the error with which an unattended run ends, given that of its work and its context.
func (r *Run) unattendedEnd(ctx context.Context, slots *slots, err error) error {
	deferred, defers := errors.AsType[*DeferredError](err)
	if !defers && errors.Is(err, ErrBroken) {
		err = &DeferredError{Text: err.Error()}
	}
	err = slots.record(err)
	switch {
	case err == nil, errors.Is(err, ErrGoesOn), errors.Is(err, ErrStopped), errors.Is(context.Cause(ctx), ErrStopped):
	case defers && !deferred.Until.IsZero(): // a limit outlasts a restart
	case defers && deferred.RedBase != "":
	case r.shutsDown(signalLag):
		return shutDownError()
	}
	return err
}

// takeEdit returns an edit of the card as a reply, and acknowledges it.
func (r *Run) takeEdit(edit trigger.RunText) trigger.Reply {
	r.cardRev.Store(edit.Rev)
	card := cmp.Or(r.Card, &trigger.LaunchCard{})
	if card.Author != nil { // an outsider's hidden text outlasts a maintainer's edit
		edit.Title = card.Author.VisibleTitle(edit.Title)
		edit.Body = card.Author.Visible(edit.Body)
	}
	reply := edit.Reply()
	if card.External != nil {
		reply.URL = card.External.URL
	}
	return reply
}
