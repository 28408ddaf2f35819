package api

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	planPath  = "/v1/tenants/acme/plan"
	planRules = `
triggers:
  - {name: later, on: {board: issues, to: todo}, for: 2d, bot: private, args: {key: s3cret-arg}}
  - {name: greet, on: {kinds: [card.created]}, do: {comment: Hello}}`
)

func privateBot(value string) string {
	return fmt.Sprintf(`bots: [{name: private, url: "https://bot.example.com/%s/${card.labels[9]}", headers: {X-Key: %[1]s}, secret: {env: KEY}}]`, value)
}

func (b *bundle) plannedCards(t *testing.T, n int) {
	t.Helper()
	editor := b.role(t, trigger.RoleEditor, "acme", "author")
	for range n {
		require.Equal(t, http.StatusCreated, b.post(t, editor, "/v1/tenants/acme/cards", `{"board":"issues","column":"todo","title":"A card"}`).Status)
	}
}

func TestA7_AViewersPlanRevealsNothing(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.plannedCards(t, 1)
	viewer := b.role(t, trigger.RoleViewer, "acme", "v")
	planOf := func(file string) string {
		got := b.post(t, viewer, planPath, asJSON(plan.Request{File: file}))
		require.Equal(t, http.StatusOK, got.Status, got.Body)
		b.CheckHidden(t, "the plan", got.Body)
		require.NotContains(t, got.Body, "bot.example.com")
		return regexp.MustCompile(`\d{4}-[\d-]+T[\d:.]+Z`).ReplaceAllString(got.Body, "")
	}
	stored := privateBot("s3cret") + planRules
	want := planOf(stored)
	require.Contains(t, want, "launches private")
	require.NotContains(t, want, "greet", "a new trigger sees no earlier event, even if the tail is behind")
	require.NotContains(t, planOf(""), "launches private", "nothing was saved")

	body := ApplyBody{File: stored, Secrets: []ApplySecret{{Env: "KEY", Text: "s3cret-0123456789-0123456789-0123"}}}
	require.Equal(t, http.StatusOK, b.post(t, b.token(t, ""), "/v1/tenants/acme/apply", asJSON(body)).Status)
	for name, file := range map[string]string{"no file": "", "the right guess": stored, "a wrong guess": privateBot("guess") + planRules} {
		require.Equal(t, want, planOf(file), name)
	}

	other := b.post(t, viewer, planPath, `{"file":"tenants: [{id: other}]"}`)
	require.Equal(t, http.StatusUnprocessableEntity, other.Status)
	require.Equal(t, other.problem(t).Errors, b.post(t, viewer, planPath, `{"file":"tenants: [{id: absent}]"}`).problem(t).Errors)
}

func TestPlan_Input(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	for body, field := range map[string]string{
		`{"days":401}`: "body.days", `{"days":-1}`: "body.days", `{"board":"board-o"}`: "body.board", `{"card":"absent"}`: "body.card",
		`{"file":"tenants: [{id: other}, {id: acme, triggers: [{name: a, bot: absent, if: {labels_all: [x]}}]}]"}`: "tenants[1].triggers[0].bot",
	} {
		refusedField(t, b.post(t, editor, planPath, body), field)
	}
	farAhead := plan.Place{From: time.Now().AddDate(9, 0, 0), After: &tracker.CardKey{}}
	for _, cursor := range []string{"x", newCursor("plan/acme/", "{}"), newCursor("plan/acme/", asJSON(farAhead))} {
		refusedField(t, b.post(t, editor, planPath+"?continue="+cursor, "{}"), "query.continue")
	}
	const invalid = `{"file":"triggers: [{name: a, when: card.nope, do: {comment: Hi}}]"}`
	require.Equal(t, b.post(t, editor, "/v1/tenants/acme/apply", invalid).problem(t).Errors, b.post(t, editor, planPath, invalid).problem(t).Errors)

	const connection = `{"file":"connections: [{name: new, provider: github, repositories: [octo/new], board: issues, columns: {open: todo, closed: done}, token: {env: T}}]"}`
	require.Contains(t, b.post(t, editor, planPath, connection).Body, "issues of connection new are not imported yet")
}

// The test is not parallel, because each forecast has only a share of forecastTime.
func TestApply_ADryRunForecastsAllAndSaysEachCaveatOnce(t *testing.T) {
	b := setup(t)
	b.plannedCards(t, 1)
	lines := []string{"triggers:"}
	for n := range forecastsMax + 1 {
		lines = append(lines, fmt.Sprintf("  - {name: t%d, on: {cards: pull_requests, kinds: [pull_request.approved]}, do: {add_labels: [ok]}}", n))
	}
	got := b.post(t, b.token(t, ""), "/v1/tenants/acme/apply", asJSON(ApplyBody{File: strings.Join(lines, "\n"), DryRun: true})).Body
	require.Equal(t, 1, strings.Count(got, "incomplete: the log has only the reviews"))
	require.Equal(t, 1, strings.Count(got, "the log exists only since"))
	require.Equal(t, forecastsMax, strings.Count(got, "0 cards (incomplete, as above)"))
}
