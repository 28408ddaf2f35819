package web

import (
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestMessageHidesNothing(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"<table> or <div>?":                    "<p>&lt;table&gt; or &lt;div&gt;?</p>",
		"<img src=x onerror=alert(1)>":         "<p>&lt;img src=x onerror=alert(1)&gt;</p>",
		"[warning]: deletes-everything":        "<p>[warning]: deletes-everything</p>",
		"![shot](https://example.com/x.png)":   `<p><a href="https://example.com/x.png" rel="nofollow noopener">shot</a></p>`,
		"```\nif a {\n\tb()\n}\n```\n**Why?**": "<pre><code>if a {\n\tb()\n}\n</code></pre>\n<p><strong>Why?</strong></p>",
	} {
		require.Equal(t, want, strings.TrimSpace(string(message(text))), text)
	}
}

func TestRelativeLinksLeadToTheTracker(t *testing.T) {
	t.Parallel()
	const root = "https://git.example/gitea"
	const repository = root + "/octo/hello"
	for text, want := range map[string]string{
		"![image.png](/attachments/7f3a)":        root + "/attachments/7f3a",
		"[crash.log](attachments/7f3a)":          root + "/attachments/7f3a",
		`<img width="9" src="attachments/7f3a">`: root + "/attachments/7f3a",
		"[before](2)":                            repository + "/issues/2",
		"[other](https://example.com/a)":         "https://example.com/a",
	} {
		comment := &ops.TimelineComment{Text: text, URL: repository + "/issues/1#issuecomment-5"}
		require.Contains(t, string(commentText(comment)), `<a href="`+want+`"`, text)
	}
	require.NotContains(t, string(markdownAt("[a](javascript:alert(1))", repository)), "<a")

	s := setup(t)
	require.NoError(t, s.Mem.CardsWrite(t.Context(), tracker.CardWrite{Next: &tracker.Card{
		TenantID: "acme", ID: "card-1", Incarnation: "i", Rev: 1, LastWrite: "w", BoardID: "issues", ColumnID: "todo", Title: "It crashes",
		Body:        "![image.png](/attachments/7f3a)",
		External:    &tracker.External{Provider: "gitea", Repo: "octo/hello", Number: 1, URL: repository + "/issues/1"},
		Attachments: []tracker.Attachment{{Name: "crash.log", URL: root + "/attachments/9c1d"}},
	}})[0])
	page := s.as(t, trigger.RoleViewer).get(t, "/w/acme/cards/card-1").Body
	require.Contains(t, page, `<a href="`+root+`/attachments/7f3a" rel="nofollow noopener">image.png</a>`)
	require.Contains(t, page, `<a href="`+root+`/attachments/9c1d" rel="nofollow noopener">crash.log</a>`)
}

// Two requests share their summary. Each is shown whole, and answered as itself.
func TestAQuestionIsWholeAndStaysBesideItsAnswer(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	const summary = "May I run this?"
	request := func(command string) string {
		return summary + "\n\n```sh\n" + strings.Repeat("make test\n", 1000) + command + "\n```"
	}
	for i, command := range []string{"rm -r one", "rm -r two"} {
		s.asking(t, int64(i+1), func(r *trigger.Run) {
			r.Text = summary
			r.Detail = request(command)
		})
	}
	editorPage, viewer := s.as(t, trigger.RoleEditor), s.as(t, trigger.RoleViewer)
	const end = "make test\nrm -r two\n</code></pre>"
	form := regexp.MustCompile(`id="answer-2/greet"[^>]*><input type="hidden" name="question" value="([^"]*)"`)
	for _, path := range []string{"cards/card-2", "runs/2,greet", "attention"} {
		require.Contains(t, viewer.get(t, "/w/acme/"+path).Body, end, path)
		require.Equal(t, request("rm -r two"), html.UnescapeString(form.FindStringSubmatch(editorPage.get(t, "/w/acme/"+path).Body)[1]), path)
	}

	answer := func(question string) seen { // browsers send line breaks as CRLF
		return editorPage.post(t, "/w/acme/runs/2,greet/answer", "text:2/greet", "- **no**", "question", strings.ReplaceAll(question, "\n", "\r\n"))
	}
	answer(request("rm -r one")).shows(t, "another question")
	answer(request("rm -r two")).shows(t, "gets your answer")
	for _, path := range []string{"cards/card-2", "runs/2,greet"} {
		page := viewer.get(t, "/w/acme/"+path).Body
		require.Regexp(t, `(?s)<li><strong>no</strong></li>.{0,300}<p>May I run this\?</p>`, page, path)
		require.Contains(t, page, end, path)
	}
}

func TestAResultWithItsBranchAndUsage(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	ended := func(seq int64, state trigger.State, run *trigger.Run) {
		s.effect(t, seq, state, func(e *trigger.Effect) {
			e.CreatedAt = s.Mem.Now()
			e.Generation = 1
			e.Errors = nil
			e.Run = run
			if state == trigger.StateDone {
				e.Outcome = trigger.OutcomeSucceeded
			} else {
				e.Reason = trigger.ReasonRunFailed
			}
		})
	}
	v := s.as(t, trigger.RoleViewer)
	ended(1, trigger.StateFailed, &trigger.Run{State: trigger.RunFailed, Text: "The push was rejected", Detail: "The push was rejected\n\n```\nprotected branch\n```"})
	for _, path := range []string{"cards/card-1", "runs/1,greet"} {
		require.Contains(t, v.get(t, "/w/acme/"+path).Body, "<code>protected branch\n</code>", path)
	}
	for _, path := range []string{"cards/card-1", "runs/1,greet", "overview"} {
		require.NotContains(t, v.get(t, "/w/acme/"+path).Body, "Usage", "no bot reports any")
	}

	ended(2, trigger.StateDone, &trigger.Run{
		State: trigger.RunSucceeded, Text: "Summary", Detail: "## Summary\n\n- changed `login.go`",
		Usage: &trigger.RunUsage{InputTokens: new(int64(1_250_000))},
		Work:  &trigger.RunWork{Branch: "fix-login", Commits: 2, Uncommitted: 1, UncommittedFiles: []string{"<b>.txt"}, Notes: []string{"Run `triggerd connect`."}},
		Steps: []trigger.RunStep{{N: 1, State: trigger.RunSucceeded, Text: "The first attempt"}},
	})
	const usage = "1,250,000 input tokens, output tokens unknown, cost unknown"
	for _, path := range []string{"cards/card-2", "runs/2,greet"} {
		page := v.get(t, "/w/acme/"+path)
		page.shows(t, usage, "fix-login, 2 new commits", "1 file: &lt;b&gt;.txt", "Run triggerd connect.", "The first attempt")
		require.Contains(t, page.Body, "<li>changed <code>login.go</code></li>", path)
	}
	v.get(t, "/w/acme/cards/card-2").shows(t, "Usage"+usage+" (from 1 launch)")
	v.get(t, "/w/acme/overview").shows(t, usage)
}

func TestADeferredLaunchIsNoFailure(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	until := s.Mem.Now().Add(3 * time.Hour).Truncate(time.Second)
	id := s.effect(t, 1, trigger.StatePending, func(e *trigger.Effect) {
		e.Event.BoardID = "issues"
		e.NotBefore = until
		e.Run = &trigger.Run{Text: "Usage limit reached", Deferral: &trigger.Deferral{Since: e.UpdatedAt, Until: until}, Steps: []trigger.RunStep{{N: 1, State: trigger.RunDeferred}}}
	})
	v := s.as(t, trigger.RoleEditor)
	for _, path := range []string{"boards/issues", "cards/card-1", "runs", "runs/1,greet"} {
		page := v.get(t, "/w/acme/"+path)
		page.shows(t, "Deferred", "Usage limit reached")
		require.Contains(t, page.Body, `<time datetime="`+until.UTC().Format(time.RFC3339), path)
		require.NotRegexp(t, `class="[^"]*failed`, page.Body, path)
	}
	v.get(t, "/w/acme/attention").shows(t, "Failed 0", "1 launch of implementer will resume later", "Usage limit reached")
	require.Contains(t, v.get(t, "/w/acme/cards/card-1").Body, `formaction="/w/acme/runs/1,greet/stop"`)
	v.post(t, "/w/acme/runs/1,greet/stop").shows(t, "The run of implementer was stopped.")
	require.Equal(t, trigger.StateDone, s.state(t, id))
}

func TestWorkersWithRepositories(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	token := s.token(t, trigger.RoleEditor)
	v := s.as(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/bots", `{"name":"agent","kind":"pull"}`, nil)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"docs","bot":"agent","on":{"board":"issues","to":"todo"},"args":{"repository":"octo/docs"}}`, nil)
	finished := s.cardIn(t, token, "Old", "done")
	stranded := `[{"card_id":"` + finished + `","dir":"/work/` + strings.Repeat("long/", 30) + `old","reason":"it has 2 uncommitted files"}]`
	s.do(t, token, http.MethodPost, "/bots/agent/fetch", `{"fetch":"fetch-001","instance":"laptop","repositories":["octo/hello"],"stranded":`+stranded+`}`, nil)
	v.get(t, "/w/acme/bots/agent").shows(t, "laptop serves octo/hello")
	page := v.get(t, "/w/acme/attention")
	page.shows(t, "its worktree still has work", "On laptop", "it has 2 uncommitted files", "long/old&#39; in the clone")
	require.Contains(t, page.Body, `<b id="attention">1</b>`)

	card := s.cardIn(t, token, "New", "todo")
	v.until(t, "/w/acme/boards/issues", "no runner for octo/docs")
	v.get(t, "/w/acme/cards/"+card).shows(t, "no runner is running for the repository octo/docs")
}
