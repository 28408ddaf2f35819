package inbound

import (
	"context"
	"errors"
	"net/http"

	"golang.org/x/sync/errgroup"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// eventsAtOnce is how many events of one delivery are appended concurrently, so that they share writes.
const eventsAtOnce = 32

// sendResult is the result of sending one event.
type sendResult struct {
	sent *trigger.SentEvent
	err  error
}

// The ranks of results. The highest among a delivery's events decides the response, so that the sender
// repeats the request after a temporary failure.
const (
	rankDuplicate = iota
	rankAccepted
	rankRejected
	rankFailed
)

func (r sendResult) rank() int {
	_, invalid := errors.AsType[*tracker.FieldError](r.err)
	switch {
	case invalid, errors.Is(r.err, trigger.ErrEventIDReused):
		return rankRejected
	case r.err != nil:
		return rankFailed
	case !r.sent.Duplicate:
		return rankAccepted
	}
	return rankDuplicate
}

// sendCustom appends a delivery's custom events. The delivery needs no receipt, because the log recognizes a repeat.
func (h *Handler) sendCustom(ctx context.Context, d *Request, c *provider.Custom) (*Answer, error) {
	events := c.Each
	if events == nil {
		events = []trigger.CustomEvent{c.Event}
	}
	results := h.sendAll(ctx, d.Hook, c, events)
	decisive := 0
	for i := range results {
		if results[i].rank() > results[decisive].rank() {
			decisive = i
		}
	}
	d.ID = events[decisive].ID
	d.Event = string(events[decisive].Kind)
	sent, err := results[decisive].sent, results[decisive].err
	switch field, invalid := errors.AsType[*tracker.FieldError](err); {
	case errors.Is(err, trigger.ErrEventUnwanted):
		return Ignored(err.Error())
	case invalid:
		d.Event = knownKind(events[decisive].Kind)
		return nil, &Rejection{Status: http.StatusUnprocessableEntity, Why: "the event is not valid", Field: field}
	case errors.Is(err, trigger.ErrEventIDReused):
		return nil, &Rejection{Status: http.StatusConflict, Why: err.Error()}
	case err != nil:
		return nil, d.NotStored(err)
	case c.Invalid != nil:
		d.ID = ""
		d.Event = ""
		return nil, c.Invalid
	}
	answer := &Answer{Status: trigger.DeliveryAccepted, CardID: sent.CardID, Event: d.Event, Seq: sent.Seq}
	if sent.Duplicate {
		answer.Status = "duplicate"
	}
	return answer, nil
}

// knownKind returns a kind if it is valid. No later delivery can be accepted with an invalid one.
func knownKind(kind tracker.Kind) string {
	if trigger.IsCustomKind(kind) {
		return string(kind)
	}
	return ""
}

// sendAll appends the events of a delivery. Those that name the same card keep their order.
func (h *Handler) sendAll(ctx context.Context, hook *trigger.Hook, c *provider.Custom, events []trigger.CustomEvent) []sendResult {
	byCard := make(map[string][]int)
	for i := range events {
		byCard[events[i].Card] = append(byCard[events[i].Card], i)
	}
	results := make([]sendResult, len(events))
	var senders errgroup.Group
	senders.SetLimit(eventsAtOnce)
	for i := range events {
		ofCard := byCard[events[i].Card]
		if ofCard[0] != i {
			continue
		}
		senders.Go(func() error {
			err := task.Run(nil, func() error { return h.sendForCard(ctx, hook, c, events, ofCard, results) })
			for _, j := range ofCard {
				if err != nil {
					results[j] = sendResult{err: err}
				}
			}
			return nil
		})
	}
	_ = senders.Wait() // the errors are in results
	return results
}

// sendForCard appends the events at the indexes, which name the same card, and sets their results. It stops at a
// temporary failure, which later events must not overtake.
func (h *Handler) sendForCard(ctx context.Context, hook *trigger.Hook, c *provider.Custom, events []trigger.CustomEvent, indexes []int, results []sendResult) error {
	log := engine.Events{Store: h.Store, Board: h.Board}
	sendOnce := func(event trigger.CustomEvent) (*trigger.SentEvent, error) {
		return log.Send(ctx, engine.SendParams{
			TenantID: hook.TenantID, Event: event, Actor: c.Actor, Scope: hook.ID, CardOptional: true, OnlyIfWanted: c.OnlyIfWanted,
			Comment: c.Comment, CommentID: "webhook-" + digest([]byte(hook.ID + "/" + event.ID))[:24],
		})
	}
	send := sendOnce
	if c.Hashed {
		recent := repeats{events: log, hook: hook, sendOnce: sendOnce}
		send = func(event trigger.CustomEvent) (*trigger.SentEvent, error) { return recent.send(ctx, event) }
	}
	sendEach := func(send sendFunc) error {
		for _, i := range indexes {
			results[i].sent, results[i].err = send(events[i])
			if results[i].rank() == rankFailed {
				return results[i].err
			}
		}
		return nil
	}
	link := events[indexes[0]].Card
	if c.Request == "" || link == "" {
		return sendEach(send)
	}
	r, err := readRecurrence(ctx, h.Store, hook.TenantID, link, c.Request)
	if err != nil {
		return err
	}
	err = sendEach(func(event trigger.CustomEvent) (*trigger.SentEvent, error) { return r.send(event, sendOnce, send) })
	return errors.Join(err, r.save(ctx))
}
