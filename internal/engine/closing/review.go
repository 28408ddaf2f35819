package closing

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Review asks the history of an issue whether a trigger may close it. The action makes one, and so does its delayed write.
type Review struct {
	// Closer is the closing trigger. It needs its boards.
	Closer *match.Matcher
	// Trust, if set, verifies those who are presumed to be outsiders.
	Trust trigger.TrustChecker
	// Excused is the time up to which no entry is an answer.
	Excused time.Time
	// Known is an answer that an earlier review has found. Set it only if the history may lack that answer.
	Known trigger.KnownAnswer

	// clearers has the triggers that may remove each of the required labels.
	clearers map[string][]*match.Matcher
	labels   []string
}

// FindWarnings finds the labels that the closing trigger requires of a card, and that one of the tenant's triggers may
// remove. Without this call, no entry is an answer. e is the event for the closing trigger's conditions.
func (r *Review) FindWarnings(e trigger.Event, card *tracker.Card, subs []trigger.Subscription, compile func(*trigger.Subscription) *match.Matcher) {
	r.clearers = make(map[string][]*match.Matcher)
	for _, label := range card.Labels {
		for i := range subs {
			if mayClear(&subs[i], label) {
				r.clearers[label] = append(r.clearers[label], compile(&subs[i]))
			}
		}
	}
	e.Body = card.BodyForEvent()
	e.After = card.Snapshot()
	e.After.LabelRevs = nil
	requires := func(label string, among []string) bool {
		e.After.Labels = among
		return r.Closer.WithFiles(card).Requires(&e, tracker.Setting{Label: tracker.Fold(label)})
	}
	for _, label := range card.Labels {
		if r.clearers[label] == nil {
			continue
		}
		// If `when` needs either of two labels, it requires each one only without the other.
		alone := slices.DeleteFunc(slices.Clone(card.Labels), func(other string) bool { return other != label && r.clearers[other] != nil })
		if requires(label, card.Labels) || requires(label, alone) {
			r.labels = append(r.labels, label)
		}
	}
}

// Query returns what has to be read for the review.
func (r *Review) Query(hook *trigger.Hook, card *tracker.Card, now time.Time) Query {
	q := Query{Hook: hook, Card: card, Since: now, Labels: r.labels}
	if idle := r.Closer.Subscription().Idle; idle != "" {
		q.Since = card.LastActive().Add(time.Second)
		if len(r.labels) == 0 { // otherwise an older entry may answer the warning, or show that it came too early
			period, _ := duration.Parse(idle) // it was validated when it was saved
			q.IdleFrom = now.Add(-period)
		}
	}
	for _, label := range r.labels {
		if at := (Issue{Card: card}).labeling(label).CausedAt; !at.IsZero() && at.Before(q.Since) {
			q.Since = at
		}
	}
	return q
}

// Activity returns the change that gives a card the activity that it has missed, up to now. That fires nothing. Updates
// before since were not read, and so are not unexplained.
func (r *Review) Activity(card *tracker.Card, h *History, since time.Time) tracker.Changer {
	known := card.LastActive().Add(window.Skew)
	var activeAt time.Time
	for _, e := range h.Entries {
		if e.At.After(duration.Later(known, activeAt)) {
			activeAt = e.At
		}
	}
	isNew := h.UpdatedAt.After(duration.Later(known, since.Add(window.Skew)))
	unexplained := r.Closer.Subscription().Idle != "" && isNew && !h.Explains(h.UpdatedAt)
	if unexplained {
		activeAt = duration.Later(activeAt, h.UpdatedAt)
	}
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		at := slices.MinFunc([]time.Time{activeAt, now}, time.Time.Compare).UTC().Truncate(time.Millisecond)
		if card == nil || !at.After(card.LastActive()) {
			return nil, nil, nil
		}
		card.ActiveAt = at
		if unexplained {
			card.Upstream.UnexplainedAt = at
		}
		return card, nil, nil
	}
}

// verify reports whether an entry is an outsider's, and corrects its presumed trust.
func (r *Review) verify(ctx context.Context, card *tracker.Card, e *Entry) (outsider bool, err error) {
	if e.Account.Presumed == tracker.Outsider && r.Trust != nil {
		e.Account.Presumed, err = r.Trust.Trust(ctx, card.TenantID, e.Account)
	}
	return e.Account.Presumed == tracker.Outsider, err
}

// Answer is an entry after a warning, for which a trigger would remove the warning's label.
type Answer struct {
	At time.Time
	// Label was added to the card with the revision LabelRev.
	Label    string
	LabelRev int64
	Clearer  *match.Matcher
	// Held is set if the trigger is paused, or if its action needs a person's approval.
	Held bool
}

// FiresClearer reports whether one of the card's events fires the answer's trigger.
func (a *Answer) FiresClearer(e *trigger.Event) bool {
	fires, _ := a.Clearer.Match(e) // the tail reports an error
	return fires
}

// Answers returns each label's latest answer for each trigger. If that is held, it also returns the latest that is
// not. changes are the card's.
func (r *Review) Answers(ctx context.Context, card *tracker.Card, h *History, changes history.Changes) (all []Answer, _ error) {
	for _, label := range r.labels {
		rev := card.Snapshot().LabelRev(label)
		w := h.warningOf(card, label, changes)
		_, later := changes.Split(rev)
		if w.beforeLabel {
			later = changes
		}
		entries := slices.DeleteFunc(slices.Concat(h.Entries, loggedEntries(later)), func(e Entry) bool {
			refuted := e.GuessedPush && rulesOutPush(card, changes, rev, e.At)
			return refuted || !w.precedes(&e) || !e.At.After(r.Excused)
		})
		slices.SortStableFunc(entries, func(a, b Entry) int { return b.At.Compare(a.At) })
		for _, m := range r.clearers[label] {
			found, err := r.answersAmong(ctx, card, entries, Answer{Label: label, LabelRev: rev, Clearer: m.WithFiles(card)})
			if err != nil {
				return nil, err
			}
			all = append(all, found...)
		}
	}
	return all, nil
}

// answersAmong is Answers for the label and the trigger of an answer. The entries are newest first.
func (r *Review) answersAmong(ctx context.Context, card *tracker.Card, entries []Entry, answer Answer) (found []Answer, _ error) {
	sub := answer.Clearer.Subscription()
	for i := range entries {
		treatment, err := r.treatment(ctx, card, &entries[i], &answer)
		if err != nil {
			return nil, err
		}
		answer.At = entries[i].At
		answer.Held = sub.Paused || sub.Approve || treatment == trigger.OutsidersHold
		if treatment == trigger.OutsidersAllow {
			return append(found, answer), nil
		}
		if treatment == trigger.OutsidersHold && len(found) == 0 {
			found = append(found, answer)
		}
	}
	if len(found) == 0 {
		return r.knownAnswer(answer), nil
	}
	return found, nil
}

// treatment says whether the trigger of an answer would remove its label for an entry, hold that action, or ignore the entry.
func (r *Review) treatment(ctx context.Context, card *tracker.Card, e *Entry, answer *Answer) (trigger.Outsiders, error) {
	m := answer.Clearer
	if exprtext.ReadsAny(m.Subscription().When, "actor.trusted") {
		if _, err := r.verify(ctx, card, e); err != nil {
			return "", err
		}
	}
	for _, event := range e.eventsOn(card) {
		seen := clears(m, &event, card, answer.Label)
		if seen == nil {
			continue
		}
		if policy := m.OutsidersFor(seen, ""); policy != trigger.OutsidersAllow {
			if outsider, err := r.verify(ctx, card, e); outsider || err != nil {
				return policy, err
			}
		}
		return trigger.OutsidersAllow, nil
	}
	return trigger.OutsidersIgnore, nil
}

// AnswersOfReopening returns one answer for each label that a trigger would remove if a trusted person had just moved
// the card out of a column.
func (r *Review) AnswersOfReopening(card *tracker.Card, by tracker.Actor, fromColumn string, now time.Time) (answers []Answer) {
	by.Kind = tracker.ActorHuman
	move := tracker.BoardEvent{Kind: tracker.KindMoved, FromColumn: fromColumn, ToColumn: card.ColumnID}
	reopening := Entry{Entry: tracker.Entry{At: now}, Actor: by, Events: []tracker.BoardEvent{move}}
	events := reopening.eventsOn(card)
	for _, label := range r.labels {
		for _, m := range r.clearers[label] {
			if slices.ContainsFunc(events, func(e trigger.Event) bool { return clears(m.WithFiles(card), &e, card, label) != nil }) {
				answers = append(answers, Answer{At: now, Label: label, LabelRev: card.Snapshot().LabelRev(label), Clearer: m})
				break
			}
		}
	}
	return answers
}

// LostWarning reports whether a card no longer has one of the labels that FindWarnings has found.
func (r *Review) LostWarning(card *tracker.Card) bool {
	return slices.ContainsFunc(r.labels, func(label string) bool { return !tracker.ContainsFold(card.Labels, label) })
}

// Clear returns the change that removes the answer's label in the name of its trigger, unless the label was added
// again. Like an undo, it approves nothing, and starts only the timers of actions (A5, undo). rowID names the closing.
func (a *Answer) Clear(rowID string) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil || card.Snapshot().LabelRev(a.Label) != a.LabelRev {
			return nil, nil, nil
		}
		event, err := tracker.Edit{RemoveLabels: []string{a.Label}}.Apply(card)
		if event == nil {
			return nil, nil, err
		}
		sub := a.Clearer.Subscription()
		event.Actor = tracker.Actor{Kind: tracker.ActorSystem, ID: sub.ID, Name: sub.Name()}
		event.MarkUndo(tracker.ActionRef{Effect: "undo:" + rowID})
		return card, event, nil
	}
}

// HasYetToClear reports whether one of a card's rows is an action of a trigger that is still to be applied.
func HasYetToClear(rows []trigger.Effect, subscriptionID string) bool {
	states := []trigger.State{trigger.StatePending, trigger.StateClaimed, trigger.StateHeld, trigger.StateWaiting}
	return slices.ContainsFunc(rows, func(row trigger.Effect) bool {
		return row.SubscriptionID == subscriptionID && !row.ConsumeMarked && slices.Contains(states, row.State)
	})
}
