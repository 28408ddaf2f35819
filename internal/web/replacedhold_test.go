package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestCard_OffersNoReleaseOfAReplacedHold(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.put(t, "c1", "todo")
	onCard := func(e *trigger.Effect) {
		ofCard("c1")(e)
		e.Event.BoardID = "issues"
	}
	s.effect(t, 10, trigger.StateHeld, func(e *trigger.Effect) {
		onCard(e)
		e.Reason = trigger.ReasonOutsider
	})
	v := s.as(t, trigger.RoleEditor)
	page := v.get(t, "/w/acme/cards/c1").Body
	require.Contains(t, page, "/release")
	require.Contains(t, page, "state held")

	s.effect(t, 11, trigger.StateRunning, func(e *trigger.Effect) {
		onCard(e)
		e.Run = &trigger.Run{State: trigger.RunGoing, StartedAt: e.CreatedAt}
	})
	page = v.get(t, "/w/acme/cards/c1").Body
	require.NotContains(t, page, "/release")
	require.NotContains(t, page, "state held", "nor on the board")
}
