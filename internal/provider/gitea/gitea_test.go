package gitea_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/gitea"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestCheck(t *testing.T) {
	t.Parallel()
	const server = "https://git.example.com"
	for _, text := range []string{
		server + "/octo/hello", " " + server + "/octo/hello/ ", server + "/octo/hello.git", server + "/octo/hello/issues?state=open",
		server + "/octo/hello/pulls/3", "git.example.com/octo/hello", "git@git.example.com:octo/hello.git",
	} {
		spec := trigger.HookSpec{Repositories: []string{text, "Octo/Hello"}, StatusLabels: "status/"}
		require.Empty(t, gitea.Gitea.Check(&spec), text)
		require.Equal(t, trigger.HookSpec{Server: server, Repositories: []string{"octo/hello"}, StatusLabels: "status"}, spec, text)
	}
	dotted := trigger.HookSpec{Repositories: []string{server + "/first.last/hello"}}
	require.Empty(t, gitea.Gitea.Check(&dotted))
	require.Equal(t, []string{"first.last/hello"}, dotted.Repositories)

	for _, c := range []struct{ server, repository, field string }{
		{"", "octo/hello", "server"},
		{"", "https://github.com/octo/hello", "server"},
		{server + "/a b", "octo/hello", "server"},
		{"https://github.com/git", "octo/hello", "server"},
		{"https://me:pw@git.example.com", "octo/hello", "server"},
		{server, server + "/gitea/octo/hello", "repositories[0]"},
		{server + "/git", server + "/gitea/octo/hello", "repositories[0]"},
		{server + "/git", server + "/git/octo", "repositories[0]"},
		{server, "octo/*", "repositories[0]"},
		{server, "octo", "repositories[0]"},
		{server, "../..", "repositories[0]"},
		{server, "https://other.example.com/octo/hello", "repositories[0]"},
	} {
		faults := gitea.Gitea.Check(&trigger.HookSpec{Server: c.server, Repositories: []string{c.repository}})
		require.Len(t, faults, 1, "%+v", c)
		require.Equal(t, c.field, faults[0].Field, "%+v", c)
	}
}

func TestCheckWithASubPath(t *testing.T) {
	t.Parallel()
	for _, server := range []string{"https://example.com/git", "http://example.com:3000/tools/git"} {
		for text, given := range map[string]string{
			server + "/octo/hello":           "",
			server + "/octo/hello.git":       "",
			server + "/octo/hello/pulls/3":   "",
			server + "/octo/hello/labels":    server,
			"octo/hello":                     server + "/",
			"git@example.com:octo/hello.git": server,
		} {
			spec := trigger.HookSpec{Server: given, Repositories: []string{text}}
			require.Empty(t, gitea.Gitea.Check(&spec), text)
			require.Equal(t, trigger.HookSpec{Server: server, Repositories: []string{"octo/hello"}}, spec, text)
		}
	}
}

func TestSignature(t *testing.T) {
	t.Parallel()
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte("{}"))
	for _, name := range []string{"X-Gitea-Signature", "X-Forgejo-Signature"} {
		header := http.Header{name: {hex.EncodeToString(mac.Sum(nil))}}
		require.NoError(t, verify(gitea.Forgejo, secret, webhook{header, []byte("{}")}))
		require.ErrorContains(t, verify(gitea.Forgejo, "another", webhook{header, []byte("{}")}), name)
		require.Error(t, verify(gitea.Forgejo, secret, webhook{header, []byte("{ }")}))
	}
	require.Error(t, verify(gitea.Gitea, secret, webhook{http.Header{}, []byte("{}")}))
}

func TestBadWebhooks(t *testing.T) {
	t.Parallel()
	hook := &trigger.Hook{HookSpec: trigger.HookSpec{Provider: "gitea", Server: "https://git.example.com"}}
	const issue = `{"issue":{"id":1,"number":1,"updated_at":"2026-01-02T03:04:05Z"},"repository":{"full_name":"octo/hello","html_url":"https://other.example.com/octo/hello"}}`
	for _, c := range []struct{ event, body, rejected, ignored string }{
		{"issues", "payload=%7B%7D", "content type", ""},
		{"issues", "null", "lacks the issue", ""},
		{"pull_request", `{"pull_request":{}}`, "lacks the issue", ""},
		{"issue_comment", issue, "lacks the comment", ""},
		{"issues", issue, "", "not on the connection's server"},
		{"push", "{}", "", "does not use"},
	} {
		d, err := gitea.Gitea.Parse(hook, http.Header{"X-Gitea-Event": {c.event}}, []byte(c.body), time.Now())
		if c.rejected != "" {
			require.ErrorContains(t, err, c.rejected)
			continue
		}
		require.NoError(t, err)
		require.Contains(t, d.Ignored, c.ignored)
		require.Empty(t, d.Reports)
	}
}

// Neither an edited comment nor the edited text of a merged pull request may start anything.
func TestLaterEdits(t *testing.T) {
	t.Parallel()
	clock := newClock()
	f := newFixture(t, giteatest.StandIn(t, clock.Now))
	f.Open(t, mona, "One")
	pull := f.OpenPull(t, writer, "Two", "")
	pull.Comment(t, writer, "Thanks")
	pull.Merge(t, mona)
	before := f.read(t, pull)
	require.False(t, before.Pull.ClosesUnknown)
	require.False(t, before.Comments[0].Edited)

	clock.Advance(time.Minute)
	f.Hook(t, f.address, secret)
	pull.Edit(t, writer, object{"body": "Fixes #1"})
	require.NotEmpty(t, f.next(t).Ignored)
	f.Do(t, writer, http.MethodPatch, f.Path("issues/comments/"+before.Comments[0].ID), object{"body": "/fix it"}, nil)
	after := f.read(t, pull)
	require.Equal(t, tracker.PullMerged, after.Pull.State)
	require.True(t, after.Pull.ClosesUnknown)
	require.Empty(t, after.Pull.Closes)
	require.True(t, after.Comments[0].Edited)
}

// A poll reads only what has changed since shortly before the newest change that the previous one found.
func TestPollsMoveOn(t *testing.T) {
	t.Parallel()
	clock := newClock()
	f := newFixture(t, giteatest.StandIn(t, clock.Now))
	f.clock = &provider.Clock{Database: clock}
	q := &provider.Query{Repository: f.Name, Since: clock.Now()}
	i := f.Open(t, mona, "One")
	i.Label(t, mona, "agent")
	clock.Advance(time.Hour)
	i.Comment(t, mona, "The newest change")
	require.Len(t, f.poll(t, q, func() {}), 1)
	i.Label(t, mona, "bug") // in the second of that poll
	clock.Advance(time.Hour)
	require.Equal(t, []string{"mona labeled >bug"}, actions(new(f.poll(t, q, func() {})[i.Number])))
	clock.Advance(time.Minute)
	f.poll(t, q, func() {})
	require.Empty(t, f.poll(t, q, func() {}))
}

type clock struct{ seconds atomic.Int64 }

func newClock() *clock {
	c := &clock{}
	c.seconds.Store(time.Now().Unix())
	return c
}

func (c *clock) Now() time.Time { return time.Unix(c.seconds.Load(), 0) }

func (c *clock) Advance(d time.Duration) { c.seconds.Add(int64(d / time.Second)) }
