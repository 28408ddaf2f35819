package customevents

import (
	"bytes"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/store/archive"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	send = "POST " + home + "/events"
	file = `
tenants:
  - id: home
    boards:
      - {name: work, columns: [{id: todo, name: Todo}, {id: done, name: Done, terminal: true}]}
    bots:
      - {name: fixer, url: "http://127.0.0.1:1/launch", secret: {env: SECRET}}
      - {name: relay, url: "http://127.0.0.1:1/launch", secret: {env: SECRET}, body: {all: "${json(event.data)}", id: "${json(event.data.z)}"}}
    subscriptions:
      - {name: fix, on: {kinds: [ci.failed, card.labeled]}, max_per_card: 5, bot: fixer}
      - {name: relay, on: {kinds: [ci.relayed]}, bot: relay}
      - {name: state, if: {labels_none: [wip], columns: [Done]}, on: {board: work}, bot: fixer}
      - {name: flood, on: {kinds: [ci.flood]}, max_per_minute: 3, bot: fixer}
      - name: deployed
        on: {board: work, kinds: [deploy.finished]}
        when: event.data.ok
        do: {move: Done, assign: ["${event.data.by}"]}
`
	// awkward has what a decoder and an encoder would change.
	awkward = `{"z":9007199254740993,"a":{"$set":[1.10,null,{"b.c":123456789012345678901234567890}],"":"<a&b> \u001b[31mé\u00e9\u0000"},"m":1e2}`
)

func TestE7_DataReachesTheBotVerbatim(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		r := start(t, store, file, "SECRET")
		sender := botkit.Sender{Server: r.url, Token: r.admin, Tenant: tenant}
		sent, err := sender.Send(t.Context(), trigger.CustomEvent{ID: "1", Kind: "ci.failed", Data: []byte(awkward)})
		require.NoError(t, err)
		require.Contains(t, servertest.Recv(t, r.launched).Body, `"data":`+awkward)
		require.Contains(t, r.call(http.StatusOK, fmt.Sprintf("GET %s/events/%d", home, sent.Seq), ""), `"data":`+awkward)

		r.call(http.StatusAccepted, send, `{"id": "2", "kind": "ci.relayed", "data": `+awkward+`}`)
		require.Equal(t, `{"all":`+awkward+`,"id":9007199254740993}`, servertest.Recv(t, r.launched).Body) //nolint:testifylint // the bytes matter

		r.idle()
		var backup bytes.Buffer
		require.NoError(t, archive.Write(t.Context(), &backup, store))
		path := filepath.Join(t.TempDir(), "restored.db")
		restore := archive.Restore{Archive: &backup, Progress: func(string, []byte) error { return nil }}
		require.NoError(t, boardmem.Load(t.Context(), path, restore.Documents, restore.Finish))
		restored, err := boardmem.Read(path)
		require.NoError(t, err)
		events, err := restored.EventList(t.Context(), tenant, sent.Seq-1, sent.Seq)
		require.NoError(t, err)
		require.Equal(t, awkward, string(events[0].Data)) //nolint:testifylint // the bytes matter
		rows, err := restored.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 1})
		require.NoError(t, err)
		require.Equal(t, awkward, string(rows[0].Event.Data)) //nolint:testifylint // the bytes matter
	})
}

func TestE7_AnIDCountsOnce(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		r := start(t, store, file, "SECRET")
		var first atomic.Int32
		var senders sync.WaitGroup
		for range 6 {
			senders.Go(func() {
				event := trigger.CustomEvent{ID: "build/7", Kind: "ci.failed", Data: []byte(`{"a":1,"n":9007199254740993}`)}
				sent, err := botkit.Sender{Server: r.url, Token: r.admin, Tenant: tenant}.Send(t.Context(), event)
				if assert.NoError(t, err) && !sent.Duplicate {
					first.Add(1)
				}
			})
		}
		senders.Wait()
		require.EqualValues(t, 1, first.Load())

		editor := r.token(api.TokenParams{Role: trigger.RoleEditor, TenantID: tenant})
		status, text := r.request(send, `{"id":"build/7","kind":"ci.failed","data":{"n": 9007199254740993, "\u0061": 1}}`, "Authorization", "Bearer "+editor)
		require.Equal(t, http.StatusOK, status, "another token and another encoding: %s", text)
		for _, other := range []string{
			`"kind":"ci.failed","data":{"a":1,"n":9007199254740992}`,
			`"kind":"ci.passed","data":{"a":1,"n":9007199254740993}`,
			`"kind":"ci.failed","data":{"a":1,"n":9007199254740993},"card":"work-1"`,
		} {
			require.Contains(t, r.call(http.StatusConflict, send, `{"id":"build/7",`+other+`}`), "already used")
		}
		r.idle()
		require.Len(t, r.launched, 1)
	})
}

func TestInvalidEventsAreRejected(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), file, "SECRET")
	for body, want := range map[string]string{
		`{"id":"1","kind":"card.moved"}`:                  "card. is reserved",
		`{"id":"1","kind":"card.mvoed"}`:                  "card. is reserved",
		`{"id":"1","kind":"pull_request.opened"}`:         "pull_request. is reserved",
		`{"id":"1","kind":"Card.moved"}`:                  "body.kind",
		`{"id":"1","kind":"failed"}`:                      "body.kind",
		`{"id":" ","kind":"ci.failed"}`:                   "body.id",
		`{"id":"1","kind":"ci.failed","card":"work-9"}`:   "no card has",
		`{"id":"1","kind":"ci.failed","card":"slack:C1"}`: "no card has",
		`{"id":"1","kind":"ci.failed","data":"` + strings.Repeat("x", trigger.EventDataMaxBytes) + `"}`:  "body.data",
		`{"id":"1","kind":"ci.failed","data":` + strings.Repeat("[", 65) + strings.Repeat("]", 65) + `}`: "nested levels",
	} {
		require.Contains(t, r.call(http.StatusUnprocessableEntity, send, body), want)
	}
	r.call(http.StatusRequestEntityTooLarge, send, `{"id":"1","kind":"ci.failed","data":"`+strings.Repeat("x", 4*trigger.EventDataMaxBytes)+`"}`)
	for _, p := range []api.TokenParams{{Role: trigger.RoleViewer, TenantID: tenant}, {Role: trigger.RoleBot, TenantID: tenant, BotID: "fixer"}} {
		status, _ := r.request(send, `{"id":"1","kind":"ci.failed"}`, "Authorization", "Bearer "+r.token(p))
		require.Equal(t, http.StatusForbidden, status, p.Role)
	}
	require.Contains(t, r.call(http.StatusUnprocessableEntity, "POST "+home+"/subscriptions", `{"name":"x","bot":"fixer","on":{"kinds":["run.faild"]}}`), "run. is reserved")
	require.Empty(t, list[trigger.Event](r, "/events"))

	// The largest data fits into a row, even if every byte has to be escaped.
	r.call(http.StatusAccepted, send, `{"id":"1","kind":"ci.failed","data":"`+strings.Repeat("<", trigger.EventDataMaxBytes-2)+`"}`)
	servertest.Recv(t, r.launched)
}

func TestAnEventFindsItsCard(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		r := start(t, store, file, "SECRET")
		for _, links := range []string{`["shared"]`, `["build-1","shared","https://github.com/octo/hello/pull/3"]`, `["work-1"]`} {
			r.call(http.StatusCreated, "POST "+home+"/cards", `{"board":"work","column":"todo","title":"T","links":`+links+`}`)
		}
		for name, want := range map[string]string{
			"work-1": "work-1", "build-1": "work-2", "shared": "work-2", "https://github.com/Octo/hello/pull/3/files": "work-2", "WORK-3": "work-3",
		} {
			sent := decode[trigger.SentEvent](r, r.call(http.StatusAccepted, send, fmt.Sprintf(`{"id":%q,"kind":"ci.noted","card":%[1]q}`, name)))
			require.Equal(t, want, sent.Card, name)
		}
		r.call(http.StatusUnprocessableEntity, send, `{"id":"x","kind":"ci.noted","card":"build-3"}`)

		r.call(http.StatusAccepted, send, `{"id":"red","kind":"deploy.finished","card":"build-1","data":{"ok":false}}`)
		r.idle()
		why := list[ops.Explanation](r, "/cards/work-2/explain?subscription=deployed")[0]
		require.Equal(t, "when", why.Failed.Name, why.Sentence)

		r.call(http.StatusAccepted, send, `{"id":"green","kind":"deploy.finished","card":"build-1","data":{"ok":true,"by":"mona"}}`)
		require.Equal(t, "state", tracker.NameOf(servertest.Recv(t, r.launched).SubscriptionID), "the action's move fires other triggers")
		card := decode[api.CardDetail](r, r.call(http.StatusOK, "GET "+home+"/cards/work-2", ""))
		require.Equal(t, []string{"mona"}, card.Assignees)
		require.Contains(t, r.call(http.StatusOK, "GET "+home+"/cards/work-2/timeline", ""), `"kind":"deploy.finished"`)
		require.Equal(t, 1, decode[ops.DryRun](r, r.call(http.StatusOK, "POST "+home+"/subscriptions/deployed/dry-run", "")).Fired)

		r.call(http.StatusAccepted, send, `{"id":"again","kind":"ci.noted","card":"work-2"}`)
		r.idle()
		require.Empty(t, r.launched, "a custom event fires only triggers that name its kind")
	})
}

// A bot that sends the event which launches it is stopped by the limit of its card, or by the storm guard.
func TestLoopsOfEventsEnd(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), file, "SECRET")
	r.call(http.StatusCreated, "POST "+home+"/cards", `{"board":"work","column":"todo","title":"T"}`)
	for i := range 8 {
		r.call(http.StatusAccepted, send, fmt.Sprintf(`{"id":"%d","kind":"ci.failed","card":"work-1"}`, i))
		r.idle()
	}
	r.call(http.StatusOK, "POST "+home+"/cards/work-1/labels", `{"add":["bug"]}`)
	r.idle()
	require.Len(t, r.launched, 5, "events count towards the limit of the card's changes, too")
	for i := range 8 {
		r.call(http.StatusAccepted, send, fmt.Sprintf(`{"id":"flood-%d","kind":"ci.flood"}`, i))
	}
	r.idle()
	flood, err := r.store.Subscriptions().Get(t.Context(), tenant, "flood")
	require.NoError(t, err)
	require.Equal(t, trigger.StormGuard, flood.PausedBy)
}
