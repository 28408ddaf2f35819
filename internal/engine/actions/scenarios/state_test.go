package scenarios_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func needsType() trigger.SubscriptionSpec {
	return trigger.SubscriptionSpec{If: trigger.Conditions{LabelsNone: []string{"bug", "feature"}}, Do: &trigger.CardAction{AddLabels: []string{"needs-type"}}}
}

// swap replaces the label bug in two pieces, between which the engine runs.
func (w *policyWorld) swap() {
	w.change(maintainer, provider.Unlabeled, "bug")()
	w.run(2 * time.Second)
	w.change(maintainer, provider.Labeled, "feature")()
}

func TestA4_AnActionNeedsItsState(t *testing.T) {
	t.Parallel()
	policyStories{
		"only a state trigger's action waits for the rest of an edit": func(t *testing.T, w *policyWorld) {
			keep := needsType()
			keep.OnLeave = trigger.LeaveKeep
			keep.Do = &trigger.CardAction{Comment: "Hello"}
			w.rule("keep", keep)
			w.rule("bot", trigger.SubscriptionSpec{If: keep.If})
			w.rule("event", trigger.SubscriptionSpec{On: onKind(tracker.KindUnlabeled), If: keep.If, Do: keep.Do})
			w.rule("state", needsType())
			w.swap()
			require.Equal(t, 3, w.Count(t, trigger.StateDone))
			w.ends("bot launched", "event applied", "keep applied", "state no_longer_matches")
			require.Equal(t, []string{"feature"}, w.card().Labels)
		},
		"a local change does not wait": func(t *testing.T, w *policyWorld) {
			w.rule("state", needsType())
			w.edit(enginetest.Mona, tracker.Edit{RemoveLabels: []string{"bug"}})
			w.run(time.Second)
			require.Equal(t, []string{"needs-type"}, w.card().Labels)
		},
		"no card is created, and none edited": func(t *testing.T, w *policyWorld) {
			spec := needsType()
			spec.Do.Create = &trigger.NewCard{Title: "Triage"}
			w.rule("state", spec)
			w.swap()
			w.ends("state no_longer_matches")
			head, err := w.Store.HeadGet(t.Context(), enginetest.Tenant)
			require.NoError(t, err)
			require.EqualValues(t, 3, head.Seq, "only the issue's creation and the two pieces")
		},
		"no label is consumed": func(t *testing.T, w *policyWorld) {
			w.rule("once", trigger.SubscriptionSpec{If: having("bug", "go"), Consume: []string{"go"}, Do: &trigger.CardAction{Move: "doing"}})
			w.change(maintainer, provider.Labeled, "go")()
			w.change(maintainer, provider.Unlabeled, "bug")()
			w.ends("once no_longer_matches")
			require.Equal(t, []string{"go"}, w.card().Labels)
		},
		"consequences of the same event don't count": func(_ *testing.T, w *policyWorld) {
			state := having("bug", "go")
			state.Columns = []string{"todo"}
			w.rule("a", trigger.SubscriptionSpec{If: having("go"), Consume: []string{"go"}})
			w.rule("b", trigger.SubscriptionSpec{On: onKind(tracker.KindLabeled), Do: &trigger.CardAction{Move: "doing"}})
			w.rule("c", trigger.SubscriptionSpec{If: state, Do: &trigger.CardAction{Comment: "Hello"}})
			w.rule("d", trigger.SubscriptionSpec{On: onKind(tracker.KindMoved), Do: &trigger.CardAction{RemoveLabels: []string{"bug"}}})
			w.change(maintainer, provider.Labeled, "go")()
			w.ends("a launched", "b applied", "c applied", "d applied")
		},
		"a state that returns acts once": func(_ *testing.T, w *policyWorld) {
			w.rule("state", needsType())
			w.swap()
			w.change(maintainer, provider.Unlabeled, "feature")()
			w.ends("state no_longer_matches", "state applied")
		},
		"a state that returns after an unreported end acts once": func(_ *testing.T, w *policyWorld) {
			w.rule("state", trigger.SubscriptionSpec{If: having("go"), Do: &trigger.CardAction{Comment: "Hello"}})
			w.change(maintainer, provider.Labeled, "go")()
			time.Sleep(time.Second)
			w.change(maintainer, provider.Unlabeled, "go")
			w.change(maintainer, provider.Labeled, "go")()
			w.ends("state no_longer_matches", "state applied")
		},
		"a release and a rerun are exempt": func(t *testing.T, w *policyWorld) {
			asks := needsType()
			asks.Approve = true
			asks.Do = &trigger.CardAction{Comment: "Hello"}
			w.rule("asks", asks)
			w.rule("state", needsType())
			w.swap()
			w.ends("asks approval", "state no_longer_matches")
			rows := w.Rows(t, enginetest.Tenant)
			w.Decide(t, rows[0].ID, trigger.ActionRelease)
			w.Decide(t, rows[1].ID, trigger.ActionRerun)
			w.ends("asks applied", "state applied")
		},
	}.play(t)
}

func TestT12_ACommentMeetsTheCardOfItsTime(t *testing.T) {
	t.Parallel()
	comments := func(c trigger.Conditions, do *trigger.CardAction) trigger.SubscriptionSpec {
		return trigger.SubscriptionSpec{On: onKind(tracker.KindCommented), If: c, Outsiders: trigger.OutsidersAllow, Do: do}
	}
	reopen := comments(trigger.Conditions{Columns: []string{"done"}}, &trigger.CardAction{Move: "todo"})
	policyStories{
		"thanks, and then a close": func(_ *testing.T, w *policyWorld) {
			w.rule("reopen", reopen)
			thanks := w.write(reporter)
			w.change(reporter, provider.Closed, "")()
			w.deliver(thanks)
			w.ends()
		},
		"in a tie, the tracker's order decides, or else the comment is first": func(_ *testing.T, w *policyWorld) {
			w.rule("reopen", reopen)
			w.change(maintainer, provider.Closed, "")()
			unordered := w.write(reporter)
			unordered.Seq = 0
			w.deliver(unordered)
			w.deliver(w.write(reporter))
			w.ends("reopen applied")
		},
		"changes that a poll has skipped count": func(_ *testing.T, w *policyWorld) {
			w.rule("reopen", reopen)
			w.rule("urgent", comments(having("urgent"), nil))
			w.change(maintainer, provider.Closed, "")()
			w.run(time.Hour)
			w.change(maintainer, provider.Reopened, "")
			w.change(maintainer, provider.Labeled, "urgent")
			remark := w.write(reporter)
			w.change(maintainer, provider.Unlabeled, "urgent")
			w.change(maintainer, provider.Closed, "")()
			remark.History = w.history
			w.deliver(remark)
			w.ends("urgent launched")
		},
		"triggerd's own changes stay": func(t *testing.T, w *policyWorld) {
			w.rule("both", comments(having("stale", "bug"), nil))
			reply := w.write(reporter)
			w.run(time.Minute)
			w.change(maintainer, provider.Unlabeled, "bug")()
			w.edit(tracker.Actor{Kind: tracker.ActorSystem, ID: "stale"}, tracker.Edit{AddLabels: []string{"stale"}})
			w.deliver(reply)
			w.ends("both launched")
			row, err := w.Store.EffectGet(t.Context(), enginetest.Tenant, w.Rows(t, enginetest.Tenant)[0].ID)
			require.NoError(t, err)
			require.Equal(t, []string{"stale"}, row.Event.After.Labels, "the launch has the stored card")
		},
		"the later close wins over a move, and cancels a launch": func(t *testing.T, w *policyWorld) {
			open := trigger.Conditions{Columns: []string{"todo"}}
			agent := comments(open, nil)
			agent.OnLeave = trigger.LeaveCancel
			w.rule("agent", agent)
			w.rule("move", comments(open, &trigger.CardAction{Move: "doing"}))
			remark := w.write(maintainer)
			w.change(maintainer, provider.Closed, "")()
			w.deliver(remark)
			w.ends("agent card_left", "move move_skipped")
			require.Equal(t, "done", w.card().ColumnID)
		},
		"a one-shot label that is gone launches nothing": func(_ *testing.T, w *policyWorld) {
			once := comments(having("bug"), nil)
			once.Consume = []string{"bug"}
			w.rule("once", once)
			remark := w.write(maintainer)
			w.change(maintainer, provider.Unlabeled, "bug")()
			w.deliver(remark)
			w.ends()
		},
	}.play(t)
}

func TestCardActivity(t *testing.T) {
	t.Parallel()
	unmark := trigger.SubscriptionSpec{On: onKind(tracker.KindActivity), If: having("stale"), Do: &trigger.CardAction{RemoveLabels: []string{"stale"}}}
	mark := func(w *policyWorld) {
		w.rule("clear", unmark)
		w.change(maintainer, provider.Labeled, "stale")()
		w.ends()
	}
	link := func(w *policyWorld, pr tracker.PullRequest) {
		pr.URL = "https://git.example.com/octo/hello/pulls/2"
		pr.State = tracker.PullOpen
		w.Change(w.t, enginetest.Tenant, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return card, card.TrackPull(&pr, true), nil
		})
	}
	policyStories{
		"a label is activity, and approves no text": func(t *testing.T, w *policyWorld) {
			mark(w)
			w.change(maintainer, provider.Labeled, "confirmed")()
			w.ends("clear applied")
			require.False(t, w.card().Approved())
		},
		"a person can add the label, also in pieces or after a comment": func(_ *testing.T, w *policyWorld) {
			w.rule("clear", unmark)
			question := w.write(maintainer)
			w.change(maintainer, provider.Labeled, "stale")()
			w.run(time.Second)
			w.change(maintainer, provider.Unlabeled, "bug")()
			w.deliver(question)
			w.ends("clear no_longer_matches")
		},
		"a second label by hand is part of the edit, but a comment is not": func(_ *testing.T, w *policyWorld) {
			w.rule("clear", unmark)
			w.change(maintainer, provider.Labeled, "stale")()
			w.run(5 * time.Second)
			w.change(maintainer, provider.Labeled, "confirmed")()
			w.run(5 * time.Second)
			w.deliver(w.write(maintainer))
			w.ends("clear no_longer_matches", "clear applied")
		},
		"another person's label is not part of it": func(_ *testing.T, w *policyWorld) {
			w.rule("clear", unmark)
			w.change(maintainer, provider.Labeled, "stale")()
			w.run(5 * time.Second)
			w.change(provider.Person{Login: "bo"}, provider.Labeled, "confirmed")()
			w.ends("clear applied")
		},
		"bots, reordering and an imported pull request are none": func(_ *testing.T, w *policyWorld) {
			mark(w)
			w.deliver(w.write(provider.Person{Login: "ci", Bot: true}))
			w.edit(enginetest.Mona, tracker.Edit{Position: "01"})
			link(w, tracker.PullRequest{Old: true})
			w.ends()
		},
		"linking a pull request is activity": func(t *testing.T, w *policyWorld) {
			mark(w)
			link(w, tracker.PullRequest{})
			require.Equal(t, w.Store.Now(), w.card().LastActive())
			w.ends("clear applied")
		},
		"an edited comment is only activity": func(t *testing.T, w *policyWorld) {
			mark(w)
			w.rule("comments", trigger.SubscriptionSpec{On: onKind(tracker.KindCommented)})
			reply := w.write(maintainer)
			reply.Edited = true
			w.deliver(reply)
			w.ends("clear applied")
			row, err := w.Store.EffectGet(t.Context(), enginetest.Tenant, w.Rows(t, enginetest.Tenant)[0].ID)
			require.NoError(t, err)
			require.Nil(t, row.Event.Comment, "it answers no question")
		},
		"by default, an outsider's close counts like their comment": func(_ *testing.T, w *policyWorld) {
			mark(w)
			w.change(reporter, provider.Closed, "")()
			w.ends("clear applied")
		},
		"by default, an outsider's pull request counts like their comment": func(_ *testing.T, w *policyWorld) {
			mark(w)
			link(w, tracker.PullRequest{Author: reporter.Account("hook", "octo/hello")})
			w.ends("clear applied")
		},
	}.play(t)
}

// everyoneIs is a tracker that gives all people the same trust.
type everyoneIs tracker.Trust

func (trust everyoneIs) Trust(context.Context, string, tracker.Account) (tracker.Trust, error) {
	return tracker.Trust(trust), nil
}

func TestW15_ActorTrustedFollowsTheLookUp(t *testing.T) {
	t.Parallel()
	closes := func(w *policyWorld, by provider.Person, confirmed tracker.Trust) {
		w.Worker.Evaluator.Trust = everyoneIs(confirmed)
		spec := trigger.SubscriptionSpec{On: onKind(tracker.KindMoved), Outsiders: trigger.OutsidersAllow, When: "actor.trusted"}
		w.rule("members", spec)
		spec.When = "!actor.trusted"
		spec.Approve = true
		spec.Do = &trigger.CardAction{Comment: "Thanks"}
		w.rule("others", spec)
		w.change(by, provider.Closed, "")()
	}
	policyStories{
		"a maintainer needs none": func(_ *testing.T, w *policyWorld) {
			closes(w, maintainer, tracker.Outsider)
			w.ends("members launched")
		},
		"an outsider": func(_ *testing.T, w *policyWorld) {
			closes(w, reporter, tracker.Outsider)
			w.ends("members no_longer_matches", "others approval")
		},
		"a member who looks like an outsider": func(_ *testing.T, w *policyWorld) {
			closes(w, reporter, tracker.Trusted)
			w.ends("members launched", "others no_longer_matches")
		},
	}.play(t)
}

func TestCreateSetsTheNewCardsDueDate(t *testing.T) {
	t.Parallel()
	policyStories{"in the trigger's zone": func(t *testing.T, w *policyWorld) {
		on := trigger.EventFilter{To: "done", Zone: "America/Los_Angeles"} // where it is still 1999
		w.rule("next", trigger.SubscriptionSpec{On: on, Do: &trigger.CardAction{Create: &trigger.NewCard{Title: "Bins", Due: "7d"}}})
		w.change(maintainer, provider.Closed, "")()
		w.ends("next applied")
		created, err := w.Store.EventList(t.Context(), enginetest.Tenant, 2, 3)
		require.NoError(t, err)
		require.Equal(t, "2000-01-07", created[0].After.Due)
		require.Empty(t, w.card().Due)
	}}.play(t)
}
