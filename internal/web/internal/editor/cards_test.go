package editor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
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

func TestSentencesAboutPullRequestsDoWhatTheySay(t *testing.T) {
	t.Parallel()
	words := testWords()
	words.Hooks = []api.Hook{{HookSpec: trigger.HookSpec{BoardID: "plan", PullRequests: true}}}
	stored := opened(words, trigger.SubscriptionSpec{BotID: "fixer", On: onEvents{BoardID: "plan", Kinds: []tracker.Kind{tracker.KindApproved}}})
	require.Empty(t, stored.Spec.On.Cards)
	require.Contains(t, stored.cardsLines("For")[0].Parts[0].Options, Option{"", "cards that link the pull request"})

	b := &Builder{Vocabulary: words, IsNew: true, Draft: DraftFrom(trigger.SubscriptionSpec{BotID: "fixer", On: onEvents{BoardID: "plan"}})}
	b.Read(nil)
	require.Empty(t, b.Spec.On.Cards)
	require.Equal(t, Option{"", "issues"}, b.cardsLines("For")[0].Parts[0].Options[0])
	b.send(t, "event", "approved", "add", "phrase.base")
	require.False(t, Offers(b.cardsLines("For")[0].Parts[0].Options, ""))
	b.send(t, "phrase.0.text", "main, release/{1,2}.*", "add", "phrase.repository")
	require.Empty(t, b.send(t, "phrase.1.text", "Octo/*, acme/app"))

	m := match.Stored(&trigger.Subscription{SubscriptionSpec: b.Spec})
	fires := func(repository, base string) bool {
		e := &trigger.Event{Source: trigger.SourceBoard}
		e.Kind = tracker.KindApproved
		e.BoardID = "plan"
		e.OwnPull = true
		e.After = &tracker.Snapshot{
			BoardID: "plan", External: &tracker.External{Repo: repository, PullRequest: true}, PullRequest: tracker.PullFields{Base: base, Head: "fix"},
		}
		fires, err := m.Match(e)
		require.NoError(t, err)
		return fires
	}
	require.True(t, fires("octo/hello", "release/2.1"))
	require.True(t, fires("Acme/App", "main"))
	require.False(t, fires("octo/hello", "release/3.1"))
	require.False(t, fires("acme/site", "main"))

	b.send(t, "event", eventPushed)
	require.Equal(t, "phrase.any-file", b.phraseMenu()[0].Value)
}
