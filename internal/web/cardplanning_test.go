package web

import (
	"testing"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestACardsPageShowsItsPlanning(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	id := s.newCard(t, "ready", "Planned").ID
	s.changeCard(t, id, func(card *tracker.Card) {
		card.Planning = tracker.Planning{Milestone: "v2.0", Type: "Defect", Priority: "Highest"}
		card.OpenedAt = time.Date(2020, 3, 4, 12, 0, 0, 0, time.UTC)
	})
	s.as(t, trigger.RoleEditor).get(t, "/w/acme/cards/"+id).shows(t, "v2.0", "Defect", "Highest", "Opened 4 Mar 2020")
}
