package giteatest

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

const password = "of-a-test-on-loopback" //nolint:gosec // of a temporary server

const settings = `RUN_USER = %s
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = %d
ROOT_URL = %s/
DISABLE_SSH = true
OFFLINE_MODE = true
LFS_START_SERVER = true
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = WAL
SQLITE_TIMEOUT = 20000
[security]
INSTALL_LOCK = true
PASSWORD_CHECK_PWN = false
PASSWORD_HASH_ALGO = pbkdf2$2$50
[cron.update_checker]
ENABLED = false
; The default queues are on disk, and an idle one is polled only every 2 seconds.
[queue]
TYPE = channel
[indexer]
ISSUE_INDEXER_TYPE = db
[actions]
ENABLED = false
[webhook]
ALLOWED_HOST_LIST = loopback
[log]
LEVEL = Warn
logger.router.MODE =
`

// StartGitea starts the program that TRIGGERD_TEST_GITEA names, or else gitea, until the test ends. Gitea
// does not run as root, so it then runs as nobody, who must be able to execute it.
func StartGitea(tb testing.TB) *Server {
	tb.Helper()
	return StartGiteaBelow(tb, "")
}

// StartGiteaBelow is StartGitea behind a reverse proxy, under a sub-path such as /git.
func StartGiteaBelow(tb testing.TB, subPath string) *Server {
	tb.Helper()
	return startGitea(tb, func(server string) string {
		if subPath == "" {
			return server
		}
		return proxyBelow(tb, server, subPath, false)
	})
}

// startGitea starts Gitea. publicURL returns the address at which clients reach it, given its own.
func startGitea(tb testing.TB, publicURL func(server string) string) *Server {
	tb.Helper()
	program, err := exec.LookPath(cmp.Or(os.Getenv("TRIGGERD_TEST_GITEA"), "gitea"))
	require.NoError(tb, err, "install gitea, or run `make soak PARTS=gitea`")
	home, err := os.MkdirTemp("", "gitea") //nolint:usetesting // nobody can't enter the test's own directory
	require.NoError(tb, err)
	tb.Cleanup(func() { _ = os.RemoveAll(home) })
	account, credential := runAs(tb)
	address := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: freeport.Port(tb)}
	url := publicURL("http://" + address.String())
	config := filepath.Join(home, "app.ini")
	require.NoError(tb, os.WriteFile(config, fmt.Appendf(nil, settings, account, address.Port, url), 0o600))
	if credential != nil {
		require.NoError(tb, os.Chown(home, int(credential.Uid), int(credential.Gid)))
		require.NoError(tb, os.Chown(config, int(credential.Uid), int(credential.Gid)))
	}
	log, err := os.Create(filepath.Join(tb.TempDir(), "log"))
	require.NoError(tb, err)
	tb.Cleanup(func() {
		if text, _ := os.ReadFile(log.Name()); tb.Failed() {
			tb.Logf("log of Gitea:\n%s", text)
		}
		_ = log.Close()
	})
	command := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(tb.Context(), program, append([]string{"--config", config, "--work-path", home}, args...)...) //nolint:gosec // the tester names it
		cmd.Dir = home
		cmd.Env = []string{"PATH=" + filepath.Dir(program) + ":" + os.Getenv("PATH"), "HOME=" + home, "USER=" + account}
		cmd.Env = append(cmd.Env, "GOGC=400") // saves CPU time, also in the hooks of each push
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: credential}
		cmd.Stdout = log
		cmd.Stderr = log
		return cmd
	}
	require.NoError(tb, command("migrate").Run())
	for _, login := range []string{Owner, Writer, Robot, Outsider} {
		require.NoError(tb, command("admin", "user", "create", "--username", login, "--password", password, "--email", login+"@example.com", "--must-change-password=false").Run())
	}
	start := func() *exec.Cmd {
		server := command("web")
		require.NoError(tb, server.Start())
		tb.Cleanup(func() { _ = server.Wait() })
		await(tb, "Gitea to listen", func() bool {
			conn, err := new(net.Dialer).DialContext(tb.Context(), "tcp", address.String())
			return err == nil && conn.Close() == nil
		})
		return server
	}
	server := start()
	s := newServer(tb, url, func(tb testing.TB, login string, scopes []string) string {
		tb.Helper()
		status, text := request(tb, basicAuthorization(login), http.MethodPost, url+"/api/v1/users/"+login+"/tokens", Object{"name": uuid.NewString(), "scopes": scopes})
		require.Equal(tb, http.StatusCreated, status, "%s", text)
		var token struct{ SHA1 string }
		require.NoError(tb, json.Unmarshal(text, &token))
		return token.SHA1
	})
	s.database = filepath.Join(home, "data", "gitea.db")
	s.siteAdmin = sync.OnceValue(func() string {
		require.NoError(tb, command("admin", "user", "create", "--admin", "--username", "site", "--password", password, "--email", "site@example.com", "--must-change-password=false").Run())
		return "site"
	})
	s.Without = func(meanwhile func()) {
		require.NoError(tb, server.Process.Kill())
		_ = server.Wait()
		meanwhile()
		server = start()
	}
	s.Do(tb, Owner, http.MethodPost, "/orgs", Object{"username": Org}, nil)
	return s
}

// basicAuthorization names an account by its address, which a rename doesn't change.
func basicAuthorization(login string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(login+"@example.com:"+password))
}

// runAs returns the account that Gitea runs as, and its credential unless that is the test's own.
func runAs(tb testing.TB) (string, *syscall.Credential) {
	tb.Helper()
	account, err := user.Current()
	require.NoError(tb, err)
	if os.Geteuid() != 0 {
		return account.Username, nil
	}
	account, err = user.Lookup("nobody")
	require.NoError(tb, err)
	uid, err := strconv.ParseUint(account.Uid, 10, 32)
	require.NoError(tb, err)
	gid, err := strconv.ParseUint(account.Gid, 10, 32)
	require.NoError(tb, err)
	return account.Username, &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
}

func await(tb testing.TB, what string, done func() bool) {
	tb.Helper()
	for deadline := time.Now().Add(wait.Deadline); !done(); time.Sleep(100 * time.Millisecond) {
		require.True(tb, time.Now().Before(deadline), "waiting for %s", what)
	}
}

// Render returns the HTML of a comment's Markdown. The stand-in does not support it.
func (s *Server) Render(tb testing.TB, markdown string) string {
	tb.Helper()
	status, html := request(tb, "token "+s.all[Owner], http.MethodPost, s.URL+"/api/v1/markdown", Object{"Mode": "comment", "Text": markdown})
	require.Equal(tb, http.StatusOK, status, "%s", html)
	return string(html)
}
