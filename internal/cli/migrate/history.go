package migrate

import (
	"cmp"
	"context"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var bySeq = bson.D{{Key: "seq", Value: 1}}

// history reconstructs a card's labelings from its events. Format 1 knew only whether a card had a
// label. Now each time that a label is set can be consumed once, and is identified by the card's
// revision. Labels that are older than the log get the revision 0.
type history struct {
	card *tracker.Card
	set  map[string][]tracker.Labeling // by folded label, oldest first
	used []tracker.Labeling
}

// history converts a card's events and rows, which need its name and labelings, and gives the card
// its labelings.
func (m *migration) history(ctx context.Context, t *tenant, c *tracker.Card, old *oldCard) error {
	h := &history{card: c, set: map[string][]tracker.Labeling{}}
	err := stream(ctx, m.db.Collection(collEvents), bson.M{"tenant_id": t.id, "card_id": c.ID}, bySeq, func(raw bson.Raw, doc *eventDoc) error {
		t.loggedEvent(doc)
		if doc.V.Source == trigger.SourceBoard {
			h.observe(&doc.V.BoardEvent)
		}
		h.annotate(&doc.V.BoardEvent)
		if err := replaceIfChanged(m.writer, collEvents, raw, doc); err != nil {
			return err
		}
		return m.writer.flushIfFull(ctx)
	}, nil)
	if err != nil {
		return err
	}
	for i := range c.Pending {
		h.observe(&c.Pending[i])
		h.annotate(&c.Pending[i])
	}
	consumers := map[string]bool{} // the row may not know yet that it has consumed a label
	for _, entry := range old.Consumed {
		consumers[entry.EffectID] = true
	}
	ofCard := bson.M{"tenant_id": t.id, "card_id": c.ID, "event_seq": bson.M{"$exists": true}}
	err = stream(ctx, m.db.Collection(collEffects), ofCard, bson.D{{Key: "event_seq", Value: 1}}, func(raw bson.Raw, doc *rowDoc) error {
		t.row(raw, doc)
		h.annotate(&doc.V.Event.BoardEvent)
		if doc.V.ConsumeMarked || consumers[doc.Key] {
			h.consumed(doc.Key, &doc.V)
		}
		if err := replaceIfChanged(m.writer, collEffects, raw, doc); err != nil {
			return err
		}
		return m.writer.flushIfFull(ctx)
	}, nil)
	c.Labelings = h.labelings(old.Stamps)
	return err
}

// observe records the labels that an event has set.
func (h *history) observe(e *tracker.BoardEvent) {
	if e.After == nil || e.After.Incarnation != h.card.Incarnation {
		return
	}
	for _, label := range e.After.Labels {
		if e.Before == nil || !e.Before.HasLabel(label) {
			f := tracker.Fold(label)
			h.set[f] = append(h.set[f], tracker.Labeling{Label: f, Rev: e.After.Rev, At: e.At})
		}
	}
}

// at returns the latest labeling of a label up to a revision of the card.
func (h *history) at(label string, rev int64) tracker.Labeling {
	f := tracker.Fold(label)
	for _, l := range slices.Backward(h.set[f]) {
		if l.Rev <= rev {
			return l
		}
	}
	return tracker.Labeling{Label: f, At: h.card.CreatedAt}
}

// annotate gives an event the card's name, and its snapshots their labels' revisions.
func (h *history) annotate(e *tracker.BoardEvent) {
	for _, s := range []*tracker.Snapshot{e.Before, e.After} {
		if s == nil || s.Incarnation != h.card.Incarnation {
			continue
		}
		e.Card = cmp.Or(e.Card, h.card.Name())
		s.LabelRevs = nil
		for _, label := range s.Labels {
			s.LabelRevs = append(s.LabelRevs, h.at(label, s.Rev).Rev)
		}
	}
}

// consumed records the labelings that a row has consumed.
func (h *history) consumed(rowID string, row *trigger.Effect) {
	s := row.Event.After
	if s == nil || s.Incarnation != h.card.Incarnation {
		return
	}
	for _, label := range row.Consume {
		if s.HasLabel(label) {
			h.use(h.at(label, s.Rev), rowID)
		}
	}
}

// use records that a row has consumed a labeling, unless another one has.
func (h *history) use(l tracker.Labeling, rowID string) {
	if !slices.ContainsFunc(h.used, func(u tracker.Labeling) bool { return u.Label == l.Label && u.Rev == l.Rev }) {
		l.UsedBy = rowID
		h.used = append(h.used, l)
	}
}

// labelings returns the card's Labelings: the latest consumed ones, and those of its labels.
func (h *history) labelings(s *stamps) []tracker.Labeling {
	// A row of format 1 consumed whatever the card had by then, which may have been set after its event.
	for _, l := range s.Labels {
		if l.SpentBy != "" {
			h.use(h.at(l.Label, h.card.Rev), l.SpentBy)
		}
	}
	var on []tracker.Labeling
	for _, label := range h.card.Labels {
		l := h.at(label, h.card.Rev)
		on = append(on, l)
		// Without the events in between, a consumed labeling looks like the present one.
		h.used = slices.DeleteFunc(h.used, func(u tracker.Labeling) bool { return u.Label == l.Label && u.Rev == l.Rev })
	}
	all := slices.Concat(h.used[max(0, len(h.used)-tracker.LabelingsKept):], on)
	slices.SortStableFunc(all, func(a, b tracker.Labeling) int { return cmp.Compare(a.Rev, b.Rev) })
	return all
}
