package server

import (
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// settled returns the state of a trigger's first launch, once that has started or is held.
func (b *talk) settled(t *testing.T, name string) (state trigger.State) {
	t.Helper()
	require.Eventually(t, func() bool {
		return slices.ContainsFunc(b.matched(t), func(row trigger.Effect) bool {
			state = row.State
			return tracker.NameOf(row.SubscriptionID) == name && (state == trigger.StateRunning || state == trigger.StateHeld)
		})
	}, servertest.Wait, servertest.Tick)
	return state
}

// In each case the issue's text reaches the trigger "next" through another trigger.
func TestOutsidersTextIsNotPassedOnAsTrusted(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const (
		onLabel = `{"name":"next","bot":"coder","if":{"labels_all":["go"]}}`
		copyOf  = `{"create":{"board":"issues","title":"Follow-up","body":"${card.body}","labels":["go"]}}`
	)
	moveByRun := func(t *testing.T, b *linking, run trigger.LaunchBody) {
		t.Helper()
		a := b.Send(t, run.ReportURL, http.MethodPost, "/v1/tenants/acme/cards/"+run.Card.ID+"/move", "", `{"column":"done"}`)
		require.Equal(t, http.StatusOK, a.Status, a.Body)
	}
	for name, play := range map[string]func(t *testing.T, b *linking, author string){
		"a timer for an existing card": func(t *testing.T, b *linking, author string) {
			b.card(t, b.repo.Open(author, githubtest.IssueSpec{}).URL())
			b.post(t, "subscriptions", onLabel)
			b.post(t, "subscriptions", `{"name":"first","on":{"board":"issues","to":"todo"},"for":"1s","do":{"add_labels":["go"]}}`)
		},
		"a timer for a created card": func(t *testing.T, b *linking, author string) {
			b.post(t, "subscriptions", `{"name":"first","on":{"kinds":["card.created"]},"do":`+copyOf+`}`)
			b.repo.Open(author, githubtest.IssueSpec{})
			require.Eventually(t, func() bool { return len(b.Events(t)) == 2 && len(b.matched(t)) == 2 }, servertest.Wait, servertest.Tick)
			b.post(t, "subscriptions", `{"name":"next","bot":"coder","if":{"labels_all":["go"]},"for":"1s"}`)
		},
		"an action on a hold": func(t *testing.T, b *linking, author string) {
			b.post(t, "subscriptions", onLabel)
			b.post(t, "subscriptions", `{"name":"first","bot":"coder","on":{"kinds":["card.created"]},"approve":true}`)
			b.post(t, "subscriptions", `{"name":"mark","on":{"kinds":["effect.held"]},"do":{"add_labels":["go"]}}`)
			b.repo.Open(author, githubtest.IssueSpec{})
		},
		"an edit after a member's command": func(t *testing.T, b *linking, author string) {
			b.editHook(t, func(h *trigger.Hook) { h.Comments = new(true) })
			b.post(t, "subscriptions", onLabel)
			b.post(t, "subscriptions", `{"name":"first","bot":"coder","on":{"command":"fix"},"then":{"succeeded":`+copyOf+`}}`)
			issue := b.repo.Open(author, githubtest.IssueSpec{})
			issue.Comment("lisa", "/fix")
			run := b.launched(t)
			issue.Edit(author, "Other", "Other text")
			b.gh.Wait()
			b.report(t, run, `{"state":"succeeded"}`)
		},
		"a run's move": func(t *testing.T, b *linking, author string) {
			b.post(t, "subscriptions", `{"name":"next","bot":"coder","on":{"board":"issues","to":"done"},"for":"1s"}`)
			b.post(t, "subscriptions", `{"name":"first","bot":"coder","outsiders":"allow","on":{"kinds":["card.created"]}}`)
			b.repo.Open(author, githubtest.IssueSpec{})
			moveByRun(t, b, b.launched(t))
		},
		"a run's move after an edit": func(t *testing.T, b *linking, author string) {
			b.post(t, "subscriptions", `{"name":"next","bot":"coder","on":{"board":"issues","to":"done","actors":["bot:coder"]}}`)
			b.post(t, "subscriptions", `{"name":"first","bot":"coder","if":{"labels_all":["go"]}}`)
			issue := b.repo.Open(author, githubtest.IssueSpec{})
			b.post(t, "cards/"+b.card(t, issue.URL()).ID+"/labels", `{"add":["go"]}`)
			run := b.launched(t)
			issue.Edit(author, "Other", "Other text")
			b.gh.Wait()
			moveByRun(t, b, run)
		},
	} {
		for author, want := range map[string]trigger.State{"eve": trigger.StateHeld, "mona": trigger.StateRunning} {
			t.Run(name+" by "+author, func(t *testing.T) {
				t.Parallel()
				b := startLinking(t)
				b.setMay(t, `["move"]`)
				play(t, b, author)
				require.Equal(t, want, b.settled(t, "next"))
			})
		}
	}
}

func TestActionsInsertTextAsText(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	b.newCard(t)
	b.post(t, "subscriptions", `{"name":"todo","on":{"board":"issues","command":"todo"},"do":{"create":{
		"title":"${event.command.text}","body":"${event.command.text}","labels":["${event.command.text}"],"links":["${event.command.text}"]}}}`)
	const text = "one ${card.title}\n\ttwo"
	b.comment(t, "/todo "+text)
	var rows []trigger.Effect
	require.Eventually(t, func() bool {
		rows = b.matched(t)
		return len(rows) == 1 && !rows[0].State.Live()
	}, servertest.Wait, servertest.Tick)
	require.Equal(t, trigger.OutcomeApplied, rows[0].Outcome, rows[0].Errors)
	ids, err := tracker.CardIDs(t.Context(), b.Mem, "acme", "card", []string{"issues-2"})
	require.NoError(t, err)
	card, err := tracker.CardGet(t.Context(), b.Mem, "acme", ids[0])
	require.NoError(t, err)
	const line = "one ${card.title} two"
	require.Equal(t, text, card.Body)
	require.Equal(t, []string{line, line, line}, slices.Concat([]string{card.Title}, card.Labels, card.LinkValues()))
}
