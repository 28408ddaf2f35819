package plan_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/plan/planned"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	closeAfterAWeek = "name: close, on: {board: team}, if: {labels_all: [Stale]}, for: 7d, do: {move: done}"
	unstale         = "name: unstale, on: {board: team, kinds: [card.activity]}, if: {labels_all: [Stale]}, do: {remove_labels: [Stale]}"
)

func (w *world) with(rules ...string) *planned.Store {
	return &planned.Store{Store: w.store, NewTriggers: w.applyRules(true, rules).Triggers(tenant, nil)}
}

// forecast returns the first line of a trigger's forecast.
func (w *world) forecast(rule string, p ops.DryRunParams) string {
	dry, err := ops.NewExplainer(w.store).DryRun(w.Context(), tenant, &w.with(rule).NewTriggers[0], p)
	require.NoError(w, err)
	return dry.Forecast[0]
}

// reply reports a person's comment on the tracker.
func (w *world) reply(id string) {
	_, err := w.engine.Board.Edit(w.Context(), tenant, id, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return card, &tracker.BoardEvent{Kind: tracker.KindCommented, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "ana", Via: "hook:forge"}}, nil
	})
	require.NoError(w, err)
}

// warnTwo labels two issues. The first has a reply after its label, and the second before.
func (w *world) warnTwo() {
	answered := w.issue(day)
	silent := w.issue(day)
	w.reply(silent)
	w.pass(time.Hour)
	for _, id := range []string{answered, silent} {
		w.edit(id, tracker.Account{}, tracker.Edit{AddLabels: []string{"Stale"}})
	}
	w.pass(time.Hour)
	w.reply(answered)
	w.pass(time.Hour)
}

func TestA7_AStoredAnswerSparesItsIssue(t *testing.T) {
	virtual(t, func(w *world) {
		w.warnTwo()
		assert.Equal(w, 2, w.plan(9, closeAfterAWeek).Totals.ClosedIssues, "no trigger clears the warning")
		w.apply(unstale)
		p := w.plan(9, closeAfterAWeek)
		assert.Equal(w, []string{"1: Mar 27 -Stale", "2: Mar 27 closes"}, lines(p))
		assert.Equal(w, "unstale", p.Cards[0].Steps[0].Trigger)
		assert.Contains(w, w.forecast(closeAfterAWeek, ops.DryRunParams{}), "moves 1 to done, spares 1 because of an answer; closes 1 issue")
	})
}

func TestA7_ASparedIssueIsWarnedAgain(t *testing.T) {
	virtual(t, func(w *world) {
		w.warnTwo()
		w.apply(unstale)
		p := w.plan(60, closeAfterAWeek, "name: warn, on: {board: team}, if: {labels_none: [Stale]}, idle: 20d, do: {add_labels: [Stale]}")
		assert.Equal(w, 2, p.Totals.ClosedIssues, "%q", lines(p))
	})
}

func TestA7_AnAnswerDuringAPauseSparesItsIssue(t *testing.T) {
	virtual(t, func(w *world) {
		w.apply(closeAfterAWeek, unstale)
		w.pause("close")
		w.pause("unstale")
		w.warnTwo()
		w.pass(8 * day)
		assert.Equal(w, []string{"1: Mar 28 -Stale", "2: Mar 28 closes"}, lines(w.plan(9)))
	})
}

func TestA7_AnAnswerThatOnlyTheTrackerListsSparesItsIssue(t *testing.T) {
	virtual(t, func(w *world) {
		w.issue(day, labeled("Stale"))
		w.pass(time.Hour)
		w.apply(closeAfterAWeek, unstale)
		w.pass(time.Hour)
		clearer, err := w.store.Subscriptions().Get(w.Context(), tenant, "unstale")
		require.NoError(w, err)
		store := answeredRows{w.store, trigger.KnownAnswer{At: time.Now().Add(-day), ClearedBy: clearer.ID, FoundAt: time.Now()}}
		assert.Equal(w, []string{"1: Mar 27 -Stale"}, lines(w.allPages(plan.Params{Store: store, TenantID: tenant})))
	})
}

// answeredRows lists rows as if an attempt had found an answer.
type answeredRows struct {
	trigger.Store
	known trigger.KnownAnswer
}

func (s answeredRows) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	rows, err := s.Store.EffectList(ctx, q)
	for i := range rows {
		rows[i].KnownAnswer = s.known
	}
	return rows, err
}

func TestA7_ADifferenceAgreesWithBothPlans(t *testing.T) {
	virtual(t, func(w *world) {
		for _, age := range []time.Duration{100 * day, 50 * day, 20 * day, 0} {
			w.issue(age)
		}
		w.issue(day, labeled("Stale"))
		w.apply(warn, closeStale)
		w.pass(time.Minute)
		for rule, want := range map[string]string{
			strings.Replace(warn, "60d", "30d", 1): "3 → 4 issues close, 3 → 4 cards change. The steps of 2 cards differ.",
			strings.Replace(warn, "60d", "59d", 1): "the same totals. The steps of 1 card differ.",
			warn + ", disabled: true":              "3 → 1 issues close, 3 → 1 cards change. The steps of 2 cards differ.",
			closeStale + ", disabled: true":        "3 → 0 issues close, 3 → 2 cards change. The steps of 3 cards differ.",
			closeStale + ", title: Close":          "the same totals. The steps of 0 cards differ.",
		} {
			p := w.allPages(plan.Params{Store: w.with(rule), Baseline: w.store, TenantID: tenant})
			assert.Equal(w, "With this change, in 30 days: "+want, p.Difference.Text)
			assert.Equal(w, w.plan(30).Totals, p.Difference.Before)
			assert.Equal(w, lines(w.plan(30, rule)), lines(p))
		}
		cut, _, err := plan.Compare(w.Context(), w.with(closeStale+", title: Close"), tenant, 0)
		require.NoError(w, err)
		assert.Contains(w, cut, "the comparison was cut after 1 card.")
	})
}

func TestA7_AForecastCountsTheFirstStepsOfThePlan(t *testing.T) {
	virtual(t, func(w *world) {
		const sweep = `name: r, on: {board: team, schedule: "0 * * * *"}, bot: bot, max_per_card: 1`
		limited := w.issue(day)
		w.apply(sweep)
		w.pass(time.Hour)
		w.edit(w.issue(day), tracker.Account{}, tracker.Edit{BlockedBy: &[]string{limited}})
		w.issue(day)
		w.drain()
		assert.Contains(w, w.forecast(sweep+", rank: 1", ops.DryRunParams{}), "launches bot for 2, holds 1 (card limit)")
		const timer = "name: t, on: {board: team, to: todo}, for: 90d, "
		assert.Contains(w, w.forecast(timer+"wait_for_blockers: true, bot: bot", ops.DryRunParams{}), "launches bot for 2, holds 1 (blocked)")
		assert.Contains(w, w.forecast(timer+"approve: true, do: {move: done}", ops.DryRunParams{}), "closes 3 issues; each after an approval")
		assert.Contains(w, w.forecast(timer+"do: {create: {title: '${card.labels[3]}'}}", ops.DryRunParams{}), "fails for 3")
		for range 300 {
			w.issue(day)
		}
		assert.Regexp(w, "303 of 303 open cards; .*the count was cut, and lacks the changes of 3 cards", w.forecast(sweep+", rank: 1", ops.DryRunParams{CountTime: -1}))
	})
}

func TestALocalCardFinishesOnce(t *testing.T) {
	virtual(t, func(w *world) {
		for _, column := range []string{"todo", "dropped"} {
			w.issue(day, labeled("Stale"), func(card *tracker.Card) {
				card.External = nil
				card.ColumnID = column
			})
		}
		w.drain()
		assert.Equal(w, "In 9 days: 2 cards change, 1 local card closes, 0 are locked, 0 launches.", w.plan(9, closeAfterAWeek+", when: card.finished || !card.finished").Summary())
	})
}

// slowContext lets time pass whenever the plan looks at it, as slow expressions would.
type slowContext struct{ context.Context }

func (c slowContext) Err() error {
	time.Sleep(20 * time.Millisecond)
	return c.Context.Err()
}

func TestACardIsCutBetweenTheSweepsOfOneMoment(t *testing.T) {
	virtual(t, func(w *world) {
		w.issue(day)
		w.drain()
		var sweeps []string
		for n := range 40 { // starting and scheduling them leaves less time than firing them takes
			sweeps = append(sweeps, fmt.Sprintf("name: s%d, %s, when: event.at < card.created_at, do: {comment: Hi}", n, nightly))
		}
		p, _, err := plan.Page(slowContext{w.Context()}, plan.Params{Store: w.with(sweeps...), TenantID: tenant, Days: 1})
		require.NoError(w, err)
		assert.Equal(w, []string{"1: cut: too many evaluations by 2000-03-20"}, lines(p))
	})
}

// BenchmarkEditedWait does what the editor does after the wait of a stale policy is shortened, without its time limits.
func BenchmarkEditedWait(b *testing.B) {
	for _, cards := range []int{300, 3000} {
		b.Run(fmt.Sprint(cards, "cards"), func(b *testing.B) {
			w := newWorld(b)
			for n := range cards {
				w.issue(time.Duration(n%90) * day)
			}
			w.drain()
			w.apply(warn, unstale, closeStale, lock)
			shorter := strings.Replace(warn, "60d", "30d", 1)
			for b.Loop() {
				w.forecast(shorter, ops.DryRunParams{CountTime: time.Hour})
				sentence, _, err := plan.Compare(b.Context(), w.with(shorter), tenant, time.Hour)
				require.NoError(b, err)
				require.Contains(b, sentence, "issues close")
			}
		})
	}
}
