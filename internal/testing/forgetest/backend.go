package forgetest

import (
	"maps"
	"net/http"
	"net/http/cgi" //nolint:gosec // for git's own backend, in tests
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

var gitPrograms = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("git", "--exec-path").Output()
})

// gitBackend serves repositories with git's own HTTP backend.
type gitBackend struct {
	program http.Handler

	mu sync.Mutex
	// capabilities has the first response of each fetch, by path. In protocol version 2, it names no ref, and never changes.
	capabilities map[string]*httptest.ResponseRecorder
}

func newGitBackend(tb testing.TB, root string) *gitBackend {
	tb.Helper()
	dir, err := gitPrograms()
	require.NoError(tb, err)
	return &gitBackend{
		capabilities: make(map[string]*httptest.ResponseRecorder),
		program: &cgi.Handler{
			Path: filepath.Join(strings.TrimSpace(string(dir)), "git-http-backend"),
			Env: []string{
				"GIT_PROJECT_ROOT=" + root, "GIT_HTTP_EXPORT_ALL=1", "REMOTE_USER=" + Login,
				"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=receive.autogc", "GIT_CONFIG_VALUE_0=false",
			},
		},
	}
}

func (b *gitBackend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	asksForCapabilities := r.URL.RawQuery == "service=git-upload-pack" && r.Header.Get("Git-Protocol") == "version=2"
	if !asksForCapabilities {
		b.program.ServeHTTP(w, r)
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	response := b.capabilities[r.URL.Path]
	if response == nil {
		response = httptest.NewRecorder()
		b.program.ServeHTTP(response, r)
	}
	if strings.HasPrefix(response.Body.String(), "000eversion 2\n") {
		b.capabilities[r.URL.Path] = response
	}
	maps.Copy(w.Header(), response.Header())
	w.WriteHeader(response.Code)
	_, _ = w.Write(response.Body.Bytes()) //nolint:gosec // git's response, for git
}
