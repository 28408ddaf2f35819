package outsiders

import (
	"encoding/json"
	"net/http"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// leapDay is a schedule over the cards, which the tests run manually.
const leapDay = `"on":{"board":"work","schedule":"0 0 29 2 *"}`

// checkSweeps follows a deed with a schedule over cards and a run for all cards, which require nothing of the card.
// So their cause is its author, and they approve nothing.
func (d deed) checkSweeps(w *world) {
	if w.card().ColumnID == "done" {
		return
	}
	want := map[string]string{"hold": d.later, "unset": d.later, "allow": launched}
	if w.card().Author.Presumed == tracker.Outsider {
		want["hold"] = unapproved
		want["unset"] = unapproved
	}
	fields := map[string]string{"hold": `,"outsiders":"hold"`, "allow": `,"outsiders":"allow"`}
	sweeps := map[string]string{"sweep-": leapDay, "all-": `"on":{"board":"work","kinds":["card.created"]}`}
	for policy := range want {
		for name, on := range sweeps {
			w.trigger(name+policy, `"bot":"agent",`+on+fields[policy])
			w.post("subscriptions/"+name+policy+"/run", `{"all":true}`)
		}
	}
	for policy := range want {
		for name := range sweeps {
			assert.Equal(w.t, want[policy], w.result(name+policy), name+policy)
		}
	}
}

// replyRemoves lets an outsider's reply remove a label from a member's issue.
func replyRemoves(label string) deed {
	return deed{play: func(w *world) {
		w.trigger("reply", `"on":{"board":"work","kinds":["card.commented"]},"when":"event.comment.text != '+1'","do":{"remove_labels":["`+label+`"]}`)
		w.Open(mona, "todo")
		w.Label(mona, label)
		w.Comment(eve, "On Linux")
		require.Equal(w.t, "applied", w.result("reply"))
	}}
}

// A sweep's cause is whoever last brought the card into its conditions, or else the card's author.
func TestW15_TheCauseOfASweep(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const label, column = `,"if":{"labels_all":["agent"]}`, `,"if":{"columns":["ready"]}`
	cases := map[string]struct {
		deed
		fields, want string
	}{
		"a maintainer's label":      {deeds["does nothing after the approval"], label + `,"outsiders":"hold"`, launched},
		"an edit after that label":  {deeds["edits the body after the approval"], label, edited},
		"a label of the form":       {deeds["sets a label in the form"], label, unapproved},
		"the same, with ignore":     {deeds["sets a label in the form"], label + `,"outsiders":"ignore"`, "outsider_ignored"},
		"a column of the form":      {deeds["sets a column in the form"], column, unapproved},
		"a label on a member's":     {deeds["labels a member's issue"], label, unapproved},
		"a move of a member's":      {deeds["moves a member's issue"], column, unapproved},
		"a move that is not needed": {deeds["moves a member's issue"], `,"outsiders":"hold"`, launched},
		"a move through an action": {deed{play: func(w *world) {
			w.trigger("reply", `"on":{"board":"work","kinds":["card.commented"]},"do":{"move":"ready"}`)
			w.Open(mona, "todo")
			w.Comment(eve, "Ready now")
		}}, column, unapproved},
		"a reopening after the approval": {deed{play: func(w *world) {
			w.Open(eve, "todo")
			w.Label(mona, "agent")
			w.Move(mona, "done")
			w.Move(eve, "todo")
		}}, label, unapproved},
		"a label after that reopening": {deed{play: func(w *world) {
			w.Open(eve, "todo")
			w.Move(mona, "done")
			w.Move(eve, "todo")
			w.Label(mona, "agent")
		}}, label, launched},
		"a reply that removes an excluded label": {replyRemoves("waiting"), `,"if":{"labels_none":["waiting"]}`, unapproved},
		"the same, in an expression":             {replyRemoves("waiting"), `,"when":"!('waiting' in card.labels)"`, unapproved},
		"a reply that removes another label":     {replyRemoves("waiting"), `,"if":{"labels_none":["blocked"]}`, launched},
	}
	foreseen := map[string]trigger.Outsiders{edited: trigger.OutsidersHold, unapproved: trigger.OutsidersHold, "outsider_ignored": trigger.OutsidersIgnore}
	var all sync.WaitGroup // each mostly waits for the scheduler
	for provider, newIssue := range providers {
		for name, c := range cases {
			check := func(t *testing.T) {
				w := newWorld(t, newIssue)
				c.play(w)
				w.trigger("sweep", `"bot":"agent",`+leapDay+c.fields)
				found := decode[ops.Matching](t, w.Send(t, w.admin, http.MethodGet, "/v1/tenants/acme/subscriptions/sweep/cards", "", ""))
				require.Len(t, found.Cards, 1)
				assert.Equal(t, foreseen[c.want], found.Cards[0].Outsider)
				w.post("subscriptions/sweep/run", `{}`)
				assert.Equal(t, c.want, w.result("sweep"))
			}
			if allows(c.on, provider) {
				all.Go(func() { t.Run(provider+": "+name, check) })
			}
		}
	}
	all.Wait()
}

func TestW15_ADigestHasOnlyApprovedTitles(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newGitea)
	w.trigger("labeled", `"bot":"agent","if":{"labels_all":["agent"]}`)
	w.trigger("unset", `"bot":"agent","digest":true,`+leapDay)
	w.trigger("allow", `"bot":"agent","digest":true,"outsiders":"allow",`+leapDay)
	title := func(name string) string {
		w.post("subscriptions/"+name+"/run", `{}`)
		var body trigger.LaunchBody
		require.NoError(t, json.Unmarshal([]byte(*w.sent.Load()), &body))
		require.Len(t, body.Cards, 1)
		require.Equal(t, w.card().External.URL, body.Cards[0].URL)
		return body.Cards[0].Title
	}
	w.Open(eve, "todo")
	require.Equal(t, "Title", title("allow"))
	require.Empty(t, title("unset"))
	w.Label(mona, "agent")
	require.Equal(t, "Title", title("unset"))
	w.Edit(eve, "Another title", "Body")
	require.Empty(t, title("unset"))
	require.NotContains(t, *w.sent.Load(), "Another")
}

// Activity starts an idle timer again, whoever caused it, and approves nothing.
func TestW15_ActivityOnEveryTracker(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	var all sync.WaitGroup
	for provider, newIssue := range providers {
		check := func(t *testing.T) {
			w := newWorld(t, newIssue)
			servertest.SkipSaveGrace(t, w.Mem, tenantID)
			w.Open(eve, "todo")
			w.trigger("idle", `"bot":"agent","outsiders":"hold","on":{"board":"work"},"idle":"1s"`)
			require.Equal(t, unapproved, w.result("idle"))
			since := w.card().LastActive()
			w.Label(planner, "planned")
			w.Comment(planner, "Planned")
			require.Equal(t, since, w.card().LastActive(), "a bot is no person")
			activities := []func(){func() { w.Comment(eve, "Still broken") }, func() { w.Comment(mona, "Thanks") }}
			for i, act := range activities {
				act()
				require.Greater(t, w.card().LastActive(), since)
				since = w.card().LastActive()
				require.Equal(t, unapproved, w.result("idle"))
				require.Len(t, w.rows("idle"), i+2)
			}
		}
		all.Go(func() { t.Run(provider, check) })
	}
	all.Wait()
}

// An outsider's reply moves a member's card. Neither a second reply nor saving the trigger later makes that the member's doing.
func TestW15_ATimerKeepsTheOutsiderWhoMetItsConditions(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const idle = `"on":{"board":"work","to":"ready"},"idle":"1s"`
	w := newWorld(t, newGitea)
	servertest.SkipSaveGrace(t, w.Mem, tenantID)
	w.trigger("reply", `"on":{"board":"work","kinds":["card.commented"]},"do":{"move":"ready"}`)
	w.Open(mona, "todo")
	w.Comment(eve, "Ready now")
	require.Equal(t, "applied", w.result("reply"))
	w.trigger("idle", `"bot":"agent",`+idle)
	require.Equal(t, unapproved, w.result("idle"))

	w.Comment(eve, "Please start")
	w.trigger("later", `"bot":"agent","outsiders":"hold",`+idle)
	w.trigger("labeled", `"bot":"agent","if":{"labels_all":["agent"]}`)
	w.trigger("label", `"do":{"add_labels":["agent"]},`+idle)
	w.trigger("anywhere", `"bot":"agent","outsiders":"hold","on":{"board":"work"},"idle":"1s"`)
	for name, want := range map[string]string{"idle": unapproved, "later": unapproved, "labeled": unapproved, "anywhere": launched} {
		assert.Equal(t, want, w.result(name), name)
	}
	require.Len(t, w.rows("idle"), 2)
}
