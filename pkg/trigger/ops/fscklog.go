package ops

import (
	"context"
	"maps"
	"slices"
	"time"

	engineprojections "github.com/triggerd/triggerd/internal/engine/projections"
	"github.com/triggerd/triggerd/internal/engine/writeback"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// log checks that the tenant's log is read to its end.
func (l *fsckLook) log(ctx context.Context, head *trigger.Head, _ []trigger.Subscription) error {
	if head.Seq <= head.Cursor {
		return nil
	}
	since, id := head.DrainAfter, trigger.EventID(head.TenantID, head.Cursor+1)
	if head.HoleUpTo > head.Cursor {
		since = head.HoleSince
	}
	next, err := l.EventRefs(ctx, head.TenantID, head.Cursor, head.Cursor+1, 1)
	if err != nil {
		return err
	}
	if len(next) > 0 {
		since = next[0].LoggedAt
	}
	switch {
	case !head.Dirty:
		l.add(ProblemLogHidden, head.TenantID, id, since, "%d events wait after number %d, and no replica looks for them", head.Seq-head.Cursor, head.Cursor)
	case l.stuck(since):
		l.add(ProblemLogNotRead, head.TenantID, id, since, "%d events wait: the log is not read beyond number %d", head.Seq-head.Cursor, head.Cursor)
	}
	return nil
}

// firing is a subscription, a projection or a hook that events fire.
type firing struct {
	name     string
	revision int64
	// known is when this revision was in force: later events were matched against it.
	known  time.Time
	fires  func(e *trigger.Event, f *match.Facts) bool
	effect func(eventID string) string
	hook   bool
}

// firings returns what events of the tenant fire.
func (l *fsckLook) firings(ctx context.Context, head *trigger.Head, subs []trigger.Subscription) (out []*firing, err error) {
	tenantID := head.TenantID
	boards, err := readBoards(ctx, l.Store, tenantID)
	if err != nil {
		return nil, err
	}
	for i := range subs {
		s := &subs[i]
		if s.Disabled || trigger.CheckFeatures("", s.Requires) != nil {
			continue
		}
		m := match.Stored(s).WithBoards(boards)
		edited := s.UpdatedAt
		for _, board := range boards {
			if s.Timed() && board.UpdatedAt.After(edited) { // a column may have been terminal
				edited = board.UpdatedAt
			}
		}
		out = append(out, &firing{
			name: s.Name(), revision: s.Revision, known: edited.Add(trigger.StoreTimeoutDefault),
			fires: func(e *trigger.Event, f *match.Facts) bool {
				if s.MayHaveWaited(e) || skippedAtRunLimit(head.MemberUsage, s, e) {
					return false
				}
				fires, err := recovered(func() (bool, error) { return m.Fires(f) })
				return (fires || err != nil) && e.Seq > s.ActiveFromSeq // an evaluation that fails makes a poison row
			},
			effect: func(eventID string) string { return trigger.EffectID(eventID, s.ID) },
		})
	}
	projections, err := l.Projections().List(ctx, tenantID)
	for i := range projections {
		p := &projections[i]
		out = append(out, &firing{
			name: p.Name(), revision: -1, known: p.UpdatedAt.Add(trigger.StoreTimeoutDefault),
			fires:  func(e *trigger.Event, _ *match.Facts) bool { return engineprojections.Projects(p, e) },
			effect: func(eventID string) string { return trigger.ProjectionEffectID(eventID, p.ID) },
		})
	}
	if err != nil {
		return nil, err
	}
	hooks, err := l.Hooks().List(ctx, tenantID)
	for i := range hooks {
		h := &hooks[i]
		out = append(out, &firing{
			name: "the hook " + h.Name(), revision: -1, known: h.UpdatedAt.Add(trigger.StoreTimeoutDefault),
			fires:  func(e *trigger.Event, _ *match.Facts) bool { return writeback.Writes(hooks, h, e) },
			effect: func(eventID string) string { return trigger.HookEffectID(eventID, h.ID, "") },
			hook:   true,
		})
	}
	return out, err
}

// events checks that the log has all events up to the cursor, and that they have the effects that
// they owe.
func (l *fsckLook) events(ctx context.Context, head *trigger.Head, subs []trigger.Subscription) error {
	first, err := l.EventRefs(ctx, head.TenantID, 0, head.Cursor, 1)
	if err != nil || len(first) == 0 {
		return err
	}
	firings, err := l.firings(ctx, head, subs)
	if err != nil {
		return err
	}
	last, since := first[0].Seq-1, first[0].LoggedAt // of the latest event that was read
	for last < head.Cursor {
		events, err := l.EventList(ctx, head.TenantID, last, min(last+fsckPage, head.Cursor))
		if err != nil {
			return err
		}
		if len(events) == 0 {
			next, err := l.EventRefs(ctx, head.TenantID, last, head.Cursor, 1)
			if err != nil {
				return err
			}
			before := head.Cursor + 1
			if len(next) > 0 {
				before = next[0].Seq
			}
			if err := l.missing(ctx, head, last+1, before, since); err != nil {
				return err
			}
			last = before - 1
			continue
		}
		for i := range events {
			e := &events[i]
			if err := l.missing(ctx, head, last+1, e.Seq, since); err != nil {
				return err
			}
			if e.Undecodable != "" {
				e.LoggedAt = since
			}
			last, since = e.Seq, e.LoggedAt
		}
		if err := l.owed(ctx, head.TenantID, events, firings); err != nil {
			return err
		}
		if err := l.spentLost(ctx, head, events); err != nil {
			return err
		}
	}
	return nil
}

// skippedMin is how many numbers in a row an operator skipped at least after a restore by hand, as
// earlier versions required. They are not missing.
const skippedMin = 1000

// missing reports a range of the log that has no events, unless the janitor has removed them meanwhile.
func (l *fsckLook) missing(ctx context.Context, head *trigger.Head, from, before int64, since time.Time) error {
	if from >= before || before-from >= skippedMin {
		return nil
	}
	first, err := l.EventRefs(ctx, head.TenantID, 0, head.Cursor, 1)
	if err == nil && len(first) > 0 && first[0].Seq < from {
		l.add(ProblemEventMissing, head.TenantID, trigger.EventID(head.TenantID, from), since, "%d events are missing in the log, from number %d on", before-from, from)
	}
	return err
}

// spentLost checks that each label that a launch took off a card was used by an effect that exists. An
// effect stays for as long as its event.
func (l *fsckLook) spentLost(ctx context.Context, head *trigger.Head, events []trigger.Event) error {
	since := make(map[string]time.Time)
	for i := range events {
		if e := &events[i]; e.Kind == tracker.KindUnlabeled && e.Actor.Kind == tracker.ActorBot {
			since[e.CardID] = e.LoggedAt
		}
	}
	for ids := range slices.Chunk(slices.Sorted(maps.Keys(since)), fsckCardPage) {
		cards, err := l.CardsGet(ctx, head.TenantID, ids)
		if err != nil {
			return err
		}
		usedBy := make(map[string]*tracker.Card)
		for _, card := range cards {
			for _, set := range card.Labelings {
				if set.UsedBy != "" {
					usedBy[set.UsedBy] = card
				}
			}
		}
		if len(usedBy) == 0 {
			continue
		}
		rows, err := l.EffectList(ctx, trigger.EffectQuery{TenantID: head.TenantID, IDs: slices.Sorted(maps.Keys(usedBy))}.Select(trigger.ViewStatus))
		if err != nil {
			return err
		}
		for i := range rows {
			delete(usedBy, rows[i].ID)
		}
		if len(usedBy) == 0 {
			continue
		}
		first, err := l.EventRefs(ctx, head.TenantID, 0, head.Cursor, 1)
		if err != nil || len(first) == 0 {
			return err
		}
		for _, id := range slices.Sorted(maps.Keys(usedBy)) {
			// The janitor has removed the row, or the tail will create it: a restored card may be newer than the rows.
			if id < trigger.EventID(head.TenantID, first[0].Seq) || id > trigger.EventID(head.TenantID, head.Cursor+1) {
				continue
			}
			card := usedBy[id]
			l.out.Findings = slices.DeleteFunc(l.out.Findings, func(f Finding) bool { return f.Problem == ProblemNoEffect && f.ID == id }) // says less
			l.add(ProblemSpentLost, head.TenantID, id, since[card.ID], "a label was consumed from card %s for an effect that does not exist", card.ID)
		}
	}
	return nil
}

func (l *fsckLook) owed(ctx context.Context, tenantID string, events []trigger.Event, firings []*firing) error {
	type owes struct {
		*trigger.Event
		by *firing
	}
	var owed []owes
	var damaged []*trigger.Event
	var ids []string
	for i := range events {
		e := &events[i]
		if trigger.CheckFeatures("", e.Requires) != nil {
			continue
		}
		if e.Undecodable != "" {
			damaged = append(damaged, e)
			ids = append(ids, trigger.PoisonID(e.ID()))
			continue
		}
		facts := match.NewFacts(e)
		for _, f := range firings {
			if f.fires(e, facts) {
				owed = append(owed, owes{e, f})
				ids = append(ids, f.effect(e.ID()), trigger.PoisonID(e.ID()))
			}
		}
	}
	if len(ids) == 0 {
		return nil
	}
	rows, err := l.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, IDs: ids}.Select(trigger.ViewSummary))
	if err != nil {
		return err
	}
	have := make(map[string]*trigger.Effect, len(rows))
	for i := range rows {
		have[rows[i].ID] = &rows[i]
	}
	for _, e := range damaged {
		if have[trigger.PoisonID(e.ID())] == nil {
			l.add(ProblemEventDamaged, tenantID, e.ID(), e.LoggedAt, "event number %d can't be read: %s", e.Seq, tracker.Clip(e.Undecodable, 200))
		}
	}
	for _, o := range owed {
		id := o.by.effect(o.ID())
		switch row := have[id]; {
		case row != nil && row.SubscriptionRevision == o.by.revision && row.CreatedAt.Before(o.by.known):
			o.by.known = row.CreatedAt
		case row == nil && have[trigger.PoisonID(o.ID())] == nil && o.LoggedAt.After(o.by.known):
			if o.by.hook {
				if written, err := l.writtenBack(ctx, tenantID, o.ID()); err != nil {
					return err
				} else if written {
					continue
				}
			}
			what := string(o.Kind)
			if o.CardID != "" {
				what += " of card " + o.CardID
			}
			l.add(ProblemNoEffect, tenantID, id, o.LoggedAt, "%s fired %s, but there is no launch", what, o.by.name)
		}
	}
	return nil
}

// writtenBack reports whether any hook has written the event's changes. It may be gone, and another one
// would write them now.
func (l *fsckLook) writtenBack(ctx context.Context, tenantID, eventID string) (bool, error) {
	rows, err := l.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, AfterID: eventID, Limit: fsckPage}.Select(trigger.ViewStatus))
	return slices.ContainsFunc(rows, func(row trigger.Effect) bool {
		return row.Job() == trigger.JobWriteBack && row.ID == trigger.HookEffectID(eventID, row.HookID, "")
	}), err
}
