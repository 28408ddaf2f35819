package enginetest

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// WorkBoard returns the board of the tests of actions.
func WorkBoard() *tracker.Board {
	return &tracker.Board{TenantID: Tenant, ID: "b1", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{
		{ID: "open"}, {ID: "ready"}, {ID: "doing", Name: "In progress"}, {ID: "review"}, {ID: "done", Terminal: true},
	}}}
}

// EditBy returns the change that an actor makes with an edit.
func EditBy(actor tracker.Actor, edit tracker.Edit) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, tracker.ErrNotFound
		}
		event, err := edit.Apply(card)
		if event == nil {
			return nil, nil, err
		}
		event.Actor = actor
		return card, event, nil
	}
}

// applyActions makes attempts at the due rows of actions, one at a time, until none is left or a
// call fails.
func (b *Bundle) applyActions(ctx context.Context) error {
	for {
		p := b.ClaimParams(trigger.LaneActions, 1, time.Minute)
		p.Now = b.Now()
		p.LeaseEnd = p.Now.Add(time.Minute)
		row, err := b.EffectReclaim(ctx, p)
		if row == nil && err == nil {
			var rows []trigger.Effect
			if rows, err = b.EffectClaim(ctx, p); len(rows) > 0 {
				row = &rows[0]
			}
		}
		if row == nil || err != nil {
			return err
		}
		ev := b.evaluator().Evaluate(ctx, row)
		if ev.Err != nil {
			return ev.Err
		}
		s := trigger.Settle{Fence: row.Fence(), At: b.Now(), To: trigger.StateDone, Outcome: ev.Outcome}
		if ev.Wait > 0 {
			s = trigger.Settle{Fence: row.Fence(), At: b.Now(), To: trigger.StatePending, NotBefore: b.Now().Add(time.Second), HandBack: true}
		}
		if _, err := b.EffectSettleMany(ctx, []trigger.Settle{s}); err != nil {
			return err
		}
	}
}

// A process dies at every step from a run's report to its last action. A person then undoes all that
// they can see, and another process finishes the work.
func (b *Bundle) TestA1_CrashAtEveryStep(t *testing.T) {
	tier.Slow(t)
	ctx := t.Context()
	require.NoError(t, b.Real.Boards().Save(ctx, WorkBoard()))
	require.NoError(t, b.Real.Bots().Save(ctx, &trigger.Bot{TenantID: Tenant, ID: "bot1", Revision: 1, BotSpec: trigger.BotSpec{Reports: true}}))
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) {
		s.On.BoardID = "b1"
		s.Then.Started = &trigger.CardAction{Move: "doing", Comment: "started"}
		s.Then.Succeeded = &trigger.CardAction{Move: "review", AddLabels: []string{"solved"}, Comment: "see ${run.url}", Create: &trigger.NewCard{Title: "After ${card.title}"}}
	})
	b.Tail.HoleWait = time.Millisecond
	report := func(launch *trigger.Effect) error {
		_, err := engine.NewRuns(b.Faults, zerolog.Nop()).Report(ctx, Tenant, launch.ID, 0, &trigger.Report{State: trigger.RunSucceeded, URL: "https://example.com/1"})
		return err
	}
	for n := 0; ; n += 2*b.stride() - 1 {
		id := fmt.Sprint("c", n)
		b.Create(t, id, "ready", "bug")
		b.Relayed(t, id)
		require.Eventually(t, func() bool {
			_, err := b.Tail.Drain(ctx, Tenant)
			return err == nil && b.Head(t).Cursor == b.Head(t).Seq
		}, wait.Deadline, time.Millisecond)
		from := b.Head(t).Seq
		launch := b.claimNow(t)
		seen := 0
		b.SetCut(DieAt(t, n, &seen))
		if report(&launch) == nil {
			_ = b.applyActions(ctx)
		}
		b.SetCut(nil)

		was := b.Card(t, id)
		moved := was.ColumnID != "ready"
		if moved {
			b.Change(t, id, EditBy(Mona, tracker.Edit{Column: "open", RemoveLabels: []string{"solved"}}))
		}
		page, err := b.Real.CardList(ctx, tracker.CardListParams{TenantID: Tenant, BoardID: "b1", ColumnID: "open", Limit: 500})
		require.NoError(t, err)
		for _, card := range page.Cards {
			if card.Title == "After Card "+id {
				_, err := b.Board.Delete(ctx, Tenant, card.ID, Mona)
				require.NoError(t, err)
				b.Relayed(t, card.ID)
			}
		}

		if !b.Row(t, launch.ID).Run.Ended() { // the bot repeats a report that was not answered
			require.NoError(t, report(&launch))
		}
		for range 2 {
			b.Pass(TakenOver)
			require.NoError(t, b.Announcer().Announce(ctx, b.Now()))
			require.NoError(t, b.applyActions(ctx))
		}
		b.Relayed(t, id)

		events, err := b.Real.EventList(ctx, Tenant, from, from+1000)
		require.NoError(t, err)
		var made []string
		for _, e := range events {
			if e.Action != nil {
				made = append(made, fmt.Sprint(e.Action.Then, " ", e.CardID == id))
			}
		}
		require.Equal(t, []string{"started true", "succeeded false", "succeeded true"}, slices.Sorted(slices.Values(made)), "cut at step %d", n)
		comments, err := b.Real.CardComments(ctx, Tenant, id)
		require.NoError(t, err)
		require.Len(t, comments, 2)
		require.Equal(t, []string{"started", "see https://example.com/1"}, []string{comments[0].Body, comments[1].Body})
		card := b.Card(t, id)
		require.Equal(t, map[bool]string{true: "open", false: "review"}[moved], card.ColumnID, "cut at step %d", n)
		require.Equal(t, !was.HasLabel("solved"), card.HasLabel("solved"), "cut at step %d", n)
		require.Len(t, card.ActionMarks, 1, "an action removes the marks of those that have ended")
		if seen <= n {
			require.GreaterOrEqual(t, seen, 40)
			return
		}
	}
}
