package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// firstLaunch creates a card, and returns its launch and the path of its report URL.
func (b *bundle) firstLaunch(t *testing.T) (launch trigger.LaunchRequest, reportPath string) {
	t.Helper()
	b.Subscribe(t)
	b.newCard(t)
	launch = servertest.Recv(t, b.Launched)
	b.only(t, trigger.StateDone)
	var body trigger.LaunchBody
	require.NoError(t, json.Unmarshal([]byte(launch.Body), &body))
	_, rest, _ := strings.Cut(body.ReportURL, trigger.ReportPath)
	return launch, trigger.ReportPath + rest
}

// Two stores with the same content and seal key are a store before and after its old copy was put back.
func TestKeysAreNotReusedAfterARestore(t *testing.T) {
	t.Parallel()
	before := start(t)
	after := start(t, func(b *bundle, _ *Params) {
		*b.Sealer = *before.Sealer
		b.resealAs(t, before)
	})
	lost, lostURL := before.firstLaunch(t)
	launch, reportURL := after.firstLaunch(t)
	require.Equal(t, lost.EffectID, launch.EffectID)
	require.NotEqual(t, lost.Key, launch.Key)

	require.Equal(t, http.StatusNotFound, after.send(t, "", http.MethodPost, lostURL, "", `{"state":"failed"}`).Status)
	require.Equal(t, http.StatusGone, after.send(t, "", http.MethodPut, lostURL, "", `"output"`).Status)
	require.Equal(t, http.StatusUnauthorized, after.get(t, after.URL+lostURL, "/v1/tenants/acme/cards/issues-1").Status)
	require.Equal(t, http.StatusNotFound, after.get(t, after.token(t, ""), "/v1/tenants/acme/effects/"+url.PathEscape(lost.Key)).Status)
	require.Equal(t, http.StatusForbidden, after.get(t, after.URL+reportURL, "/v1/tenants/acme/cards/issues-1").Status, "valid, but without the right to read")

	lostPath, _, _ := strings.Cut(lostURL, "?")
	_, claim, _ := strings.Cut(reportURL, "?")
	hash, _, _ := strings.Cut(claim, ".") // whoever can read the key can compute it
	_, lostMAC, _ := strings.Cut(lostURL, ".")
	for _, edited := range []string{lostPath, lostPath + "?claim=", lostPath + "?" + hash, lostPath + "?" + hash + "." + lostMAC, strings.Replace(lostPath, "/00/", "/0/", 1)} {
		require.Equal(t, http.StatusNotFound, after.send(t, "", http.MethodPost, edited, "", `{"state":"failed"}`).Status, edited)
		require.Equal(t, http.StatusNotFound, after.send(t, "", http.MethodPut, edited, "", `"output"`).Status, edited)
		require.Equal(t, http.StatusUnauthorized, after.get(t, after.URL+edited, "/v1/tenants/acme/cards/issues-1").Status, edited)
	}
	const released = "acme/000000000001/greet/0" // a replica of the previous version may have sent the launch
	for _, valid := range []string{reportURL, reportURL + "?step=1", reportURL + "&step=1", trigger.ReportPath + released + "/" + after.Sealer.MACs(released)[0]} {
		require.JSONEq(t, `{"stop":false}`, after.send(t, "", http.MethodPost, valid, "", `{"state":"running"}`).Body, valid)
	}
}

// resealAs gives the bundle's bot the stored secret of another bundle's.
func (b *bundle) resealAs(t *testing.T, other *bundle) {
	t.Helper()
	bot, err := other.Mem.Bots().Get(t.Context(), "acme", servertest.BotID)
	require.NoError(t, err)
	bot.Revision++
	require.NoError(t, b.Mem.Bots().Save(t.Context(), bot))
}

func TestCallsAcceptKeys(t *testing.T) {
	t.Parallel()
	b := start(t)
	launch, _ := b.firstLaunch(t)
	token := b.token(t, "")
	path := func(key string) string { return "/v1/tenants/acme/effects/" + url.PathEscape(key) }
	shown := func(key string) (e api.Effect) {
		a := b.get(t, token, path(key))
		require.Equal(t, http.StatusOK, a.Status, a.Body)
		require.NoError(t, json.Unmarshal([]byte(a.Body), &e))
		require.Equal(t, launch.EffectID, e.ID)
		return e
	}
	require.Equal(t, launch.Key, shown(launch.Key).Key)

	a := b.send(t, token, http.MethodPost, "/v1/tenants/acme/effects/bulk", "", fmt.Sprintf(`{"action":"rerun","filter":{"state":"done"},"ids":[%q]}`, launch.Key))
	require.Contains(t, a.Body, `"count":1`)
	a = b.send(t, token, http.MethodPost, path(launch.Key)+"/rerun", "", `{}`)
	require.Equal(t, http.StatusOK, a.Status, a.Body)
	again := servertest.Recv(t, b.Launched).Key
	require.Equal(t, launch.Key+"#1", again)
	require.Equal(t, again, shown(again).Key)
	shown(launch.EffectID + "#1")
}
