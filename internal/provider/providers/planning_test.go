package providers_test

import (
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/providertest"
)

var _ = []providertest.Abandonable{gitHubIssue{}, giteaIssue{}}

func (i gitHubIssue) Plan(field, value string) {
	switch field {
	case provider.Type:
		i.issue.SetType("mona", value)
	case provider.Priority:
		i.issue.SetPriority("mona", value)
	default:
		i.issue.SetMilestone("mona", value)
	}
}

func (i gitHubIssue) Abandon()       { i.issue.CloseAs("mona", "duplicate") }
func (i gitHubIssue) Reopen()        { i.issue.Reopen("mona") }
func (i gitHubIssue) Ending() string { return i.issue.StateReason() }

func (i giteaIssue) Plan(_, value string) { i.issue.SetMilestone(i.t, giteatest.Writer, value) }

func (i giteaIssue) Abandon() {
	i.Move("Dropped")
	i.Close()
}

func (i giteaIssue) Reopen() { i.issue.Edit(i.t, giteatest.Writer, giteatest.Object{"state": "open"}) }

func (i giteaIssue) Ending() string {
	state := i.issue.State(i.t)
	switch labeled := slices.Contains(state.Labels, "status/Dropped"); {
	case state.Closed && labeled:
		return "not_planned"
	case state.Closed:
		return "completed"
	case labeled:
		return "open, with the label"
	}
	return ""
}

func (i linearIssue) Plan(field, value string) {
	if field == provider.Priority {
		i.SetPriority(value)
	} else {
		i.SetMilestone(value)
	}
}

func (i *jiraIssue) Plan(field, value string) {
	have := &i.priority
	if field == provider.Type {
		field = "issuetype"
		have = &i.issueType
	}
	was := *have
	*have = nil
	if value != "" {
		*have = jiraObject{"id": "id-" + value, "name": value}
	}
	i.change("jira:issue_updated", jiraObject{"field": field, "from": was["id"], "fromString": was["name"], "to": (*have)["id"], "toString": (*have)["name"]})
}
