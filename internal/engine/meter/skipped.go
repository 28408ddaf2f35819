package meter

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A scheduled time that the limit stops has no row, so its trigger records it. The scheduler does that if the runs are
// already used up. The tail does it for the times whose events take the last runs.

// scheduledTime is one time of a trigger's schedule.
type scheduledTime struct {
	subscriptionID string
	at             time.Time
}

// scheduledTimeOf returns the time to which an event belongs. ok is false for any other event, such as a person's run.
func scheduledTimeOf(e *trigger.Event) (_ scheduledTime, ok bool) {
	if e.Kind != trigger.KindScheduleDue {
		return scheduledTime{}, false
	}
	due := trigger.ScheduleEvent(&trigger.Subscription{ID: e.Fires}, e.At.UTC())
	return scheduledTime{e.Fires, due.At}, strings.HasPrefix(e.EID, due.EID)
}

// Skipping returns a trigger's skipped times after the limit has stopped one more. Consecutive times form one period.
func Skipping(sub *trigger.Subscription, earlier trigger.Skipped, at time.Time) trigger.Skipped {
	if !at.After(earlier.To) {
		return earlier
	}
	skipped := trigger.Skipped{From: at.UTC(), To: at.UTC(), Why: trigger.SkipRunLimit}
	if next := sub.On.Next(earlier.To, 1); earlier.Why == trigger.SkipRunLimit && len(next) > 0 && next[0].Equal(at) {
		skipped.From = earlier.From
	}
	return skipped
}

// recordSkipped stores times on their triggers. It raises the revision, because the scheduler may be about to store a
// schedule that it has read earlier.
func (m *Meter) recordSkipped(ctx context.Context, tenantID string, times []scheduledTime) error {
	for _, due := range times {
		sub, err := m.Store.Subscriptions().Get(ctx, tenantID, due.subscriptionID)
		if errors.Is(err, tracker.ErrNotFound) {
			continue
		}
		if err == nil && due.at.After(sub.Schedule.Skipped.To) {
			sub.Schedule.Skipped = Skipping(sub, sub.Schedule.Skipped, due.at)
			sub.Revision++
			err = m.Store.Subscriptions().Save(ctx, sub)
		}
		if err != nil {
			return fmt.Errorf("record the skipped time of trigger %s: %w", due.subscriptionID, err)
		}
	}
	return nil
}
