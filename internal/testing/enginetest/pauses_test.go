package enginetest

import (
	"bytes"
	"context"
	"fmt"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSubscriptionPause(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Subscribe(t, "s1", "bug")
	s, err := b.DeadLetters().SubscriptionPause(ctx, Tenant, "s1", "cli:mona", "the bot misbehaves")
	require.NoError(t, err)
	got, err := b.Real.Subscriptions().Get(ctx, Tenant, "s1")
	require.NoError(t, err)
	require.Equal(t, s, got)
	require.True(t, got.Paused)
	require.False(t, got.Disabled, "it goes on firing")
	require.Equal(t, "cli:mona", got.PausedBy)
	require.Equal(t, "the bot misbehaves", got.PausedWhy)
	require.EqualValues(t, 2, got.Revision)
	again, err := b.DeadLetters().SubscriptionPause(ctx, Tenant, "s1", "cli:hubot", "")
	require.NoError(t, err)
	require.Equal(t, got, again, "the first one stays")

	_, err = b.DeadLetters().SubscriptionPause(ctx, Tenant, "s9", "cli:mona", "")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, err = b.DeadLetters().SubscriptionPause(ctx, "other", "s1", "cli:mona", "")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, _, err = b.DeadLetters().SubscriptionResume(ctx, "other", "s1", "cli:mona")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, err = b.DeadLetters().SubscriptionPause(ctx, Tenant, "s1", "cli:mona", "a\nb")
	var fe *tracker.FieldError
	require.ErrorAs(t, err, &fe)

	// Somebody edits it between the read and the write: neither is lost.
	edited := false
	dead := b.DeadLetters()
	dead.Store = &editing{b.Faults, func() {
		if edited {
			return
		}
		edited = true
		s, err := b.Real.Subscriptions().Get(ctx, Tenant, "s1")
		require.NoError(t, err)
		s.Rank, s.Revision = 7, s.Revision+1
		require.NoError(t, b.Real.Subscriptions().Save(ctx, s))
	}}
	_, _, err = dead.SubscriptionResume(ctx, Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	got, err = b.Real.Subscriptions().Get(ctx, Tenant, "s1")
	require.NoError(t, err)
	require.True(t, edited)
	require.False(t, got.Paused)
	require.Empty(t, got.PausedBy+got.PausedWhy)
	require.Equal(t, 7, got.Rank)

	// A subscription that needs a newer version can be paused too, and still needs it.
	b.Subscribe(t, "s2", "docs", func(s *trigger.Subscription) { s.Requires = []string{"telepathy"} })
	got, err = b.DeadLetters().SubscriptionPause(ctx, Tenant, "s2", "cli:mona", "")
	require.NoError(t, err)
	require.True(t, got.Paused)
	require.Equal(t, []string{"telepathy"}, got.Requires)
}

// editing has somebody else write before each save.
type editing struct {
	trigger.Store
	before func()
}

func (e *editing) Subscriptions() trigger.Table[trigger.Subscription] {
	return intercept.Table(e.Store.Subscriptions(), func(_ context.Context, call, _ string, do func() error) error {
		if call == "Save" {
			e.before()
		}
		return do()
	})
}

func TestSubscriptionResume_ReleasesHeldRows(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Subscribe(t, "s1", "bug")
	_, err := b.DeadLetters().SubscriptionPause(ctx, Tenant, "s1", "cli:mona", "")
	require.NoError(t, err)
	const n = 505 // more than a page
	var rows []trigger.Effect
	for i := range n {
		row := Effect(i+1, Lane, b.Real.Now())
		row.State, row.Reason = trigger.StateHeld, trigger.ReasonPaused
		rows = append(rows, row)
	}
	b.Materialize(t, rows...)
	other := b.RowIn(t, 900, trigger.StateHeld, func(e *trigger.Effect) { e.SubscriptionID = "s2" })
	discarded := b.Decide(t, rows[3], trigger.ActionDiscard)
	_, released, err := b.DeadLetters().SubscriptionResume(ctx, Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	require.Equal(t, n-1, released)
	pending, err := b.Real.EffectList(ctx, trigger.EffectQuery{TenantID: Tenant, EffectFilter: trigger.EffectFilter{State: trigger.StatePending}, Limit: 1000})
	require.NoError(t, err)
	require.Len(t, pending, n-1)
	require.Equal(t, &discarded, b.Row(t, discarded.ID))
	require.Equal(t, &other, b.Row(t, other.ID), "another subscription's stays")
	require.Equal(t, []string{Tenant + " " + Lane}, b.DueLanes(t))

	// Trouble on the way leaves the others to the sweep, and is said.
	held := b.RowIn(t, 901, trigger.StateHeld)
	var log bytes.Buffer
	dead := b.DeadLetters()
	dead.Logger = zerolog.New(&log)
	b.SetCut(FailOnce(t, "EffectUpdateMany release:before"))
	_, released, err = dead.SubscriptionResume(ctx, Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	require.Zero(t, released)
	require.Contains(t, log.String(), `"level":"warn"`)
	keys, err := b.Real.EffectsHeld(ctx)
	require.NoError(t, err)
	require.Contains(t, keys, trigger.SubscriptionKey{TenantID: Tenant, SubscriptionID: "s1"})
	// Resuming again goes on.
	_, released, err = b.DeadLetters().SubscriptionResume(ctx, Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	require.Equal(t, 1, released)
	require.Equal(t, trigger.StatePending, b.Row(t, held.ID).State)

	// Paused again after the first page: what is held stays so.
	for i := range rows {
		rows[i].ID, rows[i].EventSeq = Effect(1000+i, Lane, b.Real.Now()).ID, int64(1000+i)
	}
	b.Materialize(t, rows...)
	b.SetHook(func(op string) {
		if op == "EffectUpdateMany release" {
			_, err := newBundle(t, b.Real).DeadLetters().SubscriptionPause(ctx, Tenant, "s1", "cli:hubot", "")
			require.NoError(t, err)
		}
	})
	_, released, err = b.DeadLetters().SubscriptionResume(ctx, Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	require.Equal(t, 500, released)
	require.Equal(t, n-500, b.statesOf(t, "s1")[trigger.StateHeld])
}

func TestW9_PauseAndResume(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	dead := b.DeadLetters()
	for _, id := range []string{Tenant, "other"} {
		require.NoError(t, b.Real.Tenants().Save(ctx, &trigger.Tenant{ID: id, Revision: 1}))
	}
	b.Bot(t, "bot1")
	pause := func(tenantID, botID string) error {
		_, err := dead.Pause(ctx, trigger.Pause{TenantID: tenantID, BotID: botID, By: "cli:mona", Note: "why"})
		return err
	}
	for name, c := range map[string][2]string{
		"no such tenant": {"nobody", ""}, "no such bot": {Tenant, "bot9"}, "another tenant's": {"other", "bot1"}, "of nobody": {"nobody", "bot1"},
	} {
		require.ErrorIs(t, pause(c[0], c[1]), tracker.ErrNotFound, name)
		_, err := dead.Resume(ctx, c[0], c[1])
		require.ErrorIs(t, err, tracker.ErrNotFound, name)
	}
	var fe *tracker.FieldError
	require.ErrorAs(t, pause("", "bot1"), &fe)
	_, err := dead.Resume(ctx, "", "bot1")
	require.ErrorAs(t, err, &fe)
	_, err = dead.Pause(ctx, trigger.Pause{TenantID: Tenant})
	require.ErrorAs(t, err, &fe, "by is required")
	all, err := b.Real.Pauses().List(ctx, "")
	require.NoError(t, err)
	require.Empty(t, all)

	scopes := [][2]string{{"", ""}, {Tenant, ""}, {Tenant, "bot1"}}
	for _, c := range scopes {
		require.NoError(t, pause(c[0], c[1]))
	}
	first, err := b.Real.Pauses().List(ctx, "")
	require.NoError(t, err)
	require.Len(t, first, 3)
	got, err := dead.Pause(ctx, trigger.Pause{TenantID: Tenant, BotID: "bot1", By: "cli:hubot"})
	require.NoError(t, err)
	require.Equal(t, "cli:mona", got.By, "the first one stays")
	require.Equal(t, "why", got.Note)
	all, err = b.Real.Pauses().List(ctx, "")
	require.NoError(t, err)
	require.Equal(t, first, all)
	for i, c := range scopes {
		was, err := dead.Resume(ctx, c[0], c[1])
		require.NoError(t, err)
		require.True(t, was)
		was, err = dead.Resume(ctx, c[0], c[1])
		require.NoError(t, err)
		require.False(t, was)
		all, err = b.Real.Pauses().List(ctx, "")
		require.NoError(t, err)
		require.Len(t, all, 2-i, "the others stay")
	}
}

func TestW9_ResumeMarksTheLanesOfItsScope(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	for _, id := range []string{Tenant, "other"} {
		require.NoError(t, b.Real.Tenants().Save(ctx, &trigger.Tenant{ID: id, Revision: 1}))
	}
	b.Bot(t, "bot1")
	// Rows of four lanes, none marked.
	for i, l := range []string{Lane, trigger.LaneBot("bot2"), trigger.LaneProjection("p1")} {
		b.RowIn(t, i+1, trigger.StatePending, func(e *trigger.Effect) { e.Lane = l })
	}
	foreign := Effect(1, Lane, b.Real.Now())
	foreign.ID, foreign.TenantID = trigger.EffectID(trigger.EventID("other", 1), "s1"), "other"
	_, err := b.Real.EffectMaterialize(ctx, "other", []trigger.Effect{foreign})
	require.NoError(t, err)
	dead := b.DeadLetters()
	want := []string{}
	for _, c := range []struct {
		tenant, bot string
		more        []string
	}{
		{Tenant, "bot1", []string{"acme bot:bot1"}},
		{Tenant, "", []string{"acme bot:bot2"}},
		{"", "", []string{"other bot:bot1"}},
	} {
		_, err := dead.Pause(ctx, trigger.Pause{TenantID: c.tenant, BotID: c.bot, By: "cli:mona"})
		require.NoError(t, err)
		require.ElementsMatch(t, want, b.DueLanes(t))
		_, err = dead.Resume(ctx, c.tenant, c.bot)
		require.NoError(t, err)
		want = append(want, c.more...)
		require.ElementsMatch(t, want, b.DueLanes(t))
	}
	require.Len(t, b.LateLanes(t), 1, "a pause holds up launches, not projections")
	// Trouble with the lanes does not undo the resume.
	b.RowIn(t, 9, trigger.StatePending, func(e *trigger.Effect) { e.Lane = "bot:late" })
	b.SetCut(failMark(t))
	var log bytes.Buffer
	dead.Logger = zerolog.New(&log)
	_, err = dead.Resume(ctx, Tenant, "")
	require.NoError(t, err)
	require.Contains(t, log.String(), `"level":"warn"`)
	require.ElementsMatch(t, []string{"acme bot:late", "acme projection:p1"}, b.LateLanes(t))
}

func TestW9_PausedBotTenantAndFleetAreNotClaimed(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Bot(t, "bot1")
	b.Bot(t, "bot2")
	b.Subscribe(t, "s1", "bug")
	b.Subscribe(t, "s2", "docs", func(s *trigger.Subscription) { s.BotID = "bot2" })
	for n, p := range []trigger.Pause{
		{TenantID: Tenant, BotID: "bot1"},
		{TenantID: Tenant},
		{},
	} {
		p.By, p.At, p.Revision = "mona", b.Real.Now(), 1
		require.NoError(t, b.Real.Pauses().Save(ctx, &p))
		b.Create(t, fmt.Sprint("p", n), "open", "bug")
		b.Create(t, fmt.Sprint("f", n), "open", "docs")
		b.Relayed(t, fmt.Sprint("p", n))
		b.Relayed(t, fmt.Sprint("f", n))
		b.Drain(t)
		w := b.spawn(t, 0)
		free := 1
		if p.BotID == "" {
			free = 0
		}
		looked := make(chan struct{}, 100)
		w.SetHook(func(op string) {
			if op == "LaneReschedule" {
				looked <- struct{}{}
			}
		})
		require.NoError(t, w.worker.Start(ctx))
		for range free {
			<-w.ended
		}
		recv(t, looked) // a paused lane is put off
		w.worker.Stop()
		paused := 0
		for _, row := range b.Rows(t) {
			if row.State == trigger.StatePending {
				paused++
				require.Zero(t, row.Attempts)
			}
		}
		require.Equal(t, 2-free, paused)
		require.NoError(t, b.Real.Pauses().Delete(ctx, "", trigger.KeyOf(&p).ID, 1))
		next := b.spawn(t, 0)
		next.sweep(t)
		next.run(t, 2-free)
	}
}
