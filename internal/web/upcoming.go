package web

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// upcomingTime is how long the page asks for further cards.
	upcomingTime = 20 * time.Second
	// upcomingList is how many cards the page lists at first.
	upcomingList = 200
	// cardPlanDays is how far ahead a card's page and a template look.
	cardPlanDays = 90
	// cardPlanWait is how long those pages wait for their plan.
	cardPlanWait = 3 * time.Second
)

func (p *Pages) upcomingRoutes() { p.form("/w/{tenant}/upcoming", p.upcoming, p.addExample) }

// upcomingPage is the data of the page with the plan.
type upcomingPage struct {
	*plan.Plan
	Filter filter
	// Problem says why there is no plan.
	Problem string
	// Continued is set if an earlier page has covered some cards.
	Continued bool
	// Today is the start of the plan's first day, in the reader's zone.
	Today time.Time
	// Example is the name of the example's board, if the tenant has the example.
	Example string
	// OffersExample is set if an empty plan has the button that adds the example.
	OffersExample bool

	Kinds                      []stepKind
	Periods                    []period
	Horizons, Boards, Triggers []option

	// Headline sums up the steps that pass the filter.
	Headline string
	Chart    upcomingChart
	Rows     []upcomingRow
	// More is how many further cards pass the filter.
	More int
}

// stepKind is a tab of the list.
type stepKind struct {
	option
	has   func(*plan.CardStep) bool
	Cards int
}

// ForMembers is the tab's text in a member's words.
func (k stepKind) ForMembers() string {
	return cmp.Or(map[string]string{"launches": "Requests", "stuck": "Waiting or failing"}[k.Value], k.Text)
}

func stepKinds() []stepKind {
	return []stepKind{
		{option: option{"", "All"}, has: func(*plan.CardStep) bool { return true }},
		{option: option{"closes", "Closes"}, has: closes},
		{option: option{"locks", "Locks"}, has: func(s *plan.CardStep) bool { return s.Locks }},
		{option: option{"launches", "Launches"}, has: func(s *plan.CardStep) bool { return s.Launch != "" }},
		{option: option{"stuck", "Held or failing"}, has: func(s *plan.CardStep) bool { return s.Hold != "" || s.Error != "" }},
	}
}

func closes(s *plan.CardStep) bool { return s.Closes || s.MayClose || s.Finishes }

// period is some days of the plan.
type period struct {
	option
	from, until time.Time
}

// periodsFrom returns the periods of the menu, and the chosen day if there is one. A week begins on Monday.
func periodsFrom(today time.Time, chosen string) []period {
	monday := today.AddDate(0, 0, 7-(int(today.Weekday())+6)%7)
	periods := []period{
		{option{"", "Any day"}, today, today.AddDate(0, 0, plan.DaysMax+2)},
		{option{"this-week", "This week"}, today, monday},
		{option{"next-week", "Next week"}, monday, monday.AddDate(0, 0, 7)},
	}
	if day, err := time.ParseInLocation(time.DateOnly, chosen, today.Location()); err == nil {
		periods = append(periods, period{option{chosen, day.Format(dayFormat)}, day, day.AddDate(0, 0, 1)})
	}
	return periods
}

// upcomingRow is a card with its steps.
type upcomingRow struct {
	*plan.CardPlan
	Runs []plan.Run
}

// planPage requests one page of a plan.
func (c *call) planPage(ctx context.Context, body plan.Request, next string) (*plan.Plan, error) {
	request := client.Request{Method: http.MethodPost, Path: c.path("plan"), Body: body, Reads: true}
	if next != "" {
		request.Query = url.Values{"continue": {next}}
	}
	var out plan.Plan
	_, err := c.api.Do(ctx, request, &out)
	return &out, err
}

// quickPlan returns a plan for a page that has to open without it, or nil.
func (c *call) quickPlan(body plan.Request) *plan.Plan {
	ctx, cancel := context.WithTimeout(c.Context(), cardPlanWait)
	defer cancel()
	body.Days = cardPlanDays
	out, err := c.planPage(ctx, body, "")
	if err != nil || out.Next != "" {
		return nil
	}
	return out
}

func (p *Pages) upcoming(c *call) (*page, error) {
	d := &upcomingPage{Plan: &plan.Plan{}, Filter: c.filter("days", "board", "card", "trigger", "show", "when", "zone")}
	pg := &page{Template: "upcoming", Title: "Upcoming", Tab: "upcoming", Data: d}
	err := d.readPlan(c)
	if refused, ok := errors.AsType[*client.Error](err); ok && refused.Status == http.StatusUnprocessableEntity {
		d.Problem = refusal(refused)
		pg.Status = refused.Status
		return pg, nil
	}
	if err != nil {
		return nil, err
	}
	zone, err := cron.Zone(cmp.Or(d.Filter["zone"], "UTC"))
	if err != nil {
		zone = time.UTC
	}
	year, month, day := d.From.In(zone).Date()
	d.Today = time.Date(year, month, day, 0, 0, 0, 0, zone)
	d.selectCards(c.isMember())
	if !c.URL.Query().Has("all") && len(d.Rows) > upcomingList {
		d.More = len(d.Rows) - upcomingList
		d.Rows = d.Rows[:upcomingList]
	}
	expectCards(c, d.Rows, func(row *upcomingRow) string { return row.Name })
	return pg, d.readMenus(c)
}

func (d *upcomingPage) readPlan(c *call) error {
	days, _ := strconv.Atoi(d.Filter["days"]) // anything else gives the default
	body := plan.Request{Days: days, Board: d.Filter["board"], Card: d.Filter["card"]}
	d.Continued = c.URL.Query().Has("after")
	began := time.Now()
	for next := c.URL.Query().Get("after"); ; next = d.Next {
		part, err := c.planPage(c.Context(), body, next)
		if err != nil {
			return err
		}
		d.Add(part)
		if d.Next == "" || time.Since(began) > upcomingTime {
			d.Finish()
			return nil
		}
	}
}

func (d *upcomingPage) readMenus(c *call) error {
	for _, days := range slices.Compact(slices.Sorted(slices.Values([]int{plan.DaysDefault, 60, cardPlanDays, 180, plan.DaysMax, d.Days}))) {
		d.Horizons = append(d.Horizons, option{strconv.Itoa(days), "Next " + wording.Plural(days, "day")})
	}
	boards, err := c.boards()
	if err != nil {
		return err
	}
	d.Boards = boardOptions(boards)
	triggers, err := c.triggersByTitle()
	for i := range triggers {
		d.Triggers = append(d.Triggers, option{triggers[i].Name, c.shownName(&triggers[i])})
	}
	d.findExample(c, triggers)
	return err
}

// selectCards applies the filter to the headline, the tabs, the chart and the list. The chart keeps all days.
func (d *upcomingPage) selectCards(forMembers bool) {
	d.Kinds = stepKinds()
	d.Periods = periodsFrom(d.Today, d.Filter["when"])
	shown := max(0, slices.IndexFunc(d.Kinds, func(k stepKind) bool { return k.Value == d.Filter["show"] }))
	when := d.Periods[max(0, slices.IndexFunc(d.Periods, func(p period) bool { return p.Value == d.Filter["when"] }))]
	ofKind := func(kind int, s *plan.CardStep) bool {
		return d.Kinds[kind].has(s) && cmp.Or(d.Filter["trigger"], s.Trigger) == s.Trigger
	}
	for i := range d.Cards {
		card := &d.Cards[i]
		for kind := range d.Kinds {
			passes := slices.ContainsFunc(card.Steps, func(s plan.CardStep) bool { return ofKind(kind, &s) && when.has(s.At) })
			onlyCut := kind == 0 && len(card.Steps) == 0
			if !passes && !onlyCut {
				continue
			}
			d.Kinds[kind].Cards++
			if kind == shown {
				d.Rows = append(d.Rows, upcomingRow{card, plan.Runs(card.Steps)})
			}
		}
	}
	days := ""
	if when.Value != "" {
		days = when.Text
	}
	d.Headline = d.SummaryOf(func(s *plan.CardStep) bool { return ofKind(shown, s) && when.has(s.At) }, days, forMembers)
	d.Chart = newUpcomingChart(d.Plan, d.Today, when, func(s *plan.CardStep) bool { return ofKind(shown, s) })
}

func (p period) has(at time.Time) bool { return !at.Before(p.from) && at.Before(p.until) }

const dayFormat = "Mon 2 Jan"

// Day words the day of a time, in the reader's zone.
func (d *upcomingPage) Day(at time.Time) string {
	if at = at.In(d.Today.Location()); at.Year() != d.Today.Year() {
		return at.Format("2 Jan 2006")
	}
	return at.Format(dayFormat)
}

// Clock words the time of day, in the reader's zone.
func (d *upcomingPage) Clock(at time.Time) string { return at.In(d.Today.Location()).Format("15:04") }

// nextSteps is what a card's page shows of the plan.
type nextSteps struct {
	// Plan is nil if it could not be made in time.
	*plan.Plan
	Runs []plan.Run
	Cut  string
}

// readNext plans the card, if a trigger can act without a change of it.
func (d *cardPage) readNext(c *call) error {
	if !slices.ContainsFunc(d.triggers, func(s api.Subscription) bool { return !s.Disabled && actsByTime(&s.SubscriptionSpec) }) {
		return nil
	}
	next := &nextSteps{Plan: c.quickPlan(plan.Request{Card: d.ID})}
	switch {
	case next.Plan == nil:
	case len(next.Cards) > 0:
		card := &next.Cards[0]
		next.Runs = plan.Runs(card.Steps)
		next.Cut = card.Cut
		next.Paused = slices.DeleteFunc(next.Paused, func(name string) bool {
			return !slices.ContainsFunc(card.Steps, func(s plan.CardStep) bool { return s.Trigger == name })
		})
	case len(next.Incomplete) == 0:
		return nil
	}
	d.Upcoming = next
	return nil
}

func actsByTime(s *trigger.SubscriptionSpec) bool { return s.Timed() || (s.Sweeps() && !s.Digest) }

// PlanNotes returns a plan's notes with the names that the visitor knows.
func (v *view) PlanNotes(p *plan.Plan) []string {
	return p.NotesNaming(v.Called(), v.call.cardName)
}

// StepText returns a step's text with the names that the visitor knows.
func (v *view) StepText(s plan.CardStep) string { return s.TextNaming(v.Called()) }

// TriggerTitle returns what pages call a trigger.
func (d *cardPage) TriggerTitle(name string) string { return d.titles.of(name) }

// readPlan plans the board as if the template were added, if that has a timer or a sweep.
func (d *templatePage) readPlan(c *call) error {
	if !slices.ContainsFunc(d.Triggers, func(s apply.Subscription) bool { return actsByTime(&s.SubscriptionSpec) }) {
		return nil
	}
	if d.PlanPending = !c.wantsForecast(); d.PlanPending {
		return nil
	}
	parts := []string{"triggers:"}
	for _, s := range d.Triggers {
		s.SubscriptionSpec = *d.NotPlanned.checkable(s.SubscriptionSpec)
		text, err := s.YAML()
		if err != nil {
			return err
		}
		parts = append(parts, text)
	}
	d.Plan = c.quickPlan(plan.Request{File: strings.Join(parts, "\n"), Board: d.Board})
	return nil
}
