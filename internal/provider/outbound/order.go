package outbound

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// bulkWritesFor is how long after a bulk change of a card its write may still be pending.
	bulkWritesFor = 3 * duration.Day
	// cardRowsMax is how many of a card's unfinished rows are searched for such writes.
	cardRowsMax = 200
	// commentPatience is how long labels wait for a comment that keeps failing.
	commentPatience = time.Minute
)

// commentsFirst reports whether the row's comment precedes its other changes. Other programs, such as actions/stale,
// take a comment after a label for a person's reply.
func (a *Attempt) commentsFirst() bool {
	e := &a.Row.Event
	if e.Action == nil || a.moved() {
		return false
	}
	return slices.ContainsFunc(e.After.Labels, func(label string) bool { return !e.Before.HasLabel(label) })
}

// holdsLabels reports whether the labels wait for the retry of a comment. err is the comment's, and may be nil.
func (a *Attempt) holdsLabels(err error) bool {
	failure, ok := errors.AsType[*trigger.LaunchError](err)
	switch {
	case !ok || failure.Busy:
		return err != nil
	case failure.Permanent && failure.Status != http.StatusNotFound:
		return false
	}
	return a.Row.FailingSince.IsZero() || a.Store.Now().Sub(a.Row.FailingSince) < commentPatience
}

// awaitBulkWrites keeps the order of the writes to one issue (W31, people go first). It makes the card's earlier bulk
// writes ordinary, and returns an error that is Busy until they have ended or failed.
func (a *Attempt) awaitBulkWrites(ctx context.Context) error {
	now := a.Store.Now()
	if a.Card == nil || now.Sub(a.Card.BulkAt) > bulkWritesFor || bulkwork.IsLane(a.Row.Lane) {
		return nil
	}
	earlier, err := a.Store.EffectList(ctx, trigger.EffectQuery{
		TenantID: a.Row.TenantID, CardIDs: []string{a.Row.CardID}, States: []trigger.State{trigger.StatePending, trigger.StateClaimed},
		Newest: true, AfterID: a.Row.ID, Limit: cardRowsMax,
	}.Select(trigger.ViewStatus))
	earlier = slices.DeleteFunc(earlier, func(row trigger.Effect) bool {
		isBulkWrite := row.Bulk && row.Job() == trigger.JobWriteBack && row.HookID == a.Row.HookID
		return !isBulkWrite || !row.State.Live() || !row.FailingSince.IsZero()
	})
	if err != nil || len(earlier) == 0 {
		return err
	}
	wait := time.Second
	var slow []trigger.Effect
	for i := range earlier {
		switch row := &earlier[i]; {
		case row.State == trigger.StateClaimed:
		case bulkwork.IsLane(row.Lane):
			slow = append(slow, *row)
		default:
			wait = max(wait, row.NotBefore.Sub(now))
		}
	}
	// The settle of this attempt marks the lane.
	if _, err := a.Store.EffectUpdateMany(ctx, slow, trigger.DueStep(now).InLane(a.Row.Lane)); err != nil {
		return err
	}
	return pace.Busy(wait, "an earlier write to the issue comes first")
}
