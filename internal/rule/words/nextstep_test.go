package words

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// testIssue is in todo, and has the label blocked. The bot fixer is an agent, and deploy is a service.
func testIssue(t *testing.T, triggers ...string) *Issue {
	t.Helper()
	is := &Issue{
		Card:  &tracker.Card{TenantID: "acme", ID: "c", BoardID: "plan", ColumnID: "todo", Title: "Crash", Labels: []string{"blocked"}},
		Board: testBoard,
		Hook:  &trigger.Hook{HookSpec: trigger.HookSpec{Comments: new(true), Columns: trigger.HookColumns{Closed: "closed"}}},
		Asker: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"},
		Bots:  map[string]*trigger.Bot{"fixer": {BotSpec: trigger.BotSpec{Reports: true}}, "deploy": {}},
	}
	for _, fields := range triggers {
		is.Triggers = append(is.Triggers, match.Stored(parse(t, fields)))
	}
	return is
}

func firstAdvice(t *testing.T, is *Issue) string {
	t.Helper()
	_, advice := is.NextStep(t.Context(), is.Triggers[0])
	return advice.String()
}

func TestNextStep(t *testing.T) {
	t.Parallel()
	for _, c := range [][2]string{
		{`"if":{"labels_all":["a","Blocked","b"]}`, "add the labels a and b to the issue"},
		{`"if":{"labels_any":["a","b"]}`, "add the label a to the issue"},
		{`"if":{"labels_any":["a","b"]},"when":"!('a' in card.labels)"`, "add the label b to the issue"},
		{`"if":{"columns":["done","closed","review"]}`, "move the issue to In review"},
		{`"if":{"assignees":["bo"]},"for":"2d"`, "assign the issue to bo, then wait 2 days"},
		{`"on":{"to":"ready"},"if":{"labels_none":["blocked","x"]}`, "remove the label blocked from the issue, then move the issue to Ready"},
		{`"on":{"kinds":["card.labeled"]},"if":{"labels_all":["a"],"assignees":["bo"]}`, "assign the issue to bo, then add the label a to the issue"},
		{`"on":{"command":"go","actors":["mona"]},"if":{"columns":["ready"]}`, "move the issue to Ready, then comment /go"},
		{`"on":{"kinds":["card.commented"]}`, "comment on the issue"},
		{`"on":{"from":"todo"}`, "move the issue to Ready"},
		{`"on":{"from":"ready","to":"review"}`, "move the issue to Ready, then move the issue to In review"},
		{`"on":{"schedule":"0 9 * * *","board":"plan","to":"ready"}`, "move the issue to Ready, then wait for the next scheduled time"},
		{`"on":{"schedule":"0 9 * * *","board":"plan"}`, "wait for the next scheduled time"},
		{`"on":{"to":"ready"},"when":"card.title == 'Other'"`, ""},
		{`"on":{"to":"ready","actors":["bo"]}`, ""},
		{`"on":{"kinds":["card.created"]},"if":{"labels_all":["a"]}`, ""},
		{`"if":{"labels_all":["blocked"]}`, ""},
		{`"on":{"to":"deleted"}`, ""},
		{`"on":{"from":"done","to":"ready"}`, ""},
	} {
		require.Equal(t, c[1], firstAdvice(t, testIssue(t, c[0])), c[0])
	}
}

func TestNextStepFitsTheConnection(t *testing.T) {
	t.Parallel()
	is := testIssue(t, `"on":{"command":"go"},"if":{"columns":["ready"]}`)
	is.Hook.StatusLabels = "status"
	require.Equal(t, "add the label status/Ready to the issue, then comment /go", firstAdvice(t, is))
	is.Hook.Comments = new(false)
	require.Empty(t, firstAdvice(t, is))
}

func TestNextStepAvoidsWhatOtherTriggersWouldDo(t *testing.T) {
	t.Parallel()
	const start = `"on":{"command":"go"},"if":{"labels_any":["a","b"]}`
	const onA = `"if":{"labels_all":["a"]},`
	for _, is := range []*Issue{
		testIssue(t, start, onA+`"bot":"deploy"`),
		testIssue(t, start, onA+`"do":{"move":"done"}`),
		testIssue(t, start, onA+`"do":{"move":"ready"}`, `"on":{"to":"ready"},"bot":"deploy"`),
	} {
		require.Equal(t, "add the label b to the issue, then comment /go", firstAdvice(t, is))
	}
}

func TestStartsAgent(t *testing.T) {
	t.Parallel()
	is := testIssue(t)
	require.True(t, is.StartsAgent(parse(t, `"if":{"columns":["done","ready"]}`)))
	for _, fields := range []string{
		`"on":{"to":"ready"},"bot":"deploy"`, `"on":{"to":"done"}`, `"if":{"columns":["closed"]}`,
		`"on":{"kinds":["pull_request.merged"]}`, `"on":{"to":"ready"},"mode":"promote"`,
	} {
		require.False(t, is.StartsAgent(parse(t, fields)), fields)
	}
}
