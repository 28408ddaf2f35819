package githubapi

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/githubaddr"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// SetAssignee adds an assignee to an issue or removes one. It returns the id of an added account, and the
// time. GitHub accepts a request that it does not carry out, so the result is checked.
func (c *Client) SetAssignee(ctx context.Context, repo string, number int64, login string, assigned bool) (id int64, at time.Time, err error) {
	method := http.MethodDelete
	verb := "unassign"
	if assigned {
		method = http.MethodPost
		verb = "assign"
	}
	sent := login
	if isAccount(login, githubaddr.Copilot) {
		sent = githubaddr.CopilotAssignee
	}
	issue, header, err := do[struct {
		Assignees [100]struct {
			ID    int64
			Login string
		}
	}](ctx, c, listMaxBytes, method, issuePath(repo, number)+"/assignees", map[string][]string{"assignees": {sent}})
	if err != nil {
		return 0, at, err
	}
	for _, a := range issue.Assignees {
		if isAccount(a.Login, login) {
			id = a.ID
		}
	}
	if assigned != (id != 0) {
		return 0, at, &trigger.LaunchError{Permanent: true, Definite: true, Message: fmt.Sprintf(
			"GitHub did not %s %q: the token's account needs write access, an assignee needs access to %s, and an issue has at most 10", verb, login, repo)}
	}
	return id, answeredAt(header), nil
}

// isAccount reports whether two logins belong to one account.
func isAccount(a, b string) bool { return strings.EqualFold(githubaddr.Login(a), githubaddr.Login(b)) }
