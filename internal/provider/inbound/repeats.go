package inbound

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// repeatWindow is for how long equal content counts as a repeat, if its sender gives it no id.
const repeatWindow = 10 * time.Minute

// repeats sends the events of a hook whose ids are hashes of their content (E7, custom events count once).
type repeats struct {
	events engine.Events
	hook   *trigger.Hook
	// sendOnce sends an event unless the log has its id.
	sendOnce sendFunc
}

// isKnown reports whether the result of sending an event says that the log had its id.
func isKnown(sent *trigger.SentEvent, err error) bool {
	return errors.Is(err, trigger.ErrEventIDReused) || (err == nil && sent.Duplicate)
}

// send sends an event, unless an equal one was accepted within repeatWindow. The first has the hash as its id. Each
// later one adds the number of the period of that length in which it arrives, so a retry finds it in two look-ups.
func (r repeats) send(ctx context.Context, event trigger.CustomEvent) (*trigger.SentEvent, error) {
	sent, err := r.sendOnce(event)
	if !isKnown(sent, err) {
		return sent, err
	}
	now := r.events.Store.Now()
	period := now.Unix() / int64(repeatWindow.Seconds())
	hash := event.ID
	for _, id := range []string{hash, fmt.Sprintf("%s@%d", hash, period-1)} {
		at, err := r.events.SentAt(ctx, r.hook.TenantID, r.hook.ID, id)
		if err != nil {
			return nil, err
		}
		if now.Sub(at) < repeatWindow {
			event.ID = id
			return r.sendOnce(event)
		}
	}
	event.ID = fmt.Sprintf("%s@%d", hash, period)
	return r.sendOnce(event)
}
