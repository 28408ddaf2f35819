package githubtest_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
)

// ask sends a request with a token, and returns the answer.
func ask(t *testing.T, gh *githubtest.GitHub, token, method, path string, body any) (int, http.Header, []byte) {
	t.Helper()
	raw, err := json.Marshal(body)
	require.NoError(t, err)
	if body == nil {
		raw = nil
	}
	r, err := http.NewRequestWithContext(t.Context(), method, gh.URL+path, bytes.NewReader(raw))
	require.NoError(t, err)
	r.Header.Set("Authorization", "Bearer "+token)
	if body != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, nil, nil
	}
	defer func() { _ = answer.Body.Close() }()
	raw, err = io.ReadAll(answer.Body)
	require.NoError(t, err)
	return answer.StatusCode, answer.Header, raw
}

// do is ask with githubtest.Token, for requests that succeed.
func do(t *testing.T, gh *githubtest.GitHub, method, path string, body any) map[string]any {
	t.Helper()
	status, _, raw := ask(t, gh, githubtest.Token, method, "/api/v3"+path, body)
	require.Equal(t, 2, status/100, "%s %s: %d %s", method, path, status, raw)
	var out map[string]any
	if strings.HasPrefix(string(raw), "{") {
		require.NoError(t, json.Unmarshal(raw, &out))
	}
	return out
}

// listener returns the address of a server that tells what it gets.
func listener(t *testing.T) (address string, got chan string) {
	t.Helper()
	got = make(chan string, 100)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var d struct{ Action string }
		_ = json.NewDecoder(r.Body).Decode(&d)
		got <- strings.TrimSuffix(r.Header.Get("X-GitHub-Event")+"."+d.Action, ".")
	}))
	t.Cleanup(server.Close)
	return server.URL, got
}

// taken returns what was sent so far.
func taken(gh *githubtest.GitHub, got chan string) string {
	gh.Wait()
	var out []string
	for len(got) > 0 {
		out = append(out, <-got)
	}
	return strings.Join(out, " ")
}

// TestEachChangeSendsItsWebhook also shows that each webhook is as GitHub describes it.
func TestEachChangeSendsItsWebhook(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo, other := gh.Repo("octo/hello"), gh.Repo("octo/other")
	address, got := listener(t)
	gh.Hook("octo", address, "secret")
	require.Equal(t, "ping", taken(gh, got))

	issue := repo.Open("mona", githubtest.IssueSpec{Title: "A bug", Labels: []string{"bug", "docs"}, Assignees: []string{"mona"}})
	require.Equal(t, "issues.opened issues.labeled issues.labeled issues.assigned", taken(gh, got))
	for _, step := range []struct {
		do   func()
		want string
	}{
		{func() { issue.Label("hubot[bot]", "ready", "bug") }, "issues.labeled"},
		{func() { issue.Unlabel("mona", "ready", "gone") }, "issues.unlabeled"},
		{func() { issue.Assign("mona", "hubot") }, "issues.assigned"},
		{func() { issue.Unassign("mona", "mona") }, "issues.unassigned"},
		{func() { issue.Edit("mona", "Title", "Text") }, "issues.edited"},
		{func() { issue.Comment("mona", "Hello") }, "issue_comment.created"},
		{func() { issue.Close("mona"); issue.Close("mona") }, "issues.closed"},
		{func() { issue.Reopen("mona") }, "issues.reopened"},
		{func() { repo.RenameLabel("mona", "docs", "text") }, "label.edited"},
		{func() { repo.DeleteLabel("mona", "text") }, "label.deleted issues.unlabeled"},
		{func() { repo.Rename("mona", "hi") }, "repository.renamed"},
		{func() { issue.Transfer("mona", other).Delete("mona") }, "issues.transferred issues.opened issues.deleted"},
		{func() { other.Archive("mona") }, "repository.archived"},
	} {
		step.do()
		require.Equal(t, step.want, taken(gh, got))
	}

	pull := repo.OpenPull("mona", githubtest.IssueSpec{Labels: []string{"bug"}})
	require.Equal(t, "pull_request.opened pull_request.labeled", taken(gh, got))
	for _, step := range []struct {
		do   func()
		want string
	}{
		{func() { pull.Push("mona") }, "pull_request.synchronize"},
		{func() { pull.Review("lisa", "approved", "") }, "pull_request_review.submitted"},
		{func() { pull.Comment("mona", "Hello") }, "issue_comment.created"},
		{func() { pull.Assign("mona", "hubot"); pull.Unassign("mona", "hubot") }, "pull_request.assigned pull_request.unassigned"},
		{func() { pull.Unlabel("mona", "bug") }, "pull_request.unlabeled"},
		{func() { pull.Edit("mona", "x", "y") }, "pull_request.edited"},
		{func() { pull.Close("mona"); pull.Reopen("mona") }, "pull_request.closed pull_request.reopened"},
		{func() { pull.Merge("mona"); pull.Reopen("mona") }, "pull_request.closed"},
	} {
		step.do()
		require.Equal(t, step.want, taken(gh, got))
	}
}

func TestTheTestDecidesWhatBecomesOfWebhooks(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	now := time.Date(2026, 1, 2, 3, 4, 5, 678e6, time.UTC)
	gh.Clock(func() time.Time { return now })
	repo := gh.Repo("octo/hello")
	address, got := listener(t)
	gh.Hook("octo/hello", address, "secret", "issues")
	require.Equal(t, "ping", taken(gh, got))

	gh.Hold()
	issue := repo.Open("mona", githubtest.IssueSpec{})
	issue.Label("mona", "bug")
	issue.Comment("mona", "the hook does not want this one")
	issue.Close("mona")
	held := gh.Held()
	require.Len(t, held, 3)
	require.Empty(t, gh.Held())
	require.Equal(t, 200, held[2].Send())
	held[1].Send()
	held[1].Send()
	require.Equal(t, "issues.closed issues.labeled issues.labeled", taken(gh, got), "opened is lost")

	require.Equal(t, "issues", held[0].Event)
	require.Equal(t, "opened", held[0].Action)
	for i, want := range []int{678e6 + 100, 678e6 + 200, 678e6 + 300} {
		id, err := uuid.Parse(held[i].ID)
		require.NoError(t, err)
		require.EqualValues(t, 1, id.Version())
		at := time.Unix(id.Time().UnixTime()).UTC()
		require.Equal(t, now.Truncate(time.Second).Add(time.Duration(want)), at, "distinct and in order, after the ping")
	}
	require.Contains(t, string(held[0].Body), `"updated_at":"2026-01-02T03:04:05Z"`)

	issue.Reopen("mona")
	gh.Release()
	require.Equal(t, "issues.reopened", taken(gh, got))
	gh.OnDelivery(func(d *githubtest.Delivery) { d.Send(); d.Send() })
	issue.Close("mona")
	require.Equal(t, "issues.closed issues.closed", taken(gh, got))
}

// TestTheRESTAPI also shows that each answer is as GitHub describes it.
func TestTheRESTAPI(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	address, got := listener(t)
	hook := do(t, gh, "POST", "/orgs/octo/hooks", map[string]any{
		"name": "web", "events": []string{"issues"}, "config": map[string]any{"url": address, "content_type": "json", "secret": "secret"},
	})
	require.Equal(t, "ping", taken(gh, got))

	do(t, gh, "POST", "/repos/octo/hello/issues", map[string]any{"title": "A bug", "labels": []string{"bug"}})
	do(t, gh, "GET", "/repos/octo/hello/issues/1", nil)
	do(t, gh, "POST", "/repos/octo/hello/issues/1/labels", map[string]any{"labels": []string{"ready"}})
	do(t, gh, "GET", "/repos/octo/hello/issues/1/labels", nil)
	do(t, gh, "DELETE", "/repos/octo/hello/issues/1/labels/bug", nil)
	do(t, gh, "PATCH", "/repos/octo/hello/issues/1", map[string]any{"state": "closed", "state_reason": "completed"})
	require.Equal(t, "issues.opened issues.labeled issues.labeled issues.unlabeled issues.closed", taken(gh, got))
	status, _, _ := ask(t, gh, githubtest.Token, "DELETE", "/api/v3/repos/octo/hello/issues/1/labels/bug", nil)
	require.Equal(t, 404, status)

	comment := do(t, gh, "POST", "/repos/octo/hello/issues/1/comments", map[string]any{"body": "Hello"})
	do(t, gh, "PATCH", fmt.Sprintf("/repos/octo/hello/issues/comments/%.0f", comment["id"]), map[string]any{"body": "Bye"})
	do(t, gh, "GET", fmt.Sprintf("/repos/octo/hello/issues/comments/%.0f", comment["id"]), nil)
	do(t, gh, "GET", "/repos/octo/hello/issues/1/comments", nil)
	pull := repo.OpenPull("mona", githubtest.IssueSpec{})
	do(t, gh, "GET", "/repos/octo/hello/pulls/2", nil)
	do(t, gh, "GET", "/repos/octo/hello/commits/"+pull.Head()+"/check-runs", nil)
	for _, path := range []string{
		"/repos/octo/hello", "/orgs/octo/repos", "/users/octo/repos", "/user/repos", "/user", "/users/mona", "/rate_limit",
		"/orgs/octo/hooks", "/repos/octo/hello/hooks",
	} {
		do(t, gh, "GET", path, nil)
	}

	at := fmt.Sprintf("/orgs/octo/hooks/%.0f", hook["id"])
	do(t, gh, "GET", at, nil)
	do(t, gh, "POST", at+"/pings", nil)
	require.Equal(t, "ping", taken(gh, got))
	_, _, raw := ask(t, gh, githubtest.Token, "GET", "/api/v3"+at+"/deliveries?per_page=3", nil)
	var deliveries []struct{ ID int64 }
	require.NoError(t, json.Unmarshal(raw, &deliveries))
	require.Len(t, deliveries, 3)
	do(t, gh, "GET", fmt.Sprintf("%s/deliveries/%d", at, deliveries[1].ID), nil)
	do(t, gh, "POST", fmt.Sprintf("%s/deliveries/%d/attempts", at, deliveries[1].ID), nil)
	require.Equal(t, "issues.closed", taken(gh, got))
	do(t, gh, "PATCH", at, map[string]any{"events": []string{"issues", "label"}, "active": false})
	do(t, gh, "DELETE", at, nil)

	status, _, _ = ask(t, gh, "wrong", "GET", "/api/v3/user", nil)
	require.Equal(t, 401, status)

	moved := repo.Open("mona", githubtest.IssueSpec{}).Transfer("mona", gh.Repo("octo/other"))
	require.Equal(t, 1, moved.Number)
	require.EqualValues(t, 1, do(t, gh, "GET", "/repos/octo/hello/issues/3", nil)["number"], "follows to where it is now")
	repo.Rename("mona", "hi")
	require.Equal(t, "octo/hi", do(t, gh, "GET", "/repos/octo/hello", nil)["full_name"])
}

func TestTenThousandIssuesAreListedQuickly(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	start := time.Now()
	gh.Repo("octo/hello").Fill(10_000, func(i int) githubtest.IssueSpec {
		return githubtest.IssueSpec{Title: strconv.Itoa(i), Labels: []string{"bug"}, Closed: i%2 == 0, UpdatedAt: time.Unix(int64(i), 0)}
	})
	path, pages := "/api/v3/repos/octo/hello/issues?state=all&sort=updated&direction=asc&per_page=100", 0
	seen := map[int]bool{}
	for path != "" {
		status, header, raw := ask(t, gh, githubtest.Token, "GET", path, nil)
		require.Equal(t, 200, status)
		var page []struct{ Number int }
		require.NoError(t, json.Unmarshal(raw, &page))
		for _, i := range page {
			seen[i.Number] = true
		}
		pages++
		path = ""
		for link := range strings.SplitSeq(header.Get("Link"), ", ") {
			if address, next := strings.CutSuffix(link, `>; rel="next"`); next {
				path = strings.TrimPrefix(address, "<"+gh.URL)
			}
		}
	}
	require.Len(t, seen, 10_000)
	require.Equal(t, 100, pages)
	t.Log(time.Since(start))
}

func TestLimitsAndOutages(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	issue := gh.Repo("octo/hello").Open("mona", githubtest.IssueSpec{})
	now := time.Now()
	gh.Clock(func() time.Time { return now })
	get := func(path string) (int, http.Header) {
		status, header, _ := ask(t, gh, githubtest.Token, "GET", "/api/v3"+path, nil)
		return status, header
	}
	status, header := get("/user")
	require.Equal(t, 200, status)
	require.Equal(t, "4999", header.Get("X-RateLimit-Remaining"))
	require.Equal(t, now.UTC().Format(http.TimeFormat), header.Get("Date"))

	gh.UseUp(time.Minute)
	status, header = get("/user")
	require.Equal(t, 403, status)
	require.Equal(t, "0", header.Get("X-RateLimit-Remaining"))
	status, _ = get("/rate_limit")
	require.Equal(t, 200, status)
	now = now.Add(62 * time.Second)

	gh.SlowDown(30 * time.Second)
	status, header = get("/user")
	require.Equal(t, 429, status)
	require.Equal(t, "30", header.Get("Retry-After"))
	require.Equal(t, 2, gh.Refused())
	now = now.Add(30 * time.Second)

	gh.Down(true)
	status, _ = get("/user")
	require.Equal(t, 503, status)
	gh.Down(false)

	gh.LoseAnswer("issues/update")
	status, _, _ = ask(t, gh, githubtest.Token, "PATCH", "/api/v3/repos/octo/hello/issues/1", map[string]any{"state": "closed"})
	require.Zero(t, status)
	require.True(t, issue.Closed())

	for range 80 {
		do(t, gh, "POST", "/repos/octo/hello/issues/1/comments", map[string]any{"body": "x"})
	}
	status, header, _ = ask(t, gh, githubtest.Token, "POST", "/api/v3/repos/octo/hello/issues/1/comments", map[string]any{"body": "x"})
	require.Equal(t, 429, status, "too many comments in a minute")
	require.Equal(t, "60", header.Get("Retry-After"))
}
