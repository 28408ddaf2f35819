package outsiders

import (
	"encoding/json"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// withPayloads gives the world's connection `payload`.
func (w *world) withPayloads() {
	hook, err := w.Mem.Hooks().Get(w.t.Context(), tenantID, "tracker")
	require.NoError(w.t, err)
	hook.Payload = true
	hook.Revision++
	require.NoError(w.t, w.Mem.Hooks().Save(w.t.Context(), hook))
}

// releaseRow releases a trigger's held row.
func (w *world) releaseRow(name string) {
	w.t.Helper()
	held := w.latest(name)
	require.Equal(w.t, trigger.StateHeld, held.State)
	w.post("effects/"+url.PathEscape(trigger.ShortID(held.ID))+"/release", `{}`)
}

// released releases the held launch of a trigger for the bot lasting, and returns its body.
func (w *world) released(name string) (launch trigger.LaunchBody) {
	w.t.Helper()
	w.releaseRow(name)
	require.NoError(w.t, json.Unmarshal([]byte(servertest.Recv(w.t, w.Launched).Body), &launch))
	return launch
}

// A release approves the text that the card shows. A payload with another text goes nowhere.
func TestW15_AnApprovalCoversOnlyThePayloadOfItsText(t *testing.T) {
	t.Parallel()
	const onCreation = `"outsiders":"hold","on":{"kinds":["card.created"]},"when":"size(event.data) > 0"`
	for provider, newIssue := range providers {
		for name, edits := range map[string]bool{"the same text": false, "an earlier text": true} {
			t.Run(provider+", "+name, func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, newIssue)
				w.withPayloads()
				w.post("bots", `{"name":%q,"url":"http://bot.invalid/"}`, lasting)
				w.trigger("plain", onCreation+`,"bot":"lasting"`)
				w.trigger("args", onCreation+`,"bot":"lasting","args":{"all":"${event.data}"}`)
				w.trigger("do", onCreation+`,"do":{"comment":"Keys: ${size(event.data)}"}`)
				w.Open(eve, "todo")
				if edits {
					w.Edit(eve, "Title", "A harmless body")
				}
				launch := w.released("plain")
				if edits {
					require.Empty(t, launch.Event.Data)
					require.Equal(t, tracker.OmittedOutdated, launch.Event.Webhook.Omitted)
				} else {
					require.NotEmpty(t, launch.Event.Data)
				}
				require.Equal(t, edits, w.released("args").Args["all"] == "{}")
				w.releaseRow("do")
				comments, err := w.Mem.CardComments(t.Context(), tenantID, w.card().ID)
				require.NoError(t, err)
				require.Len(t, comments, 1)
				require.Equal(t, edits, comments[0].Body == "Keys: 0")
			})
		}
	}
}

// A bot's token may read its held launches. Their payloads are for the people who decide.
func TestW15_ABotCannotReadAHeldPayload(t *testing.T) {
	t.Parallel()
	for provider, newIssue := range providers {
		t.Run(provider, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newIssue)
			w.withPayloads()
			w.trigger("new", `"outsiders":"hold","on":{"kinds":["card.created"]},"bot":"agent"`)
			w.Open(eve, "todo")
			held := w.latest("new")
			require.Equal(t, trigger.StateHeld, held.State)
			read := func(role trigger.Role, botID string) json.RawMessage {
				_, token, err := api.TokenCreate(t.Context(), w.Mem, api.TokenParams{Name: string(role), Role: role, TenantID: tenantID, BotID: botID})
				require.NoError(t, err)
				got := w.Get(t, token, "/v1/tenants/"+tenantID+"/effects/"+url.PathEscape(held.ID))
				require.Equal(t, http.StatusOK, got.Status)
				return decode[api.EffectDetail](t, got).Event.Data
			}
			require.Empty(t, read(trigger.RoleBot, held.BotID))
			require.NotEmpty(t, read(trigger.RoleViewer, ""))
		})
	}
}
