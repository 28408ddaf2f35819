package providers_test

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/testing/lineartest"
	"github.com/triggerd/triggerd/internal/testing/providertest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// receiver is a hook without a token, whose board has the columns To Do, In Progress and Done.
type receiver struct {
	*servertest.Bundle
	t       *testing.T
	spec    trigger.HookSpec
	handler *inbound.Handler
	// pending returns the stand-in's new webhooks.
	pending func() []providertest.Webhook
	read    int // events
}

func newReceiver(t *testing.T, spec trigger.HookSpec, pending func() []providertest.Webhook) *receiver {
	t.Helper()
	r := &receiver{Bundle: servertest.New(t), t: t, spec: spec, pending: pending}
	columns := tracker.ColumnsFor([]string{"To Do", "In Progress", "Done"})
	require.NoError(t, r.Mem.Boards().Save(t.Context(), &tracker.Board{TenantID: "acme", ID: "work", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: columns}}))
	hook := &trigger.Hook{TenantID: "acme", ID: "work", HookSpec: spec, Revision: 1}
	hook.BoardID = "work"
	hook.Columns = trigger.HookColumns{Open: "to-do", Closed: "done"}
	hook.Comments = new(true)
	var err error
	hook.Secret, err = r.Sealer.Seal(hook.Owner(), []byte(providertest.Secret))
	require.NoError(t, err)
	require.NoError(t, r.Mem.Hooks().Save(t.Context(), hook))
	r.handler = inbound.New(inbound.Params{Cards: inbound.Cards{Store: r.Mem, Board: engine.New(engine.Params{Store: r.Mem}).Board}, Sealer: r.Sealer})
	return r
}

func receiveJira(t *testing.T) (*jiraSite, *receiver) {
	t.Helper()
	s := newJiraSite(t)
	return s, newReceiver(t, trigger.HookSpec{Provider: "jira", Server: jiraServer, Repositories: []string{"ENG"}}, s.flush)
}

func receiveLinear(t *testing.T, teams ...string) (*lineartest.Server, *receiver) {
	t.Helper()
	s := lineartest.New(t)
	return s, newReceiver(t, trigger.HookSpec{Provider: "linear", Server: s.URL, Repositories: teams}, func() []providertest.Webhook { return linearWebhooks(s) })
}

// edits are new values of a webhook's fields, by paths such as data.creatorId. nil removes a field.
type edits map[string]any

func (e edits) apply(t *testing.T, body []byte) []byte {
	t.Helper()
	var payload map[string]any
	require.NoError(t, json.Unmarshal(body, &payload))
	for path, value := range e {
		names, object := strings.Split(path, "."), payload
		for _, name := range names[:len(names)-1] {
			object = object[name].(map[string]any)
		}
		last := names[len(names)-1]
		if value != nil {
			object[last] = value
			continue
		}
		require.Contains(t, object, last, "there is nothing to remove")
		delete(object, last)
	}
	body, err := json.Marshal(payload)
	require.NoError(t, err)
	return body
}

// post delivers one webhook.
func (r *receiver) post(webhook providertest.Webhook, e edits) (status int, answer inbound.Answer) {
	body := e.apply(r.t, webhook.Body)
	mac := hmac.New(sha256.New, []byte(providertest.Secret))
	mac.Write(body)
	request := httptest.NewRequestWithContext(r.t.Context(), http.MethodPost, "/", bytes.NewReader(body))
	request.Header = webhook.Header.Clone()
	request.Header.Set("Linear-Signature", hex.EncodeToString(mac.Sum(nil)))
	request.Header.Set("X-Gitea-Signature", hex.EncodeToString(mac.Sum(nil)))
	request.Header.Set("X-Hub-Signature", "sha256="+hex.EncodeToString(mac.Sum(nil)))
	request.SetPathValue("tenant", "acme")
	request.SetPathValue("hook", "work")
	response := httptest.NewRecorder()
	r.handler.ServeHTTP(response, request)
	if response.Code == http.StatusOK {
		require.NoError(r.t, json.Unmarshal(response.Body.Bytes(), &answer))
	}
	return response.Code, answer
}

// deliver posts the new webhooks, and describes their events.
func (r *receiver) deliver(e edits) (events []string) {
	r.t.Helper()
	for _, webhook := range r.pending() {
		status, _ := r.post(webhook, e)
		require.Equal(r.t, cmp.Or(providers.Of(&r.spec).Info().Accepted, http.StatusAccepted), status)
	}
	all := r.Events(r.t)
	for _, e := range all[r.read:] {
		text := fmt.Sprintf("%s by %s %q", strings.TrimPrefix(string(e.Kind), "card."), e.Actor.Kind, e.Actor.ID)
		if e.Account.Presumed == tracker.Outsider {
			text += ", an outsider"
		}
		if e.Kind == tracker.KindMoved {
			require.Equal(r.t, e.FromColumn, e.Before.ColumnID)
			text += fmt.Sprintf(" from %q to %q", e.FromColumn, e.ToColumn)
		}
		if e.Kind != tracker.KindImported {
			events = append(events, text)
		}
	}
	r.read = len(all)
	return events
}

// card returns the card of the latest event.
func (r *receiver) card() *tracker.Card {
	events := r.Events(r.t)
	card, err := tracker.CardGet(r.t.Context(), r.Mem, "acme", events[len(events)-1].CardID)
	require.NoError(r.t, err)
	return card
}
