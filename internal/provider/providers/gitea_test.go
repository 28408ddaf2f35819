package providers_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/providertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestGiteaConforms(t *testing.T) {
	t.Parallel()
	providertest.Run(t, func(t *testing.T) providertest.Subject {
		t.Helper()
		repo := giteatest.StandIn(t, time.Now).Repo(t)
		for _, name := range []string{"agent", "seen", "status/" + providertest.Backlog, "status/" + providertest.Ready, "status/" + providertest.Review} {
			repo.Label(t, name)
		}
		received := make(chan providertest.Webhook, 100)
		receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body) // an incomplete one fails its signature
			received <- providertest.Webhook{Header: r.Header, Body: body}
		}))
		t.Cleanup(receiver.Close)
		repo.Hook(t, receiver.URL, providertest.Secret)
		return providertest.Subject{
			Spec:   trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}, StatusLabels: "status"},
			Person: giteatest.Writer,
			Token:  repo.Token(t, giteatest.Robot, giteatest.Scopes...),
			Open:   func(title string) providertest.Issue { return giteaIssue{t, repo.Open(t, giteatest.Writer, title)} },
			Webhooks: func() (all []providertest.Webhook) {
				for len(received) > 0 {
					all = append(all, <-received)
				}
				return all
			},
		}
	})
}

type giteaIssue struct {
	t     *testing.T
	issue *giteatest.Issue
}

func (i giteaIssue) Label(name string)   { i.issue.Label(i.t, giteatest.Writer, name) }
func (i giteaIssue) Move(status string)  { i.Label("status/" + status) }
func (i giteaIssue) Comment(text string) { i.issue.Comment(i.t, giteatest.Writer, text) }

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
