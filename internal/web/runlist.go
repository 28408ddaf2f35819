package web

import (
	"cmp"
	"errors"
	"net/http"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/api/listing"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
)

// runList is the data of the page Runs.
type runList struct {
	listing.Runs
	Filter   filter
	Tabs     []listing.RunState
	Sinces   []option
	Bots     []api.Bot
	Triggers []api.Subscription
	// TriggerOptions has the triggers as a menu calls them.
	TriggerOptions []option
	// Problem says what is wrong with the filter.
	Problem string
}

func (p *Pages) runs(c *call) (*page, error) {
	f := c.filter("state", "bot", "trigger", "card", "since", "all")
	data := &runList{Filter: f, Tabs: listing.RunStates, Sinces: sinces}
	if c.isMember() {
		data.Tabs = memberRunStates(f["state"])
	}
	var err error
	if data.Bots, err = c.bots(); err != nil {
		return nil, err
	}
	if data.Triggers, err = c.triggersByTitle(); err != nil {
		return nil, err
	}
	for i := range data.Triggers {
		data.TriggerOptions = append(data.TriggerOptions, option{data.Triggers[i].Name, c.shownName(&data.Triggers[i])})
	}
	data.Runs, err = listing.ReadRuns(c.Context(), c.api, &listing.RunFilter{
		Tenant: c.Tenant, Bot: f["bot"], Trigger: f["trigger"],
		State: listing.RunStateNamed(f["state"]), Card: f["card"], Since: f["since"], All: f["all"] != "",
		ForMember: c.isMember(), After: c.URL.Query().Get("after"),
	})
	noCard := isStatus(err, http.StatusNotFound) && f["card"] != ""
	if noCard || isStatus(err, http.StatusUnprocessableEntity) {
		rejected, _ := errors.AsType[*client.Error](err)
		data.Problem = refusal(rejected)
		err = nil
	}
	expectCards(c, data.Rows, func(e *api.Effect) string { return e.Card })
	titles := c.titlesOf(data.Triggers)
	for i := range data.Rows {
		e := &data.Rows[i]
		e.Changed = cmp.Or(e.Changed, c.performed(e.Bot, e.Outcome))
		e.Title = rowTitle(e.Title, e.Created, e.EventKind)
		if e.Created != nil {
			e.Card = e.Created.Card
		}
		data.Rows[i] = *titles.inRow(e) // no row links to its trigger or its bot
	}
	return &page{Template: "runs", Title: c.inWords("Runs", "History"), Tab: "runs", Data: data}, err
}

// memberRunStates returns the states in a member's menu. A former address may have chosen another one.
func memberRunStates(chosen string) (states []listing.RunState) {
	for _, s := range []struct {
		key, word string
		always    bool
	}{
		{"done", "Done", true},
		{"failed", "Failed", true},
		{"unclear", "No response", true},
		{"held", "Waiting for you", true},
		{"waiting", "Scheduled", true},
		{"queued", "Queued", false},
		{"running", "Running", false},
		{"asks", "Needs input", false},
	} {
		if state := listing.RunStateNamed(s.key); s.always || s.key == chosen {
			state.Word = s.word
			states = append(states, state)
		}
	}
	return states
}

// Skipped returns the latest times that the chosen trigger's schedule has skipped; nil if there are none. They have no rows.
func (l *runList) Skipped() *lastTime {
	i := slices.IndexFunc(l.Triggers, func(s api.Subscription) bool { return s.Name == l.Filter["trigger"] })
	if i < 0 || l.Triggers[i].Skipped.Why == "" {
		return nil
	}
	return &lastTime{At: l.Triggers[i].Skipped.To, Why: whySkipped(l.Triggers[i].Skipped)}
}

// Changed says what a row's action has changed, in the words of its trigger's log; "" if that is unknown.
func (l *runList) Changed(e api.Effect) string { return deedText(e.Changed, e.Write) }

// Cost returns what a row has cost; "" if that is unknown.
func (l *runList) Cost(e api.Effect) string { return wording.RunCost(e.Run) }

// HasCosts reports whether any row has a cost.
func (l *runList) HasCosts() bool {
	return slices.ContainsFunc(l.Rows, func(e api.Effect) bool { return l.Cost(e) != "" })
}
