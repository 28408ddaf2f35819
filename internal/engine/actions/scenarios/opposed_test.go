package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// converse saves a rule for the maintainer's comments and one for the reporter's. It delivers a question and its reply,
// and delays the question's action, as a busy worker would.
func (w *policyWorld) converse(asked, answered trigger.CardAction, delay time.Duration) {
	w.t.Helper()
	for name, rule := range map[string]struct {
		by provider.Person
		do trigger.CardAction
	}{"asked": {maintainer, asked}, "answered": {reporter, answered}} {
		when := "actor.login == '" + rule.by.Login + "'"
		w.rule(name, trigger.SubscriptionSpec{On: onKind(tracker.KindCommented), When: when, Outsiders: trigger.OutsidersAllow, Do: &rule.do})
	}
	w.deliver(w.write(maintainer))
	w.deliver(w.write(reporter))
	_, err := w.Board.Relay.Card(w.t.Context(), enginetest.Tenant, "c1")
	require.NoError(w.t, err)
	w.Drain(w.t, enginetest.Tenant)
	delayed, err := w.Store.EffectUpdateMany(w.t.Context(), w.Rows(w.t, enginetest.Tenant)[:1], trigger.DueStep(w.Store.Now().Add(delay)))
	require.NoError(w.t, err)
	require.Equal(w.t, 1, delayed)
}

// useStatusLabels gives the card a connection without a token, on which status/doing stands for a column.
func (w *policyWorld) useStatusLabels() {
	w.t.Helper()
	spec := trigger.HookSpec{Provider: "gitea", Server: "https://git.example.com", BoardID: "work", StatusLabels: "status"}
	require.NoError(w.t, w.Store.Hooks().Save(w.t.Context(), &trigger.Hook{TenantID: enginetest.Tenant, ID: "hook", Revision: 1, HookSpec: spec}))
	w.Change(w.t, enginetest.Tenant, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.External.URL = spec.Server + "/octo/hello/issues/1"
		return card, nil, nil
	})
}

func TestA2_OpposingActionsFollowTheirEvents(t *testing.T) {
	t.Parallel()
	waiting := []string{"waiting"}
	policyStories{
		"labels": func(t *testing.T, w *policyWorld) {
			w.converse(trigger.CardAction{AddLabels: waiting}, trigger.CardAction{RemoveLabels: []string{"Waiting"}}, time.Second)
			w.ends("asked applied", "answered applied")
			require.Equal(t, []string{"bug"}, w.card().Labels)
		},
		"computed assignees": func(t *testing.T, w *policyWorld) {
			w.converse(trigger.CardAction{Assign: []string{"${card.author}"}}, trigger.CardAction{Unassign: []string{reporter.Login}}, time.Second)
			w.ends("asked applied", "answered applied")
			require.Empty(t, w.card().Assignees)
		},
		"columns": func(t *testing.T, w *policyWorld) {
			w.converse(trigger.CardAction{Move: "doing"}, trigger.CardAction{Move: "todo"}, time.Second)
			w.ends("asked applied", "answered applied")
			require.Equal(t, "todo", w.card().ColumnID)
		},
		"a status label and a column": func(t *testing.T, w *policyWorld) {
			w.useStatusLabels()
			w.converse(trigger.CardAction{AddLabels: []string{"status/doing"}}, trigger.CardAction{Move: "todo"}, time.Second)
			w.ends("asked applied", "answered applied")
			require.Equal(t, "todo", w.card().ColumnID)
		},
		"two status labels": func(t *testing.T, w *policyWorld) {
			w.useStatusLabels()
			w.converse(trigger.CardAction{AddLabels: []string{"status/doing"}}, trigger.CardAction{AddLabels: []string{"status/todo"}}, time.Second)
			w.ends("asked applied", "answered applied")
			require.Equal(t, "todo", w.card().ColumnID)
		},
		"a move doesn't wait for a label of another scope": func(t *testing.T, w *policyWorld) {
			w.useStatusLabels()
			w.converse(trigger.CardAction{AddLabels: []string{"kind/todo"}}, trigger.CardAction{Move: "doing"}, 30*time.Second)
			w.run(time.Second)
			require.Equal(t, "doing", w.card().ColumnID)
		},
		"an old action follows its predecessor at once": func(t *testing.T, w *policyWorld) {
			w.converse(trigger.CardAction{AddLabels: waiting}, trigger.CardAction{RemoveLabels: waiting}, time.Minute+time.Second)
			time.Sleep(time.Minute)
			w.run(3 * time.Second)
			require.Equal(t, trigger.OutcomeApplied, w.Rows(t, enginetest.Tenant)[1].Outcome)
			require.Equal(t, []string{"bug"}, w.card().Labels)
		},
		"other actions don't wait": func(t *testing.T, w *policyWorld) {
			w.rule("clear", trigger.SubscriptionSpec{On: onKind(tracker.KindMoved), Do: &trigger.CardAction{RemoveLabels: []string{"attention"}}})
			w.converse(trigger.CardAction{AddLabels: waiting}, trigger.CardAction{AddLabels: []string{"attention"}}, 30*time.Second)
			w.run(time.Second)
			require.Equal(t, []string{"bug", "attention"}, w.card().Labels)
		},
		"an action that is due much later delays none": func(_ *testing.T, w *policyWorld) {
			w.converse(trigger.CardAction{AddLabels: waiting}, trigger.CardAction{RemoveLabels: waiting}, time.Hour)
			w.ends("asked pending", "answered unchanged")
		},
	}.play(t)
}
