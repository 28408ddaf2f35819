package linear

import (
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/lineartest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const pullURL = "https://github.com/octo/hello/pull/7"

func newHook(server string, teams ...string) *trigger.Hook {
	spec := trigger.HookSpec{Provider: "linear", Server: server, Repositories: teams, Comments: new(true), Blockers: new(true), LinkPullRequests: true}
	return &trigger.Hook{TenantID: "acme", ID: "linear", HookSpec: spec}
}

func newClient(t *testing.T, teams ...string) (*lineartest.Server, *client) {
	t.Helper()
	s := lineartest.New(t)
	return s, &client{provider.Conn{Hook: newHook(s.URL, teams...), Token: lineartest.Token, Transport: &http.Transport{DisableKeepAlives: true}}}
}

// poll reads all pages, and moves the query's cursor.
func poll(t *testing.T, c *client, q *provider.Query) (issues map[string]provider.Report, pulls []*tracker.PullRequest) {
	t.Helper()
	issues = make(map[string]provider.Report)
	for more := true; more; {
		page, err := c.Changed(t.Context(), *q)
		require.NoError(t, err)
		for _, r := range page.Reports {
			if r.Pull != nil {
				pulls = append(pulls, r.Pull)
			} else {
				issues[r.Issue.ID] = r
			}
		}
		q.Cursor = page.Cursor
		more = page.More
	}
	return issues, pulls
}

func TestImportAndPoll(t *testing.T) {
	s, c := newClient(t, "ENG")
	s.Age = time.Hour
	var all []*lineartest.Issue
	for n := range 2*issuesPerPage + 1 {
		all = append(all, s.Open("ENG", strconv.Itoa(n)))
	}
	s.Open("OPS", "another team's")
	q := &provider.Query{Repository: "ENG", Since: time.Now().Truncate(time.Second)}
	issues, _ := poll(t, c, q)
	require.Len(t, issues, len(all))
	require.Equal(t, tracker.External{ID: all[0].ID, Key: "ENG-1", Repo: "ENG", Number: 1, URL: s.URL + "/acme/issue/ENG-1"}, issues[all[0].ID].Issue.External)

	s.Points = 0
	issues, _ = poll(t, c, q)
	require.Empty(t, issues)
	require.Less(t, s.Points, 50.0, "an idle poll is cheap")

	all[0].Label("agent")
	all[0].Move("Done")
	for n := range 111 {
		all[1].Comment(strconv.Itoa(n))
	}
	all[2].Trash()
	all[3].Attach(pullURL, "closes", "merged")
	all[4].Attach(pullURL, "closes", "merged")
	all[5].Attach(pullURL, "contributes", "merged")
	issues, pulls := poll(t, c, q)
	require.Len(t, issues, 6)
	moved := issues[all[0].ID]
	require.True(t, moved.Issue.Closed)
	require.Equal(t, []provider.Action{
		{Kind: provider.Labeled, Value: provider.Named{ID: "label-agent"}, By: alice, At: moved.Actions[0].At},
		{Kind: provider.Moved, Value: provider.Named{ID: "ENG/Done", Name: "Done"}, From: "ENG/Backlog", By: alice, At: moved.Issue.UpdatedAt},
	}, moved.Actions)
	require.Len(t, issues[all[1].ID].Comments, 111)
	require.Equal(t, "0", issues[all[1].ID].Comments[0].Body)
	require.Equal(t, provider.Deleted, issues[all[2].ID].Actions[0].Kind)
	require.Len(t, pulls, 1)
	require.Equal(t, tracker.PullMerged, pulls[0].State)
	require.Equal(t, tracker.Outsider, pulls[0].Author.Presumed)
	require.ElementsMatch(t, []string{provider.CardID(c.Hook, all[3].ID), provider.CardID(c.Hook, all[4].ID)}, pulls[0].Closes)

	issues, _ = poll(t, c, &provider.Query{Repository: "ENG", Since: time.Now().Add(time.Hour)})
	require.Len(t, issues, len(all)-2, "an import skips finished and deleted issues")
}

func TestBlockers(t *testing.T) {
	s, c := newClient(t, "ENG")
	blocked, blocker := s.Open("ENG", "blocked"), s.Open("ENG", "blocker")
	blocked.Relate("blocks", blocker)
	for range relationsUsual {
		blocked.Relate("related", blocker)
	}
	got, err := c.Blockers(t.Context(), []*tracker.External{{ID: blocked.ID}, {ID: blocker.ID}, {ID: noIssue}})
	require.NoError(t, err)
	require.Equal(t, [][]string{{provider.CardID(c.Hook, blocker.ID)}, {}, nil}, got)
}

func TestTeamsShareColumnsAndWritesUseTheIssuesTeam(t *testing.T) {
	s, c := newClient(t, "ENG", "OPS")
	statuses, err := c.Statuses(t.Context())
	require.NoError(t, err)
	var ids []string
	for _, status := range statuses {
		ids = append(ids, status.ID)
		require.Equal(t, status.Name == "Done", status.Terminal)
	}
	require.Equal(t, []string{"backlog", "ready", "review", "done"}, ids)

	i := s.Open("OPS", "x")
	x := &tracker.External{ID: i.ID}
	write := func(writes ...provider.Write) []any {
		for _, w := range writes {
			first, err := c.Write(t.Context(), x, w)
			require.NoError(t, err)
			require.NotZero(t, first.At)
			again, err := c.Write(t.Context(), x, w)
			require.NoError(t, err)
			require.Equal(t, first, again, "a repeated write changes nothing")
		}
		status, assignee, labels, _ := i.Fields()
		return []any{status, assignee, labels}
	}
	require.Equal(t, []any{"Review", "bob", []string{"agent", "seen"}}, write(
		provider.Write{Field: provider.WriteStatus, Value: "review"}, provider.Write{Field: provider.WriteAssignee, Value: "Bob"},
		provider.Write{Field: provider.WriteLabel, Value: "Agent"}, provider.Write{Field: provider.WriteLabel, Value: "seen"},
		provider.Write{Field: provider.WriteAssignee, Value: "alice", Off: true},
	))
	require.Equal(t, []any{"Done", "", []string{"seen"}}, write(
		provider.Write{Field: provider.WriteState, Value: "closed"}, provider.Write{Field: provider.WriteAssignee, Value: "bob", Off: true},
		provider.Write{Field: provider.WriteLabel, Value: "agent", Off: true},
	))
	_, err = c.Write(t.Context(), x, provider.Write{Field: provider.WriteStatus, Value: "qa"})
	require.ErrorContains(t, err, "OPS has no status")
	_, err = c.Write(t.Context(), x, provider.Write{Field: provider.WriteAssignee, Value: "nobody"})
	require.ErrorContains(t, err, "can't be assigned")
}

func TestOwnCommentsAreRecognizedByTheirID(t *testing.T) {
	s, c := newClient(t, "ENG")
	i := s.Open("ENG", "x")
	x, post := &tracker.External{ID: i.ID}, provider.Post{Key: "k", Text: "**bot** runs\n\n" + provider.Marker("k")}
	found, err := c.FindComment(t.Context(), x, post, time.Time{})
	require.NoError(t, err)
	require.Empty(t, found)
	for range 2 {
		id, err := c.CreateComment(t.Context(), x, post)
		require.NoError(t, err)
		found, err = c.FindComment(t.Context(), x, post, time.Time{})
		require.NoError(t, err)
		require.Equal(t, id, found)
	}
	require.NoError(t, c.EditComment(t.Context(), x, found, provider.Post{Key: "k", Text: "**bot** is done\n\n" + provider.Marker("k")}))
	require.True(t, hasStatus(c.EditComment(t.Context(), x, uuid.NewString(), post), http.StatusNotFound))
	i.Comment("**bot** is done")
	_, _, _, comments := i.Fields()
	require.Equal(t, []string{"**bot** is done", "**bot** is done"}, comments)
	r, err := c.Read(t.Context(), x, time.Time{})
	require.NoError(t, err)
	require.Len(t, r.Comments, 1)
	require.NotEqual(t, found, r.Comments[0].ID)
}

func TestErrors(t *testing.T) {
	s, c := newClient(t, "ENG")
	for failure, want := range map[lineartest.Failure]trigger.LaunchError{
		{Status: 400, Code: "RATELIMITED"}:          {Status: 429, Busy: true},
		{Status: 400, Code: "AUTHENTICATION_ERROR"}: {Status: 401, Permanent: true},
		{Status: 200, Type: "forbidden"}:            {Status: 403, Permanent: true},
		{Status: 200, Code: "INPUT_ERROR"}:          {Status: 400, Permanent: true},
		{Status: 400, Type: "lock timeout"}:         {},
		{Status: 500, Type: "internal error"}:       {},
	} {
		failure.Message = "no: " + lineartest.Token + " hunter-two"
		s.Failure = &failure
		_, err := c.call(t.Context(), updateWebhook, vars{"secret": "hunter-two"})
		var got *trigger.LaunchError
		require.ErrorAs(t, err, &got)
		require.Equal(t, want, trigger.LaunchError{Status: got.Status, Busy: got.Busy, Permanent: got.Permanent}, failure)
		require.NotContains(t, got.Said, lineartest.Token)
		require.NotContains(t, got.Said, "hunter-two")
	}
	c.Hook.Server = site
	require.Equal(t, "https://api.linear.app/graphql", c.endpoint())
}

func TestConnect(t *testing.T) {
	s, c := newClient(t, "ENG")
	check := provider.Setup{Address: "https://triggerd.example.com/hook"}
	fix := provider.Setup{Address: check.Address, Secret: []byte("secret")}
	problems := func(setup provider.Setup) string {
		var text strings.Builder
		for _, step := range c.Connect(t.Context(), setup) {
			if step.State != provider.OK {
				text.WriteString(step.Name + " " + string(step.State) + ";")
			}
		}
		return text.String()
	}
	require.Empty(t, problems(provider.Setup{}))
	require.Equal(t, "webhook failed;", problems(check))
	require.Empty(t, problems(fix))
	require.Empty(t, problems(check))
	s.Webhooks[0]["enabled"] = false
	require.Equal(t, "webhook failed;", problems(check))
	fix.Secret = []byte("rotated")
	require.Empty(t, problems(fix))
	require.Empty(t, problems(check))
	require.Len(t, s.Webhooks, 1)
	require.Equal(t, "rotated", s.Webhooks[0]["secret"])

	s.NoAdmin = true
	require.Equal(t, "webhook waits;", problems(fix))
	s.ReadOnly = true
	require.Equal(t, "permissions failed;", problems(provider.Setup{}))
	c.Hook.Repositories = []string{"NOPE"}
	require.Equal(t, "repositories failed;", problems(fix))
	c.Token = "wrong"
	require.Equal(t, "token failed;", problems(fix))
}

func TestArchivingAnIssueDeletesNoComment(t *testing.T) {
	s, c := newClient(t, "ENG")
	issue := s.Open("ENG", "Old")
	issue.Comment("Hello")
	listsAll := func() bool {
		report, err := c.Read(t.Context(), &tracker.External{ID: issue.ID}, time.Now())
		require.NoError(t, err)
		return report.Revisions.Complete
	}
	require.True(t, listsAll())
	issue.Archive()
	require.False(t, listsAll())
}
