package cli

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRunsAnswer(t *testing.T) {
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
	do("bots", "create", "coder", "--kind", "pull", "--may", "read,label", "--max-duration", "120 min")
	require.Regexp(t, `max duration +2h\n`, do("bots", "show", "coder"))
	require.Contains(t, do("bots", "show", "coder"), "read, label")
	do("triggers", "create", "fix", "--bot", "coder", "--board", "work", "--command", "/fix")
	require.Contains(t, do("triggers", "ls"), "comment /fix")
	do("cards", "create", "Fix the door", "--board", "work", "--column", "todo")
	do("cards", "comment", "work-1", "--body", "/fix the hinge")
	do("cards", "comment", "work-1", "thanks", "again")
	require.Regexp(t, `\nfirst +.* thanks again\n`, do("cards", "comments", "work-1"))
	require.Contains(t, o.run(t, "cards", "comment", "work-1", "a", "--body", "b", "--tenant", "acme").err, "either as an argument")

	header := map[string]string{"Authorization": "Bearer " + token, "Content-Type": "application/json"}
	_, launch := ask(t, http.MethodPost, server+"/v1/tenants/acme/bots/coder/fetch", []byte(`{"fetch":"fetch-001","instance":"laptop","wait":30}`), header)
	reportURL := strings.Replace(find(t, launch, `"report_url":"([^"]+)"`), "localhost", "127.0.0.1", 1)
	ask(t, http.MethodPost, reportURL, []byte(`{"state":"needs_input","text":"Which branch?","url":"https://git.example/pull/7"}`), nil)
	require.Regexp(t, `result +https://git.example/pull/7`, do("cards", "show", "work-1"))
	require.Contains(t, do("triggers", "explain", "--card", "work-1"), "Which branch?", "the later comment is no command")
	id := find(t, do("runs", "show", "2/fix"), `triggerd runs answer (\S+)`)
	require.Contains(t, o.run(t, "status", "--tenant", "acme").out, "triggerd runs answer "+id+" 'TEXT'")
	require.Contains(t, do("runs", "answer", id, "use", "main"), "coder gets your answer")
	require.Contains(t, do("runs", "show", id), ": use main")
	require.Contains(t, do("cards", "comments", "work-1"), "use main")

	yaml := filepath.Join(t.TempDir(), "triggers.yaml")
	require.NoError(t, os.WriteFile(yaml, []byte(`tenants:
  - id: acme
    bots: [{name: reader, kind: pull, may: []}]
    subscriptions: [{name: review, bot: reader, on: {command: /Review}}]
`), 0o600))
	o.ok(t, "apply", "-f", yaml)
	require.Regexp(t, `may +none`, do("bots", "show", "reader"))
	require.Contains(t, do("triggers", "ls"), "comment /review")
	p.interrupt()
	p.end(t)
}
