package providertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

var ownPullKinds = []tracker.Kind{
	tracker.KindPushed, tracker.KindApproved, tracker.KindChangesRequested, tracker.KindReviewed, tracker.KindPullClosed, tracker.KindMerged,
}

func TestOwnPullFiresEachEventOnce(t *testing.T) {
	t.Parallel()
	onEachForge(t, firesEachEventOnce)
}

func firesEachEventOnce(w *pullWorld) {
	w.begin()
	w.on("own", "", ownPullKinds...)
	w.on("new-draft", "card.pull_request.draft", tracker.KindCreated)
	w.on("ready", "!card.pull_request.draft")
	w.on("release", `card.pull_request.base == "release"`)
	w.on("landed", "card.pull_request.merged", tracker.KindMoved)
	w.subscribe("linked", trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{Kinds: ownPullKinds[1:]}})

	var p *proposedPull
	w.fires(func() { p = w.propose(proposal{branch: "fix", paths: []string{"fix"}, draft: true}) }, "new-draft", "own: opened")
	w.fires(func() { p.setDraft(false) }, "ready")
	w.fires(func() { p.review(tracker.VerdictChangesRequested) }, "own: changes_requested")
	w.fires(func() { p.push("fix", "test") }, "own: pushed")
	w.fires(p.outsiderApproves)
	w.fires(func() { p.review(tracker.VerdictCommented) }, "own: reviewed")
	w.fires(func() { p.retarget("release") }, "release", "own: retargeted")
	w.fires(func() { p.label("agent") }, "labeled")
	w.fires(func() { p.comment("/fix it") }, "commented")
	w.fires(func() { p.setClosed(true) }, "own: closed")
	w.fires(func() { p.setClosed(false) })
	w.fires(func() { p.review(tracker.VerdictApproved) }, "own: approved")
	w.fires(p.merge, "landed", "own: merged")
	w.fires(func() { p.comment("Thanks.") })

	card := w.cardOf(p)
	require.Equal(w.t, tracker.PullFields{Merged: true, Base: "release", Head: "fix", Additions: 2}, card.PullRequest)
	require.Empty(w.t, card.Links)
	require.Zero(w.t, w.fileReadings.Load(), "no trigger reads the files")
}

func TestOwnPullNeedsNoToken(t *testing.T) {
	t.Parallel()
	onEachForge(t, func(w *pullWorld) {
		w.begin()
		w.editHook(func(hook *trigger.Hook) { *hook.TokenField() = "" })
		w.on("own", "", ownPullKinds...)
		w.on("ready", "!card.pull_request.draft")
		w.rest()
		var p *proposedPull
		w.fires(func() { p = w.propose(proposal{paths: []string{"a"}, draft: true}) }, "own: opened")
		w.fires(func() { p.comment("/fix it") }, "commented")
		w.fires(func() { p.setDraft(false) }, "ready")
		w.fires(func() {
			w.courier.with(late, func() { p.push("a", "b") })
			time.Sleep(2 * time.Second)
			w.courier.with(repeated, func() { p.push("a", "b", "c") })
		}, "own: pushed")
		require.EqualValues(w.t, 3, w.cardOf(p).PullRequest.Additions)
		w.fires(p.merge, "own: merged")
	}, byWebhooks)
}

func (w *pullWorld) editHook(edit func(*trigger.Hook)) {
	hook, err := w.Mem.Hooks().Get(w.t.Context(), tenantID, hookID)
	require.NoError(w.t, err)
	edit(hook)
	hook.Revision++
	hook.UpdatedAt = w.Mem.Now()
	require.NoError(w.t, w.Mem.Hooks().Save(w.t.Context(), hook))
}

// rewrite changes a card without an event.
func (w *pullWorld) rewrite(p *proposedPull, edit func(*tracker.Card)) {
	_, err := board.New(w.Mem, zerolog.Nop()).Change(w.t.Context(), tenantID, w.cardOf(p).ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		edit(card)
		return card, nil, nil
	})
	require.NoError(w.t, err)
}

func TestOwnPullIsLearnedQuietly(t *testing.T) {
	t.Parallel()
	oldPull := func(w *pullWorld) *proposedPull {
		p := w.propose(proposal{paths: []string{"a"}})
		p.review(tracker.VerdictApproved)
		time.Sleep(catchUp)
		w.on("own", "", append(ownPullKinds, tracker.KindCreated, tracker.KindActivity)...)
		w.on("ready", "!card.pull_request.draft")
		return p
	}
	for name, learn := range map[string]func(*pullWorld) *proposedPull{
		"an import": func(w *pullWorld) *proposedPull {
			defer w.begin()
			return oldPull(w)
		},
		"the option is turned on": func(w *pullWorld) *proposedPull {
			w.Spec.PullRequests = false
			w.begin()
			defer w.editHook(func(hook *trigger.Hook) { hook.PullRequests = true })
			return oldPull(w)
		},
		"a card of 0.7.0": func(w *pullWorld) *proposedPull {
			w.begin()
			p := oldPull(w)
			w.rewrite(p, func(card *tracker.Card) {
				card.PullRequest = tracker.PullFields{}
				card.OwnPull = tracker.OwnPullMark{}
			})
			active := w.cardOf(p).LastActive()
			time.Sleep(time.Hour)
			require.Equal(w.t, active, w.cardOf(p).LastActive())
			return p
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEachForge(t, func(w *pullWorld) {
				p := learn(w)
				time.Sleep(catchUp)
				require.Equal(w.t, "main", w.cardOf(p).PullRequest.Base)
				require.Empty(w.t, w.firings())
				w.fires(func() { p.push("b") }, "own", "own: pushed")
			}, byWebhooks)
		})
	}
}

func TestActivePullNeverGoesStale(t *testing.T) {
	t.Parallel()
	onEachForge(t, neverGoesStale)
}

func neverGoesStale(w *pullWorld) {
	w.begin()
	idle := 5 * w.pause
	w.subscribe("stale", trigger.SubscriptionSpec{
		On: trigger.EventFilter{BoardID: boardID, Cards: trigger.CardsPullRequests},
		If: trigger.Conditions{LabelsNone: []string{"seen"}}, Idle: fmt.Sprint(idle.Seconds(), "s"),
		Do: &trigger.CardAction{AddLabels: []string{"seen"}}, Outsiders: trigger.OutsidersAllow,
	})
	p := w.propose(proposal{branch: "fix", paths: []string{"fix", "a"}, outsider: true})
	for _, activity := range []func(){
		func() { p.push("fix", "b") }, // which changes no field
		p.approve,
		p.reply,
		func() { p.setDraft(true) },
		func() {},
	} {
		time.Sleep(3 * w.pause)
		require.Empty(w.t, p.labels(), "%v\n%s", w.Kinds(w.t), w.Logs)
		activity()
	}
	time.Sleep(2 * w.pause)
	w.reaches(p.labels, "seen")
}

func TestOnlyTheAuthorAmongOutsidersIsActiveInAReview(t *testing.T) {
	t.Parallel()
	onEachForge(t, func(w *pullWorld) {
		w.begin()
		inside := w.propose(proposal{branch: "inside", paths: []string{"a"}})
		outside := w.propose(proposal{branch: "outside", paths: []string{"b"}, outsider: true})
		w.rest()
		w.on("active", "", tracker.KindActivity)
		w.on("own", "", ownPullKinds...)
		w.fires(inside.outsiderApproves)
		w.fires(outside.reply, "active")
		events := w.Events(w.t)
		require.False(w.t, events[len(events)-1].Account.IsZero(), "it stays an outsider's event")
	})
}

// The launches are those of 0.7.0, where only linked cards have the events of pull requests.
func TestOwnPullLeavesAgentsAlone(t *testing.T) {
	t.Parallel()
	onEachForge(t, func(w *pullWorld) {
		w.Spec.LinkPullRequests = true
		w.begin()
		for _, kind := range ownPullKinds[1:] {
			w.subscribe(tracker.NameFor(string(kind)), trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{Kinds: []tracker.Kind{kind}}})
		}
		w.fires(func() { w.open("one").label("agent") }, "labeled")
		var p *proposedPull
		w.fires(func() { p = w.propose(proposal{body: "Fixes #1", paths: []string{"a"}}) })
		w.fires(func() { p.review(tracker.VerdictChangesRequested) }, "pull-request-changes-requested")
		w.fires(func() { p.push("a", "b") })
		w.fires(func() { p.review(tracker.VerdictApproved) }, "pull-request-approved")
		w.fires(p.merge, "pull-request-merged")
		require.True(w.t, w.cardOf(p).PullRequest.Merged)
	})
}

func TestPullThatLinksItselfFiresOnce(t *testing.T) {
	t.Parallel()
	onEachForge(t, func(w *pullWorld) {
		w.Spec.LinkPullRequests = true
		w.begin()
		p := w.propose(proposal{paths: []string{"a"}})
		w.rest()
		w.on("own", "", ownPullKinds...)
		w.on("active", "", tracker.KindActivity)
		w.fires(func() { p.review(tracker.VerdictChangesRequested) }, "active", "own: changes_requested")
		w.rewrite(p, func(card *tracker.Card) { card.ReportLink(card.External.URL) })
		w.fires(func() { p.push("b") }, "active", "own: pushed")
		w.fires(func() { p.review(tracker.VerdictApproved) }, "active", "own")
	})
}
