package outsiders

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// newHeld returns a report whose connection takes commands, and whose trigger hold is held.
func newHeld(t *testing.T, newIssue func(*world) issue) *world {
	t.Helper()
	w := newReport(t, newIssue)
	hook, err := w.Mem.Hooks().Get(t.Context(), tenantID, "tracker")
	require.NoError(t, err)
	hook.Commands = new(true)
	hook.Revision++
	require.NoError(t, w.Mem.Hooks().Save(t.Context(), hook))
	require.Equal(t, unapproved, w.failure("hold"))
	return w
}

func TestOnlyATrustedPersonsApproveReleases(t *testing.T) {
	t.Parallel()
	for name, newIssue := range providers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newHeld(t, newIssue)
			w.trigger("chat", `"bot":"agent","on":{"kinds":["card.commented"]},"outsiders":"allow"`)
			w.Comment(eve, "/triggerd approve")
			w.Comment(mona, "/triggerd why")
			w.Comment(mona, "/triggerd retry")
			require.Equal(t, unapproved, w.result("hold"))
			require.Equal(t, unapproved, w.failure("hold"))

			w.Comment(mona, "/triggerd approve")
			for _, row := range w.rows("hold") {
				require.EqualValues(t, launched, row.Outcome)
				require.Equal(t, mona, row.History[0].By)
			}
			require.Empty(t, w.rows("chat"), "a command is no comment")
			w.expire()
			require.Equal(t, launched, w.failure("hold"))
			w.Edit(eve, "Title", "Another body")
			require.Equal(t, edited, w.failure("hold"))
		})
	}
}

func TestApproveCoversNoLaterEdit(t *testing.T) {
	t.Parallel()
	for name, newIssue := range providers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newHeld(t, newIssue)
			send := w.delay(func() { w.Comment(mona, "/triggerd approve") })
			if name == "github" || name == "gitea" { // their times have no fractions
				w.clock = w.clock.Add(-tickTime)
			}
			w.Edit(eve, "Title", "Another body")
			send()
			require.Equal(t, unapproved, w.result("hold"))
			require.NotEqual(t, launched, w.failure("hold"))
		})
	}
}

func TestApproveOnAPullRequestApprovesNoText(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"github", "gitea"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newHeld(t, providers[name])
			w.trigger("ask", onFailure+`,"approve":true,"outsiders":"allow"`)
			require.Equal(t, "approval", w.failure("ask"))
			w.issue.(pulls).OpenPull()
			w.issue.(forge).CommentOnPull(mona, "/triggerd approve")
			require.Equal(t, launched, w.result("ask"))
			require.Equal(t, unapproved, w.result("hold"))
			require.Equal(t, unapproved, w.failure("hold"))
		})
	}
}
