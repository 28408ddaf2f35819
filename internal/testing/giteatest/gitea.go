// Package giteatest has a real Gitea and a stand-in for tests. Tests use both only through their API, so
// the soak part runs the stand-in's tests against the real one.
package giteatest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
)

// The accounts. Owner owns the organization Org. In each repository, Writer and Robot may write.
const (
	Owner    = "mona"
	Writer   = "writer"
	Robot    = "robot"
	Outsider = "outsider"
	Org      = "octo"
)

// Scopes are the scopes of a token that docs/gitea.md names.
var Scopes = []string{"write:issue", "write:repository", "read:organization"}

// Server is Gitea or the stand-in.
type Server struct {
	// Without kills a real Gitea, and starts it again after a function.
	Without func(meanwhile func())
	// SetClock replaces the clock of a stand-in.
	SetClock func(now func() time.Time)

	URL    string
	client *http.Client
	token  func(tb testing.TB, login string, scopes []string) string
	all    map[string]string // by login, tokens with all scopes
	// siteAdmin creates an administrator of a real Gitea, and returns the login.
	siteAdmin func() string
	// database is the SQLite file of a real Gitea.
	database string

	intercept *atomic.Pointer[Interceptor] // nil for Gitea
	handler   http.Handler                 // nil for Gitea
}

func newServer(tb testing.TB, url string, token func(testing.TB, string, []string) string) *Server {
	tb.Helper()
	s := &Server{URL: url, client: http.DefaultClient, token: token, all: make(map[string]string)}
	for _, login := range []string{Owner, Writer, Robot, Outsider} {
		s.all[login] = s.Token(tb, login, "all")
	}
	return s
}

// Token returns a new access token.
func (s *Server) Token(tb testing.TB, login string, scopes ...string) string {
	tb.Helper()
	return s.token(tb, login, scopes)
}

// Object is a JSON object.
type Object = map[string]any

// Do sends a request as an account, and decodes its response into into, unless that is nil.
func (s *Server) Do(tb testing.TB, login, method, path string, body, into any) {
	tb.Helper()
	status, text := requestWith(tb, s.client, s.authorization(login), method, s.URL+"/api/v1"+path, body)
	require.Less(tb, status, 300, "%s %s: %s", method, path, text)
	if into != nil {
		require.NoError(tb, json.Unmarshal(text, into))
	}
}

// authorization returns the header with which a person acts. A real Gitea hashes a token 10,000 times for each request,
// and a password only twice with these settings.
func (s *Server) authorization(login string) string {
	if s.database != "" {
		return basicAuthorization(login)
	}
	return "token " + s.all[login]
}

func request(tb testing.TB, authorization, method, url string, body any) (status int, response []byte) {
	tb.Helper()
	return requestWith(tb, http.DefaultClient, authorization, method, url, body)
}

func requestWith(tb testing.TB, client *http.Client, authorization, method, url string, body any) (status int, response []byte) {
	tb.Helper()
	text, err := json.Marshal(body)
	require.NoError(tb, err)
	req, err := http.NewRequestWithContext(tb.Context(), method, url, bytes.NewReader(text))
	require.NoError(tb, err)
	req.Header.Set("Authorization", authorization)
	req.Header.Set("Content-Type", "application/json")
	resp, err := client.Do(req)
	require.NoError(tb, err)
	defer func() { _ = resp.Body.Close() }()
	response, err = io.ReadAll(resp.Body)
	require.NoError(tb, err)
	return resp.StatusCode, response
}

// Repo is a public repository of Org.
type Repo struct {
	*Server
	// Name includes the owner.
	Name string

	fork *Repo
}

// Repo creates a repository with a name of its own.
func (s *Server) Repo(tb testing.TB) *Repo {
	tb.Helper()
	name := "hello-" + uuid.NewString()[:8]
	s.Do(tb, Owner, http.MethodPost, "/orgs/"+Org+"/repos", Object{"name": name, "auto_init": true, "default_branch": "main"}, nil)
	r := &Repo{Server: s, Name: Org + "/" + name}
	for _, login := range []string{Writer, Robot} {
		s.Do(tb, Owner, http.MethodPut, r.Path("collaborators/"+login), Object{"permission": "write"}, nil)
	}
	return r
}

// Path returns the path of something in the repository, for Do.
func (r *Repo) Path(below string) string { return "/repos/" + r.Name + "/" + below }

// Page returns the repository's URL.
func (r *Repo) Page() string { return r.URL + "/" + r.Name }

// Label is a label.
type Label struct {
	ID        int64  `json:"id"`
	Name      string `json:"name"`
	Exclusive bool   `json:"exclusive"`
}

// Labels returns the repository's own labels.
func (r *Repo) Labels(tb testing.TB) (labels []Label) {
	tb.Helper()
	r.Do(tb, Owner, http.MethodGet, r.Path("labels"), nil, &labels)
	return labels
}

// Label returns the id of a label, and creates it if it is missing. One with a slash is exclusive.
func (r *Repo) Label(tb testing.TB, name string) int64 {
	tb.Helper()
	for _, l := range r.Labels(tb) {
		if l.Name == name {
			return l.ID
		}
	}
	var l Label
	r.Do(tb, Owner, http.MethodPost, r.Path("labels"), Object{"name": name, "color": "#00aa00", "exclusive": strings.Contains(name, "/")}, &l)
	return l.ID
}

// RenameLabel renames a label.
func (r *Repo) RenameLabel(tb testing.TB, from, to string) {
	tb.Helper()
	r.Do(tb, Owner, http.MethodPatch, r.Path(fmt.Sprint("labels/", r.Label(tb, from))), Object{"name": to}, nil)
}

// Rename renames the repository.
func (r *Repo) Rename(tb testing.TB) {
	tb.Helper()
	name := "renamed-" + uuid.NewString()[:8]
	r.Do(tb, Owner, http.MethodPatch, "/repos/"+r.Name, Object{"name": name}, nil)
	r.Name = Org + "/" + name
}

// Hook adds a webhook.
func (r *Repo) Hook(tb testing.TB, url, secret string) {
	tb.Helper()
	r.Do(tb, Owner, http.MethodPost, r.Path("hooks"), Object{
		"type": "gitea", "active": true, "events": []string{"issues", "issue_comment", "pull_request", "status"},
		"config": Object{"url": url, "content_type": "json", "secret": secret},
	}, nil)
}

// Issue is an issue or a pull request.
type Issue struct {
	Repo   *Repo  `json:"-"`
	ID     int64  `json:"id"`
	Number int64  `json:"number"`
	URL    string `json:"html_url"`
}

// Open opens an issue.
func (r *Repo) Open(tb testing.TB, by, title string) *Issue {
	tb.Helper()
	i := &Issue{Repo: r}
	r.Do(tb, by, http.MethodPost, r.Path("issues"), Object{"title": title}, i)
	return i
}

// OpenPull opens a pull request that adds a file.
func (r *Repo) OpenPull(tb testing.TB, by, title, body string) *Issue {
	tb.Helper()
	branch := uuid.NewString()
	r.Do(tb, by, http.MethodPost, r.Path("contents/"+branch), Object{"content": "YQ==", "new_branch": branch}, nil)
	i := &Issue{Repo: r}
	r.Do(tb, by, http.MethodPost, r.Path("pulls"), Object{"title": title, "body": body, "head": branch, "base": "main"}, i)
	return i
}

// Name returns the name of the issue's card.
func (i *Issue) Name() string { return fmt.Sprintf("%s#%d", i.Repo.Name, i.Number) }

// Do is Server.Do for the issue, or for a path below it that begins with a slash.
func (i *Issue) Do(tb testing.TB, by, method, below string, body, into any) {
	tb.Helper()
	i.Repo.Do(tb, by, method, i.Repo.Path(fmt.Sprintf("issues/%d%s", i.Number, below)), body, into)
}

// Edit changes fields, such as title or state.
func (i *Issue) Edit(tb testing.TB, by string, fields Object) {
	tb.Helper()
	i.Do(tb, by, http.MethodPatch, "", fields, nil)
}

// Label adds a label.
func (i *Issue) Label(tb testing.TB, by, name string) {
	tb.Helper()
	i.Do(tb, by, http.MethodPost, "/labels", Object{"labels": []int64{i.Repo.Label(tb, name)}}, nil)
}

// Unlabel removes a label.
func (i *Issue) Unlabel(tb testing.TB, by, name string) {
	tb.Helper()
	i.Do(tb, by, http.MethodDelete, fmt.Sprint("/labels/", i.Repo.Label(tb, name)), nil, nil)
}

// Comment adds a comment.
func (i *Issue) Comment(tb testing.TB, by, text string) {
	tb.Helper()
	i.Do(tb, by, http.MethodPost, "/comments", Object{"body": text}, nil)
}

// BlockBy makes the issue depend on another one.
func (i *Issue) BlockBy(tb testing.TB, by string, blocker *Issue) {
	tb.Helper()
	owner, name, _ := strings.Cut(blocker.Repo.Name, "/")
	i.Do(tb, by, http.MethodPost, "/dependencies", Object{"owner": owner, "repo": name, "index": blocker.Number}, nil)
}

// State is what an issue has now.
type State struct {
	Closed            bool
	Labels, Assignees []string
}

// State reads the issue.
func (i *Issue) State(tb testing.TB) State {
	tb.Helper()
	var now issue
	i.Do(tb, Owner, http.MethodGet, "", nil, &now)
	out := State{Closed: now.State == stateClosed}
	for _, l := range now.Labels {
		out.Labels = append(out.Labels, l.Name)
	}
	for _, u := range now.Assignees {
		out.Assignees = append(out.Assignees, u.Login)
	}
	return out
}

// Comments returns the texts of the comments, oldest first.
func (i *Issue) Comments(tb testing.TB) (texts []string) {
	tb.Helper()
	var comments []entry
	i.Do(tb, Owner, http.MethodGet, "/comments", nil, &comments)
	for _, c := range comments {
		texts = append(texts, c.Body)
	}
	return texts
}

// Merge merges a pull request, once the server has checked that it can be merged.
func (i *Issue) Merge(tb testing.TB, by string) {
	tb.Helper()
	await(tb, "the merge", func() bool {
		url := i.Repo.URL + "/api/v1" + i.Repo.Path(fmt.Sprintf("pulls/%d/merge", i.Number))
		status, text := requestWith(tb, i.Repo.client, "token "+i.Repo.all[by], http.MethodPost, url, Object{"Do": "merge"})
		require.Contains(tb, []int{http.StatusOK, http.StatusMethodNotAllowed}, status, "%s", text)
		return status == http.StatusOK
	})
}
