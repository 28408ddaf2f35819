package githubapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
)

func TestWhatHappenedToIssuesLately(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	now := time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)
	gh.Clock(func() time.Time { return now })
	repo, p := gh.Repo("octo/hello"), gh.Project("octo", "Plan", "Todo", "Ready")
	one, gone := repo.Open("mona", githubtest.IssueSpec{Title: "One"}), repo.Open("mona", githubtest.IssueSpec{Title: "Two"})
	long, pull := repo.Open("mona", githubtest.IssueSpec{Title: "Three"}), repo.OpenPull("mona", githubtest.IssueSpec{Title: "Four"})
	one.Label("mona", "early")
	now = now.Add(time.Hour)
	since := now
	one.Label("mona", "late")
	p.Add("mona", one)
	p.Move("mona", one, "Ready")
	gone.Delete("mona")
	for range 60 {
		long.Label("mona", "bug")
		long.Unlabel("mona", "bug")
	}
	recent, err := client(t, gh, githubtest.Token).Recent(t.Context(), []string{one.NodeID, gone.NodeID, long.NodeID, pull.NodeID}, p.ID, since)
	require.NoError(t, err)
	require.Len(t, recent, 4)
	require.Equal(t, "late", recent[0].History[0].Value)
	require.Equal(t, "status", recent[0].History[len(recent[0].History)-1].Action)
	require.EqualValues(t, one.Number, recent[0].Item.Number)
	require.Nil(t, recent[1])
	require.Len(t, recent[2].History, 120)
	require.Nil(t, recent[2].Item)
	require.Empty(t, recent[3].History)
}

func TestAHistoryIsReadWithoutIssueFields(t *testing.T) {
	t.Parallel()
	type object = map[string]any
	unknown := object{"message": "No such type", "extensions": object{"code": "undefinedType"}}
	denied := object{"message": "Not accessible", "type": "FORBIDDEN", "path": []any{"nodes", 0, "history", "nodes", 0, "issueField"}}
	for name, c := range map[string]struct {
		rejected []string
		failure  object
		entries  int
	}{
		"a server with fields":    {nil, nil, 3},
		"a server without fields": {[]string{"IssueField", "ISSUE_FIELD"}, unknown, 2},
		"a server without types":  {[]string{"IssueField", "ISSUE_FIELD", "IssueType", "ISSUE_TYPE"}, unknown, 1},
		"a missing permission":    {[]string{"issueField"}, denied, 2},
		"a missing scope":         {[]string{"issueField"}, object{"message": "Not granted", "type": "INSUFFICIENT_SCOPES"}, 2},
	} {
		gh := githubtest.New(t)
		issue := gh.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "One"})
		issue.SetPriority("mona", "High")
		issue.SetType("mona", "Bug")
		issue.Label("mona", "agent")
		gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
			for _, text := range c.rejected {
				if strings.Contains(fmt.Sprint(r.Body), text) {
					return &githubtest.Answer{Status: http.StatusOK, Body: object{"errors": []object{c.failure}}}
				}
			}
			return nil
		})
		recent, err := client(t, gh, githubtest.Token).Recent(t.Context(), []string{issue.NodeID}, "", time.Now().Add(-time.Hour))
		require.NoError(t, err, name)
		require.Len(t, recent[0].History, c.entries, name)
	}
}

func TestALargeBatchHasAllHistories(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	var ids []string
	for n := range 25 {
		ids = append(ids, repo.Open("mona", githubtest.IssueSpec{Labels: []string{fmt.Sprint("label", n)}}).NodeID)
	}
	recent, err := client(t, gh, githubtest.Token).Recent(t.Context(), ids, "", time.Now().Add(-time.Hour))
	require.NoError(t, err)
	for n := range ids {
		require.Len(t, recent[n].History, 1)
		require.Equal(t, fmt.Sprint("label", n), recent[n].History[0].Value)
	}
}

func TestAnOlderServerRejectsAQueryOnceAnHour(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		gh := githubtest.InProcess(t, nil)
		gh.WithoutStatusEvents()
		issue := gh.Repo("octo/hello").Open("mona", githubtest.IssueSpec{})
		project := gh.Project("octo", "Plan", "Todo")
		c := githubapi.New(gh, gh.URL, githubtest.Token)
		var requests []int
		for range 3 {
			_, before := gh.Used()
			_, err := c.Recent(t.Context(), []string{issue.NodeID}, project.ID, time.Now())
			require.NoError(t, err)
			_, after := gh.Used()
			requests = append(requests, after-before)
			time.Sleep(40 * time.Minute)
		}
		require.Equal(t, []int{4, 1, 4}, requests)
	})
}
