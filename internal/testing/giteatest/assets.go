package giteatest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
)

// Asset is a file on an issue or a comment.
type Asset struct {
	ID   int64  `json:"id"`
	Name string `json:"name"`
	UUID string `json:"uuid"`
	URL  string `json:"browser_download_url"`
}

// Attach adds a file to the issue.
func (i *Issue) Attach(tb testing.TB, by, name string) Asset {
	tb.Helper()
	return i.AttachContent(tb, by, name, "text")
}

// AttachContent is Attach for a file whose content matters.
func (i *Issue) AttachContent(tb testing.TB, by, name, content string) Asset {
	tb.Helper()
	return i.Repo.attach(tb, by, fmt.Sprint("issues/", i.Number), name, content)
}

// CommentWithFile adds a comment. The owner then adds a file to it, which outsiders can do only in the web form.
func (i *Issue) CommentWithFile(tb testing.TB, by, text, name string) Asset {
	tb.Helper()
	var comment entry
	i.Do(tb, by, http.MethodPost, "/comments", Object{"body": text}, &comment)
	return i.Repo.attach(tb, Owner, fmt.Sprint("issues/comments/", comment.ID), name, "text")
}

func (r *Repo) attach(tb testing.TB, by, to, name, content string) (a Asset) {
	tb.Helper()
	form := "--B\r\nContent-Disposition: form-data; name=\"attachment\"; filename=\"file.log\"\r\n\r\n" + content + "\r\n--B--\r\n"
	address := r.URL + "/api/v1" + r.Path(to+"/assets?name="+url.QueryEscape(name))
	req, err := http.NewRequestWithContext(tb.Context(), http.MethodPost, address, strings.NewReader(form))
	require.NoError(tb, err)
	req.Header.Set("Authorization", "token "+r.all[by])
	req.Header.Set("Content-Type", "multipart/form-data; boundary=B")
	resp, err := http.DefaultClient.Do(req)
	require.NoError(tb, err)
	defer func() { _ = resp.Body.Close() }()
	require.Less(tb, resp.StatusCode, 300)
	require.NoError(tb, json.NewDecoder(resp.Body).Decode(&a))
	return a
}

// assetRoutes adds the endpoints for files. Only a new file of the issue itself changes the issue's time, and
// neither a rename nor a deletion sends a webhook.
func (s *standIn) assetRoutes() {
	upload := func(c *call) Asset {
		id := uuid.NewString()
		return Asset{s.nextID(), c.URL.Query().Get("name"), id, s.url + "/attachments/" + id}
	}
	s.route("POST", "issues/{index}/assets", "issue", nil, func(c *call) any {
		a := upload(c)
		c.issue.Assets = append(c.issue.Assets, a)
		c.issue.UpdatedAt = c.now
		c.send("issues", "edited", Object{"changes": Object{"body": Object{"from": c.issue.Body}}})
		return a
	})
	s.route("PATCH", "issues/{index}/assets/{id}", "issue", nil, func(c *call) any {
		at := slices.IndexFunc(c.issue.Assets, func(a Asset) bool { return a.ID == c.number("id") })
		c.issue.Assets[at].Name = *c.in.Name
		return c.issue.Assets[at]
	})
	s.route("POST", "issues/comments/{id}/assets", "issue", writers, func(c *call) any {
		for _, c.issue = range c.repo.issues {
			if at := slices.IndexFunc(c.issue.timeline, func(e *entry) bool { return e.ID == c.number("id") }); at >= 0 {
				a, e := upload(c), c.issue.timeline[at]
				e.Assets = append(e.Assets, a)
				e.UpdatedAt = c.now
				c.send("issue_comment", "edited", Object{"comment": e, "changes": Object{"body": Object{"from": e.Body}}})
				return a
			}
		}
		return failure(http.StatusNotFound)
	})
}
