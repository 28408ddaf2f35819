package ops

import (
	"context"
	"fmt"
	"slices"
	"time"

	enginerows "github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/store/rowscan"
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
	Starts []Foreseen `json:"starts" doc:"triggers that would launch their bot immediately"`
	Waits  []Foreseen `json:"waits" doc:"triggers that would fire, but launch their bot later or never"`
	Lacks  []Lacking  `json:"lacks" doc:"triggers that would not fire because of one condition alone; of a move, those that name the column"`
	Ends   []Ending   `json:"ends,omitempty" doc:"earlier launches of the card that on_leave would cancel or stop"`
}

// Foreseen is what a subscription would do for a change that fires it.
type Foreseen struct {
	Subscription string           `json:"subscription"`
	Title        string           `json:"title,omitempty" doc:"the trigger's title, if it has one"`
	Bot          string           `json:"bot"`
	Promotes     bool             `json:"promotes,omitempty" doc:"the bot is assigned to the card, not launched"`
	Does         string           `json:"does,omitempty" doc:"what the trigger's do would do, instead of launching a bot"`
	Then         []ForeseenAction `json:"then,omitempty" doc:"what the trigger would do during and after the run"`
	// Spends has the one-shot labels that the launch takes off the card.
	Spends []string `json:"spends,omitempty" doc:"the labels that the launch consumes"`
	// Why is empty if the launch would begin immediately.
	Why   Answer `json:"why,omitempty" doc:"why the launch would not begin immediately, as in explain"`
	Short string `json:"short,omitempty" doc:"the same in a few words"`
	Wait  string `json:"wait,omitempty" doc:"the code for what the launch would wait for, as in explain"`
	// Place is the launch's place in line, from 1 on, if its bot is full.
	Place int `json:"place,omitempty" doc:"the place in line, if the bot is full"`
}

func newForeseen(s *trigger.Subscription) Foreseen {
	return Foreseen{Subscription: s.Name(), Title: s.Title, Bot: tracker.NameOf(s.BotID), Promotes: s.Mode == trigger.ModePromote}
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
	head, err := readHead(ctx, x.store, card.TenantID)
	if err != nil {
		return nil, wrap(err)
	}
	f := &forecast{Explainer: x, card: card, checker: engine.NewChecker(x.store), waits: waitReader{store: x.store}}
	if f.matchers, err = x.enabled(ctx, card.TenantID, card.BoardID); err != nil {
		return nil, wrap(err)
	}
	if f.boardsByID, err = readBoards(ctx, x.store, card.TenantID); err != nil {
		return nil, wrap(err)
	}
	f.names = declared.NamesOf(ctx, x.store, card.TenantID, f.boardsByID)
	if err := f.readPlanner(ctx); err != nil {
		return nil, wrap(err)
	}
	if err := f.readAllowance(ctx); err != nil {
		return nil, wrap(err)
	}
	if err := f.readOpenRows(ctx); err != nil {
		return nil, wrap(err)
	}
	until := time.Now().Add(x.Time)
	out := make([]Preview, 0, len(events))
	for _, e := range events {
		p := Preview{Column: card.ColumnID, Starts: []Foreseen{}, Waits: []Foreseen{}, Lacks: []Lacking{}}
		if e != nil {
			p.Column = e.After.ColumnID
			p.Ends = f.endings(e)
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
		if subs[i].Feed { // it fires for every change, which is no news
			continue
		}
		if s := &subs[i]; !s.Disabled && (s.On.BoardID == "" || s.On.BoardID == boardID) && trigger.CheckFeatures("the trigger", s.Requires) == nil {
			out = append(out, compiled{x.matchers.Of(s), s})
		}
	}
	return out, nil
}

// forecast is what the answers of one Preview share.
type forecast struct {
	*Explainer
	names      tracker.NameSource
	card       *tracker.Card
	checker    *engine.Checker
	matchers   []compiled
	waits      waitReader
	boardsByID map[string]*tracker.Board
	planner    *editplan.Planner
	allowance  member.Allowance
	rows       []trigger.Effect // of the card, newest first
}

// fired is a row that the event would make, and what would become of it.
type fired struct {
	Foreseen
	compiled
	row *trigger.Effect
	// unevaluated is set if the trigger's conditions can't be evaluated. The row keeps its initial state.
	unevaluated bool
	// failure is set if the trigger's `do` can't be applied, or its bot's URL can't be filled in.
	failure wording.Entry
}

// delay records why the launch would not begin immediately.
func (r *fired) delay(text wording.Entry) {
	r.Why = Answer(text.Answer)
	r.Short = text.Text
}

// fail records that the row would fail with an error.
func (r *fired) fail(err error) {
	r.failure = wording.Of(&trigger.Effect{State: trigger.StateFailed, Errors: []trigger.AttemptError{{Message: err.Error()}}})
}

// add adds what the event would start.
func (f *forecast) add(ctx context.Context, p *Preview, e *trigger.Event) error {
	if f.PagesURL != nil {
		e.PagesURL = f.PagesURL()
	}
	e.Names = f.names
	var rows []*fired
	facts := match.NewFacts(e)
	for _, m := range f.matchers {
		s := m.sub
		m.Matcher = m.WithBoards(f.boardsByID)
		if s.Sweeps() {
			if err := f.addSweep(ctx, p, m, e); err != nil {
				return err
			}
			continue
		}
		fires, err := recovered(func() (bool, error) { return m.Fires(facts) })
		if err == nil && !fires && !f.restarts(m, e) {
			if c := onlyFailed(m.Matcher, f.boardsByID, e); c != nil {
				p.Lacks = append(p.Lacks, Lacking{Subscription: s.Name(), Bot: tracker.NameOf(s.BotID), Condition: *c})
			}
			continue
		}
		seen := e
		if fires {
			seen = m.Seen(facts).Event()
		}
		row := enginerows.New(s, seen, f.store)
		row.ForMember = isMemberView(f.store)
		r := &fired{row: &row, compiled: m, unevaluated: err != nil, Foreseen: newForeseen(s)}
		if err != nil && (row.State == trigger.StatePending || row.State == trigger.StateWaiting) {
			r.delay(wording.Unfired(string(AnswerEvaluation)))
			p.Waits = append(p.Waits, r.Foreseen)
			continue
		}
		if err := f.foreseeActions(ctx, r); err != nil {
			return err
		}
		rows = append(rows, r)
	}
	rows = f.meter(p, rows, f.store.Now())
	slices.SortFunc(rows, func(a, b *fired) int {
		if enginerows.RanksBefore(a.row, b.row) {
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
	unmet := v.Unmet()
	if err != nil || len(unmet) != 1 || slices.Contains([]string{"edge", "added", "removed", "on.kinds", "on.board", "on.cards", "on.sources"}, unmet[0].Name) {
		return nil
	}
	return &unmet[0]
}

// names reports whether a subscription asks for cards in the column.
func names(s *trigger.Subscription, boardID, columnID string) bool {
	return (s.On.BoardID == "" || s.On.BoardID == boardID) && (s.On.To == columnID || slices.Contains(s.If.Columns, columnID))
}

// decide says what becomes of a row. before are the event's rows with a better rank.
func (f *forecast) decide(ctx context.Context, r *fired, before []*fired) error {
	row := r.row
	labelsLeft := r.takeLabels(before)
	if r.unevaluated {
		r.delay(wording.Of(row))
		return nil
	}
	c, err := f.waits.capacity(ctx, row)
	if err != nil {
		return err
	}
	f.foreseeURL(r, c.bot)
	q, waiting := r.behind(before, labelsLeft)
	claimable := func(row *trigger.Effect) bool { return c.claimWait(row, q).Code == "" }
	obstacle, err := f.checker.Foresee(ctx, engine.ForeseeParams{
		Row: row, Card: f.card, Subscription: r.sub, Matcher: r.Matcher, EventRows: waiting, Claimable: claimable,
	})
	if err != nil {
		return err
	}
	if row.State != trigger.StatePending {
		if row.AwaitsTurn() {
			r.Wait = string(wording.WaitOrder)
		}
		err := addBlockerNames(ctx, f.store, row.TenantID, row)
		r.delay(wording.Of(row))
		return err
	}
	switch {
	case obstacle == nil && !labelsLeft: // also if it waits for its bot first
		r.delay(wording.Of(&trigger.Effect{State: trigger.StateDone, Outcome: trigger.OutcomeOneShotSpent, ForMember: row.ForMember}))
		return nil
	case obstacle == nil && claimable(row) && r.failure.Answer != "":
		r.delay(r.failure)
		return nil
	}
	if obstacle != nil {
		q.postponed = obstacle.Postponed
	}
	w := c.wait(row, q).For(row)
	r.delay(w.Entry)
	r.Wait = string(w.Code)
	if w.Code != wording.WaitBotFull && w.Code != wording.WaitCode(waitcause.SlotsInDoubt) {
		return nil
	}
	line, err := f.store.EffectList(ctx, trigger.EffectQuery{
		TenantID: row.TenantID, EffectFilter: trigger.EffectFilter{State: trigger.StatePending, BotID: row.BotID}, Limit: lineMax,
	}.Select(trigger.ViewStatus))
	r.Place = len(line) + q.ofBot - c.free + 1
	return err
}

// behind returns the queue of the event's earlier rows, and those that wait. A row that has lost its labels joins no queue.
func (r *fired) behind(before []*fired, labelsLeft bool) (q queue, waiting []trigger.Effect) {
	for _, o := range before {
		if o.Wait != "" {
			waiting = append(waiting, *o.row)
		}
		if !labelsLeft || !o.sub.Launches() || o.Why != "" && o.Place == 0 {
			continue
		}
		if o.row.Metered != trigger.MeteredLimited {
			q.ofTenant++
		}
		if o.row.BotID == r.row.BotID {
			q.ofBot++
		}
	}
	return q, waiting
}

// takeLabels sets Spends to the one-shot labels that the earlier launches leave for the row. It returns false
// if the row needs one and none is left (W7, one-shot labels).
func (r *fired) takeLabels(before []*fired) bool {
	r.Spends = engine.WantedLabels(r.row)
	wanted := len(r.Spends)
	for _, o := range before {
		if o.Why == "" {
			r.Spends = slices.DeleteFunc(r.Spends, tracker.InFold(o.Spends))
		}
	}
	return wanted == 0 || len(r.Spends) > 0
}

// lineMax is the longest line that a preview counts.
const lineMax = 100

// Ending is an earlier launch of a card that a change would cancel or stop.
type Ending struct {
	Effect       string `json:"effect"`
	Subscription string `json:"subscription"`
	Title        string `json:"title,omitempty" doc:"the trigger's title"`
	Bot          string `json:"bot,omitempty"`
	Stops        bool   `json:"stops,omitempty" doc:"its run would be stopped; otherwise the launch would be cancelled before it is sent"`
}

// readOpenRows reads the card's rows, if a subscription could cancel or stop one, or has idle timers.
func (f *forecast) readOpenRows(ctx context.Context) (err error) {
	if slices.ContainsFunc(f.matchers, func(m compiled) bool { return m.sub.LeavePolicy() != trigger.LeaveKeep || m.sub.IdleTimed() }) {
		f.rows, err = rowscan.OfCard(ctx, f.store, f.card.TenantID, f.card.ID, trigger.ViewWhole, countRows)
	}
	return err
}

// endings returns what on_leave would do for the event.
func (f *forecast) endings(e *tracker.BoardEvent) (out []Ending) {
	var boards []tracker.Board
	if b := f.boardsByID[e.After.BoardID]; b != nil {
		boards = append(boards, *b)
	}
	for _, m := range f.matchers {
		for i := range slices.Backward(f.rows) {
			row := &f.rows[i]
			if row.SubscriptionID != m.sub.ID || m.sub.LeavePolicy() == trigger.LeaveKeep || row.State.Parked() {
				continue
			}
			if left := enginerows.Departure(m.Matcher, row, []*tracker.BoardEvent{e}, enginerows.BoardsByID(boards)); left != nil && (left.Stops || enginerows.Cancellable(row)) {
				out = append(out, Ending{Effect: row.ID, Subscription: m.sub.Name(), Title: m.sub.Title, Bot: tracker.NameOf(row.BotID), Stops: !enginerows.Cancellable(row)})
			}
		}
	}
	return out
}
