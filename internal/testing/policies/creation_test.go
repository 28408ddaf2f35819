package policies

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestANewCardHasAddedItsLabelsAndAssignees(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t, scene{tracker: local})
		s.URL = virtualURL
		s.useStandIn()
		s.startVirtualReplica()
		s.createTokens(t.Context())
		s.apply(board + `
triggers:
  - {name: people, on: {board: team, kinds: [card.created, card.assigned]}, when: '"bo" in event.added', do: {comment: 'For ${event.added.join(" ")}'}}
  - {name: labels, on: {board: team, kinds: [card.labeled, card.created]}, do: {comment: 'Has ${event.added.join(" ")}'}}
  - {name: only-created, on: {board: team, kinds: [card.created]}, when: '"bo" in event.added', do: {comment: Created}}
  - {name: only-assigned, on: {board: team, kinds: [card.assigned]}, do: {comment: Assigned}}`)

		id := s.call(mona, http.MethodPost, "cards", object{"board": "team", "column": "todo", "title": "New", "labels": listOf("bug"), "assignees": listOf("bo")})
		time.Sleep(time.Minute)

		require.ElementsMatch(t, []string{"For bo", "Has bug"}, s.cardComments(id))
	})
}
