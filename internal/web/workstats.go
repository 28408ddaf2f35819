package web

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// workStats is the part of the overview that has a period.
type workStats struct {
	ops.WorkStats
	Since string
}

// workStats returns nil if no bot reports its runs. It also does for a live update, which would read months of
// runs every few seconds.
func (c *call) workStats() (*workStats, error) {
	if c.isFetch() {
		return nil, nil
	}
	w := &workStats{Since: cmp.Or(c.URL.Query().Get("since"), "30d")}
	if _, err := c.api.Get(c.Context(), c.path("stats", "bots"), url.Values{"since": {w.Since}}, &w.WorkStats); err != nil || len(w.Bots) == 0 {
		return nil, err
	}
	return w, nil
}

type statsPeriod struct{ Since, Name string }

// Periods returns those that the page offers, and the one in its address.
func (w *workStats) Periods() []statsPeriod {
	periods := []statsPeriod{{"24h", "24 hours"}, {"7d", "7 days"}, {"30d", "30 days"}, {"90d", "90 days"}}
	if slices.ContainsFunc(periods, func(p statsPeriod) bool { return p.Since == w.Since }) {
		return periods
	}
	return append(periods, statsPeriod{w.Since, w.Since})
}

// The heights of bars, in the units of a chart's viewBox. The highest leaves room for its label.
const (
	barHeightMax = 74
	barHeightMin = 2
)

// dayChart has a bar for each day of a period.
type dayChart struct {
	Title, Class string
	// Total and Top are the sum and the highest of the values.
	Total, Top string
	Bars       []dayBar
	// Partial is set if one of the bars is.
	Partial bool
}

type dayBar struct {
	Day, Text string
	Height    float64
	// Partial is set if the value leaves out what is unknown.
	Partial bool
}

// Charts returns that of the merged pull requests, and one for each currency. What nobody has reported gets none.
func (w *workStats) Charts() (charts []dayChart) {
	merged := make([]float64, len(w.Days))
	costs := make(map[string][]float64)
	for i, day := range w.Days {
		merged[i] = float64(day.Merged)
		for _, c := range day.Costs {
			if costs[c.Currency] == nil {
				costs[c.Currency] = make([]float64, len(w.Days))
			}
			costs[c.Currency][i] = c.Cost
		}
	}
	if slices.ContainsFunc(w.Bots, func(b ops.BotStats) bool { return b.Merged != nil && b.Opened+*b.Merged > 0 }) {
		chart := w.chart("Merged pull requests by day", merged, func(n float64) string { return strconv.Itoa(int(n)) })
		chart.Class = "merges"
		charts = append(charts, chart)
	}
	for _, currency := range slices.Sorted(maps.Keys(costs)) {
		charts = append(charts, w.costChart(currency, costs[currency]))
	}
	return charts
}

func (w *workStats) costChart(currency string, costs []float64) dayChart {
	chart := w.chart("Cost by day", costs, func(n float64) string { return wording.Costs(trigger.Cost{Cost: n, Currency: currency}) })
	for i, day := range w.Days {
		if day.CostUnknown == 0 {
			continue
		}
		bar := &chart.Bars[i]
		bar.Partial = true
		chart.Partial = true
		if unknown := "unknown for " + wording.Plural(day.CostUnknown, "run"); costs[i] == 0 {
			bar.Text = unknown
		} else {
			bar.Text += ", and " + unknown
		}
	}
	return chart
}

func (w *workStats) chart(title string, values []float64, text func(float64) string) dayChart {
	top := slices.Max(values)
	chart := dayChart{Title: title, Top: text(top)}
	total := 0.0
	for i, value := range values {
		total += value
		date, _ := time.Parse(time.DateOnly, w.Days[i].Day) // the API has formatted it
		bar := dayBar{Day: date.Format("2 Jan"), Text: text(value)}
		if value > 0 {
			bar.Height = max(value/top*barHeightMax, barHeightMin)
		} else if date.AddDate(0, 0, 1).Before(w.OldestRun) {
			bar.Text = "no run is stored"
		}
		chart.Bars = append(chart.Bars, bar)
	}
	chart.Total = text(total)
	return chart
}
