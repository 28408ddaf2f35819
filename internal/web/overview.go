package web

import (
	"fmt"
	"html/template"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (p *Pages) overviewRoutes() {
	p.get("/w/{tenant}/overview", p.overview)
	p.act("/w/{tenant}/pause", p.pause)
	p.act("/w/{tenant}/resume", p.resume)
}

// overviewData is what the overview shows.
type overviewData struct {
	ops.Overview
	// Queued has the pending launches, and Later those that wait for a time, a blocker or their turn.
	Queued, Later ops.Count
	Pauses        api.PausesPage
	// Paused says that the launches of the workspace are paused as a whole.
	Paused bool
	// Name is the tenant's.
	Name   string
	Sweeps *sweeps
	Day    api.TriggersDay
	Work   *workStats
	Sent   []sentTo
	// Replicas are for admins.
	Replicas []api.Replica
	// TitleOf returns what pages call a paused trigger.
	TitleOf func(name string) string
}

func (p *Pages) overview(c *call) (*page, error) {
	work, err := c.workStats()
	if err != nil {
		return nil, err
	}
	data := &overviewData{Work: work, TitleOf: c.titleOf}
	if data.Sweeps, err = c.sweeps(""); err != nil {
		return nil, err
	}
	if _, err := c.api.Get(c.Context(), c.path("stats", "day"), nil, &data.Day); err != nil {
		return nil, err
	}
	withWeek := url.Values{"week": {strconv.FormatBool(!c.isFetch())}} // a live update leaves it out, like workStats
	if _, err := c.api.Get(c.Context(), c.path("overview"), withWeek, &data.Overview); err != nil {
		return nil, err
	}
	if data.Sent, err = c.sentToBots(data.Week); err != nil {
		return nil, err
	}
	var later api.Page[api.Effect]
	if _, err := c.api.Get(c.Context(), c.path("effects"), url.Values{"state": {string(trigger.StateWaiting)}, "limit": {"100"}}, &later); err != nil {
		return nil, err
	}
	data.Later = ops.Count{N: len(later.Items), AtLeast: later.Next != ""}
	data.Queued = data.Waiting
	for i := range later.Items {
		if e := &later.Items[i]; e.Job().ForBot() && e.Row().AwaitsTurn() { // Waiting has these too
			data.Queued.N = max(0, data.Queued.N-1)
		}
	}
	if _, err := c.api.Get(c.Context(), c.path("pauses"), nil, &data.Pauses); err != nil {
		return nil, err
	}
	data.Paused = slices.ContainsFunc(data.Pauses.Items, func(pause api.Pause) bool { return pause.Scope == scopeTenant })
	data.Name = c.readTenantName()
	if c.Me.Role == trigger.RoleAdmin {
		var replicas api.Page[api.Replica]
		if _, err := c.api.Get(c.Context(), client.Path("replicas"), nil, &replicas); err != nil {
			return nil, err
		}
		data.Replicas = replicas.Items
	}
	return &page{Template: "overview", Title: "Overview", Tab: "overview", Data: data}, nil
}

// Total adds up the last day.
func (o *overviewData) Total() ops.Period { return total(o.Hours) }

// total adds up periods.
func total(periods []ops.Period) (sum ops.Period) {
	for _, p := range periods {
		sum.Launches += p.Launches
		sum.Failed += p.Failed
	}
	return sum
}

// Top returns the most launches of an hour.
func (o *overviewData) Top() int {
	top := 0
	for _, h := range o.Hours {
		top = max(top, h.Launches)
	}
	return top
}

// Chart draws a bar for each hour, with the failures in front.
func (o *overviewData) Chart() template.HTML {
	var b, words strings.Builder
	top := float64(max(o.Top(), 1))
	bar := func(i, n int, class string) {
		if n > 0 {
			fmt.Fprintf(&b, `<path%s d="M%d.1 96v-%.1fh.8V96z"/>`, class, i, max(float64(n)/top*74, 2))
		}
	}
	for i, h := range o.Hours {
		bar(i, h.Launches, "")
		bar(i, h.Failed, ` class="bad"`)
		fmt.Fprintf(&words, " %d", h.Launches)
	}
	return template.HTML(fmt.Sprintf(`<svg viewBox="0 0 %d 96" preserveAspectRatio="none" role="img" aria-label="Launches by hour:%s">%s</svg>`, len(o.Hours), words.String(), b.String())) //nolint:gosec // numbers
}
