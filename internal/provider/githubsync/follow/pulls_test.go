package follow

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	enginelinks "github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (w *world) connectLinking() *githubtest.Repo {
	w.connect(func(h *trigger.HookSpec) {
		h.Repositories = []string{"octo/hello"}
		h.LinkPullRequests = true
	})
	return w.Repo("octo/hello")
}

func (w *world) merges() []string {
	events, _ := w.events(0)
	return slices.DeleteFunc(events, func(e string) bool { return !strings.HasPrefix(e, string(tracker.KindMerged)) })
}

func closing(text string) githubtest.IssueSpec { return githubtest.IssueSpec{Body: text} }

func TestPollingFindsMerges(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		repo := w.connectLinking()
		issues := repo.Fill(4, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{} })
		ancient := repo.OpenPull("mona", closing("Closes #4"))
		ancient.Merge("mona")
		first := repo.OpenPull("mona", closing("Closes #1"))
		w.pass(time.Hour)
		r := w.poller()
		r.run(time.Second)
		links := enginelinks.Links{Store: r, Board: r.Board}
		linked := func(pull *githubtest.Issue) int {
			cards, err := links.Cards(t.Context(), tenant, pull.URL())
			require.NoError(t, err)
			return len(cards)
		}
		require.Equal(t, 1, linked(first), "it was open before the import")

		first.Merge("lisa", issues[0])
		repo.OpenPull("mona", closing("Closes #2")).Merge("queue[bot]") // between two polls
		edited := repo.OpenPull("eve", closing(""))
		edited.Merge("mona")
		w.pass(2 * time.Second)
		edited.Edit("eve", "Mine", "Closes #3")
		ancient.Comment("mona", "Thanks")
		r.run(50 * time.Second)
		want := []string{"pull_request.merged by lisa", "pull_request.merged by queue[bot]"}
		require.Equal(t, want, w.merges())
		require.Zero(t, linked(edited))
		require.Equal(t, 1, linked(ancient))

		// The merge's webhook comes late.
		_, err := links.TrackPull(t.Context(), tenant, &tracker.PullRequest{URL: first.URL(), State: tracker.PullMerged, Closes: []string{issues[0].URL()}})
		require.NoError(t, err)
		require.Equal(t, want, w.merges())
		require.Empty(t, w.follow().Problem)
	})
}

func TestAMergeFiresOnceAfterAnyCrash(t *testing.T) {
	t.Parallel()
	for steps := int64(1); ; steps++ {
		w := newWorld(t, newMem())
		repo := w.connectLinking()
		repo.Fill(2, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{} })
		survivor := w.replica("r1", forever)
		survivor.rounds()
		repo.OpenPull("mona", closing("Closes #1, closes #2")).Merge("lisa")
		w.pass(provider.PollEveryDefault)
		dying := w.replica("r2", steps)
		_ = dying.scheduler.Round(dying.ctx)
		w.pass(provider.PollEveryDefault)
		survivor.rounds()
		require.Len(t, w.merges(), 2, "killed after %d steps", steps)
		if dying.ctx.Err() == nil {
			require.Greater(t, steps, int64(8))
			return
		}
	}
}
