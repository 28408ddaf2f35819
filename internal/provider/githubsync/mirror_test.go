package githubsync

import (
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// These functions apply GitHub's translations with package mirror, as packages inbound and outbound do.

// reported is an IssueDelivery or a missedChange.
type reported interface {
	Change(deliveryID string) *mirror.Change
}

// missedChange is a change that no webhook has delivered.
type missedChange struct{ change *mirror.Change }

func (c missedChange) Change(string) *mirror.Change { return c.change }

func Merge(m Mapping, deliveryID string, d reported) tracker.Changer {
	return mirror.Merge(mirror.Mapping(m), d.Change(deliveryID))
}

// Missed returns what deliveries would have reported, had they all arrived. card is nil if there is none.
func Missed(m Mapping, card *tracker.Card, f *Found) (out []reported, err error) {
	found, err := f.mirrored(m)
	if err != nil {
		return nil, err
	}
	for _, c := range mirror.Missed(mirror.Mapping(m), card, found) {
		out = append(out, missedChange{c})
	}
	return out, nil
}

// Unsent returns what GitHub lacks of the card's column and labels. To write a change, apply Sending to the
// card, send the request, and apply Sent or NotSent. Then call Unsent again.
func Unsent(m Mapping, card *tracker.Card) (writes []Write) {
	for _, w := range mirror.Unsent(mirror.Mapping(m), card) {
		writes = append(writes, Write(w))
	}
	return writes
}

// Sending returns the tracker.Changer that notes a write on the card, before the request.
func Sending(m Mapping, w Write, row string, now time.Time) tracker.Changer {
	return mirror.Sending(mirror.Mapping(m), provider.Write(w), row, now)
}

// NotSent returns the tracker.Changer that takes back what Sending has noted.
func NotSent(w Write) tracker.Changer { return mirror.NotSent(provider.Write(w)) }

// Sent returns the tracker.Changer that notes GitHub's response. labels are the issue's, if it has them.
func Sent(m Mapping, w Write, at time.Time, labels []githubapi.Label) tracker.Changer {
	return mirror.Sent(mirror.Mapping(m), provider.Write(w), Written(w, at, labels))
}
