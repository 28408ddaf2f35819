package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Ignoring enabled: false would start the launches that the caller meant to stop.
func TestARequestWithAFieldOfEarlierReleasesChangesNothing(t *testing.T) {
	t.Parallel()
	b := setup(t)
	token := b.token(t, "")
	const triggers = "/v1/tenants/acme/subscriptions"
	const spec = `"name":"greet","on":{"kinds":["card.created"]},"do":{"comment":"Hello"}`
	require.Equal(t, http.StatusCreated, b.send(t, token, http.MethodPost, triggers, "", "{"+spec+"}").Status)
	before := b.get(t, token, triggers).Body
	require.NotRegexp(t, `"(id|enabled|bot_id)"`, before)

	for field, value := range map[string]string{"enabled": "false", "bot_id": `"other"`, "id": `"greet"`, "revision": "1", "paused": "false"} {
		response := b.send(t, token, http.MethodPut, triggers+"/greet", "*", `{`+spec+`,"max_per_minute":7,"`+field+`":`+value+`}`)
		require.Equal(t, http.StatusUnprocessableEntity, response.Status, response.Body)
		assert.Equal(t, "body."+field, response.problem(t).Errors[0].Field)
	}
	const file = `triggers: [{name: new, on: {kinds: [card.created]}, do: {comment: Hi}}, {name: greet, enabled: false, on: {kinds: [card.created]}, do: {comment: Hi}}]`
	response := b.send(t, token, http.MethodPost, "/v1/tenants/acme/apply", "", `{"file":"`+file+`"}`)
	require.Equal(t, http.StatusUnprocessableEntity, response.Status, response.Body)
	assert.Contains(t, response.Body, "triggers[1].enabled")
	assert.Equal(t, before, b.get(t, token, triggers).Body)
}

// The CLI and the runners of 0.12.0 send the header.
func TestTheHeaderForDeprecatedFieldsIsIgnored(t *testing.T) {
	t.Parallel()
	b := setup(t)
	token := b.token(t, "")
	const path = "/v1/tenants/acme/boards"
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, b.URL+path, nil)
	require.NoError(t, err)
	request.Header.Set("Authorization", "Bearer "+token)
	request.Header.Set("Triggerd-Deprecated-Fields", "omit")
	response := b.do(t, request)
	require.Equal(t, http.StatusOK, response.Status)
	assert.Equal(t, b.get(t, token, path).Body, response.Body)
}
