package gitea

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/jsonclip"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// pageMax is the largest page that a server returns by default.
	pageMax = 50
	// pagesMax bounds the requests for one list.
	pagesMax = 40
	// redirectsMax is how many redirects lead to the name of a repository.
	redirectsMax = 3
)

// client implements provider.Client.
type client struct {
	provider.Conn
	// access, by repository, and stored are read when they are first needed.
	access map[string]*access
	stored *statuses
}

// Client implements provider.Tracker.
func (Provider) Client(conn provider.Conn) provider.Client {
	return &client{Conn: conn, access: make(map[string]*access)}
}

// shortening returns a client for requests of issues. The server does not limit their bodies, so one issue
// could make its whole page too large.
func (c *client) shortening() *client {
	short := *c
	short.Transport = jsonclip.Transport{Next: c.Transport}
	return &short
}

// call sends a request to the API. body and into may be nil.
func (c *client) call(ctx context.Context, method, path string, body, into any) (provider.Response, error) {
	req, err := c.request(ctx, method, path, body)
	if err != nil {
		return provider.Response{}, err
	}
	return c.Do(req, into)
}

func (c *client) request(ctx context.Context, method, path string, body any) (*http.Request, error) {
	var text []byte
	if body != nil {
		text, _ = json.Marshal(body) // it has only strings, numbers and lists
	}
	req, err := http.NewRequestWithContext(ctx, method, c.Hook.ServerURL()+"/api/v1"+path, bytes.NewReader(text))
	if err != nil {
		return nil, rejected("the URL of %s is not valid", c.Hook.Title())
	}
	req.Header.Set("Authorization", "token "+c.Token)
	req.Header.Set("Content-Type", "application/json")
	return req, nil
}

func (c *client) get(ctx context.Context, path string, into any) error {
	_, err := c.call(ctx, http.MethodGet, path, nil, into)
	return err
}

// list reads all pages of a list. A server may limit pages further, so only the total shows the end.
func list[T any](ctx context.Context, c *client, path string) (all []T, _ error) {
	for n := 1; n <= pagesMax; n++ {
		var page []T
		resp, err := c.call(ctx, http.MethodGet, fmt.Sprintf("%s?limit=%d&page=%d", path, pageMax, n), nil, &page)
		if err != nil {
			return nil, err
		}
		all = append(all, page...)
		if total, ok := totalOf(resp); len(page) == 0 || ok && len(all) >= total {
			break
		}
	}
	return all, nil
}

// listWithGaps reads a list whose pages lack hidden entries, so that neither their length nor the total shows the
// end. That is a page with nothing new. Without a page number, Gitea before 1.26 returns the whole list, which no
// gap can cut short. query is empty, or ends with &.
func listWithGaps[T any](ctx context.Context, c *client, path, query string, id func(T) int64) (all []T, _ error) {
	seen := make(map[int64]bool)
	for n := 1; n <= pagesMax; n++ {
		target := fmt.Sprintf("%s?%slimit=%d", path, query, pageMax)
		if n > 1 {
			target += fmt.Sprint("&page=", n)
		}
		var page []T
		if err := c.get(ctx, target, &page); err != nil {
			return nil, err
		}
		if page = slices.DeleteFunc(page, func(v T) bool { return seen[id(v)] }); len(page) == 0 {
			break
		}
		for _, v := range page {
			seen[id(v)] = true
		}
		all = append(all, page...)
	}
	return all, nil
}

// timeline returns the entries of an issue's timeline that have changed since a time, oldest first.
func (c *client) timeline(ctx context.Context, x tracker.External, since time.Time) ([]entry, error) {
	all, err := listWithGaps(ctx, c, issuePath(&x)+"/timeline", sinceParam(since)+"&", func(e entry) int64 { return e.ID })
	slices.SortFunc(all, func(a, b entry) int { return cmp.Compare(a.ID, b.ID) })
	return all, err
}

// totalOf returns the length of the list that a response has a page of. A proxy may drop the header.
func totalOf(resp provider.Response) (total int, ok bool) {
	total, err := strconv.Atoi(resp.Header.Get("X-Total-Count"))
	return total, err == nil
}

func issuePath(x *tracker.External) string {
	return fmt.Sprintf("/repos/%s/issues/%d", x.Repo, x.Number)
}

func sinceParam(since time.Time) string {
	if since.Unix() <= 0 {
		since = time.Unix(1, 0)
	}
	return "since=" + url.QueryEscape(since.UTC().Format(time.RFC3339))
}

// rejected returns the error for something that no retry can fix.
func rejected(format string, args ...any) error {
	return &trigger.LaunchError{Message: fmt.Sprintf(format, args...), Permanent: true, Definite: true}
}

// hasStatus reports whether the server has responded with one of the statuses.
func hasStatus(err error, statuses ...int) bool {
	failure, ok := errors.AsType[*trigger.LaunchError](err)
	return ok && slices.Contains(statuses, failure.Status)
}

func loginsOf(users []user) []string {
	logins := make([]string, len(users))
	for i, u := range users {
		logins[i] = u.Login
	}
	return logins
}

// Renamed implements provider.Renamer. A new owner and a new name take a redirect each.
func (c *client) Renamed(ctx context.Context, repo string) (name string, _ error) {
	for range redirectsMax {
		resp, err := c.call(ctx, http.MethodGet, "/repos/"+cmp.Or(name, repo), nil, nil)
		if !hasStatus(err, http.StatusMovedPermanently, http.StatusTemporaryRedirect) {
			return name, err
		}
		_, next, _ := strings.Cut(resp.Header.Get("Location"), "/api/v1/repos/")
		if !tracker.IsRepo(next) {
			break
		}
		name = next
	}
	return name, nil
}
