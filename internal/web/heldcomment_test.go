package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestCard_AHoldShowsTheCommentThatFiredIt(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.effect(t, 1, trigger.StateHeld, func(e *trigger.Effect) {
		e.Event.Kind = tracker.KindCommented
		e.Event.Comment = &tracker.CommentText{Text: "/fix <!-- deleted since -->"}
	})
	page := s.as(t, trigger.RoleEditor).get(t, "/w/acme/cards/card-1").Body
	require.Contains(t, page, `<pre class="plain">/fix &lt;!-- deleted since --&gt;</pre>`)
}
