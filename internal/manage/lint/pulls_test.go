package lint_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestRulesForPullRequestsThatCantWorkAreWarnedOf(t *testing.T) {
	t.Parallel()
	changes := func(pattern string) string { return `card.pull_request.files.exists(f, glob(f, "` + pattern + `"))` }
	for _, c := range []struct {
		cards            trigger.Cards
		kind             tracker.Kind
		when             string
		noCards, noToken bool
		links            bool
		want             string
	}{
		{cards: trigger.CardsPullRequests, kind: tracker.KindPushed, when: changes("docs/**")},
		{cards: trigger.CardsAll, kind: tracker.KindApproved},
		{kind: tracker.KindApproved, want: "or on.cards: pull_requests"},
		{kind: tracker.KindApproved, links: true, want: "fires only on the cards that link the pull request"},
		{cards: trigger.CardsIssues, kind: tracker.KindApproved, links: true},
		{kind: tracker.KindPushed, when: `card.pull_request.base == "release/*"`, want: `write glob(card.pull_request.base, "release/*")`},
		{kind: tracker.KindPushed, noCards: true, want: "pull_requests: true"},
		{kind: tracker.KindCreated, when: "card.pull_request.draft", noCards: true, want: "pull_requests: true"},
		{cards: trigger.CardsIssues, kind: tracker.KindCreated, when: "card.pull_request.draft", want: "empty with on.cards: issues"},
		{kind: tracker.KindPushed, when: changes("docs/**"), noToken: true, want: "has no token"},
		{kind: tracker.KindPushed, when: changes("docs/"), want: `write "docs/**"`},
		{kind: tracker.KindPushed, when: changes("./docs/**"), want: "never matches"},
		{kind: tracker.KindPushed, when: changes("!docs/**"), want: "to exclude paths"},
	} {
		hook := trigger.Hook{ID: "github", HookSpec: trigger.HookSpec{Provider: "github", BoardID: "work", PullRequests: !c.noCards}}
		hook.LinkPullRequests = c.links
		if !c.noToken {
			*hook.TokenField() = "token"
		}
		refs, err := config.ReadReferences(t.Context(), boardmem.New(), "acme")
		require.NoError(t, err)
		refs.PlannedHooks = []trigger.Hook{hook}
		s := onKinds("mine", c.kind)
		s.On.BoardID = "work"
		s.On.Cards = c.cards
		s.When = c.when
		found := refs.Warnings(s)
		if c.want == "" {
			require.Empty(t, found)
			continue
		}
		require.Len(t, found, 1, c.want)
		require.Contains(t, found[0].Message, c.want)
	}
}
