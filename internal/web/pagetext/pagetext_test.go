package pagetext

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHeadingsGetTheIDsOfGitHub(t *testing.T) {
	t.Parallel()
	anchors := make(Anchors)
	for _, c := range []struct{ heading, id string }{
		{"# Limits", "limits"},
		{"## Limits", "limits-1"},
		{"## Limits", "limits-2"},
		{"## Tests that need `.env`", "tests-that-need-env"},
		{"## Clear “needs info”", "clear-needs-info"},
		{"## With `--worktree` alone", "with---worktree-alone"},
		{"## Why didn't *`labels_all`* match [café](x.md)?", "why-didnt-labels_all-match-café"},
		{`## Q &amp; A \*`, "q--a-"},
	} {
		source := []byte(c.heading)
		require.Equal(t, c.id, anchors.Add(Plain(Parse(source).FirstChild(), source)))
	}
}
