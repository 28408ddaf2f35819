package githubtest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Repo is a repository.
type Repo struct {
	Name   string // such as octo/hello
	ID     int64
	NodeID string

	gh           *GitHub
	owner        *account
	quiet        bool
	archived     bool
	private      bool
	roles        map[*account]string
	associations map[*account]string
	createdAt    time.Time
	issues       []*Issue // by number: the first is #1
	labels       []*label
	workflows    []*Workflow
	runs         []*Run
	statuses     []*commitStatus
}

type label struct {
	repo   *Repo
	id     int64
	nodeID string
	name   string
	gone   bool
	form   json.RawMessage
}

// Repo returns the repository of a name, such as octo/hello. If the owner is new, it is an
// organization.
func (gh *GitHub) Repo(name string) *Repo {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	if repo := gh.repo(name); repo != nil {
		return repo
	}
	owner, _, _ := strings.Cut(name, "/")
	repo := &Repo{Name: name, gh: gh, ID: gh.newID(), owner: gh.accountOf(owner, "Organization"), createdAt: gh.now(), roles: map[*account]string{}}
	repo.associations = map[*account]string{}
	repo.NodeID = gh.nodeID("R", repo, repo.ID)
	gh.repos = append(gh.repos, repo)
	return repo
}

// repo returns the repository of a name, or nil.
func (gh *GitHub) repo(name string) *Repo {
	i := slices.IndexFunc(gh.repos, func(r *Repo) bool { return strings.EqualFold(r.Name, name) })
	if i < 0 {
		return nil
	}
	return gh.repos[i]
}

// Rename gives the repository another name, with the same owner.
func (r *Repo) Rename(by, name string) {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	was := r.short()
	r.gh.renamed[strings.ToLower(r.Name)] = r
	r.Name = r.owner.login + "/" + name
	for _, l := range r.labels {
		l.form = nil
	}
	r.emit("repository", "renamed", r.gh.account(by), func() object {
		return object{"changes": object{"repository": object{"name": object{"from": was}}}}
	})
}

// Archive makes the repository read-only.
func (r *Repo) Archive(by string) {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	r.archived = true
	r.emit("repository", "archived", r.gh.account(by), nil)
}

// RenameLabel gives a label another name, on all issues that have it.
func (r *Repo) RenameLabel(by, name, to string) {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	l := r.label(name)
	l.name, l.form = to, nil
	r.emit("label", "edited", r.gh.account(by), func() object {
		return object{"label": l.json(), "changes": object{"name": object{"from": name}}}
	})
}

// DeleteLabel deletes a label. The issues that had it send webhooks without the label's name.
func (r *Repo) DeleteLabel(by, name string) {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	l, who := r.label(name), r.gh.account(by)
	l.gone = true
	r.labels = slices.DeleteFunc(r.labels, func(other *label) bool { return other == l })
	r.emit("label", "deleted", who, func() object { return object{"label": l.json()} })
	for _, issue := range r.issues {
		if slices.Contains(issue.labels, l) && !issue.gone {
			issue.labels = without(issue.labels, l)
			issue.touch()
			issue.emit(who, "unlabeled", nil)
		}
	}
}

// short returns the name without the owner.
func (r *Repo) short() string {
	_, name, _ := strings.Cut(r.Name, "/")
	return name
}

// label returns the label of a name, which it makes if there is none.
func (r *Repo) label(name string) *label {
	for _, l := range r.labels {
		if strings.EqualFold(l.name, name) {
			return l
		}
	}
	l := &label{repo: r, id: r.gh.newID(), name: name}
	l.nodeID = r.gh.nodeID("LA", l, r.ID, l.id)
	r.labels = append(r.labels, l)
	return l
}

func (l *label) json() json.RawMessage {
	if l.form == nil {
		l.form = encode(object{
			"id": l.id, "node_id": l.nodeID, "url": l.repo.api("labels/" + strings.ReplaceAll(l.name, " ", "%20")),
			"name": l.name, "color": "ededed", "default": false, "description": nil, "archived_at": nil, "archived_by": nil,
		})
	}
	return l.form
}

func (r *Repo) api(path string) string {
	return strings.TrimSuffix(r.gh.api("repos/"+r.Name+"/"+path), "/")
}

func (r *Repo) web(path string) string {
	return strings.TrimSuffix(r.gh.web(r.Name+"/"+path), "/")
}

// repoURLs are the fields of a repository that end in _url, with the address that each has.
var repoURLs = strings.Fields(`
	archive/{archive_format}{/ref} assignees{/user} blobs/git/blobs{/sha} branches{/branch}
	collaborators{/collaborator} comments{/number} commits{/sha} compare/{base}...{head} contents/{+path}
	contributors deployments downloads events forks git_commits/git/commits{/sha} git_refs/git/refs{/sha}
	git_tags/git/tags{/sha} hooks issue_comment/issues/comments{/number} issue_events/issues/events{/number}
	issues{/number} keys{/key_id} labels{/name} languages merges milestones{/number} notifications{?since,all}
	pulls{/number} releases{/id} stargazers statuses/{sha} subscribers subscription tags teams trees/git/trees{/sha}
`)

// object returns the repository as the REST API and webhooks have it.
func (r *Repo) object() object {
	open := 0
	for _, i := range r.issues {
		if !i.closed && !i.gone {
			open++
		}
	}
	o := object{
		"id": r.ID, "node_id": r.NodeID, "name": r.short(), "full_name": r.Name, "owner": r.owner.json(),
		"private": r.private, "visibility": map[bool]string{false: "public", true: "private"}[r.private],
		"html_url": r.web(""), "url": r.api(""), "description": nil, "fork": false,
		"git_url": "git://" + strings.TrimPrefix(r.web(""), "http://") + ".git", "ssh_url": "git@" + strings.TrimPrefix(r.web(""), "http://") + ".git", "clone_url": r.web("") + ".git",
		"svn_url": r.web(""), "mirror_url": nil, "homepage": nil, "language": nil, "license": nil, "topics": []string{},
		"default_branch": "main", "size": 1, "archived": r.archived, "disabled": false, "is_template": false,
		"forks": 0, "forks_count": 0, "watchers": 0, "watchers_count": 0, "stargazers_count": 0,
		"open_issues": open, "open_issues_count": open, "subscribers_count": 0, "network_count": 0,
		"has_issues": true, "has_projects": true, "has_wiki": false, "has_pages": false, "has_downloads": true, "has_discussions": false,
		"pushed_at": r.createdAt, "created_at": r.createdAt, "updated_at": r.createdAt,
	}
	for _, at := range repoURLs {
		name := at[:strings.IndexAny(at+"{", "/{")]
		if strings.HasPrefix(at, name+"/") && strings.Count(at, "/") > 1 && !strings.HasPrefix(at, "archive") {
			at = at[len(name)+1:] // the address has another name
		}
		o[name+"_url"] = r.api(at)
	}
	return o
}

// without returns a list without v, and leaves the list as it is.
func without[T comparable](list []T, v T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(other T) bool { return other == v })
}

// sha returns a commit's id.
func sha(id int64) string { return fmt.Sprintf("%040x", id) }
