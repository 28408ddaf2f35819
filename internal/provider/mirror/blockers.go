package mirror

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// fieldBlocker begins the key of the latest webhook about a blocker. The id of the blocker's card follows.
// A dependency does not update its issue, so only these facts put reports of it in order.
const fieldBlocker = "blocker/"

// ChangeBlocker returns the tracker.Changer that applies the action of a webhook, provider.Blocked or
// provider.Unblocked, unless the card has had a later one.
func ChangeBlocker(hookID, deliveryID string, a provider.Action) tracker.Changer {
	d := &Change{ID: deliveryID}
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, tracker.ErrNotFound
		}
		id := a.Value.ID
		if !d.follows(card.Upstream.Facts[fieldBlocker+id]) {
			return nil, nil, nil
		}
		fact := tracker.Fact{At: cmp.Or(DeliveryTime(d.ID).Truncate(time.Second), now), Delivery: d.ID}
		ids := slices.DeleteFunc(TrackerBlockers(card), func(have string) bool { return have == id })
		if a.Kind == provider.Blocked {
			fact.Value = id
			ids = append(ids, id)
		}
		if card.Upstream.Facts == nil {
			card.Upstream.Facts = make(map[string]tracker.Fact)
		}
		card.Upstream.Facts[fieldBlocker+id] = fact
		event, err := setBlockers(card, ids, a.By.Actor(hookID))
		return card, event, err
	}
}

// ListBlockers returns the tracker.Changer that gives a card the blockers that the tracker listed when it was
// asked. What webhooks have reported since then stays. Nil blockers are unknown, and change nothing.
func ListBlockers(hookID string, cardIDs []string, asked time.Time) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil || cardIDs == nil {
			return nil, nil, nil
		}
		recent := func(id string) bool { return card.Upstream.Facts[fieldBlocker+id].At.After(asked.Add(-window.Skew)) }
		ids := slices.DeleteFunc(TrackerBlockers(card), func(id string) bool { return !recent(id) })
		ids = append(ids, slices.DeleteFunc(slices.Clone(cardIDs), recent)...)
		event, err := setBlockers(card, ids, Importer(hookID))
		if event == nil {
			return nil, nil, err
		}
		for key, fact := range card.Upstream.Facts {
			if strings.HasPrefix(key, fieldBlocker) && !slices.Contains(ids, fact.Value) {
				fact.Value = "" // so that Merge forgets it in time
				card.Upstream.Facts[key] = fact
			}
		}
		return card, event, nil
	}
}

// TrackerBlockers returns the ids of the cards that block a card according to its tracker.
func TrackerBlockers(card *tracker.Card) (ids []string) {
	for _, b := range card.BlockedBy {
		if b.Tracker {
			ids = append(ids, b.CardID)
		}
	}
	return ids
}

// setBlockers replaces the card's blockers from its tracker. Beyond the card's limit, the latest ones count.
func setBlockers(card *tracker.Card, ids []string, by tracker.Actor) (*tracker.BoardEvent, error) {
	ids = ids[max(0, len(ids)-tracker.BlockersMax):]
	event, err := tracker.Edit{TrackerBlockedBy: &ids}.Apply(card)
	if event != nil {
		event.Actor = by
	}
	return event, err
}

// setFirstBlockers blocks a new card in the write that creates it. A second write could be lost to a crash, and the
// first event's launch would not wait.
func (g *merge) setFirstBlockers() error {
	if len(g.d.FirstBlockers) == 0 {
		return nil
	}
	_, err := setBlockers(g.card, g.d.FirstBlockers, tracker.Actor{})
	return err
}
