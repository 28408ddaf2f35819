package provider_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func (p *polled) card(issue *giteatest.Issue) *tracker.Card {
	card, err := tracker.CardGet(p.t.Context(), p.store, "acme", provider.CardID(p.hook, strconv.FormatInt(issue.ID, 10)))
	require.NoError(p.t, err)
	return card
}

// withBacklog runs a test a minute before the hourly comparison of three pages of issues. The oldest has the label keep.
func withBacklog(t *testing.T, test func(*polled, *giteatest.Issue)) {
	t.Helper()
	tier.Slow(t)
	t.Parallel()
	withPulls(t, 0, func(t *testing.T, p *polled) {
		oldest := p.Open(t, giteatest.Writer, "Oldest")
		oldest.Label(t, giteatest.Writer, "keep")
		for range 100 {
			p.Open(t, giteatest.Writer, "Work")
		}
		p.after(58*time.Minute + 30*time.Second)
		test(p, oldest)
	})
}

func isListing(r *http.Request) bool { return r.URL.Query().Get("state") == "open" }

func TestPollsContinueDuringASlowComparison(t *testing.T) {
	withBacklog(t, func(p *polled, oldest *giteatest.Issue) {
		p.RenameLabel(p.t, "keep", "pinned")
		p.override.Store(new(func(r *http.Request) (*http.Response, error) {
			if isListing(r) {
				time.Sleep(15 * time.Second)
			}
			return p.Server.RoundTrip(r)
		}))
		require.Empty(p.t, p.after(70*time.Second))
		p.Open(p.t, giteatest.Writer, "New")
		require.Equal(p.t, []tracker.Kind{tracker.KindCreated}, p.after(15*time.Second))

		p.scheduler.Stop()
		p.params.Name = "another replica"
		p.start()
		require.Equal(p.t, []tracker.Kind{tracker.KindImported}, p.after(2*time.Minute))
		require.Equal(p.t, []string{"pinned"}, p.card(oldest).Labels)
	})
}

func TestAFailingListIsReportedAndResumed(t *testing.T) {
	withBacklog(t, func(p *polled, oldest *giteatest.Issue) {
		oldest.Do(p.t, giteatest.Owner, http.MethodDelete, "", nil, nil)
		p.override.Store(new(func(r *http.Request) (*http.Response, error) {
			if isListing(r) && r.URL.Query().Get("page") == "2" {
				return nil, http.ErrServerClosed
			}
			return p.Server.RoundTrip(r)
		}))
		require.Empty(p.t, p.after(5*time.Minute))
		require.Contains(p.t, p.state().Follow.Problem, "the open issues of "+p.Name)
		p.override.Store(nil)
		require.Equal(p.t, []tracker.Kind{tracker.KindDeleted}, p.after(2*(time.Minute+onePoll)), "after the retry and the second proof")
		require.Empty(p.t, p.state().Follow.Problem)
	})
}

// Gitea reads an issue's time before its labels.
func TestARepairSwallowsNoChangeWithAnOldTime(t *testing.T) {
	withBacklog(t, func(p *polled, oldest *giteatest.Issue) {
		p.override.Store(new(func(r *http.Request) (*http.Response, error) {
			if !isListing(r) || r.URL.Query().Get("page") != "3" {
				return p.Server.RoundTrip(r)
			}
			p.override.Store(nil)
			var issue giteatest.Object
			oldest.Do(p.t, giteatest.Owner, http.MethodGet, "", nil, &issue)
			oldest.Unlabel(p.t, giteatest.Writer, "keep")
			issue["labels"] = []giteatest.Label{}
			response := httptest.NewRecorder()
			err := json.NewEncoder(response).Encode([]giteatest.Object{issue})
			return response.Result(), err
		}))
		require.Equal(p.t, []tracker.Kind{tracker.KindUnlabeled}, p.after(2*time.Minute))
	})
}

func TestARepositoryThatTakesTheNameRemovesNoCard(t *testing.T) {
	withBacklog(t, func(p *polled, _ *giteatest.Issue) {
		_, name, _ := strings.Cut(p.Name, "/")
		p.Rename(p.t)
		p.Do(p.t, giteatest.Owner, http.MethodPost, "/orgs/"+giteatest.Org+"/repos", giteatest.Object{"name": name}, nil)
		require.Empty(p.t, p.after(2*time.Minute))
		require.Contains(p.t, p.state().Follow.Problem, "the card is kept")
	})
}
