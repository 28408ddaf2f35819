package providertest

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// slowImport opens issues for four pages of an import, and lets each page take a whole turn.
func (w *virtualWorld) slowImport() (issues []*standInIssue) {
	perPage := map[string]int{"github": 100, "gitea": 20, "linear": 15}[w.Spec.Provider]
	for n := range 3*perPage + 5 {
		issues = append(issues, w.open(fmt.Sprint("Old ", n)))
		time.Sleep(time.Second)
	}
	time.Sleep(4 * time.Minute)
	next := w.transport
	w.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
		if isImportPage(r) {
			if err := retry.Sleep(r.Context(), 21*time.Second); err != nil {
				return nil, &trigger.LaunchError{Message: "no response", Cause: err}
			}
		}
		return next.RoundTrip(r)
	})
	return issues
}

func isImportPage(r *http.Request) bool {
	if r.Method == http.MethodGet || r.Body == nil {
		return r.URL.Query().Get("state") == "open"
	}
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	return bytes.Contains(body, []byte(`"closed":[`))
}

func TestChangesFireDuringAnImport(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byPolls, func(t *testing.T, w *virtualWorld) {
		old := w.slowImport()
		old[0].label("agent")
		old[0].comment("/fix")
		w.open("Recent").label("agent")
		time.Sleep(5 * time.Second)

		w.startReplica()
		time.Sleep(25 * time.Second)
		old[0].label("seen")
		old[1].comment("/fix")
		w.open("New").label("agent")
		time.Sleep(30 * time.Second)
		want := map[string]int{"Old 1: commented": 1, "New: labeled": 1}
		require.Equal(t, want, w.fired())
		require.Zero(t, w.follow().Import.EndedAt)

		w.replica.Stop()
		old[2].label("agent")
		want["Old 2: labeled"] = 1
		w.runReplica()
		time.Sleep(2 * time.Minute)
		require.NotZero(t, w.follow().Import.EndedAt)
		require.Equal(t, want, w.fired())
		cards, err := w.Mem.CardCount(t.Context(), tenantID, boardID, "backlog")
		require.NoError(t, err)
		require.Equal(t, len(old)+2, cards)
	})
}

func TestAPullRequestIsLabeledDuringAnImport(t *testing.T) {
	t.Parallel()
	onEachForge(t, func(w *pullWorld) {
		w.slowImport()
		before := w.propose(proposal{paths: []string{"seen/a.md"}})
		time.Sleep(5 * time.Second)
		w.labelByPath("seen")
		w.startReplica()
		time.Sleep(25 * time.Second)
		during := w.propose(proposal{paths: []string{"seen/b.md"}})
		time.Sleep(30 * time.Second)
		require.Equal(w.t, []string{"seen"}, during.labels())
		require.Zero(w.t, w.follow().Import.EndedAt)

		time.Sleep(time.Minute)
		require.NotZero(w.t, w.follow().Import.EndedAt)
		require.Len(w.t, w.firings(), 1)
		require.Empty(w.t, before.labels())
	}, byPolls)
}

// GitHub's polls overlap by a minute, which here reaches back before the repository was connected.
func TestAnEarlierCommentFiresNothingDuringAnImport(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, gh := gitHubPullWorld(t)
		old := w.slowImport()
		added := w.Spec.Repositories
		w.Spec.Repositories = []string{gh.Repo("octo/empty").Name}
		w.connect()
		old[0].comment("/fix")
		time.Sleep(5 * time.Second)

		w.editHook(func(hook *trigger.Hook) { hook.Repositories = append(hook.Repositories, added...) })
		time.Sleep(5 * time.Second)
		old[0].label("agent")
		time.Sleep(50 * time.Second)
		require.Equal(t, map[string]int{"Old 0: labeled": 1}, w.fired())
		require.Zero(t, w.follow().Import.EndedAt)
	})
}

// The change is older than the overlap, follows a full page with one time, and is first listed in vain.
func TestAFailedPollIsRepeatedDuringAnImport(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, gh := gitHubPullWorld(t)
		old := w.slowImport()
		w.startReplica()
		time.Sleep(25 * time.Second)
		w.replica.Stop()
		for _, issue := range old[:101] {
			issue.label("seen")
		}
		time.Sleep(time.Second)
		old[101].label("agent")
		time.Sleep(2 * time.Minute)

		var failed atomic.Bool
		gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
			if r.Operation == "issues/list-for-repo" && !failed.Swap(true) {
				return &githubtest.Answer{Status: http.StatusBadGateway}
			}
			return nil
		})
		w.runReplica()
		time.Sleep(35 * time.Second)
		require.Equal(t, map[string]int{"Old 101: labeled": 1}, w.fired())
		require.Zero(t, w.follow().Import.EndedAt)
	})
}
