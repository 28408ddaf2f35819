package ops_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// waiting has a store with effects that wait for a person.
type waiting struct {
	*boardmem.Store
	seq int64
}

// row adds an effect that has waited for so long, and returns its id.
func (w *waiting) row(t *testing.T, state trigger.State, age time.Duration, change func(*trigger.Effect)) string {
	t.Helper()
	w.seq++
	at := w.Now().Add(-age).Truncate(time.Millisecond)
	e := trigger.Effect{
		ID: trigger.EffectID(trigger.EventID("acme", w.seq), "ship~aaaaaa"), TenantID: "acme", State: state, Lane: trigger.LaneBot("fixer~aaaaaa"), BotID: "fixer~aaaaaa",
		SubscriptionID: "ship~aaaaaa", EventSeq: w.seq, NotBefore: at, UpdatedAt: at, CardID: fmt.Sprint("card-", w.seq),
		Event: trigger.Event{TenantID: "acme", Seq: w.seq, BoardEvent: tracker.BoardEvent{Card: fmt.Sprint("work-", w.seq), After: &tracker.Snapshot{Title: fmt.Sprint("Title ", w.seq)}}},
	}
	if change != nil {
		change(&e)
	}
	_, err := w.EffectMaterialize(t.Context(), "acme", []trigger.Effect{e})
	require.NoError(t, err)
	return e.ID
}

func failedWith(message string, status int) func(*trigger.Effect) {
	return func(e *trigger.Effect) {
		e.Reason, e.Attempts = trigger.ReasonExhausted, 5
		e.Errors = []trigger.AttemptError{{At: e.UpdatedAt, Message: message, Status: status}}
	}
}

func (w *waiting) causes(t *testing.T, p ops.CausesParams) []ops.EffectCause {
	t.Helper()
	p.TenantID = "acme"
	list, err := ops.Causes(t.Context(), w, p)
	require.NoError(t, err)
	require.False(t, list.More)
	return list.Causes
}

// Errors that differ only in numbers, ids or times are one cause. Others are not, nor are those of
// other bots or with another status.
func TestCauses_GroupErrors(t *testing.T) {
	t.Parallel()
	w := &waiting{Store: boardmem.New()}
	same := []string{
		"no answer within 30s", "no answer within 1m0s",
	}
	for i, text := range same {
		w.row(t, trigger.StateFailed, time.Duration(i+1)*time.Minute, failedWith(text, 0))
	}
	w.row(t, trigger.StateFailed, time.Minute, failedWith("connection refused", 0))
	w.row(t, trigger.StateFailed, time.Minute, failedWith(`{"code":17,"why":"job 0197a3f0-77aa gone at 13:41:02Z"}`, 422))
	w.row(t, trigger.StateFailed, time.Minute, failedWith(`{"code":18,"why":"job 0197b001-0000 gone at 09:00:00Z"}`, 422))
	w.row(t, trigger.StateFailed, time.Minute, failedWith(`{"code":18,"why":"job 0197b001-0000 gone at 09:00:00Z"}`, 404))
	w.row(t, trigger.StateFailed, time.Minute, func(e *trigger.Effect) {
		failedWith("connection refused", 0)(e)
		e.BotID = "fixer~bbbbbb" // a later bot of that name
	})
	counts := make(map[string]int)
	for _, c := range w.causes(t, ops.CausesParams{}) {
		counts[c.Error+fmt.Sprint(" ", c.Status, " ", c.ID)] = c.Count
	}
	var sizes []int
	for _, n := range counts {
		sizes = append(sizes, n)
	}
	require.ElementsMatch(t, []int{2, 2, 1, 1, 1}, sizes, "%v", counts)
}

func TestCauses_OfEachState(t *testing.T) {
	t.Parallel()
	w := &waiting{Store: boardmem.New()}
	ctx, now := t.Context(), w.Now()
	require.NoError(t, w.Subscriptions().Save(ctx, &trigger.Subscription{
		TenantID: "acme", ID: "ship~aaaaaa", Revision: 1, Paused: true, PausedBy: trigger.StormGuard, PausedWhy: "101 matches", UpdatedAt: now,
		SubscriptionSpec: trigger.SubscriptionSpec{BotID: "fixer~aaaaaa"},
	}))
	running := func(state trigger.RunState, text string) func(*trigger.Effect) {
		return func(e *trigger.Effect) {
			e.Run = &trigger.Run{State: state, Text: text, URL: "https://ci.example/1", StartedAt: e.UpdatedAt, Steps: []trigger.RunStep{{N: 1, State: state, At: e.UpdatedAt.Add(-time.Minute)}}}
		}
	}
	w.row(t, trigger.StateRunning, time.Hour, running(trigger.RunGoing, "at work"))
	w.row(t, trigger.StatePending, time.Hour, nil)
	w.row(t, trigger.StateDone, time.Hour, nil)
	asks := w.row(t, trigger.StateRunning, time.Hour, running(trigger.RunNeedsInput, "Which one?"))
	first := w.row(t, trigger.StateFailed, 3*time.Hour, failedWith("connection refused", 0))
	second := w.row(t, trigger.StateFailed, 2*time.Hour, failedWith("connection refused", 0))
	lost := w.row(t, trigger.StateFailed, time.Hour, func(e *trigger.Effect) {
		failedWith("connection refused", 0)(e) // before the bot accepted
		e.Reason, e.Run = trigger.ReasonRunLost, &trigger.Run{State: trigger.RunLost, Text: "no report for 30 min"}
	})
	w.row(t, trigger.StateFailed, time.Hour, func(e *trigger.Effect) {
		e.ID, e.Kind, e.BotID, e.SubscriptionID = trigger.PoisonID(e.Event.ID()), trigger.KindEvent, "", ""
		failedWith("subscription ship~aaaaaa: no such key: milestone", 0)(e)
		e.Reason = trigger.ReasonPoison
	})
	unclear := w.row(t, trigger.StateReconcile, time.Hour, func(e *trigger.Effect) { e.DeliveryStartedAt = now.Add(-time.Hour) })
	w.row(t, trigger.StateHeld, time.Hour, func(e *trigger.Effect) { e.Reason = trigger.ReasonStorm })
	w.row(t, trigger.StateHeld, time.Hour, func(e *trigger.Effect) { e.Reason = trigger.ReasonApproval })

	got := w.causes(t, ops.CausesParams{Effects: 1})
	require.Len(t, got, 7)
	require.Equal(t, []any{trigger.StateRunning, "fixer", "Which one?", asks, "https://ci.example/1"}, []any{got[0].State, got[0].Bot, got[0].Error, got[0].Effects[0].ID, got[0].Effects[0].URL})
	require.Equal(t, 61*time.Minute, now.Sub(got[0].Oldest).Round(time.Minute), "since it asked, not since it was last heard of")
	require.Equal(t, []any{2, second, "work-6", "Title 6"}, []any{got[1].Count, got[1].Effects[0].ID, got[1].Effects[0].Card, got[1].Effects[0].Title})
	require.Equal(t, time.Hour, got[1].Newest.Sub(got[1].Oldest).Round(time.Second))
	byID := make(map[string]ops.EffectCause)
	for _, c := range got {
		byID[string(c.State)+string(c.Reason)] = c
	}
	require.Equal(t, lost, byID["failedrun_lost"].Effects[0].ID)
	require.Equal(t, "no report for 30 min", byID["failedrun_lost"].Error)
	require.Equal(t, []string{"ship", "no such key: milestone"}, []string{byID["failedpoison"].Subscription, byID["failedpoison"].Error})
	require.Equal(t, unclear, byID["reconcile"].Effects[0].ID)
	require.NotNil(t, byID["reconcile"].Effects[0].StartedAt)
	require.Equal(t, []string{"ship", trigger.StormGuard, "101 matches"}, []string{byID["heldstorm"].Subscription, byID["heldstorm"].PausedBy, byID["heldstorm"].PausedWhy})
	require.Empty(t, byID["heldapproval"].PausedBy)

	count, err := ops.CountCauses(ctx, w, "acme")
	require.NoError(t, err)
	require.Equal(t, ops.CauseCount{Causes: 7}, count)

	one := w.causes(t, ops.CausesParams{Selection: trigger.Selection{Causes: []string{got[1].ID}}, Effects: 100})
	require.Len(t, one, 1)
	require.Equal(t, []string{second, first}, []string{one[0].Effects[0].ID, one[0].Effects[1].ID})
	for text, n := range map[string]int{"REFUSED": 2, "title 6": 1, "work-4": 1, "nothing like it": 0} {
		total := 0
		for _, c := range w.causes(t, ops.CausesParams{Selection: trigger.Selection{Text: text}}) {
			total += c.Count
		}
		require.Equal(t, n, total, text)
	}
	require.Len(t, w.causes(t, ops.CausesParams{From: now.Add(-150 * time.Minute)}), 7)
	require.Empty(t, w.causes(t, ops.CausesParams{BotID: "other~aaaaaa"}))
}

// A bot that accepted a launch after the failures answers again.
func TestCauses_SayWhetherTheBotAnswers(t *testing.T) {
	t.Parallel()
	w := &waiting{Store: boardmem.New()}
	ctx, now := t.Context(), w.Now().Truncate(time.Millisecond)
	require.NoError(t, w.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "acme", ID: "ship~aaaaaa", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: "fixer~aaaaaa"}}))
	launched := func(age time.Duration) {
		w.row(t, trigger.StateDone, age, func(e *trigger.Effect) { e.Outcome, e.DoneAt = trigger.OutcomeLaunched, now.Add(-age) })
	}
	launched(3 * time.Hour)
	w.row(t, trigger.StateFailed, 2*time.Hour, failedWith("connection refused", 0))
	until := now.Add(time.Minute)
	require.NoError(t, w.Pauses().Save(ctx, &trigger.Pause{TenantID: "acme", BotID: "fixer~aaaaaa", By: trigger.PausedByTriggerd, Until: until, Revision: 1}))
	c := w.causes(t, ops.CausesParams{})[0]
	require.Nil(t, c.AnswersSince)
	require.Equal(t, until, *c.NextTry)
	launched(time.Hour)
	launched(time.Minute)
	require.Equal(t, now.Add(-time.Hour), *w.causes(t, ops.CausesParams{})[0].AnswersSince)
}

// A bulk decision leaves out what would not launch now, and says why.
func TestBulk_LeavesOutWhatNoLongerMatches(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &waiting{Store: boardmem.New()}
		ctx := t.Context()
		require.NoError(t, w.Subscriptions().Save(ctx, &trigger.Subscription{
			TenantID: "acme", ID: "ship~aaaaaa", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: "fixer~aaaaaa", If: trigger.Conditions{LabelsAll: []string{"docs"}}},
		}))
		dead := ops.NewDeadLetters(w, engine.NewBoard(w, zerolog.Nop()), zerolog.Nop())
		card := func(id string, labels ...string) {
			require.NoError(t, w.CardsWrite(ctx, tracker.CardWrite{Next: &tracker.Card{TenantID: "acme", ID: id, Incarnation: "i", Rev: 1, LastWrite: id, Labels: labels}})[0])
		}
		require.NoError(t, w.Bots().Save(ctx, &trigger.Bot{TenantID: "acme", ID: "fixer~aaaaaa", Revision: 1, Reports: true}))
		fail := func(e *trigger.Effect) {
			failedWith("connection refused", 0)(e)
			e.Event.Source = trigger.SourceBoard
			e.Event.Kind = tracker.KindCreated
			e.Event.CardID = e.CardID
			e.Event.After.Incarnation = "i"
			e.Event.After.Labels = []string{"docs"}
		}
		meets := w.row(t, trigger.StateFailed, time.Hour, fail)
		card("card-1", "Docs")
		lacks := w.row(t, trigger.StateFailed, time.Hour, fail)
		card("card-2", "bug")
		gone := w.row(t, trigger.StateFailed, time.Hour, fail)
		deleted := w.row(t, trigger.StateFailed, time.Hour, func(e *trigger.Effect) { fail(e); e.SubscriptionID = "old~aaaaaa" })
		card("card-4", "docs")
		spent := w.row(t, trigger.StateFailed, time.Hour, func(e *trigger.Effect) {
			fail(e)
			e.Consume, e.ConsumeMarked = []string{"docs"}, true
		})
		card("card-5")

		p := ops.BulkParams{TenantID: "acme", Action: trigger.ActionReplay, Filter: trigger.EffectFilter{State: trigger.StateFailed}, By: "ann", Matching: true, PerMinute: 2}
		dry, err := dead.BulkDryRun(ctx, p)
		require.NoError(t, err)
		_, err = dead.BulkGet(ctx, "acme", dry.ID)
		require.ErrorIs(t, err, tracker.ErrNotFound, "nothing is stored")
		require.Equal(t, []string{meets, deleted, spent}, dry.Sample)
		require.Equal(t, 2, dry.LeftOut)
		why := make(map[string]trigger.BulkLeftOut)
		for _, l := range dry.LeftOutSample {
			why[l.ID] = l
		}
		require.Equal(t, trigger.OutcomeNoLongerMatches, why[lacks].Outcome)
		require.Contains(t, why[lacks].Why, "docs")
		require.Equal(t, trigger.OutcomeCardGone, why[gone].Outcome)

		t.Log("launches begin as fast as was asked for")
		bulk, err := dead.BulkPrepare(ctx, p)
		require.NoError(t, err)
		require.Equal(t, dry.Digest, bulk.Digest)
		done, err := dead.BulkRun(ctx, "acme", bulk.ID, bulk.Digest, 0)
		require.NoError(t, err)
		require.Equal(t, 3, done.Applied)
		require.Equal(t, 1, done.Held, "its trigger was deleted")
		for i, id := range map[int]string{0: meets, 2: spent} {
			row, err := w.EffectGet(ctx, "acme", id)
			require.NoError(t, err)
			require.Equal(t, trigger.StatePending, row.State)
			require.WithinDuration(t, bulk.CreatedAt.Add(time.Duration(i)*30*time.Second), row.NotBefore, 5*time.Second)
		}

		t.Log("by ids, and by cause")
		cause := w.causes(t, ops.CausesParams{})[0]
		for _, only := range []trigger.Selection{{IDs: []string{lacks, meets, "acme/000000000099|x"}}, {Causes: []string{cause.ID}}, {IDs: []string{lacks}, Causes: []string{"0"}}, {Text: "Title 2"}} {
			got, err := dead.BulkDryRun(ctx, ops.BulkParams{TenantID: "acme", Action: trigger.ActionDiscard, Filter: trigger.EffectFilter{State: trigger.StateFailed}, Only: only, By: "ann"})
			require.NoError(t, err)
			want := []string{lacks}
			if only.Causes != nil && only.IDs == nil {
				want = []string{lacks, gone}
			}
			require.Equal(t, want, got.Sample, "%+v", only)
		}
	})
}
