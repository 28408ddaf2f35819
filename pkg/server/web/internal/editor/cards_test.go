package editor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTheSentenceChoosesCardsWherePullRequestsHaveThem(t *testing.T) {
	t.Parallel()
	b := opened(testWords(), trigger.SubscriptionSpec{BotID: "fixer", On: onEvents{BoardID: "plan"}})
	require.False(t, b.Values().Has(cardsField))
	require.False(t, Offers(b.phraseMenu(), "phrase.not-draft"))

	b.Hooks = []api.Hook{{HookSpec: trigger.HookSpec{BoardID: "plan", PullRequests: true}}}
	require.True(t, b.Values().Has(cardsField))
	b.send(t, "event", eventPushed, "add", "phrase.any-file")
	require.Empty(t, b.send(t, "phrase.0.text", "docs/**, **/*.{md,txt}"))
	require.Equal(t, trigger.CardsPullRequests, b.Spec.On.Cards)
	require.Equal(t, `card.pull_request.files.exists(f, glob(f, "docs/**") || glob(f, "**/*.{md,txt}"))`, b.Spec.When)
	require.Contains(t, b.Rule(&b.Spec).Sentence().String(), "a changed file matches docs/** or **/*.{md,txt}")

	b.send(t, "event", "created", cardsField, "issues")
	require.Contains(t, b.startMenu(), Option{"created", "an issue is created"})
	b.send(t, "event", eventSchedule)
	require.Empty(t, b.Spec.On.Cards)
}
