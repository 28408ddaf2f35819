package migrate

import (
	"context"
	"encoding/json"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/model/format1"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// eventDoc and rowDoc are documents of either format. They are written back as they are, with the
// fields of format 1 cleared.
type (
	eventDoc struct {
		Key           string        `bson:"_id"`
		V             trigger.Event `bson:",inline"`
		BeforeUnknown bool          `json:"before_unknown,omitempty"`
	}
	rowDoc struct {
		Key      string         `bson:"_id"`
		V        trigger.Effect `bson:",inline"`
		ExpireAt time.Time      `json:"expire_at,omitempty"`
	}
)

// events converts the events that were not converted with their card, because that is gone.
func (m *migration) events(ctx context.Context) error {
	return each(ctx, m, collEvents, bson.M{}, func(t *tenant, raw bson.Raw, doc *eventDoc) error {
		t.loggedEvent(doc)
		return replaceIfChanged(m.writer, collEvents, raw, doc)
	})
}

// rows is events for rows.
func (m *migration) rows(ctx context.Context) error {
	return each(ctx, m, collEffects, bson.M{}, func(t *tenant, raw bson.Raw, doc *rowDoc) error {
		t.row(raw, doc)
		return replaceIfChanged(m.writer, collEffects, raw, doc)
	})
}

func (t *tenant) loggedEvent(doc *eventDoc) {
	t.event(&doc.V, doc.BeforeUnknown)
	doc.BeforeUnknown = false
}

func (t *tenant) event(e *trigger.Event, beforeUnknown bool) {
	t.boardEvent(&e.BoardEvent, beforeUnknown)
	var report trigger.EffectReport
	if json.Unmarshal([]byte(e.Payload), &report) != nil {
		return // only events about rows have a payload
	}
	was := report
	t.refs(&report.Subscription, &report.Bot, &report.Projection)
	if payload, err := json.Marshal(report); err == nil && report != was {
		e.Payload = string(payload)
	}
}

func (t *tenant) boardEvent(e *tracker.BoardEvent, beforeUnknown bool) {
	t.refs(&e.BoardID, &e.Actor.ID, &e.Actor.Via)
	t.cause(e.Cause)
	// In format 1 an unknown earlier state counted as "the conditions held already". A missing one
	// now means a new card, which would fire triggers.
	if beforeUnknown && e.Before == nil && e.After != nil {
		e.Before = new(*e.After)
	}
	for _, s := range []*tracker.Snapshot{e.Before, e.After} {
		if s != nil {
			t.refs(&s.BoardID)
		}
	}
	if e.Card == "" && e.After != nil && e.After.External != nil {
		e.Card = (&tracker.Card{External: e.After.External}).Name()
	}
}

func (t *tenant) cause(c tracker.Cause) {
	for i := range c.Chain {
		t.refs(&c.Chain[i].SubscriptionID)
	}
}

// row converts a row. Its id and the bodies that it has sent never change: a bot that gets the
// launch again must recognize it.
func (t *tenant) row(raw bson.Raw, doc *rowDoc) {
	row := &doc.V
	doc.ExpireAt = time.Time{} // the janitor deletes rows itself now
	t.refs(&row.Lane, &row.SubscriptionID, &row.BotID, &row.ProjectionID)
	if row.Plan != nil {
		t.refs(&row.Plan.BotID)
	}
	beforeUnknown, _ := raw.Lookup("event", "before_unknown").BooleanOK()
	t.event(&row.Event, beforeUnknown)
	if row.State != trigger.StateHeld || row.Reason != "" {
		return
	}
	switch s := t.resources[format1.UUID(row.SubscriptionID)]; {
	case row.EventSeq <= s.Guard.DiscardTo: // a discard had not reached it yet
		row.State = trigger.StateDiscarded
		row.DoneAt = row.UpdatedAt
	case s.PausedBy == trigger.StormGuard:
		row.Reason = trigger.ReasonStorm
	default:
		row.Reason = trigger.ReasonPaused
	}
}
