package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/actions"
	"github.com/triggerd/triggerd/internal/engine/batchsize"
	"github.com/triggerd/triggerd/internal/engine/outsiders"
	"github.com/triggerd/triggerd/internal/engine/projections"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/writeback"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// matchedBatch is the result of matching a batch of events.
type matchedBatch struct {
	n      int              // events matched, from the first one on; the cursor moves past them
	rows   []trigger.Effect // to be written, with those in poison
	poison []trigger.Effect
	// failing are the subscriptions whose evaluations fail too often.
	failing []failing
	// subs are the subscriptions that were matched, by id. storm is what the storm
	// guard remembers once the batch is written.
	subs  map[string]*activeSubscription
	storm *tenantStorm
	// reviewed has the subscriptions whose existing rows an event can change, by id.
	reviewed map[string]*activeSubscription
	// bots were read with the subscriptions, by id.
	bots map[string]*trigger.Bot
	// leaveApplied says that on_leave was applied to the rows that existed before the batch.
	leaveApplied bool
	// targets are what the events were matched against.
	targets matchTargets
	// meter counts the rows while matchBatch builds them. cut says that a limit has left events to the next batch.
	meter *batchsize.Meter
	cut   bool
}

// add adds a row of the event that is being matched.
func (b *matchedBatch) add(row trigger.Effect) {
	b.meter.AddRows(1)
	if len(b.rows) == cap(b.rows) { // a row has kilobytes, and append's smaller steps would copy each one five times
		b.rows = append(make([]trigger.Effect, 0, max(1, 2*len(b.rows))), b.rows...)
	}
	b.rows = append(b.rows, row)
}

// matchBatch normalizes and matches the events of a batch, until the room is full or the time is over. It stops
// before an event whose card can't be read. If that is the first event, the failure is counted, and
// the event becomes poison after too many of them (T5, poison events).
func (t *Tail) matchBatch(ctx context.Context, head *trigger.Head, events []trigger.Event, meter *batchsize.Meter) (matchedBatch, error) {
	for i := range events {
		if err := trigger.CheckFeatures("event "+events[i].ID(), events[i].Requires); err != nil {
			return matchedBatch{}, err // not poison: newer replicas can match it
		}
	}
	normalized := NormalizeBoardEvents(ctx, bytelimit.BareCards(t.Cards), head.TenantID, events)
	var out matchedBatch
	if cause := normalized[0].Err; cause != nil {
		poisoned, err := t.countFailure(ctx, head)
		if err != nil || !poisoned {
			return matchedBatch{}, errors.Join(fmt.Errorf("event %d: %w", events[0].Seq, cause), err)
		}
		t.poison(&out, &events[0], cause)
		out.n = 1
		return out, nil
	}
	targets, err := t.loadTargets(ctx, head.TenantID, events)
	if err != nil {
		return matchedBatch{}, err
	}
	out.subs = targets.subs.subs
	out.reviewed = targets.subs.reviewed
	out.bots = targets.Bots
	out.targets = targets
	// Leave an event whose card can't be read, and those after it, to the next batch.
	if i := slices.IndexFunc(normalized, func(n Normalized) bool { return n.Err != nil }); i >= 0 {
		events = events[:i]
	}
	out.meter = meter
	began := time.Now()
	for i := range events {
		if out.cut = i > 0 && (meter.Full() || time.Since(began) >= batchsize.MatchingMax); out.cut {
			break
		}
		out.n++
		e := &events[i]
		meter.AddEvent(e, len(targets.subs.idle), len(targets.subs.reviewed))
		if e.At.IsZero() { // its emitter set no time
			e.At = e.LoggedAt
		}
		if e.Source == trigger.SourceVoid || normalized[i].Gone {
			continue
		}
		if targets.cardAwaited = t.awaitsCard(ctx, e, out.rows, targets.subs); targets.cardAwaited {
			out.add(awaitingRow(e, t.Clock.Now()))
		}
		t.matchEvent(&out, e, targets)
	}
	out.meter = nil // it has counted the rows that are still to come
	return out, nil
}

// matchTargets are the subscriptions and projections that a tenant's events are
// matched against.
type matchTargets struct {
	trigger.MatchConfig
	subs *compiledSet
	// boards has those of the events' boards that a subscription needs.
	boards map[string]*tracker.Board
	// waited has the events that don't fire a subscription, although they follow its ActiveFromSeq.
	waited map[eventFor]bool
	// disabled are subscriptions that people run although they are disabled, by id.
	disabled map[string]*activeSubscription
	// cardAwaited leaves out the subscriptions that depend on the event's card, and those whose evaluation
	// fails. The event's own row matches it again later.
	cardAwaited bool
	// retriedFor is the subscription that could not evaluate a retried event. It may have been enabled again since.
	retriedFor string
}

// loadTargets reads the tenant's subscriptions and projections. Call it after reading
// the events: a subscription that was saved before an event was written then sees that
// event (T7, new triggers).
func (t *Tail) loadTargets(ctx context.Context, tenantID string, events []trigger.Event) (targets matchTargets, err error) {
	targets.MatchConfig, err = t.readConfigAndTenant(ctx, trigger.MatchConfigQuery{
		TenantID:    tenantID,
		Projections: slices.ContainsFunc(events, func(e trigger.Event) bool { return projections.EntersColumn(&e) }),
		Hooks:       slices.ContainsFunc(events, rows.ComesFromOutside),
		BotIDs:      t.cache.likelyBots(tenantID, events),
	})
	if err == nil {
		targets.subs, err = t.cache.load(ctx, t.Config, tenantID, targets.Refs)
	}
	if err == nil && len(targets.Hooks) > 0 {
		targets.subs.statusScopes.Store(editplan.StatusScopesOf(targets.Hooks))
	}
	if err == nil && t.waits != nil {
		targets.boards, err = declared.ReadBoards(ctx, t.waits.Store.Boards(), tenantID, targets.subs.boardsFor(events)...)
	}
	if err == nil && t.waits != nil {
		targets.waited, err = t.findWaited(ctx, events, targets.subs)
	}
	switch {
	case err != nil:
		return targets, fmt.Errorf("triggers, projections and connections: %w", err)
	case targets.subs.unknown != nil:
		return targets, targets.subs.unknown
	}
	return targets, t.loadFired(ctx, tenantID, events, &targets)
}

// matchEvent adds the rows of a normalized event. An event that can't be decoded or is
// too large gets a poison row only.
func (t *Tail) matchEvent(out *matchedBatch, e *trigger.Event, targets matchTargets) {
	before := len(out.rows)
	switch {
	case e.Undecodable != "":
		t.poison(out, e, errors.New("undecodable: "+e.Undecodable))
	case eventSize(e) > EventMaxBytes:
		cut := trigger.Event{TenantID: e.TenantID, Seq: e.Seq, Source: e.Source, LoggedAt: e.LoggedAt, BoardEvent: tracker.BoardEvent{
			EID: e.EID, Kind: e.Kind, At: e.At, BoardID: e.BoardID, CardID: e.CardID, CardRev: e.CardRev,
		}}
		t.poison(out, &cut, fmt.Errorf("the event is larger than %d bytes", EventMaxBytes))
	default:
		t.addRows(out, e, targets)
	}
	for i := before; i < len(out.rows); i++ {
		out.rows[i].Key = out.rows[i].NewKey()
	}
}

// addRows adds a row for each projection and subscription that the event fires, and those that write
// to where the card comes from. If the evaluation of a subscription fails, the event gets a poison
// row, and the other subscriptions still get theirs (T5, poison events).
func (t *Tail) addRows(out *matchedBatch, e *trigger.Event, targets matchTargets) {
	for i := range targets.Projections {
		if p := &targets.Projections[i]; projections.Projects(p, e) {
			out.add(projections.NewRow(p, e, t.Clock))
		}
	}
	hook := writeback.HookFor(targets.Hooks, e)
	if hook != nil && writeback.WritesChange(hook, e) {
		write := rows.NewWriteBack(hook.ID, e, t.Clock)
		writeback.MarkLocks(&write, targets.subs.usesLocks)
		out.add(write)
	}
	f := match.NewFacts(e)
	first := len(out.rows)
	targets.forEvent(e, func(m *activeSubscription) {
		s := m.Subscription()
		if e.Seq <= s.ActiveFromSeq && e.Kind != trigger.KindSubscriptionRun && s.ID != targets.retriedFor {
			return
		}
		if targets.waited[eventFor{e.Seq, s.ID}] && s.ID != targets.retriedFor {
			return
		}
		if targets.cardAwaited && m.DependsOnCard(e) {
			return
		}
		t.evals.Add(1)
		whens := f.Whens
		fires := false
		err := task.Run(nil, func() (err error) {
			fires, err = m.WithBoards(targets.boards).Fires(f)
			return err
		})
		if err == nil && (s.When == "" || f.Whens > whens) {
			m.health.ok(e.Seq) // not if other conditions decided before `when` was evaluated
		}
		if !fires && e.After.LacksPlanning() {
			fires = m.WithBoards(targets.boards).Undecided(e) && rows.CanCompletePlanning(targets.Hooks, e.After)
		}
		seen := e
		switch {
		case err != nil && targets.cardAwaited:
			return
		case err != nil:
		case fires: // the kind, added and removed are those of the change that the subscription names
			seen = m.WithBoards(targets.boards).Seen(f).Event()
		default:
			if seen = rows.FiresWithOtherTrust(m.WithBoards(targets.boards), e); seen == nil {
				return
			}
		}
		row := rows.New(s, seen, t.Clock)
		if row.Job().ForBot() {
			row.Repository = m.Repository(e, nil)
		}
		if row.Bulk && row.Job().IsAction() {
			row.Lane = rows.BulkActionLane(&row, hook)
		}
		if link := m.CreatedLink(e); link != "" && row.OrderKey == "" {
			row.OrderKey = trigger.LinkOrderKey(link)
		}
		if isAlert := e.Problem != nil && row.Job().ForBot(); isAlert && row.OrderKey == "" {
			row.OrderKey = s.ID + "/" + e.Problem.ID // a clearing must not overtake an opening that is being retried
		}
		if err != nil {
			t.evalErrs.Add(1)
		}
		if err != nil && (row.State == trigger.StatePending || row.State == trigger.StateWaiting) {
			t.countFailedEvaluation(out, m, e, err)
			t.poison(out, e, &evaluationError{s.ID, s.ByMember, err})
			return
		}
		if err == nil && t.Worker != nil {
			outsiders.ScreenEarly(&row, s, m.Matcher, func(string) *trigger.Bot {
				return t.Worker.bots.of(context.Background(), t.Worker.Evaluator, rows.LaneOf(&row))
			})
		}
		outsiders.DecideTrustFirst(&row, s)
		if hook != nil && hook.Writes.Tells() && row.Job().ForBot() {
			row.HookID = hook.ID
			if !row.State.Over() && !row.Reason.AwaitsTime() {
				out.add(rows.NewProgress(&row, t.Clock))
			}
		}
		// A held row whose evaluation failed is kept: it is matched again after its
		// release, against the subscription as it is then (W6, conditions).
		out.add(row)
	})
	actions.MarkPreceded(out.rows[first:])
}

// loadFired reads the disabled subscriptions that people run (KindSubscriptionRun). The others
// are loaded already.
func (t *Tail) loadFired(ctx context.Context, tenantID string, events []trigger.Event, targets *matchTargets) error {
	var ids []string
	for i := range events {
		if e := &events[i]; e.Kind == trigger.KindSubscriptionRun && targets.subs.subs[e.Fires] == nil {
			ids = append(ids, e.Fires)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	subs, err := readSubscriptions(ctx, t.Config, tenantID, ids)
	if err != nil {
		return fmt.Errorf("manually run triggers: %w", err)
	}
	targets.disabled = make(map[string]*activeSubscription, len(subs))
	for _, s := range subs {
		targets.disabled[s.ID] = &activeSubscription{Matcher: match.Stored(s)}
	}
	return nil
}

// forEvent calls f for each subscription that the event may fire.
func (m *matchTargets) forEvent(e *trigger.Event, f func(*activeSubscription)) {
	if e.Fires == "" {
		m.subs.forKind(e, f)
		return
	}
	for _, subs := range []map[string]*activeSubscription{m.subs.subs, m.disabled} {
		if s := subs[e.Fires]; s != nil {
			f(s)
			return
		}
	}
}

// Normalized is the result of normalizing one event.
type Normalized struct {
	// Gone: the event has no snapshot, and its card does not exist any more. The event is
	// skipped.
	Gone bool
	// Err: the card could not be read. The event is tried again (T2, errors skip nothing).
	Err error
}

// NormalizeBoardEvents gives those events of one tenant that carry no snapshot their card as it is now.
func NormalizeBoardEvents(ctx context.Context, cards tracker.CardReader, tenantID string, events []trigger.Event) []Normalized {
	out := make([]Normalized, len(events))
	rows.Normalize(ctx, cards, tenantID, events, func(i int, err error) { out[i] = Normalized{Gone: err == nil, Err: err} })
	return out
}
