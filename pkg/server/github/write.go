package github

import (
	"cmp"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// These are the fields that Write can name.
const (
	WriteStatus = provider.WriteStatus
	WriteState  = provider.WriteState
	WriteLabel  = provider.WriteLabel
)

// Write is a change of a card that GitHub does not have yet.
type Write provider.Write

// Written returns the result of a write whose response lists the labels, or its new assignee.
func Written(w Write, at time.Time, labels []githubapi.Label) provider.Written {
	out := provider.Written{At: at}
	for _, l := range labels {
		if tracker.Fold(l.Name) == tracker.Fold(w.Value) {
			out.Added = provider.Named{ID: strconv.FormatInt(l.ID, 10), Name: l.Name}
		}
	}
	return out
}

// sameTime is how much earlier than a move here the first known status on a project may be set to win.
const sameTime = time.Minute

// MovedThere reports whether the issue has a status on GitHub of which the card has not been told. If the
// card has never had a status on the project, an older one does not count: it may predate the connection.
func MovedThere(m Mapping, card *tracker.Card, item *githubapi.Item) bool {
	at := cmp.Or(item.StatusAt, item.UpdatedAt)
	known, _ := mirror.StatusFact(mirror.Mapping(m), card)
	if item.StatusID == known.Value || known.At.IsZero() && at.Before(card.ColumnBy.At.Add(-sameTime)) {
		return false
	}
	return !mirror.WasSent(card, provider.Write{Field: WriteStatus, Value: item.StatusID}, at) // triggerd may have moved it, and the answer was lost
}
