package launch

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// toGitHub returns a launcher, and a launch of a workflow at a stand-in for GitHub. Its repository
// octo/hello has the workflow ship.yml, and another for the event ship.
func toGitHub(t *testing.T, to trigger.GitHubSpec, title func(in map[string]any) string) (*gitHub, trigger.LaunchRequest, *githubtest.GitHub, *githubtest.Repo) {
	t.Helper()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	repo.AddWorkflow(githubtest.Workflow{File: "ship.yml", Inputs: []string{"issue", "launch"}, Title: title})
	repo.AddWorkflow(githubtest.Workflow{File: "event.yml", Event: "ship", Title: title})
	r := request(gh.URL)
	r.Bot = trigger.BotSpec{Kind: trigger.BotGitHub, URL: gh.URL, GitHub: to}
	require.NoError(t, errors.Join(botcheck.Check(&r.Bot)...))
	r.Secret = []byte(githubtest.Token)
	r.Body = `{"type":"launch","card":{"name":"octo/hello#12","body":"a text"},"args":{"issue":"12"},"vars":{"team":"core"}}`
	return &gitHub{newHTTP(t, HTTPParams{})}, r, gh, repo
}

func TestWorkflowGetsTheArgs(t *testing.T) {
	t.Parallel()
	for input, want := range map[string]map[string]any{
		"":       {"issue": "12"},
		"launch": {"issue": "12", "launch": testKey},
	} {
		g, r, _, repo := toGitHub(t, trigger.GitHubSpec{Repository: "octo/hello", Workflow: "ship.yml", Ref: "main", IDInput: input}, nil)
		launched, err := g.Launch(t.Context(), r)
		require.NoError(t, err)
		run := repo.Runs()[0]
		require.Equal(t, strconv.FormatInt(run.ID, 10), launched.RunID)
		require.NotEmpty(t, launched.URL)
		require.Equal(t, want, run.Inputs)
	}
}

func TestEventGetsWhatHTTPBotsGet(t *testing.T) {
	t.Parallel()
	require.LessOrEqual(t, reflect.TypeFor[trigger.LaunchBody]().NumField(), 15, "GitHub allows 10 fields: vars, the digest, state, comment, names and slack_text are left out, and the launch's id is added")
	g, r, _, repo := toGitHub(t, trigger.GitHubSpec{Repository: "octo/hello", Event: "ship"}, nil)
	r.Body = strings.Replace(r.Body, "{", `{"cards":[],"total":1,"slack_text":"a","state":{},"comment":{},"names":{},`, 1)
	launched, err := g.Launch(t.Context(), r)
	require.NoError(t, err)
	require.Zero(t, launched)
	payload := repo.Runs()[0].Inputs
	require.Equal(t, testKey, payload["id"])
	require.NotContains(t, payload, "slack_text")
	require.NotContains(t, payload, "vars")
	require.NotContains(t, payload, "cards")
	require.NotContains(t, payload, "state")
	require.NotContains(t, payload, "comment")
	require.NotContains(t, payload, "names")
	require.Equal(t, map[string]any{"issue": "12"}, payload["args"])
	require.Equal(t, "a text", payload["card"].(map[string]any)["body"])

	r.Body = strings.Replace(r.Body, "a text", strings.Repeat("x", 64<<10), 1)
	_, err = g.Launch(t.Context(), r)
	require.NoError(t, err)
	raw, err := json.Marshal(repo.Runs()[1].Inputs)
	require.NoError(t, err)
	require.Less(t, len(raw), 64<<10)
	require.Contains(t, string(raw), "octo/hello#12")
}

// One launch is one request, and the run is found by the launch's id.
func TestW8_WhenGitHubsAnswerIsLost(t *testing.T) {
	t.Parallel()
	workflow := trigger.GitHubSpec{Repository: "octo/hello", Workflow: "ship.yml", Ref: "main", IDInput: "launch"}
	event := trigger.GitHubSpec{Repository: "octo/hello", Event: "ship"}
	for name, c := range map[string]struct {
		to    trigger.GitHubSpec
		title string
		found bool
		want  trigger.Report
	}{
		"a workflow":     {workflow, "ship octo/hello#12 (" + testKey + ")", true, trigger.Report{State: trigger.RunGoing, Text: "queued"}},
		"an event":       {event, testKey, true, trigger.Report{}},
		"run again":      {event, testKey + "#1", false, trigger.Report{}},
		"another tenant": {event, "x" + testKey, false, trigger.Report{}},
		"another id":     {event, testKey + "0", false, trigger.Report{}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g, r, gh, repo := toGitHub(t, c.to, func(map[string]any) string { return c.title })
			gh.LoseAnswer("actions/create-workflow-dispatch")
			gh.LoseAnswer("repos/create-dispatch-event")
			_, err := g.Launch(t.Context(), r)
			require.False(t, launchError(t, err).Definite)
			require.Len(t, repo.Runs(), 1)
			found, err := g.Follow(t.Context(), r)
			require.Equal(t, c.found, err == nil)
			if c.found {
				c.want.RunID = strconv.FormatInt(repo.Runs()[0].ID, 10)
				c.want.URL = gh.URL + "/octo/hello/actions/runs/" + c.want.RunID
			}
			require.Equal(t, c.want, found)
		})
	}
}

func TestGitHubSaysHowARunGoes(t *testing.T) {
	t.Parallel()
	g, r, gh, repo := toGitHub(t, trigger.GitHubSpec{Repository: "octo/hello", Workflow: "ship.yml", Ref: "main", IDInput: "launch"},
		func(in map[string]any) string { return fmt.Sprint(in["launch"]) })
	for range 2 {
		_, err := g.Launch(t.Context(), r)
		require.NoError(t, err)
	}
	runs := repo.Runs()
	var asked []string
	gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
		asked = append(asked, r.Operation)
		return nil
	})
	r.RunID = strconv.FormatInt(runs[0].ID, 10)
	report, err := g.Follow(t.Context(), r)
	require.NoError(t, err)
	require.Equal(t, trigger.RunGoing, report.State)
	require.NoError(t, g.Stop(t.Context(), r))

	r.RunID = ""
	report, err = g.Follow(t.Context(), r)
	require.NoError(t, err)
	require.Equal(t, strconv.FormatInt(runs[1].ID, 10), report.RunID, "the latest with the launch's id")
	require.NoError(t, g.Stop(t.Context(), r))
	require.Equal(t, []string{
		"actions/get-workflow-run", "actions/cancel-workflow-run",
		"actions/list-workflow-runs", "actions/list-workflow-runs", "actions/cancel-workflow-run",
	}, asked)
	r.Key = "another"
	require.Error(t, g.Stop(t.Context(), r))
}

func TestCheckGitHub(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		spec trigger.BotSpec
		want string // the fields
	}{
		"a workflow":    {trigger.BotSpec{Kind: "github", GitHub: trigger.GitHubSpec{Repository: "octo/hello", Workflow: "a.yml", Ref: "main", IDInput: "id"}}, ""},
		"an event":      {trigger.BotSpec{Kind: "github", GitHub: trigger.GitHubSpec{Repository: "octo/hello", Event: "ship"}}, ""},
		"an Enterprise": {trigger.BotSpec{Kind: "github", URL: "https://github.example.com", GitHub: trigger.GitHubSpec{Repository: "octo/hello", Event: "ship"}}, ""},
		"nothing":       {trigger.BotSpec{Kind: "github"}, "github.repository github.workflow"},
		"no branch":     {trigger.BotSpec{Kind: "github", GitHub: trigger.GitHubSpec{Repository: "octo/hello", Workflow: "a.yml"}}, "github.ref"},
		"both":          {trigger.BotSpec{Kind: "github", GitHub: trigger.GitHubSpec{Repository: "octo/hello", Workflow: "a.yml", Ref: "main", Event: "ship"}}, "github.workflow github.ref"},
		"a bad URL":     {trigger.BotSpec{Kind: "github", URL: "github.com", GitHub: trigger.GitHubSpec{Repository: "octo/hello", Event: "ship"}}, "url"},
		"a limit":       {trigger.BotSpec{Kind: "github", RunningMax: 2, GitHub: trigger.GitHubSpec{Repository: "octo/hello", Workflow: "a.yml", Ref: "main"}}, ""},
		"reports":       {trigger.BotSpec{Kind: "github", Reports: true, RunningMax: 2, GitHub: trigger.GitHubSpec{Repository: "octo/hello", Event: "ship"}}, ""},
		"no reports":    {trigger.BotSpec{Kind: "github", RunningMax: 2, GitHub: trigger.GitHubSpec{Repository: "octo/hello", Event: "ship"}}, "max_running"},
		"too much":      {trigger.BotSpec{Kind: "github", Reports: true, StopURL: "http://x", GitHub: trigger.GitHubSpec{Repository: "octo/hello", Workflow: "a.yml", Ref: "main"}}, "reports stop_url"},
		"another kind":  {trigger.BotSpec{URL: "http://bot", GitHub: trigger.GitHubSpec{Repository: "octo/hello"}}, "github"},
	} {
		var fields []string
		for _, err := range botcheck.Check(&c.spec) {
			var fe *tracker.FieldError
			if errors.As(err, &fe) {
				fields = append(fields, fe.Field)
			}
		}
		require.Equal(t, c.want, strings.Join(fields, " "), name)
	}
}
