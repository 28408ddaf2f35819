//go:build soak

package polling_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

// repository has open pull requests that each close an issue, and further issues to label.
type repository struct {
	*giteatest.Repo
	pulls, issues []*giteatest.Issue
}

// branches pushes $2 branches with a commit each to the repository $1.
const branches = `git clone -q "$1" .
for n in $(seq "$2"); do
	printf 'commit refs/heads/work-%d\ncommitter A <a@example.com> now\ndata 4\nWork\nfrom main\nM 644 inline work-%d\ndata 0\n\n' "$n" "$n"
done | git fast-import --quiet --date-format=now
git push -q --all`

func shell(t *testing.T, dir string, env []string, script string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", append([]string{"-ec", script, "sh"}, args...)...)
	cmd.Dir = dir
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH")}, env...)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// withoutHooks calls f while a repository has no git hooks, each of which starts another process of Gitea.
func withoutHooks(t *testing.T, hooks string, f func()) {
	t.Helper()
	require.NoError(t, os.Rename(hooks, hooks+".off"))
	f()
	require.NoError(t, os.Rename(hooks+".off", hooks))
}

func newRepository(t *testing.T, gitea *giteatest.Server, pulls, issues int) *repository {
	t.Helper()
	r := &repository{Repo: gitea.Repo(t)}
	r.Label(t, "agent")
	hooks, err := filepath.Glob(filepath.Join(os.TempDir(), "gitea*", "data", "*", r.Name+".git", "hooks", "update"))
	require.NoError(t, err)
	require.Len(t, hooks, 1)
	require.NoError(t, os.Remove(hooks[0])) // it runs for each branch, and only protects the refs of pull requests
	login := "://" + giteatest.Writer + ":" + gitea.Token(t, giteatest.Writer, "all") + "@"
	shell(t, t.TempDir(), nil, branches, strings.Replace(r.Page(), "://", login, 1), strconv.Itoa(pulls))
	withoutHooks(t, filepath.Dir(hooks[0]), func() {
		for n := range pulls {
			issue, pull := r.Open(t, giteatest.Writer, title("pull", n)), &giteatest.Issue{Repo: r.Repo}
			body := giteatest.Object{"title": fmt.Sprint("Closes #", issue.Number), "head": fmt.Sprint("work-", n+1), "base": "main"}
			r.Do(t, giteatest.Writer, http.MethodPost, r.Path("pulls"), body, pull)
			r.pulls = append(r.pulls, pull)
		}
	})
	for n := range issues {
		r.issues = append(r.issues, r.Open(t, giteatest.Writer, title("label", n)))
	}
	return r
}

// title returns the title of an issue, by which its prompts are recognized.
func title(kind string, n int) string { return fmt.Sprintf("%s-%03d", kind, n) }

// proxy shows Gitea at an address of its own, and counts the requests.
type proxy struct {
	*httptest.Server
	requests atomic.Int64
	// onPoll, if set, is called once, instead of responding to the next request for the changed issues.
	onPoll atomic.Pointer[func()]
}

func newProxy(t *testing.T, gitea string) *proxy {
	t.Helper()
	target, err := url.Parse(gitea)
	require.NoError(t, err)
	p := &proxy{}
	forward := &httputil.ReverseProxy{
		Rewrite:      func(r *httputil.ProxyRequest) { r.SetURL(target) },
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
		ModifyResponse: func(resp *http.Response) error {
			body, err := io.ReadAll(resp.Body)
			_ = resp.Body.Close()
			resp.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(body, []byte(gitea), []byte(p.URL))))
			resp.Header.Del("Content-Length")
			return err
		},
	}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p.requests.Add(1)
		if strings.HasSuffix(r.URL.Path, "/issues") {
			if f := p.onPoll.Swap(nil); f != nil {
				(*f)()
				return
			}
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(p.Close)
	return p
}
