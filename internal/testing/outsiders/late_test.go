package outsiders

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The webhook of an outsider's change is the first that arrives of a member's new issue.
func TestW15_AnOutsidersWebhookRevealsANewIssue(t *testing.T) {
	t.Parallel()
	for _, provider := range openToAll {
		for name, tc := range map[string]struct {
			change func(*world)
			later  string
		}{
			"an edit": {func(w *world) { w.Edit(eve, "Title", "Another body") }, edited},
			"a move":  {func(w *world) { w.Move(eve, "ready") }, launched},
		} {
			t.Run(provider+", "+name, func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, providers[provider])
				w.trigger("new", `"bot":"agent","outsiders":"hold","on":{"kinds":["card.created"]}`)
				w.trigger("hold", onFailure+`,"outsiders":"hold"`)
				sendCreation := w.delay(func() { w.Open(mona, "todo") })
				tc.change(w)
				sendCreation()
				require.Equal(t, unapproved, w.result("new"))
				require.Equal(t, tc.later, w.failure("hold"))
			})
		}
	}
}

// The webhook of an outsider's edit overtakes that of a maintainer's change, and reveals it.
func TestW15_AnEditOvertakesItsApproval(t *testing.T) {
	t.Parallel()
	for provider, newIssue := range providers {
		for name, tc := range map[string]struct {
			on      []string
			fires   string
			approve func(*world)
		}{
			"a label": {nil, `"if":{"labels_all":["agent"]}`, func(w *world) { w.Label(mona, "agent") }},
			"a move":  {withStatus, `"on":{"board":"work","to":"ready"}`, func(w *world) { w.Move(mona, "ready") }},
		} {
			if !allows(tc.on, provider) {
				continue
			}
			t.Run(provider+", "+name, func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, newIssue)
				w.trigger("ship", `"bot":"agent",`+tc.fires)
				w.Open(eve, "todo")
				w.clock = w.clock.Add(2 * time.Minute) // what follows can't come from the form
				w.Label(mona, "bug")
				sendApproval := w.delay(func() { tc.approve(w) })
				w.Edit(eve, "Title", "Another body")
				sendApproval()
				require.Equal(t, unapproved, w.result("ship"))
			})
		}
	}
}

// Without a token, only a webhook that the author has caused tells their access.
func TestW15_AMemberStaysTrustedOnGitea(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newGitea)
	w.trigger("hold", onFailure+`,"outsiders":"hold"`)
	w.Open("member", "todo")
	w.Label(mona, "bug")
	require.Equal(t, launched, w.failure("hold"))
	w.Comment(eve, "Me too")
	require.Equal(t, launched, w.failure("hold"))
}

func TestW15_AMirrorSharesALaterApproval(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		story func(*world)
		want  string
	}{
		"no approval": {func(*world) {}, unapproved},
		"an approval": {func(w *world) { w.Label(mona, "agent") }, launched},
		"an approval of another title": {func(w *world) {
			w.Edit(eve, "Another title", "Body")
			w.Label(mona, "agent")
		}, unapproved},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newGitea)
			w.post("projections", `{"name":"there","from":"work","to":"mirror","columns":{"todo":"todo","review":"review"}}`)
			w.trigger("first", `"bot":"agent","if":{"labels_all":["agent"]}`)
			w.trigger("check", `"bot":"agent","outsiders":"hold","on":{"board":"mirror","to":"review"}`)
			w.Open(eve, "todo")
			tc.story(w)
			acting("push", `{"move":"review"}`)(w)
			require.Equal(t, tc.want, w.result("check"))
		})
	}
}
