package ops

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Preview says what one change of a card would start.
type Preview struct {
	// Column is where the card would be.
	Column string `json:"column" doc:"where the card would be"`
	// Starts has the launches that would begin immediately.
	Starts []Foreseen `json:"starts" doc:"subscriptions that would launch their bot immediately"`
	Waits  []Foreseen `json:"waits" doc:"subscriptions that would fire, and not launch their bot immediately, or never"`
	Lacks  []Lacking  `json:"lacks" doc:"subscriptions that would not fire because of one condition alone; of a move, those that name the column"`
}

// Foreseen is what a subscription would do for a change that fires it.
type Foreseen struct {
	Subscription string `json:"subscription"`
	Bot          string `json:"bot"`
	Promotes     bool   `json:"promotes,omitempty" doc:"the bot is written onto the card, and not launched"`
	// Spends has the one-shot labels that the launch takes off the card.
	Spends []string `json:"spends,omitempty" doc:"the labels that the launch takes off the card"`
	// Why is empty if the launch would begin immediately.
	Why   Answer `json:"why,omitempty" doc:"why the launch would not begin immediately, as in explain"`
	Short string `json:"short,omitempty" doc:"the same in a few words"`
	// Place is the launch's place in line, from 1 on, if its bot is full.
	Place int `json:"place,omitempty" doc:"the place in line, if the bot is full"`
}

// Lacking is a subscription that only one condition keeps from firing.
type Lacking struct {
	Subscription string          `json:"subscription"`
	Bot          string          `json:"bot"`
	Condition    match.Condition `json:"condition"`
}

// Preview says what changes of a card would start, each by itself, given the event that it would
// make (engine.Board.Foresee). It answers for as many of them as there is time for, and at least
// for one.
//
// The tail's matcher and the worker's rules decide, so the same becomes of the change unless
// something else changes first. What follows from a launch, and what projections do, is not in it.
func (x *Explainer) Preview(ctx context.Context, card *tracker.Card, events []*tracker.BoardEvent) ([]Preview, error) {
	wrap := func(err error) error { return fmt.Errorf("preview of card %s/%s: %w", card.TenantID, card.ID, err) }
	until := time.Now().Add(x.Time)
	head, err := x.head(ctx, card.TenantID)
	if err != nil {
		return nil, wrap(err)
	}
	f := &forecast{Explainer: x, bots: make(map[string]*botRoom)}
	if f.matchers, err = x.enabled(ctx, card.TenantID, card.BoardID); err != nil {
		return nil, wrap(err)
	}
	if f.pauses, err = trigger.ReadPauses(ctx, x.store.Pauses(), x.store.Now()); err != nil {
		return nil, wrap(err)
	}
	if f.boardsByID, err = x.boards(ctx, card.TenantID); err != nil {
		return nil, wrap(err)
	}
	if f.left, err = x.launchesLeft(ctx, card.TenantID); err != nil {
		return nil, wrap(err)
	}
	out := make([]Preview, 0, len(events))
	for _, e := range events {
		p := Preview{Column: card.ColumnID, Starts: []Foreseen{}, Waits: []Foreseen{}, Lacks: []Lacking{}}
		if e != nil {
			p.Column = e.After.ColumnID
			// Its number would be a later one than those at which subscriptions were enabled.
			if err := f.add(ctx, &p, &trigger.Event{TenantID: card.TenantID, Seq: head.Seq + 1, Source: trigger.SourceBoard, BoardEvent: *e}); err != nil {
				return nil, wrap(err)
			}
		}
		if out = append(out, p); time.Now().After(until) {
			break
		}
	}
	return out, nil
}

// compiled is a subscription as it is now, with its conditions. Those may have been compiled when it
// was in another state.
type compiled struct {
	*match.Matcher
	sub *trigger.Subscription
}

// enabled returns the enabled subscriptions that a card of the board can fire, compiled, by id.
func (x *Explainer) enabled(ctx context.Context, tenantID, boardID string) ([]compiled, error) {
	subs, err := x.store.Subscriptions().List(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	var out []compiled
	for i := range subs {
		if s := &subs[i]; !s.Disabled && (s.On.BoardID == "" || s.On.BoardID == boardID) && trigger.CheckFeatures("the subscription", s.Requires) == nil {
			out = append(out, compiled{x.matchers.Of(s), s})
		}
	}
	return out, nil
}

// forecast is what the answers of one Preview share.
type forecast struct {
	*Explainer
	matchers   []compiled
	pauses     []trigger.Pause
	bots       map[string]*botRoom
	boardsByID map[string]*tracker.Board
	// left is how many launches the tenant has left today.
	left int
}

// fired is a row that the event would make, and what would become of it.
type fired struct {
	Foreseen
	row *trigger.Effect
	sub *trigger.Subscription
	// live: the row would wait, and keep its one-shot labels from others meanwhile.
	live bool
}

// never says that the launch would not begin, or not without a person.
func (r *fired) never(why Answer, short string) { r.Why, r.Short = why, short }

// waits says that the launch would begin later.
func (r *fired) waits(why Answer, short string) { r.Why, r.Short, r.live = why, short, true }

// add adds what the event would start.
func (f *forecast) add(ctx context.Context, p *Preview, e *trigger.Event) error {
	var rows []*fired
	facts := match.NewFacts(e)
	for _, m := range f.matchers {
		s := m.sub
		fires, err := recovered(func() (bool, error) { return m.Fires(facts) })
		if err == nil && !fires {
			if c := onlyFailed(m.Matcher, f.boardsByID, e); c != nil {
				p.Lacks = append(p.Lacks, Lacking{Subscription: s.Name(), Bot: tracker.NameOf(s.BotID), Condition: *c})
			}
			continue
		}
		row := engine.NewRow(s, e, f.store)
		r := &fired{row: &row, sub: s, Foreseen: Foreseen{Subscription: s.Name(), Bot: tracker.NameOf(s.BotID), Promotes: s.Mode == trigger.ModePromote}}
		if err != nil && row.State == trigger.StatePending {
			r.never(AnswerEvaluation, "its condition can't be worked out")
			p.Waits = append(p.Waits, r.Foreseen)
			continue
		}
		rows = append(rows, r)
	}
	slices.SortFunc(rows, func(a, b *fired) int {
		if engine.RanksBefore(a.row, b.row) {
			return -1
		}
		return 1
	})
	for i, r := range rows {
		if err := f.decide(ctx, r, rows[:i]); err != nil {
			return err
		}
		if r.Why == "" {
			p.Starts = append(p.Starts, r.Foreseen)
		} else {
			p.Waits = append(p.Waits, r.Foreseen)
		}
	}
	return nil
}

// onlyFailed returns the only condition that keeps a subscription from firing, if somebody could mend
// it: it is not that the change is of another kind, or comes too late.
func onlyFailed(m *match.Matcher, boards map[string]*tracker.Board, e *trigger.Event) *match.Condition {
	s := m.Subscription()
	if e.Kind != tracker.KindLabeled && e.Kind != tracker.KindUnlabeled && !names(s, e.BoardID, e.After.ColumnID) {
		return nil
	}
	v, err := recovered(func() (match.Verdict, error) { return m.VerdictOn(boards, e), nil })
	if err != nil {
		return nil
	}
	var found *match.Condition
	for i := range v.Conditions {
		if c := &v.Conditions[i]; c.Held {
			continue
		} else if found != nil || slices.Contains([]string{"edge", "added", "on.kinds", "on.board", "on.sources"}, c.Name) {
			return nil
		}
		found = &v.Conditions[i]
	}
	return found
}

// names reports whether a subscription asks for cards in the column.
func names(s *trigger.Subscription, boardID, columnID string) bool {
	return (s.On.BoardID == "" || s.On.BoardID == boardID) && (s.On.To == columnID || slices.Contains(s.If.Columns, columnID))
}

// decide says what becomes of a row, by the rules of the worker (engine.Evaluator). before are the
// rows of the event that come first if they want the same label.
func (f *forecast) decide(ctx context.Context, r *fired, before []*fired) error {
	row := r.row
	r.Spends = engine.WantedLabels(row)
	switch {
	case row.Outcome == trigger.OutcomeLoopCut:
		r.never(AnswerLoopCut, "it would go round in a circle")
		return nil
	case row.State == trigger.StateHeld:
		held := heldFor[row.Reason]
		r.never(held.why, held.short)
		return nil
	case row.State != trigger.StatePending:
		r.never(AnswerDiscarded, "it would be given up")
		return nil
	}
	if r.losesLabels(before); r.Why != "" {
		return nil
	}
	if err := f.waitsForBot(ctx, r, before); err != nil || r.Why != "" {
		return err
	}
	over, err := engine.OverCardLimit(ctx, f.store, row, r.sub)
	switch {
	case err != nil:
		return err
	case over:
		r.never(AnswerCardLimit, fmt.Sprintf("it has started %d times for this card within a day", r.sub.PerCard()))
		return nil
	}
	for _, o := range before {
		if label := sharedLabel(o.row, row); len(r.Spends) > 0 && o.live && label != "" {
			r.waits(AnswerWaits, fmt.Sprintf("%s comes first for %s", o.Subscription, label))
			return nil
		}
	}
	return nil
}

// heldFor has the answer for each reason for which a new row is held.
var heldFor = map[trigger.Reason]struct {
	why   Answer
	short string
}{
	trigger.ReasonApproval: {AnswerApproval, "it asks first"},
	trigger.ReasonPaused:   {AnswerHeldByPause, "it is on hold"},
	trigger.ReasonStorm:    {AnswerHeldByGuard, "it is on hold, because it fired too often"},
}

// losesLabels takes the labels from the row that better-ranked ones have spent. Without any left, it
// does not launch (W7, one-shot labels).
func (r *fired) losesLabels(before []*fired) {
	for _, o := range before {
		if o.Why != "" || len(r.Spends) == 0 {
			continue
		}
		lost := r.Spends[0]
		r.Spends = slices.DeleteFunc(r.Spends, tracker.InFold(o.Spends))
		if len(r.Spends) == 0 {
			r.never(AnswerOneShotSpent, fmt.Sprintf("%s takes %s first", o.Subscription, lost))
		}
	}
}

// sharedLabel returns a one-shot label that both rows name; "" if there is none.
func sharedLabel(a, b *trigger.Effect) string {
	if i := slices.IndexFunc(b.Consume, tracker.InFold(a.Consume)); i >= 0 {
		return b.Consume[i]
	}
	return ""
}

// waitsForBot says whether the launch would wait for its bot, or has none.
func (f *forecast) waitsForBot(ctx context.Context, r *fired, before []*fired) error {
	bot, err := f.bot(ctx, r.row)
	if err != nil {
		return err
	}
	ahead, today := 0, 0 // launches of the same event: of the bot, and of the tenant
	for _, o := range before {
		if o.Promotes || o.Why != "" && o.Place == 0 {
			continue
		}
		if today++; o.row.BotID == r.row.BotID {
			ahead++
		}
	}
	for i := range f.pauses {
		if p := &f.pauses[i]; p.Covers(r.row.TenantID, r.row.Lane) {
			r.waits(AnswerLaunchesPaused, pauseShort(p))
			return nil
		}
	}
	switch {
	case bot.Bot == nil:
		r.never(AnswerNotLaunched, "its bot was deleted")
	case r.Promotes:
	case bot.cards[r.row.CardID]:
		r.waits(AnswerWaits, "its bot still works on this card")
	case bot.limited && ahead >= bot.free:
		r.Place = bot.line + ahead - bot.free + 1
		r.waits(AnswerWaits, "its bot is full")
	case bot.away:
		r.waits(AnswerWaits, "its bot is not there")
	case today >= f.left:
		r.waits(AnswerWaits, "today’s launches are used up")
	}
	return nil
}

func pauseShort(p *trigger.Pause) string {
	switch {
	case p.BotID == "":
		return "all launches are on hold"
	case !p.Until.IsZero():
		return "its bot does not answer"
	}
	return "its bot is on hold"
}

// botRoom says how many launches a bot takes now. Bot is nil if it was deleted.
type botRoom struct {
	*trigger.Bot
	limited bool
	free    int
	// line is how many launches wait for the bot, up to lineMax.
	line int
	// away: no instance of the bot fetches its launches.
	away bool
	// cards are those that a bot which fetches its launches works on: it takes no second launch for them.
	cards map[string]bool
}

// lineMax is the longest line that a preview counts.
const lineMax = 100

func (f *forecast) bot(ctx context.Context, row *trigger.Effect) (*botRoom, error) {
	if room := f.bots[row.BotID]; room != nil {
		return room, nil
	}
	bot, err := f.store.Bots().Get(ctx, row.TenantID, row.BotID)
	if err != nil {
		return &botRoom{}, ignoreNotFound(err)
	}
	room := &botRoom{Bot: bot, cards: make(map[string]bool)}
	f.bots[row.BotID] = room
	if bot.MaxRunning() == 0 {
		return room, nil
	}
	room.limited = true
	holders, err := f.store.EffectList(ctx, trigger.EffectQuery{
		TenantID: row.TenantID, SlotsOf: bot.ID, Fields: []string{"state", "slot", "not_before", "doubt_until", "updated_at", "card_id"},
	})
	if err != nil {
		return nil, err
	}
	slots := bot.SlotsOf(holders, f.store.Now())
	room.free = min(len(slots.Free)+len(slots.Over), bot.MaxRunning())
	if bot.Kind == trigger.BotPull {
		for i := range holders {
			room.cards[holders[i].CardID] = holders[i].CardID != ""
		}
		latest, err := latestFetch(ctx, f.store, bot)
		if err != nil {
			return nil, err
		}
		room.away = latest.Away(f.store.Now())
	}
	if room.free > 0 {
		return room, nil
	}
	line, err := f.store.EffectList(ctx, trigger.EffectQuery{
		TenantID: row.TenantID, EffectFilter: trigger.EffectFilter{State: trigger.StatePending, BotID: bot.ID}, Limit: lineMax, Fields: []string{"slot"},
	})
	room.line = len(line)
	return room, err
}

// launchesLeft returns how many launches the tenant has left today.
func (x *Explainer) launchesLeft(ctx context.Context, tenantID string) (int, error) {
	t, err := x.store.Tenants().Get(ctx, "", tenantID)
	if err != nil || t.LaunchesPerDay == 0 {
		return math.MaxInt, ignoreNotFound(err)
	}
	used, err := x.store.Usage().Get(ctx, tenantID, x.store.Now().Format(time.DateOnly))
	if err != nil {
		return t.LaunchesPerDay, ignoreNotFound(err)
	}
	return t.LaunchesPerDay - used.Launches, nil
}
