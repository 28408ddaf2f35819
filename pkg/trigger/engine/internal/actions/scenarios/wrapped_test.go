package scenarios_test

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/service/closing"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/actions"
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

// narrowEvaluator returns an evaluator whose ports have only the methods of their types.
func (w *policyWorld) narrowEvaluator() *engine.Evaluator {
	log := struct {
		trigger.EventLog
		trigger.Epochs
	}{w.Store, w.Store}
	cards := &engine.Board{Cards: struct{ tracker.CardStore }{w.Store}, Log: log, Clock: w.Store, Relay: w.Board.Relay}
	return &engine.Evaluator{Board: cards, Outbox: struct{ trigger.EffectOutbox }{w.Store}, Config: struct{ engine.EvaluatorConfig }{w.Store}}
}

// withWrappedPorts returns a story for each way in which a program can hide the store's other methods.
func withWrappedPorts(story func(*testing.T, *policyWorld)) policyStories {
	stories := policyStories{}
	for name, wrap := range map[string]func(*policyWorld){
		"a wrapped store": func(w *policyWorld) {
			w.Replica = enginetest.NewReplica(struct{ trigger.Store }{w.Store}, "r2", enginetest.AcceptsAll)
		},
		"a wrapped configuration": func(w *policyWorld) { w.Worker.Evaluator.Config = w.narrowEvaluator().Config },
		"all ports wrapped": func(w *policyWorld) {
			w.Worker.Evaluator = w.narrowEvaluator()
			w.Worker.Evaluator.Tail = w.Tail
		},
		"an own evaluator with a whole outbox": func(w *policyWorld) {
			w.Worker.Evaluator = w.narrowEvaluator()
			w.Worker.Evaluator.Outbox = w.Store
		},
	} {
		stories[name] = func(t *testing.T, w *policyWorld) {
			wrap(w)
			w.connectUnreadable()
			story(t, w)
		}
	}
	return stories
}

func TestW33_AWrappedPortKeepsTheCheckBeforeClosing(t *testing.T) {
	t.Parallel()
	withWrappedPorts(func(t *testing.T, w *policyWorld) {
		w.rule("close", trigger.SubscriptionSpec{If: having("stale"), For: "10s", Do: &trigger.CardAction{Move: "done"}})
		w.change(maintainer, provider.Labeled, "stale")()
		require.NoError(t, w.Announcer.Start(t.Context()))
		defer w.Announcer.Stop()
		w.ends("close pending")
		require.Contains(t, w.Rows(t, enginetest.Tenant)[0].Errors[0].Message, "the tracker is down")
		require.Equal(t, "todo", w.card().ColumnID)
	}).play(t)
}

func TestW15_AWrappedPortKeepsAStatusLabelAMove(t *testing.T) {
	t.Parallel()
	withWrappedPorts(func(t *testing.T, w *policyWorld) {
		w.rule("start", trigger.SubscriptionSpec{If: having("go"), Do: &trigger.CardAction{AddLabels: []string{"status/doing"}}})
		w.change(maintainer, provider.Labeled, "go")()
		w.run(time.Minute)
		require.Equal(t, "doing", w.card().ColumnID)
	}).play(t)
}

func TestW17_AWrappedPortKeepsTheHoldForAnAbandonedBlocker(t *testing.T) {
	t.Parallel()
	withWrappedPorts(func(t *testing.T, w *policyWorld) {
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

func TestAnEvaluatorWithoutAStoreWarnsOnce(t *testing.T) {
	t.Parallel()
	policyStories{"and applies its actions": func(t *testing.T, w *policyWorld) {
		var log bytes.Buffer
		w.Worker.Evaluator = w.narrowEvaluator()
		w.Worker.Evaluator.Logger = zerolog.New(&log)
		w.Worker.Evaluator.Outward = struct{ trigger.Outward }{unreadable{}}
		w.rule("greet", doOn(tracker.KindLabeled, trigger.Conditions{}, trigger.CardAction{Comment: "Hello"}))
		w.change(maintainer, provider.Labeled, "one")()
		w.change(maintainer, provider.Labeled, "two")()
		w.ends("greet applied", "greet applied")
		for _, missing := range []string{"trigger.Store", "trigger.Tables", "Outward"} {
			require.Equal(t, 1, strings.Count(log.String(), missing), missing)
		}
	}}.play(t)
}
