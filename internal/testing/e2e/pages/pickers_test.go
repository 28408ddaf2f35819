package pages_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestACustomerPicksNamesAndPastesAnAddress(t *testing.T) {
	t.Parallel()
	s := startAt(t, freeport.Address(t), "--in-memory", "--member-networks", "127.0.0.0/8")
	var received atomic.Int32
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { received.Add(1) }))
	t.Cleanup(receiver.Close)
	id := func(n int) string { return fmt.Sprintf("65f1e2b923ff76bf%08x", n) }
	post := func(path, body string, response *api.MadeToken) {
		var raw json.RawMessage
		require.NoError(t, s.api(t).Post(t.Context(), "/v1/"+path, json.RawMessage(body), &raw))
		if response != nil {
			require.NoError(t, json.Unmarshal(raw, response))
		}
	}
	post("tenants", `{"id":"acme","name":"Acme"}`, nil)
	board := tracker.BoardChange{
		Board: id(1), Version: 1, Title: "Website", Labels: []tracker.BoardLabel{{ID: id(4), Name: "Bug"}},
		Columns: []tracker.Column{{ID: id(2), Name: "Review"}, {ID: id(3), Name: "Done", Terminal: true}},
	}
	for i := range tracker.BoardPeopleMax {
		board.People = append(board.People, tracker.BoardPerson{ID: id(0x1000 + i), Name: fmt.Sprint("Person ", i)})
	}
	board.People[7].Name = "Zoë Miller"
	board.People[4000].Name = "Zoë Miller"
	require.NoError(t, s.api(t).Post(t.Context(), "/v1/tenants/acme/board-changes", board, nil))
	post("tenants/acme/board-changes", `{"board":"`+id(5)+`","version":1,"title":"Support","columns":[{"id":"`+id(6)+`","name":"Inbox"}],
		"labels":[{"id":"`+id(7)+`","name":"Refund"}]}`, nil)
	post("tenants/acme/bots", `{"name":"create-card","title":"Create a card","url":"`+receiver.URL+`","for_members":true,"inputs":[
		{"name":"title","title":"Title"},{"name":"board","title":"On the board","type":"board"},{"name":"column","title":"In the column","type":"column"},
		{"name":"label","title":"With the label","type":"label","optional":true}]}`, nil)
	var invitation api.MadeToken
	post("tokens", `{"name":"Ada","role":"member","tenant":"acme","invitation":true,"session_ttl":"1h","all_boards":true}`, &invitation)

	p := browser.Open(t, invitation.Link)
	p.Click("button", "Accept")
	p.At("/w/acme/triggers")
	begin := func(column, action string) {
		p.Go(s.URL + "/w/acme/triggers/new")
		p.Fill("What happens", "a card enters")
		p.Count(1, "[name='on.to']")
		p.Fill("Column", column)
		p.Fill("What it does", action)
	}
	check := func() {
		p.Gone("main", "65f1")
		p.CheckAccessibleInEachLook()
	}

	begin("Review", "assign")
	p.Fill("Assign", "miller")
	p.Count(1, "main:has(#people option:nth-child(2):last-child)")
	p.Allow("422") // the preview of an ambiguous name
	p.Fill("Assign", "Zoë Miller")
	p.See("#wrong", "More than one person")
	p.Fill("Assign", "Zoë Miller (…1fa0)")
	p.See("#says", "would have fired")
	check()
	p.Click("button.main", "Save")
	p.At("/w/acme/triggers")
	var saved api.Subscription
	_, err := s.api(t).Get(t.Context(), "/v1/tenants/acme/subscriptions/m-review-assign", nil, &saved)
	require.NoError(t, err)
	require.Equal(t, []string{board.People[4000].ID}, saved.Do.Assign)

	p.Go(s.URL + "/w/acme/triggers/m-review-assign")
	check()
	p.Click("a", "Duplicate")
	p.See(".notice", "A copy of")
	p.Fill("Board", "Support")
	p.See("#wrong", "Choose the column of Support that replaces “Review”")
	p.Fill("Column", "Inbox")
	p.Fill("What happens", "a card is overdue")
	p.See("#sentence", "it is overdue")
	p.Fill("What it does", "postpone the due date by")
	p.Fill("Postpone by", "7")
	p.Click(`[popovertarget="and-do"]`, "")
	p.Click("#and-do button", "remove all labels")
	p.See("#sentence", "such as a priority")
	check()
	p.Click("button.main", "Save")
	p.At("/w/acme/triggers")
	p.See("main", "postpone the due date by 7 days")

	begin("Done", "Create a card")
	p.Fill("Title", "Follow up on ‹card›")
	p.Fill("On the board", "Support")
	p.Count(1, "main:has(#labels-of-input option[value=Refund])")
	p.Fill("In the column", "Inbox")
	p.Fill("With the label", "Refund")
	p.See("#says", "would have fired")
	check()
	p.Click("button.main", "Save")
	p.At("/w/acme/triggers")

	begin("Done", "notify a Slack channel")
	p.Fill("Slack webhook address", receiver.URL+"/services/T0/B0/abcdefgh")
	p.Click("button", "Send a test")
	p.See("#tested", "delivered")
	check()
	p.Fill("Name of the Slack channel", "#team-news")
	p.Fill("Message", "${card.titel}")
	p.Click("button.main", "Save")
	p.See("body", "titel'")
	p.Fill("Message", "Done")
	p.Click("button.main", "Save") // the address is still there
	p.At("/w/acme/triggers")
	p.See("main", "#team-news")

	p.Go(s.URL + "/w/acme/templates/deploy")
	p.Fill("Webhook address", receiver.URL+"/catch")
	check()
	p.Click("button.main", "Add the trigger")
	p.At("/w/acme/triggers")
	post("tenants/acme/card-changes", `{"key":"T-1","version":1,"actor":"u1","create":{"board":"`+id(1)+`","column":"`+id(3)+`","title":"Fix"}}`, nil)
	wait.Until(t, "the test, the action, the message and the webhook", func() bool { return received.Load() == 4 })
}
