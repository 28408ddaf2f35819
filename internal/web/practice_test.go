package web

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestThePracticeBoardPlaysTheStory(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := setup(t)
	launcher := launch.New(launch.HTTPParams{})
	s.engine.Worker.Evaluator.Launcher = launcher
	s.engine.Runs.Launcher = launcher
	s.run(t)
	v := s.as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/start")
	const card = "/w/acme/cards/practice-1"
	v.post(t, card+"/move", "column", "ready")
	page := v.until(t, card, `popovertarget="panel-move">In progress`)
	require.Contains(t, page.Body, "Who should I say hello to?")
	require.Contains(t, page.Body, `name="text:2/say-hello"`)

	v.submit(t, page, "question", "text:2/say-hello", "Mona")
	page = v.until(t, card, `popovertarget="panel-move">Review`)
	require.Contains(t, page.Body, "Ready for review: Hello, Mona!")
	run := v.get(t, "/w/acme/runs/2,say-hello").Body
	require.Regexp(t, `(?s)class="box outcome">Hello, Mona!.*<details class="raw">.*Idempotency key`, run)

	// A second run asks again, and stops when the card is taken back.
	v.post(t, "/w/acme/runs/2,say-hello/rerun")
	page = v.until(t, card, `popovertarget="panel-move">In progress`)
	require.Contains(t, page.Body, "echo asks:")
	v.post(t, card+"/move", "column", "backlog")
	require.NotContains(t, v.until(t, card, " Stopped</span>").Body, "Your answer")
}

func TestTheCardSaysThatNoWorkerRuns(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	v := s.as(t, trigger.RoleEditor)
	planBoard(t, s, v)
	v.post(t, "/w/acme/workflow?board=plan")
	v.post(t, "/w/acme/boards/plan/new-card", "title", "Slow", "column", "backlog")
	v.post(t, "/w/acme/cards/plan-1/move", "column", "ready")
	page := v.until(t, "/w/acme/cards/plan-1", "agent has no runner").Body
	_, log, _ := strings.Cut(page, `<ol class="log">`)
	require.Contains(t, log, "no runner is running for the bot")
	require.NotContains(t, strings.ToLower(page), "waits for its turn")
}
