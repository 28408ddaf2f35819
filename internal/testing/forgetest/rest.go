package forgetest

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

type object = map[string]any

// call is a request to the REST API.
type call struct {
	*http.Request
	token string
	repo  *Repo
}

func (f *Forge) routes(mux *http.ServeMux) {
	switch f.Kind {
	case Other:
		return
	case Gitea:
		f.route(mux, "GET /version", func(*call) (int, any) { return http.StatusOK, object{"version": "1.25.5"} })
		f.route(mux, "POST /repos/{owner}/{name}/markdown", func(*call) (int, any) { return http.StatusOK, "" })
	case GitHub:
		f.route(mux, "GET /meta", func(*call) (int, any) { return http.StatusOK, object{"verifiable_password_authentication": true} })
	}
	f.route(mux, "GET /user", func(c *call) (int, any) {
		if c.token == NamelessToken {
			return f.problem(http.StatusForbidden, "token does not have at least one of required scope(s), required=[read:user]", "Resource not accessible by integration")
		}
		return http.StatusOK, object{"id": 2, "login": Login}
	})
	f.route(mux, "GET /repos/{owner}/{name}", func(c *call) (int, any) {
		push := c.token == Token || c.token == ReadScopeToken || c.token == NamelessToken && f.Kind == Gitea // GitHub lists none for an App
		return http.StatusOK, object{
			"full_name": c.repo.Name, "html_url": f.URL + "/" + c.repo.Name, "default_branch": "main",
			"permissions": object{"admin": false, "push": push, "pull": true},
		}
	})
	f.route(mux, "GET /repos/{owner}/{name}/pulls/{number}", f.onPull(func(c *call, p *Pull) (int, any) { return http.StatusOK, f.object(c.repo, p) }))
	f.route(mux, "PATCH /repos/{owner}/{name}/pulls/{number}", f.onPull(f.edit))
	f.route(mux, "POST /repos/{owner}/{name}/pulls/{number}/requested_reviewers", f.onPull(f.requestReview))
	f.route(mux, "GET /repos/{owner}/{name}/pulls", f.list)
	f.route(mux, "POST /repos/{owner}/{name}/pulls", f.create)
}

// route adds an operation. All but the forge's description need a token.
func (f *Forge) route(mux *http.ServeMux, pattern string, handle func(*call) (int, any)) {
	api := map[Kind]string{Gitea: " /api/v1", GitHub: " /api/v3"}[f.Kind]
	public := pattern == "GET /version" || pattern == "GET /meta"
	mux.HandleFunc(strings.Replace(pattern, " ", api, 1), func(w http.ResponseWriter, r *http.Request) {
		f.mu.Lock()
		defer f.mu.Unlock()
		_, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
		c := &call{Request: r, token: token, repo: f.repos[strings.ToLower(r.PathValue("owner")+"/"+r.PathValue("name"))]}
		var status int
		var body any
		switch {
		case !slices.Contains([]string{Token, NamelessToken, ReadScopeToken, ReaderToken}, token) && (token != "" || !public):
			status, body = f.problem(http.StatusUnauthorized, "invalid username, password or token", "Bad credentials")
		case r.PathValue("name") != "" && c.repo == nil:
			status, body = f.notFound()
		case r.Method != http.MethodGet && (token == ReaderToken || token == ReadScopeToken):
			status, body = f.problem(http.StatusForbidden, "token does not have at least one of required scope(s), required=[write:repository]", "Resource not accessible by personal access token")
		default:
			status, body = handle(c)
		}
		w.Header().Set("Content-Type", "application/json; charset=utf-8")
		if f.Kind == GitHub {
			w.Header().Set("X-GitHub-Request-Id", "1")
		}
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(body)
	})
}

func (f *Forge) problem(status int, ofGitea, ofGitHub string) (int, any) {
	if f.Kind == Gitea {
		return status, object{"message": ofGitea, "url": f.URL + "/api/swagger"}
	}
	return status, object{"message": ofGitHub, "documentation_url": "https://docs.github.com/rest"}
}

func (f *Forge) notFound() (int, any) {
	return f.problem(http.StatusNotFound, "not found", "Not Found")
}

// invalid is GitHub's response to a pull request that it rejects.
func invalid(reason object) (int, any) {
	reason["resource"] = "PullRequest"
	return http.StatusUnprocessableEntity, object{"message": "Validation Failed", "errors": []object{reason}, "documentation_url": "https://docs.github.com/rest"}
}

func (p *Pull) state() string {
	if p.Closed {
		return "closed"
	}
	return "open"
}

func (p *Pull) label() string {
	owner, _, _ := strings.Cut(p.HeadRepo, "/")
	return owner + ":" + p.Head
}

func (f *Forge) object(r *Repo, p *Pull) object {
	head := object{"label": p.label(), "ref": p.Head, "sha": p.headCommit, "repo": object{"full_name": p.HeadRepo}}
	if !p.Closed {
		head["sha"] = f.repos[p.HeadRepo].commit(p.Head)
	}
	if f.Kind == Gitea {
		head["label"] = p.Head
		head["ref"] = cmp.Or(p.deletedAs, p.Head)
	}
	out := object{
		"number": p.Number, "html_url": p.URL, "title": p.Title, "body": p.Body, "state": p.state(), "merged_at": nil,
		"head": head, "base": object{"ref": p.Base, "repo": object{"full_name": r.Name}},
	}
	if p.Merged {
		out["merged_at"] = "2026-01-02T03:04:05Z"
	}
	return out
}

// list returns the newest first. Only GitHub filters by head, and only if that has an owner.
func (f *Forge) list(c *call) (int, any) {
	state := cmp.Or(c.FormValue("state"), "open")
	head := c.FormValue("head")
	var found []*Pull
	for _, p := range slices.Backward(c.repo.pulls) {
		if (state == "all" || state == p.state()) && (f.Kind == Gitea || !strings.Contains(head, ":") || head == p.label()) {
			found = append(found, p)
		}
	}
	page, _ := strconv.Atoi(c.FormValue("page"))
	size, _ := strconv.Atoi(c.FormValue(map[Kind]string{Gitea: "limit", GitHub: "per_page"}[f.Kind]))
	size = min(cmp.Or(size, 30), map[Kind]int{Gitea: 50, GitHub: 100}[f.Kind])
	found = found[min(len(found), (max(page, 1)-1)*size):]
	out := []object{}
	for _, p := range found[:min(len(found), size)] {
		out = append(out, f.object(c.repo, p))
	}
	return http.StatusOK, out
}

func (f *Forge) create(c *call) (int, any) {
	var in struct{ Title, Body, Head, Base string }
	if err := json.NewDecoder(c.Body).Decode(&in); err != nil || in.Title == "" || len([]rune(in.Title)) > 256 && f.Kind == GitHub {
		return f.problem(http.StatusUnprocessableEntity, "[Title]: Required", "Validation Failed")
	}
	p := &Pull{author: Login, Title: in.Title, Body: in.Body, HeadRepo: c.repo.Name, Head: in.Head, Base: in.Base}
	if owner, branch, ok := strings.Cut(in.Head, ":"); ok {
		_, name, _ := strings.Cut(c.repo.Name, "/")
		p.HeadRepo = owner + "/" + name
		p.Head = branch
	}
	head := f.repos[p.HeadRepo]
	missing := head == nil || head.commit(p.Head) == "" || c.repo.commit(p.Base) == ""
	exists := slices.ContainsFunc(c.repo.pulls, func(other *Pull) bool { return !other.Closed && other.label() == p.label() && other.Base == p.Base })
	switch {
	case missing && f.Kind == Gitea:
		return f.notFound()
	case missing:
		return invalid(object{"code": "invalid", "field": "head"})
	case exists && f.Kind == Gitea:
		return f.problem(http.StatusConflict, "pull request already exists for these targets", "")
	case exists:
		return invalid(object{"code": "custom", "message": "A pull request already exists for " + p.label() + "."})
	case f.Kind == GitHub && head.commit(p.Head) == c.repo.commit(p.Base):
		return invalid(object{"code": "custom", "message": "No commits between " + p.Base + " and " + p.Head})
	}
	return http.StatusCreated, f.object(c.repo, c.repo.open(p))
}

// onPull passes the pull request that the path names to an operation.
func (f *Forge) onPull(handle func(*call, *Pull) (int, any)) func(*call) (int, any) {
	return func(c *call) (int, any) {
		n, _ := strconv.Atoi(c.PathValue("number"))
		if n < 1 || n > len(c.repo.pulls) {
			return f.notFound()
		}
		return handle(c, c.repo.pulls[n-1])
	}
}

// edit keeps a description that is left out, and clears one that is empty.
func (f *Forge) edit(c *call, p *Pull) (int, any) {
	in := struct{ Title, Body string }{Body: p.Body}
	if err := json.NewDecoder(c.Body).Decode(&in); err != nil {
		return f.problem(http.StatusUnprocessableEntity, err.Error(), "Invalid request.")
	}
	if f.Kind == GitHub && len([]rune(in.Title)) > 256 {
		return invalid(object{"code": "invalid", "field": "title"})
	}
	p.Title = cmp.Or(in.Title, p.Title)
	p.Body = in.Body
	if f.Kind == Gitea {
		return http.StatusCreated, f.object(c.repo, p)
	}
	return http.StatusOK, f.object(c.repo, p)
}

// collaborators may review in all repositories. Gitea would also accept others in a public one.
var collaborators = []string{Login, "mona", "maria"}

func (f *Forge) requestReview(c *call, p *Pull) (int, any) {
	var in struct{ Reviewers []string }
	if err := json.NewDecoder(c.Body).Decode(&in); err != nil {
		return f.problem(http.StatusUnprocessableEntity, err.Error(), "Invalid request.")
	}
	reviews := []object{}
	for _, login := range in.Reviewers {
		switch {
		case strings.EqualFold(login, p.author):
			return f.problem(http.StatusUnprocessableEntity, "poster of pr can't be reviewer", "Review cannot be requested from pull request author.")
		case !slices.Contains(collaborators, strings.ToLower(login)):
			return f.problem(http.StatusUnprocessableEntity, "Reviewer can't read", "Reviews may only be requested from collaborators.")
		}
		reviews = append(reviews, object{"state": "REQUEST_REVIEW", "user": object{"login": login}})
	}
	p.Reviewers = slices.Concat(p.Reviewers, in.Reviewers)
	if f.Kind == Gitea {
		return http.StatusCreated, reviews
	}
	return http.StatusCreated, f.object(c.repo, p)
}
