package ops

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Bounds of a dry run.
const (
	dryRunLastDefault = 50
	DryRunLastMax     = 1000
	// dryRunGapMax is how many seqs without an event one dry run skips.
	dryRunGapMax = 1000
	dryRunPage   = 100
	// quickEvents is how many events a quick dry run checks.
	quickEvents = 1000
)

// DryRunParams select the past events of a dry run.
type DryRunParams struct {
	// CardID, if set, selects one card's events.
	CardID string
	// Last is the number of events, the newest: 50 if 0, DryRunLastMax at most.
	Last int
	// BeforeSeq, if set, selects events before a seq. To go on, use DryRun.Next.
	BeforeSeq int64
	// Since, if set, selects all events of this last time instead, and gives each card one
	// verdict. Last is then the number of cards.
	Since time.Duration
	// All lifts the limits on the lists of Matching, and with Since of Verdicts, to 10,000 cards.
	All bool
	// CountTime is how long the forecast counts the changes of matching cards: five seconds if 0. It says if it was cut.
	CountTime time.Duration
	// Quick, with Since, checks only the latest quickEvents, and none for a trigger with idle, whose forecast is about its cards.
	// It also doesn't read those a second time, to count a run for all cards.
	Quick bool
	// Zone is that of the forecast's times, apart from a schedule's. The default is UTC.
	Zone *time.Location
}

// DryRun is what a subscription would make of past events.
type DryRun struct {
	// Verdicts has one for each event, newest first. With Since it has one for each card: those
	// that fire the subscription come first, and then those that miss the fewest conditions.
	Verdicts []DryRunVerdict `json:"verdicts"`
	// Fired is the number of events that fire the subscription, and with Since of cards.
	Fired int `json:"fired"`
	// Near and Cards count all cards, also those without a verdict here.
	Near  int `json:"near,omitempty" doc:"with since: how many more cards missed by one condition"`
	Cards int `json:"cards,omitempty" doc:"with since: how many cards changed"`
	// From is later than asked for if the log has no older events, or too many.
	From time.Time `json:"from,omitempty,omitzero" doc:"with since: the events after this time were considered"`
	// LogFrom is later than From if the tenant is younger than the period.
	LogFrom time.Time `json:"log_from,omitempty,omitzero" doc:"with since: the time of the oldest event in the log"`
	// Next is the BeforeSeq of the next page; 0 on the last. A page can be short if
	// the log has gaps.
	Next  int64    `json:"next,omitempty"`
	Notes []string `json:"notes"`
	// Matching is about the cards as they are now, and not about past events.
	Matching *Matching `json:"matching,omitempty" doc:"for idle, and for a schedule with a board: the cards that it would fire for, and when"`
	// Overdue is Matching.Overdue, also for a trigger with `for`.
	Overdue int `json:"overdue,omitempty" doc:"how many timers the save makes due. They wait for ten minutes"`
	// Forecast is what apply and the editor show.
	Forecast   []string `json:"forecast,omitempty" doc:"what the trigger would do, in a few lines"`
	Caveats    []string `json:"caveats,omitempty" doc:"those parts of the forecast that say which cards, fields or events it lacks"`
	Incomplete []string `json:"incomplete,omitempty" doc:"those caveats that are not about the age of the log"`
	CanFire    []string `json:"can_fire,omitempty" doc:"the other triggers that its actions can fire"`
	// Month is also the last line of Forecast.
	Month *MonthlyRuns `json:"month,omitempty" doc:"for a members' trigger: the runs of a month. A trigger on events needs since"`
	// Warnings has the conditions that can't hold. The API sets it.
	Warnings []match.Warning `json:"warnings,omitempty"`
	// IfSaved and IfDeleted are set by the API, for a draft with the name of a stored trigger.
	IfSaved   []string `json:"if_saved,omitempty" doc:"what saving the draft does to the trigger's unfinished launches"`
	IfDeleted []string `json:"if_deleted,omitempty" doc:"on request: what deleting the trigger does to them"`
	// Difference is set by the API, on request.
	Difference string `json:"difference,omitempty" doc:"with compare: what saving the draft changes in the plan of the next 30 days, if anything"`
	// Sample is set by the API, on request.
	Sample *Sample `json:"sample,omitempty"`

	// firings counts the past events that would have been runs. It is set with Since, for a members' trigger.
	firings int
}

// DryRunVerdict is what the subscription makes of one event.
type DryRunVerdict struct {
	match.Verdict
	EventKind tracker.Kind  `json:"event_kind"`
	CardID    string        `json:"card_id"`
	Card      string        `json:"card,omitempty"`
	Title     string        `json:"title,omitempty" doc:"the card's title after the event"`
	At        time.Time     `json:"at"`
	Actor     tracker.Actor `json:"actor"`
	// LoopCut is set if the launch would be cut to end a loop.
	LoopCut bool `json:"loop_cut,omitempty"`
	// Outsider goes by what the tracker reported with the event. A dry run does not ask it.
	Outsider trigger.Outsiders `json:"outsider,omitempty" enum:"hold,ignore" doc:"set if the event was reported as an outsider's, or the card now has an outsider's text without an approval: the launch would be held, or the event ignored"`
	Failure  string            `json:"failure,omitempty" doc:"set if the launch would fail, because the bot's URL can't be filled in"`

	// event is set until foreseeTextHolds has checked the card.
	event *trigger.Event
}

// DryRun evaluates a subscription, stored or draft, on past events. It writes nothing,
// and ignores whether the subscription is enabled or paused. It returns a
// *tracker.FieldError for a draft that could not be saved.
func (x *Explainer) DryRun(ctx context.Context, tenantID string, s *trigger.Subscription, p DryRunParams) (*DryRun, error) {
	wrap := func(err error) error { return fmt.Errorf("dry run of trigger %q of %s: %w", s.ID, tenantID, err) }
	draft := *s
	if draft.TenantID == "" {
		draft.TenantID = tenantID
	}
	if p.Last == 0 {
		p.Last = dryRunLastDefault
	}
	switch {
	case draft.TenantID != tenantID:
		return nil, tracker.Fieldf("tenant_id", "must be the tenant of the request, or absent")
	case p.Last < 1 || p.Last > DryRunLastMax:
		return nil, tracker.Fieldf("last", "must be 1 to %d", DryRunLastMax)
	case p.Since < 0:
		return nil, tracker.Fieldf("since", "must be a positive duration")
	case p.BeforeSeq < 0:
		return nil, tracker.Fieldf("before", "must be an event number")
	}
	if err := trigger.CheckFeatures("the trigger", draft.Requires); err != nil {
		return nil, tracker.Fieldf("requires", "names a feature that this version does not know")
	}
	if err := match.Validate(&draft); err != nil {
		return nil, err
	}
	sim, err := newSimulator(&draft)
	if err != nil {
		return nil, err
	}
	bot, err := x.store.Bots().Get(ctx, tenantID, draft.BotID)
	if err == nil {
		sim.bot = bot.KindOf()
	} else if ignoreNotFound(err) != nil {
		return nil, wrap(err)
	}
	if sim.boards, err = readBoards(ctx, x.store, tenantID); err != nil {
		return nil, wrap(err)
	}
	sim = sim.on(sim.boards)
	sim.names = declared.NamesOf(ctx, x.store, tenantID, sim.boards)
	head, err := readHead(ctx, x.store, tenantID)
	if err != nil {
		return nil, wrap(err)
	}
	if p.BeforeSeq == 0 || p.BeforeSeq > head.Seq {
		p.BeforeSeq = head.Seq + 1
	}
	out := &DryRun{Verdicts: []DryRunVerdict{}, Notes: []string{
		"The dry run ignores whether the trigger is disabled or paused.",
	}}
	count, err := newChangeCount(ctx, x.store, sim.m, sim.boards)
	if err != nil {
		return nil, wrap(err)
	}
	count.until = time.Now().Add(cmp.Or(p.CountTime, countTime))
	count.zone = cmp.Or(p.Zone, time.UTC)
	count.runs = newRunCount(&draft, x.store.Now())
	if p.All {
		count.listMax = allCardsMax
	}
	if p.All && p.Since > 0 {
		p.Last = allCardsMax
	}
	var fires []string
	if out.CanFire, fires, err = x.canFire(ctx, &draft, count); err != nil {
		return nil, wrap(err)
	}
	out.Forecast = append(boardOnlyLines(count.planner, &draft), fires...)
	leadWith := func(lines []string) {
		expectsCards := head.Seq > 0 || len(count.hooks) > 0
		if expectsCards && p.CardID == "" {
			out.Forecast = slices.Insert(out.Forecast, 0, lines...)
		}
	}
	lines, err := x.matchCards(ctx, count, p, out)
	if err != nil {
		return nil, wrap(err)
	}
	out.Incomplete = out.Caveats
	leadWith(lines)
	until := time.Now().Add(x.Time)
	if draft.Sweeps() {
		out.Fired = out.Matching.Total - count.skipped
		out.Notes = append(out.Notes, "These cards would match at its next scheduled time, if none of them changes.")
		if draft.Type() == ruletype.Digest {
			out.Notes = append(out.Notes, "One launch lists them. Without any card, nothing is sent.")
		}
		if err := x.addMonthlyRuns(ctx, count.runs, p, out); err != nil {
			return nil, wrap(err)
		}
		return out, nil
	}
	if draft.IdleTimed() {
		out.Notes = append(out.Notes, "A launch follows only after "+draft.Idle+" without activity. A card that already matches counts from its last activity, or from its last change by an action.")
	}
	if draft.Type().Scheduled() {
		out.Notes = append(out.Notes, "It runs on its cron schedule, and for no other event.")
	}
	if draft.Type() == ruletype.Timer {
		out.Notes = append(out.Notes, "These events would start the time. A launch follows only if the conditions then hold for "+draft.For+".")
	}
	if slices.Contains(draft.On.Kinds, tracker.KindPullLinked) {
		out.Notes = append(out.Notes, "The log has pull_request.linked only for the time in which an enabled trigger named it.")
	}
	simulate := x.simulate
	if p.Since > 0 {
		simulate = x.simulateCards
	}
	if needsEvents := !p.Quick || p.Since == 0 || !draft.IdleTimed(); needsEvents {
		if err := simulate(ctx, tenantID, sim, p, until, out); err != nil {
			return nil, wrap(err)
		}
	}
	if p.Since > 0 && !draft.Timed() && !draft.Type().Scheduled() {
		leadWith(pastLines(out, p.Since, x.store.Now(), count))
	}
	if err := x.addMonthlyRuns(ctx, count.runs, p, out); err != nil {
		return nil, wrap(err)
	}
	if err := x.foreseeURLs(ctx, sim.m, bot, out.Verdicts); err != nil {
		return nil, wrap(err)
	}
	if err := x.foreseeTextHolds(ctx, tenantID, sim, out.Verdicts); err != nil {
		return nil, wrap(err)
	}
	return out, nil
}

// matchCards sets out.Matching for a sweep or for idle. It returns the forecast's lines about the cards as they are
// now, and about what is missing.
func (x *Explainer) matchCards(ctx context.Context, t *changeCount, p DryRunParams, out *DryRun) (_ []string, err error) {
	cardID := p.CardID
	var found *Matching
	var line string
	switch s := t.m.Subscription(); {
	case s.Sweeps():
		now := x.store.Now()
		if found, err = matchingCards(ctx, x.store, t, nextSweep(s, now), cardID); err != nil {
			return nil, err
		}
		out.Matching = found
		lead := "next sweep"
		if t.called.ForMembers() {
			lead = "next check"
		}
		line, err = x.sweepLine(ctx, lead+" ("+t.sweepTime(cmp.Or(s.On.Next(now, 1)...), now)+")", found, t)
	case s.Timed():
		if found, err = timerCards(ctx, x.store, t, cardID); err != nil {
			return nil, err
		}
		if s.IdleTimed() {
			out.Matching = found
		}
		out.Overdue = found.Overdue
		line = timerLine(found, t)
	case slices.Contains(s.On.Kinds, tracker.KindPushed): // its past events say little
		found = &Matching{}
	default:
		var gaps plan.Gaps
		if s.On.Cards.NamesPulls() {
			t.hooks.AddGaps(&gaps, s)
		}
		out.Caveats = append(gaps.Lines(), unloggedLines(s)...)
		return out.Caveats, nil
	}
	if err != nil || cardID != "" {
		return nil, err
	}
	incomplete, err := x.incompleteLines(ctx, t)
	if err != nil {
		return nil, err
	}
	var runAll []string
	if !p.Quick {
		runAll, err = x.runAllLine(ctx, t.m, found)
	}
	out.Caveats = slices.Concat(incomplete, unloggedLines(t.m.Subscription()))
	if line == "" {
		return slices.Concat(runAll, out.Caveats), err
	}
	return slices.Concat([]string{line}, overdueLines(found.Overdue, false), out.Caveats, runAll), err
}

// dryRunEvents returns up to dryRunPage events before a seq, newest first, and the seq
// to go on before; 0 at the end.
func (x *Explainer) dryRunEvents(ctx context.Context, tenantID, cardID string, before int64) (events []trigger.Event, next int64, err error) {
	if cardID != "" {
		events, err = x.store.EventListByCard(ctx, tenantID, cardID, before, dryRunPage)
		if len(events) == dryRunPage {
			next = events[dryRunPage-1].Seq
		}
	} else {
		next = max(before-dryRunPage, 1)
		events, err = x.store.EventList(ctx, tenantID, next-1, before-1)
		slices.Reverse(events)
	}
	if err == nil {
		err = x.normalize(ctx, tenantID, events)
	}
	return events, next, err
}

// simulate adds the verdicts on past events to out, until there are enough or the time
// is over.
func (x *Explainer) simulate(ctx context.Context, tenantID string, sim simulator, p DryRunParams, until time.Time, out *DryRun) error {
	before := p.BeforeSeq
	for looked := 0; before > 1; looked += dryRunPage {
		if looked >= p.Last+dryRunGapMax {
			out.Next = before
			out.Notes = append(out.Notes, fmt.Sprintf("The log has no more events down to number %d.", before))
			return nil
		}
		events, next, err := x.dryRunEvents(ctx, tenantID, p.CardID, before)
		if err != nil {
			return err
		}
		for i := range events {
			e := &events[i]
			if e.Source == trigger.SourceVoid {
				continue
			}
			v := verdictOn(sim, e)
			if v.Fires {
				out.Fired++
			}
			out.Verdicts = append(out.Verdicts, v)
			if len(out.Verdicts) == p.Last || time.Now().After(until) {
				if e.Seq > 1 {
					out.Next = e.Seq
				}
				return nil
			}
		}
		before = next
	}
	return nil
}
