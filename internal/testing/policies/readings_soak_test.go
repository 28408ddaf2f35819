//go:build soak

package policies

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// openOnGitea opens the items of tales on a real Gitea, and waits for the rules of the new pull requests.
func openOnGitea(t *testing.T, all []tale) (*stage, *server.Server, []*taleItem) {
	t.Helper()
	s := newStage(t, scene{policy: turnPolicy, tracker: gitea, feed: polls})
	s.site = giteaSite(t, giteatest.StartGitea(t), http.DefaultTransport)
	replica := s.startReplica(t.Context())
	s.connectForTales()
	items := s.openItems(all)
	for _, item := range items {
		wait.Until(t, "the label of a new pull request", func() bool { return item.pull == nil || item.read()["attention"] })
	}
	return s, replica, items
}

// awaitPushes waits for the entries of pushes, which Gitea writes in the background.
func (i *taleItem) awaitPushes(t *testing.T) {
	t.Helper()
	p := i.pull.(*giteaPull)
	_, head := p.Head(t)
	wait.Until(t, "the entry of the push", func() bool {
		var timeline []struct{ Body string }
		p.Do(t, mona, http.MethodGet, "/timeline", nil, &timeline)
		return hasAnyOf(fmt.Sprint(timeline), head)
	})
}

func TestSoakGiteaKeepsTheOrderAfterARestart(t *testing.T) {
	all, endings := turnTales()
	s, replica, items := openOnGitea(t, all)
	replica.Stop()
	for i, tale := range all {
		for _, step := range tale.steps {
			items[i].do(step)
			items[i].awaitPushes(t)
		}
	}
	for _, item := range items {
		item.do(step{by: otherBot, does: "+low"})
	}

	s.startReplica(t.Context())

	wait.Until(t, "the last step of each tale", func() bool {
		return len(slices.DeleteFunc(s.Events(t), func(e trigger.Event) bool { return !slices.Contains(e.Added, "low") })) == len(all)
	})
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		rows, err := s.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 1000})
		require.NoError(c, err)
		require.False(c, slices.ContainsFunc(rows, func(row trigger.Effect) bool { return row.State.Live() }), "a row is still live")
		for i, item := range items {
			want := maps.Clone(endings[i])
			want["low"] = true
			assert.Equal(c, want, item.read(), "%s", all[i])
		}
	}, 2*time.Minute, time.Second)
}

func TestSoakGiteaEntriesKeepItemsOpen(t *testing.T) {
	all := append([]tale{{onPull: true}, {onPull: true}, {onPull: true}}, make([]tale, 5)...)
	s, _, items := openOnGitea(t, all)
	on := func(n int) *giteaIssue { return items[n].issue.(*giteaIssue) }
	review := on(1).Review(t, mona, giteatest.RequestChanges, "Add a test.")
	for _, item := range items {
		item.do(step{by: otherBot, does: warns})
	}
	warned := time.Now()
	wait.Until(t, "the end of the edit", func() bool { return time.Since(warned) > 2*window.Skew })

	repo := on(0).Repo
	repo.Do(t, outsider, http.MethodPost, repo.Path(fmt.Sprintf("pulls/%d/requested_reviewers", on(0).Number)), object{"reviewers": listOf(mona)}, nil)
	on(1).Dismiss(t, review)
	on(3).Do(t, mona, http.MethodPost, "/pin", nil, nil)
	on(4).Do(t, mona, http.MethodPost, "/times", object{"time": 60}, nil)
	on(5).Edit(t, mona, object{"ref": "main"})
	other := repo.Open(t, mona, "Another issue")
	other.BlockBy(t, mona, on(6).Issue)
	// Neither of these is an answer.
	items[2].pull.(*giteaPull).RenameBase(t, "trunk")
	other.Comment(t, mona, fmt.Sprint("See #", on(7).Number))
	s.startClosing()

	require.EventuallyWithT(t, func(c *assert.CollectT) {
		for n, item := range items {
			got, abandoned := item.read(), n == 2 || n == 7
			assert.Equal(c, abandoned, got["stale"], "item %d is stale", n)
			assert.Equal(c, abandoned, got[closed], "item %d is closed", n)
		}
	}, 2*time.Minute, time.Second)
}
