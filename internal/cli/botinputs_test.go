package cli

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestFlagsSetABotsTitleAndInputs(t *testing.T) {
	t.Parallel()
	s := newWaitScene(t)
	s.start()
	stored := func() trigger.BotSpec {
		bot, err := s.Mem.Bots().Get(t.Context(), "acme", "implementer")
		require.NoError(t, err)
		return bot.BotSpec
	}
	s.cli.ok(t, "bots", "edit", "implementer", "--title", "Create a card", "--input", "title", "--input", "owner:person?=Assign to, if=any")
	assert.Equal(t, "Create a card", stored().Title)
	assert.Equal(t, []trigger.BotInput{{Name: "title"}, {Name: "owner", Type: trigger.InputPerson, Title: "Assign to, if=any", Optional: true}}, stored().Inputs)
	assert.Contains(t, s.cli.run(t, "bots", "edit", "implementer", "--input", "when:date").err, "inputs[0].type")
	s.cli.ok(t, "bots", "edit", "implementer", "--input", "", "--title", "")
	assert.Empty(t, stored().Title)
	assert.Empty(t, stored().Inputs)
}
