package outsiders

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// What becomes of an effect, besides a hold.
const (
	happened = "happened"
	ignored  = "outsider_ignored"
)

// cause is a kind of event that an outsider can cause.
type cause struct {
	// on lists the providers that allow it; all if it is empty.
	on []string
	// fires has the fields of a trigger that it fires.
	fires string
	// before may be nil. It precedes the triggers.
	before, do func(w *world, by string)
	// bots and actions are what becomes of those effects if an outsider is the cause. Slack is like an action.
	bots, actions string
}

func opens(w *world, by string)      { w.Open(by, "todo") }
func memberOpens(w *world, _ string) { w.Open(mona, "todo") }
func closes(w *world, by string)     { w.Move(by, "done") }
func edits(w *world, by string)      { w.Edit(by, "Title", "Another body") }
func replies(w *world, by string)    { w.Comment(by, "Here is the log.") }
func onKind(kind string) string      { return `"on":{"board":"work","kinds":["` + kind + `"]}` }
func onColumn(column string) string  { return `"on":{"board":"work","to":"` + column + `"}` }
func withLabel(label string) string {
	return `"on":{"board":"work"},"if":{"labels_all":["` + label + `"]}`
}
func addsLabel(label string) string    { return `"do":{"add_labels":["` + label + `"]}` }
func opensPull(w *world, by string)    { w.issue.(forge).OpenOtherPull(by, 2) }
func givesCommand(w *world, by string) { w.Comment(by, "/fix it") }

var causes = map[string]cause{
	"a new issue":        {nil, onKind("card.created"), nil, opens, unapproved, happened},
	"a new issue's text": {nil, onKind("card.created") + `,"when":"card.body.contains('Body')"`, nil, opens, unapproved, happened},
	"the first column":   {nil, onColumn("todo"), nil, opens, unapproved, happened},
	"a form's label":     {nil, withLabel("agent"), nil, func(w *world, by string) { w.Open(by, "todo", "agent") }, unapproved, happened},
	"a form's column":    {withStatus, onColumn("ready"), nil, func(w *world, by string) { w.Open(by, "ready") }, unapproved, happened},
	"an edit":            {nil, onKind("card.edited"), opens, edits, unapproved, happened},
	"a close":            {nil, onColumn("done"), opens, closes, unapproved, happened},
	"a reopening": {nil, `"on":{"board":"work","from":"done"}`, func(w *world, by string) {
		opens(w, by)
		closes(w, by)
	}, func(w *world, by string) { w.Move(by, "todo") }, unapproved, happened},
	"a comment":                     {nil, onKind("card.commented"), memberOpens, replies, ignored, happened},
	"activity":                      {nil, onKind("card.activity"), memberOpens, replies, ignored, happened},
	"a command":                     {nil, `"on":{"board":"work","command":"fix"}`, memberOpens, givesCommand, ignored, ignored},
	"a linked pull request":         {forges, onKind("pull_request.linked"), memberOpens, opensPull, unapproved, happened},
	"an edit of a member's issue":   {openToAll, onKind("card.edited"), memberOpens, edits, unapproved, happened},
	"a close of a member's issue":   {openToAll, onColumn("done"), memberOpens, closes, unapproved, happened},
	"a label on a member's issue":   {openToAll, withLabel("agent"), memberOpens, func(w *world, by string) { w.Label(by, "agent") }, unapproved, happened},
	"a custom event for their text": {nil, onKind("ci.failed"), opens, func(w *world, _ string) { w.send("ci.failed") }, unapproved, happened},
}

// Each kind of event that an outsider can cause, with each kind of effect. No trigger sets outsiders.
func TestW15_EachEventOfAnOutsiderWithEachEffect(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for provider, newIssue := range providers {
		for name, c := range causes {
			for _, by := range []string{eve, mona} {
				if !allows(c.on, provider) {
					continue
				}
				t.Run(provider+", "+name+", by "+by, func(t *testing.T) {
					t.Parallel()
					c.check(newWorld(t, newIssue), by)
				})
			}
		}
	}
}

func (c cause) check(w *world, by string) {
	w.post("bots", `{"name":"webhook","url":"http://bot.invalid/"}`)
	w.post("bots", `{"name":"channel","kind":"slack","url":"https://hooks.slack.invalid/services/T0/B0/x"}`)
	bots := map[string]string{"agent": `"bot":"agent"`, "webhook": `"bot":"webhook"`}
	if by == eve { // nothing would fetch the first, and the second would change the card
		w.post("bots", `{"name":"laptop","kind":"pull"}`)
		bots["pull"] = `"bot":"laptop"`
		bots["promotion"] = `"bot":"agent","mode":"promote"`
	}
	actions := map[string]string{
		"slack": `"bot":"channel"`, "label": addsLabel("seen"), "create": `"do":{"create":{"board":"mirror","column":"ready","title":"Follow up"}}`,
	}
	followers := map[string]string{
		"after-label": withLabel("seen"), "after-two-actions": withLabel("sorted"), "after-create": `"on":{"board":"mirror","to":"ready"}`,
	}
	if c.before != nil {
		c.before(w, by)
	}
	for _, effects := range []map[string]string{bots, actions} {
		for name, effect := range effects {
			w.trigger(name, c.fires+","+effect)
		}
	}
	w.trigger("second-action", withLabel("seen")+","+addsLabel("sorted"))
	for name, fires := range followers {
		w.trigger(name, fires+`,"bot":"agent"`)
	}
	c.do(w, by)

	want := func(ofOutsider string) string { return cmp.Or(map[string]string{eve: ofOutsider}[by], happened) }
	for name := range bots {
		assert.Equal(w.t, want(c.bots), w.fate(name), name)
	}
	for name := range actions {
		assert.Equal(w.t, want(c.actions), w.fate(name), name)
	}
	for name := range followers {
		if want(c.actions) == ignored {
			assert.Empty(w.t, w.rows(name), name)
		} else {
			assert.Equal(w.t, want(unapproved), w.fate(name), name)
		}
	}
}

// fate is result, with one word for each way in which an effect can happen.
func (w *world) fate(name string) string {
	w.t.Helper()
	if outcome := w.latest(name).Outcome; outcome.Launched() || outcome == trigger.OutcomeApplied {
		return happened
	}
	return w.result(name)
}

func TestW15_AReportersReplyEndsAWaitForInformation(t *testing.T) {
	t.Parallel()
	for provider, newIssue := range providers {
		t.Run(provider, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newIssue)
			const waiting = `"if":{"labels_all":["needs-info"]}`
			w.trigger("replied", onKind("card.commented")+","+waiting+`,"do":{"remove_labels":["needs-info"]}`)
			w.trigger("give-up", `"on":{"board":"work"},"for":"7d",`+waiting+`,"do":{"move":"done","comment":"Closed: no reply."}`)
			w.Open(eve, "todo")
			w.Label(mona, "needs-info")
			require.Equal(t, trigger.StateWaiting, w.rows("give-up")[0].State)
			replies(w, eve)
			require.Equal(t, happened, w.fate("replied"))
			require.Empty(t, w.card().Labels)
			require.Equal(t, trigger.StateDone, w.latest("give-up").State)
			require.Equal(t, "todo", w.card().ColumnID)
		})
	}
}

// A notification of a hold reaches a webhook. An agent would read the text that the hold is about.
func TestW15_AHoldStartsNoAgent(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newGitea)
	w.post("bots", `{"name":"webhook","url":"http://bot.invalid/"}`)
	const held = `"on":{"kinds":["effect.held"]},"when":"event.effect.subscription == 'start'"`
	w.trigger("start", onKind("card.created")+`,"bot":"agent"`)
	w.trigger("notify", held+`,"bot":"webhook"`)
	w.trigger("judge", held+`,"bot":"agent"`)
	w.Open(eve, "todo")
	require.Equal(t, happened, w.fate("notify"))
	require.Equal(t, unapproved, w.fate("judge"))
}
