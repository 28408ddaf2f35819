package web

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// coversExistingCards reports whether a trigger fires without a new change of a card.
func coversExistingCards(s *trigger.SubscriptionSpec) bool {
	return s.Type().Timed() || s.Type().Scheduled()
}

// offersRun reports whether cards can already be as a trigger's event leaves them, without firing the trigger.
func offersRun(s *trigger.SubscriptionSpec) bool {
	return !coversExistingCards(s) && match.Stored(&trigger.Subscription{SubscriptionSpec: *s}).ImpliesState()
}

// matching returns the cards that a run for all cards would cover now.
func (c *call) matching(name string) (cards ops.Matching, err error) {
	_, err = c.api.Get(c.Context(), c.path("subscriptions", name, "cards"), url.Values{"all": {strconv.FormatBool(c.wantsAll())}}, &cards)
	return cards, err
}

// countMatching returns for how many of them a run would do something, or 0 if the trigger can't be run for all cards.
func (c *call) countMatching(name string) int {
	cards, _ := c.matching(name)
	return cards.Changing()
}

// runOffer offers to run a trigger that was just saved for the cards that already match.
type runOffer struct {
	// Name is what pages call the trigger.
	Name, Link string
	Cards      int
}

// offerQuery returns the query with which the page after a save makes that offer, if there is one to make.
func (c *call) offerQuery(s *api.Subscription) string {
	if !offersRun(&s.SubscriptionSpec) || c.countMatching(s.Name) == 0 {
		return ""
	}
	return "?saved=" + s.Name
}

// runOffer returns the offer that the page's query asks for. It has no cards if there is none.
func (c *call) runOffer() runOffer {
	name := c.URL.Query().Get("saved")
	if name == "" || !c.canEdit() {
		return runOffer{}
	}
	return runOffer{c.mentionOf(name), c.to("triggers", name, "run-all"), c.countMatching(name)}
}

// runAllPage is the data of the page that asks before a trigger runs for all matching cards.
type runAllPage struct {
	would
	Name, Does string
	// Idle is how long a card must have been inactive.
	Idle string
	// Refusal says why the trigger can't run so.
	Refusal string
	// Waits says which pause would keep the run waiting.
	Waits string
}

// Shown implements preview.
func (d *runAllPage) Shown() string {
	var cards []string
	for i := range d.Matching.Cards {
		cards = append(cards, d.Matching.Cards[i].ID)
	}
	slices.Sort(cards)
	return textKey(fmt.Sprint(d.Does, d.Matching.Total, d.Matching.Unchanged, cards))
}

func (p *Pages) runAllAsk(c *call) (*page, error) {
	if !c.canEdit() {
		return readOnly(), nil
	}
	var s api.Subscription
	if _, err := c.api.Get(c.Context(), c.path("subscriptions", c.PathValue("name")), nil, &s); err != nil {
		return nil, err
	}
	words, err := c.vocabulary()
	if err != nil {
		return nil, err
	}
	d := &runAllPage{Name: c.shownName(&s), Idle: s.Idle, Does: words.Rule(&s.SubscriptionSpec).Effect().String()}
	cards, err := c.matching(s.Name)
	if refused, ok := errors.AsType[*client.Error](err); ok && refused.Status < http.StatusInternalServerError {
		d.Refusal = refusal(refused)
	} else if err != nil {
		return nil, err
	}
	d.All = c.wantsAll()
	d.Waits = c.whyRunWaits(&s, true)
	d.listMatching(c, &cards)
	return &page{Template: "run-all", Title: "Run " + d.Name, Tab: "triggers", Main: "page narrow", Data: d}, nil
}

func (p *Pages) runAll(c *call) (string, error) {
	name := c.PathValue("name")
	var s api.Subscription
	if _, err := c.api.Get(c.Context(), c.path("subscriptions", name), nil, &s); err != nil {
		return "", err
	}
	before, _ := c.matching(name) // the run reports the same error
	var started api.RunStarted
	if err := c.api.Create(c.Context(), c.path("subscriptions", name, "run"), api.RunBody{All: true}, &started); err != nil {
		return "", err
	}
	run := c.mentionOf(name)
	if started.Cards != nil {
		run += " for " + wording.Plural(max(0, *started.Cards-before.Unchanged), "card")
	}
	c.say("Running " + run + ".")
	if why := c.whyRunWaits(&s, true); why != "" {
		c.say("The run of " + run + " waits, because " + why + ".")
	}
	if c.isMember() {
		return c.to("triggers", name), nil
	}
	return c.to("overview"), nil
}
