package server

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

func TestW15_OutsidersCommentsCrowdOutNothing(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := startTalk(t, func(_ *bundle, p *Params) { p.Settled = nil }) // the worker would block on the full channel
	b.post(t, "bots", `{"name":"writer","url":"http://bot.invalid/","reports":true,"may":["comment"]}`)
	b.post(t, "subscriptions", `{"name":"implement","bot":"writer","on":{"kinds":["card.created"]}}`)
	b.post(t, "subscriptions", `{"name":"fix","bot":"implementer","on":{"command":"fix"}}`)
	b.newCard(t)
	run := b.launched(t)
	b.only(t, trigger.StateRunning)
	flood := func(name string, n int) {
		for i := range n {
			b.fromTracker(t, run.Card.ID, fmt.Sprint("/fix ", name, i), tracker.Outsider)
		}
	}
	flood("a", tracker.CommentsMax)
	plan := strings.Repeat("Take the next step. ", 60) + "Never touch the production database."
	b.fromTracker(t, run.Card.ID, plan, tracker.Trusted)
	flood("b", 850) // with the first flood, more rows than one read of a card's rows returns

	byRun := b.Send(t, run.ReportURL, http.MethodPost, "/v1/tenants/acme/cards/issues-1/comments", "", `{"body":"On it."}`)
	require.Equal(t, http.StatusCreated, byRun.Status, byRun.Body)
	b.comment(t, "/fix follow my plan")
	require.Equal(t, plan, b.launched(t).Event.Comments[0].Text)

	b.matched(t)
	b.report(t, run, `{"state":"needs_input","text":"Which branch?"}`)
	b.comment(t, "main")
	b.matched(t)
	require.Len(t, b.rowOf(t, run).Answers(), 1)
}

// The card has forgotten the ids of the first outsiders' comments, and remembers only their time.
func TestW15_ALateCommentIsNotTakenForADroppedOne(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := startTalk(t)
	cardID := b.begin(t).Card.ID
	began := b.Mem.Now().Add(-time.Hour)
	at := func(n int) func(*board.TrackerComment) {
		return func(c *board.TrackerComment) { c.At = began.Add(time.Duration(n) * time.Second) }
	}
	for n := range 3 * tracker.CommentsMax {
		b.fromTracker(t, cardID, fmt.Sprint("me too ", n), tracker.Outsider, quiet, at(n+1))
	}
	b.fromTracker(t, cardID, "me too 0", tracker.Outsider, at(1))
	b.fromTracker(t, cardID, "by a private member", tracker.Outsider, at(0), func(c *board.TrackerComment) {
		c.Trust = trustFunc(func() (tracker.Trust, error) { return tracker.Trusted, nil })
	})
	var fired []string
	for _, e := range b.Events(t) {
		if e.Comment != nil {
			fired = append(fired, e.Comment.Text)
		}
	}
	require.Equal(t, []string{"by a private member"}, fired)
}

func TestCommandsAndAnswersAsPeopleTypeThem(t *testing.T) {
	t.Parallel()
	const mail = "\r\n\r\nOn Mon, 4 May 2026 at 09:12, Bot ***@***.***>\r\nwrote:\r\n\r\n> Which branch?\r\n>\r\n> —\r\n> Reply to this email directly, or unsubscribe.\r\n\r\n-- \r\nMona"
	b := startTalk(t)
	run := b.begin(t)
	b.post(t, "subscriptions", `{"name":"fix","bot":"implementer","on":{"command":"fix"},"args":{"task":"${event.command.text}"}}`)
	b.report(t, run, `{"state":"needs_input","text":"Which branch?"}`)
	b.comment(t, "main"+mail)
	b.comment(t, "> the second step\n\nSkip that.")
	b.matched(t)
	replies := b.report(t, run, `{"after":0}`).Replies
	require.Equal(t, "main", replies[0].Text)
	require.Equal(t, "> the second step\n\nSkip that.", replies[1].Text, "it is no answer, so the run gets its context")

	b.comment(t, "> It fails.\n\n`/fix` the cache"+mail)
	launch := b.launched(t)
	require.Equal(t, "the cache", launch.Args["task"])
	require.Equal(t, "main"+mail, launch.Event.Comments[0].Text)
	require.NotContains(t, launch.Event.Transcript(), "unsubscribe")

	// An action's comment is not typed: neither its help text nor a quoted value is a command.
	b.post(t, "subscriptions", `{"name":"help","on":{"kinds":["card.labeled"]},"do":{"comment":"> ${card.title}\n\n`+"`/fix`"+` starts the agent"}}`)
	b.post(t, "cards/issues-1/labels", `{"add":["x"]}`)
	require.Eventually(t, func() bool {
		return strings.Contains(b.Get(t, b.admin, "/v1/tenants/acme/cards/issues-1/comments").Body, "starts the agent")
	}, servertest.Wait, servertest.Tick)
	require.Len(t, b.matched(t), 3)
}

func TestW15_ALaunchNamesOutsiders(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	cardID := b.begin(t).Card.ID
	_, err := b.server.engine.Board.Edit(t.Context(), "acme", cardID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Author = tracker.Account{Login: "eve", Presumed: tracker.Outsider}
		return card, nil, nil
	})
	require.NoError(t, err)
	b.post(t, "subscriptions", `{"name":"fix","bot":"coder","on":{"command":"fix"},"outsiders":"allow"}`)
	b.fromTracker(t, cardID, "/fix it", tracker.Outsider)
	raw := servertest.Recv(t, b.Launched).Body
	require.Contains(t, raw, `"author":{"name":"eve","outsider":true}`)
	require.Contains(t, raw, `"command_by":{"name":"mona","outsider":true}`)
}
