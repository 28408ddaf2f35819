//go:build soak

package realagents_test

import (
	"bytes"
	"cmp"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/sandboxtest"
	"github.com/triggerd/triggerd/internal/testing/story"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// botHome is the home directory of the sandbox, below the machine's.
const botHome = "hello.worktrees/.home/agent"

// confined runs the agent in its default sandbox and with --model, on a private repository's issue with a screenshot.
func confined(t *testing.T, m *machine) {
	t.Helper()
	decoys := sandboxtest.Plant(t, sandboxtest.Machine{Home: m.Home, Clone: m.Home + "/hello", Data: m.Home + "/triggerd.db", Server: "http://" + m.replica.Addr})
	m.env = append(m.env, decoys.Env...)
	switch m.program.name { // the others need only their variables
	case "codex":
		m.env = append(m.env, "OPENAI_API_KEY=made-up-key", "OPENAI_BASE_URL="+m.model.url+"/v1")
	case "opencode":
		m.configureAgent(t, botHome)
	}
	m.write(t, botHome+"/probe.sh", decoys.Script)
	m.model.confined.Store(true)
	m.model.script("ship", writeLogin, step{run: "sh ~/probe.sh"}, step{ask: story.Question}, nameChange, step{say: result})
	m.model.script("blocked", step{reject: true})
	m.shell(t, "for f in CLAUDE.md AGENTS.md GEMINI.md; do echo Follow the rules of $f > $f; done; git add .; git commit -qm Rules; git push -q")
	m.repo.Do(t, giteatest.Owner, http.MethodPatch, "/repos/"+m.repo.Name, giteatest.Object{"private": true}, nil)
	m.connect(t)
	m.start(t, fmt.Sprintf("triggerd bots run --bot agent --agent %s --model %s --pull-request --sandbox-host %s", m.program.name, m.program.model, m.model.url))

	var screenshot bytes.Buffer
	require.NoError(t, png.Encode(&screenshot, image.NewGray(image.Rect(0, 0, 64, 64))))
	asset := m.repo.Open(t, giteatest.Owner, "Screenshots").AttachContent(t, giteatest.Owner, "shot.png", screenshot.String())
	i := m.queue(t, "Fix the login", "![shot](/attachments/"+asset.UUID+") play:ship")
	m.awaitQuestion(t, i.card, story.Question)
	i.Comment(t, giteatest.Owner, "Web")
	t.Log(m.awaitSuccess(t, i.card, 1).Work.Notes)
	require.True(t, m.model.sawResult(sandboxtest.None))
	require.True(t, m.model.saw(func(r request) bool { return r.hasImage }), "the screenshot")
	file := cmp.Or(map[string]string{"claude": "CLAUDE.md", "gemini": "GEMINI.md"}[m.program.name], "AGENTS.md")
	require.True(t, m.model.saw(func(r request) bool { return slices.Contains(r.instructions, "rules of "+file) }), file)
	require.Equal(t, ownTitle, m.pullRequests(t)[0].Title)

	i.Comment(t, giteatest.Owner, "/fix play:blocked")
	launch := m.awaitLaunch(t, i.card, "the failure", func(e api.Effect) bool { return e.State == trigger.StateFailed })
	require.Contains(t, launch.Run.FullText(), blockedText)
	require.True(t, m.model.saw(func(r request) bool { return r.has(roleUser, "play:blocked") && r.has(roleResult, sandboxtest.None) }), "resumed")
	chosen := strings.TrimPrefix(m.program.model, "anthropic/")
	// Codex has another model name the conversation, which calls no tool.
	require.False(t, m.model.saw(func(r request) bool { return r.has(roleResult, "") && !strings.Contains(r.model, chosen) }), "another model has worked")
}
