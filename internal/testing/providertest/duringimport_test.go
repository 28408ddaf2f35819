package providertest

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/retry"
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
				return nil, err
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
