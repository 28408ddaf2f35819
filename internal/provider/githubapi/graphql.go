package githubapi

import (
	"context"
	"net/http"
	"strings"

	"github.com/google/go-github/v88/github"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var aboutProjects = lazyregexp.MustCompile(`(?m)^.*# project$\n`)

// withoutProjects leaves out the lines of a query that are marked with "# project". If a token has no
// access to projects, GitHub refuses all of a query that mentions them.
func withoutProjects(text string) string { return aboutProjects.ReplaceAllString(text, "") }

// statusEvents matches the lines about moves in an issue's history, which GitHub Enterprise Server has only
// since 3.20, and others that it may lack.
var statusEvents = lazyregexp.MustCompile(`(?m)^.*# (status event|recent schema).*\n`)

// fieldEvents matches the lines about issue fields, which a server may lack, or deny to a token.
var fieldEvents = lazyregexp.MustCompile(`(?m)^.*# issue fields\n`)

// newestEvents matches the lines about events that only the newest servers have.
var newestEvents = lazyregexp.MustCompile(`(?m)^.*# newest schema\n`)

// readsOnly marks the context of a request that changes nothing, although it is no GET.
type readsOnly struct{}

// query sends a GraphQL query, or a mutation. An element of a list that the token can't see is null,
// and no error.
func query[T any](ctx context.Context, c *Client, whole string, variables map[string]any) (T, error) {
	first := c.accepted.of(whole)
	text := first
	data, _, err := ask[T](ctx, c, text, variables)
	if hasStatus(err, http.StatusUnprocessableEntity) && newestEvents.MatchString(text) {
		text = newestEvents.ReplaceAllString(text, "")
		data, _, err = ask[T](ctx, c, text, variables)
	}
	denied := hasStatus(err, http.StatusForbidden) && Denied(err) // perhaps only for this repository
	rejected := hasStatus(err, http.StatusUnprocessableEntity) || denied
	if rejected && fieldEvents.MatchString(text) {
		text = fieldEvents.ReplaceAllString(text, "")
		data, _, err = ask[T](ctx, c, text, variables)
	}
	if hasStatus(err, http.StatusUnprocessableEntity) && statusEvents.MatchString(text) {
		text = statusEvents.ReplaceAllString(text, "")
		data, _, err = ask[T](ctx, c, text, variables)
	}
	if err == nil && text != first && !denied {
		c.accepted.remember(whole, text)
	}
	return data, err
}

// ask is query. It returns the header of the answer, too.
func ask[T any](ctx context.Context, c *Client, text string, variables map[string]any) (data T, header http.Header, err error) {
	if !strings.HasPrefix(text, "mutation") {
		ctx = context.WithValue(ctx, readsOnly{}, true)
	}
	data, err = call(ctx, c, listMaxBytes, func(api *github.Client) (data T, answer *github.Response, err error) {
		// It is at /graphql, or at /api/graphql beside /api/v3.
		request, err := api.NewRequest(ctx, http.MethodPost, strings.TrimSuffix(api.BaseURL(), "v3/")+"graphql",
			map[string]any{"query": text, "variables": variables})
		if err != nil {
			return data, nil, err
		}
		var got struct {
			Data   T
			Errors [200]queryError // an array ignores what is beyond its length
		}
		answer, err = api.Do(request, &got)
		if answer != nil {
			header = answer.Header
		}
		list, isList := any(&got.Data).(partialList)
		for i := range got.Errors {
			e := &got.Errors[i]
			if err == nil && e.Message != "" && !e.ofElement() && (!isList || !list.markFailed(e)) {
				err = e
			}
		}
		return got.Data, answer, err
	})
	return data, header, err
}

// partialList is a response that is still usable if some of its elements have errors.
type partialList interface {
	// markFailed marks the element that an error is about. It returns false if there is none.
	markFailed(e *queryError) bool
}

// queryError is an error in an answer whose status is 200.
type queryError struct {
	Type    string
	Message string
	// Path names the field that is null because of the error. Elements of lists have numbers.
	Path [20]step
	// Extensions has a code if the query does not fit the server's schema.
	Extensions struct{ Code string }
}

// step is the JSON of a step of a path, which is a name or a number; "" if it is longer than one.
type step string

// UnmarshalJSON implements json.Unmarshaler.
func (s *step) UnmarshalJSON(text []byte) error {
	if len(text) <= elementMax {
		*s = step(text)
	}
	return nil
}

func (e *queryError) Error() string { return e.Message }

// ofElement reports whether the token can't see an element of a list, or what is in its place: the issue
// of a project's item, a label, the project of a history entry, or the issues or pull requests of one of
// several repositories. A commit and its checks are optional anywhere.
func (e *queryError) ofElement() bool {
	if e.Type != "NOT_FOUND" && e.Type != "FORBIDDEN" {
		return false
	}
	element := false
	for _, step := range e.Path {
		switch step {
		case "":
		case `"content"`, `"label"`, `"issues"`, `"pullRequests"`:
			return element
		case `"commit"`, `"statusCheckRollup"`:
			return true
		case `"project"`: // also the root of some queries
			if element {
				return true
			}
		default:
			element = step[0] != '"'
		}
	}
	return element
}

// status returns the status that the REST API has for such an error.
func (e *queryError) status() int {
	switch {
	case e.Type == "RATE_LIMITED" || strings.Contains(e.Message, "rate limit"):
		return http.StatusTooManyRequests
	case e.Type == "NOT_FOUND":
		return http.StatusNotFound
	case e.Type == "FORBIDDEN" || e.Type == "INSUFFICIENT_SCOPES":
		return http.StatusForbidden
	case e.Type == "UNPROCESSABLE" || e.Type == "VALIDATION" || e.Extensions.Code != "":
		return http.StatusUnprocessableEntity
	}
	return http.StatusInternalServerError
}
