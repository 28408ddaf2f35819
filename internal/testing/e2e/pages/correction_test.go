package pages_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// An editor sees which field a service has rejected, corrects the bot's body, and gets all launches accepted.
func TestARejectedBodyIsCorrected(t *testing.T) {
	t.Parallel()
	const launches = 50
	var accepted atomic.Int64
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var ticket struct{ Summary string }
		if json.NewDecoder(r.Body).Decode(&ticket) != nil || ticket.Summary == "" {
			w.WriteHeader(http.StatusUnprocessableEntity)
			fmt.Fprint(w, `{"message":"Validation Failed","errors":[{"field":"summary","code":"<b>missing</b>"}]}`)
			return
		}
		fmt.Fprintf(w, `{"ticket":%d}`, accepted.Add(1))
	}))
	t.Cleanup(service.Close)
	s := start(t)
	type object map[string]any
	create := func(body object, path ...string) {
		require.NoError(t, s.api(t).Create(t.Context(), client.Path(append([]string{"tenants"}, path...)...), body, nil))
	}
	awaitAll := func(state string) {
		require.Eventually(t, func() bool {
			var rows api.Page[api.Effect]
			_, err := s.api(t).Get(t.Context(), client.Path("tenants", "acme", "effects"), url.Values{"state": {state}}, &rows)
			return err == nil && len(rows.Items) == launches
		}, wait.Deadline, 50*time.Millisecond)
	}
	create(object{"id": "acme", "name": "acme"})
	create(object{"name": "work", "columns": []object{{"id": "inbox", "name": "Inbox"}, {"id": "ready", "name": "Ready"}}}, "acme", "boards")
	create(object{"name": "desk", "url": service.URL + "/tickets", "body": object{"subject": "${card.title}"}}, "acme", "bots")
	s.becomeMaintainer(t, "acme")

	p := s.open(t, "/w/acme/boards/work")
	p.Click("[data-column=ready] .add-trigger", "")
	p.Fill("Name", "ship")
	p.Fill("What it does", "call a webhook: desk")
	p.See("#says", "would have fired for no card")
	p.Click(".head button", "Save")
	p.See("#say", "ship")
	for i := range launches {
		create(object{"board": "work", "column": "ready", "title": fmt.Sprint("Card ", i)}, "acme", "cards")
	}
	awaitAll("failed")

	p.Click(".top nav a", "Needs attention")
	p.Click(".cause .some a", "")
	p.See(".exchanges pre", `"field": "summary"`)
	p.See(".exchanges pre", "<b>missing</b>")
	p.See(".exchanges pre", `"subject": "Card`)
	p.CheckAccessibleInEachLook()

	p.Click(".exchanges a", "Edit the bot")
	p.Click("button", "Send a test launch")
	p.See("#tested", `"field": "summary"`)
	p.Fill("Body", `{"summary": "${card.title}"}`)
	p.CheckAccessible()
	p.Click("button", "Save")
	p.See("#say", "desk was saved")

	p.Click(".top nav a", "Needs attention")
	p.Click(".cause button", "Send corrected")
	p.Click(".ask label", "All at once")
	p.CheckAccessibleInEachLook()
	p.Click(".ask button", "Send corrected")
	p.See("h2", "Nothing needs attention")
	awaitAll("done")
	require.EqualValues(t, launches, accepted.Load())

	p.Go(s.URL + "/w/acme/runs/1,ship")
	p.See(".exchanges details[open] summary", "200 OK")
	p.See(".exchanges details[open] pre", `"summary": "Card`)
	p.See(".exchanges details:not([open]) summary", "422")
}

func TestAnEarlierVersionIsRestored(t *testing.T) {
	t.Parallel()
	s := filled(t)
	page := to("triggers", "implement")
	p := s.open(t, page)
	p.Fill("Trigger’s title", "A mistake")
	p.Click(".head button", "Save")
	p.See("#say", "Saved A mistake")
	p.Go(s.URL + page)
	p.Click(".versions a", "Load into the editor")
	p.See(".notice", "This is an earlier version")
	p.CheckAccessibleInEachLook()
	p.Click(".head button", "Save")
	p.See("#say", "Saved implement")
}
