package cli

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestRunsArePrintedWhole(t *testing.T) {
	t.Parallel()
	p := begin(t, "serve", "--in-memory", "--listen", "127.0.0.1:0")
	p.out.await(t, "admin token")
	p.err.await(t, `"ready"`)
	token := find(t, p.out.String(), `(trg_\S+)`)
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte(token), 0o600))
	server := "http://" + find(t, p.err.String(), `"listen":"([^"]+)"`)
	o := &operator{flags: []string{"--server", server, "--token-file", file}}
	do := func(args ...string) string { t.Helper(); return o.ok(t, append(args, "--tenant", "acme")...) }
	o.ok(t, "tenants", "create", "acme")
	do("boards", "create", "work", "--column", "todo")
	do("bots", "create", "coder", "--kind", "pull")
	do("triggers", "create", "fix", "--bot", "coder", "--board", "work", "--to", "todo")
	start := func(title string) (report func(trigger.Report)) {
		do("cards", "create", title, "--board", "work", "--column", "todo")
		header := map[string]string{"Authorization": "Bearer " + token, "Content-Type": "application/json"}
		_, launch := ask(t, http.MethodPost, server+"/v1/tenants/acme/bots/coder/fetch", []byte(`{"fetch":"fetch-`+title+`","instance":"laptop","wait":30}`), header)
		reportURL := strings.Replace(find(t, launch, `"report_url":"([^"]+)"`), "localhost", "127.0.0.1", 1)
		return func(r trigger.Report) {
			body, err := json.Marshal(r)
			require.NoError(t, err)
			status, response := ask(t, http.MethodPost, reportURL, body, nil)
			require.Equal(t, http.StatusOK, status, response)
		}
	}

	report := start("login")
	question := "Two ways:\n\n```go\nif a {\n\tb()\n}\n```\n" + strings.Repeat("More of it.\n", 100) + "May I drop the table?"
	report(trigger.Report{State: trigger.RunNeedsInput, Text: "\x1b[2J" + question})
	require.Contains(t, do("runs", "show", "1/fix"), "\nQuestion:\n"+question+"\n")
	require.Contains(t, do("cards", "show", "work-1"), "\nQuestion of 1/fix:\n"+question+"\n")
	require.Contains(t, do("runs", "ls"), "needs input: Two ways: if a {")
	status := o.run(t, "status", "--tenant", "acme").out
	require.Regexp(t, `coder asks: Two ways: .*…\n    triggerd runs show 1/fix\n`, status)
	require.NotContains(t, status, "Usage")

	do("runs", "answer", "1/fix", "No:\n  keep it")
	require.Regexp(t, `\nfirst .* No:\n +  keep it\n`, do("cards", "comments", "work-1"))
	const result = "## Summary\n\n- kept the table"
	report(trigger.Report{
		State: trigger.RunSucceeded, Text: result,
		Usage: &trigger.RunUsage{Cost: new(0.0031), Currency: "USD"}, Work: &trigger.RunWork{Branch: "fix-login", Commits: 1},
	})
	require.Contains(t, do("runs", "show", "1/fix"), question+"\n\nAnswer by first:\nNo:\n  keep it\n")
	const usage = "tokens unknown, 0.0031 USD"
	for _, out := range []string{do("runs", "show", "1/fix"), do("cards", "show", "work-1")} {
		require.Contains(t, out, result)
		require.Regexp(t, `(?s)branch +fix-login, 1 new commit\nusage +`+usage, out)
	}
	require.Contains(t, do("status"), "Usage in 24 hours: "+usage)

	start("logout")(trigger.Report{State: trigger.RunDeferred, Text: "Limit reached", Until: time.Now().Add(3*time.Hour + 30*time.Minute)})
	id := find(t, do("runs", "ls"), `(?m)^(\S+) +work-2 .* deferred, resumes in 3 h: Limit reached$`)
	require.Contains(t, do("runs", "show", id), "triggerd launches stop "+id)
	require.Contains(t, o.run(t, "status", "--tenant", "acme").out, "it resumes at")
	require.Contains(t, do("runs", "stop", id), "the run of coder was stopped")

	do("pause", "--bot", "coder")
	do("cards", "create", "Later", "--board", "work", "--column", "todo")
	require.Eventually(t, func() bool {
		return strings.Contains(do("cards", "show", "work-3"), "/fix waits: the bot is paused")
	}, wait, 20*time.Millisecond)
}
