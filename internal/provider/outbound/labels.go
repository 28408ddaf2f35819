package outbound

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// labelsMax is how many labels one request adds. The card has to remember each write until its echo has arrived.
const labelsMax = mirror.SentMax * 3 / 4

// LabelAdder is an optional interface of a provider.Writer whose tracker allows few requests.
type LabelAdder interface {
	// AddLabels adds several labels with one request, and returns a result for each.
	AddLabels(ctx context.Context, issue *tracker.External, writes []provider.Write) ([]provider.Written, error)
}

func addsLabel(w provider.Write) bool { return w.Field == provider.WriteLabel && !w.Off }

// companions returns the labels that can share the request for a label: those of this row, and those of the card's
// queued rows that only add labels. A push can fire a dozen triggers, each of which adds one.
func (a *Attempt) companions(ctx context.Context, m mirror.Mapping, card *tracker.Card, first provider.Write) ([]provider.Write, error) {
	if _, ok := a.Writer.(LabelAdder); !ok || !addsLabel(first) || a.singly {
		return nil, nil
	}
	others := slices.DeleteFunc(mirror.Unsent(m, card), func(w provider.Write) bool { return w == first || !addsLabel(w) })
	if len(others) == 0 {
		return nil, nil
	}
	queued, err := a.Store.EffectList(ctx, trigger.EffectQuery{
		TenantID: a.Row.TenantID, CardIDs: []string{card.ID}, States: []trigger.State{trigger.StatePending, trigger.StateClaimed}, Limit: cardRowsMax,
	})
	var added []string
	for i := range queued {
		added = append(added, a.plainAdditions(&queued[i])...)
	}
	others = slices.DeleteFunc(others, func(w provider.Write) bool { return !a.concerns(card, w) && !tracker.ContainsFold(added, w.Value) })
	return others[:min(len(others), labelsMax-1)], err
}

// plainAdditions returns the labels that another row of the lane adds, unless a comment or a check has to precede them.
// A listed row has no snapshots.
func (a *Attempt) plainAdditions(row *trigger.Effect) []string {
	e := &row.Event
	sameLane := row.Job() == trigger.JobWriteBack && row.Lane == a.Row.Lane && row.State.Live()
	if !sameLane || e.Kind != tracker.KindLabeled {
		return nil
	}
	if e.ToColumn != "" || slices.Contains(e.Requires, trigger.FeatureLocks) || a.Hook.Writes.PostsComment(e) {
		return nil
	}
	return e.Added
}

// sendingAll is mirror.Sending for the first write, and for those of the others that can be sent now. It sets noted to them.
func sendingAll(m mirror.Mapping, writes []provider.Write, row string, at time.Time, noted *[]provider.Write) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		*noted = nil
		for i, w := range writes {
			next, _, err := mirror.Sending(m, w, row, at)(card.Clone(), now)
			if err == nil {
				card = next
				*noted = append(*noted, w)
			} else if i == 0 {
				return nil, nil, err
			}
		}
		return card, nil, nil
	}
}

// forEach combines changes that have no events into one.
func forEach(writes []provider.Write, change func(provider.Write) tracker.Changer) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (_ *tracker.Card, _ *tracker.BoardEvent, err error) {
		for _, w := range writes {
			if card, _, err = change(w)(card, now); err != nil {
				return nil, nil, err
			}
		}
		return card, nil, nil
	}
}

// errTogether says that the tracker has rejected several labels together. The attempt then sends each by itself.
var errTogether = errors.New("one of several labels was rejected")

// writeAll sends the request for one change, or for several labels.
func (a *Attempt) writeAll(ctx context.Context, writes []provider.Write) ([]provider.Written, error) {
	adder, ok := a.Writer.(LabelAdder)
	if !ok || len(writes) == 1 {
		written, err := a.write(ctx, writes[0])
		return []provider.Written{written}, err
	}
	written, err := adder.AddLabels(ctx, a.Card.External, writes)
	if IsPermanent(err) {
		a.singly = true
		err = errors.Join(errTogether, err)
	}
	return written, err
}
