package api

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// TimelineEntry is a change of a card with the effects that it made.
type TimelineEntry struct {
	ops.TimelineEntry
	Effects []TimelineEffect `json:"effects"`
}

// TimelineEffect is an effect with the short answer to what became of it.
type TimelineEffect struct {
	Effect
	Answer ops.Answer `json:"answer" doc:"docs/reference/explain.md describes each"`
}

func (a *API) registerTimeline(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/cards/{card}/timeline", func(ctx context.Context, in *struct {
		CardInput
		After string `query:"after" maxLength:"500" doc:"the field next of the previous page"`
		Limit int    `query:"limit" minimum:"1" maximum:"50" default:"20"`
	},
	) (*one[Page[TimelineEntry]], error) {
		list := "timeline/" + in.Card
		after, err := readTimelineCursor(list, in.After)
		if err != nil {
			return nil, a.fail(err)
		}
		got, err := a.explainer.Timeline(ctx, in.Tenant, in.Card, after, in.Limit)
		if err == nil && len(got.Entries) == 0 && after == nil {
			// Not found, unless the card exists. A deleted card still has a timeline.
			_, err = a.Board.CardGet(ctx, in.Tenant, in.Card)
		}
		if err != nil {
			return nil, a.fail(err)
		}
		page := Page[TimelineEntry]{Items: []TimelineEntry{}}
		for _, e := range got.Entries {
			item := TimelineEntry{e, []TimelineEffect{}}
			for _, row := range e.Rows {
				item.Effects = append(item.Effects, TimelineEffect{newEffect(row.Effect), row.Answer})
			}
			page.Items = append(page.Items, item)
		}
		if got.Next != nil {
			page.Next = newTimelineCursor(list, got.Next)
		}
		return &one[Page[TimelineEntry]]{page}, nil
	}, named("get-card-timeline", "List what happened to the card, newest first: each change, with its results. A page can be short before the last one."),
		newCallLimit(4, false).apply)
}

func newTimelineCursor(list string, key *ops.TimelineKey) string {
	return newCursor(list, fmt.Sprintf("%d/%d", key.Seq, key.Comments))
}

// readTimelineCursor returns the place in a cursor; nil if the cursor is empty.
func readTimelineCursor(list, cursor string) (*ops.TimelineKey, error) {
	text, err := readCursor(list, cursor)
	if err != nil || text == "" {
		return nil, err
	}
	var key ops.TimelineKey
	if n, err := fmt.Sscanf(text, "%d/%d", &key.Seq, &key.Comments); n != 2 || err != nil || key.Seq <= 0 || key.Comments < 0 || newTimelineCursor(list, &key) != cursor {
		return nil, errCursor()
	}
	return &key, nil
}
