package providers_test

import (
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/providertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestGitHubConforms(t *testing.T) {
	t.Parallel()
	providertest.Run(t, func(t *testing.T) providertest.Subject {
		t.Helper()
		gh := githubtest.New(t)
		gh.Clock(func() time.Time { return time.Now().Add(time.Second) }) // its times are rounded down
		repo, project := gh.Repo("octo/hello"), gh.Project("octo", "Plan", providertest.Backlog, providertest.Ready, providertest.Review)
		gh.Hold()
		gh.Hook("octo", gh.URL+"/unused", providertest.Secret)
		gh.Held() // the ping
		return providertest.Subject{
			Spec:   trigger.HookSpec{Provider: "github", Server: gh.URL, Repositories: []string{"octo/hello"}, Project: project.URL},
			Person: "mona",
			Token:  githubtest.Token,
			Open: func(title string) providertest.Issue {
				return gitHubIssue{repo.Open("mona", githubtest.IssueSpec{Title: title}), project}
			},
			Webhooks: func() (all []providertest.Webhook) {
				for _, d := range gh.Held() {
					all = append(all, providertest.Webhook{Header: d.Header, Body: d.Body})
				}
				return all
			},
		}
	})
}

type gitHubIssue struct {
	issue   *githubtest.Issue
	project *githubtest.Project
}

func (i gitHubIssue) Label(name string)   { i.issue.Label("mona", name) }
func (i gitHubIssue) Move(status string)  { i.project.Move("mona", i.issue, status) }
func (i gitHubIssue) Clear(string)        { i.Move("") }
func (i gitHubIssue) Comment(text string) { i.issue.Comment("mona", text) }

func (i gitHubIssue) State() providertest.State {
	state := providertest.State{Status: i.project.Status(i.issue), Labels: i.issue.Labels()}
	for _, c := range i.issue.Comments() {
		state.Comments = append(state.Comments, c.Text)
	}
	return state
}

func (i gitHubIssue) OpenPull() providertest.Pull {
	i.issue.Repo.Grant("mona", "write")
	i.issue.Repo.Grant("lisa", "write")
	pull := i.issue.Repo.OpenPull("mona", githubtest.IssueSpec{Title: "A fix", Body: "Fixes " + i.issue.URL()})
	return providertest.Pull{
		URL:            pull.URL(),
		RequestChanges: func() { pull.Review("lisa", "changes_requested", "Not yet") },
		FailCheck:      func() { pull.Status("ci", "failure") },
		Merge:          func() { pull.Merge("lisa") },
	}
}
