package giteatest

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
)

const stateClosed = "closed"

var accounts = []string{Owner, Writer, Robot, Outsider}

type account struct {
	ID    int    `json:"id"`
	Login string `json:"login"`
}

func accountOf(login string) account { return account{slices.Index(accounts, login) + 1, login} }

type repository struct {
	ID        int64     `json:"id"`
	FullName  string    `json:"full_name"`
	URL       string    `json:"html_url"`
	HasIssues bool      `json:"has_issues"`
	Private   bool      `json:"private"`
	Archived  bool      `json:"archived"`
	CreatedAt time.Time `json:"created_at"`

	collaborators map[string]string // their permissions
	parent        *repository       // of a fork
	teams         []*Team
	labels        []Label
	hooks         []webhook
	milestones    []*milestone
	issues        []*issue // newest first
	number        int64
	branches      map[string]*branch
	statuses      []commitStatus
}

type webhook struct {
	ID     int64             `json:"id"`
	Active bool              `json:"active"`
	Events []string          `json:"events"`
	Config map[string]string `json:"config"`

	secret string
}

// call is a request to the stand-in.
type call struct {
	*http.Request
	by     account
	scopes []string
	repo   *repository
	issue  *issue
	header http.Header
	now    time.Time
	in     struct {
		pullInput
		settingsInput
		Name, Title, Body, State   *string
		Exclusive, Active, Private bool
		Index                      int64
		Labels                     []int64
		Milestone                  *int64
		Assignees                  *[]string
		Events                     []string
		Config                     map[string]string
		Permission                 string
		Units                      map[string]string `json:"units_map"`
		DueDate                    *time.Time        `json:"due_date"`
		LockReason                 string            `json:"lock_reason"`
		UnsetDueDate               bool              `json:"unset_due_date"`
	}
	// webhooks are sent before the response.
	webhooks []*http.Request
}

type standIn struct {
	url string
	mux *http.ServeMux
	now func() time.Time
	// sender sends the webhooks.
	sender *http.Client

	mu    sync.Mutex
	repos map[string]*repository
	id    int64
}

// StandIn starts a stand-in that ends with the test. Unlike Gitea, it sends webhooks before its response.
func StandIn(tb testing.TB, now func() time.Time) *Server {
	tb.Helper()
	s := newStandIn(now)
	intercept := new(atomic.Pointer[Interceptor])
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if f := intercept.Load(); f == nil || *f == nil || !(*f)(w, r) {
			s.mux.ServeHTTP(w, r)
		}
	}))
	tb.Cleanup(server.Close)
	out := s.server(tb, server.URL)
	out.intercept = intercept
	return out
}

func newStandIn(now func() time.Time) *standIn {
	return &standIn{mux: http.NewServeMux(), now: now, sender: http.DefaultClient, repos: make(map[string]*repository)}
}

// server adds the routes, and returns the stand-in as a server at a URL.
func (s *standIn) server(tb testing.TB, url string) *Server {
	tb.Helper()
	s.url = url
	s.repositoryRoutes()
	s.issueRoutes()
	s.pullRoutes()
	s.branchRoutes()
	s.teamRoutes()
	s.silentRoutes()
	out := newServer(tb, s.url, func(_ testing.TB, login string, scopes []string) string {
		return login + "~" + strings.Join(scopes, ",")
	})
	out.handler = s.mux
	out.SetClock = func(now func() time.Time) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.now = now
	}
	return out
}

// Interceptor reports whether it has responded to a request.
type Interceptor func(http.ResponseWriter, *http.Request) bool

// Intercept lets f see each request to a stand-in first. nil ends that.
func (s *Server) Intercept(f Interceptor) { s.intercept.Store(&f) }

// Serve responds to a request as the stand-in does, for an Interceptor that holds the response back.
func (s *Server) Serve(w http.ResponseWriter, r *http.Request) { s.handler.ServeHTTP(w, r) }

func (s *standIn) nextID() int64 {
	s.id++
	return s.id
}

// failure is a response with an error's status.
type failure int

// route adds an endpoint. A path without a leading slash is in a repository. The token needs the scope of
// a category, and the account must be one of who, unless that is empty.
func (s *standIn) route(method, path, category string, who []string, handle func(*call) any) {
	if !strings.HasPrefix(path, "/") {
		path = strings.TrimSuffix("/repos/{owner}/{repo}/"+path, "/")
	}
	s.mux.HandleFunc(method+" /api/v1"+path, func(w http.ResponseWriter, r *http.Request) {
		login, scopes, _ := strings.Cut(strings.TrimPrefix(r.Header.Get("Authorization"), "token "), "~")
		c := &call{Request: r, by: accountOf(login), scopes: strings.Split(scopes, ","), header: w.Header()}
		_ = json.NewDecoder(r.Body).Decode(&c.in)
		s.mu.Lock()
		c.now = s.now().UTC().Truncate(time.Second)
		out := s.authorized(c, category, who, handle)
		text, _ := json.Marshal(out)
		s.mu.Unlock()
		for _, req := range c.webhooks {
			if resp, err := s.sender.Do(req); err == nil { // Gitea does not retry
				_ = resp.Body.Close()
			}
		}
		w.Header().Set("Date", c.now.Format(http.TimeFormat))
		if status, ok := out.(failure); ok {
			http.Error(w, `{"message":"rejected"}`, int(status))
			return
		}
		_, _ = w.Write(text)
	})
}

func (s *standIn) authorized(c *call, category string, who []string, handle func(*call) any) any {
	has := func(scope string) bool { return slices.Contains(c.scopes, scope) }
	name := c.PathValue("owner") + "/" + c.PathValue("repo")
	c.repo = s.repos[strings.ToLower(name)]
	if c.repo != nil {
		c.issue = c.repo.find(c.number("index"))
	}
	switch {
	case c.by.ID == 0:
		return failure(http.StatusUnauthorized)
	case !has("all") && !has("write:"+category) && (c.Method != http.MethodGet || !has("read:"+category)):
		return failure(http.StatusForbidden)
	case c.repo != nil && !strings.EqualFold(c.repo.FullName, name):
		c.header.Set("Location", strings.Replace(c.URL.Path, name, c.repo.FullName, 1))
		return failure(http.StatusMovedPermanently)
	case c.repo != nil && c.issue == nil && (strings.HasSuffix(c.Pattern, "{index}/comments") || strings.HasSuffix(c.Pattern, "{index}/timeline")):
		return failure(http.StatusInternalServerError)
	case c.PathValue("repo") != "" && c.repo == nil, c.PathValue("index") != "" && c.issue == nil, c.needsDisabledIssues():
		return failure(http.StatusNotFound)
	case c.postsToArchive():
		return failure(http.StatusLocked)
	case who != nil && (!slices.Contains(who, c.by.Login) || c.onlyReadsPull()):
		return failure(http.StatusForbidden)
	}
	return handle(c)
}

func (c *call) number(name string) int64 {
	n, _ := strconv.ParseInt(c.PathValue(name), 10, 64)
	return n
}

// page returns the requested page of a list. If none is named, that is the first, as since Gitea 1.26.
func page[T any](c *call, all []T) []T {
	c.header.Set("X-Total-Count", strconv.Itoa(len(all)))
	n, _ := strconv.Atoi(c.FormValue("page"))
	size, _ := strconv.Atoi(c.FormValue("limit"))
	n = max(n, 1)
	size = min(cmp.Or(size, 30), 50)
	return all[min(len(all), (n-1)*size):min(len(all), n*size)]
}

var (
	admins  = []string{Owner}
	writers = []string{Owner, Writer, Robot}
	// groups has the events that an event of a new webhook also stands for.
	groups = map[string][]string{"issues": {"issue_label", "issue_assign"}, "pull_request": {"pull_request_comment", "pull_request_review", "pull_request_sync"}}
)

func (s *standIn) repositoryRoutes() {
	s.route("POST", "/orgs/{org}/repos", "organization", admins, func(c *call) any {
		name := Org + "/" + *c.in.Name
		s.repos[name] = &repository{ID: s.nextID(), FullName: name, URL: s.url + "/" + name, HasIssues: true, CreatedAt: c.now, collaborators: make(map[string]string)}
		return nil
	})
	s.route("GET", "/orgs/{org}/labels", "organization", nil, func(c *call) any { return page(c, []Label{}) })
	s.route("GET", "", "repository", nil, func(c *call) any {
		return struct {
			*repository
			Permissions Object `json:"permissions"`
			Branch      string `json:"default_branch"`
		}{c.repo, Object{"admin": c.repo.isAdmin(c.by.Login), "push": slices.Contains(writers, c.by.Login)}, mainBranch}
	})
	s.route("PATCH", "", "repository", admins, func(c *call) any {
		if c.in.Name == nil {
			c.repo.Private = c.in.Private
			c.repo.Archived = *cmp.Or(c.in.Archived, &c.repo.Archived)
			c.repo.HasIssues = *cmp.Or(c.in.HasIssues, &c.repo.HasIssues)
			return nil
		}
		was := c.repo.URL
		c.repo.FullName = Org + "/" + *c.in.Name
		c.repo.URL = s.url + "/" + c.repo.FullName
		s.repos[c.repo.FullName] = c.repo // the earlier name redirects
		for _, i := range c.repo.issues {
			i.URL = strings.Replace(i.URL, was, c.repo.URL, 1)
		}
		return nil
	})
	s.route("PATCH", "labels/{id}", "issue", writers, func(c *call) any {
		c.repo.renameLabel(c.number("id"), *c.in.Name)
		return nil
	})
	s.route("GET", "labels", "issue", nil, func(c *call) any { return page(c, c.repo.labels) })
	s.route("POST", "labels", "issue", writers, func(c *call) any {
		if *c.in.Name == "" {
			return failure(http.StatusUnprocessableEntity)
		}
		l := Label{ID: s.nextID(), Name: *c.in.Name, Exclusive: c.in.Exclusive}
		c.repo.labels = append(c.repo.labels, l)
		return l
	})
	s.route("GET", "hooks", "repository", admins, func(c *call) any { return page(c, c.repo.hooks) })
	s.route("POST", "hooks", "repository", admins, func(c *call) any {
		w := webhook{ID: s.nextID(), Active: c.in.Active, Events: c.in.Events, Config: c.in.Config, secret: c.in.Config["secret"]}
		delete(w.Config, "secret")
		for _, event := range c.in.Events {
			w.Events = append(w.Events, groups[event]...)
		}
		c.repo.hooks = append(c.repo.hooks, w)
		return w
	})
	s.route("DELETE", "hooks/{id}", "repository", admins, func(c *call) any {
		c.repo.hooks = slices.DeleteFunc(c.repo.hooks, func(w webhook) bool { return w.ID == c.number("id") })
		return nil
	})
}

// renameLabel also changes the label in issues and their timelines, without updating them.
func (r *repository) renameLabel(id int64, name string) {
	rename := func(l *Label) {
		if l != nil && l.ID == id {
			l.Name = name
		}
	}
	for n := range r.labels {
		rename(&r.labels[n])
	}
	for _, i := range r.issues {
		for n := range i.Labels {
			rename(&i.Labels[n])
		}
		for _, e := range i.timeline {
			rename(e.Label)
		}
	}
}

// send queues a webhook about the call's issue. more has further fields.
func (c *call) send(event, action string, more Object) {
	whose := c.issue.User
	if event == "issue_comment" {
		whose = c.by
	}
	payload := Object{"action": action, "issue": c.issue, "sender": c.by, "repository": Object{
		"id": c.repo.ID, "full_name": c.repo.FullName, "html_url": c.repo.URL, "private": c.repo.Private, "permissions": Object{"push": slices.Contains(writers, whose.Login)},
	}}
	if c.issue.Pull != nil && event == "issues" {
		event = "pull_request"
		delete(payload, "issue")
		payload[event] = c.issue.asPull()
	}
	for key, value := range more {
		payload[key] = value
	}
	c.queue(event, payload)
}

// queue queues a webhook. Those of statuses go only to the hooks that name their event.
func (c *call) queue(event string, payload Object) {
	body, _ := json.Marshal(payload)
	for _, w := range c.repo.hooks {
		if event == "status" && !slices.Contains(w.Events, event) {
			continue
		}
		mac := hmac.New(sha256.New, []byte(w.secret))
		mac.Write(body)
		req, _ := http.NewRequestWithContext(context.WithoutCancel(c.Context()), http.MethodPost, w.Config["url"], bytes.NewReader(body))
		req.Header.Set("Content-Type", "application/json")
		req.Header.Set("X-Gitea-Event", event)
		req.Header.Set("X-Gitea-Delivery", uuid.NewString())
		req.Header.Set("X-Gitea-Signature", hex.EncodeToString(mac.Sum(nil)))
		c.webhooks = append(c.webhooks, req)
	}
}
