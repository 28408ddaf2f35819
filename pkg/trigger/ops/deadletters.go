package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/plan/repair"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// DeadLetters lets operators decide about rows, and pause and resume launches. All
// methods are safe for concurrent use, also by several replicas.
//
// Errors are a *tracker.FieldError for invalid arguments, tracker.ErrNotFound, or
// tracker.ErrConflict (often a *trigger.RefusedError). Any other error is the store's;
// then the last write may or may not have been applied.
type DeadLetters struct {
	Outbox trigger.EffectOutbox
	Lanes  trigger.Lanes
	Store  trigger.Store
	Clock  trigger.Clock
	Logger zerolog.Logger
	// Board has the cards, for rows that are discarded.
	Board *engine.Board
	// Wake, if set, wakes the worker of this process when a lane is due.
	Wake func()
	// Usage, if set, counts members' reruns toward runs_per_month.
	Usage trigger.Heads
	// BulkRate is the maximum number of rows a second of one BulkRun; 100 if 0.
	BulkRate int

	matchers engine.Matchers
}

// NewDeadLetters returns the dead letters of a store.
func NewDeadLetters(store trigger.Store, board *engine.Board, log zerolog.Logger) *DeadLetters {
	return &DeadLetters{
		Outbox: store, Lanes: store, Store: store, Clock: store, Logger: log,
		Board: board, Usage: store,
	}
}

// Limits of the texts that operators add to a row.
const (
	NoteMaxBytes = 1000
	byMaxBytes   = 200
)

// isControl reports whether r is a control character, or changes the direction of text.
func isControl(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) }

// checkText refuses text that could garble a log or a terminal.
func checkText(field, text string, maxBytes int) error {
	switch {
	case len(text) > maxBytes:
		return tracker.Fieldf(field, "must have at most %d bytes", maxBytes)
	case !utf8.ValidString(text) || strings.ContainsFunc(text, isControl):
		return tracker.Fieldf(field, "must be one line of text, without control characters")
	}
	return nil
}

func checkBy(by, note string) error {
	if by == "" {
		return tracker.Fieldf("by", "is required")
	}
	return errors.Join(checkText("by", by, byMaxBytes), checkText("note", note, NoteMaxBytes))
}

func checkDecision(d *trigger.Decision) error {
	if err := checkBy(d.By, d.Note); err != nil {
		return err
	}
	switch {
	case d.EffectID == "":
		return tracker.Fieldf("effect", "is required")
	case d.RunID != "" && d.Action != trigger.ActionConfirm:
		return tracker.Fieldf("run_id", "is only allowed with a confirmation")
	case d.Action == trigger.ActionForce && d.StartedAt.IsZero():
		return tracker.Fieldf("delivery_started_at", "is required: copy the value that the launch shows")
	}
	return checkText("run_id", d.RunID, trigger.RunIDMaxBytes)
}

// newID returns a new id that sorts by time.
func newID() string { return uuid.Must(uuid.NewV7()).String() }

// Decide applies a decision to one row and returns the row. It sets ID, ClaimID and At
// if they are empty. If the row is pending then, workers are told. Should that fail, it
// logs a warning, and the lane sweeper tells them later.
func (dl *DeadLetters) Decide(ctx context.Context, d trigger.Decision) (*trigger.Effect, error) {
	row, err := dl.decide(ctx, d)
	if err != nil {
		return nil, err
	}
	dl.releaser().Mark(ctx, rows.LaneMarks{}.Add(row).List())
	if d.ByMember && d.Action == trigger.ActionRerun {
		dl.meterReruns(ctx, d.TenantID, 1)
	}
	return row, nil
}

// decide is Decide, but does not tell the workers.
func (dl *DeadLetters) decide(ctx context.Context, d trigger.Decision) (*trigger.Effect, error) {
	if err := checkDecision(&d); err != nil {
		return nil, err
	}
	d.ID = cmp.Or(d.ID, newID())
	d.ClaimID = cmp.Or(d.ClaimID, newID())
	if d.At.IsZero() {
		d.At = dl.Clock.Now()
	}
	if err := member.CheckDecision(ctx, dl.Outbox, dl.Store, &d); err != nil {
		return nil, err
	}
	if err := dl.setCardRev(ctx, &d); err != nil {
		return nil, err
	}
	row, err := repair.Decider{Board: dl.Board, Outbox: dl.Outbox, Store: dl.Store}.Decide(ctx, d)
	if err != nil {
		return nil, err
	}
	// The decision was applied. Finish the rest also if the caller is gone.
	ctx = context.WithoutCancel(ctx)
	if row.State.Over() && row.Plan != nil && !row.ConsumeMarked {
		if err := dl.Board.Touch(ctx, row.TenantID, row.CardID); err != nil {
			dl.Logger.Warn().Err(err).Str("tenant", row.TenantID).Str("effect", row.ID).Msg("dead letters: a worker may still consume the label of a discarded effect")
		}
	}
	switch woke, err := rows.WakeProgress(ctx, dl.Outbox, dl.Lanes, dl.Clock, row); {
	case err != nil:
		dl.Logger.Warn().Err(err).Str("tenant", row.TenantID).Str("effect", row.ID).Msg("dead letters: the progress of a launch is posted later")
	case woke && dl.Wake != nil:
		dl.Wake()
	}
	switch _, woke, err := rows.AdvanceLines(ctx, dl.Outbox, dl.Lanes, dl.Clock, []trigger.Effect{*row}); {
	case err != nil:
		dl.Logger.Warn().Err(err).Str("tenant", row.TenantID).Str("effect", row.ID).Msg("dead letters: the next launch in order is released later")
	case woke && dl.Wake != nil:
		dl.Wake()
	}
	if !row.State.Live() {
		if _, err := rows.WakeOutranked(ctx, dl.Outbox, dl.Lanes, dl.Store.Subscriptions(), dl.Clock, row); err != nil {
			dl.Logger.Warn().Err(err).Str("tenant", row.TenantID).Str("effect", row.ID).Msg("dead letters: effects that waited for this one continue later")
		}
	}
	return row, nil
}

// setCardRev sets which text of the card a decision covers, if it does not say so itself. That is the
// current text, except for an approval that was requested before an outsider's edit: the person who
// gives it was not told about the edit.
func (dl *DeadLetters) setCardRev(ctx context.Context, d *trigger.Decision) error {
	if d.Action != trigger.ActionRelease && d.Action != trigger.ActionRerun {
		return nil
	}
	row, err := dl.Outbox.EffectGet(ctx, d.TenantID, d.EffectID)
	if err != nil || row.CardID == "" {
		return err
	}
	card, err := dl.Board.CardGet(ctx, row.TenantID, row.CardID)
	if err != nil {
		return ignoreNotFound(err)
	}
	switch {
	case d.CardRev > 0:
		d.CardRev = min(d.CardRev, card.Rev)
	case row.State == trigger.StateHeld && (row.Reason == trigger.ReasonApproval || row.Reason == trigger.ReasonCardLimit || row.Reason == trigger.ReasonRounds):
		d.CardRev = row.CardRev
		if earlier := row.Approval(); earlier != nil {
			d.CardRev = max(d.CardRev, earlier.CardRev)
		}
	default:
		d.CardRev = card.Rev
	}
	return nil
}

// releaser returns what releases held rows and marks lanes.
func (dl *DeadLetters) releaser() *engine.Releaser {
	return &engine.Releaser{Outbox: dl.Outbox, Lanes: dl.Lanes, Config: dl.Store, Clock: dl.Clock, Logger: dl.Logger, Wake: dl.Wake}
}

// SubscriptionPause holds the subscription's launches until it is resumed. If it is
// paused already, nothing changes, except that this replaces the pause of its policy.
func (dl *DeadLetters) SubscriptionPause(ctx context.Context, tenantID, id, by, why string) (*trigger.Subscription, error) {
	if err := checkBy(by, why); err != nil {
		return nil, err
	}
	return dl.setPaused(ctx, tenantID, id, "pause", func(s *trigger.Subscription) bool {
		if !member.ReplacesPause(s, by) {
			return false
		}
		s.Paused, s.PausedBy, s.PausedWhy = true, by, why
		return true
	})
}

// setPaused changes and saves the subscription. set returns false if there is nothing to
// save.
func (dl *DeadLetters) setPaused(ctx context.Context, tenantID, id string, op string, set func(*trigger.Subscription) bool) (*trigger.Subscription, error) {
	for range retry.Attempts(ctx) {
		s, err := dl.Store.Subscriptions().Get(ctx, tenantID, id)
		if err != nil {
			return nil, fmt.Errorf("%s trigger %s: %w", op, id, err)
		}
		discardedAt := s.Guard.DiscardedAt
		if !set(s) {
			return s, nil
		}
		s.Edited(dl.Clock.Now())
		err = dl.Store.Subscriptions().Save(ctx, s)
		if err == nil {
			if s.Paused || !s.Guard.DiscardedAt.Equal(discardedAt) {
				dl.releaser().WithdrawLimited(ctx, s)
			}
			return s, nil
		}
		if !errors.Is(err, tracker.ErrConflict) {
			return nil, fmt.Errorf("%s trigger %s: %w", op, id, err)
		}
	}
	return nil, &trigger.RefusedError{Op: op, ID: id, Why: "too many concurrent edits; retry"}
}
