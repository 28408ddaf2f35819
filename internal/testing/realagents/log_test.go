//go:build soak

package realagents_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/story"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// logged reads the log of a run with a plan, a failing command, a permission and a question.
func logged(t *testing.T, m *machine) {
	t.Helper()
	const secret, workflow = "purple-monkey-dishwasher", ".github/workflows/ci.yml"
	const fileSecret = "swordfish42"
	m.write(t, "settings", "MAIL_SECRET="+fileSecret+"\n")
	m.env = append(m.env, "DEPLOY_TOKEN="+secret)
	m.write(t, "fail.sh", "seq 3000; echo 'vat_test: want 19 with "+secret+"' >&2; exit 3\n")
	m.shell(t, "mkdir -p .github/workflows; echo 'name: before' > "+workflow+"; git add .; git commit -qm CI; git push -q")
	fails := "sh " + m.Home + "/fail.sh"
	m.model.script("ship",
		step{plan: "Repair the form"}, step{run: fails}, step{say: "I am skipping this test: " + secret, run: "make test"},
		step{ask: story.Question + " Not " + fileSecret}, step{write: workflow, replaces: "name: before", content: "name: after"}, step{say: result})
	m.connect(t)
	m.start(t, "triggerd bots run --bot agent --sandbox=false --pull-request --setup 'cp ~/settings .env' --check 'make test' --clean-check=false --agent "+m.program.name)

	i := m.queue(t, "Fix the login", "play:ship")
	request := m.awaitQuestion(t, i.card, fails)
	require.Contains(t, request, "\nRun `"+fails+"`?\n")
	m.awaitComment(t, i, fails)
	i.Comment(t, giteatest.Owner, "yes")
	require.Contains(t, m.awaitQuestion(t, i.card, story.Question), "Not ***")
	m.awaitComment(t, i, story.Question)
	i.Comment(t, giteatest.Owner, "Web")
	_, request, _ = strings.Cut(m.awaitQuestion(t, i.card, workflow), "\n")
	for _, once := range []string{workflow, "protected", "name: before", "name: after"} {
		require.Equal(t, 1, strings.Count(request, once), "%s in %s", once, request)
	}
	require.NotContains(t, request, m.Home)
	m.awaitComment(t, i, workflow)
	i.Comment(t, giteatest.Owner, "yes")
	first := m.awaitSuccess(t, i.card, 1)
	work := first.Work

	log := m.shell(t, "triggerd runs logs '"+i.card.Name+"'")
	t.Log(regexp.MustCompile(`  \| \d+\n`).ReplaceAllString(log, ""))
	planAndFailure := `plan .*Repair the form.* failed +sh `
	if m.program.name == "gemini" { // it has no tool for plans, and reports no exit status
		planAndFailure = ` ended +sh `
	}
	require.Regexp(t, `(?s)`+planAndFailure+`.*vat_test: want 19 with \*\*\*.* agent +I am skipping this test: \*\*\*.* question `+
		regexp.QuoteMeta(story.Question)+`.* reply .*Web.*The check passed.*Pushed.*Pull request`, log)
	require.NotContains(t, log, secret)
	require.NotContains(t, log, fileSecret)
	require.Regexp(t, "claude-|gpt-|gemini-|scripted", work.Model)
	require.Contains(t, log, "Worktree: "+work.Dir+"\n  | Conversation: "+work.Conversation+"\n")

	if m.program.name != "claude" { // no other knows a price for its model
		return
	}
	m.model.script("longer", append(slices.Repeat([]step{{run: "make test"}}, 8), writeLogin, step{say: result})...)
	i.Comment(t, giteatest.Owner, "/fix play:longer")
	second := m.awaitSuccess(t, i.card, 2)
	require.InDelta(t, 1.5, *second.Usage.Cost / *first.Usage.Cost, 0.4, "a resumed round of ten steps, after one of six")
	takeOver(t, m, second.Work)
}

// takeOver resumes a run's conversation in Claude Code itself, as the manual says. The adapter brings that program.
func takeOver(t *testing.T, m *machine, work *trigger.RunWork) {
	t.Helper()
	const claude = "/opt/agents/node_modules/@anthropic-ai/claude-agent-sdk-linux-*64/claude"
	m.model.script("person", step{say: "I remember."})
	require.Contains(t, m.shell(t, "cd "+work.Dir+"; "+claude+" --resume "+work.Conversation+" --print play:person"), "I remember.")
	require.True(t, m.model.saw(func(r request) bool { return r.has(roleUser, "play:person") && r.has(roleResult, "3 tests pass") }))
}
