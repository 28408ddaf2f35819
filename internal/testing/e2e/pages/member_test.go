package pages_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

func TestACustomerAttachesATriggerAndRepairsIt(t *testing.T) {
	t.Parallel()
	s := startAt(t, freeport.Address(t), "--in-memory", "--member-networks", "127.0.0.0/8")
	var accepted atomic.Int32
	routes := http.NewServeMux()
	routes.HandleFunc("/tickets", func(http.ResponseWriter, *http.Request) { accepted.Add(1) })
	crm := httptest.NewServer(routes)
	t.Cleanup(crm.Close)
	provide := func(path, body string) (made api.MadeToken) {
		var response json.RawMessage
		require.NoError(t, s.api(t).Post(t.Context(), "/v1/"+path, json.RawMessage(body), &response))
		_ = json.Unmarshal(response, &made) // only an invitation is one
		return made
	}
	provide("tenants", `{"id":"acme","name":"Acme"}`)
	provide("tenants/acme/boards", `{"name":"work","columns":[{"id":"todo","name":"To do"},{"id":"ready","name":"Ready"}]}`)
	provide("tenants/acme/bots", `{"name":"app","url":"`+crm.URL+`/tickets"}`)
	provide("tenants/acme/subscriptions", `{"name":"sync","feed":true,"bot":"app"}`)
	provide("tenants/acme/subscriptions", `{"name":"welcome","on":{"board":"work","to":"ready"},"do":{"add_labels":["ready"]}}`)
	invitation := provide("tokens", `{"name":"Ada","role":"member","tenant":"acme","invitation":true,"session_ttl":"1h"}`)

	p := browser.Open(t, invitation.Link)
	p.Click("button", "Accept")
	p.At("/w/acme/triggers")
	p.Gone("nav a", "Overview")
	p.Gone("tbody a", "sync")
	p.Click("tbody a", "enters Ready")
	p.See(".lead-in", "you can’t change it")
	p.CheckAccessible()

	p.Click("nav a", "Triggers")
	p.Click("a", "Add a webhook")
	p.Fill("Name", "crm")
	p.Fill("Address", crm.URL+"/tikets")
	p.CheckAccessible()
	p.Click("button", "Create")
	p.Click("a", "Create one")
	p.Fill("Label", "urgent")
	p.See("#says", "would have fired")
	p.CheckAccessible()
	p.Click("button.main", "Save")
	p.See("tbody tr", "urgent")
	p.CheckAccessible()

	provide("tenants/acme/card-changes", `{"key":"T-1","version":1,"actor":"u1","create":{"board":"work","column":"todo","title":"Fix the login","labels":["urgent"]}}`)
	p.See(".problem h2", "404")
	p.CheckAccessible()
	p.Click("nav a", "History")
	p.Click("tr:has(.failed) .lead a", "Fix the login")
	p.See("a", "Edit the webhook")
	p.CheckAccessible()
	p.Click("a", "Edit the webhook")
	p.Fill("Address", crm.URL+"/tickets")
	p.Click("button.main", "Save")
	p.See("#say", "was saved")
	p.Click("nav a", "Triggers")
	p.Click(".problem a", "Retry")
	p.CheckAccessible()
	p.Click(".ask button", "Retry")
	p.See("#say", "1 run queued")
	p.Gone(".problem", "")
	wait.Until(t, "the feed's launch and the customer's", func() bool { return accepted.Load() == 2 })
	p.Click("nav a", "Board")
	p.Click(".card .title", "Fix the login")
	p.See("#panel", "crm")
	p.Gone("#panel button", "Comment")
	p.CheckAccessible()
	p = s.open(t, "/w/acme/members")
	p.See("tbody", "Ada")
	p.CheckAccessible()
}
