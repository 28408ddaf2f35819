package editor

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/server/apply"
)

// triggersIn returns the triggers of a block of the manual, and its bots.
func triggersIn(t *testing.T, block string) (triggers []apply.Subscription, bots []api.Bot) {
	t.Helper()
	var tree map[string]any
	require.NoError(t, yaml.Unmarshal([]byte(block), &tree))
	text, err := json.Marshal(map[string]any{"triggers": tree["triggers"], "bots": tree["bots"]})
	require.NoError(t, err)
	var file apply.Tenant
	require.NoError(t, json.Unmarshal(text, &file), block)
	for _, bot := range file.Bots {
		bots = append(bots, api.Bot{Named: bot.Named, BotSpec: bot.BotSpec})
	}
	return file.Triggers, bots
}

func TestOpeningAndSavingChangesNoTriggerOfTheManual(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	checked := 0
	for _, page := range manual.Pages(t) {
		for _, block := range page.Blocks {
			if block.Language != "yaml" {
				continue
			}
			triggers, bots := triggersIn(t, block.Text)
			for _, s := range triggers {
				require.Empty(t, config.Normalize(&s.SubscriptionSpec))
				want, err := s.YAML()
				require.NoError(t, err)
				b := opened(&Vocabulary{Bots: bots}, s.SubscriptionSpec)
				require.Empty(t, b.send(t, "here", "America/Lima"), want)
				require.Empty(t, b.send(t), want)
				require.False(t, b.Unseen, want)
				got, err := apply.Subscription{Named: s.Named, SubscriptionSpec: b.Spec}.YAML()
				require.NoError(t, err)
				require.Equal(t, want, got, page.Path)
				checked++
			}
		}
	}
	t.Log(checked, "triggers")
	require.Greater(t, checked, 60)
}
