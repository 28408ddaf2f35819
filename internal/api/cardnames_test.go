package api

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// issueName is the name of the card of servertest's issue.
const issueName = "Codertocat/Hello-World#1"

// A card's name is accepted wherever its id is.
func TestCardsByName(t *testing.T) {
	t.Parallel()
	b := filled(t)
	e := b.role(t, trigger.RoleEditor, "acme", "ed")
	made := as[Card](t, 201, b.send(t, e, "POST", acme+"/cards", "", `{"board":"issues","column":"todo","title":"First"}`))
	require.Regexp(t, `^issues-[1-9][0-9]*$`, made.Name)
	other := as[Card](t, 201, b.send(t, e, "POST", acme+"/cards", "", `{"board":"issues","column":"todo","title":"Second"}`))
	require.NotEqual(t, made.Name, other.Name)
	require.Equal(t, other.Name, b.lastEvent(t).Card)

	for _, c := range []struct{ name, id string }{
		{issueName, servertest.IssueCard()},
		{strings.ToUpper(issueName), servertest.IssueCard()},
		{"https://github.com/Codertocat/Hello-World/issues/1", servertest.IssueCard()},
		{made.Name, made.ID},
		{"#1", servertest.IssueCard()},
		{"hello-world#1", servertest.IssueCard()},
		{made.ID, made.ID},
	} {
		path := acme + "/cards/" + url.PathEscape(c.name)
		got := as[CardDetail](t, 200, b.get(t, e, path))
		require.Equal(t, c.id, got.ID, c.name)
		for _, list := range []string{"/events", "/effects", "/comments", "/explain"} {
			require.Equal(t, b.get(t, e, acme+"/cards/"+c.id+list).Body, b.get(t, e, path+list).Body, c.name+list)
		}
		require.Equal(t, 200, b.send(t, e, "PATCH", path, "", `{"title":"`+c.name+`"}`).Status)
		require.Equal(t, c.name, b.card2(t, c.id).Title)
		require.Equal(t, 201, b.send(t, e, "POST", path+"/comments", "", `{"body":"x"}`).Status)
		dry := acme + "/subscriptions/greet/dry-run?card="
		require.Equal(t, b.post(t, e, dry+c.id, "").Body, b.post(t, e, dry+url.QueryEscape(c.name), "").Body)
	}
	// In bodies.
	require.Equal(t, 200, b.send(t, e, "POST", acme+"/cards/"+other.Name+"/move", "", `{"column":"todo","before":"`+made.Name+`"}`).Status)
	require.Less(t, b.card2(t, other.ID).Position, b.card2(t, made.ID).Position)
	require.Equal(t, 200, b.send(t, e, "POST", acme+"/cards/"+other.Name+"/reorder", "", `{"after":"`+made.Name+`"}`).Status)
	require.Greater(t, b.card2(t, other.ID).Position, b.card2(t, made.ID).Position)
	bulk := as[bulkChanged](t, 200, b.send(t, e, "POST", acme+"/bulk/cards/move", "", `{"cards":["`+issueName+`","`+made.Name+`","issues-999"],"board":"issues","column":"done"}`))
	require.Equal(t, []string{servertest.IssueCard(), made.ID, "issues-999"}, []string{bulk.Items[0].ID, bulk.Items[1].ID, bulk.Items[2].ID})
	require.Equal(t, []string{issueName, made.Name, ""}, []string{bulk.Items[0].Name, bulk.Items[1].Name, bulk.Items[2].Name})
	require.Equal(t, "not_found", bulk.Items[2].Result)
	refusedField(t, b.send(t, e, "POST", acme+"/bulk/cards/label", "", `{"cards":["`+made.Name+`","`+made.ID+`"],"add":["x"]}`), "body.cards")

	// Its number is not used again.
	require.Equal(t, 204, b.send(t, e, "DELETE", acme+"/cards/"+other.Name, "", "").Status)
	require.Equal(t, 404, b.get(t, e, acme+"/cards/"+other.Name).Status)
	third := as[Card](t, 201, b.send(t, e, "POST", acme+"/cards", "", `{"board":"issues","column":"todo","title":"Third"}`))
	require.NotEqual(t, other.Name, third.Name)

	for _, bad := range []string{"hello#x", "a b", "https://github.com/octo/hello/wiki/1", strings.Repeat("x", 256)} {
		a := b.get(t, e, acme+"/cards/"+url.PathEscape(bad))
		refusedField(t, a, "path.card")
		require.Contains(t, a.Body, "octo/hello#12")
		refusedField(t, b.post(t, e, acme+"/subscriptions/greet/dry-run?card="+url.QueryEscape(bad), ""), "query.card")
	}
}

// A name tells no more than an id does: what a caller may not see is not found.
func TestNamesOfOthersCardsAreNotFound(t *testing.T) {
	t.Parallel()
	b := filled(t)
	issue := url.PathEscape(issueName)
	b.newCard(t, "not-carried", func(c *tracker.Card) { c.BotID = "bot-2" })
	b.newCard(t, "carried", func(c *tracker.Card) { c.BotID = servertest.BotID })
	hidden := b.card2(t, "not-carried").Name()
	bot := b.tokenAs(t, TokenParams{Name: "b", Role: trigger.RoleBot, TenantID: "acme", BotID: servertest.BotID})
	require.Equal(t, 200, b.get(t, bot, acme+"/cards/"+b.card2(t, "carried").Name()).Status)
	missing := b.get(t, bot, acme+"/cards/issues-99")
	require.Equal(t, 404, missing.Status)
	for _, name := range []string{hidden, issue, "other-" + hidden, "%231", "1"} {
		got := b.get(t, bot, acme+"/cards/"+name)
		require.Equal(t, missing.Status, got.Status, name)
		require.Equal(t, missing.Body, got.Body, name)
		require.Equal(t, b.get(t, bot, acme+"/cards/issues-99/events").Body, b.get(t, bot, acme+"/cards/"+name+"/events").Body, name)
	}
	other := b.role(t, trigger.RoleEditor, "other", "ed")
	for _, tenant := range []string{"acme", "other"} {
		for _, name := range []string{hidden, issue} {
			got := b.get(t, other, "/v1/tenants/"+tenant+"/cards/"+name)
			require.Equal(t, missing.Status, got.Status, name)
			require.Equal(t, missing.Body, got.Body, name)
		}
	}
}

func TestNamesWithoutTheStore(t *testing.T) {
	t.Parallel()
	b := filled(t)
	e := b.role(t, trigger.RoleEditor, "acme", "ed")
	b.Store.On("CardsNamed", func(context.Context) error { return errors.New("down") })
	a := b.get(t, e, acme+"/cards/issues-1")
	require.Equal(t, http.StatusServiceUnavailable, a.Status)
	require.Equal(t, retryAfter, a.Header.Get("Retry-After"))
}
