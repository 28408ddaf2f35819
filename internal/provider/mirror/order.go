package mirror

import (
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/model/order"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// against compares the action, which was made at a time, with the last known change of a field.
func (d *Change) against(f tracker.Fact, at time.Time) order.Result {
	return order.Compare(
		order.Position{At: at, Entry: d.Seq, Delivery: DeliveryOrder(d.ID)},
		order.Position{At: f.At, Entry: f.Seq, Delivery: DeliveryOrder(f.Delivery)},
	)
}

// follows reports whether the action is later than a fact with the same time. In an unknown order it
// is, because it arrived later. An own write counts as the latest change of its second, unless the history
// says otherwise: if it was not, a look-up corrects the card, which it can't do the other way round.
func (d *Change) follows(f tracker.Fact) bool {
	switch known := d.against(f, f.At); {
	case known != order.Unknown:
		return known == order.After
	case f.Delivery == tracker.OwnWrite:
		return d.ownWrite.isSince(f.At)
	}
	return d.ID != f.Delivery
}

// DeliveryOrder returns the tracker.Entry.Seq of a webhook. That is 0 unless its id contains a time, as GitHub's do.
func DeliveryOrder(deliveryID string) int64 {
	id, err := uuid.Parse(deliveryID)
	if err != nil || id.Version() != 1 {
		return 0
	}
	return int64(id.Time())
}

// DeliveryTime returns the time in a webhook's id, or zero.
func DeliveryTime(deliveryID string) time.Time {
	if clock := DeliveryOrder(deliveryID); clock != 0 {
		return time.Unix(uuid.Time(clock).UnixTime()).UTC()
	}
	return time.Time{}
}

// Unordered reports whether a webhook's action contradicts the card's mirror, and only the issue's history can tell
// which is later: they have the same time, or the action looks like the echo of a write that was reverted since.
func Unordered(m Mapping, card *tracker.Card, d *Change) bool {
	g := &merge{Mapping: m, d: d, card: card}
	at := d.changedAt()
	for key, c := range g.actionFields() {
		f := g.fact(key)
		if !isInHistory(key) || !differs(key, f.Value, c.to) {
			continue
		}
		known := d.against(f, at)
		echo := g.echoOf(key, c, at, false)
		mayBeEcho := echo != nil && !echo.Until.IsZero()
		return known == order.Unknown || (known == order.After && mayBeEcho)
	}
	return false
}

// ShowsOthers reports whether a webhook's snapshot shows a change besides its own actions, whose time and author only
// the history has. A comment's snapshot may also lack a change that the card has.
func ShowsOthers(m Mapping, card *tracker.Card, snapshot *Change, actions []provider.Action) bool {
	g := &merge{Mapping: m, d: snapshot, card: card}
	fields, _ := g.fields()
	for i := range actions {
		_, own := (&merge{Mapping: m, d: Single("", snapshot, actions[i:i+1]), card: card}).fields()
		for key := range own {
			delete(fields, key)
		}
	}
	at := snapshot.Issue.UpdatedAt
	commented := len(actions) > 0 && actions[0].Kind == provider.Commented
	for key, value := range fields {
		f := g.fact(key)
		listed := isInHistory(key) || isStatus(key)
		followsStatus := key == fieldState && snapshot.Status != nil && !m.StatusIsLabel
		if !listed || followsStatus || !differs(key, f.Value, value) {
			continue
		}
		isNews := at.After(f.At) && !at.Before(g.seen(key))
		inDoubt := isNews || (commented && f.Delivery != tracker.OwnWrite)
		if inDoubt && g.echoOf(key, change{f.Value, value}, at, true) == nil {
			return true
		}
	}
	return false
}

// isInHistory reports whether every tracker's history lists the changes of a field.
func isInHistory(key string) bool { return isListed(key) || key == fieldState || key == fieldLock }

// WithActions returns a history with those actions of a webhook from a time that it does not list yet. It adds no
// edit, which would name the last editor.
func WithActions(history, actions []provider.Action, at time.Time) []provider.Action {
	for _, a := range actions {
		a.At = at
		listed := slices.ContainsFunc(history, func(p provider.Action) bool {
			return p.Kind == a.Kind && isSame(p.Value, a.Value) && !p.At.Before(at.Add(-window.Skew))
		})
		if kind := kinds[a.Kind]; !listed && kind != "" && kind != tracker.KindEdited {
			history = append(history, a)
		}
	}
	return history
}
