package customevents

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/runner"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/store/archive"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const jiraHook = `hooks:
  - {name: jira, provider: jira, board: work, server: "https://jira.example", repositories: [APP], columns: {open: todo, closed: done}, secret: {env: SECRET}, payload: true}
`

// releaseTrigger reads a Gitea issue's milestone from the payload.
const releaseTrigger = `triggers:
  - name: release
    on: {board: work, kinds: [card.created]}
    when: has(event.data.issue.milestone.title) && event.data.issue.milestone.title == "v2.0"
    bot: agent
`

// urgentTrigger reads a Jira issue's priority from the payload.
const urgentTrigger = `triggers:
  - name: urgent
    on: {board: work, kinds: [card.created]}
    when: >-   # the priority may be missing or null
      has(event.data.issue.fields.priority) && has(event.data.issue.fields.priority.name)
      && event.data.issue.fields.priority.name == "Highest"
    bot: agent
    outsiders: hold
`

// jiraCreated returns the webhook of a new issue, with what an encoder would change.
func jiraCreated(number int, priority, more string) string {
	return fmt.Sprintf("{\r\n\t"+`"webhookEvent" : "jira:issue_created",
    "zebra": [ 1.0, 1E+2, -0, 12345678901234567890123 ],  "apple": "\u00e9 é \ud83d\ude00 \/ <b>&</b> `+"\u2028"+`",
    "user": {"accountId": "a", "displayName": "Alice"}, "more": [%s],
    "issue": {"id": "%[2]d", "key": "APP-%[2]d", "fields": {"summary": "Issue %[2]d", "priority": {"name": %q, "id": "1"},
      "created": "2026-01-02T04:00:00.000+0100", "updated": "2026-01-02T04:00:00.000+0100", "status": {"id": "1", "name": "todo"}}}
}`, more, number, priority)
}

// signed delivers a webhook as Jira and Gitea sign it.
func (r *replica) signed(name, body string, headers ...string) {
	r.Helper()
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(body))
	sum := hex.EncodeToString(mac.Sum(nil))
	status, text := r.request(hook+name, body, append(headers, "X-Hub-Signature", "sha256="+sum, "X-Gitea-Signature", sum)...)
	require.Less(r, status, 300, text)
	require.Contains(r, text, "accepted")
}

// startWithBot starts a replica that sends requests, with the bots agent and runner. It returns agent's launches.
func startWithBot(t *testing.T, store trigger.Store, file string) (*replica, <-chan string) {
	t.Helper()
	bodies := make(chan string, 100)
	bot := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		bodies <- string(body)
	}))
	t.Cleanup(bot.Close)
	sealer, err := seal.New(seal.NewKey())
	require.NoError(t, err)
	launcher := launch.New(launch.HTTPParams{Networks: launch.Loopback})
	t.Cleanup(launcher.Close)
	s, err := server.New(server.Params{
		Store: store, Sealer: sealer, Logger: zerolog.Nop(), Listen: "127.0.0.1:0", Name: "one", Timing: server.TimingDefault(),
		Launcher: launcher, GitHub: launcher.HTTP(),
	})
	require.NoError(t, err)
	require.NoError(t, s.Start(t.Context()))
	t.Cleanup(s.Stop)
	r := &replica{T: t, store: store, sealer: sealer, url: "http://" + s.Addr()}
	r.admin = r.token(api.TokenParams{Role: trigger.RoleAdmin})
	bots := fmt.Sprintf("bots: [{name: agent, url: %q, secret: {env: SECRET}}, {name: runner, kind: pull}]\n", bot.URL)
	body, err := trigger.EncodeJSON(api.ApplyBody{File: inTenant(bots + file), Secrets: []api.ApplySecret{{Env: "SECRET", Text: secret}}})
	require.NoError(t, err)
	r.call(http.StatusOK, "POST /v1/apply", body)
	return r, bodies
}

func receive[T any](t *testing.T, from <-chan T) (got T) {
	t.Helper()
	select {
	case got = <-from:
	case <-time.After(servertest.Wait):
		require.FailNow(t, "nothing arrives")
	}
	return got
}

// example returns a file of a page about payloads.
func example(t *testing.T, page, title string) string {
	t.Helper()
	for _, block := range manual.Read(t, page).Blocks {
		if block.Title == title {
			return block.Text
		}
	}
	require.FailNow(t, page+" has no "+title)
	return ""
}

// execute has a runner fetch one launch, and returns its command's input and prompt.
func (r *replica) execute() (input, prompt string) {
	r.Helper()
	dir, ended := r.TempDir(), make(chan error, 10)
	failed := func(_ *botkit.Run, err error) { ended <- err }
	ctx, stop := context.WithCancel(r.Context())
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		_ = runner.New(runner.Params{
			Server: r.url, Token: r.admin, Tenant: tenant, Bot: "runner", Job: job.Params{Terminal: io.Discard},
			Command: fmt.Sprintf(`cd %q && cat > input && cp "$LAUNCH_PROMPT_FILE" prompt`, dir),
			Events:  runner.Events{Started: func(*botkit.Run) {}, Succeeded: func(*botkit.Run) { ended <- nil }, Failed: failed, Outage: failed},
		}).Run(ctx)
	}()
	defer func() {
		stop()
		<-stopped
	}()
	require.NoError(r, receive(r.T, ended))
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(dir, name))
		require.NoError(r, err)
		return string(text)
	}
	return read("input"), read("prompt")
}

// restore returns a store with the backup of another.
func restore(t *testing.T, store trigger.Store) trigger.Store {
	t.Helper()
	var backup bytes.Buffer
	require.NoError(t, archive.Write(t.Context(), &backup, store))
	path := filepath.Join(t.TempDir(), "restored.db")
	r := &archive.Restore{Archive: &backup, Progress: func(string, []byte) error { return nil }}
	require.NoError(t, boardmem.Load(t.Context(), path, r.Documents, r.Finish))
	restored, err := boardmem.Open(path)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, restored.Close()) })
	return restored
}

func TestBotsGetAJiraPayloadByteForByte(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		const fetched = "\n  - {name: fetched, bot: runner, on: {kinds: [card.created]}, when: event.data.issue.key == \"APP-2\"}\n"
		r, bodies := startWithBot(t, store, jiraHook+strings.TrimSpace(urgentTrigger)+fetched)
		r.signed("jira", jiraCreated(1, "Low", ""))
		payload := jiraCreated(2, "Highest", "")
		r.signed("jira", payload)

		body := receive(t, bodies)
		require.Contains(t, body, `"data":`+payload+"}")
		require.Equal(t, payload, string(decode[trigger.LaunchBody](r, body).Event.Data))
		input, prompt := r.execute()
		require.Equal(t, payload, string(decode[trigger.LaunchBody](r, input).Event.Data))
		require.Contains(t, prompt, "Issue 2")
		require.NotContains(t, prompt, "Highest")
		r.idle()
		require.Empty(t, bodies, "the other issue has a low priority")

		events, err := restore(t, store).EventList(t.Context(), tenant, 0, 100)
		require.NoError(t, err)
		require.True(t, slices.ContainsFunc(events, func(e trigger.Event) bool { return string(e.Data) == payload }), "a backup keeps it")
	})
}

// Jira sends null for a priority that is not set, and no key if the field is hidden.
func TestAJiraIssueWithoutAPriorityDoesNotMatch(t *testing.T) {
	t.Parallel()
	r, _ := startWithBot(t, boardmem.New(), jiraHook+urgentTrigger)
	for i, priority := range []string{`"priority": null,`, ""} {
		r.signed("jira", strings.Replace(jiraCreated(i+1, "Highest", ""), `"priority": {"name": "Highest", "id": "1"},`, priority, 1))
		require.Contains(t, r.why(fmt.Sprint("APP-", i+1)), "found false")
	}
	require.Empty(t, list[api.Effect](r, "/effects"), "no poison row")
}

// A move on Jira has a payload. One in triggerd has none, so its preview promises no launch.
func TestAPreviewHasNoPayload(t *testing.T) {
	t.Parallel()
	urgent := strings.Replace(urgentTrigger, "kinds: [card.created]", "to: done", 1)
	r, bodies := startWithBot(t, boardmem.New(), jiraHook+urgent)
	r.signed("jira", jiraCreated(1, "Low", ""))
	preview := decode[api.Page[ops.Preview]](r, r.call(http.StatusOK, "POST "+home+"/cards/APP-1/preview", `{"column":"done"}`)).Items[0]
	require.Empty(t, preview.Starts)
	require.Empty(t, preview.Waits)
	require.Len(t, preview.Lacks, 1)
	require.Equal(t, "the event has no payload: no webhook caused it", preview.Lacks[0].Condition.Short)

	moved := strings.NewReplacer(
		"issue_created", "issue_updated", `"updated": "2026-01-02`, `"updated": "2026-01-03`, `{"id": "1", "name": "todo"}`, `{"id": "2", "name": "done"}`,
		`"more": []`, `"changelog": {"id": "1", "items": [{"field": "status", "from": "1", "fromString": "todo", "to": "2", "toString": "done"}]}`,
	).Replace(jiraCreated(1, "Highest", ""))
	r.signed("jira", moved)
	require.Contains(t, receive(t, bodies), `"data":`+moved+"}")
}

// The webhook was captured from Gitea.
func TestGiteaTriggerOnAMilestone(t *testing.T) {
	t.Parallel()
	captured, err := os.ReadFile("testdata/gitea-issue-opened.json")
	require.NoError(t, err)
	r, bodies := startWithBot(t, boardmem.New(), giteaHook("http://127.0.0.1:3000", "octo/hello")+releaseTrigger)
	r.signed("gitea", string(captured), "X-Gitea-Event", "issues")
	require.Contains(t, receive(t, bodies), `"data":`+string(captured)+"}")
}

func giteaHook(server, repository string) string {
	return fmt.Sprintf(`hooks:
  - {name: gitea, provider: gitea, board: work, server: %q, repositories: [%s], columns: {open: todo, closed: done}, secret: {env: SECRET}, payload: true}
`, server, repository)
}

// why returns explain's sentence about a card and the trigger urgent.
func (r *replica) why(card string) string {
	r.Helper()
	r.idle()
	return r.call(http.StatusOK, "GET "+home+"/cards/"+card+"/explain?subscription=urgent", "")
}

func TestAnOmittedPayloadBlocksNothing(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct{ more, why string }{
		"too large":           {`"` + strings.Repeat("x", trigger.EventDataMaxBytes) + `"`, "exceeds 128 KiB"},
		"too much whitespace": {strings.Repeat(" ", 4*trigger.EventDataMaxBytes), "512 KiB with its whitespace"},
		"too deep":            {strings.Repeat("[", 70) + strings.Repeat("]", 70), "64 nested levels"},
		"not UTF-8":           {"\"\xff\"", "not UTF-8"},
		"the secret":          {`"` + secret + `"`, "contains the connection's secret"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, bodies := startWithBot(t, boardmem.New(), jiraHook+urgentTrigger)
			r.signed("jira", jiraCreated(1, "Highest", c.more))
			const later = 25 // more than the list of deliveries keeps
			for n := range later {
				r.signed("jira", jiraCreated(n+3, "Low", ""))
			}
			r.signed("jira", jiraCreated(2, "Highest", strings.Repeat(" ", trigger.EventDataMaxBytes)))
			require.Equal(t, "APP-2", decode[trigger.LaunchBody](r, receive(t, bodies)).Card.Name)
			require.Contains(t, r.why("APP-1"), c.why)
			require.Len(t, list[api.Effect](r, "/effects"), 1, "no poison row")

			require.Empty(t, r.rejected("jira", 21))
			troubles := decode[ops.HealthReport](r, r.call(http.StatusOK, "GET "+home+"/status", "")).Troubles
			require.Len(t, troubles, 1)
			require.Equal(t, ops.TroublePayload, troubles[0].Kind)
			require.Contains(t, troubles[0].Cause, c.why)
		})
	}
}

func TestAnEventWithoutAPayloadDoesNotMatch(t *testing.T) {
	t.Parallel()
	urgent := urgentTrigger
	r, _ := startWithBot(t, boardmem.New(), strings.Replace(jiraHook, ", payload: true", "", 1)+urgent)
	r.signed("jira", jiraCreated(1, "Highest", ""))
	require.Contains(t, r.why("APP-1"), "polling found the change before its webhook, or the connection does not have payload: true")
	local := decode[api.Card](r, r.call(http.StatusCreated, "POST "+home+"/cards", `{"board":"work","column":"todo","title":"Local"}`))
	require.Contains(t, r.why(local.ID), "no webhook caused it")
	require.Empty(t, list[api.Effect](r, "/effects"), "no poison row")
	dryRun := decode[ops.DryRun](r, r.call(http.StatusOK, "POST "+home+"/subscriptions/urgent/dry-run", `{}`))
	require.Zero(t, dryRun.Fired)
	require.Contains(t, dryRun.Verdicts[0].Summary, "an event without a payload")

	const draft = `{"name":%q,"bot":"agent","on":{"board":"work","kinds":[%q]},"when":"event.data.x == 1"}`
	saved := r.call(http.StatusCreated, "POST "+home+"/subscriptions", fmt.Sprintf(draft, "one", tracker.KindMoved))
	require.Contains(t, saved, "no connection of the board work has payload: true")
	require.Contains(t, saved, "An event that polling found")
	custom := r.call(http.StatusCreated, "POST "+home+"/subscriptions", fmt.Sprintf(draft, "two", "ci.failed"))
	require.NotContains(t, custom, "payload")

	r.call(http.StatusOK, "POST "+home+"/connect", `{"provider":"jira","board":"work","payload":true}`)
	saved = r.call(http.StatusCreated, "POST "+home+"/subscriptions", fmt.Sprintf(draft, "three", tracker.KindMoved))
	require.NotContains(t, saved, "no connection")
	require.Contains(t, saved, "An event that polling found")
}

// 64 pending events with the largest payload would exceed a document of MongoDB.
func TestE3_PendingPayloadsFitOnTheirCard(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		b := board.New(store, zerolog.Nop())
		payload := "{" + strings.Repeat(" ", 4*trigger.EventDataMaxBytes-2) + "}"
		ctx := tracker.WithWebhook(t.Context(), trigger.NewWebhook([]byte(payload)))
		const changes = 5
		for range changes {
			_, err := b.Change(ctx, tenant, "card", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				return &tracker.Card{BoardID: "work", ColumnID: "todo", Title: "Title"}, &tracker.BoardEvent{Kind: tracker.KindEdited}, nil
			})
			require.NoError(t, err)
			card, err := b.CardGet(ctx, tenant, "card")
			require.NoError(t, err)
			require.LessOrEqual(t, len(card.Pending), 2)
		}
		restored := restore(t, store)
		_, err := board.New(restored, zerolog.Nop()).Relay.Card(t.Context(), tenant, "card")
		require.NoError(t, err)
		events, err := restored.EventList(t.Context(), tenant, 0, 100)
		require.NoError(t, err)
		require.Len(t, events, changes)
		for _, e := range events {
			require.True(t, string(e.Data) == payload, "event %d", e.Seq) //nolint:testifylint // a diff would be large
		}
	})
}
