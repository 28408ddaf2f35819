package linear

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// client implements provider.Client.
type client struct{ provider.Conn }

// vars are the variables of a GraphQL request.
type vars map[string]any

// result has the root fields of all queries and mutations.
type result struct {
	Viewer            user
	Issue             issue
	Issues            list[issue]
	Teams             list[team]
	Users             list[user]
	IssueLabels       list[label]
	Comments          list[node]
	AttachmentsForURL list[attachment]
	Webhooks          list[webhook]

	IssueCreate      struct{ Issue issue }
	IssueUpdate      struct{ Issue issue }
	IssueLabelCreate struct{ IssueLabel label }
}

// graphQLError is an entry of a response's errors.
type graphQLError struct {
	Message    string
	Extensions struct {
		Code, Type, UserPresentableMessage string
		UserError                          bool
	}
}

// Client implements provider.Tracker.
func (Provider) Client(conn provider.Conn) provider.Client { return &client{conn} }

// endpoint returns the URL of the API. Another server than Linear's, such as a test's, serves it itself.
func (c *client) endpoint() string {
	if c.Hook.IsOn(site) {
		return "https://api.linear.app/graphql"
	}
	return c.Hook.ServerURL() + "/graphql"
}

// call sends a GraphQL request. A response with any error is a failure, even if it has data: a field that
// is null because of the error would look like a removal.
func (c *client) call(ctx context.Context, document string, v vars) (out result, _ error) {
	body, _ := json.Marshal(vars{"query": document, "variables": v}) // it has only strings, numbers and times
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.endpoint(), bytes.NewReader(body))
	if err != nil {
		return out, rejected(0, "the URL of Linear is not valid")
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Authorization", c.Token)
	if strings.HasPrefix(c.Token, "lin_oauth_") { // an API key must not have the prefix
		req.Header.Set("Authorization", "Bearer "+c.Token)
	}
	var data struct{ Data *result }
	resp, err := c.Do(req, &data)
	var outcome struct {
		Errors []graphQLError
		Data   map[string]struct{ Success *bool }
	}
	_ = json.Unmarshal(resp.Body, &outcome) // err covers a body that is no JSON
	switch {
	case len(outcome.Errors) > 0:
		secret, _ := v["secret"].(string) // an error can quote a variable
		return out, c.classify(ctx, &outcome.Errors[0], resp.Header, secret)
	case err != nil:
		return out, err
	case len(outcome.Data) == 0:
		return out, &trigger.LaunchError{Message: "Linear returned a response without data"}
	}
	for name, field := range outcome.Data {
		if field.Success != nil && !*field.Success {
			return out, &trigger.LaunchError{Message: "Linear reported that " + name + " did not succeed"}
		}
	}
	return *data.Data, nil
}

// classify converts an error. Its HTTP status says little: a rate limit has 400, and invalid input 200.
func (c *client) classify(ctx context.Context, e *graphQLError, header http.Header, secret string) error {
	x := &e.Extensions
	failure := &trigger.LaunchError{Message: "Linear failed to process the request"}
	switch {
	case x.Code == "RATELIMITED" || x.Type == "ratelimited":
		// The limit refills continuously, so waiting for its reset would be too long.
		return c.RateLimited(ctx, header, provider.LimitedPause)
	case x.Code == "AUTHENTICATION_ERROR" || x.Type == "authentication error":
		failure = rejected(http.StatusUnauthorized, "Linear does not accept the token")
	case x.Code == "FORBIDDEN" || x.Type == "forbidden":
		failure = rejected(http.StatusForbidden, "the token lacks a permission in Linear")
	case x.Code == "INPUT_ERROR" || x.UserError || slices.Contains([]string{"invalid input", "user error", "graphql error", "feature not accessible", "usage limit exceeded"}, x.Type):
		failure = rejected(http.StatusBadRequest, "Linear rejected the request")
	}
	failure.Said = redact.Line(cmp.Or(x.UserPresentableMessage, e.Message), c.Token, secret)
	return failure
}

// rejected returns the error for something that no retry can fix.
func rejected(status int, format string, args ...any) *trigger.LaunchError {
	return &trigger.LaunchError{Message: fmt.Sprintf(format, args...), Status: status, Permanent: true, Definite: true}
}

func hasStatus(err error, status int) bool {
	failure, ok := errors.AsType[*trigger.LaunchError](err)
	return ok && failure.Status == status
}

// team returns a team with its states.
func (c *client) team(ctx context.Context, key string) (*team, error) {
	r, err := c.call(ctx, queryTeam, vars{"team": key})
	if err != nil {
		return nil, err
	}
	if len(r.Teams.Nodes) == 0 {
		return nil, rejected(http.StatusNotFound, "Linear does not show the team %s to this token", key)
	}
	return &r.Teams.Nodes[0], nil
}

// Statuses implements provider.Client.
func (c *client) Statuses(ctx context.Context) (all []provider.Status, _ error) {
	var states []state
	for _, key := range c.Hook.Repositories {
		t, err := c.team(ctx, key)
		if err != nil {
			return nil, err
		}
		states = append(states, t.States.Nodes...)
	}
	slices.SortStableFunc(states, state.compare)
	for _, s := range states {
		if status := s.status(c.Hook); !slices.ContainsFunc(all, func(o provider.Status) bool { return o.ID == status.ID }) {
			all = append(all, status)
		}
	}
	return all, nil
}

// Trust implements provider.Client. Reports already say who is an external user.
func (c *client) Trust(_ context.Context, account tracker.Account) (tracker.Trust, error) {
	return account.Presumed, nil
}
