package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func doOn(kind tracker.Kind, c trigger.Conditions, do trigger.CardAction) trigger.SubscriptionSpec {
	return trigger.SubscriptionSpec{On: onKind(kind), If: c, Outsiders: trigger.OutsidersAllow, Do: &do}
}

// poll applies what the card lacks of the issue. card is nil if there is none.
func (w *policyWorld) poll(cardID string, card *tracker.Card) {
	w.t.Helper()
	time.Sleep(time.Minute)
	now, err := mirror.NewSnapshot(w.issue)
	require.NoError(w.t, err)
	now.Asked = w.Store.Now()
	for _, change := range mirror.Missed(w.mapping, card, &mirror.Found{Now: now, Since: w.issue.CreatedAt, History: w.history}) {
		_, err := w.cards.Apply(w.t.Context(), enginetest.Tenant, cardID, w.mapping, change)
		require.NoError(w.t, err)
	}
	_, err = w.Board.Relay.Card(w.t.Context(), enginetest.Tenant, cardID)
	require.NoError(w.t, err)
}

func TestA3_ALaterCloseStands(t *testing.T) {
	t.Parallel()
	start := doOn(tracker.KindLabeled, having("go"), trigger.CardAction{Move: "doing"})
	open := trigger.Conditions{Columns: []string{"todo"}}
	policyStories{
		"the close's webhook comes first": func(_ *testing.T, w *policyWorld) {
			w.rule("event", start)
			w.rule("state", trigger.SubscriptionSpec{If: start.If, Do: start.Do})
			label := w.change(maintainer, provider.Labeled, "go")
			time.Sleep(5 * time.Second)
			w.change(maintainer, provider.Closed, "")()
			label()
			w.ends("event move_skipped", "state move_skipped")
		},
		"a chain began before the close": func(_ *testing.T, w *policyWorld) {
			w.rule("first", doOn(tracker.KindLabeled, having("ok"), trigger.CardAction{AddLabels: []string{"go"}}))
			w.rule("second", start)
			w.change(maintainer, provider.Labeled, "ok")()
			time.Sleep(5 * time.Second)
			w.change(maintainer, provider.Closed, "")()
			w.ends("first applied", "second move_skipped")
		},
		"a change after the close reopens": func(_ *testing.T, w *policyWorld) {
			w.rule("event", start)
			w.change(maintainer, provider.Closed, "")()
			w.change(maintainer, provider.Labeled, "go")()
			w.ends("event applied")
		},
		"a trigger for the close reopens": func(_ *testing.T, w *policyWorld) {
			w.rule("state", trigger.SubscriptionSpec{When: "card.finished", Do: start.Do})
			w.change(maintainer, provider.Closed, "")()
			w.ends("state applied")
		},
		"a message reports the change all the same": func(_ *testing.T, w *policyWorld) {
			w.rule("column", trigger.SubscriptionSpec{On: start.On, If: open})
			w.change(maintainer, provider.Labeled, "go")()
			w.change(maintainer, provider.Closed, "")()
			w.ends("column launched")
		},
		"a message about a deleted issue ends": func(t *testing.T, w *policyWorld) {
			w.rule("column", trigger.SubscriptionSpec{On: start.On, If: open})
			w.change(maintainer, provider.Labeled, "go")()
			_, err := w.Board.Delete(t.Context(), enginetest.Tenant, w.card().ID, enginetest.Mona)
			require.NoError(t, err)
			w.ends("column card_gone")
		},
		"only launches for open cards are skipped, unless a comment asks": func(t *testing.T, w *policyWorld) {
			enginetest.Offer(t, w.Store, enginetest.Tenant, "bot")
			w.rule("any", trigger.SubscriptionSpec{On: start.On})
			w.rule("column", trigger.SubscriptionSpec{On: start.On, If: open})
			w.rule("open", trigger.SubscriptionSpec{On: start.On, When: "!card.finished"})
			w.rule("comment", trigger.SubscriptionSpec{On: onKind(tracker.KindCommented), If: open})
			w.change(maintainer, provider.Labeled, "go")()
			w.deliver(w.write(maintainer))
			w.change(maintainer, provider.Closed, "")()
			w.ends("any launched", "column no_longer_matches", "open no_longer_matches", "comment launched")
		},
	}.play(t)
}

func TestA3_ADoSkipsWhatPeopleChangedSince(t *testing.T) {
	t.Parallel()
	asked := trigger.Conditions{LabelsAny: []string{"bug", "repro"}}
	replied := doOn(tracker.KindCommented, asked, trigger.CardAction{AddLabels: []string{"attention"}, RemoveLabels: asked.LabelsAny})
	policyStories{
		"a label is swapped after the comment": func(t *testing.T, w *policyWorld) {
			w.rule("replied", replied)
			reply := w.write(reporter)
			w.change(maintainer, provider.Unlabeled, "bug")()
			w.change(maintainer, provider.Labeled, "repro")()
			w.deliver(reply)
			w.ends("replied applied")
			require.Equal(t, []string{"repro", "attention"}, w.card().Labels)
		},
		"an earlier change and an outsider's don't count": func(t *testing.T, w *policyWorld) {
			w.rule("replied", replied)
			label := w.change(maintainer, provider.Labeled, "repro")
			time.Sleep(5 * time.Second)
			w.deliver(w.write(reporter))
			label()
			w.change(reporter, provider.Labeled, "attention")()
			w.change(reporter, provider.Unlabeled, "attention")()
			w.ends("replied applied")
			require.Equal(t, []string{"attention"}, w.card().Labels)
		},
		"an assignee is changed back, until a rerun": func(t *testing.T, w *policyWorld) {
			w.rule("assign", doOn(tracker.KindCommented, having(), trigger.CardAction{Assign: []string{"ann", "bo"}}))
			w.deliver(w.write(maintainer))
			time.Sleep(time.Second)
			w.edit(enginetest.Mona, tracker.Edit{Assign: []string{"Ann"}})
			w.edit(enginetest.Mona, tracker.Edit{Unassign: []string{"Ann"}})
			w.ends("assign applied")
			require.Equal(t, []string{"bo"}, w.card().Assignees)
			w.Decide(t, w.Rows(t, enginetest.Tenant)[0].ID, trigger.ActionRerun)
			w.ends("assign applied")
			require.Equal(t, []string{"bo", "ann"}, w.card().Assignees)
		},
		"a due date": func(t *testing.T, w *policyWorld) {
			w.issue.Provider = "github" // its due dates are the card's own
			w.rule("due", doOn(tracker.KindLabeled, having(), trigger.CardAction{Due: "3d"}))
			w.change(maintainer, provider.Labeled, "go")()
			w.edit(enginetest.Mona, tracker.Edit{Due: new("2030-01-01")})
			w.run(time.Minute)
			require.Equal(t, "2030-01-01", w.card().Due)
		},
	}.play(t)
}

func TestA4_AGuardIsTestedWithinTheWrite(t *testing.T) {
	t.Parallel()
	once := func() trigger.SubscriptionSpec {
		unasked := trigger.Conditions{LabelsAny: []string{"windows", "macos"}, LabelsNone: []string{"asked"}}
		return doOn(tracker.KindLabeled, unasked, trigger.CardAction{AddLabels: []string{"asked"}, Comment: "Which version?"})
	}
	commentsOf := func(w *policyWorld, spec trigger.SubscriptionSpec) int {
		w.rule("once", spec)
		w.change(maintainer, provider.Labeled, "windows")()
		w.change(maintainer, provider.Labeled, "macos")()
		w.run(time.Minute)
		return w.card().CommentCount
	}
	policyStories{
		"two events comment once": func(t *testing.T, w *policyWorld) { require.Equal(t, 1, commentsOf(w, once())) },
		"two events create one card": func(_ *testing.T, w *policyWorld) {
			spec := once()
			spec.Do.Create = &trigger.NewCard{Title: "Test it"}
			commentsOf(w, spec)
			w.ends("once applied", "once no_longer_matches")
		},
		"on_leave: keep is exempt": func(t *testing.T, w *policyWorld) {
			spec := once()
			spec.OnLeave = trigger.LeaveKeep
			require.Equal(t, 2, commentsOf(w, spec))
		},
		"other conditions and the same event's changes don't count": func(_ *testing.T, w *policyWorld) {
			w.rule("a", once())
			w.rule("b", once())
			w.change(maintainer, provider.Labeled, "windows")()
			w.change(maintainer, provider.Unlabeled, "windows")()
			w.ends("a applied", "b applied")
		},
		"somebody was assigned meanwhile": func(_ *testing.T, w *policyWorld) {
			spec := doOn(tracker.KindLabeled, having(), trigger.CardAction{Assign: []string{"ann"}})
			spec.When = "!has(card.assignees)"
			w.rule("spread", spec)
			w.change(maintainer, provider.Labeled, "go")()
			w.edit(enginetest.Mona, tracker.Edit{Assign: []string{"bo"}})
			w.ends("spread no_longer_matches")
		},
	}.play(t)
}

func TestW15_APresumedEditHoldsOnlyWhatUsesTheText(t *testing.T) {
	t.Parallel()
	// The issue's first poll finds a maintainer's label, and a later update.
	found := func(w *policyWorld, then ...provider.Action) {
		w.issue.Number++
		w.rule("bot", trigger.SubscriptionSpec{If: having("go")})
		w.rule("copies", trigger.SubscriptionSpec{If: having("go"), Outsiders: trigger.OutsidersHold, Do: &trigger.CardAction{Comment: "${card.title}"}})
		w.rule("moves", trigger.SubscriptionSpec{If: having("go"), Outsiders: trigger.OutsidersHold, Do: &trigger.CardAction{Move: "doing"}})
		w.history = nil
		w.issue.CreatedAt = w.Store.Now()
		time.Sleep(time.Minute)
		w.change(maintainer, provider.Labeled, "go")
		for _, a := range then {
			a.At = w.issue.UpdatedAt.Add(5 * time.Second)
			w.history = append(w.history, a)
		}
		w.issue.UpdatedAt = w.issue.UpdatedAt.Add(10 * time.Second)
		w.poll("c2", nil)
	}
	policyStories{
		"presumed": func(_ *testing.T, w *policyWorld) {
			found(w)
			w.ends("bot outsider_edit", "copies outsider_edit", "moves applied")
		},
		"known": func(_ *testing.T, w *policyWorld) {
			found(w, provider.Action{Kind: provider.Renamed, By: reporter})
			w.ends("bot outsider_edit", "copies outsider_edit", "moves outsider_edit")
		},
	}.play(t)
}
