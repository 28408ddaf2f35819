// Package undo reverts what a trigger's `do` has changed, and ends what those changes have caused (A5, undo). It works
// in short steps, and stores no progress: a card's events show what is left to revert, so any step can be repeated.
package undo

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	// pageSize is how many events or rows are handled at once.
	pageSize = 200
	// pageBytes is how large the cards of a page may be together, and how large their histories.
	pageBytes = 8 << 20
)

// Undo is one undo, or its dry run.
type Undo struct {
	Store    trigger.Store
	Dead     *ops.DeadLetters
	TenantID string
	// Trigger is a name. It also stands for deleted triggers of that name.
	Trigger string
	By      tracker.Actor
	DryRun  bool
	// ByMember leaves the unsent work of others' triggers alone.
	ByMember bool
	Options
	Place
}

// Options are the choices of an undo, apart from its period.
type Options struct {
	Reactions bool   `json:"reactions,omitempty" doc:"also revert what the do of other triggers has changed in reaction"`
	Comment   string `json:"comment,omitempty" maxLength:"2000" format:"multiline" doc:"a correction to post once on each reopened issue, and wherever the trigger's comment was posted and the undo leaves no value"`
	// Cards has names in a request, and ids in an Undo.
	Cards  []string `json:"cards,omitempty" minItems:"1" maxItems:"100" doc:"undo only the changes of these cards, such as octo/hello#12. The trigger's work on other cards stays held"`
	Labels []string `json:"labels,omitempty" minItems:"1" maxItems:"20" doc:"undo only the changes of cards that have one of these labels now, or had it after the change. On a declared board, give the id or the name. With cards, both must hold"`
}

// Request is the body of the API's calls.
type Request struct {
	Since string `json:"since,omitempty"`
	Options
}

// Place is how far an undo has come. A new undo has only ID and Since.
type Place struct {
	ID    string    `json:"id"`
	Since time.Time `json:"since"`
	Phase phase     `json:"phase"`
	// AfterRow is the last row that the phase has read.
	AfterRow string `json:"row"`
	// The period's events have seqs above From and up to To. Those up to Seq are handled.
	From int64 `json:"from"`
	Seq  int64 `json:"seq"`
	To   int64 `json:"to"`
	// PausedAt is the end of the log when the undo paused the trigger.
	PausedAt int64 `json:"paused_at,omitempty"`
	// Known is set if the trigger exists, or the log has one of its changes.
	Known bool `json:"known"`
	// Changed is set once a change by the trigger was found in the period.
	Changed bool `json:"changed,omitempty"`
	// WaitsSince is when the undo began to wait for the tail.
	WaitsSince time.Time `json:"waits,omitzero"`
}

type phase int

// The order of the discarding phases is that in which a row can pass through the states.
const (
	pausing phase = iota
	discardingWaiting
	discardingPending
	awaitingClaimed
	discardingHeld
	reviewingDiscarded
	locating
	reverting
	finished
)

// Valid reports whether an unfinished undo can be at the place.
func (p *Place) Valid() bool {
	inPeriod := 0 <= p.From && p.From <= p.Seq && p.Seq <= p.To
	return inPeriod && pausing <= p.Phase && p.Phase <= reverting
}

// Finished reports whether no step is left.
func (p *Place) Finished() bool { return p.Phase == finished }

// Step continues the undo for about the given time, and returns what it did. It returns tracker.ErrNotFound at the end
// if the trigger neither exists nor has changed a card in the period.
func (u *Undo) Step(ctx context.Context, budget time.Duration) (*Summary, error) {
	out := &Summary{Since: u.Since, Restricted: u.isRestricted()}
	until := time.Now().Add(budget)
	for more := true; more && !u.Finished(); more = time.Now().Before(until) {
		if err := u.advance(ctx, out); err != nil {
			return nil, fmt.Errorf("undo trigger %s: %w", u.Trigger, err)
		}
	}
	switch {
	case u.Finished() && !u.Known:
		return nil, fmt.Errorf("undo trigger %s: %w", u.Trigger, tracker.ErrNotFound)
	case u.Finished():
		out.Percent = 100
	case u.To > u.From:
		out.Percent = int(100 * (u.Seq - u.From) / (u.To - u.From))
	}
	if u.Finished() && !u.Changed {
		latest, err := u.latestChange(ctx)
		if err != nil {
			return nil, fmt.Errorf("undo trigger %s: %w", u.Trigger, err)
		}
		if latest.Before(u.Since) {
			out.LatestChange = latest
		}
	}
	return out, nil
}

func (u *Undo) advance(ctx context.Context, out *Summary) error {
	if u.DryRun && u.Phase != pausing {
		u.Phase = max(u.Phase, locating) // the phases in between write
	}
	switch u.Phase {
	case pausing:
		return u.pause(ctx, out)
	case discardingWaiting:
		return u.discard(ctx, trigger.StateWaiting, out)
	case discardingPending:
		return u.discard(ctx, trigger.StatePending, out)
	case awaitingClaimed:
		return u.awaitClaimed(ctx)
	case discardingHeld:
		return u.discard(ctx, trigger.StateHeld, out)
	case reviewingDiscarded:
		return u.reviewDiscarded(ctx, out)
	case locating:
		return u.locate(ctx, out)
	default:
		return u.revertPage(ctx, out)
	}
}

// subscription returns the trigger, or nil if it is deleted.
func (u *Undo) subscription(ctx context.Context) (*trigger.Subscription, error) {
	sub, err := u.Store.Subscriptions().Get(ctx, u.TenantID, u.Trigger)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	return sub, err
}
