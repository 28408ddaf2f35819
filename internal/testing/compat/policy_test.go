package compat_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// policyReleases are those that have policies and dormant cards.
var policyReleases = []release{release090, release0100, release0110, release0120}

// policy is an installation of testdata/policy.yaml with a paused policy and a dormant card.
type policy struct {
	*installation
	// closed is the issue of the dormant card.
	closed *githubtest.Issue
}

// This version knows which triggers a release's policy owns and has paused, and which card is dormant.
func TestCompat_StoredPolicy(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	buildBinary()
	for _, r := range policyReleases {
		for _, store := range []string{"file", "mongo"} {
			t.Run(store+"/"+string(r), func(t *testing.T) {
				t.Parallel()
				in := &installation{t: t}
				left := restore(in, recording{r, "policy", store}, time.Minute, readPolicy)
				p := newPolicy(in, left.Dormant.OpenedAt)
				p.serve(chaos.Binary, "new")
				p.finish(left)
			})
		}
	}
}

// newPolicy gives an installation its GitHub, with an open and a closed issue.
func newPolicy(in *installation, openedAt time.Time) *policy {
	github := in.newGitHub()
	in.extraEnv = append(in.extraEnv, "GITHUB_TOKEN="+githubtest.Token, "GITHUB_SECRET=the secret of the connection")
	github.Clock(func() time.Time { return openedAt })
	defer github.Clock(time.Now)
	repo := github.Repo("octo/hello")
	repo.Open(githubtest.Me, githubtest.IssueSpec{Title: "Open"})
	closed := repo.Open(githubtest.Me, githubtest.IssueSpec{Title: "Closed", Labels: []string{"watched"}})
	closed.Close(githubtest.Me)
	return &policy{installation: in, closed: closed}
}

// pausedPolicy is what a release has left. The baselines have its JSON, so it may only gain fields.
type pausedPolicy struct {
	Triggers    []trigger.Subscription
	Held, Timer trigger.Effect
	Dormant     *tracker.Card
	HookStates  []trigger.HookState
}

// readPolicy fails unless the policy has a held action and a timer, and the closed issue's card is dormant.
func readPolicy(t *testing.T, store trigger.Store) (left pausedPolicy) {
	t.Helper()
	ctx := t.Context()
	onlyRow := func(state trigger.State) trigger.Effect {
		rows, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: state}, Limit: 100})
		require.NoError(t, err)
		require.Len(t, rows, 1, state)
		return rows[0]
	}
	left.Held = onlyRow(trigger.StateHeld)
	left.Timer = onlyRow(trigger.StateWaiting)
	var err error
	left.Triggers, err = store.Subscriptions().List(ctx, tenant)
	require.NoError(t, err)
	for _, s := range left.Triggers {
		require.Equal(t, "housekeeping", s.Policy, s.Name())
	}
	left.HookStates, err = store.HookStates().List(ctx, tenant)
	require.NoError(t, err)

	page, err := store.CardList(ctx, tracker.CardListParams{TenantID: tenant, BoardID: left.Triggers[0].On.BoardID, ColumnID: "done", Limit: 100})
	require.NoError(t, err)
	require.Len(t, page.Cards, 1)
	left.Dormant, err = tracker.CardGet(ctx, store, tenant, page.Cards[0].ID)
	require.NoError(t, err)
	require.True(t, left.Dormant.IsDormant(), "the closed issue's card is dormant")
	return left
}

// finish renames a trigger, resumes the policy, sweeps, and wakes the dormant card. Nothing else may fire.
func (p *policy) finish(left pausedPolicy) {
	t := p.t
	p.apply("--check", p.editedCopy("policy.yaml"))
	p.apply(p.editedCopy("policy.yaml", "name: original", "name: renamed"))
	paused, disabled := p.stopped()
	assert.ElementsMatch(t, []string{"lock", "renamed", "separate", "sweep", "timer"}, paused)
	assert.Equal(t, []string{"original"}, disabled, "the policy owns the trigger that its file has dropped")
	assert.Empty(t, p.results(), "the pause still holds the action")

	p.call(http.MethodPost, "policies/housekeeping/resume", `{}`, nil)
	paused, _ = p.stopped()
	assert.Equal(t, []string{"separate"}, paused, "a separate pause outlasts that of the policy")
	p.call(http.MethodPost, "subscriptions/sweep/run", `{"all":true}`, nil)
	want := []string{"labeled Local", "sweep Local", "sweep Open"}
	p.awaitResults(want)
	p.call(http.MethodPost, "subscriptions/lock/run", `{"all":true}`, nil)
	wait.Until(t, "the dormant card's lock", p.closed.Locked)
	assert.Equal(t, []waitingLaunch{{ID: left.Timer.ID, DueAt: left.Timer.DueAt.UTC()}}, p.waiting(), "the only timer keeps its time")

	p.call(http.MethodPost, "subscriptions", `{"name":"bot","on":{"board":"hello","kinds":["card.labeled"],"actors":["helper[bot]"]},
		"do":{"create":{"board":"results","title":"bot ${card.title}"}}}`, nil)
	p.closed.Label("helper[bot]", "robot") // it leaves the card dormant, and so fires nothing
	wait.Until(t, "the bot's label", func() bool { return len(p.cardIDs("board=hello&label=robot")) == 1 })
	p.closed.Label(githubtest.Me, "seen")
	want = append(want, "labeled Closed")
	p.awaitResults(want)
	assert.ElementsMatch(t, want, p.results())
	p.replica.Stop(t)
	p.run(chaos.Binary, "fsck")
}

// stopped returns the names of the paused triggers, and of the disabled ones.
func (p *policy) stopped() (paused, disabled []string) {
	var page api.Page[api.Subscription]
	p.call(http.MethodGet, "subscriptions", "", &page)
	for _, item := range page.Items {
		switch {
		case item.Disabled:
			disabled = append(disabled, item.Name)
		case item.Paused:
			paused = append(paused, item.Name)
		}
	}
	return paused, disabled
}
