package githubapi_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// client returns a client for a stand-in of GitHub.
func client(t *testing.T, gh *githubtest.GitHub, token string) *githubapi.Client {
	t.Helper()
	return githubapi.New(transport(t), gh.URL, token)
}

// withWorkflow returns a GitHub whose repository octo/hello has the workflow ship.yml.
func withWorkflow(t *testing.T) (*githubtest.GitHub, *githubtest.Repo) {
	t.Helper()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	repo.AddWorkflow(githubtest.Workflow{
		File: "ship.yml", Inputs: []string{"launch"}, Title: func(in map[string]any) string { return fmt.Sprintf("ship (%v)", in["launch"]) },
	})
	return gh, repo
}

func failure(t *testing.T, err error) *trigger.LaunchError {
	t.Helper()
	var e *trigger.LaunchError
	require.ErrorAs(t, err, &e)
	for _, secret := range []string{githubtest.Token, "octo", "created"} {
		require.NotContains(t, e.Message, secret)
		require.NotContains(t, e.Said, secret)
	}
	return e
}

func TestAWorkflowIsStartedAndFound(t *testing.T) {
	t.Parallel()
	gh, repo := withWorkflow(t)
	repo.AddWorkflow(githubtest.Workflow{File: "event.yml", Event: "ship"})
	c := client(t, gh, githubtest.Token)
	started, err := c.DispatchWorkflow(t.Context(), "octo/hello", "ship.yml", "main", map[string]string{"launch": "7"})
	require.NoError(t, err)
	require.NoError(t, c.DispatchEvent(t.Context(), "octo/hello", "ship", json.RawMessage(`{"id":"1"}`)))
	runs := repo.Runs()
	require.Len(t, runs, 2)
	require.Equal(t, strconv.FormatInt(runs[0].ID, 10), started.RunID)
	require.Contains(t, started.URL, "/octo/hello/actions/runs/"+started.RunID)
	require.Equal(t, map[string]any{"launch": "7"}, runs[0].Inputs)
	require.Equal(t, map[string]any{"id": "1"}, runs[1].Inputs)

	for _, workflow := range []string{"", "ship.yml"} {
		found, err := c.FindRun(t.Context(), "octo/hello", workflow, "workflow_dispatch", "7")
		require.NoError(t, err)
		require.Equal(t, started.RunID, found.RunID)
	}
	require.Equal(t, 1, gh.Count("actions/list-workflow-runs"))
	require.Equal(t, 1, gh.Count("actions/list-workflow-runs-for-repo"))
	require.NoError(t, c.CancelRun(t.Context(), "octo/hello", started.RunID))
	require.Equal(t, "cancelled", repo.Runs()[0].Conclusion)
}

func TestHowARunGoes(t *testing.T) {
	t.Parallel()
	gh, repo := withWorkflow(t)
	api := client(t, gh, githubtest.Token)
	started, err := api.DispatchWorkflow(t.Context(), "octo/hello", "ship.yml", "main", nil)
	require.NoError(t, err)
	for _, c := range []struct {
		status, conclusion string
		state              trigger.RunState
		text               string
	}{
		{"queued", "", trigger.RunGoing, "queued"},
		{"in_progress", "", trigger.RunGoing, "in progress"},
		{"waiting", "", trigger.RunNeedsInput, "waiting for approval on GitHub"},
		{"completed", "success", trigger.RunSucceeded, "success"},
		{"completed", "skipped", trigger.RunSucceeded, "skipped"},
		{"completed", "cancelled", trigger.RunStopped, "cancelled"},
		{"completed", "failure", trigger.RunFailed, "failure"},
		{"completed", "timed_out", trigger.RunFailed, "timed out"},
	} {
		repo.SetRun(repo.Runs()[0].ID, c.status, c.conclusion)
		got, err := api.Run(t.Context(), "octo/hello", started.RunID)
		require.NoError(t, err)
		require.Equal(t, trigger.Report{State: c.state, Text: c.text, RunID: started.RunID, URL: started.URL}, got)
	}
}

func TestAnswers(t *testing.T) {
	t.Parallel()
	message := func(text string) map[string]any { return map[string]any{"message": text} }
	in := func(d time.Duration) map[string]string {
		now := time.Now()
		return map[string]string{
			"Date":                  now.UTC().Add(time.Hour).Format(http.TimeFormat), // GitHub's clock is an hour ahead
			"X-RateLimit-Remaining": "0", "X-RateLimit-Reset": jsonOf(now.Add(time.Hour + d).Unix()),
		}
	}
	for name, c := range map[string]struct {
		answer githubtest.Answer
		want   trigger.LaunchError
	}{
		"no token":             {githubtest.Answer{Status: 401, Body: message("Bad credentials")}, trigger.LaunchError{Permanent: true, Definite: true, Status: 401, Said: "Bad credentials"}},
		"no permission":        {githubtest.Answer{Status: 403, Body: message("Resource not accessible by personal access token")}, trigger.LaunchError{Permanent: true, Definite: true, Status: 403, Said: "Resource not accessible by personal access token"}},
		"no repository":        {githubtest.Answer{Status: 404, Body: message("Not Found")}, trigger.LaunchError{Permanent: true, Definite: true, Status: 404, Said: "Not Found"}},
		"undeclared input":     {githubtest.Answer{Status: 422, Body: message(`Unexpected inputs provided: ["x"]`)}, trigger.LaunchError{Permanent: true, Definite: true, Status: 422, Said: `Unexpected inputs provided: ["x"]`}},
		"repeats the token":    {githubtest.Answer{Status: 422, Body: message("What is " + githubtest.Token + "?")}, trigger.LaunchError{Permanent: true, Definite: true, Status: 422, Said: "What is ***?"}},
		"used up":              {githubtest.Answer{Status: 403, Header: in(10 * time.Minute)}, trigger.LaunchError{Definite: true, Busy: true, Status: 403, RetryAfter: 10 * time.Minute}},
		"used up, with 429":    {githubtest.Answer{Status: 429, Header: in(10 * time.Minute)}, trigger.LaunchError{Definite: true, Busy: true, Status: 429, RetryAfter: 10 * time.Minute}},
		"too fast":             {githubtest.Answer{Status: 403, Header: map[string]string{"Retry-After": "30"}}, trigger.LaunchError{Definite: true, Busy: true, Status: 403, RetryAfter: 30 * time.Second}},
		"too fast, for ever":   {githubtest.Answer{Status: 429, Header: map[string]string{"Retry-After": "9000000000"}}, trigger.LaunchError{Definite: true, Busy: true, Status: 429, RetryAfter: 61 * time.Minute}},
		"too fast, no time":    {githubtest.Answer{Status: 403, Body: map[string]any{"documentation_url": "https://docs.github.com/rest/x#about-secondary-rate-limits"}}, trigger.LaunchError{Definite: true, Busy: true, Status: 403, RetryAfter: time.Minute}},
		"renamed":              {githubtest.Answer{Status: 307, Header: map[string]string{"Location": "/api/v3/repositories/1/dispatches"}}, trigger.LaunchError{Permanent: true, Definite: true, Status: 307}},
		"broken":               {githubtest.Answer{Status: 500}, trigger.LaunchError{Status: 500}},
		"gateway":              {githubtest.Answer{Status: 502, Body: "<html>"}, trigger.LaunchError{Status: 502}},
		"not available":        {githubtest.Answer{Status: 503}, trigger.LaunchError{Definite: true, Status: 503}},
		"the answer gets lost": {githubtest.Answer{Lost: true}, trigger.LaunchError{}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var requests atomic.Int32
			gh := githubtest.New(t)
			gh.Intercept(func(githubtest.Request) *githubtest.Answer { requests.Add(1); return &c.answer })
			_, err := client(t, gh, githubtest.Token).DispatchWorkflow(t.Context(), "octo/hello", "ship.yml", "main", nil)
			got := *failure(t, err)
			require.True(t, strings.HasPrefix(got.Message, "GitHub at 127.0.0.1:"), got.Message)
			require.InDelta(t, c.want.RetryAfter, got.RetryAfter, float64(2*time.Second))
			got.Message, got.RetryAfter = "", c.want.RetryAfter
			require.Equal(t, c.want, got)
			require.EqualValues(t, 1, requests.Load(), "one request")
		})
	}
}

func jsonOf(v any) string {
	out, _ := json.Marshal(v)
	return string(out)
}

// Whatever follows a 2xx, the workflow was started.
func TestAnAcceptedDispatchIsASuccess(t *testing.T) {
	t.Parallel()
	for name, body := range map[string]string{"nothing": "", "no JSON": "<html>", "cut": `{"workflow_run_id":`, "another type": `{"workflow_run_id":"x","id":"x"}`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(body)) }))
			defer server.Close()
			c := githubapi.New(launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback}), server.URL, githubtest.Token)
			run, err := c.DispatchWorkflow(t.Context(), "octo/hello", "ship.yml", "main", nil)
			require.NoError(t, err)
			require.Zero(t, run)
			require.NoError(t, c.DispatchEvent(t.Context(), "octo/hello", "ship", nil))
			_, err = c.Run(t.Context(), "octo/hello", "1")
			if body != "" {
				require.False(t, failure(t, err).Permanent)
			}
		})
	}
}

// The server of a bot can be anybody's. An answer takes little more memory than it has bytes.
func TestAnAnswerTakesLittleMemory(t *testing.T) { // not parallel: it counts what is allocated
	var body []byte
	status := http.StatusOK
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = w.Write(body)
	}))
	defer server.Close()
	c := githubapi.New(transport(t), server.URL, githubtest.Token)
	find := func() error {
		_, err := c.FindRun(t.Context(), "octo/hello", "ship.yml", "workflow_dispatch", "x")
		return err
	}
	made := githubtest.New(t).App("triggerd", "", "")
	app, err := githubapi.NewApp(transport(t), server.URL, made.ID, made.Key)
	require.NoError(t, err)
	many := strings.Repeat("{},", 300_000) + "{}]"
	for name, a := range map[string]struct {
		status int
		body   string
		call   func() error
	}{
		"runs":          {200, `{"workflow_runs":[` + many + `}`, find},
		"pull requests": {200, `{"workflow_runs":[{"pull_requests":[` + many + `}]}`, find},
		"a run":         {200, `{"pull_requests":[` + many + `}`, func() error { _, err := c.Run(t.Context(), "octo/hello", "7"); return err }},
		"errors":        {422, `{"errors":[` + many + `}`, find},
		"a repository":  {200, `{"topics":[` + many + `}`, func() error { return c.DispatchEvent(t.Context(), "octo/hello", "ship", nil) }},
		"repositories":  {200, `[` + many, func() error { _, err := c.Repositories(t.Context(), ""); return err }},
		"issues": {200, `[` + many, func() error {
			_, _, err := githubapi.Issues[issue](t.Context(), c, "octo/hello", githubapi.IssueQuery{})
			return err
		}},
		"history": {200, `{"data":{"repository":{"issue":{"history":{"nodes":[` + many + `}}}}}`, func() error {
			_, err := c.History(t.Context(), "octo/hello", 1, "", time.Time{})
			return err
		}},
		"the path of an error": {200, `{"errors":[{"message":"x","path":[[` + many + `]}]}`, func() error { _, err := c.Viewer(t.Context()); return err }},
		"permissions":          {200, `[{"permissions":{` + strings.Repeat(`"":"",`, 150_000) + `"":""}}]`, func() error { _, err := app.Installations(t.Context()); return err }},
		"errors of a query":    {200, `{"errors":[` + many + `}`, func() error { _, err := c.Viewer(t.Context()); return err }},
	} {
		status, body = a.status, []byte(a.body)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_ = a.call()
		runtime.ReadMemStats(&after)
		require.Less(t, (after.TotalAlloc-before.TotalAlloc)>>20, uint64(20), "MiB for %s", name)
	}
}

func TestWhatWasNotSentIsDefinite(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := client(t, gh, githubtest.Token).DispatchWorkflow(ctx, "octo/hello", "ship.yml", "main", nil)
	require.True(t, failure(t, err).Definite)

	_, err = client(t, gh, githubtest.Token).DispatchWorkflow(t.Context(), "octo/..", "ship.yml", "main", nil)
	require.True(t, failure(t, err).Definite)
	require.True(t, failure(t, err).Permanent)

	_, err = client(t, gh, "").DispatchWorkflow(t.Context(), "octo/hello", "ship.yml", "main", nil)
	require.True(t, failure(t, err).Permanent)

	require.Zero(t, gh.Count(""))

	other := githubapi.New(launch.NewHTTP(launch.HTTPParams{}), "http://127.0.0.1:1", githubtest.Token)
	_, err = other.DispatchWorkflow(t.Context(), "octo/hello", "ship.yml", "main", nil)
	require.True(t, failure(t, err).Definite)
	require.Contains(t, err.Error(), "--bot-networks")
}

// A launch that was sent and then cancelled may have arrived.
func TestACancelledRequestIsInDoubt(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	gh := githubtest.New(t)
	gh.Intercept(func(githubtest.Request) *githubtest.Answer {
		cancel()
		return &githubtest.Answer{Lost: true}
	})
	_, err := client(t, gh, githubtest.Token).DispatchWorkflow(ctx, "octo/hello", "ship.yml", "main", nil)
	require.False(t, failure(t, err).Definite)
	require.False(t, failure(t, err).Permanent)
}
