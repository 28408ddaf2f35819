package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Gitea's history has no edits of the body, so only a webhook names their author.
func TestAPollMayNotKnowTheEditor(t *testing.T) {
	t.Parallel()
	m := Mapping{HookID: "h", BoardID: "work", OpenColumn: "todo", ClosedColumn: "done"}
	var card *tracker.Card
	var last *Change
	for i, body := range []string{"Use 10.", "Use 500."} {
		at := openedAt.Add(time.Duration(i) * time.Minute)
		var err error
		last, err = NewSnapshot(provider.Issue{
			External: tracker.External{Provider: "gitea", ID: "1", Repo: "octo/hello", Number: 1}, Title: "Limit", Body: body, CreatedAt: openedAt, UpdatedAt: at,
		})
		require.NoError(t, err)
		last.Asked = at.Add(30 * time.Second)
		card, _, err = Merge(m, last)(card, last.Asked)
		require.NoError(t, err)
	}
	require.Equal(t, tracker.Actor{Kind: tracker.ActorHuman, Via: "hook:h"}, card.EditedBy)

	late := last.with(&provider.Action{Kind: provider.Edited, From: "Use 10.", By: provider.Person{Login: "planner", Bot: true}})
	card, _, err := Merge(m, late)(card, last.Asked)
	require.NoError(t, err)
	require.Equal(t, tracker.ActorBot, card.EditedBy.Kind)
}
