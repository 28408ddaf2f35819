package closing

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A card ignores a snapshot that is older than its own facts. After a restore of the tracker, it thus keeps labels that
// its issue has lost.

// MissingWarnings returns the labels that a card wrongly takes to be on its issue, if the closing trigger does not hold
// without them. e is as for FindWarnings.
func (r *Review) MissingWarnings(e trigger.Event, card *tracker.Card, h *History) (missing []string) {
	for _, label := range card.Labels {
		_, believed := Issue{Card: card}.labelWrittenAt(label)
		if _, listed := h.Additions[tracker.Fold(label)]; believed && !listed {
			missing = append(missing, label)
		}
	}
	onIssue := card.Clone()
	onIssue.Labels = slices.DeleteFunc(onIssue.Labels, tracker.InFold(missing))
	if len(missing) == 0 || r.Holds(e, onIssue) {
		return nil
	}
	return missing
}

// Holds reports whether a card meets the closing trigger's conditions. e is as for FindWarnings.
func (r *Review) Holds(e trigger.Event, card *tracker.Card) bool {
	e.Body = card.BodyForEvent()
	holds, _ := r.Closer.WithFiles(card).HoldsFor(&e, card.Snapshot()) // a failed evaluation counts as false
	return holds
}

// NoteMissing returns the change after which a card has some labels only on the board. It does nothing unless the card
// still has the revision rev.
func NoteMissing(labels []string, rev int64) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil || card.Rev != rev {
			return nil, nil, nil
		}
		maps.DeleteFunc(card.Upstream.Facts, func(key string, fact tracker.Fact) bool {
			return strings.HasPrefix(key, labelField+"/") && tracker.ContainsFold(labels, fact.Value)
		})
		return card, nil, nil
	}
}
