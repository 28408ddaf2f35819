//go:build soak

package compat_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// dormancy is an installation of testdata/dormant.yaml.
type dormancy struct {
	*installation
	// ordinary is open at the import. It shows that each trigger works.
	ordinary *githubtest.Issue
	closed   []*githubtest.Issue
	expected []string
}

// A new replica imports closed items. One of 0.8.0 then works beside it, and alone.
func TestSoakDormantCardsBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	buildBinary()
	t.Run(string(release080), func(t *testing.T) {
		t.Parallel()
		previous := chaos.BuildRelease(t, string(release080))
		d := newDormancy(&installation{t: t, mongo: testdb.Store(t)})
		d.install(previous, "dormant.yaml")
		old := d.replica
		wait.Until(t, "the import", func() bool { return len(d.cardIDs("board=hello")) == 1 })

		d.serve(chaos.Binary, "new")
		d.turnOn("import_closed")
		old.Stop(t) // it may be the one that polls
		wait.Until(t, "the closed items", func() bool { return len(d.cardIDs("board=hello&column=done")) == len(d.closed) })
		dormant := d.cardIDs("board=hello&column=done")
		current := d.replica
		d.serve(previous, "old")
		d.ordinary.Close(githubtest.Me)
		d.expect("card.moved Ordinary", "state Ordinary", "timer Ordinary")

		current.Stop(t)
		d.workAlone()
		d.requireDormant(dormant)

		d.replica.Stop(t) // its sweep would lock none of them
		d.serve(chaos.Binary, "new")
		d.closed[0].Label("helper[bot]", "robot")
		d.ordinary.Label(githubtest.Me, "last")
		d.expect("card.labeled Ordinary")
		var hook trigger.HookSpec
		d.call(http.MethodGet, "hooks/github", "", &hook)
		assert.True(t, hook.ImportClosed, "after an edit by the release")
		d.call(http.MethodPost, "subscriptions/lock/run", `{"all":true}`, nil)
		for _, item := range d.closed {
			wait.Until(t, "the lock", item.Locked)
		}
		d.expect()
		d.requireDormant(dormant)
		d.run(previous, "fsck")
		d.run(chaos.Binary, "fsck")
	})
}

func newDormancy(in *installation) *dormancy {
	github := in.newGitHub()
	in.extraEnv = append(in.extraEnv, "GITHUB_TOKEN="+githubtest.Token, "GITHUB_SECRET=the secret of the connection")
	github.Clock(func() time.Time { return time.Now().Add(-time.Hour) })
	defer github.Clock(time.Now)
	repo := github.Repo("octo/hello")
	d := &dormancy{installation: in, ordinary: repo.Open(githubtest.Me, githubtest.IssueSpec{Title: "Ordinary"})}
	d.closed = []*githubtest.Issue{
		repo.Open(githubtest.Me, githubtest.IssueSpec{Title: "Issue"}),
		repo.OpenPull(githubtest.Me, githubtest.IssueSpec{Title: "Pull"}),
	}
	for _, item := range d.closed {
		item.Close(githubtest.Me)
	}
	return d
}

// turnOn sets an option of the connection.
func (d *dormancy) turnOn(option string) {
	var hook map[string]json.RawMessage
	d.call(http.MethodGet, "hooks/github", "", &hook)
	hook[option] = json.RawMessage("true")
	body, err := json.Marshal(hook)
	require.NoError(d.t, err)
	d.call(http.MethodPut, "hooks/github", string(body), nil)
}

// workAlone has the replica compare all cards with the open issues, sweep, start timers and poll.
func (d *dormancy) workAlone() {
	t := d.t
	d.turnOn("commands") // an edit starts the comparison
	hook, err := d.mongo.Hooks().Get(t.Context(), tenant, "github")
	require.NoError(t, err)
	wait.Until(t, "the comparison", func() bool {
		state, err := trigger.HookStateOf(t.Context(), d.mongo, tenant, trigger.HookComparisonID(hook.ID))
		return err == nil && state.Comparison != nil && state.Comparison.Revision == hook.Revision
	})
	d.call(http.MethodPost, "subscriptions/sweep/run", `{"all":true}`, nil)
	d.call(http.MethodPost, "subscriptions/state/run", `{"all":true}`, nil)
	d.call(http.MethodPost, "subscriptions", `{"name":"later","on":{"board":"hello"},"when":"card.finished","for":"1s",
		"do":{"create":{"board":"results","title":"later ${card.title}"}}}`, nil)
	d.closed[0].Label("other[bot]", "checked")
	d.ordinary.Label(githubtest.Me, "seen")
	d.expect("sweep Ordinary", "state Ordinary", "later Ordinary", "card.labeled Ordinary")

	// The documented exception: the release fires a trigger that names a bot for that bot's new change.
	d.closed[1].Label("helper[bot]", "robot")
	d.expect("bot Pull")
}

// expect waits for further cards on the board results, and fails if that has any others.
func (d *dormancy) expect(titles ...string) {
	d.t.Helper()
	d.expected = slices.Concat(d.expected, titles)
	require.EventuallyWithT(d.t, func(t *assert.CollectT) {
		var page struct{ Items []struct{ Title string } }
		d.call(http.MethodGet, "cards?board=results", "", &page)
		var found []string
		for _, card := range page.Items {
			found = append(found, card.Title)
		}
		assert.ElementsMatch(t, d.expected, found)
	}, time.Minute, 200*time.Millisecond)
}

func (d *dormancy) requireDormant(cardIDs []string) {
	t := d.t
	t.Helper()
	for _, id := range cardIDs {
		card, err := tracker.CardGet(t.Context(), d.mongo, tenant, id)
		require.NoError(t, err)
		require.True(t, card.IsDormant(), card.Title)
		require.Equal(t, "done", card.ColumnID, card.Title)
	}
	for _, item := range d.closed {
		require.True(t, item.Closed())
	}
}
