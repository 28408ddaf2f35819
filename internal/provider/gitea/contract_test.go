package gitea_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/gitea"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	mona     = giteatest.Owner
	writer   = giteatest.Writer
	outsider = giteatest.Outsider
	secret   = "the-secret-of-a-test"
)

type object = giteatest.Object

// contract has the tests that run against the stand-in, and in the soak part against Gitea.
var contract = map[string]func(*testing.T, *fixture){
	"first contact": testFirstContact, "lesser tokens": testLesserTokens, "history": testHistory, "polling": testPolling,
	"closed during the import": testClosedDuringImport, "writes": testWrites, "own comments": testOwnComments,
	"pull requests": testPullRequests, "webhooks without a token": testWebhooks, "webhooks with a token": testWebhooksWithToken,
	"teams": testTeams, "spellings of the scope": testScopeSpellings, "plain labels": testPlainLabels, "large bodies": testLargeBodies,
	"a deleted issue": testDeletedIssue, "a new status label": testNewStatusLabel, "exclusive labels": testExclusiveLabels,
	"attachments": testAttachments, "due dates": testDueDates, "rights for rules": testRightsForRules,
}

func runContract(t *testing.T, s *giteatest.Server) {
	t.Helper()
	for name, test := range contract {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, newFixture(t, s))
		})
	}
}

func TestContract(t *testing.T) {
	t.Parallel()
	runContract(t, giteatest.StandIn(t, time.Now))
}

type webhook struct {
	header http.Header
	body   []byte
}

// fixture is a new repository, and a hook that follows it.
type fixture struct {
	*giteatest.Repo
	hook     *trigger.Hook
	token    string
	address  string
	webhooks chan webhook
	clock    *provider.Clock // optional
}

func newFixture(t *testing.T, s *giteatest.Server) *fixture {
	t.Helper()
	f := &fixture{Repo: s.Repo(t), token: s.Token(t, mona, giteatest.Scopes...), webhooks: make(chan webhook, 100)}
	f.hook = &trigger.Hook{TenantID: "acme", ID: "gitea", HookSpec: trigger.HookSpec{
		Provider: "gitea", Repositories: []string{f.Page()}, StatusLabels: "status", Blockers: new(true), LinkPullRequests: true,
	}}
	require.Empty(t, gitea.Gitea.Check(&f.hook.HookSpec))
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		f.webhooks <- webhook{r.Header, body}
	}))
	t.Cleanup(receiver.Close)
	f.address = receiver.URL + "/v1/tenants/acme/hooks/gitea"
	return f
}

func (f *fixture) client() provider.Client {
	return gitea.Gitea.Client(provider.Conn{Hook: f.hook, Token: f.token, Transport: http.DefaultTransport, Clock: f.clock})
}

func (f *fixture) external(i *giteatest.Issue) *tracker.External {
	return &tracker.External{Repo: f.Name, Number: i.Number}
}

func (f *fixture) read(t *testing.T, i *giteatest.Issue) *provider.Report {
	t.Helper()
	r, err := f.client().Read(t.Context(), f.external(i), time.Time{})
	require.NoError(t, err)
	return r
}

// next verifies and translates the next webhook.
func (f *fixture) next(t *testing.T) *provider.Delivery {
	t.Helper()
	var w webhook
	select {
	case w = <-f.webhooks:
	case <-time.After(wait.Deadline):
		require.Fail(t, "no webhook has arrived")
	}
	require.NoError(t, verify(gitea.Gitea, secret, w))
	require.NotEmpty(t, gitea.Gitea.Envelope(f.hook, w.header).ID)
	d, err := gitea.Gitea.Parse(f.hook, w.header, w.body, time.Now())
	require.NoError(t, err)
	return d
}

func verify(p provider.Provider, secret string, w webhook) error {
	v := p.Verifier(&trigger.Hook{}, []byte(secret), w.header, time.Now())
	_, _ = v.Write(w.body)
	return v.Verify()
}

func states(steps []provider.Step) string {
	var all []string
	for _, s := range steps {
		all = append(all, s.Name+" "+string(s.State))
	}
	return strings.Join(all, ", ")
}

func actions(r *provider.Report) (all []string) {
	for _, a := range r.Actions {
		all = append(all, strings.TrimSpace(fmt.Sprintf("%s %s %s>%s", a.By.Login, a.Kind, a.From, a.Value.Name)))
	}
	return all
}

func requirePermanent(t *testing.T, err error) {
	t.Helper()
	var failure *trigger.LaunchError
	require.ErrorAs(t, err, &failure)
	require.True(t, failure.Permanent, "%v", err)
}

func testFirstContact(t *testing.T, f *fixture) {
	c, ctx := f.client(), t.Context()
	creator := c.(provider.StatusCreator)
	columns := []string{"Ready", "In progress"}
	require.Equal(t, "repositories ok, permissions ok, webhook failed", states(c.Connect(ctx, provider.Setup{Address: f.address})))
	require.Equal(t, "project failed", states(creator.ConnectStatuses(ctx, columns, false)))
	require.Empty(t, f.Labels(t), "a check changes nothing")

	for _, secret := range []string{"an-earlier-secret", secret} {
		require.Equal(t, "repositories ok, permissions ok, webhook ok", states(c.Connect(ctx, provider.Setup{Address: f.address, Secret: []byte(secret)})))
		require.Equal(t, "project ok", states(creator.ConnectStatuses(ctx, columns, true)))
	}
	require.Equal(t, "repositories ok, permissions ok, webhook ok", states(c.Connect(ctx, provider.Setup{Address: f.address})))
	var hooks []object
	f.Do(t, mona, http.MethodGet, f.Path("hooks"), nil, &hooks)
	require.Len(t, hooks, 1)
	statuses, err := c.Statuses(ctx)
	require.NoError(t, err)
	require.Equal(t, []provider.Status{{Named: provider.Named{ID: tracker.Fold("Ready"), Name: "Ready"}}, {Named: provider.Named{ID: tracker.Fold("In progress"), Name: "In progress"}}}, statuses)

	i := f.Open(t, writer, "One")
	require.Equal(t, "issues.opened", f.next(t).Event)
	i.Label(t, writer, "status/Ready")
	require.Equal(t, "issues.label_updated", f.next(t).Event)

	f.Do(t, mona, http.MethodPost, f.Path("labels"), object{"name": "status/Review", "color": "#00aa00"}, nil)
	require.Contains(t, creator.ConnectStatuses(ctx, []string{"Review"}, true)[0].Text, "is not exclusive")
	require.Contains(t, creator.ConnectStatuses(ctx, []string{"QA/UAT"}, true)[0].Do, "slash")
}

func testLesserTokens(t *testing.T, f *fixture) {
	for _, c := range []struct{ token, want string }{
		{strings.Repeat("a", 40), "token failed"},
		{f.Token(t, mona, "write:issue"), "token failed"},
		{f.Token(t, mona, "read:issue", "write:repository"), "repositories ok, webhook ok"},
		{f.Token(t, mona, "write:issue", "read:repository"), "repositories ok, permissions ok, webhook waits"},
		{f.Token(t, writer, giteatest.Scopes...), "repositories ok, permissions ok, webhook waits"},
		{f.Token(t, outsider, giteatest.Scopes...), "repositories ok, webhook waits"},
	} {
		f.token = c.token
		steps := f.client().Connect(t.Context(), provider.Setup{Address: f.address, Secret: []byte(secret)})
		require.Equal(t, c.want, states(steps), "%+v", steps)
	}
	f.hook.Repositories = []string{"octo/misspelt"}
	require.Equal(t, "repositories failed", states(f.client().Connect(t.Context(), provider.Setup{})))
}

func testHistory(t *testing.T, f *fixture) {
	f.token = f.Token(t, giteatest.Robot, "write:issue", "read:repository") // enough for all but webhooks
	i, blocker := f.Open(t, outsider, "One"), f.Open(t, mona, "Two")
	require.Equal(t, []string{}, f.read(t, i).Blockers)
	i.Label(t, mona, "agent")
	i.Unlabel(t, writer, "agent")
	i.Label(t, mona, "status/Ready")
	i.Label(t, writer, "status/Review")
	i.Label(t, writer, "size/large")
	i.Edit(t, mona, object{"assignees": []string{writer}})
	i.Edit(t, mona, object{"assignees": []string{}})
	i.Edit(t, outsider, object{"title": "Uno"})
	i.Edit(t, outsider, object{"state": "closed"})
	i.Edit(t, mona, object{"state": "open"})
	i.Comment(t, outsider, "/fix it")
	i.Comment(t, writer, "No")
	i.BlockBy(t, mona, blocker)

	r := f.read(t, i)
	require.Equal(t, []string{
		"mona labeled >agent", "writer unlabeled >agent", "mona status >Ready", "writer status " + tracker.Fold("Ready") + ">Review", "writer labeled >size/large",
		"mona assigned >writer", "mona unassigned >writer", "outsider renamed One>Uno", "outsider closed >", "mona reopened >",
	}, actions(r))
	require.Greater(t, r.Actions[1].Seq, r.Actions[0].Seq)
	require.Equal(t, tracker.External{ID: strconv.FormatInt(i.ID, 10), Repo: f.Name, Number: 1, URL: i.URL}, r.Issue.External)
	require.Equal(t, "Review", r.Issue.Status.Name)
	require.Equal(t, []provider.Named{r.Actions[4].Value}, r.Issue.Labels)
	require.Equal(t, tracker.Outsider, r.Issue.Author.Presumed)
	require.Len(t, r.Comments, 2)
	require.Equal(t, []any{"/fix it", tracker.Outsider, tracker.Trusted}, []any{r.Comments[0].Body, r.Comments[0].By.Presumed, r.Comments[1].By.Presumed})
	require.Equal(t, []string{provider.CardID(f.hook, strconv.FormatInt(blocker.ID, 10))}, r.Blockers)
	blockers, err := f.client().Blockers(t.Context(), []*tracker.External{f.external(blocker), f.external(i)})
	require.NoError(t, err)
	require.Equal(t, [][]string{{}, r.Blockers}, blockers)

	for login, want := range map[string]tracker.Trust{mona: tracker.Trusted, "Writer": tracker.Trusted, outsider: tracker.Outsider} {
		trust, err := f.client().Trust(t.Context(), tracker.Account{Login: login, Repo: f.Name})
		require.NoError(t, err)
		require.Equal(t, want, trust, login)
	}

	for range 52 { // more than a page
		blocker.Comment(t, mona, "More")
	}
	require.Len(t, f.read(t, blocker).Comments, 52)
	require.Nil(t, f.read(t, &giteatest.Issue{Number: 99}))
	_, err = f.client().Read(t.Context(), &tracker.External{Repo: "octo/hidden", Number: 1}, time.Time{})
	requirePermanent(t, err) // which says nothing about the issue
}

// poll reads all pages, and calls between after each. It returns the latest report of each issue.
func (f *fixture) poll(t *testing.T, q *provider.Query, between func()) map[int64]provider.Report {
	t.Helper()
	found := make(map[int64]provider.Report)
	for more := true; more; between() {
		page, err := f.client().Changed(t.Context(), *q)
		require.NoError(t, err)
		for _, r := range page.Reports {
			found[r.Issue.Number] = r
		}
		q.Cursor = page.Cursor
		more = page.More
	}
	return found
}

func testPolling(t *testing.T, f *fixture) {
	q := &provider.Query{Repository: strings.ToUpper(f.Name), Since: time.Now().Truncate(time.Second)}
	open, closed := f.Open(t, mona, "Open"), f.Open(t, mona, "Closed")
	closed.Edit(t, mona, object{"state": "closed"})
	found := f.poll(t, q, func() {})
	require.Len(t, found, 2)
	require.True(t, found[closed.Number].Issue.Closed, "it was closed after the connection")
	require.Equal(t, f.Name, found[open.Number].Issue.Repo)

	open.Label(t, writer, "status/Ready")
	require.Equal(t, []string{"writer status >Ready"}, actions(new(f.poll(t, q, func() {})[open.Number])))

	later := &provider.Query{Repository: f.Name, Since: time.Now().Add(time.Hour)}
	found = f.poll(t, later, func() {})
	require.Len(t, found, 1, "an import has only the open issues")
	require.Empty(t, found[open.Number].Actions)
	require.Empty(t, f.poll(t, later, func() {}))
}

// An issue that is closed moves the older ones to earlier pages.
func testClosedDuringImport(t *testing.T, f *fixture) {
	f.hook.Blockers = new(false)
	var issues []*giteatest.Issue
	for n := range 45 {
		issues = append(issues, f.Open(t, mona, strconv.Itoa(n)))
	}
	closing := issues[42:]
	found := f.poll(t, &provider.Query{Repository: f.Name, Since: time.Now().Add(time.Hour)}, func() {
		for _, i := range closing {
			i.Edit(t, mona, object{"state": "closed"})
		}
		closing = nil
	})
	require.Len(t, found, len(issues))
}

func testWrites(t *testing.T, f *fixture) {
	f.token = f.Token(t, giteatest.Robot, "write:issue", "read:repository")
	i := f.Open(t, mona, "One")
	f.Label(t, "Agent")
	f.Label(t, "status/In progress")
	i.Edit(t, mona, object{"assignees": []string{mona}})
	type state = giteatest.State
	me := []string{mona}
	for _, c := range []struct {
		write provider.Write
		added string
		want  state
	}{
		{provider.Write{Field: provider.WriteLabel, Value: "agent"}, "Agent", state{Labels: []string{"Agent"}, Assignees: me}},
		{provider.Write{Field: provider.WriteLabel, Value: "AGENT", Off: true}, "", state{Assignees: me}},
		{provider.Write{Field: provider.WriteStatus, Value: tracker.Fold("In progress")}, "status/In progress", state{Labels: []string{"status/In progress"}, Assignees: me}},
		{provider.Write{Field: provider.WriteStatus, Value: tracker.Fold("2")}, "status/2", state{Labels: []string{"status/2"}, Assignees: me}},
		{provider.Write{Field: provider.WriteStatus}, "", state{Assignees: me}},
		{provider.Write{Field: provider.WriteAssignee, Value: "Writer"}, writer, state{Assignees: []string{mona, writer}}},
		{provider.Write{Field: provider.WriteAssignee, Value: writer, Off: true}, "", state{Assignees: me}},
		{provider.Write{Field: provider.WriteState, Value: "closed"}, "", state{Closed: true, Assignees: me}},
		{provider.Write{Field: provider.WriteState, Value: "open"}, "", state{Assignees: me}},
		{provider.Write{Field: provider.WriteLabel, Value: "new & odd?"}, "new & odd?", state{Labels: []string{"new & odd?"}, Assignees: me}},
	} {
		for range 2 {
			written, err := f.client().Write(t.Context(), f.external(i), c.write)
			require.NoError(t, err, "%+v", c.write)
			require.Equal(t, c.added, written.Added.Name)
			require.WithinDuration(t, time.Now(), written.At, wait.Deadline)
			require.Equal(t, c.want, i.State(t), "%+v", c.write)
		}
	}
	require.Len(t, f.Labels(t), 4)

	_, err := f.client().Write(t.Context(), f.external(i), provider.Write{Field: provider.WriteAssignee, Value: "misspelt"})
	requirePermanent(t, err)
	require.Equal(t, me, i.State(t).Assignees)
	i.BlockBy(t, mona, f.Open(t, mona, "Two"))
	_, err = f.client().Write(t.Context(), f.external(i), provider.Write{Field: provider.WriteState, Value: "closed"})
	requirePermanent(t, err)
}

func testOwnComments(t *testing.T, f *fixture) {
	i := f.Open(t, mona, "One")
	c, x, since := f.client(), f.external(i), time.Now().Add(-time.Minute)
	post := provider.Post{Key: strings.Repeat("a", 24)}
	post.Text = "**agent** has started.\n" + provider.Marker(post.Key)
	i.Comment(t, writer, "Another one")
	id, err := c.FindComment(t.Context(), x, post, since)
	require.NoError(t, err)
	require.Empty(t, id)
	created, err := c.CreateComment(t.Context(), x, post)
	require.NoError(t, err)
	post.Text = strings.Replace(post.Text, "started", "finished", 1)
	require.NoError(t, c.EditComment(t.Context(), x, created, post))
	id, err = c.FindComment(t.Context(), x, post, since)
	require.NoError(t, err)
	require.Equal(t, created, id)
	require.Equal(t, []string{"Another one", post.Text}, i.Comments(t))
	require.True(t, provider.IsOwnComment(f.read(t, i).Comments[1].Body))
}

func testPullRequests(t *testing.T, f *fixture) {
	one, two := f.Open(t, mona, "One"), f.Open(t, mona, "Two")
	f.Hook(t, f.address, secret)
	pull := f.OpenPull(t, writer, "Fixes #1", "Also closes "+two.URL+", but not `fixes #9`.")
	opened := f.next(t).Reports[0].Pull
	require.Equal(t, []any{pull.URL, tracker.PullOpen, []string{one.URL, two.URL}}, []any{opened.URL, opened.State, opened.Closes})
	repository, url := tracker.ParsePullURL(pull.URL + "/files")
	require.Equal(t, []string{f.Name, pull.URL}, []string{repository, url})
	require.Equal(t, opened.Closes, f.poll(t, &provider.Query{Repository: f.Name, Since: time.Now()}, func() {})[pull.Number].Pull.Closes)

	pull.Comment(t, mona, "/fix it")
	commented := f.next(t).Reports[0]
	require.Equal(t, &tracker.PullRequest{URL: pull.URL}, commented.Pull)
	require.Equal(t, "/fix it", commented.Comments[0].Body)

	pull.Merge(t, mona)
	d := f.next(t)
	for d.Event != "pull_request.closed" { // Gitea also closes the issues
		d = f.next(t)
	}
	require.Equal(t, opened.Closes, d.Reports[0].Pull.Closes)
	read := f.read(t, pull)
	require.Equal(t, commented.Comments[0].ID, read.Comments[0].ID)
	for _, merged := range []*tracker.PullRequest{d.Reports[0].Pull, read.Pull} {
		require.Equal(t, []any{tracker.PullMerged, mona}, []any{merged.State, merged.MergedBy.ID})
		require.WithinDuration(t, time.Now(), merged.MergedAt, wait.Deadline)
	}
}

func testWebhooks(t *testing.T, f *fixture) {
	f.Hook(t, f.address, secret)
	next := func(want ...string) *provider.Report {
		t.Helper()
		d := f.next(t)
		require.Empty(t, d.LookUp)
		require.Len(t, d.Reports, 1)
		require.Equal(t, want, actions(&d.Reports[0]))
		return &d.Reports[0]
	}
	f.Open(t, writer, "Of a writer")
	require.Equal(t, tracker.Trusted, next("writer opened >").Issue.Author.Presumed)
	i := f.Open(t, outsider, "One")
	require.Equal(t, tracker.Outsider, next("outsider opened >").Issue.Author.Presumed)
	i.Label(t, writer, "status/Ready")
	r := next("writer changed >")
	require.Equal(t, []any{"Ready", tracker.Outsider}, []any{r.Issue.Status.Name, r.Issue.Author.Presumed})
	i.Label(t, writer, "agent")
	require.Equal(t, "agent", next("writer changed >").Issue.Labels[0].Name)
	i.Do(t, mona, http.MethodDelete, "/labels", nil, nil)
	r = next("mona changed >")
	require.Empty(t, r.Issue.Labels)
	require.Zero(t, r.Issue.Status)
	i.Comment(t, writer, "Yes")
	r = next()
	require.Equal(t, []any{"Yes", tracker.Trusted, tracker.Outsider}, []any{r.Comments[0].Body, r.Comments[0].By.Presumed, r.Issue.Author.Presumed})
	i.Comment(t, outsider, "No")
	r = next()
	require.Equal(t, tracker.Outsider, r.Comments[0].By.Presumed)
	f.Do(t, mona, http.MethodPatch, f.Path("issues/comments/"+r.Comments[0].ID), object{"body": "/fix it"}, nil)
	r = next()
	require.Empty(t, r.Comments)
	edit := r.Revisions.Texts[0]
	require.Equal(t, []string{"No", "/fix it", outsider, mona}, []string{edit.From, edit.Body, edit.By.Login, edit.Editor.Login})
	i.Edit(t, outsider, object{"title": "Uno"})
	next("outsider renamed One>Uno")
	i.Edit(t, mona, object{"state": "closed"})
	require.True(t, next("mona closed >").Issue.Closed)
	i.Edit(t, mona, object{"state": "open"})
	next("mona reopened >")
}

func testWebhooksWithToken(t *testing.T, f *fixture) {
	f.hook.Credential = "sealed"
	i := f.Open(t, outsider, "One")
	x := f.read(t, i).Issue.External
	f.Hook(t, f.address, secret)
	requireLookUp := func(event string) {
		t.Helper()
		d := f.next(t)
		require.NotNil(t, d.Issue)
		require.Equal(t, x, d.Issue.External)
		require.Equal(t, &provider.Delivery{Event: event, LookUp: []tracker.External{x}, Sender: mona, Issue: d.Issue}, d)
	}
	i.Label(t, mona, "agent")
	requireLookUp("issues.label_updated")
	i.Comment(t, mona, "Yes")
	requireLookUp("issue_comment.created")
	i.Edit(t, outsider, object{"body": "More"}) // which the timeline lacks
	r := f.next(t).Reports[0]
	require.Equal(t, []any{"More", []string{"outsider edited >"}}, []any{r.Issue.Body, actions(&r)})
	i.Do(t, mona, http.MethodDelete, "", nil, nil)
	require.Equal(t, []string{"mona deleted >"}, actions(&f.next(t).Reports[0]))
}
