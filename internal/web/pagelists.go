package web

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
)

// pageLists has the tenant's lists that a page has read, so that its parts share one read. A list is nil until then.
type pageLists struct {
	boards   []api.Board
	bots     []api.Bot
	triggers []pagedTrigger
}

// pagedTrigger is a trigger with the cursor of its page in the API.
type pagedTrigger struct {
	api.Subscription
	cursor string
}

// pageLists returns those of the page. A call that may change them gets empty ones each time.
func (c *call) pageLists() *pageLists { return cmp.Or(c.lists, &pageLists{}) }

// readOnce returns a copy of a kept list, after reading it if necessary.
func readOnce[T any](kept *[]T, read func() ([]T, error)) ([]T, error) {
	if *kept == nil {
		list, err := read()
		if err != nil {
			return nil, err
		}
		*kept = append([]T{}, list...)
	}
	return slices.Clone(*kept), nil
}

func (c *call) allBoards() ([]api.Board, error) {
	return readOnce(&c.pageLists().boards, func() ([]api.Board, error) { return all[api.Board](c, "boards") })
}

func (c *call) allBots() ([]api.Bot, error) {
	return readOnce(&c.pageLists().bots, func() ([]api.Bot, error) { return all[api.Bot](c, "bots") })
}

// allTriggers includes those that the visitor's pages hide.
func (c *call) allTriggers() ([]api.Subscription, error) {
	paged, err := c.pagedTriggers()
	list := make([]api.Subscription, len(paged))
	for i := range paged {
		list[i] = paged[i].Subscription
	}
	return list, err
}

func (c *call) pagedTriggers() ([]pagedTrigger, error) {
	return readOnce(&c.pageLists().triggers, func() (list []pagedTrigger, _ error) {
		cursor := ""
		for more := true; more; more = cursor != "" {
			var subs api.Page[api.Subscription]
			if _, err := c.api.Get(c.Context(), c.path("subscriptions"), triggerPageAt(cursor), &subs); err != nil {
				return nil, err
			}
			c.foreseeNames(subs.Items)
			for i := range subs.Items {
				list = append(list, pagedTrigger{subs.Items[i], cursor})
			}
			cursor = subs.Next
		}
		return list, nil
	})
}
