package engine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// An event becomes poison after PoisonTries failures to match it or to write its rows,
// over at least PoisonAfter (T5, poison events).
const (
	PoisonTries = 20
	PoisonAfter = 10 * time.Minute
	// EventMaxBytes is the largest event, as JSON, that fits into a row.
	EventMaxBytes = 1 << 20
)

// evaluationError is the failed evaluation of a trigger's condition.
type evaluationError struct {
	subscriptionID string
	byMember       bool
	err            error
}

// Error returns a text that older replicas parse, so it must not change.
func (e *evaluationError) Error() string {
	return "subscription " + e.subscriptionID + ": " + e.err.Error()
}

// poison adds a failed row for an event that can't be matched. The tail can then continue
// with the tenant's next events, and an operator can replay the row (T5, poison events).
func (t *Tail) poison(out *matchedBatch, e *trigger.Event, why error) {
	id := trigger.PoisonID(e.ID())
	failed, isEvaluation := errors.AsType[*evaluationError](why)
	byMember := isEvaluation && failed.byMember
	if isSame := func(row trigger.Effect) bool { return row.ID == id }; slices.ContainsFunc(out.poison, isSame) {
		if i := slices.IndexFunc(out.rows, isSame); i >= 0 && !byMember {
			out.rows[i].MemberPoison = false
		}
		return
	}
	now := t.Clock.Now()
	row := trigger.Effect{
		ID: id, TenantID: e.TenantID, Kind: trigger.KindEvent, Lane: trigger.LaneEvents, State: trigger.StateFailed, Reason: trigger.ReasonPoison,
		EventSeq: e.Seq, CardID: e.CardID, CardRev: e.CardRev, Event: *e,
		Errors:    []trigger.AttemptError{{At: now, Message: tracker.Clip(why.Error(), 1024)}},
		CreatedAt: now, UpdatedAt: now, AnnounceAt: now, MemberPoison: byMember,
	}
	if isEvaluation {
		row.Errors[0].Subscription = failed.subscriptionID
		row.Errors[0].Evaluation = tracker.Clip(failed.err.Error(), 1024)
	}
	out.rows, out.poison = append(out.rows, row), append(out.poison, row)
}

// forgetUnwrittenPoison drops the failures whose rows the meter has removed. They are not logged, and pause no trigger.
func (b *matchedBatch) forgetUnwrittenPoison() {
	failures := len(b.poison)
	if failures == 0 {
		return
	}
	written := make(map[string]bool, len(b.rows))
	for i := range b.rows {
		written[b.rows[i].ID] = true
	}
	b.poison = slices.DeleteFunc(b.poison, func(row trigger.Effect) bool { return !written[row.ID] })
	if len(b.poison) < failures {
		b.failing = slices.DeleteFunc(b.failing, func(f failing) bool { return f.m.Subscription().ByMember })
	}
}

// countFailure counts a failure of the event after the cursor, and reports whether the
// event is poison now (T5, poison events). The count is kept on the head: writing it
// needs a store that answers, so an outage of the store makes no poison. Failures that
// several replicas see concurrently count once.
func (t *Tail) countFailure(ctx context.Context, head *trigger.Head) (poisoned bool, err error) {
	now, next := t.Clock.Now(), *head
	if seq := head.Cursor + 1; next.Poison.Seq != seq {
		next.Poison = trigger.PoisonWatch{Seq: seq, Since: now}
	}
	next.Poison.Tries++
	counted, err := t.Heads.HeadUpdate(ctx, head, &next, deferTenant)
	return counted && next.Poison.Tries >= PoisonTries && now.Sub(next.Poison.Since) >= PoisonAfter, err
}

// writeFailed handles a batch whose rows could not be written, and returns the cause.
// It makes the tenant's next batches one event long, to find an event whose rows the
// store never accepts. Such an event becomes poison after too many failures.
func (t *Tail) writeFailed(ctx context.Context, b *tailBatch, cause error) error {
	t.single.Put(b.head.TenantID, true, tenantsMax)
	if !b.single || len(b.events) != 1 {
		return cause
	}
	poisoned, err := t.countFailure(ctx, b.head)
	if err != nil || !poisoned {
		return errors.Join(cause, err)
	}
	// This batch replaces b. It counts no runs, and starts no writer's turn.
	out := &tailBatch{head: b.head, metered: b.head, full: true, matchedBatch: matchedBatch{n: 1}}
	t.poison(&out.matchedBatch, &b.events[0], cause)
	if err := t.writeRows(ctx, b.head.TenantID, out.rows, nil); err != nil {
		return errors.Join(cause, err)
	}
	if err := t.advance(ctx, out); err != nil {
		return errors.Join(cause, err)
	}
	t.countBatch(&out.matchedBatch)
	return cause
}

// eventSize returns the size of an event as JSON, in bytes. In a row it takes about as
// much.
func eventSize(e *trigger.Event) int {
	text, err := json.Marshal(e)
	if err != nil {
		return EventMaxBytes + 1 // it could not be sent to a bot either
	}
	return len(text)
}

// FailedEvaluation returns the subscription whose evaluation made a poison row, and the error; ok is
// false if there was another reason. The row names only the first subscription that failed.
func FailedEvaluation(e *trigger.Effect) (subscriptionID, why string, ok bool) {
	if e.Reason != trigger.ReasonPoison || len(e.Errors) == 0 {
		return "", "", false
	}
	if first := &e.Errors[0]; first.Subscription != "" {
		return first.Subscription, first.Evaluation, true
	}
	text, ok := strings.CutPrefix(e.Errors[0].Message, "subscription ") // stored without these fields
	if !ok {
		return "", "", false
	}
	return strings.Cut(text, ": ")
}

// PoisonOfOther reports whether a poison row is due to the evaluation of another subscription.
func PoisonOfOther(e *trigger.Effect, subscriptionID string) bool {
	id, _, ok := FailedEvaluation(e)
	return ok && id != subscriptionID
}

// rematch matches the event of a replayed poison row again (T5, poison events), or one that has
// waited for its card.
func (v *Evaluator) rematch(ctx context.Context, row *trigger.Effect) Evaluation {
	if v.Tail == nil {
		return Evaluation{Err: rows.Lookup(fmt.Errorf("match event %s: this replica does not match events", row.Event.ID()))}
	}
	c := &candidate{v: v, Candidate: rows.Candidate{Row: row}}
	switch obstacle, err := c.checkOrder(ctx); {
	case err != nil:
		return Evaluation{Err: err}
	case obstacle != nil:
		return v.applyObstacle(ctx, c, obstacle)
	}
	return v.Tail.rematch(ctx, row)
}

// rematch matches the row's event and writes the rows that are absent, as a batch does. No
// row is made twice: an event's rows are kept as long as its poison row is not done (R4,
// retention).
func (t *Tail) rematch(ctx context.Context, row *trigger.Effect) Evaluation {
	epoch := t.Epochs.Epoch()
	events, err := t.Log.EventList(ctx, row.TenantID, row.EventSeq-1, row.EventSeq)
	if err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	if len(events) == 0 {
		switch {
		case row.Event.Kind == "", row.Event.After == nil && row.CardID != "":
			return permanent("the event is no longer in the log, and the launch has no snapshot of it")
		case row.Generation > 0:
			// The rows that it made may be removed too, and would be made again.
			return permanent("the event is no longer in the log, and was matched before")
		}
		events = []trigger.Event{row.Event}
	}
	e := &events[0]
	if err := trigger.CheckFeatures("event "+e.ID(), e.Requires); err != nil {
		return Evaluation{Err: rows.Lookup(err)} // newer replicas can match it
	}
	if err := t.finder.FindAgain(ctx, e, row.CreatedID()); err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	n := NormalizeBoardEvents(ctx, t.Cards, row.TenantID, events)[0]
	switch {
	case n.Err != nil:
		return Evaluation{Err: rows.Lookup(n.Err)}
	case n.Gone:
		return Evaluation{Outcome: trigger.OutcomeCardGone}
	}
	targets, err := t.loadTargets(ctx, row.TenantID, events)
	if err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	if t.Epochs.Epoch() != epoch {
		return Evaluation{Err: rows.Lookup(errPrimaryChanged)} // (T7, new triggers)
	}
	targets.retriedFor = failedSubscription(row)
	var out matchedBatch
	if e.Source != trigger.SourceVoid {
		t.matchEvent(&out, e, targets)
	}
	for i := range out.rows {
		if r := &out.rows[i]; r.State == trigger.StateDiscarded {
			// The operator replayed the event after the discard, so its rows launch.
			r.History, r.DoneAt = row.History, time.Time{}
			rows.SetFate(r, targets.subs.subs[r.SubscriptionID].Subscription())
		}
	}
	deleted, err := t.matchWithdrawn(ctx, &out, row, e, targets)
	if err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	// If the event is still poison, out has its poison row again. The stored one stays as
	// it is (R3, no overwrite).
	write := func(admitted []trigger.Effect) error {
		out.rows = admitted
		return t.writeRows(ctx, row.TenantID, admitted, nil)
	}
	if err := t.runMeter.Rematch(ctx, row.TenantID, out.rows, write); err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	if t.waits != nil {
		t.waits.WakeNext(ctx, out.rows)
	}
	if len(out.poison) > 0 {
		return permanent("%s", out.poison[0].Errors[0].Message)
	}
	if deleted != "" {
		return permanent("the trigger %s was deleted, so the event launches nothing for it: discard the event", deleted)
	}
	return Evaluation{Outcome: trigger.OutcomeMatched}
}

// FailingAfter is the number of evaluations that must fail in a row before a
// subscription is flagged as failing.
const FailingAfter = 10

// FailingPauses is the number of evaluations that must fail in a row before the storm
// guard, unless it is off, pauses the subscription. Each of them leaves a failed row, and
// only operators remove those.
const FailingPauses = 100

// health counts how many evaluations of a subscription failed in a row. It covers one
// revision, as one replica's tail sees it. The zero value is ready.
type health struct {
	n   atomic.Int64
	seq atomic.Int64 // of the latest event that failed
}

// ok resets the count after a successful evaluation, unless a later event has failed.
func (h *health) ok(seq int64) {
	if h.n.Load() != 0 && seq > h.seq.Load() {
		h.n.Store(0)
	}
}

// failed counts a failed evaluation. An event that is matched again counts once.
func (h *health) failed(seq int64) (inARow int64) {
	for {
		last := h.seq.Load()
		if seq <= last {
			return h.n.Load()
		}
		if h.seq.CompareAndSwap(last, seq) {
			return h.n.Add(1)
		}
	}
}

// failing is a subscription to flag as failing.
type failing struct {
	m     *activeSubscription
	why   error
	pause bool // pause the subscription, too
}

// countFailedEvaluation counts a failed evaluation. If there were too many in a row, it
// adds the subscription to the batch's list of failing ones.
func (t *Tail) countFailedEvaluation(out *matchedBatch, m *activeSubscription, e *trigger.Event, why error) {
	if errors.Is(why, match.ErrTooManyFiles) { // otherwise anybody could pause the subscription
		return
	}
	n := m.health.failed(e.Seq)
	f := failing{m, why, n >= FailingPauses && m.Subscription().Guarded()}
	if !f.pause && (n < FailingAfter || m.Subscription().Failing != "") {
		return
	}
	if i := slices.IndexFunc(out.failing, func(have failing) bool { return have.m == m }); i >= 0 {
		out.failing[i] = f
		return
	}
	out.failing = append(out.failing, f)
}

// flag saves on each subscription that it is failing and why, and pauses it if it failed
// too often: its matches are then held instead of becoming failed rows. A subscription that
// was edited concurrently is left alone, since the edit may have corrected it. Errors are
// only logged, so that they don't delay the tail.
func (t *Tail) flag(ctx context.Context, list []failing) {
	for _, f := range list {
		next := *f.m.Subscription()
		if next.Failing == "" {
			next.Failing, next.FailingSince = tracker.Clip(f.why.Error(), match.WhenErrorMax), t.Clock.Now()
		}
		if f.pause && !next.Paused {
			next.Paused, next.PausedBy = true, trigger.StormGuard
			next.PausedWhy = fmt.Sprintf("%d consecutive evaluations failed, the last one with: %s", FailingPauses, tracker.Clip(f.why.Error(), match.WhenErrorMax))
		}
		next.Revision++
		warn := func(err error, message string) {
			t.Logger.Warn().Err(err).Str("tenant", next.TenantID).Str("subscription", next.ID).Str("why", next.Failing).Msg(message)
		}
		err := t.Config.Subscriptions().Save(ctx, &next)
		if errors.Is(err, tracker.ErrConflict) {
			continue
		}
		if err != nil {
			warn(err, "tail: a trigger keeps failing, and could not be flagged")
			continue
		}
		if f.pause && !f.m.Subscription().Paused {
			t.paused.Add(1)
			warn(nil, "storm guard: a trigger that keeps failing is paused, new matches are held until an operator resumes it")
		}
		if f.m.Subscription().Failing == "" {
			warn(nil, "tail: a trigger keeps failing: its events are stored as failed effects")
		}
	}
}
