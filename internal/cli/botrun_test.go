package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

// A script on this machine is a bot: for cards, for schedules, if it fails, and if a person stops
// it.
func TestBotRun(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := begin(t, "serve", "--in-memory", "--listen", "127.0.0.1:0")
	p.out.await(t, "admin token")
	p.err.await(t, `"ready"`)
	token := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(token, []byte(find(t, p.out.String(), `(trg_\S+)`)), 0o600))
	o := &operator{flags: []string{"--server", "http://" + find(t, p.err.String(), `"listen":"([^"]+)"`), "--token-file", token}}
	do := func(args ...string) string { t.Helper(); return o.ok(t, append(args, "--tenant", "acme")...) }
	o.ok(t, "tenants", "create", "acme")
	do("boards", "create", "work", "--column", "todo", "--column", "ready")

	script := `
echo "works on $LAUNCH_CARD ($LAUNCH_TITLE)$(env | grep ^TRIGGERD_)"
case $LAUNCH_TITLE in
*break*) echo '{"text": "tests fail"}'; exit 3 ;;
*long*) echo '{"state": "needs_input", "text": "Which branch?"}'; sleep 600 & wait ;;
esac`
	bot := begin(t, append([]string{"bot", "run", "--bot", "me", "--tenant", "acme", "--exec", script}, o.flags...)...)
	bot.err.await(t, "me is waiting for launches")
	do("triggers", "create", "ship", "--bot", "me", "--board", "work", "--to", "ready")
	do("triggers", "create", "daily", "--bot", "me", "--schedule", "0 9 1 1 *")
	card := func(title string) {
		t.Helper()
		do("cards", "create", title, "--board", "work", "--column", "ready")
	}

	card("Fix the door")
	bot.err.await(t, "work-1: Fix the door")
	bot.err.await(t, "  works on work-1 (Fix the door)")
	bot.err.await(t, "work-1: done")
	do("triggers", "run", "daily")
	bot.err.await(t, "  works on  ()")
	bot.err.await(t, "daily: done")
	card("Please break")
	bot.err.await(t, "work-2: failed: exit status 3: tests fail")
	require.Regexp(t, `work-2 +failed .*tests fail`, do("launches", "ls"))
	card("A long one")
	bot.err.await(t, "  works on work-3 (A long one)")
	require.Eventually(t, func() bool { return strings.Contains(do("runs", "ls"), "needs input: Which branch?") }, wait, 10*time.Millisecond)
	require.Regexp(t, `work-3`, do("bots", "who", "me"))
	id := find(t, do("runs", "ls"), `(\d+/ship) +work-3`)
	do("runs", "stop", id)
	bot.err.await(t, "work-3: stopped")
	require.Regexp(t, `work-3 +done .*stopped`, do("launches", "ls"))
	bot.interrupt()
	bot.end(t)
	require.Zero(t, bot.code, bot.err)

	t.Log("a server on this machine gets them as a bot of the kind http does")
	later := make(chan string, 1)
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch launch := string(body); {
		case strings.Contains(launch, "break"):
			http.Error(w, "out of order", http.StatusUnprocessableEntity)
		case strings.Contains(launch, "refuse"):
			_, _ = io.WriteString(w, `{"state": "failed", "text": "no such branch"}`)
		case strings.Contains(launch, "later"):
			later <- find(t, launch, `"report_url":"([^"]+)"`)
			w.WriteHeader(http.StatusAccepted)
		}
	}))
	defer srv.Close()
	bot = begin(t, append([]string{"bot", "run", "--bot", "me", "--tenant", "acme", "--forward", srv.URL}, o.flags...)...)
	card("By hand")
	bot.err.await(t, "work-4: done")
	card("Please break")
	bot.err.await(t, "work-5: failed: ")
	card("Please refuse")
	bot.err.await(t, "work-6: failed: no such branch")
	card("Do it later")
	url := <-later
	card("Another one")
	bot.err.await(t, "work-8: done")
	require.Regexp(t, `work-7 +running`, do("launches", "ls"))
	status, text := ask(t, http.MethodPost, url, []byte(`{"state": "succeeded", "text": "by itself"}`), nil)
	require.Equal(t, http.StatusOK, status, text)
	require.Regexp(t, `work-7 +done .*by itself`, do("launches", "ls"))
	bot.interrupt()
	bot.end(t)
	p.interrupt()
	p.end(t)
}
