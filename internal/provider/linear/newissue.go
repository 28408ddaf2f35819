package linear

import (
	"context"
	"net/http"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// OpenIssue implements provider.Opener. The draft's key is the issue's id, so Linear itself rejects a second one.
func (c *client) OpenIssue(ctx context.Context, draft *trigger.NewIssue) (*tracker.External, error) {
	input, err := c.issueInput(ctx, draft)
	if err != nil {
		return nil, err
	}
	r, err := c.call(ctx, createIssue, input)
	if hasStatus(err, http.StatusBadRequest) { // perhaps an earlier request has used the id
		if found, findErr := c.FindIssue(ctx, draft); found != nil || findErr != nil {
			return found, findErr
		}
	}
	if err != nil {
		return nil, err
	}
	return new(r.IssueCreate.Issue.external()), nil
}

// issueInput returns the variables for createIssue. It resolves names as for the changes of an empty issue.
func (c *client) issueInput(ctx context.Context, draft *trigger.NewIssue) (vars, error) {
	team, err := c.team(ctx, draft.Repository)
	if err != nil {
		return nil, err
	}
	body, err := c.withMentions(ctx, draft.Body)
	if err != nil {
		return nil, err
	}
	empty := &issue{Team: *team}
	input := vars{"id": draft.Key, "team": team.ID, "title": draft.Title, "body": body}
	for _, login := range draft.Assignees { // there is at most one
		_, person, err := c.changeAssignee(ctx, empty, provider.Write{Value: login})
		if err != nil {
			return nil, err
		}
		input["assignee"] = person.ID
	}
	labels := []string{}
	for _, name := range draft.Labels {
		_, written, err := c.changeLabel(ctx, empty, provider.Write{Value: name})
		if err != nil {
			return nil, err
		}
		labels = append(labels, written.Added.ID)
	}
	input["labels"] = labels
	status, err := c.StatusOf(ctx, draft.Column)
	if status == "" {
		return input, err
	}
	change, err := c.changeState(empty, provider.Write{Field: provider.WriteStatus, Value: status})
	input["state"] = change["state"]
	return input, err
}

// FindIssue implements provider.Opener.
func (c *client) FindIssue(ctx context.Context, draft *trigger.NewIssue) (*tracker.External, error) {
	r, err := c.call(ctx, querySnapshot, vars{"issue": draft.Key})
	if len(r.Issues.Nodes) == 0 {
		return nil, err
	}
	return new(r.Issues.Nodes[0].external()), nil
}
