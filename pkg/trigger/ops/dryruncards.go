package ops

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// farOff is how far a card was from firing a subscription if the event was of another kind or
// board, or a move elsewhere.
const farOff = 100

// nearest is the event with which a card came nearest to firing a subscription.
type nearest struct {
	DryRunVerdict
	// missing is the number of things that it lacked, see countMissing.
	missing int
}

// simulateCards adds a verdict for each card that changed since a time: on its newest event
// that fires the subscription, or else on the one that misses the fewest conditions.
func (x *Explainer) simulateCards(ctx context.Context, tenantID string, sim simulator, p DryRunParams, until time.Time, out *DryRun) error {
	since := x.store.Now().Add(-p.Since)
	oldest, err := x.store.EventRefs(ctx, tenantID, 0, p.BeforeSeq-1, 1)
	if err != nil {
		return err
	}
	out.From = since
	if len(oldest) > 0 {
		out.LogFrom = oldest[0].LoggedAt
	}
	if len(oldest) > 0 && oldest[0].Seq > 1 && oldest[0].LoggedAt.After(since) {
		out.From = oldest[0].LoggedAt
		out.Notes = append(out.Notes, "Older events have expired.")
	}
	cards := make(map[string]*nearest)
	checked := 0
	for before := p.BeforeSeq; len(oldest) > 0 && before > oldest[0].Seq; {
		events, next, err := x.dryRunEvents(ctx, tenantID, p.CardID, before)
		if err != nil {
			return err
		}
		for i := range events {
			if at := events[i].LoggedAt; !at.IsZero() && at.Before(since) {
				next = 0
				break
			}
			sim.approach(cards, &events[i])
			if sim.isRun(&events[i]) {
				out.firings++
			}
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		checked += len(events)
		isEnough := time.Now().After(until) || (p.Quick && checked >= quickEvents)
		if next > oldest[0].Seq && isEnough {
			if len(events) > 0 {
				out.From = events[len(events)-1].LoggedAt
			}
			out.Notes = append(out.Notes, "There are too many events to check them all.")
			if err := x.extendFirings(ctx, tenantID, out, oldest[0].Seq, next, p.BeforeSeq); err != nil {
				return err
			}
			break
		}
		before = next
	}
	all := make([]*nearest, 0, len(cards))
	for _, c := range cards {
		all = append(all, c)
		switch {
		case c.Fires:
			out.Fired++
		case c.missing == 1:
			out.Near++
		}
	}
	out.Cards = len(all)
	slices.SortFunc(all, func(a, b *nearest) int {
		return cmp.Or(cmp.Compare(a.missing, b.missing), cmp.Compare(b.EventSeq, a.EventSeq))
	})
	for _, c := range all[:min(len(all), p.Last)] {
		out.Verdicts = append(out.Verdicts, c.DryRunVerdict)
	}
	return nil
}

// extendFirings scales the firings of the seqs in [from, before) to all events of the last day. The estimate for a month
// takes a shorter time for a whole day. oldest is the log's first seq.
func (x *Explainer) extendFirings(ctx context.Context, tenantID string, dry *DryRun, oldest, from, before int64) error {
	dayAgo := x.store.Now().Add(-duration.Day)
	if dry.firings == 0 || !dry.From.After(dayAgo) {
		return nil
	}
	low, high := oldest, from // the day's first seq is between them
	for high-low > dryRunPage {
		middle := (low + high) / 2
		refs, err := x.store.EventRefs(ctx, tenantID, middle-1, high, 1)
		if err != nil {
			return err
		}
		if len(refs) > 0 && refs[0].LoggedAt.Before(dayAgo) {
			low = middle
		} else {
			high = middle
		}
	}
	dry.firings = int(int64(dry.firings) * (before - low) / (before - from))
	return nil
}

// isRun reports whether the meter would count the event for a members' trigger on events.
func (sim simulator) isRun(e *trigger.Event) bool {
	s := sim.m.Subscription()
	if !s.ByMember || s.Timed() || e.Source == trigger.SourceVoid || e.Fires != "" {
		return false
	}
	fires, err := recovered(func() (bool, error) { return sim.m.Fires(match.NewFacts(e)) })
	return fires && err == nil && !rows.ChainEnds(s.CauseFor(e), s.ID, e.CardID)
}

// approach keeps the event's verdict if its card came nearer than with later events.
func (sim simulator) approach(cards map[string]*nearest, e *trigger.Event) {
	if e.Source == trigger.SourceVoid || e.Fires != "" {
		return
	}
	key, concerns := e.CardID, sim.concerns(e)
	if key == "" {
		if !concerns {
			return
		}
		key = e.ID()
	}
	have := cards[key]
	if have != nil && (have.missing == 0 || have.missing == 1 && !concerns) {
		return
	}
	is := &nearest{DryRunVerdict: verdictOn(sim, e)}
	is.missing = countMissing(&is.Verdict)
	if slices.ContainsFunc(is.Conditions, func(c match.Condition) bool {
		return !c.Held && slices.Contains([]string{"on.board", "on.cards", "on.kinds", "on.from", "on.to", "snapshot"}, c.Name)
	}) {
		is.missing += farOff
	}
	if !is.Fires {
		is.missing = max(is.missing, 1)
	}
	if have == nil || is.missing < have.missing {
		cards[key] = is
	}
}

// verdictOn returns what the subscription makes of an event.
func verdictOn(sim simulator, e *trigger.Event) DryRunVerdict {
	v := DryRunVerdict{Verdict: sim.verdict(e), EventKind: e.Kind, CardID: e.CardID, Card: e.Card, At: e.At, Actor: e.Actor}
	if v.Fires {
		v.event = new(*e)
	}
	if e.After != nil {
		v.Title = e.After.Title
	}
	if v.Fires {
		v.LoopCut = rows.ChainEnds(sim.m.Subscription().CauseFor(e), sim.m.Subscription().ID, e.CardID)
	}
	if outsiders := sim.m.OutsidersFor(e, sim.bot); v.Fires && !e.Account.IsZero() && outsiders != trigger.OutsidersAllow {
		result := "the launch would be held"
		if outsiders == trigger.OutsidersIgnore {
			result = "the event would be ignored"
		}
		if e.Account.Presumed == tracker.Outsider {
			v.Outsider = outsiders
			v.Summary += fmt.Sprintf(" But %s was reported as an outsider, so %s.", e.Account.Login, result)
		} else {
			v.Summary += fmt.Sprintf(" If %s is an outsider, %s.", e.Account.Login, result)
		}
	}
	return v
}

// foreseeTextHolds marks the verdicts whose launches the text of their card would hold, as it is now.
func (x *Explainer) foreseeTextHolds(ctx context.Context, tenantID string, sim simulator, verdicts []DryRunVerdict) error {
	for i := range verdicts {
		v := &verdicts[i]
		event := v.event
		v.event = nil
		if event == nil || event.Decides() || v.CardID == "" || v.Outsider != "" {
			continue
		}
		card, err := tracker.CardGet(ctx, x.store, tenantID, v.CardID)
		var reason trigger.Reason
		if err == nil {
			reason, err = engine.ForeseeTextHold(ctx, x.store, sim.m, sim.bot, event, card)
		}
		if ignoreNotFound(err) != nil {
			return err
		}
		if reason != "" {
			v.Outsider = trigger.OutsidersHold
			v.Summary += " But nobody has approved an outsider's text on the card, so the launch would be held."
		}
	}
	return nil
}
