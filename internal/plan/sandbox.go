package plan

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// seqMargin puts simulated events after those that are logged while their card is read.
const seqMargin = 1_000_000

// sandbox is a store in memory with one card, for one goroutine. It has the methods that an engine.Stepper calls.
type sandbox struct {
	// Store is nil. So a method that is missing here fails the plan, and can never write to the real store.
	trigger.Store
	// source is the real store, and sourceErr its first error, which the engine would only retry.
	source    trigger.Store
	sourceErr error
	// stuckKeys has the keys of the cards with a stuck change. It is nil until a keyed card's timer is due.
	stuckKeys map[string]bool

	boards      table[tracker.Board]
	bots        table[trigger.Bot]
	hooks       table[trigger.Hook]
	hookStates  table[trigger.HookState]
	subs        table[trigger.Subscription]
	projections table[trigger.Projection]

	cardState
}

// cardState is the part of the sandbox that each card replaces.
type cardState struct {
	now time.Time
	// card is replaced by each write.
	card *tracker.Card
	// rows are in the order of their ids. created has those that the play has yet to look at.
	rows, created []*trigger.Effect
	// log has the simulated changes of the card, and unmatched the events that await the tail.
	log       []*trigger.Event
	unmatched []trigger.Event
	seq       int64
	// readsPast adds the card's stored events and finished rows to lists. Most attempts don't depend on those.
	readsPast bool
}

func (s *sandbox) Now() time.Time { return s.now }
func (s *sandbox) Epoch() int64   { return 0 }

func (s *sandbox) HeadGet(_ context.Context, tenantID string) (*trigger.Head, error) {
	return &trigger.Head{TenantID: tenantID, Seq: s.seq, Cursor: s.seq}, nil
}

func (s *sandbox) LaneMarkMany(context.Context, []trigger.LaneMark) error { return nil }

func (s *sandbox) CardsBlockedBy(context.Context, string, []string) ([]string, error) {
	return nil, nil
}

// A plan has no lines, links or output of runs.

func (*sandbox) EffectsInLines(context.Context, string, []string, int) (map[string][]trigger.Effect, error) {
	return nil, nil
}

func (*sandbox) CardsLinked(context.Context, string, string) ([]string, error) { return nil, nil }

func (*sandbox) RunOutputGet(context.Context, string, string) (*trigger.RunOutput, error) {
	return nil, tracker.ErrNotFound
}

// InternalPorts keeps the engine from the real store's outboxes.
func (*sandbox) InternalPorts() trigger.InternalPorts { return nil }

func (s *sandbox) failed(err error) error {
	s.sourceErr = cmp.Or(s.sourceErr, err)
	return err
}

// CardsGet returns other cards, such as blockers, as they are stored.
func (s *sandbox) CardsGet(ctx context.Context, tenantID string, ids []string) (cards []*tracker.Card, err error) {
	others := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == s.card.ID })
	if len(others) > 0 {
		cards, err = s.source.CardsGet(ctx, tenantID, others)
	}
	if len(others) < len(ids) {
		cards = append(cards, s.card)
	}
	return cards, s.failed(err)
}

func (s *sandbox) CardComments(context.Context, string, string) ([]tracker.Comment, error) {
	return nil, nil
}

func (s *sandbox) CardsWrite(_ context.Context, writes ...tracker.CardWrite) []error {
	for _, w := range writes {
		s.card = w.Next
		if w.Event != nil {
			s.log = append(s.log, s.emit(trigger.Event{TenantID: w.Next.TenantID, Source: trigger.SourceOf(w.Event.Kind), BoardEvent: *w.Event}))
		}
	}
	return make([]error, len(writes))
}

// emit gives an event its seq, and queues it for the tail.
func (s *sandbox) emit(e trigger.Event) *trigger.Event {
	e.ResetUndoDepth() // as the relay does
	s.seq++
	e.Seq = s.seq
	e.LoggedAt = s.now
	s.unmatched = append(s.unmatched, e)
	return &e
}

func (s *sandbox) EventListByCard(ctx context.Context, tenantID, cardID string, before int64, limit int) (events []trigger.Event, _ error) {
	for _, e := range slices.Backward(s.log) {
		if e.CardID == cardID && e.Seq < before && len(events) < limit {
			events = append(events, *e)
		}
	}
	if !s.readsPast || len(events) == limit {
		return events, nil
	}
	stored, err := s.source.EventListByCard(ctx, tenantID, cardID, before, limit-len(events))
	return append(events, stored...), s.failed(err)
}

// EventRefs returns stored events only. An action asks for the oldest.
func (s *sandbox) EventRefs(ctx context.Context, tenantID string, after, upTo int64, limit int) ([]trigger.EventRef, error) {
	refs, err := s.source.EventRefs(ctx, tenantID, after, upTo, limit)
	return refs, s.failed(err)
}

func (s *sandbox) find(id string) (int, bool) {
	return slices.BinarySearchFunc(s.rows, id, func(row *trigger.Effect, id string) int { return cmp.Compare(row.ID, id) })
}

func (s *sandbox) hasUnfinished(subscriptionID string) bool {
	return slices.ContainsFunc(s.rows, func(row *trigger.Effect) bool { return row.SubscriptionID == subscriptionID && !row.State.Over() })
}

// insert adds a row unless it exists. The row gets no line, no progress row and no `then`.
func (s *sandbox) insert(row *trigger.Effect) bool {
	at, exists := s.find(row.ID)
	if !exists {
		row.OrderKey = ""
		row.HookID = ""
		row.HasThen = false
		s.rows = slices.Insert(s.rows, at, row)
	}
	return !exists
}

// EffectMaterialize drops the rows that call a tracker.
func (s *sandbox) EffectMaterialize(_ context.Context, _ string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	for i := range rows {
		if row := &rows[i]; !row.Job().ForHook() && s.insert(row) {
			s.created = append(s.created, row)
		}
	}
	return nil, nil
}

func (s *sandbox) EffectGet(ctx context.Context, tenantID, id string) (*trigger.Effect, error) {
	if at, exists := s.find(id); exists {
		return new(*s.rows[at]), nil
	}
	stored, err := s.source.EffectGet(ctx, tenantID, id)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, err
	}
	return stored, s.failed(err)
}

func (s *sandbox) EffectUpdate(_ context.Context, f trigger.Fence, step trigger.Step) error {
	if !s.update(f.EffectID, &step) {
		return trigger.ErrFenceLost
	}
	return nil
}

func (s *sandbox) EffectUpdateMany(_ context.Context, rows []trigger.Effect, step trigger.Step) (n int, _ error) {
	for i := range rows {
		if rows[i].Outcome == trigger.OutcomeSubscriptionDisabled && step.Allows(&rows[i]) {
			s.insert(new(rows[i])) // a trigger that has its former name again gets its stored row back
		}
		if step.Allows(&rows[i]) && s.update(rows[i].ID, &step) {
			n++
		}
	}
	return n, nil
}

func (s *sandbox) update(id string, step *trigger.Step) bool {
	at, exists := s.find(id)
	if exists {
		*s.rows[at] = step.Apply(*s.rows[at])
	}
	return exists
}

func (s *sandbox) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	selected := slices.DeleteFunc(slices.Clone(s.rows), func(row *trigger.Effect) bool { return !selects(&q, row) })
	if s.readsPast && len(q.CardIDs) > 0 && len(q.States) == 0 {
		stored, err := s.source.EffectList(ctx, q)
		if err != nil {
			return nil, s.failed(err)
		}
		for i := range stored {
			if _, played := s.find(stored[i].ID); !played {
				selected = append(selected, &stored[i])
			}
		}
		slices.SortFunc(selected, func(a, b *trigger.Effect) int { return cmp.Compare(a.ID, b.ID) })
	}
	if q.Newest {
		slices.Reverse(selected)
	}
	found := make([]trigger.Effect, min(len(selected), cmp.Or(q.Limit, len(selected))))
	for i := range found {
		found[i] = *selected[i]
	}
	return found, nil
}

func selects(q *trigger.EffectQuery, row *trigger.Effect) bool {
	switch {
	case len(q.States) > 0 && !slices.Contains(q.States, row.State),
		len(q.IDs) > 0 && !slices.Contains(q.IDs, row.ID),
		len(q.CardIDs) > 0 && !slices.Contains(q.CardIDs, row.CardID),
		q.EventID != "" && q.EventID != trigger.EffectEventID(row.ID),
		q.HashedKey != "" && q.HashedKey != row.Key,
		q.Live && !row.State.Live(),
		!strings.HasPrefix(row.Lane, q.LanePrefix),
		!q.Accepts(row):
		return false
	case q.Newest:
		return q.AfterID == "" || row.ID < q.AfterID
	}
	return row.ID > q.AfterID
}
