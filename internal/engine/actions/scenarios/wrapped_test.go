package scenarios_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/actions"
	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// unreadable is a tracker that accepts writes, and fails to return a whole issue.
type unreadable struct{ actions.IssueReader }

func (unreadable) Write(context.Context, *trigger.Effect, *trigger.Effect) (trigger.Outcome, time.Duration, error) {
	return trigger.OutcomeWritten, 0, nil
}

func (unreadable) ReadHistory(context.Context, closing.Query) (*closing.History, error) {
	return nil, errors.New("the tracker is down")
}

func (unreadable) ReadBlockers(context.Context, *tracker.Card) ([]string, error) { return nil, nil }

// connectUnreadable saves the card's connection.
func (w *policyWorld) connectUnreadable() {
	w.t.Helper()
	hook := &trigger.Hook{TenantID: enginetest.Tenant, ID: "hook", Revision: 1, HookSpec: trigger.HookSpec{
		Provider: "gitea", Server: "https://git.example.com", BoardID: "work", Repositories: []string{"octo/hello"}, StatusLabels: "status",
		Columns: trigger.HookColumns{Open: "todo", Closed: "done", NotPlanned: "dropped"},
	}}
	*hook.TokenField() = "token"
	w.issue.URL = hook.Server + "/octo/hello/issues/1"
	w.change(maintainer, provider.Labeled, "connected")()
	require.True(w.t, hook.Hosts(w.card().External))
	require.NoError(w.t, w.Store.Hooks().Save(w.t.Context(), hook))
	w.Worker.Evaluator.Outward = unreadable{}
}

// withWrappedStore returns the story for a program that wraps its store.
func withWrappedStore(story func(*testing.T, *policyWorld)) policyStories {
	return policyStories{"a wrapped store": func(t *testing.T, w *policyWorld) {
		w.Replica = enginetest.NewReplica(struct{ trigger.Store }{w.Store}, "r2", enginetest.AcceptsAll)
		w.connectUnreadable()
		story(t, w)
	}}
}

func TestW33_AWrappedStoreKeepsTheCheckBeforeClosing(t *testing.T) {
	t.Parallel()
	withWrappedStore(func(t *testing.T, w *policyWorld) {
		w.rule("close", trigger.SubscriptionSpec{If: having("stale"), For: "10s", Do: &trigger.CardAction{Move: "done"}})
		w.change(maintainer, provider.Labeled, "stale")()
		require.NoError(t, w.Announcer.Start(t.Context()))
		defer w.Announcer.Stop()
		w.ends("close pending")
		require.Contains(t, w.Rows(t, enginetest.Tenant)[0].Errors[0].Message, "the tracker is down")
		require.Equal(t, "todo", w.card().ColumnID)
	}).play(t)
}

func TestW15_AWrappedStoreKeepsAStatusLabelAMove(t *testing.T) {
	t.Parallel()
	withWrappedStore(func(t *testing.T, w *policyWorld) {
		w.rule("start", trigger.SubscriptionSpec{If: having("go"), Do: &trigger.CardAction{AddLabels: []string{"status/doing"}}})
		w.change(maintainer, provider.Labeled, "go")()
		w.run(time.Minute)
		require.Equal(t, "doing", w.card().ColumnID)
	}).play(t)
}

func TestW17_AWrappedStoreKeepsTheHoldForAnAbandonedBlocker(t *testing.T) {
	t.Parallel()
	withWrappedStore(func(t *testing.T, w *policyWorld) {
		board, err := w.Store.Boards().Get(t.Context(), enginetest.Tenant, "work")
		require.NoError(t, err)
		board.Columns = append(board.Columns, tracker.Column{ID: "dropped", Terminal: true})
		board.Revision++
		require.NoError(t, w.Store.Boards().Save(t.Context(), board))
		w.Change(t, enginetest.Tenant, "blocker", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return &tracker.Card{BoardID: "work", ColumnID: "dropped", Title: "Blocker"}, &tracker.BoardEvent{Kind: tracker.KindCreated}, nil
		})
		w.rule("agent", trigger.SubscriptionSpec{If: having("go"), WaitForBlockers: true})
		w.change(maintainer, provider.Labeled, "go")()
		w.Drain(t, enginetest.Tenant)
		// The blocker comes after the row, so that only the evaluator sees it.
		w.Change(t, enginetest.Tenant, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card.BlockedBy = []tracker.Blocker{{CardID: "blocker"}}
			return card, nil, nil
		})
		w.ends(" written", "agent not_planned") // the first row posts the progress
	}).play(t)
}
