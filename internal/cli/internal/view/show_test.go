package view

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A release approves the card's text, which the launch does not show.
func TestShowOfAnOutsidersHoldLeadsToTheCard(t *testing.T) {
	t.Parallel()
	shown := func(reason trigger.Reason) string {
		var out strings.Builder
		require.NoError(t, ShowEffect(&out, output.Item{"id": "acme/000000000007|greet~m2x7ab", "state": "held", "reason": string(reason), "card": "octo/hello#12"}, ""))
		return out.String()
	}
	for _, reason := range []trigger.Reason{trigger.ReasonOutsider, trigger.ReasonOutsiderEdit} {
		require.Regexp(t, `\nRead first: +triggerd cards show octo/hello#12\nRelease: `, shown(reason))
	}
	require.NotContains(t, shown(trigger.ReasonPaused), "cards show")
}

func TestEventsTableNamesAnUnusedNumber(t *testing.T) {
	t.Parallel()
	text, err := json.Marshal(trigger.VoidEvent("acme", 18))
	require.NoError(t, err)
	var event output.Item
	require.NoError(t, json.Unmarshal(text, &event))
	var out strings.Builder
	require.NoError(t, output.PrintColumns(&out, EventColumns, []output.Item{event}, false))
	require.Regexp(t, `\n18 +\(unused number\)\s*$`, out.String())
}

func TestLinksOf(t *testing.T) {
	t.Parallel()
	card := output.Item{"links": []any{"https://github.com/octo/a.b/pull/7"}, "pull_request_states": map[string]any{"https://github.com/octo/a.b/pull/7": "merged"}}
	require.Equal(t, "https://github.com/octo/a.b/pull/7 (merged)", linksOf(output.ItemAs[api.CardDetail](card)))
}
