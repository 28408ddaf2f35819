package github

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// fieldBlocker begins the key of the latest webhook about a blocker. The id of the blocker's card follows.
// A dependency does not change its issue's updated_at, so only these facts put reports of it in order.
const fieldBlocker = "blocker/"

// DependencyDelivery reports that an issue has gained or lost a blocker.
type DependencyDelivery struct {
	// Blocked is a snapshot of the blocked issue.
	Blocked *IssueDelivery

	blocker           githubapi.IssueRef
	blockerRepository string
	added             bool
}

// ParseDependency decodes the body of an `issue_dependencies` delivery. GitHub reports a change for both
// issues: the delivery for the blocking one is ErrUnused. So is one that does not name the blocker.
func ParseDependency(body []byte) (*DependencyDelivery, error) {
	var b struct {
		envelope
		Blocked  *Issue `json:"blocked_issue"`
		Blocking struct {
			Number int64 `json:"number"`
		} `json:"blocking_issue"`
		BlockingRepo Repository `json:"blocking_issue_repo"`
	}
	if err := decode(body, &b); err != nil {
		return nil, err
	}
	d := &DependencyDelivery{blocker: githubapi.IssueRef{RepositoryID: b.BlockingRepo.ID, Number: b.Blocking.Number}, added: b.Action == "blocked_by_added"}
	if !d.added && b.Action != "blocked_by_removed" || d.blocker.RepositoryID <= 0 || d.blocker.Number <= 0 {
		return nil, ErrUnused
	}
	d.blockerRepository = b.BlockingRepo.FullName
	var err error
	d.Blocked, err = b.snapshot(b.Blocked)
	return d, err
}

// Change returns the tracker.Changer that applies the delivery to the blocked issue's card, unless that
// has had a later one.
func (d *DependencyDelivery) Change(hookID, deliveryID string) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, tracker.ErrNotFound
		}
		id := cmp.Or(d.blocker.FormerCardID, cardID(card.TenantID, d.Blocked.Repository.HTMLURL, d.blocker.RepositoryID, d.blocker.Number))
		if !isLater(deliveryID, card.Upstream.Facts[fieldBlocker+id].Delivery) {
			return nil, nil, nil
		}
		fact := tracker.Fact{At: cmp.Or(actionTime(deliveryID, time.Time{}), now), Delivery: deliveryID}
		ids := slices.DeleteFunc(trackerBlockers(card), func(have string) bool { return have == id })
		if d.added {
			fact.Value = id
			ids = append(ids, id)
		}
		if card.Upstream.Facts == nil {
			card.Upstream.Facts = make(map[string]tracker.Fact)
		}
		card.Upstream.Facts[fieldBlocker+id] = fact
		event, err := mirror.SetBlockers(card, ids, d.Blocked.Sender.person().Actor(hookID))
		return card, event, err
	}
}

// SetBlockers returns the tracker.Changer that gives a card the blockers that GitHub listed when it was
// asked. What webhooks have reported since then stays. Nil blockers are unknown, and change nothing.
func SetBlockers(hookID string, blockers []githubapi.IssueRef, asked time.Time) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil || card.External == nil || blockers == nil {
			return nil, nil, nil
		}
		recent := func(id string) bool { return card.Upstream.Facts[fieldBlocker+id].At.After(asked.Add(-skew)) }
		ids := slices.DeleteFunc(trackerBlockers(card), func(id string) bool { return !recent(id) })
		for _, b := range blockers {
			if id := cmp.Or(b.FormerCardID, cardID(card.TenantID, card.External.URL, b.RepositoryID, b.Number)); !recent(id) {
				ids = append(ids, id)
			}
		}
		event, err := mirror.SetBlockers(card, ids, tracker.Actor{Kind: tracker.ActorSystem, ID: "import", Via: "hook:" + hookID})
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

func trackerBlockers(card *tracker.Card) (ids []string) {
	for _, b := range card.BlockedBy {
		if b.Tracker {
			ids = append(ids, b.CardID)
		}
	}
	return ids
}
