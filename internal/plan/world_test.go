package plan_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/plan/planned"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	tenant = "acme"
	day    = 24 * time.Hour
	repo   = "octo/hello"
)

var (
	mona     = tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}
	outsider = tracker.Account{Login: "eve", HookID: "forge", Repo: repo, Presumed: tracker.Outsider}
)

// world is a tenant with a connected board, and a real engine that runs only when something is due.
type world struct {
	testing.TB
	store  *boardmem.Store
	engine *engine.Engine
	cards  int
}

// virtual runs a test from Monday, 20 March 2000, 00:03:30 UTC. Europe changes its clocks on the 26th.
func virtual(t *testing.T, test func(w *world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2000, time.March, 20, 0, 3, 30, 0, time.UTC)))
		test(newWorld(t))
	})
}

func newWorld(tb testing.TB) *world {
	tb.Helper()
	ctx := tb.Context()
	w := &world{TB: tb, store: boardmem.New()}
	w.engine = engine.New(engine.Params{Store: w.store, Launcher: w, Outward: w, Logger: zerolog.Nop(), Name: "one"})
	columns := []tracker.Column{{ID: "todo"}, {ID: "ready"}, {ID: "done", Terminal: true}, {ID: "dropped", Terminal: true}, {ID: "archive", Terminal: true}}
	hook := &trigger.Hook{TenantID: tenant, ID: "forge", Revision: 1}
	hook.HookSpec = trigger.HookSpec{
		Provider: "gitea", Server: "https://git.example.com", Repositories: []string{repo}, BoardID: "team", StatusLabels: "status", Comments: new(true),
		Columns: trigger.HookColumns{Open: "todo", Closed: "done", NotPlanned: "dropped"},
	}
	*hook.TokenField() = "sealed"
	follow := &trigger.HookFollow{
		NextAt: time.Now().Add(1000 * day), Import: trigger.HookImport{EndedAt: time.Now()}, Cursors: []trigger.HookCursor{{Repository: repo, Imported: true}},
		Statuses: []trigger.HookStatus{{ID: "1", Name: "ready", Column: "ready"}, {ID: "2", Name: "dropped", Column: "dropped"}},
	}
	require.NoError(tb, errors.Join(
		w.store.Tenants().Save(ctx, &trigger.Tenant{ID: tenant, Name: tenant, Revision: 1}),
		w.store.Boards().Save(ctx, &tracker.Board{TenantID: tenant, ID: "team", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: columns}}),
		w.store.Bots().Save(ctx, &trigger.Bot{TenantID: tenant, ID: "bot", Revision: 1, BotSpec: trigger.BotSpec{URL: "http://bot.invalid", Replay: trigger.ReplaySafe}}),
		w.store.Hooks().Save(ctx, hook),
		w.store.HookStates().Save(ctx, &trigger.HookState{TenantID: tenant, ID: trigger.HookFollowID("forge"), Revision: 1, At: time.Now(), Follow: follow}),
	))
	return w
}

// Launch implements trigger.Launcher.
func (*world) Launch(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	return trigger.Launched{}, nil
}

// Write implements trigger.Outward, as a tracker on which the terminal columns close an issue.
func (w *world) Write(ctx context.Context, row, launch *trigger.Effect) (trigger.Outcome, time.Duration, error) {
	if launch != nil || !row.Event.Moved() {
		return trigger.OutcomeWritten, 0, nil
	}
	_, err := w.engine.Board.Change(ctx, tenant, row.CardID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		mirrorColumn(card)
		return card, nil, nil
	})
	return trigger.OutcomeWritten, 0, err
}

func isClosed(column string) bool { return column == "done" || column == "dropped" }

func mirrorColumn(card *tracker.Card) {
	card.Upstream.Facts = map[string]tracker.Fact{editplan.FactStatus: {Value: map[string]string{"ready": "1", "dropped": "2"}[card.ColumnID]}}
	if isClosed(card.ColumnID) {
		card.Upstream.Facts[editplan.FactState] = tracker.Fact{Value: editplan.StateClosed}
	}
}

// issue imports an issue that has been quiet for a time, and returns its card's id.
func (w *world) issue(quiet time.Duration, with ...func(*tracker.Card)) string {
	w.Helper()
	w.cards++
	id := strconv.Itoa(w.cards)
	_, err := w.engine.Board.Edit(w.Context(), tenant, id, func(_ *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card := &tracker.Card{
			BoardID: "team", ColumnID: "todo", Title: "Issue " + id, OpenedAt: now.Add(-quiet), OpenedBy: "someone",
			External: &tracker.External{Provider: "gitea", Repo: repo, Number: int64(w.cards), ID: id, URL: "https://git.example.com/octo/hello/issues/" + id},
			Upstream: tracker.Upstream{Floor: now.Add(-quiet)},
		}
		for _, change := range with {
			change(card)
		}
		mirrorColumn(card)
		return card, &tracker.BoardEvent{Kind: tracker.KindImported, Actor: tracker.Actor{Kind: tracker.ActorSystem, ID: "import", Via: "hook:forge"}}, nil
	})
	require.NoError(w, err)
	return id
}

func labeled(labels ...string) func(*tracker.Card) {
	return func(card *tracker.Card) { card.Labels = labels }
}

// edit changes a card as a person.
func (w *world) edit(id string, account tracker.Account, edit tracker.Edit) {
	w.Helper()
	_, err := w.engine.Board.Edit(w.Context(), tenant, id, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event, err := edit.Apply(card)
		if event == nil {
			return nil, nil, err
		}
		event.Actor = mona
		event.Account = account
		return card, event, nil
	})
	require.NoError(w, err)
}

func (w *world) applyRules(dryRun bool, rules []string) apply.Result {
	w.Helper()
	text := "triggers:\n  - {" + strings.Join(rules, "}\n  - {") + "}"
	file, err := apply.Parse("rules", []byte(text))
	require.NoError(w, err, text)
	result, err := apply.Apply(w.Context(), file, apply.Params{Store: w.store, Clock: w.store, Tenant: tenant, DryRun: dryRun})
	require.NoError(w, err, text)
	return result
}

// apply saves triggers. Each is the inside of a YAML mapping.
func (w *world) apply(rules ...string) { w.applyRules(false, rules) }

// plan plans as if some triggers were applied, with one card on each page.
func (w *world) plan(days int, rules ...string) *plan.Plan {
	w.Helper()
	store := &planned.Store{Store: w.store}
	if len(rules) > 0 {
		store.NewTriggers = w.applyRules(true, rules).Triggers(tenant, nil)
	}
	return w.allPages(plan.Params{Store: store, TenantID: tenant, Days: days})
}

func (w *world) allPages(p plan.Params) *plan.Plan {
	w.Helper()
	var sum plan.Plan
	for {
		page, next, err := plan.Page(w.Context(), p)
		require.NoError(w, err)
		sum.Add(page)
		if next == nil {
			sum.Finish()
			return &sum
		}
		p.Place = *next
	}
}

// lines returns each card's id with its steps.
func lines(p *plan.Plan) (all []string) {
	for i := range p.Cards {
		all = append(all, p.Cards[i].ID+": "+p.Cards[i].Line(p.From))
	}
	return all
}

func (w *world) operator() *ops.DeadLetters {
	return ops.NewDeadLetters(w.store, w.engine.Board, zerolog.Nop())
}

func (w *world) pause(name string) {
	_, err := w.operator().SubscriptionPause(w.Context(), tenant, name, "mona", "")
	require.NoError(w, err)
}

func (w *world) resume(name string) {
	s, err := w.store.Subscriptions().Get(w.Context(), tenant, name)
	require.NoError(w, err)
	_, _, err = w.operator().SubscriptionResume(w.Context(), tenant, s.ID, "mona")
	require.NoError(w, err)
}

func (w *world) rows(states ...trigger.State) (rows []trigger.Effect) {
	for _, state := range states {
		some, err := w.store.EffectList(w.Context(), trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: state}, Limit: 10_000})
		require.NoError(w, err)
		rows = append(rows, some...)
	}
	return rows
}

func (w *world) head() *trigger.Head {
	head, err := w.store.HeadGet(w.Context(), tenant)
	require.NoError(w, err)
	return head
}

func (w *world) drain() {
	for more := true; more; {
		drained, err := w.engine.Tail.Drain(w.Context(), tenant)
		require.NoError(w, err)
		more = drained.More
	}
}

// round runs each part of the engine once.
func (w *world) round() {
	ctx := w.Context()
	e := w.engine
	require.NoError(w, e.Scheduler.Start(ctx))
	synctest.Wait()
	e.Scheduler.Stop()
	w.drain()
	require.NoError(w, e.Announcer.Announce(ctx, w.store.Now()))
	require.NoError(w, e.Worker.Start(ctx))
	time.Sleep(100 * time.Millisecond)
	synctest.Wait()
	e.Worker.Stop()
	w.drain()
}

// runUntil runs a round whenever the store has something due, and calls look after each.
func (w *world) runUntil(end time.Time, look func()) {
	for time.Now().Before(end) {
		w.round()
		look()
		times := []time.Time{end}
		subs, err := w.store.Subscriptions().List(w.Context(), tenant)
		require.NoError(w, err)
		for i := range subs {
			times = append(times, subs[i].Schedule.DueAt)
		}
		for _, row := range w.rows(trigger.StatePending, trigger.StateWaiting) {
			if row.State == trigger.StatePending {
				times = append(times, row.NotBefore)
			} else if row.Reason == trigger.ReasonNotDue {
				times = append(times, row.AnnounceAt)
			}
		}
		time.Sleep(max(0, time.Until(slices.MinFunc(slices.DeleteFunc(times, time.Time.IsZero), time.Time.Compare))) + 10*time.Millisecond)
	}
}

func (w *world) pass(d time.Duration) { w.runUntil(time.Now().Add(d), func() {}) }
