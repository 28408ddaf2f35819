package githubapi_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func transport(t *testing.T) *launch.HTTP {
	t.Helper()
	h := launch.NewHTTP(launch.HTTPParams{Timeout: wait.Deadline, Networks: launch.Loopback})
	t.Cleanup(h.Close)
	return h
}

// world returns a GitHub, its repository octo/hello, and a client.
func world(t *testing.T) (*githubtest.GitHub, *githubtest.Repo, *githubapi.Client) {
	t.Helper()
	gh := githubtest.New(t)
	return gh, gh.Repo("octo/hello"), client(t, gh, githubtest.Token)
}

// issue is what the tests need of an issue.
type issue struct {
	Number    int64
	Title     string
	State     string
	UpdatedAt time.Time `json:"updated_at"`
}

func TestIssuesArePaged(t *testing.T) {
	t.Parallel()
	gh, repo, c := world(t)
	began := time.Now().Add(-time.Hour).Truncate(time.Second)
	repo.Fill(250, func(i int) githubtest.IssueSpec {
		return githubtest.IssueSpec{Title: strconv.Itoa(i), Closed: i%2 == 0, CreatedAt: began, UpdatedAt: began.Add(time.Duration(i) * time.Second)}
	})
	list := func(q githubapi.IssueQuery) (titles []string) {
		for {
			page, next, err := githubapi.Issues[issue](t.Context(), c, "octo/hello", q)
			require.NoError(t, err)
			for _, i := range page {
				titles = append(titles, i.Title)
			}
			if next == "" {
				return titles
			}
			q = githubapi.IssueQuery{Next: next}
		}
	}
	all := list(githubapi.IssueQuery{})
	require.Len(t, all, 250)
	require.Equal(t, "0", all[0])
	require.Equal(t, "249", all[249])
	require.Equal(t, 3, gh.Count("issues/list-for-repo"))
	require.Len(t, list(githubapi.IssueQuery{State: "open"}), 125)

	// An issue that was updated at the time is among them.
	require.Contains(t, list(githubapi.IssueQuery{Since: began.Add(200*time.Second + 900*time.Millisecond)}), "200")
	require.Less(t, len(list(githubapi.IssueQuery{Since: began.Add(200 * time.Second)})), 52)

	one, err := githubapi.Issue[issue](t.Context(), c, "octo/hello", 7)
	require.NoError(t, err)
	require.EqualValues(t, 7, one.Number)
	_, err = githubapi.Issue[issue](t.Context(), c, "octo/hello", 1000)
	require.Equal(t, http.StatusNotFound, failure(t, err).Status)
}

func TestHistory(t *testing.T) {
	t.Parallel()
	gh, repo, c := world(t)
	project := gh.Project("octo", "Plan", "Todo", "Ready")
	for _, i := range []*githubtest.Issue{
		repo.Open("mona", githubtest.IssueSpec{Title: "A bug"}),
		repo.OpenPull("mona", githubtest.IssueSpec{Title: "A bug"}),
	} {
		i.Label("mona", "bug")
		i.Unlabel("hubot[bot]", "bug")
		i.Assign("mona", "hubot[bot]")
		i.Unassign("mona", "hubot[bot]")
		i.Edit("mona", "A fault", "")
		project.Add("mona", i)
		project.Move("mona", i, "Todo")
		project.Move("mona", i, "Ready")
		i.Close("mona")
		i.Reopen("mona")

		past, err := c.History(t.Context(), "octo/hello", int64(i.Number), project.ID, time.Now().Add(-time.Minute))
		require.NoError(t, err)
		var told []string
		for _, p := range past {
			require.WithinDuration(t, time.Now(), p.At, time.Minute)
			require.NotZero(t, p.By.ID)
			told = append(told, fmt.Sprintf("%s %s %q %q", p.By.Login, p.Action, p.Value, p.Was))
			switch p.Action {
			case "status":
				require.Equal(t, project.ID, p.Project)
			case "assigned":
				require.NotZero(t, p.ValueID)
			case "unlabeled":
				require.True(t, p.By.Bot)
			}
		}
		require.Equal(t, []string{
			`mona labeled "bug" ""`, `hubot[bot] unlabeled "bug" ""`,
			`mona assigned "hubot[bot]" ""`, `mona unassigned "hubot[bot]" ""`, `mona renamed "A fault" "A bug"`,
			`mona status "Todo" ""`, `mona status "Ready" "Todo"`, `mona closed "" ""`, `mona reopened "" ""`,
		}, told)

		past, err = c.History(t.Context(), "octo/hello", int64(i.Number), project.ID, time.Now().Add(time.Minute))
		require.NoError(t, err)
		require.Empty(t, past)
	}
	_, err := c.History(t.Context(), "octo/hello", 1000, "", time.Now())
	e := failure(t, err)
	require.Equal(t, http.StatusNotFound, e.Status)
	require.True(t, e.Permanent)

	// A token without access to projects.
	i := repo.Open("mona", githubtest.IssueSpec{})
	project.Add("mona", i)
	project.Move("mona", i, "Ready")
	i.Close("mona")
	few := client(t, gh, gh.NewToken("mona", "repo"))
	gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
		if strings.Contains(strings.ToLower(fmt.Sprint(r.Body["query"])), "project") {
			t.Error("GitHub refuses queries with fields of projects")
		}
		return nil
	})
	past, err := few.History(t.Context(), "octo/hello", int64(i.Number), "", time.Now().Add(-time.Minute))
	require.NoError(t, err)
	require.Len(t, past, 1)
	recent, err := few.Recent(t.Context(), []string{i.NodeID}, "", time.Now().Add(-time.Minute))
	require.NoError(t, err)
	require.Equal(t, past, recent[0].History)
	gh.Intercept(nil)

	long := repo.Open("mona", githubtest.IssueSpec{})
	for range 60 {
		long.Label("mona", "bug")
		long.Unlabel("mona", "bug")
	}
	past, err = c.History(t.Context(), "octo/hello", int64(long.Number), "", time.Now().Add(-time.Minute))
	require.NoError(t, err)
	require.Len(t, past, 120)
}

func TestChangesOfAnIssue(t *testing.T) {
	t.Parallel()
	gh, repo, c := world(t)
	i := repo.Open("mona", githubtest.IssueSpec{Labels: []string{"bug"}})
	ctx, number := t.Context(), int64(i.Number)

	at, err := c.SetClosed(ctx, "octo/hello", number, true)
	require.NoError(t, err)
	require.True(t, i.Closed())
	require.Equal(t, i.UpdatedAt(), at)
	_, err = c.SetClosed(ctx, "octo/hello", number, false)
	require.NoError(t, err)
	require.False(t, i.Closed())

	labels, at, err := c.AddLabels(ctx, "octo/hello", number, []string{"a/b ?", "ready"})
	require.NoError(t, err)
	require.WithinRange(t, at, i.UpdatedAt().Add(-2*time.Second), time.Now())
	require.Len(t, labels, 3)
	require.NotZero(t, labels[0].ID)
	require.Equal(t, "bug", labels[0].Name)
	for range 2 { // the second time it is gone
		at, err = c.RemoveLabel(ctx, "octo/hello", number, "a/b ?")
		require.NoError(t, err)
		require.WithinRange(t, at, i.UpdatedAt().Add(-2*time.Second), time.Now())
		require.Equal(t, []string{"bug", "ready"}, i.Labels())
	}
	sent := gh.Count("")
	for _, label := range []string{".", ".."} {
		_, err = c.RemoveLabel(ctx, "octo/hello", number, label)
		require.True(t, failure(t, err).Permanent)
	}
	require.Equal(t, sent, gh.Count(""), "such a path would mean all labels")
	_, err = c.RemoveLabel(ctx, "octo/hello", 1000, "bug")
	require.Equal(t, http.StatusNotFound, failure(t, err).Status, "no such issue")

	began := time.Now()
	i.Comment("mona", "Hello")
	id, err := c.Comment(ctx, "octo/hello", number, "Started <!-- 7 -->")
	require.NoError(t, err)
	require.NoError(t, c.EditComment(ctx, "octo/hello", id, "Ended <!-- 7 -->"))
	require.Equal(t, "Ended <!-- 7 -->", i.Comments()[1].Text)
	found, err := c.FindComment(ctx, "octo/hello", number, "<!-- 7 -->", began)
	require.NoError(t, err)
	require.Equal(t, id, found)
	found, err = c.FindComment(ctx, "octo/hello", number, "<!-- 8 -->", began)
	require.NoError(t, err)
	require.Zero(t, found)

	gh.LoseAnswer("issues/create-comment")
	_, err = c.Comment(ctx, "octo/hello", number, "Started <!-- 8 -->")
	require.False(t, failure(t, err).Definite)
	found, err = c.FindComment(ctx, "octo/hello", number, "<!-- 8 -->", began)
	require.NoError(t, err)
	require.NotZero(t, found)
}

func TestRepositories(t *testing.T) {
	t.Parallel()
	gh, repo, c := world(t)
	ctx := t.Context()
	quiet := gh.Repo("octo/quiet")
	gh.Repo("other/hello")
	began := time.Now().Add(-time.Hour)
	quiet.Fill(1, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{CreatedAt: began, UpdatedAt: began} })
	repo.Open("mona", githubtest.IssueSpec{})

	names := func(repos []githubapi.Repository) (names []string) {
		for _, r := range repos {
			names = append(names, r.FullName)
		}
		return names
	}
	repos, err := c.Repositories(ctx, "")
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"octo/hello", "octo/quiet", "other/hello"}, names(repos))
	repos, err = c.Repositories(ctx, "Octo")
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"octo/hello", "octo/quiet"}, names(repos))

	one, err := c.Repository(ctx, "octo/hello")
	require.NoError(t, err)
	require.Equal(t, repo.ID, one.ID)
	require.Equal(t, 1, one.OpenIssues)

	changed, err := c.Changed(ctx, repos, true, time.Now().Add(-time.Minute))
	require.NoError(t, err)
	require.Equal(t, []string{"octo/hello"}, names(changed))
	changed, err = c.Changed(ctx, repos, true, began)
	require.NoError(t, err)
	require.Len(t, changed, 2)

	// A renamed repository has its new name. One that is gone is not left out.
	repo.Rename("mona", "greeting")
	changed, err = c.Changed(ctx, []githubapi.Repository{one, {FullName: "octo/gone", NodeID: "R_gone"}}, true, time.Now().Add(-time.Minute))
	require.NoError(t, err)
	require.Equal(t, []string{"octo/greeting", "octo/gone"}, names(changed))

	me, err := c.Viewer(ctx)
	require.NoError(t, err)
	require.Equal(t, githubtest.Me, me.Login)
	require.False(t, me.Bot)
	fine := githubapi.New(transport(t), gh.URL, gh.NewToken("mona", "issues:read", "metadata:read"))
	me, err = fine.Viewer(ctx)
	require.NoError(t, err)
	require.Nil(t, me.Scopes)
	_, err = fine.SetClosed(ctx, "octo/greeting", 1, true)
	require.Contains(t, failure(t, err).Said, "issues=write")
	classic, err := githubapi.New(transport(t), gh.URL, gh.NewToken("mona", "repo", "project")).Viewer(ctx)
	require.NoError(t, err)
	require.Equal(t, []string{"repo", "project"}, classic.Scopes)
}

func TestProjects(t *testing.T) {
	t.Parallel()
	gh, repo, c := world(t)
	ctx := t.Context()
	world := gh.Project("octo", "Plan", "Todo", "Ready")
	issue, pull := repo.Open("mona", githubtest.IssueSpec{}), repo.OpenPull("mona", githubtest.IssueSpec{})
	world.Add("mona", issue)
	world.AddDraft("mona")

	p, err := c.Project(ctx, world.URL)
	require.NoError(t, err)
	require.Equal(t, world.ID, p.ID)
	require.Equal(t, []string{"Todo", "Ready"}, []string{p.Statuses[0].Name, p.Statuses[1].Name})
	_, err = c.Project(ctx, gh.URL+"/orgs/octo/projects/99")
	require.Equal(t, http.StatusNotFound, failure(t, err).Status)

	items, next, err := c.ProjectItems(ctx, p.ID, "")
	require.NoError(t, err)
	require.Empty(t, next)
	require.Len(t, items, 1)
	item := items[0]
	require.Equal(t, githubapi.Item{
		ID: item.ID, ProjectID: p.ID, ContentID: issue.NodeID, Repository: "octo/hello", RepositoryID: repo.ID, RepositoryNodeID: repo.NodeID,
		Number: int64(issue.Number), CreatedAt: item.UpdatedAt, UpdatedAt: item.UpdatedAt,
	}, item)

	at, err := c.SetStatus(ctx, p.ID, p.StatusFieldID, item.ID, p.Statuses[1].ID)
	require.NoError(t, err)
	require.Equal(t, "Ready", world.Status(issue))
	moved, err := c.ProjectItem(ctx, item.ID)
	require.NoError(t, err)
	require.Equal(t, p.Statuses[1].ID, moved.StatusID)
	require.Equal(t, at, moved.UpdatedAt)
	require.NotZero(t, moved.StatusAt)
	_, err = c.SetStatus(ctx, p.ID, p.StatusFieldID, item.ID, "")
	require.NoError(t, err)
	require.Empty(t, world.Status(issue))
	_, err = c.SetStatus(ctx, p.ID, p.StatusFieldID, item.ID, "gone")
	e := failure(t, err)
	require.True(t, e.Permanent && e.Definite, e)

	none, err := c.ItemOf(ctx, p.ID, "octo/hello", int64(pull.Number))
	require.NoError(t, err)
	require.Nil(t, none)
	for range 2 { // the second time it is there
		added, err := c.AddToProject(ctx, p.ID, "octo/hello", int64(pull.Number))
		require.NoError(t, err)
		require.True(t, added.PullRequest)
		require.EqualValues(t, pull.Number, added.Number)
	}
	require.True(t, world.Has(pull))

	content, err := c.Content(ctx, pull.NodeID)
	require.NoError(t, err)
	require.EqualValues(t, pull.Number, content.Number)
	for _, find := range []func() (*githubapi.Item, error){
		func() (*githubapi.Item, error) { return c.Content(ctx, "I_gone") },
		func() (*githubapi.Item, error) { return c.ProjectItem(ctx, "PVTI_gone") },
	} {
		gone, err := find()
		require.NoError(t, err)
		require.Nil(t, gone)
	}

	world.Fill(repo.Fill(150, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{} }), func(int) string { return "Todo" })
	items, next, err = c.ProjectItems(ctx, p.ID, "")
	require.NoError(t, err)
	more, last, err := c.ProjectItems(ctx, p.ID, next)
	require.NoError(t, err)
	require.Len(t, append(items, more...), 152)
	require.Empty(t, last)
}

func TestWebhooks(t *testing.T) {
	t.Parallel()
	gh, _, c := world(t)
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	for _, of := range []string{"octo", "octo/hello"} {
		none, err := c.Webhooks(t.Context(), of)
		require.NoError(t, err)
		require.Empty(t, none)
		hook := githubapi.Webhook{URL: server.URL, Active: true, Events: []string{"issues"}}
		hook.ID, err = c.CreateWebhook(t.Context(), of, hook, "secret")
		require.NoError(t, err)
		hook.Events = append(hook.Events, "label")
		require.NoError(t, c.UpdateWebhook(t.Context(), of, hook, "secret"))
		gh.Wait()
		hooks, err := c.Webhooks(t.Context(), of)
		require.NoError(t, err)
		require.Equal(t, []githubapi.Webhook{hook}, hooks)
		latest, err := c.LatestDelivery(t.Context(), of, hook.ID)
		require.NoError(t, err)
		require.Equal(t, githubapi.Delivery{Code: http.StatusOK, Status: "OK"}, latest)
		require.False(t, latest.Failed())

		hook.URL = "http://127.0.0.1:9"
		require.NoError(t, c.UpdateWebhook(t.Context(), of, hook, "secret"))
		require.NoError(t, c.PingWebhook(t.Context(), of, hook.ID))
		gh.Wait()
		latest, err = c.LatestDelivery(t.Context(), of, hook.ID)
		require.NoError(t, err)
		require.True(t, latest.Failed(), latest)
	}
}

func TestApp(t *testing.T) {
	t.Parallel()
	gh, repo, _ := world(t)
	gh.Repo("octo/other")
	pull := repo.OpenPull("mona", githubtest.IssueSpec{})
	ctx, made := t.Context(), gh.App("triggerd-octo", "", "")
	app, err := githubapi.NewApp(transport(t), gh.URL, made.ID, made.Key)
	require.NoError(t, err)

	_, err = app.Client(ctx, "octo")
	require.Contains(t, failure(t, err).Message, "not installed")
	in := made.Install("octo", "octo/hello")
	all, err := app.Installations(ctx)
	require.NoError(t, err)
	require.Len(t, all, 1)
	require.Equal(t, "octo", all[0].Account.Login)
	require.Equal(t, "write", all[0].Permissions["issues"])

	c, err := app.Client(ctx, "Octo")
	require.NoError(t, err)
	repos, err := c.Repositories(ctx, "octo")
	require.NoError(t, err)
	require.Len(t, repos, 1)
	me, err := c.Viewer(ctx)
	require.NoError(t, err)
	require.Equal(t, "triggerd-octo[bot]", me.Login)
	require.True(t, me.Bot)

	sha, err := c.Head(ctx, "octo/hello", int64(pull.Number))
	require.NoError(t, err)
	check := githubapi.Check{Name: "triggerd", HeadSHA: sha, ExternalID: "7", URL: "https://example.com", Title: "Started", Summary: "…"}
	id, err := c.CreateCheck(ctx, "octo/hello", check)
	require.NoError(t, err)
	found, err := c.FindCheck(ctx, "octo/hello", sha, "triggerd", "7")
	require.NoError(t, err)
	require.Equal(t, id, found)
	found, err = c.FindCheck(ctx, "octo/hello", sha, "triggerd", "8")
	require.NoError(t, err)
	require.Zero(t, found)
	check.Conclusion = "success"
	completed, err := c.UpdateCheck(ctx, "octo/hello", id, check)
	require.NoError(t, err)
	require.True(t, completed)
	require.Equal(t, "success", pull.Checks()[0].Conclusion)
	require.Equal(t, 1, gh.Count("apps/create-installation-access-token"), "the token is used again")

	// A new client has no token yet.
	in.Suspend(true)
	app, err = githubapi.NewApp(transport(t), gh.URL, made.ID, made.Key)
	require.NoError(t, err)
	c, err = app.Client(ctx, "octo")
	require.NoError(t, err)
	_, err = c.Viewer(ctx)
	e := failure(t, err)
	require.True(t, e.Definite && e.Permanent, e)
	require.Contains(t, e.Said, "suspended")

	// The App is installed again.
	in.Delete()
	_, err = c.Viewer(ctx)
	require.Equal(t, http.StatusNotFound, failure(t, err).Status)
	made.Install("octo")
	c, err = app.Client(ctx, "octo")
	require.NoError(t, err)
	_, err = c.Viewer(ctx)
	require.NoError(t, err)

	_, err = githubapi.NewApp(transport(t), gh.URL, made.ID, []byte("no key"))
	require.Contains(t, failure(t, err).Message, ".pem")
}

// GraphQL answers with 200, whatever is wrong.
func TestErrorsOfQueries(t *testing.T) {
	t.Parallel()
	gh, _, c := world(t)
	for name, want := range map[string]struct {
		err  map[string]any
		want trigger.LaunchError
	}{
		"used up":     {map[string]any{"type": "RATE_LIMITED", "message": "API rate limit exceeded"}, trigger.LaunchError{Busy: true, Definite: true, Status: 429, RetryAfter: time.Minute}},
		"too fast":    {map[string]any{"message": "You have exceeded a secondary rate limit."}, trigger.LaunchError{Busy: true, Definite: true, Status: 429, RetryAfter: time.Minute}},
		"forbidden":   {map[string]any{"type": "FORBIDDEN", "message": "No", "path": []any{"viewer"}}, trigger.LaunchError{Permanent: true, Definite: true, Status: 403, Said: "No"}},
		"no scope":    {map[string]any{"type": "INSUFFICIENT_SCOPES", "message": "No"}, trigger.LaunchError{Permanent: true, Definite: true, Status: 403, Said: "No"}},
		"old server":  {map[string]any{"extensions": map[string]any{"code": "undefinedField"}, "message": "No"}, trigger.LaunchError{Permanent: true, Definite: true, Status: 422, Said: "No"}},
		"interrupted": {map[string]any{"message": "Something went wrong"}, trigger.LaunchError{Status: 500, Said: "Something went wrong"}},
	} {
		gh.Intercept(func(githubtest.Request) *githubtest.Answer {
			return &githubtest.Answer{Status: http.StatusOK, Body: map[string]any{"data": nil, "errors": []any{want.err}}}
		})
		_, err := c.Viewer(t.Context())
		got := *failure(t, err)
		got.Message = ""
		require.Equal(t, want.want, got, name)
	}
	// So it is for a label that was deleted.
	gh.Intercept(func(githubtest.Request) *githubtest.Answer {
		return &githubtest.Answer{Status: http.StatusOK, Body: map[string]any{"data": map[string]any{"repository": map[string]any{"issue": map[string]any{"history": map[string]any{
			"nodes": []any{map[string]any{"__typename": "LabeledEvent", "createdAt": time.Now(), "actor": nil, "label": nil}},
		}}}}}}
	})
	past, err := c.History(t.Context(), "octo/hello", 1, "", time.Time{})
	require.NoError(t, err)
	require.Empty(t, past)
	// Elements that the token can't see are left out.
	gh.Intercept(func(githubtest.Request) *githubtest.Answer {
		return &githubtest.Answer{Status: http.StatusOK, Body: map[string]any{
			"data":   map[string]any{"project": map[string]any{"items": map[string]any{"totalCount": 1, "nodes": []any{nil}}}},
			"errors": []any{map[string]any{"type": "FORBIDDEN", "message": "No", "path": []any{"project", "items", "nodes", 0}}},
		}}
	})
	items, _, err := c.ProjectItems(t.Context(), "PVT_x", "")
	require.NoError(t, err)
	require.Empty(t, items)
}
