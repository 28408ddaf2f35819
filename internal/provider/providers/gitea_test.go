package providers_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/providertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestGiteaConforms(t *testing.T) {
	t.Parallel()
	providertest.Run(t, func(t *testing.T) providertest.Subject {
		t.Helper()
		return giteaSubject(t, giteatest.StandIn(t, time.Now))
	})
}

func giteaSubject(t *testing.T, server *giteatest.Server) providertest.Subject {
	t.Helper()
	repo := server.Repo(t)
	for _, name := range []string{"agent", "seen", "status/" + providertest.Backlog, "status/" + providertest.Ready, "status/" + providertest.Review} {
		repo.Label(t, name)
	}
	return providertest.Subject{
		Spec:     trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}, StatusLabels: "status"},
		Person:   giteatest.Writer,
		Token:    repo.Token(t, giteatest.Robot, giteatest.Scopes...),
		Open:     func(title string) providertest.Issue { return giteaIssue{t, repo.Open(t, giteatest.Writer, title)} },
		Webhooks: giteaWebhooks(t, repo),
	}
}

// giteaWebhooks adds a webhook to a repository. The function returns its new requests.
func giteaWebhooks(t *testing.T, repo *giteatest.Repo) func() []providertest.Webhook {
	t.Helper()
	received := make(chan providertest.Webhook, 100)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // an incomplete one fails its signature
		received <- providertest.Webhook{Header: r.Header, Body: body}
	}))
	t.Cleanup(receiver.Close)
	repo.Hook(t, receiver.URL, providertest.Secret)
	return func() (all []providertest.Webhook) {
		for len(received) > 0 {
			all = append(all, <-received)
		}
		return all
	}
}

func TestGiteaReportsTheFirstAssignmentWithoutAToken(t *testing.T) {
	t.Parallel()
	var age atomic.Int64
	repo := giteatest.StandIn(t, func() time.Time { return time.Now().Add(-time.Duration(age.Load())) }).Repo(t)
	assign := func(issue *giteatest.Issue, logins ...string) {
		issue.Edit(t, giteatest.Writer, giteatest.Object{"assignees": logins})
	}
	age.Store(int64(time.Hour))
	free, taken := repo.Open(t, giteatest.Writer, "free"), repo.Open(t, giteatest.Writer, "taken")
	assign(taken, giteatest.Robot)
	age.Store(0)
	r := newReceiver(t, trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}}, giteaWebhooks(t, repo))
	assign(free, giteatest.Robot)
	require.Equal(t, []string{`assigned by human "` + giteatest.Writer + `"`}, r.deliver(nil))
	assign(taken, giteatest.Robot, giteatest.Writer)
	require.Empty(t, r.deliver(nil), "either of the two may be the new one")
}

type giteaIssue struct {
	t     *testing.T
	issue *giteatest.Issue
}

func (i giteaIssue) Label(name string)   { i.issue.Label(i.t, giteatest.Writer, name) }
func (i giteaIssue) Move(status string)  { i.Label("status/" + status) }
func (i giteaIssue) Comment(text string) { i.issue.Comment(i.t, giteatest.Writer, text) }

func (i giteaIssue) SetDue(date string) { i.issue.SetDue(i.t, giteatest.Writer, date) }

func (i giteaIssue) Clear(status string) { i.issue.Unlabel(i.t, giteatest.Writer, "status/"+status) }

func (i giteaIssue) Close() { i.issue.Edit(i.t, giteatest.Writer, giteatest.Object{"state": "closed"}) }

func (i giteaIssue) State() providertest.State {
	state := providertest.State{Comments: i.issue.Comments(i.t)}
	for _, label := range i.issue.State(i.t).Labels {
		if status, ok := strings.CutPrefix(label, "status/"); ok {
			state.Status += status
		} else {
			state.Labels = append(state.Labels, label)
		}
	}
	return state
}

func (i giteaIssue) OpenPull() providertest.Pull {
	pull := i.issue.Repo.OpenPull(i.t, giteatest.Writer, "A fix", "Fixes "+i.issue.URL)
	return providertest.Pull{
		URL:            pull.URL,
		RequestChanges: func() { pull.Review(i.t, giteatest.Owner, giteatest.RequestChanges, "Not yet") },
		FailCheck:      func() { pull.Status(i.t, "ci", "failure") },
		Merge:          func() { pull.Merge(i.t, giteatest.Owner) },
	}
}
