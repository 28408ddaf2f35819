package cli

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestDocsReportOfARedBase(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	s.ok(t, "cards", "create", "Fix it", "--column", "ready")
	report := manual.Example(t, "docs/reference/bot-protocol.md", `"red_base"`)
	status, response := ask(t, http.MethodPost, s.fetch(t), []byte(report), nil)
	require.Equal(t, http.StatusOK, status, response)

	var launch struct{ Run trigger.Run }
	require.NoError(t, json.Unmarshal([]byte(s.ok(t, "launches", "show", "1/fix", "-o", "json")), &launch))
	deferral := launch.Run.Deferral
	require.Equal(t, find(t, report, `([0-9a-f]{40})`), deferral.RedBase)
	require.WithinDuration(t, deferral.Since.Add(30*time.Minute), deferral.Until, time.Millisecond)

	s.ok(t, "cards", "create", "Another", "--column", "ready")
	require.NotContains(t, s.fetch(t), "/acme/1/", "the runner takes other cards")
}
