package compat_test

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// launches is a launcher that accepts everything.
type launches chan trigger.LaunchRequest

func (l launches) Launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	r.Secret = append([]byte(nil), r.Secret...) // the caller may clear it
	l <- r
	return trigger.Launched{}, nil
}

// upgraded is this version's engine on the data of a release.
type upgraded struct {
	*fixture
	*engine.Engine
	store    trigger.Store
	launched launches
}

func (f *fixture) start(t *testing.T, store trigger.Store, sealer trigger.Sealer) *upgraded {
	t.Helper()
	u := &upgraded{fixture: f, store: store, launched: make(launches, 100)}
	reports := &trigger.ReportLinks{Base: f.PublicURL, Signer: sealer.(trigger.Signer)}
	u.Engine = engine.New(engine.Params{Store: store, Sealer: sealer, Launcher: u.launched, Reports: reports, Name: "new"})
	require.NoError(t, u.Start(t.Context()))
	t.Cleanup(u.Stop)
	return u
}

// next waits for a launch.
func (u *upgraded) next(t *testing.T) (r trigger.LaunchRequest) {
	t.Helper()
	select {
	case r = <-u.launched:
		assert.Equal(t, u.BotSecret, string(r.Secret))
	case <-time.After(wait.Deadline):
		require.FailNow(t, "a launch that the release owed was not sent")
	}
	return r
}

// keysOf returns the keys of those cases that the fixture has.
func (f *fixture) keysOf(cases ...string) (keys []string) {
	for _, name := range cases {
		if key, ok := f.Keys[name]; ok {
			keys = append(keys, key)
		}
	}
	return keys
}

// row returns the launch of a case.
func (u *upgraded) row(t *testing.T, name string) *trigger.Effect {
	t.Helper()
	row, err := u.store.EffectGet(t.Context(), tenant, u.Keys[name])
	require.NoError(t, err, name)
	return row
}

// checkOwed checks the launches that need nobody's help: retries with the same bytes, the unread event,
// a timer and a deferral that have run out, and those that waited for their turn.
func (u *upgraded) checkOwed(t *testing.T) {
	t.Helper()
	line := u.keysOf("ordered-1", "ordered-2", "ordered-3")
	owed := slices.Concat(slices.Collect(maps.Keys(u.Pending)), u.keysOf("timer", "deferred", "ordered-2", "ordered-3"))
	var sent []string
	for range len(owed) + 1 {
		r := u.next(t)
		var body trigger.LaunchBody
		require.NoError(t, json.Unmarshal([]byte(r.Body), &body))
		if body.Card.ID != u.UnreadCard {
			sent = append(sent, r.Key)
		}
		if first, retried := u.Pending[r.Key]; retried {
			require.Equal(t, first, r.Body)
		}
	}
	require.ElementsMatch(t, owed, sent)
	sent = slices.DeleteFunc(sent, func(key string) bool { return !slices.Contains(line, key) })
	require.True(t, slices.Equal(line, sent), "the order of %v", sent)
}

// checkUnfinished continues the waits, holds and runs of the release.
func (u *upgraded) checkUnfinished(t *testing.T) {
	t.Helper()
	ctx := t.Context()
	mona := tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}

	u.awaitCard(t, u.UnreadCard, "the action of the unread event", func(c *tracker.Card) bool { return c.HasLabel("seen") })

	_, err := u.Board.Edit(ctx, tenant, u.Cards["blocker"], func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event, err := tracker.Edit{Column: "done"}.Apply(card)
		event.Actor = mona
		return card, event, err
	})
	require.NoError(t, err)
	require.Equal(t, u.Keys["blocked"], u.next(t).Key, "its blocker is finished")

	dead := ops.NewDeadLetters(u.store, u.Board, zerolog.Nop())
	for name, state := range map[string]trigger.State{"approval": trigger.StateHeld, "outsider": trigger.StateHeld, "later": trigger.StateWaiting} {
		require.Equal(t, state, u.row(t, name).State, name)
		_, err := dead.Decide(ctx, trigger.Decision{TenantID: tenant, EffectID: u.row(t, name).ID, Action: trigger.ActionRelease, By: "cli:mona"})
		require.NoError(t, err, name)
		require.Equal(t, u.Keys[name], u.next(t).Key, "a person has released it")
	}

	_, err = u.Runs.Answer(ctx, tenant, u.row(t, "question").ID, trigger.Reply{ID: "answer", Question: "Which database?", Text: "MongoDB"})
	require.NoError(t, err)
	resumed := u.next(t)
	require.Equal(t, u.Keys["question"]+"#1", resumed.Key)
	require.Contains(t, resumed.Body, "MongoDB")

	_, err = u.Runs.Report(ctx, tenant, u.row(t, "running").ID, 0, &trigger.Report{State: trigger.RunSucceeded})
	require.NoError(t, err)
	u.awaitCard(t, u.Cards["running"], "then.succeeded", func(c *tracker.Card) bool { return c.ColumnID == "review" })
	require.Empty(t, u.launched)
}

// releaseRound releases the held round of a case, and returns its body and its only pull request's feedback.
func (u *upgraded) releaseRound(t *testing.T, name string) (string, trigger.LaunchFeedback) {
	t.Helper()
	decision := trigger.Decision{TenantID: tenant, EffectID: u.row(t, name).ID, Action: trigger.ActionRelease, By: "cli:mona"}
	_, err := ops.NewDeadLetters(u.store, u.Board, zerolog.Nop()).Decide(t.Context(), decision)
	require.NoError(t, err)
	round := u.next(t)
	require.Equal(t, u.Keys[name], round.Key)
	var body trigger.LaunchBody
	require.NoError(t, json.Unmarshal([]byte(round.Body), &body))
	require.Len(t, body.Event.Feedback, 1)
	return round.Body, body.Event.Feedback[0]
}

// checkRound releases a round, which gets the review and the webhook's payload that the release stored.
func (u *upgraded) checkRound(t *testing.T) {
	t.Helper()
	body, feedback := u.releaseRound(t, "round")
	require.Len(t, feedback.Reviews, 1)
	require.Equal(t, "Please add a test.", feedback.Reviews[0].Text)
	require.Contains(t, body, `"action": "submitted"`, "the payload keeps its bytes")
}

// awaitCard waits for an action to change a card.
func (u *upgraded) awaitCard(t *testing.T, cardID, action string, applied func(*tracker.Card) bool) {
	t.Helper()
	require.Eventually(t, func() bool {
		card, err := tracker.CardGet(t.Context(), u.store, tenant, cardID)
		return err == nil && applied(card)
	}, wait.Deadline, 10*time.Millisecond, action)
}
