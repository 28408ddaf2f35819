package web

import (
	"net/url"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/api/listing"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The feed is how triggerd's results reach the application. Members' pages leave it out, and only say when it is late.

// triggers returns the tenant's triggers that the visitor's pages show.
func (c *call) triggers() ([]api.Subscription, error) {
	list, err := c.allTriggers()
	c.known.addTriggers(list...)
	return slices.DeleteFunc(list, func(s api.Subscription) bool { return c.hides(&s) }), err
}

// hides reports whether the visitor's pages leave a trigger out.
func (c *call) hides(s *api.Subscription) bool { return (s.Feed || s.Alerts()) && c.isMember() }

// withoutFeeds removes the launches of the feed and of alerts from a member's list.
func (c *call) withoutFeeds(rows []api.Effect) []api.Effect {
	return slices.DeleteFunc(rows, func(e api.Effect) bool { return listing.IsForApplication(&e) && c.isMember() })
}

// withoutFeedBot removes the feed's bot from a member's list, unless members may use that bot too.
func (c *call) withoutFeedBot(bots []api.Bot) ([]api.Bot, error) {
	if !c.isMember() {
		return bots, nil
	}
	feed, err := c.feed()
	return slices.DeleteFunc(bots, func(b api.Bot) bool { return b.Name == feed.bot && !b.ForMembers }), err
}

// feedState is what members' pages know of a tenant's feed. It is empty if the tenant has none.
type feedState struct {
	bot string
	// late is set if results have not reached the application.
	late   bool
	readAt time.Time
}

const (
	feedStateKeptFor = 10 * time.Second
	feedLateAfter    = time.Minute
	// feedFailureShownFor is how long a launch that has failed for good counts as a problem.
	feedFailureShownFor = 24 * time.Hour
)

// feed returns the state of the tenant's feed. Members share a recent answer.
func (c *call) feed() (feedState, error) {
	if recent, _ := c.feeds.Get(c.Tenant); time.Since(recent.readAt) < feedStateKeptFor {
		return recent, nil
	}
	triggers, err := c.allTriggers()
	at := slices.IndexFunc(triggers, func(s api.Subscription) bool { return s.Feed })
	if err != nil || at < 0 {
		return feedState{}, err
	}
	late, err := c.isLate(triggers[at].Name)
	if err != nil {
		return feedState{}, err
	}
	found := feedState{bot: triggers[at].BotID, late: late, readAt: time.Now()}
	c.feeds.Put(c.Tenant, found, problemsKeptTenants)
	return found, nil
}

// isLate reports whether a feed has a launch that is held, has failed, is being retried, or has waited for long.
func (c *call) isLate(feed string) (bool, error) {
	every := func(api.Effect) bool { return true }
	for _, look := range []struct {
		state trigger.State
		query url.Values
		late  func(api.Effect) bool
	}{
		{trigger.StatePending, url.Values{}, func(e api.Effect) bool { return len(e.Errors) > 0 }},
		{trigger.StatePending, url.Values{"older_than": {feedLateAfter.String()}}, every},
		{trigger.StateHeld, url.Values{}, every},
		{trigger.StateFailed, url.Values{"newer_than": {feedFailureShownFor.String()}}, func(e api.Effect) bool { return e.MadeGoodBy == "" }},
	} {
		look.query.Set("subscription", feed)
		look.query.Set("state", string(look.state))
		look.query.Set("limit", "10")
		var rows api.Page[api.Effect]
		if _, err := c.api.Get(c.Context(), c.path("effects"), look.query, &rows); err != nil {
			return false, err
		}
		if slices.ContainsFunc(rows.Items, look.late) {
			return true, nil
		}
	}
	return false, nil
}
