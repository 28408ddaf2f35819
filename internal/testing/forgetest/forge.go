// Package forgetest has stand-ins for the forges to which a runner publishes. Each serves real git
// repositories over HTTP, Git LFS, and the part of the REST API that concerns pull requests.
//
// The responses of Gitea have the shape and the statuses of Gitea 1.25. Those of GitHub follow its REST
// API's documentation, at the address that an Enterprise Server has.
package forgetest

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// Kind is a forge's product.
type Kind string

// These are the kinds. Other serves git alone.
const (
	Gitea  Kind = "Gitea"
	GitHub Kind = "GitHub"
	Other  Kind = "other"
)

const (
	// Login is the account of all tokens.
	Login = "robot"
	// Token may read and write all repositories.
	Token = "0f1e2d3c4b5a69788796a5b4c3d2e1f001234567" //nolint:gosec // of a stand-in
	// NamelessToken is like Token, but may not read its account: it lacks Gitea's scope read:user, or is a GitHub App's.
	NamelessToken = "1f1e2d3c4b5a69788796a5b4c3d2e1f001234567" //nolint:gosec // of a stand-in
	// ReadScopeToken may only read, although its account may write.
	ReadScopeToken = "3f1e2d3c4b5a69788796a5b4c3d2e1f001234567" //nolint:gosec // of a stand-in
	// ReaderToken may only read.
	ReaderToken = "2f1e2d3c4b5a69788796a5b4c3d2e1f001234567" //nolint:gosec // of a stand-in
)

// Forge is a stand-in. Everybody may fetch from it, and pushing needs a token.
type Forge struct {
	// URL is the address of its pages. Gitea's has a path.
	URL  string
	Kind Kind

	root      string
	intercept atomic.Pointer[Interceptor]

	mu    sync.Mutex
	repos map[string]*Repo
}

// Interceptor handles a request in place of the forge. It may pass it on to next.
type Interceptor func(w http.ResponseWriter, r *http.Request, next http.Handler)

// Start starts a stand-in that ends with the test.
func Start(tb testing.TB, kind Kind) *Forge {
	tb.Helper()
	f := &Forge{Kind: kind, root: tb.TempDir(), repos: make(map[string]*Repo)}
	prefix := map[Kind]string{Gitea: "/code"}[kind]
	backend := newGitBackend(tb, f.root)
	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		_, token, _ := r.BasicAuth()
		switch {
		case !strings.Contains(r.URL.Path, ".git/"):
			http.NotFound(w, r)
		case strings.Contains(r.URL.RequestURI(), "git-receive-pack") && token != Token && token != NamelessToken:
			w.Header().Set("WWW-Authenticate", `Basic realm="forge"`)
			http.Error(w, "Unauthorized", http.StatusUnauthorized)
		default:
			backend.ServeHTTP(w, r)
		}
	})
	f.routes(mux)
	f.lfsRoutes(mux)
	next := http.StripPrefix(prefix, mux)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if intercept := f.intercept.Load(); intercept != nil && *intercept != nil {
			(*intercept)(w, r, next)
			return
		}
		next.ServeHTTP(w, r)
	}))
	tb.Cleanup(server.Close)
	f.URL = server.URL + prefix
	return f
}

// Intercept gives all requests to intercept. nil ends that.
func (f *Forge) Intercept(intercept Interceptor) { f.intercept.Store(&intercept) }

// Repo is a repository of a stand-in.
type Repo struct {
	// Name includes the owner. URL is for git, and Dir is the bare repository.
	Name, URL, Dir string

	forge *Forge
	pulls []*Pull
	lfs   sync.Map // the contents of Git LFS objects, by their ids
}

// Repo creates a repository. Its default branch, main, has a commit with README.md and a .gitignore for /build.
func (f *Forge) Repo(tb testing.TB, name string) *Repo {
	tb.Helper()
	r := f.add(name)
	Shell(tb, tb.TempDir(), `git init -q -b main --template=; echo hello > README.md; echo /build > .gitignore; git add .; git commit -qm first
		git clone -q --bare --template= . "$1"`, r.Dir)
	return r
}

// Fork copies the repository.
func (r *Repo) Fork(tb testing.TB, name string) *Repo {
	tb.Helper()
	fork := r.forge.add(name)
	Shell(tb, r.Dir, `git clone -q --bare --template= . "$1"`, fork.Dir)
	return fork
}

func (f *Forge) add(name string) *Repo {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.repos[name] = &Repo{Name: name, URL: f.URL + "/" + name + ".git", Dir: filepath.Join(f.root, name+".git"), forge: f}
	return f.repos[name]
}

// Clone returns a new clone, which has neither credentials nor an identity.
func (r *Repo) Clone(tb testing.TB) (dir string) {
	tb.Helper()
	dir = filepath.Join(tb.TempDir(), "clone")
	Shell(tb, r.Dir, `git clone -q --template= . "$1"; git -C "$1" remote set-url origin "$2"`, dir, r.URL)
	return dir
}

// Git runs git in the repository, and returns its output.
func (r *Repo) Git(tb testing.TB, args ...string) string {
	tb.Helper()
	return Shell(tb, r.Dir, `git "$@"`, args...)
}

// Branches returns the names of all branches except main.
func (r *Repo) Branches(tb testing.TB) []string {
	tb.Helper()
	all := strings.Fields(r.Git(tb, "for-each-ref", "--format=%(refname:short)", "refs/heads"))
	return slices.DeleteFunc(all, func(name string) bool { return name == "main" })
}

// Push lets a person run a script on a branch, commit and push. A new branch starts from main.
func (r *Repo) Push(tb testing.TB, branch, script string) {
	tb.Helper()
	Shell(tb, tb.TempDir(), `git clone -q --template= "$1" .; git switch -q "$2" || git switch -qc "$2"
		`+script+`
		git add -A; git commit -qm "by a person"; git push -qf origin HEAD`, r.Dir, branch)
}

// Pull is a pull request.
type Pull struct {
	Number                int
	URL, Title, Body      string
	HeadRepo, Head, Base  string
	Closed, Merged        bool
	headCommit, deletedAs string
	// Reviewers has a login for each accepted request for a review.
	Reviewers []string

	author string
}

// Pulls returns the pull requests, oldest first.
func (r *Repo) Pulls() (pulls []Pull) {
	r.forge.mu.Lock()
	defer r.forge.mu.Unlock()
	for _, p := range r.pulls {
		pulls = append(pulls, *p)
	}
	return pulls
}

// Open lets a person open a pull request for a branch of head.
func (r *Repo) Open(head *Repo, branch string) Pull {
	r.forge.mu.Lock()
	defer r.forge.mu.Unlock()
	return *r.open(&Pull{author: "mona", Title: "By a person", HeadRepo: head.Name, Head: branch, Base: "main"})
}

func (r *Repo) open(p *Pull) *Pull {
	p.Number = len(r.pulls) + 1
	p.URL = fmt.Sprintf("%s/%s/%s/%d", r.forge.URL, r.Name, map[Kind]string{Gitea: "pulls", GitHub: "pull"}[r.forge.Kind], p.Number)
	r.pulls = append(r.pulls, p)
	return p
}

// Edit lets a person change the text of a pull request. An empty argument changes nothing.
func (r *Repo) Edit(number int, title, body string) {
	r.forge.mu.Lock()
	defer r.forge.mu.Unlock()
	p := r.pulls[number-1]
	p.Title = cmp.Or(title, p.Title)
	p.Body = cmp.Or(body, p.Body)
}

// Close closes a pull request without a merge.
func (r *Repo) Close(number int) {
	r.forge.mu.Lock()
	defer r.forge.mu.Unlock()
	p := r.pulls[number-1]
	p.headCommit = r.forge.repos[p.HeadRepo].commit(p.Head)
	p.Closed = true
}

// Squash merges a pull request as one commit, and deletes its branch.
func (r *Repo) Squash(tb testing.TB, number int) {
	tb.Helper()
	p := r.Pulls()[number-1]
	r.Push(tb, p.Base, "git merge -q --squash origin/"+p.Head)
	r.Close(number)
	r.Git(tb, "branch", "-D", p.Head)
	r.forge.mu.Lock()
	defer r.forge.mu.Unlock()
	r.pulls[number-1].Merged = true
	r.pulls[number-1].deletedAs = fmt.Sprintf("refs/pull/%d/head", number)
}

// commit returns the commit of a branch; "" if there is none.
func (r *Repo) commit(branch string) string {
	if loose, err := os.ReadFile(filepath.Join(r.Dir, "refs", "heads", branch)); err == nil { // saves a process
		return strings.TrimSpace(string(loose))
	}
	out, _ := exec.Command("git", "-C", r.Dir, "rev-parse", "--verify", "--quiet", "refs/heads/"+branch).Output() //nolint:gosec,noctx // a test's own repository
	return strings.TrimSpace(string(out))
}

// Shell runs a script that has to succeed, as a person whose git has no configuration, and returns its output.
func Shell(tb testing.TB, dir, script string, args ...string) string {
	tb.Helper()
	cmd := exec.CommandContext(tb.Context(), "sh", append([]string{"-ec", script, "sh"}, args...)...) //nolint:gosec // a test's own script
	cmd.Dir = dir
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1",
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=maintenance.auto", "GIT_CONFIG_VALUE_0=false",
		"GIT_AUTHOR_NAME=mona", "GIT_AUTHOR_EMAIL=mona@example.com", "GIT_COMMITTER_NAME=mona", "GIT_COMMITTER_EMAIL=mona@example.com",
	}
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(tb, err, "%s: %s%s", script, out, &stderr)
	return strings.TrimSpace(string(out))
}
