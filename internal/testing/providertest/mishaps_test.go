package providertest

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// protect adds a timer that spares the cards with some labels.
func (w giteaWorld) protect(name string, labels ...string) {
	w.subscribe(name, trigger.SubscriptionSpec{
		BotID: servertest.BotID, On: trigger.EventFilter{BoardID: boardID}, If: trigger.Conditions{LabelsNone: labels}, Idle: "60d",
	})
}

func (w giteaWorld) pausedWhy(name string) string {
	s, err := w.Mem.Subscriptions().Get(w.t.Context(), tenantID, name)
	require.NoError(w.t, err)
	return s.PausedWhy
}

// missedBefore stores the first proof that a card's issue is gone, as of a minute ago.
func (w giteaWorld) missedBefore(title string) {
	proof := &trigger.Receipt{TenantID: tenantID, ID: "missing/" + w.card(title).ID, Revision: 1, At: w.Mem.Now().Add(-time.Minute)}
	require.NoError(w.t, w.Mem.Receipts().Save(w.t.Context(), proof))
}

func TestAVanishedLabelPausesItsRules(t *testing.T) {
	t.Parallel()
	for name, learn := range map[string]func(giteaWorld, oldIssue){
		"comparison": func(w giteaWorld, _ oldIssue) { w.compare() },
		"poll": func(w giteaWorld, issue oldIssue) {
			issue.label("agent")
			w.poll(map[string]int{"one: labeled": 1})
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachBacklog(t, func(t *testing.T, b backlog) {
				issue := b.open("one", "pinned", "security", "stays")
				w := b.connect(t)
				w.protect("renamed", "pinned", "stays")
				w.protect("deleted", "security", "stays")
				w.protect("prepared", "pinned", "keep open")
				w.protect("other", "stays")
				b.renameLabel("pinned", "keep open")
				b.deleteLabel("security")
				learn(w, issue)
				require.Contains(t, w.pausedWhy("renamed"), `"pinned" was renamed to "keep open"`)
				require.Contains(t, w.pausedWhy("deleted"), `"security" no longer exists`)
				require.Empty(t, w.pausedWhy("prepared"))
				require.Empty(t, w.pausedWhy("other"))
				require.Contains(t, w.call(http.MethodGet, "status", ""), `"kind":"subscription_paused","severity":"warning"`)
			})
		})
	}
}

func TestAWebhookRevealsAVanishedLabel(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	labels := []string{"removed", "deleted"}
	issue := repo.Fill(1, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{Title: "one", Labels: labels} })[0]
	spec := trigger.HookSpec{Provider: "github", Server: gh.URL, Repositories: []string{repo.Name}}
	w := backlog{Subject: Subject{Spec: spec, Token: githubtest.Token}}.connect(t)
	for _, label := range labels {
		w.protect(label, label)
	}
	gh.Hook(repo.Name, w.request(Webhook{}).URL.String(), Secret, "issues")
	issue.Unlabel("mona", "removed")
	repo.DeleteLabel("mona", "deleted")
	w.await(func() bool { return len(w.card("one").Labels) == 0 })
	require.Contains(t, w.pausedWhy("deleted"), "no longer exists")
	require.Empty(t, w.pausedWhy("removed"))
}

func TestOneProofRemovesNoCard(t *testing.T) {
	eachBacklog(t, func(t *testing.T, b backlog) {
		issue := b.open("one")
		w := b.connect(t)
		issue.remove()
		if b.Spec.Provider == "linear" { // its polls find the trash too
			w.forget()
		}
		w.compare()
		require.NotNil(t, w.card("one"))
		require.WithinDuration(t, time.Now(), w.state(trigger.HookFollowID(hookID)).Follow.NextAt, time.Minute+time.Second)
		if b.Spec.Provider == "linear" { // the reading before a write reports the trash
			return
		}
		w.edit("one", tracker.Edit{Column: "done"})
		w.await(func() bool { return len(w.awaitRow("", trigger.StatePending).Errors) > 0 })
		require.Contains(t, w.awaitRow("", trigger.StatePending).Errors[0].Message, "seems to be deleted")
		require.NotNil(t, w.card("one"))
	})
}

func TestAnOpenIssueGetsItsRemovedCardBack(t *testing.T) {
	eachBacklog(t, func(t *testing.T, b backlog) {
		b.open("removed", "agent")
		b.open("deleted")
		w := b.connect(t)
		w.call(http.MethodDelete, "cards/"+w.card("deleted").ID, "")
		w.missedBefore("removed")
		cards := inbound.Cards{Store: w.Mem, Board: engine.NewBoard(w.Mem, zerolog.Nop())}
		_, err := inbound.RemoveIfProven(t.Context(), &cards, w.hook(), w.card("removed"), "")
		require.NoError(t, err)
		require.Nil(t, w.card("removed"))

		require.Empty(t, w.compare())
		require.NotNil(t, w.card("removed"))
		require.Equal(t, []string{"agent"}, w.card("removed").Labels)
		require.Nil(t, w.card("deleted"), "a person has deleted it")
		require.Empty(t, w.fired())

		w.call(http.MethodDelete, "cards/"+w.card("removed").ID, "")
		w.compare()
		require.Nil(t, w.card("removed"))
	})
}

func (w giteaWorld) incidents() []ops.Incident {
	health := ops.Health{Store: w.Mem, Served: true, Config: func(ctx context.Context, _ string) ([]ops.Trouble, error) {
		return ops.HookTroubles(ctx, w.Mem, []trigger.Hook{*w.hook()})
	}}
	list, err := health.Incidents(w.t.Context(), tenantID, nil)
	require.NoError(w.t, err)
	return list
}

func TestANoteHidesNoOutage(t *testing.T) {
	t.Parallel()
	b := linearBacklog(t)
	b.open("one")
	w := b.connect(t)
	b.narrow()
	w.compare()
	notes := w.incidents()
	require.Len(t, notes, 1)
	require.Contains(t, notes[0].Summary, "can't sync some issues")

	w.beforeRequests(func(r *http.Request) error {
		r.Header.Set("Authorization", "expired")
		return nil
	})
	w.pollOnce()
	require.Contains(t, w.incidents(), notes[0])
	outages := slices.DeleteFunc(w.incidents(), func(in ops.Incident) bool { return in.ID == notes[0].ID })
	require.Len(t, outages, 1)
	require.Contains(t, outages[0].Summary, "no longer accepts the token")
}

func TestLosingAllRepositoriesIsAnOutage(t *testing.T) {
	eachBacklog(t, func(t *testing.T, b backlog) {
		w := b.connect(t)
		w.beforeRequests(func(*http.Request) error {
			return &trigger.LaunchError{Message: "not found", Status: http.StatusNotFound, Permanent: true, Definite: true}
		})
		w.pollOnce()
		require.Len(t, w.incidents(), 1)
		require.Contains(t, w.incidents()[0].Summary, "can't sync with its tracker")
	})
}

func TestRulesSkipAnArchivedRepository(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	for _, name := range []string{"active", "archived"} {
		gh.Repo("octo/"+name).Fill(1, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{Title: name} })
	}
	spec := trigger.HookSpec{Provider: "github", Server: gh.URL, Repositories: []string{"octo/*"}}
	w := backlog{Subject: Subject{Spec: spec, Token: githubtest.Token}}.connect(t)
	gh.Repo("octo/archived").Archive("mona")
	w.compare()
	require.Equal(t, 1, strings.Count(w.call(http.MethodGet, "status", ""), "octo/archived: it is archived"))

	timer := trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{BoardID: boardID, To: "backlog"}, For: "1s"}
	sweep := match.Stored(&trigger.Subscription{SubscriptionSpec: timer})
	for title, want := range map[string]bool{"active": true, "archived": false} {
		card, err := tracker.CardGet(t.Context(), w.Mem, tenantID, w.card(title).ID)
		require.NoError(t, err)
		event := sweep.SweepEvent(&trigger.Sweep{At: w.Mem.Now()}, card)
		require.Equal(t, want, sweep.SweepVerdict(&event, card).Fires, title)
	}
	const file = `{"dry_run": true, "file": "triggers: [{name: later, on: {board: ` + boardID + `, to: backlog}, for: 1h, do: {comment: Hi}}]"}`
	require.Contains(t, w.call(http.MethodPost, "apply", file), "timers: 1 card waits")
	w.subscribe("timer", timer)
	require.Equal(t, w.card("active").ID, w.awaitRow("timer", trigger.StateDone).CardID)
	w.await(func() bool { return time.Until(w.awaitRow("timer", trigger.StateWaiting).AnnounceAt) > 30*time.Second })
}
