package api

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

type sendEventInput struct {
	TenantInput
	Body trigger.CustomEvent
}

type sendEventOutput struct {
	Status int
	Body   trigger.SentEvent
}

func (a *API) sendEvent(ctx context.Context, in *sendEventInput) (*sendEventOutput, error) {
	sent, err := engine.Events{Store: a.Store, Board: a.Board}.Send(ctx, engine.SendParams{TenantID: in.Tenant, Event: in.Body, Actor: actor(ctx)})
	switch {
	case errors.Is(err, trigger.ErrEventIDReused):
		return nil, huma.Error409Conflict(trigger.ErrEventIDReused.Error())
	case err != nil:
		return nil, a.fail(inBody(err))
	case sent.Duplicate:
		return &sendEventOutput{http.StatusOK, *sent}, nil
	}
	noteChange(ctx, "event", strconv.FormatInt(sent.Seq, 10), nil, sent)
	return &sendEventOutput{http.StatusAccepted, *sent}, nil
}

func (a *API) registerEvents(api *routeTable) {
	onPost(api, "/v1/tenants/{tenant}/events", a.sendEvent,
		named("send-event", "Send a custom event. A repeat gets the status 200 and fires nothing; the same id with other content gets 409."),
		func(o *huma.Operation) {
			o.DefaultStatus = http.StatusAccepted
			o.MaxBodyBytes = 4 * trigger.EventDataMaxBytes // room for indentation
		})

	onGet(api, "/v1/tenants/{tenant}/events", func(ctx context.Context, in *struct {
		TenantInput
		Order string `query:"order" enum:"asc,desc" default:"asc" doc:"desc starts with the newest"`
		After int64  `query:"after" minimum:"0" maximum:"999999999999" default:"0" doc:"only events after this number (seq); with order=desc only those before it"`
		Limit int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
	},
	) (*one[eventPage], error) {
		list := a.eventsUp
		if in.Order == "desc" {
			list = a.eventsDown
		}
		events, next, err := list(ctx, in.Tenant, in.After, in.Limit)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[eventPage]{eventPage{listedEvents(events...), next}}, nil
	}, named("list-events", "List the events in the tenant's log, oldest first by default."))

	onGet(api, "/v1/tenants/{tenant}/events/{seq}", func(ctx context.Context, in *struct {
		TenantInput
		Seq int64 `path:"seq" minimum:"1" maximum:"999999999999"`
	},
	) (*one[trigger.Event], error) {
		events, err := a.Store.EventList(ctx, in.Tenant, in.Seq-1, in.Seq)
		if err == nil && len(events) == 0 {
			err = tracker.ErrNotFound
		}
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[trigger.Event]{events[0]}, nil
	}, named("get-event", "Get an event in the tenant's log."))

	onGet(api, "/v1/tenants/{tenant}/cards/{card}/events", func(ctx context.Context, in *struct {
		CardInput
		After string `query:"after" maxLength:"500" doc:"the field next of the previous page"`
		Limit int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
	},
	) (*one[Page[trigger.Event]], error) {
		before, err := readSeqCursor("events/"+in.Card, in.After)
		if err != nil {
			return nil, a.fail(err)
		}
		if before == 0 {
			before, err = a.nextSeq(ctx, in.Tenant)
		}
		var events []trigger.Event
		var next int64
		if err == nil {
			events, next, err = readPage(before, in.Limit, seqOf, func(before int64, n int) ([]trigger.Event, int64, error) {
				found, err := a.Store.EventListByCard(ctx, in.Tenant, in.Card, before, n+1)
				found, next := firstOf(found, n, seqOf)
				return found, next, err
			})
		}
		if err == nil && len(events) == 0 && in.After == "" {
			// Not found, unless the card exists. A deleted card still has events in the log.
			_, err = a.Board.CardGet(ctx, in.Tenant, in.Card)
		}
		if err != nil {
			return nil, a.fail(err)
		}
		page := Page[trigger.Event]{Items: listedEvents(events...)}
		if next > 0 {
			page.Next = newCursor("events/"+in.Card, strconv.FormatInt(next, 10))
		}
		return &one[Page[trigger.Event]]{page}, nil
	}, named("list-card-events", "List the card's events in the log, newest first."))
}

// listedEvents returns events as lists and streams show them: without the text of comments.
func listedEvents(events ...trigger.Event) []trigger.Event {
	for i := range events {
		events[i].Comment = nil
	}
	return events
}

func seqOf(e *trigger.Event) int64 { return e.Seq }

// eventsUp returns the events after a seq, oldest first, and where to go on.
func (a *API) eventsUp(ctx context.Context, tenantID string, after int64, limit int) ([]trigger.Event, int64, error) {
	end, err := a.nextSeq(ctx, tenantID)
	if err != nil {
		return nil, 0, err
	}
	return readPage(after, limit, seqOf, func(after int64, n int) (events []trigger.Event, next int64, err error) {
		// A short page need not be the last one: holes and deleted events have a seq, too.
		upTo := after + int64(n)
		if upTo+1 < end {
			next = upTo
		}
		events, err = a.Store.EventList(ctx, tenantID, after, upTo)
		return events, next, err
	})
}

// eventsDown returns the events before a seq, or the latest if it is 0, newest first, and where to go
// on.
func (a *API) eventsDown(ctx context.Context, tenantID string, before int64, limit int) ([]trigger.Event, int64, error) {
	end, err := a.nextSeq(ctx, tenantID)
	if err != nil {
		return nil, 0, err
	}
	if before == 0 || before > end {
		before = end
	}
	// Old events are deleted, so the first one may be well above 1.
	oldest, err := a.Store.EventRefs(ctx, tenantID, 0, before-1, 1)
	if err != nil {
		return nil, 0, err
	}
	return readPage(before, limit, seqOf, func(before int64, n int) (events []trigger.Event, next int64, err error) {
		first := max(before-int64(n), 1)
		if len(oldest) > 0 && oldest[0].Seq < first {
			next = first
		}
		events, err = a.Store.EventList(ctx, tenantID, first-1, before-1)
		slices.Reverse(events)
		return events, next, err
	})
}

// nextSeq returns the seq after the latest in the tenant's log.
func (a *API) nextSeq(ctx context.Context, tenantID string) (int64, error) {
	head, err := a.Store.HeadGet(ctx, tenantID)
	if errors.Is(err, tracker.ErrNotFound) {
		return 1, nil
	}
	if err != nil {
		return 0, err
	}
	return head.Seq + 1, nil
}

// eventPage is a page of the log.
type eventPage struct {
	Items []trigger.Event `json:"items"`
	// Next is the value of after for the next page; absent on the last page.
	Next int64 `json:"next,omitempty"`
}
