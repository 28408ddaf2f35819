package follow

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnEmbeddersApplyGetsEachMissedChange(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		issue := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "one"})
		w.pass(time.Hour)
		w.connect(repositories("octo/hello"))
		r := w.replica("a", forever)
		var got []string
		r.Apply = func(ctx context.Context, hook *trigger.Hook, id string, d *github.IssueDelivery) (*tracker.BoardEvent, error) {
			got = append(got, d.Action+" by "+d.Sender.Login)
			return r.cards().Apply(ctx, hook, id, d)
		}
		r.rounds()
		w.pass(time.Minute)

		issue.Label("mona", "bug")
		w.pass(10 * time.Minute)
		r.rounds()

		require.Contains(t, got, "labeled by mona")
		require.Equal(t, []string{"hello#1 open: bug"}, w.cards())
	})
}
