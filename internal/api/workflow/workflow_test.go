package workflow

import (
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// tenant is the tenant home, with what a file describes.
type tenant struct {
	*client.Client
	t *testing.T
}

func newTenant(t *testing.T, file string) tenant {
	t.Helper()
	sealer, err := seal.New(seal.NewKey())
	require.NoError(t, err)
	c, err := client.New(client.Params{Handler: api.New(api.Params{
		Store: boardmem.New(), Sealer: sealer, Logger: zerolog.Nop(), As: &trigger.Token{Name: "test", Role: trigger.RoleAdmin},
	})})
	require.NoError(t, err)
	require.NoError(t, c.Create(t.Context(), client.Path("tenants"), api.NewTenantBody{ID: "home", Name: "home"}, nil))
	h := tenant{c, t}
	h.apply(file, false)
	return h
}

func (h tenant) apply(file string, dryRun bool) (result apply.Result) {
	h.t.Helper()
	body := api.ApplyBody{File: file, DryRun: dryRun, Secrets: []api.ApplySecret{{Env: "S", Text: "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz"}}}
	require.NoError(h.t, h.Post(h.t.Context(), client.Path("tenants", "home", "apply"), body, &result), file)
	return result
}

// add applies a board's plan, after which nothing may be missing.
func (h tenant) add(board string) *Plan {
	h.t.Helper()
	plan, err := NewPlan(h.t.Context(), h.Client, "home", board)
	require.NoError(h.t, err)
	_, err = plan.Apply(h.t.Context())
	require.NoError(h.t, err, plan.File)
	again, err := NewPlan(h.t.Context(), h.Client, "home", board)
	require.NoError(h.t, err)
	require.Empty(h.t, again.Missing)
	require.Equal(h.t, plan.File, again.File)
	return plan
}

func (h tenant) trigger(name string) (s api.Subscription) {
	h.t.Helper()
	_, err := h.Get(h.t.Context(), client.Path("tenants", "home", "subscriptions", name), nil, &s)
	require.NoError(h.t, err)
	return s
}

func board(name, titles string) string {
	var text strings.Builder
	text.WriteString("  - name: '" + name + "'\n    columns:\n")
	for _, c := range tracker.ColumnsFor(strings.Split(titles, ",")) {
		text.WriteString("      - {id: '" + c.ID + "', name: '" + c.Name + "'}\n")
	}
	return strings.TrimSuffix(text.String(), "}\n") + ", terminal: true}\n"
}

const usual = "Backlog, Ready, In progress, Review, Done"

func TestStagesOf(t *testing.T) {
	t.Parallel()
	for titles, want := range map[string]Stages{
		"Todo, Ready, In progress, In review, Done":      {"todo", "ready", "in-progress", "in-review", "done"},
		"Todo, In Progress, Done":                        {"todo", "", "in-progress", "", "done"},
		"Backlog, Todo, Doing, Blocked, Done":            {"backlog", "todo", "doing", "", "done"},
		"Ideen, Bereit, Arbeit, Abnahme, Fertig":         {"ideen", "bereit", "arbeit", "abnahme", "fertig"},
		"Icebox, Not ready, Ready, Ready for review, Ok": {"icebox", "ready", "", "ready-for-review", "ok"},
		"Ready, 👀 QA, Live":                              {"ready", "ready", "", "qa", "live"},
		"Only":                                           {"only", "", "", "", "only"},
	} {
		require.Equal(t, want, StagesOf(tracker.ColumnsFor(strings.Split(titles, ","))), titles)
	}
}

// The file is valid and describes what was applied, whatever the board and its columns are called.
func TestAnyBoard(t *testing.T) {
	t.Parallel()
	for titles, start := range map[string]string{
		usual:                     "move a card to Ready",
		"null, 1, true, no, 1e3":  "move a card to 1",
		"Todo, In Progress, Done": "add the label agent to a card",
		"Ready, QA, Live":         "add the label agent to a card",
		"Открыто, Готово":         "add the label agent to a card",
	} {
		h := newTenant(t, "boards:\n"+board("2026", titles))
		plan := h.add("2026")
		require.Equal(t, start, plan.Start(t.Context()))
		require.False(t, h.apply(plan.File, true).Changed(), plan.File)
		require.Equal(t, 3, h.trigger("revise").Rounds)
		require.True(t, h.trigger("start").WaitForBlockers)
		for _, name := range []string{"start", "fix", "revise"} {
			require.Equal(t, trigger.OutsidersHold, new(h.trigger(name)).OutsidersPolicy(trigger.BotPull))
		}
	}
}

func TestASecondBoardGetsItsOwnTriggers(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("b", 63)
	h := newTenant(t, "boards:\n"+board("app", usual)+board("site", usual)+board(long, usual))
	h.add("app")
	require.Equal(t, "site-agent", h.add("site").Bot)
	require.Len(t, h.add(long).Missing, len(steps)+1)
	require.Equal(t, "app", h.trigger("start").On.BoardID)
	require.Equal(t, "site", h.trigger("site-start").On.BoardID)
}

func TestNothingIsOverwrittenOrDoubled(t *testing.T) {
	t.Parallel()
	own := "boards:\n" + board("app", usual) + `bots: [{name: agent, kind: pull, max_running: 2}]
triggers:
  - {name: ship, on: {board: app, to: Ready}, bot: agent}
  - {name: fix, on: {board: app, command: repair}, bot: agent}
  - {name: merged, on: {board: app, kinds: [pull_request.merged]}, do: {move: done}}
`
	h := newTenant(t, own)
	plan := h.add("app")
	require.Equal(t, []string{"bot agent", "trigger ship (in place of start)", "trigger fix", "trigger merged (in place of finish)"}, plan.Kept)
	require.Equal(t, []string{"trigger revise", "trigger back"}, plan.Missing)
	require.NotRegexp(t, "name: (start|agent)", plan.File)
	require.False(t, h.apply(own, true).Changed())
}

func TestABotOfAnotherKindIsLeftAlone(t *testing.T) {
	t.Parallel()
	own := "boards:\n" + board("app", usual) + "bots: [{name: agent, kind: echo}]\n"
	h := newTenant(t, own)
	require.Equal(t, "local-agent", h.add("app").Bot)
	require.Equal(t, "local-agent", h.trigger("start").BotID)
	require.False(t, h.apply(own, true).Changed())
}

func TestOtherStatusLabelsAreNoStages(t *testing.T) {
	t.Parallel()
	h := newTenant(t, "boards:\n"+board("app", "Backlog, Abandoned, Need More Info, Testing, Done")+`connections:
  - {name: gitea, provider: gitea, server: "https://git.example.com", board: app, columns: {open: backlog, closed: done}, status_labels: status, secret: {env: S}}
`)
	plan := h.add("app")
	require.Equal(t, []string{"column Ready", "column In progress"}, plan.Missing[:2])
	require.Equal(t, Stages{"backlog", "ready", "in-progress", "testing", "done"}, plan.stages)
	require.Equal(t, "add the label status/Ready to an issue", plan.Start(t.Context()))
}

func TestTheBotIsLimited(t *testing.T) {
	t.Parallel()
	h := newTenant(t, "boards:\n"+board("app", usual))
	require.False(t, h.add("app").Unlimited)
	var bot api.Bot
	_, err := h.Get(t.Context(), client.Path("tenants", "home", "bots", "agent"), nil, &bot)
	require.NoError(t, err)
	require.Equal(t, "1h", bot.MaxDuration)
	require.Equal(t, []trigger.Right{trigger.RightRead, trigger.RightComment}, bot.May)
}
