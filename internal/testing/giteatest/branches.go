package giteatest

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"
)

// The content of each file that a Pull adds, in Base64, and the id of its blob. It is one line.
const (
	fileContent = "YQo="
	fileBlob    = "78981922613b2afb6025042ff6bd878ac1994e85"
)

// Pull is a pull request whose author can push to it.
type Pull struct {
	*Issue
	// Branch is its head.
	Branch string
	Author string

	source *Repo
	paths  []string
}

// Proposal describes a new pull request. Branch is optional.
type Proposal struct {
	By, Title, Body, Branch string
	Paths                   []string
}

// Propose opens a pull request that adds files. That of Outsider comes from a fork.
func (r *Repo) Propose(tb testing.TB, in Proposal) *Pull {
	tb.Helper()
	p := &Pull{Issue: &Issue{Repo: r}, Branch: cmp.Or(in.Branch, uuid.NewString()), Author: in.By, source: r}
	head := p.Branch
	if in.By == Outsider {
		if r.fork == nil {
			r.Do(tb, Outsider, http.MethodPost, r.Path("forks"), Object{}, nil)
			r.fork = &Repo{Server: r.Server, Name: Outsider + "/" + path.Base(r.Name)}
		}
		p.source = r.fork
		head = Outsider + ":" + head
	}
	p.commit(tb, "new_branch", in.Paths)
	r.Do(tb, in.By, http.MethodPost, r.Path("pulls"), Object{"title": in.Title, "body": in.Body, "head": head, "base": mainBranch}, p.Issue)
	return p
}

// Push adds a commit after which the pull request changes exactly these paths.
func (p *Pull) Push(tb testing.TB, paths ...string) {
	tb.Helper()
	p.commit(tb, "branch", paths)
}

func (p *Pull) commit(tb testing.TB, branchField string, paths []string) {
	tb.Helper()
	var files []Object
	for _, name := range p.paths {
		if !slices.Contains(paths, name) {
			files = append(files, Object{"operation": "delete", "path": name, "sha": fileBlob})
		}
	}
	for _, name := range paths {
		if !slices.Contains(p.paths, name) {
			files = append(files, Object{"operation": "create", "path": name, "content": fileContent})
		}
	}
	p.paths = paths
	p.source.Do(tb, p.Author, http.MethodPost, p.source.Path("contents"), Object{branchField: p.Branch, "message": "Change", "files": files}, nil)
}

// Retarget gives the pull request a new branch as its base.
func (p *Pull) Retarget(tb testing.TB, base string) {
	tb.Helper()
	p.Repo.Do(tb, Owner, http.MethodPost, p.Repo.Path("contents/"+uuid.NewString()), Object{"content": fileContent, "new_branch": base}, nil)
	p.Repo.Do(tb, p.Author, http.MethodPatch, p.pullPath(""), Object{"base": base}, nil)
}

type fileChange struct{ Operation, Path string }

func (s *standIn) branchRoutes() {
	s.route("POST", "forks", "repository", nil, func(c *call) any {
		name := c.by.Login + "/" + path.Base(c.repo.FullName)
		s.repos[name] = &repository{ID: s.nextID(), FullName: name, parent: c.repo}
		return nil
	})
	s.route("POST", "contents", "repository", nil, func(c *call) any {
		name := cmp.Or(c.in.NewBranch, c.in.Branch)
		if c.repo.parent != nil && c.by.Login == c.PathValue("owner") { // the parent stores the branches of its forks
			name = c.by.Login + ":" + name
			c.repo = c.repo.parent
		} else if !slices.Contains(writers, c.by.Login) {
			return failure(http.StatusForbidden)
		}
		return s.commit(c, name, c.in.Files...)
	})
	s.route("GET", "pulls/{index}/files", "repository", nil, func(c *call) any {
		head, files := c.repo.branch(c.issue.head), []Object{}
		for _, name := range page(c, slices.Sorted(slices.Values(head.files))) {
			contents := fmt.Sprintf("%s/api/v1/repos/%s/contents/%s?ref=%s", s.url, c.repo.FullName, url.PathEscape(name), head.commit)
			files = append(files, Object{"filename": name, "status": "added", "contents_url": contents})
		}
		return files
	})
}

// editPull is edit that can also change the base.
func (s *standIn) editPull(c *call) any {
	result := s.edit(c)
	if _, failed := result.(failure); failed || c.in.Base == "" || c.in.Base == c.issue.base {
		return result
	}
	changes := Object{"ref": Object{"from": c.issue.base}}
	c.issue.base = c.in.Base
	s.record(c, &entry{Type: "change_target_branch"})
	c.send("issues", "edited", Object{"changes": changes})
	return result
}

// withoutOwner returns the name that a fork's branch has in the fork.
func withoutOwner(head string) string { return head[strings.Index(head, ":")+1:] }
