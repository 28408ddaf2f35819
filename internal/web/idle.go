package web

import (
	"html/template"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/duration"
)

// isIdleTimer reports whether an effect waits for a time that activity on its card postpones.
func isIdleTimer(e *api.Effect) bool { return isTimer(e) && e.Idle != "" && e.NotBefore != nil }

// idleWords says when an idle timer fires: "stale in 12 days, unless something happens".
func idleWords(e *api.Effect) phrase {
	days := int(time.Until(*e.NotBefore).Round(duration.Day) / duration.Day)
	if days < 2 {
		return phrase{e.Subscription, " at ", at(e.NotBefore), wording.UnlessActive}
	}
	return phrase{e.Subscription, " in " + wording.Plural(days, "day"), wording.UnlessActive}
}

// IdleTimers says what the card waits for. The timeline has each timer at the event that started it, which may be old.
func (d *cardPage) IdleTimers() (lines []template.HTML) {
	for _, e := range d.launches {
		if isIdleTimer(e) {
			lines = append(lines, idleWords(d.titles.inRow(e)).html())
		}
	}
	return lines
}

// Idles reports whether the card shows only an idle timer. Every open card may have one, so the board does not
// mark such a card as waiting.
func (f cardFace) Idles() bool { return isIdleTimer(f.Run) }

// ShowsRun reports whether the card has a launch to show. An idle timer appears only near its end.
func (f cardFace) ShowsRun() bool {
	if f.Run == nil {
		return false
	}
	return !f.Idles() || time.Until(*f.Run.NotBefore) <= idleNotice(f.Run.Idle)
}

// idleNotice returns how long before its end a board shows an idle timer: a quarter of its wait, but at least a day
// and at most a week.
func idleNotice(idle string) time.Duration {
	wait, _ := duration.Parse(idle) // it was validated with its trigger
	return min(max(wait/4, duration.Day), 7*duration.Day)
}
