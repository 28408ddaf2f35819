package server

import (
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// withGitHub lets the replica reach the stand-in for GitHub, and start its workflows.
func withGitHub(t *testing.T) option {
	t.Helper()
	launcher := launch.New(launch.HTTPParams{Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	t.Cleanup(launcher.Close)
	return func(_ *bundle, p *Params) { p.Launcher, p.GitHub = launcher, launcher.HTTP() }
}

// connect gives the hook a token, and lets an organization send it all webhooks.
func (b *bundle) connect(t *testing.T, gh *githubtest.GitHub, edit func(*trigger.Hook)) {
	t.Helper()
	token, err := b.Sealer.Seal(trigger.HookOwner("acme", servertest.HookID), []byte(githubtest.Token))
	require.NoError(t, err)
	b.editHook(t, func(h *trigger.Hook) {
		h.Server, h.Token = gh.URL, token
		edit(h)
	})
	gh.Hook("octo", b.URL+"/v1/tenants/acme/hooks/"+servertest.HookID, servertest.HookSecret)
	gh.Wait()
}

// setupWithWorker is setup with a running engine, but without the follower.
func setupWithWorker(t *testing.T) *bundle {
	t.Helper()
	b := setup(t, withGitHub(t), func(_ *bundle, p *Params) {
		p.Timing.Poll = 20 * time.Millisecond
		p.Timing.RetryBase = 10 * time.Millisecond
		p.Settled = nil
		p.Timing.RetryCap = 100 * time.Millisecond
	})
	require.NoError(t, b.server.engine.Start(t.Context()))
	t.Cleanup(b.server.engine.Stop)
	return b
}

// lookUps returns the rows of webhooks that are not applied yet.
func (b *bundle) lookUps(t *testing.T) []trigger.Effect {
	t.Helper()
	rows, err := b.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", Limit: 1000})
	require.NoError(t, err)
	return slices.DeleteFunc(rows, func(row trigger.Effect) bool {
		scheduled := row.NotBefore.Sub(b.Mem.Now()) > tracker.ChecksDelayMax/2 && len(row.Errors) == 0
		return !row.IsDelivery() || row.State == trigger.StateDone || scheduled
	})
}

// lookedUp waits until the webhooks that GitHub sends are applied.
func (b *bundle) lookedUp(t *testing.T, gh *githubtest.GitHub) {
	t.Helper()
	gh.Wait()
	require.Eventually(t, func() bool { return len(b.lookUps(t)) == 0 }, servertest.Wait, servertest.Tick)
}

func TestACardFollowsItsStatusOnTheProject(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo, project := gh.Repo("octo/hello"), gh.Project("octo", "Plan", "Todo", "Done", "Later")
	b := setupWithWorker(t)
	token := b.token(t, "acme")
	p, err := githubapi.New(b.Client.Transport, gh.URL, githubtest.Token).Project(t.Context(), project.URL)
	require.NoError(t, err)
	follow := &trigger.HookFollow{Project: project.URL, ProjectID: p.ID, StatusFieldID: p.StatusFieldID}
	for i, column := range []string{"todo", "done"} {
		follow.Statuses = append(follow.Statuses, trigger.HookStatus{ID: p.Statuses[i].ID, Name: p.Statuses[i].Name, Column: column})
	}
	b.connect(t, gh, func(h *trigger.Hook) { h.Project = project.URL })
	issue := repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	b.lookedUp(t, gh)
	require.Contains(t, b.newest(t, token, "issues.opened").Why, "added to the connection's project")
	project.Add("mona", issue)
	b.lookedUp(t, gh)
	require.Contains(t, b.newest(t, token, "projects_v2_item.created").Why, "not been read yet")

	require.NoError(t, b.Mem.HookStates().Save(t.Context(), &trigger.HookState{TenantID: "acme", ID: trigger.HookFollowID(servertest.HookID), Revision: 1, At: b.Mem.Now(), Follow: follow}))
	project.Move("mona", issue, "Done")
	b.lookedUp(t, gh)
	require.Equal(t, "accepted", b.newest(t, token, "projects_v2_item.edited").Status)
	cards, err := b.Mem.CardList(t.Context(), tracker.CardListParams{TenantID: "acme", Limit: 10})
	require.NoError(t, err)
	require.Len(t, cards.Cards, 1)
	require.Equal(t, []string{"done", "A bug"}, []string{cards.Cards[0].ColumnID, cards.Cards[0].Title})

	project.Move("mona", issue, "Todo")
	b.lookedUp(t, gh)
	events := b.Events(t)
	last := events[len(events)-1]
	require.Equal(t, []string{"card.moved", "done", "todo", "mona"}, []string{string(last.Kind), last.FromColumn, last.ToColumn, last.Actor.ID})

	t.Log("GitHub returned an unexpected response")
	gh.Down(true)
	project.Move("mona", issue, "Done")
	gh.Wait()
	require.Equal(t, "accepted", b.newest(t, token, "projects_v2_item.edited").Status)
	require.Eventually(t, func() bool {
		return slices.ContainsFunc(b.lookUps(t), func(row trigger.Effect) bool { return len(row.Errors) > 0 })
	}, servertest.Wait, servertest.Tick)
	require.Len(t, b.Events(t), len(events))
	gh.Down(false)
	b.lookedUp(t, gh)
	require.Equal(t, "done", b.Events(t)[len(events)].ToColumn, "the retry needs no redelivery")

	t.Log("a status that has no column yet, and a pull request")
	project.Move("mona", issue, "Later")
	b.lookedUp(t, gh)
	events = b.Events(t)
	require.Equal(t, "later", events[len(events)-1].ToColumn)
	project.Add("mona", repo.OpenPull("mona", githubtest.IssueSpec{Title: "A mend"}))
	b.lookedUp(t, gh)
	require.Contains(t, b.newest(t, token, "projects_v2_item.created").Why, "set pull_requests")
	project.Add("mona", gh.Repo("eve/lib").Open("eve", githubtest.IssueSpec{Title: "A bug upstream"}))
	b.lookedUp(t, gh)
	require.Contains(t, b.newest(t, token, "projects_v2_item.created").Why, "add eve/lib")
	require.Len(t, b.Events(t), len(events))
}

// An old issue is put on the project, and then moved. The webhook of the first comes late, and that of the
// second is lost.
func TestAMoveThatOnlyAnEarlierWebhookShows(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	gh.Clock(func() time.Time { return time.Now().Add(-time.Minute) })
	issue, project := gh.Repo("octo/hello").Fill(1, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{Title: "Old"} })[0], gh.Project("octo", "Plan", "Todo", "Done")
	b := setupWithWorker(t)
	p, err := githubapi.New(b.Client.Transport, gh.URL, githubtest.Token).Project(t.Context(), project.URL)
	require.NoError(t, err)
	require.NoError(t, b.Mem.HookStates().Save(t.Context(), &trigger.HookState{
		TenantID: "acme", ID: trigger.HookFollowID(servertest.HookID), Revision: 1, At: b.Mem.Now(), Follow: &trigger.HookFollow{
			Project: project.URL, ProjectID: p.ID, StatusFieldID: p.StatusFieldID,
			Statuses: []trigger.HookStatus{{ID: p.Statuses[0].ID, Name: "Todo", Column: "todo"}, {ID: p.Statuses[1].ID, Name: "Done", Column: "done"}},
		},
	}))
	b.connect(t, gh, func(h *trigger.Hook) { h.Project = project.URL })
	gh.Hold()
	project.Add("mona", issue)
	project.Move("mona", issue, "Done")
	require.Equal(t, http.StatusAccepted, gh.Held()[0].Send())
	b.lookedUp(t, gh)
	events := b.Events(t)
	last := events[len(events)-1]
	require.Equal(t, []string{"card.moved", "done", "mona"}, []string{string(last.Kind), last.ToColumn, last.Actor.ID})
}

// Anybody can install a public GitHub App.
func TestWhereTheAppIsInstalled(t *testing.T) {
	t.Parallel()
	b := setup(t)
	installed := func(by string) inbound.Answer {
		return b.deliver(t, delivery{event: "installation", body: marshal(t, map[string]any{
			"action": "created", "installation": map[string]any{"account": map[string]any{"login": by}},
		})}).hook(t)
	}
	for _, edit := range []func(*trigger.Hook){
		func(h *trigger.Hook) { h.Repositories = []string{"octo/hello"} },
		func(h *trigger.Hook) { h.Repositories, h.Project = nil, "https://github.com/orgs/octo/projects/1" },
	} {
		b.editHook(t, edit)
		require.Equal(t, inbound.Answer{Status: "accepted"}, installed("Octo"))
		stranger := installed("eve")
		require.Equal(t, "ignored", stranger.Status)
		require.Contains(t, stranger.Reason, "add eve/*")
	}
}

// newest waits until the list of deliveries is written, and returns the latest one of an event.
func (b *bundle) newest(t *testing.T, token, event string) (d trigger.HookDelivery) {
	t.Helper()
	b.server.webhooks.Flush(t.Context())
	for _, d := range b.latest(t, token, -1) {
		if d.Event == event {
			return d
		}
	}
	t.Fatal("no delivery of " + event)
	return d
}

// The end of a workflow that triggerd has started is known with GitHub's webhook.
func TestAWorkflowEndsWithItsWebhook(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	repo.AddWorkflow(githubtest.Workflow{File: "ship.yml"})
	b := start(t, withGitHub(t))
	secret, err := b.Sealer.Seal(trigger.BotOwner("acme", "shipper"), []byte(githubtest.Token))
	require.NoError(t, err)
	require.NoError(t, b.Mem.Bots().Save(t.Context(), &trigger.Bot{TenantID: "acme", ID: "shipper", Revision: 1, Secret: secret, BotSpec: trigger.BotSpec{
		Kind: trigger.BotGitHub, URL: gh.URL, GitHub: trigger.GitHubSpec{Repository: "octo/hello", Workflow: "ship.yml", Ref: "main"},
	}}))
	require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), &trigger.Subscription{
		TenantID: "acme", ID: "ship", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: "shipper", On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated}}},
	}))
	b.connect(t, gh, func(*trigger.Hook) {})
	repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	servertest.Recv(t, b.Settled)
	row := func() trigger.Effect {
		rows, err := b.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", EffectFilter: trigger.EffectFilter{SubscriptionID: "ship"}, Limit: 10})
		require.NoError(t, err)
		require.Len(t, rows, 1)
		return rows[0]
	}
	require.Equal(t, trigger.StateRunning, row().State)
	repo.SetRun(repo.Runs()[0].ID, "completed", "success")
	b.lookedUp(t, gh)
	require.Equal(t, trigger.OutcomeSucceeded, row().Outcome)
}

// exampleOf returns a real delivery, with changes.
func exampleOf(t *testing.T, event, action string, changes map[string]any) delivery {
	t.Helper()
	all := examples(t, npm.GitHubCom)
	at := slices.IndexFunc(all, func(e example) bool { return e.event == event && e.action == action })
	require.GreaterOrEqual(t, at, 0)
	fields := all[at].fields(t)
	for path, v := range changes {
		in, keys := any(fields), strings.Split(path, ".")
		for _, key := range keys[:len(keys)-1] {
			if list, ok := in.([]any); ok {
				in = list[0]
			}
			in = in.(map[string]any)[key]
		}
		if list, ok := in.([]any); ok {
			in = list[0]
		}
		in.(map[string]any)[keys[len(keys)-1]] = v
	}
	return delivery{event: event, body: marshal(t, fields)}
}

// Checks and reviews are events of the pull request's card, which they leave as it is.
func TestWhatHappensAroundAPullRequest(t *testing.T) {
	t.Parallel()
	b := setup(t)
	check := func(changes map[string]any) inbound.Answer {
		return b.deliver(t, exampleOf(t, "check_run", "completed", changes)).hook(t)
	}
	none := "it belongs to no pull request that has a card"
	require.Equal(t, none, check(nil).Reason)
	require.Contains(t, b.deliver(t, exampleOf(t, "pull_request", "opened", nil)).hook(t).Reason, "set pull_requests")
	b.editHook(t, func(h *trigger.Hook) { h.PullRequests, h.AppID, h.Repositories = true, 7, []string{"codertocat/*"} })
	opened := b.deliver(t, exampleOf(t, "pull_request", "opened", nil)).hook(t)
	require.Equal(t, "card.created", opened.Event)
	card := func() *tracker.Card {
		c, err := tracker.CardGet(t.Context(), b.Mem, "acme", opened.CardID)
		require.NoError(t, err)
		return c
	}
	was := card()

	require.Equal(t, inbound.Answer{Status: "accepted", CardID: opened.CardID, Event: "github.check_run", Seq: 2}, check(nil))
	check(nil) // the same, redelivered
	require.Equal(t, none, check(map[string]any{"check_run.pull_requests.base.repo.id": 1}).Reason, "a pull request of another repository")
	require.Equal(t, "triggerd created this check", check(map[string]any{"check_run.app.id": 7}).Reason)
	require.Equal(t, "the delivery's action is not used", b.deliver(t, exampleOf(t, "check_run", "created", nil)).hook(t).Reason)
	require.Equal(t, http.StatusBadRequest, b.deliver(t, exampleOf(t, "check_run", "completed", map[string]any{"check_run.html_url": "javascript:alert(1)"})).Status)
	require.Equal(t, was, card())
	for i, by := range []string{"COLLABORATOR", "CONTRIBUTOR"} {
		bot := map[string]any{"review.id": i + 1, "review.state": "APPROVED", "review.author_association": by, "sender.type": "Bot", "sender.login": "reviewer[bot]"}
		require.Equal(t, "github.review", b.deliver(t, exampleOf(t, "pull_request_review", "submitted", bot)).hook(t).Event)
	}

	events := b.Events(t)
	require.Equal(t, []tracker.Kind{tracker.KindCreated, tracker.KindCheckRun, tracker.KindReview, tracker.KindPlanningChanged, tracker.KindReview}, b.Kinds(t))
	require.Equal(t, "Octocoders-linter", events[1].Notice.Name)
	require.Contains(t, []string{"failure", "success"}, events[1].Notice.Result)
	require.Equal(t, "approved", events[2].Notice.Result)
	require.Equal(t, "commented", events[4].Notice.Result, "strangers can't approve")
	require.Equal(t, tracker.ActorBot, events[2].Actor.Kind)
	require.True(t, events[3].IsActivity(), "the review's author is a trusted person")

	t.Log("many at the same time")
	was = card()
	for i := range 2 * tracker.PendingMax {
		require.Equal(t, "accepted", check(map[string]any{"check_run.id": i + 1}).Status)
	}
	require.Equal(t, was, card())
}
