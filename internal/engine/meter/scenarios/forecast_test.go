package scenarios_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const day = 24 * time.Hour

func does(action trigger.CardAction) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) {
		s.BotID = ""
		s.Do = &action
	}
}

func daily(s *trigger.Subscription) { s.On.Schedule = "0 9 * * *" }

func (w *world) forecast(store trigger.Store, name string) *ops.DryRun {
	w.t.Helper()
	dry, err := ops.NewExplainer(store).DryRun(w.t.Context(), tenant, w.Subscription(w.t, name), ops.DryRunParams{Since: 7 * day})
	require.NoError(w.t, err)
	return dry
}

// sweepAt runs the loops only around a time, which is much faster than to run them in between.
func (w *world) sweepAt(at time.Time) {
	enginetest.Pass(time.Until(at))
	stop := w.start()
	enginetest.Pass(20 * time.Second)
	stop()
}

func TestT14_TheForecastAndThePlanOfASweepComeTrue(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		do   trigger.CardAction
		runs int
	}{
		"a label":                           {trigger.CardAction{AddLabels: []string{"LATE"}}, 2},
		"a label that no card has":          {trigger.CardAction{RemoveLabels: []string{"other"}}, 0},
		"the cards' column":                 {trigger.CardAction{Move: "open"}, 0},
		"a comment":                         {trigger.CardAction{AddLabels: []string{"late"}, Comment: "Late"}, 5 * 30},
		"a comment that may be empty":       {trigger.CardAction{Comment: "${'late' in card.labels ? '' : 'Any news?'}"}, 2 * 30},
		"a comment that ends the match":     {trigger.CardAction{RemoveLabels: []string{"go"}, Comment: "Done"}, 5},
		"a date that changes with each day": {trigger.CardAction{Due: "3d"}, 5 * 30},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, func(t *testing.T, w *world) {
				w.create(3, "go", "late")
				w.create(2, "go")
				w.save("rule", "go", daily, does(c.do))
				require.Equal(t, c.runs, w.forecast(w.store, "rule").Month.Runs)
				planned, _, err := plan.Page(t.Context(), plan.Params{Store: w.store, TenantID: tenant, Days: 10, Time: time.Hour})
				require.NoError(t, err)
				steps := 0
				for _, card := range planned.Cards {
					steps += len(card.Steps)
				}

				first := time.Now().Add(9 * time.Hour)
				for n := range 30 {
					if n == 10 {
						require.Equal(t, steps, w.used())
					}
					w.sweepAt(first.Add(time.Duration(n) * day))
				}
				require.Equal(t, c.runs, w.used())
				require.Len(t, w.rows(), c.runs)
			})
		})
	}
}

func TestT14_AForecastNamesTheRunsOfAMonth(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.limit(10_000)
		w.save("event", "", does(trigger.CardAction{AddLabels: []string{"high"}}), func(s *trigger.Subscription) {
			s.If = trigger.Conditions{}
			s.On.Kinds = []tracker.Kind{tracker.KindLabeled}
		})
		stop := w.start()
		card := w.create(14, "go")
		w.Change(t, tenant, card, enginetest.AddLabel("first"))
		w.Change(t, tenant, card, enginetest.AddLabel("second"))
		enginetest.Pass(time.Minute)
		stop()
		enginetest.Pass(3 * day)
		w.save("sweep", "go", hourly)
		w.save("digest", "go", daily, func(s *trigger.Subscription) { s.Digest = true })
		w.save("schedule", "", hourly, withoutBoard)
		w.save("timer", "go", afterAnHour)
		w.save("operator", "go", hourly, ofOperator)

		for name, want := range map[string]string{
			"event":    "would use about 20 runs a month",
			"timer":    "would use about 14 runs a month",
			"digest":   "would use about 30 runs a month",
			"schedule": "would use about 720 runs a month",
			"sweep":    "would use about 10,080 runs a month, which exceeds the monthly limit of 10,000 runs. At the limit, triggers stop until the month ends",
		} {
			dry := w.forecast(w.store, name)
			require.Contains(t, dry.Forecast, want, name)
			require.Equal(t, name == "sweep", dry.Month.Exceeds, name)
		}
		require.Nil(t, w.forecast(w.store, "operator").Month)
	})
}

func TestAMembersForecastHasTheirWords(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.create(2, "go")
		w.save("m-send", "go", daily)
		w.save("m-list", "go", daily, func(s *trigger.Subscription) { s.Digest = true })
		w.save("m-label", "go", daily, does(trigger.CardAction{AddLabels: []string{"late"}}))
		w.save("m-reacts", "late", does(trigger.CardAction{Comment: "Late"}))
		for name, want := range map[string]string{"m-send": "fires for 2", "m-list": "lists 2 in one message", "m-label": "can fire: “"} {
			text := strings.Join(w.forecast(member.View{Store: w.store}, name).Forecast, "\n")
			require.Contains(t, text, "next check (")
			require.Contains(t, text, want)
			require.NotRegexp(t, `launch|bot|sweep|theirs|m-`, text)
		}
	})
}

func TestT14_ExplainSaysThatASweepSkipsAnUnchangedCard(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.save("rule", "go", daily, does(trigger.CardAction{AddLabels: []string{"late"}}))
		require.Contains(t, w.explain(w.create(1, "go", "late"), "rule").Sentence, "skips the card, because the action would change nothing")
		require.NotContains(t, w.explain(w.create(1, "go"), "rule").Sentence, "skips")
	})
}

func TestT14_AnOperatorsSweepFiresForUnchangedCards(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.create(2, "go")
		w.save("rule", "go", ofOperator, hourly, does(trigger.CardAction{AddLabels: []string{"go"}}))
		w.sweepAt(time.Now().Add(time.Hour))
		require.Len(t, w.rows(), 2)
	})
}

// rowLists counts the lists of rows.
type rowLists struct {
	*boardmem.Store
	n atomic.Int64
}

func (s *rowLists) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	s.n.Add(1)
	return s.Store.EffectList(ctx, q)
}

func TestAForecastReadsOnlyTheRowsOfCardsNearTheirLimit(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.create(3, "go")
		w.save("rule", "go", hourly, does(trigger.CardAction{Comment: "Any news?"}), func(s *trigger.Subscription) { s.MaxPerCard = new(2) })
		next := time.Now().Add(time.Hour)
		w.sweepAt(next)
		w.sweepAt(next.Add(time.Hour))
		w.create(200, "go")

		store := &rowLists{Store: w.store}
		line := w.forecast(store, "rule").Forecast[0]
		require.Contains(t, line, "comments on 200, holds 3")
		require.Less(t, store.n.Load(), int64(15))
	})
}
