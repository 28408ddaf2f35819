package launch

import (
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/signature"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestABotWithoutASecretGetsItsStop(t *testing.T) {
	t.Parallel()
	got := make(chan []string, 1)
	bot := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		assert.NoError(t, err)
		got <- []string{r.Method, r.URL.Path, r.Header.Get("Content-Type"), r.Header.Get(HeaderIdempotencyKey), string(body)}
	})
	h := newHTTP(t, HTTPParams{})
	for _, spec := range []trigger.BotSpec{{Body: `{"text":"go"}`}, {Body: `"go"`}, {Method: http.MethodGet}} {
		spec.URL = bot.URL + "/run"
		spec.StopURL = bot.URL + "/stop"
		spec.Reports = true
		require.Equal(t, SecretOptional, SecretOf(&spec))
		require.NoError(t, h.Stop(t.Context(), trigger.LaunchRequest{Key: testKey, Bot: spec, EffectID: "e1", RunID: "r1"}))
		require.Equal(t, []string{"POST", "/stop", "application/json", testKey + signature.StopKeySuffix, `{"type":"` + signature.TypeStop + `","effect_id":"e1","run_id":"r1"}`}, <-got)
	}
}
