package server

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Another process, of any version, only writes the document that it changes. The very next move sees that.
func TestT7_AMoveSeesWhatAnotherProcessHasSaved(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	moved := trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindMoved}}}
	b, other, token := startCounted(t, &commandLog{}, moved)
	create := func(board, column string) string {
		return as[api.Card](t, http.StatusCreated, b.send(t, token, "POST", "/v1/tenants/counted/cards", "", `{"board":"`+board+`","column":"`+column+`","title":"A"}`)).ID
	}
	move := func(cardID, column string) answer {
		return b.send(t, token, "POST", "/v1/tenants/counted/cards/"+cardID+"/move", "", `{"column":"`+column+`"}`)
	}
	outcome := func(cardID, column string) trigger.Outcome {
		as[api.Card](t, http.StatusOK, move(cardID, column))
		return servertest.Recv(t, b.Settled).Outcome
	}
	for range 2 { // fills the caches
		require.Equal(t, trigger.OutcomeLaunched, outcome(create("work", "todo"), "ready"))
	}

	require.NoError(t, other.Boards().Save(ctx, &tracker.Board{
		TenantID: "counted", ID: "work", Revision: 2, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo"}, {ID: "next"}}},
	}))
	card := create("work", "todo")
	as[api.Problem](t, http.StatusUnprocessableEntity, move(card, "ready"))
	require.Equal(t, trigger.OutcomeLaunched, outcome(card, "next"))

	require.NoError(t, other.Boards().Save(ctx, &tracker.Board{
		TenantID: "counted", ID: "bugs", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "new"}, {ID: "fixed"}}},
	}))
	bug := create("bugs", "new")
	as[api.Problem](t, http.StatusUnprocessableEntity, move(bug, "next"))
	require.Equal(t, trigger.OutcomeLaunched, outcome(bug, "fixed"))

	require.NoError(t, other.Bots().Delete(ctx, "counted", "bot", 1))
	require.Equal(t, trigger.OutcomeBotGone, outcome(create("work", "todo"), "next"))

	require.NoError(t, other.Bots().Save(ctx, &trigger.Bot{TenantID: "counted", ID: "next", Revision: 1, BotSpec: trigger.BotSpec{URL: "http://bot.invalid/"}}))
	moved.BotID = "next"
	require.NoError(t, other.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "counted", ID: "rule", Revision: 2, SubscriptionSpec: moved}))
	require.Equal(t, trigger.OutcomeLaunched, outcome(create("work", "todo"), "next"))

	require.NoError(t, other.TokensRevoke(ctx, "counted", other.Now()))
	as[api.Problem](t, http.StatusUnauthorized, move(card, "todo"))
}
