package provider_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/retired"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// hideIssues makes all issues look deleted.
func (p *polled) hideIssues() {
	p.override.Store(new(func(r *http.Request) (*http.Response, error) {
		response := httptest.NewRecorder()
		switch {
		case isListing(r):
			response.Body.WriteString("[]")
		case strings.Contains(r.URL.Path, "/issues/"):
			response.WriteHeader(http.StatusNotFound)
		default:
			return p.Server.RoundTrip(r)
		}
		return response.Result(), nil
	}))
}

// withIssue runs a test a minute before the hourly comparison. The only issue has the label keep.
func withIssue(t *testing.T, test func(*polled, *giteatest.Issue)) {
	t.Helper()
	tier.Slow(t)
	t.Parallel()
	withPulls(t, 0, func(t *testing.T, p *polled) {
		issue := p.Open(t, giteatest.Writer, "Work")
		issue.Label(t, giteatest.Writer, "keep")
		issue.Comment(t, giteatest.Writer, "/fix")
		p.after(58*time.Minute + 30*time.Second)
		test(p, issue)
	})
}

func TestAnOpenIssueEndsWithACardAfter404s(t *testing.T) {
	withIssue(t, func(p *polled, issue *giteatest.Issue) {
		for range 2 {
			p.hideIssues()
			require.Empty(p.t, p.after(110*time.Second))
			p.override.Store(nil)
			require.Empty(p.t, p.after(time.Hour-110*time.Second), "a short outage removes nothing")
		}
		p.hideIssues()
		require.Equal(p.t, []tracker.Kind{tracker.KindDeleted}, p.after(3*time.Minute))
		p.override.Store(nil)
		require.Equal(p.t, []tracker.Kind{tracker.KindImported}, p.after(time.Hour))
		comments, err := p.store.CardComments(p.t.Context(), "acme", p.card(issue).ID)
		require.NoError(p.t, err)
		require.Len(p.t, comments, 1)
		issue.Label(p.t, giteatest.Writer, "next")
		require.Equal(p.t, []tracker.Kind{tracker.KindLabeled}, p.after(time.Minute))
	})
}

// protect saves a timer that spares the label keep, and returns a function that reports whether it is paused.
func (p *polled) protect() func() bool {
	s := &trigger.Subscription{TenantID: "acme", ID: "stale", SubscriptionSpec: trigger.SubscriptionSpec{
		BotID: "bot", If: trigger.Conditions{LabelsNone: []string{"keep"}}, Idle: "60d",
	}}
	s.Edited(p.store.Now())
	require.NoError(p.t, p.store.Subscriptions().Save(p.t.Context(), s))
	return func() bool {
		now, err := p.store.Subscriptions().Get(p.t.Context(), s.TenantID, s.ID)
		require.NoError(p.t, err)
		return now.Paused
	}
}

func TestRemovingALabelPausesNothing(t *testing.T) {
	withIssue(t, func(p *polled, issue *giteatest.Issue) {
		paused := p.protect()
		issue.Unlabel(p.t, giteatest.Writer, "keep")
		require.Equal(p.t, []tracker.Kind{tracker.KindUnlabeled}, p.after(2*time.Minute))
		require.False(p.t, paused())
		p.RenameLabel(p.t, "keep", "pinned")
		p.after(time.Hour)
		require.True(p.t, paused(), "although no card has the label")
	})
}

func TestACardKeepsADeletedLabelUntilItsRulesArePaused(t *testing.T) {
	withIssue(t, func(p *polled, issue *giteatest.Issue) {
		other := p.Open(p.t, giteatest.Writer, "Other")
		other.Label(p.t, giteatest.Writer, "keep")
		p.after(10 * time.Minute)
		paused := p.protect()
		p.broken.Store(new("/labels"))
		p.DeleteLabel(p.t, "keep")
		issue.Comment(p.t, giteatest.Writer, "Any news?")
		p.after(time.Minute)
		require.True(p.t, p.card(issue).HasLabel("keep"))
		p.broken.Store(nil)
		p.after(2 * time.Minute)
		require.True(p.t, paused())
		require.Empty(p.t, p.card(issue).Labels)
		require.Empty(p.t, p.card(other).Labels, "the comparison does not wait for its hour")
	})
}

func TestARepositoryIsRetiredUntilItReturns(t *testing.T) {
	withIssue(t, func(p *polled, issue *giteatest.Issue) {
		p.override.Store(new(func(*http.Request) (*http.Response, error) {
			response := httptest.NewRecorder()
			response.WriteHeader(http.StatusNotFound)
			return response.Result(), nil
		}))
		p.after(90 * time.Second)
		require.False(p.t, retired.Is(p.card(issue)), "after one proof")
		p.after(time.Minute)
		require.True(p.t, retired.Is(p.card(issue)))
		p.override.Store(nil)
		p.after(2 * time.Minute)
		require.False(p.t, retired.Is(p.card(issue)), "access is back")
		require.Empty(p.t, p.state().Follow.Problem)

		p.Set(p.t, "archived", true)
		require.Empty(p.t, p.after(time.Hour))
		require.True(p.t, retired.Is(p.card(issue)))
		require.Len(p.t, p.state().Follow.Notes, 1)
		require.Equal(p.t, p.Name, p.state().Follow.Notes[0].Repository)
		p.Set(p.t, "archived", false)
		require.Empty(p.t, p.after(time.Hour))
		require.False(p.t, retired.Is(p.card(issue)))
		require.Empty(p.t, p.state().Follow.Notes)
	})
}

func TestAnIssueThatClosesBeforeTheComparisonDoesNotStayRetired(t *testing.T) {
	withIssue(t, func(p *polled, issue *giteatest.Issue) {
		p.Set(p.t, "archived", true)
		p.after(time.Hour)
		require.True(p.t, retired.Is(p.card(issue)))

		p.Set(p.t, "archived", false)
		issue.Edit(p.t, giteatest.Writer, giteatest.Object{"state": "closed"})
		p.after(time.Minute)
		require.Equal(p.t, "done", p.card(issue).ColumnID)
		p.after(time.Hour)
		require.False(p.t, retired.Is(p.card(issue)), "its timers would wait forever")
	})
}
