package lint_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestKindsThatNoConnectionFiresAreWarnedOf(t *testing.T) {
	t.Parallel()
	hook := func(provider, board string, links bool, token trigger.Sealed) trigger.Hook {
		h := trigger.Hook{ID: provider, HookSpec: trigger.HookSpec{Provider: provider, BoardID: board, LinkPullRequests: links}}
		*h.TokenField() = token
		return h
	}
	gitea, elsewhere := hook("gitea", "work", true, "t"), hook("github", "other", true, "t")
	for name, c := range map[string]struct {
		kind  tracker.Kind
		hooks []trigger.Hook
		want  string
	}{
		"GitHub's kind on Gitea":        {tracker.KindReview, []trigger.Hook{gitea, elsewhere}, "a connection to GitHub."},
		"on Gitea":                      {tracker.KindConflicted, []trigger.Hook{gitea}, ""},
		"without links":                 {tracker.KindApproved, []trigger.Hook{hook("gitea", "work", false, "t"), hook("forgejo", "other", true, "t")}, "link_pull_requests"},
		"checks without a token":        {tracker.KindChecksFailed, []trigger.Hook{hook("gitea", "work", true, "")}, "and a token"},
		"a close without a token":       {tracker.KindPullClosed, []trigger.Hook{hook("gitea", "work", true, "")}, ""},
		"a merge that Linear relays":    {tracker.KindMerged, []trigger.Hook{hook("linear", "work", true, "t")}, ""},
		"a review on Linear":            {tracker.KindApproved, []trigger.Hook{hook("linear", "work", true, "t")}, "Gitea or Forgejo"},
		"a link to another board's":     {tracker.KindApproved, []trigger.Hook{hook("linear", "work", true, "t"), hook("gitea", "other", true, "t")}, ""},
		"a review on GitHub":            {tracker.KindApproved, []trigger.Hook{hook("github", "work", true, "t")}, ""},
		"without any connection":        {tracker.KindChangesRequested, nil, "no connection of the board work"},
		"a merge before any connection": {tracker.KindMerged, nil, ""},
		"a kind that needs no tracker":  {tracker.KindMoved, nil, ""},
	} {
		refs, err := config.ReadReferences(t.Context(), boardmem.New(), "acme")
		require.NoError(t, err)
		refs.PlannedHooks = c.hooks
		s := onKinds("mine", c.kind)
		s.On.BoardID = "work"
		found := refs.Warnings(s)
		if c.want == "" {
			require.Empty(t, found, name)
			continue
		}
		require.Len(t, found, 1, name)
		require.Contains(t, found[0].Message, c.want, name)
	}
}
