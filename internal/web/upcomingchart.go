package web

import (
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/rule/wording"
)

// upcomingChartHeight is that of the chart's viewBox.
const upcomingChartHeight = 96.0

// upcomingChart counts the cards with steps, by day.
type upcomingChart struct {
	Bars []upcomingBar
	// Top is the number of cards of the highest bar.
	Top int
}

// upcomingBar is one day. Closings are a part of Cards.
type upcomingBar struct {
	Day             time.Time
	Cards, Closings int
	// Outside is set if the list leaves the day out.
	Outside bool
}

func newUpcomingChart(p *plan.Plan, today time.Time, listed period, counts func(*plan.CardStep) bool) (chart upcomingChart) {
	for day := today; !day.After(p.Until); day = today.AddDate(0, 0, len(chart.Bars)) {
		chart.Bars = append(chart.Bars, upcomingBar{Day: day, Outside: !listed.has(day)})
	}
	for i := range p.Cards {
		closesOn := make(map[int]bool) // by bar, for each day with a step
		for j := range p.Cards[i].Steps {
			if step := &p.Cards[i].Steps[j]; counts(step) {
				at := chart.barOf(step.At)
				closesOn[at] = closesOn[at] || closes(step)
			}
		}
		for at, closed := range closesOn {
			bar := &chart.Bars[at]
			bar.Cards++
			if closed {
				bar.Closings++
			}
			chart.Top = max(chart.Top, bar.Cards)
		}
	}
	return chart
}

func (c upcomingChart) barOf(at time.Time) int {
	i, isMidnight := slices.BinarySearchFunc(c.Bars, at, func(bar upcomingBar, at time.Time) int { return bar.Day.Compare(at) })
	if isMidnight {
		return i
	}
	return max(i-1, 0)
}

// Height returns that of a bar for some cards. A single card stays visible beside thousands.
func (c upcomingChart) Height(cards int) string {
	return fmt.Sprintf("%.1f", max(2, upcomingChartHeight*float64(cards)/float64(c.Top)))
}

// Ticks returns the first, the middle and the last day.
func (c upcomingChart) Ticks() []time.Time {
	return []time.Time{c.Bars[0].Day, c.Bars[len(c.Bars)/2].Day, c.Bars[len(c.Bars)-1].Day}
}

// Text words the bar: "12 cards, 3 closing".
func (b upcomingBar) Text() string {
	if b.Closings == 0 {
		return wording.Many(b.Cards, "card")
	}
	return wording.Many(b.Cards, "card") + ", " + wording.Grouped(b.Closings) + " closing"
}
