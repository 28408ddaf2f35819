package outsiders

import (
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const onFailure = `"bot":"agent","on":{"board":"work","kinds":["ci.failed"]}`

// newReport returns a world with an outsider's issue and the triggers hold and unset, which ci.failed fires.
func newReport(t *testing.T, newIssue func(*world) issue) *world {
	t.Helper()
	w := newWorld(t, newIssue)
	w.trigger("hold", onFailure+`,"outsiders":"hold"`)
	w.trigger("unset", onFailure)
	w.Open(eve, "todo")
	return w
}

// failure sends ci.failed, and returns what becomes of a trigger.
func (w *world) failure(name string) string {
	w.t.Helper()
	w.send("ci.failed")
	return w.result(name)
}

// expire removes the finished rows and the events, as their retention does.
func (w *world) expire() {
	w.t.Helper()
	w.card()
	var ids []string
	for _, row := range w.rows("") {
		ids = append(ids, row.ID)
	}
	require.NoError(w.t, w.Mem.EffectRemoveMany(w.t.Context(), tenantID, ids, w.Mem.Now().Add(time.Hour)))
	var seqs []int64
	for _, e := range w.Events(w.t) {
		seqs = append(seqs, e.Seq)
	}
	require.NoError(w.t, w.Mem.EventRemoveMany(w.t.Context(), tenantID, seqs[:len(seqs)-1]))
}

// downgrade leaves a card as an earlier release would have written it.
func (w *world) downgrade(card *tracker.Card, forget func(*tracker.Card)) {
	w.t.Helper()
	next := card.Clone()
	next.Approvals = nil
	next.OpenedBy = ""
	forget(next)
	next.Rev++
	write := tracker.CardWrite{Prev: card, PrevIncarnation: card.Incarnation, PrevRev: card.Rev, Next: next}
	require.NoError(w.t, w.Mem.CardsWrite(w.t.Context(), write)[0])
}

func (w *world) decide(row *trigger.Effect, action string) {
	w.t.Helper()
	w.post("effects/"+url.PathEscape(row.ID)+"/"+action, "")
}

// approvers are the things that a maintainer can do. Each says whether it approves the text for all triggers.
var approvers = map[string]struct {
	do       func(*world)
	approves bool
}{
	"a label that fires a trigger": {func(w *world) {
		w.trigger("first", `"bot":"agent","if":{"labels_all":["agent"]}`)
		w.Label(mona, "agent")
	}, true},
	"a label that fires an action": {func(w *world) {
		w.trigger("first", `"do":{"add_labels":["seen"]},"if":{"labels_all":["agent"]}`)
		w.Label(mona, "agent")
	}, true},
	"a move in triggerd": {func(w *world) {
		w.trigger("first", `"bot":"agent","on":{"board":"work","to":"ready"}`)
		w.post("cards/"+w.card().ID+"/move", `{"column":"ready"}`)
	}, true},
	"a move of the card's mirror": {func(w *world) {
		w.post("projections", `{"name":"there","from":"work","to":"mirror","columns":{"review":"review"}}`)
		w.post("projections", `{"name":"back","from":"mirror","to":"work","columns":{"ready":"ready"}}`)
		w.trigger("first", `"bot":"agent","outsiders":"hold","on":{"board":"work","to":"ready"}`)
		w.post("cards/"+w.card().ID+"/move", `{"column":"review"}`)
		w.post("cards/"+url.PathEscape(w.mirror().ID)+"/move", `{"column":"ready"}`)
	}, true},
	"a release": {func(w *world) {
		w.send("ci.failed")
		w.decide(w.latest("hold"), "release")
	}, true},
	"a manual run": {func(w *world) { w.post("subscriptions/hold/run", `{"card":%q}`, w.card().ID) }, true},
	"a rerun": {func(w *world) {
		w.trigger("first", onFailure+`,"outsiders":"allow"`)
		w.send("ci.failed")
		w.decide(w.latest("first"), "rerun")
	}, true},
	"a label that only a Slack message follows": {func(w *world) {
		w.post("bots", `{"name":"channel","kind":"slack","url":"https://hooks.slack.invalid/services/T0/B0/x"}`)
		w.trigger("first", `"bot":"channel","on":{"kinds":["card.labeled"]}`)
		w.Label(mona, "spam")
		require.Len(w.t, w.rows("first"), 1)
	}, false},
	"a move that only a projection follows": {func(w *world) {
		w.post("projections", `{"name":"there","from":"work","to":"mirror","columns":{"review":"review"}}`)
		w.post("cards/"+w.card().ID+"/move", `{"column":"review"}`)
	}, false},
}

// mirror returns the card's mirror.
func (w *world) mirror() *tracker.Card {
	w.t.Helper()
	events := w.Events(w.t)
	for i := range events {
		if events[i].ProjectedSeq != 0 {
			card, err := tracker.CardGet(w.t.Context(), w.Mem, tenantID, events[i].CardID)
			require.NoError(w.t, err)
			return card
		}
	}
	require.FailNow(w.t, "the card has no mirror")
	return nil
}

// An approval outlasts its rows and events, and one from an earlier release is found in them.
func TestW15_WhatApprovesAText(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, tc := range approvers {
		for since, pass := range map[string]func(*world){
			"a week ago":            (*world).expire,
			"in an earlier release": func(w *world) { w.downgrade(w.card(), func(*tracker.Card) {}) },
		} {
			t.Run(name+", "+since, func(t *testing.T) {
				t.Parallel()
				w := newReport(t, newGitea)
				tc.do(w)
				pass(w)
				require.Equal(t, map[bool]string{true: launched, false: unapproved}[tc.approves], w.failure("hold"))
				w.Edit(eve, "Title", "Another body")
				require.Equal(t, map[bool]string{true: edited, false: unapproved}[tc.approves], w.failure("unset"))
			})
		}
	}
}

func TestW15_ASettingApprovesForTriggersThatRequireIt(t *testing.T) {
	t.Parallel()
	label := func(w *world) { w.Label(mona, "Agent") }
	move := func(w *world) { w.Move(mona, "ready") }
	assign := func(w *world) { w.post("cards/"+w.card().ID+"/assignees", `{"add":["Robo"]}`) }
	for name, tc := range map[string]struct {
		conditions string
		set        func(*world)
		want       string
	}{
		"labels_all":           {`"if":{"labels_all":["agent"]}`, label, launched},
		"labels_any":           {`"if":{"labels_any":["agent","ai"]}`, label, launched},
		"assignees":            {`"if":{"assignees":["robo"]}`, assign, launched},
		"columns":              {`"if":{"columns":["ready"]}`, move, launched},
		"a label in when":      {`"when":"'Agent' in card.labels"`, label, launched},
		"a column in when":     {`"when":"card.column == 'ready'"`, move, launched},
		"another label":        {`"when":"!('spam' in card.labels)"`, label, unapproved},
		"not another column":   {`"when":"card.column != 'done'"`, move, unapproved},
		"a bot sets the label": {`"if":{"labels_all":["agent"]}`, func(w *world) { w.Label(planner, "agent") }, unapproved},
	} {
		for since, pass := range map[string]func(*world){
			"a week ago":            (*world).expire,
			"in an earlier release": func(w *world) { w.downgrade(w.card(), func(*tracker.Card) {}) },
		} {
			t.Run(name+", "+since, func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, newGitea)
				w.trigger("fix-ci", onFailure+`,"outsiders":"hold",`+tc.conditions)
				w.Open(eve, "todo")
				tc.set(w)
				pass(w)
				require.Equal(t, tc.want, w.failure("fix-ci"))
			})
		}
	}
}

// Cards of 0.2.0 record neither their author nor edits.
func TestW15_ACardWithoutARecordedAuthor(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		story  func(*world)
		expire bool
		want   string
	}{
		"an outsider's":        {func(w *world) { w.Open(eve, "todo") }, false, unapproved},
		"an approved one":      {approve, false, launched},
		"the owner's":          {func(w *world) { w.Open("octo", "todo") }, false, launched},
		"a bot's":              {func(w *world) { w.Open(planner, "todo") }, false, launched},
		"one without a record": {func(w *world) { w.Open(eve, "todo") }, true, unapproved},
		"an edited one": {func(w *world) {
			approve(w)
			w.Edit(eve, "Title", "Another body")
		}, false, edited},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newGitHub)
			w.trigger("first", `"bot":"agent","if":{"labels_all":["agent"]}`)
			w.trigger("hold", onFailure+`,"outsiders":"hold"`)
			tc.story(w)
			w.downgrade(w.card(), func(c *tracker.Card) {
				c.Author = tracker.Account{}
				c.AuthorEdit = tracker.TextEdit{}
			})
			if tc.expire {
				w.send("ci.passed")
				w.expire()
			}
			require.Equal(t, tc.want, w.failure("hold"))
		})
	}
}

func TestW15_AMirrorOfAnEarlierRelease(t *testing.T) {
	t.Parallel()
	for author, want := range map[string]string{eve: unapproved, mona: launched} {
		t.Run(author, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newGitea)
			w.post("projections", `{"name":"there","from":"work","to":"mirror","columns":{"todo":"todo"}}`)
			w.Open(author, "todo")
			w.downgrade(w.mirror(), func(c *tracker.Card) { c.Author = tracker.Account{} })
			w.trigger("stale", `"bot":"agent","outsiders":"hold","for":"1s","on":{"board":"mirror","to":"todo"}`)
			require.Equal(t, want, w.result("stale"))
		})
	}
}

// The hold shows although no instance of the bot fetches the launch.
func TestW15_AHoldForTheTextIsExplained(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newGitea)
	w.post("bots", `{"name":"laptop","kind":"pull"}`)
	w.trigger("hold", `"bot":"laptop","outsiders":"hold","on":{"kinds":["ci.failed"]}`)
	w.Open(eve, "todo")
	require.Equal(t, unapproved, w.failure("hold"))

	explained := decode[api.Page[ops.Explanation]](t, w.Get(t, w.admin, "/v1/tenants/acme/cards/"+w.card().ID+"/explain")).Items[0]
	require.Equal(t, ops.AnswerOutsider, explained.Answer)
	require.Contains(t, explained.Sentence, "Nobody has approved the outsider's text.")
	dry := decode[ops.DryRun](t, w.post("subscriptions/hold/dry-run?since=1h", ""))
	require.Equal(t, trigger.OutsidersHold, dry.Verdicts[0].Outsider)
}
