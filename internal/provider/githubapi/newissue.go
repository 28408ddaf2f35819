package githubapi

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/address"
)

// NewIssue is an issue to open.
type NewIssue struct {
	Title     string   `json:"title"`
	Body      string   `json:"body"`
	Labels    []string `json:"labels,omitempty"`
	Assignees []string `json:"assignees,omitempty"`
}

type issueText struct {
	Number int64
	Body   string
}

// OpenedIssue is a new issue, with the labels and assignees that GitHub has kept.
type OpenedIssue struct {
	Number            int64
	Labels, Assignees []string
}

// OpenIssue opens an issue. GitHub creates labels that the repository does not have.
func (c *Client) OpenIssue(ctx context.Context, repo string, issue NewIssue) (OpenedIssue, error) {
	logins := issue.Assignees
	issue.Assignees = nil
	for _, login := range logins {
		if isAccount(login, address.Copilot) {
			login = address.CopilotAssignee
		}
		issue.Assignees = append(issue.Assignees, login)
	}
	opened, _, err := do[struct {
		Number    int64
		Labels    [100]*Label
		Assignees [100]*Account
	}](ctx, c, listMaxBytes, http.MethodPost, "repos/"+repo+"/issues", issue)
	out := OpenedIssue{Number: opened.Number}
	for _, l := range opened.Labels {
		if l != nil {
			out.Labels = append(out.Labels, l.Name)
		}
	}
	for _, a := range opened.Assignees {
		if a != nil {
			out.Assignees = append(out.Assignees, a.Login)
		}
	}
	return out, err
}

// FindIssue returns the lowest number of the issues with a text in their body that were changed at a time of this
// machine or later; 0 if there is none. It lists them, because the index for searches lags.
func (c *Client) FindIssue(ctx context.Context, repo, text string, since time.Time) (number int64, _ error) {
	q := IssueQuery{Since: since.Add(-clocksDiffer)}
	for range pagesMax {
		page, next, err := Issues[issueText](ctx, c, repo, q)
		if err != nil {
			return 0, err
		}
		for _, issue := range page {
			if strings.Contains(issue.Body, text) && (number == 0 || issue.Number < number) {
				number = issue.Number
			}
		}
		if q.Next = next; next == "" {
			return number, nil
		}
	}
	return 0, errEndless
}
