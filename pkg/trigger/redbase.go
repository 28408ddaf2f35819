package trigger

import (
	"cmp"
	"time"
)

// FeatureRedBase is in the response to a fetch if the server supports Report.RedBase. A runner of 0.12.0 needs it.
const FeatureRedBase = "red_base"

// redBasePause is the length of a deferral for a red base that names no future time.
const redBasePause = 30 * time.Minute

// BaseWait names the launches of a card that are deferred because a base commit fails its check.
type BaseWait struct {
	CardID  string `json:"card_id" minLength:"1" maxLength:"255"`
	RedBase string `json:"red_base" minLength:"1" maxLength:"64" doc:"the commit that the deferral has named"`
}

// forRedBase returns the deferral after a report with a RedBase. Its count is zero, so it uses no retry_for.
func (d Deferral) forRedBase(r *Report, at time.Time) Deferral {
	until := at.Add(redBasePause)
	if r.Until.After(at) {
		until = DeferUntil(r.Until, 0, at)
	}
	return Deferral{Since: at, Until: until.Truncate(time.Millisecond), RedBase: r.RedBase, RedSince: cmp.Or(d.RedSince, at)}
}

// AwaitsBase reports whether the launch is deferred for a red base (W20, deferrals).
func (e *Effect) AwaitsBase() bool { return e.Deferred() && e.Run.Deferral.RedBase != "" }

// RecheckStep returns the step that ends the wait of a row that AwaitsBase at a time, unless it ends earlier.
func (e *Effect) RecheckStep(due, now time.Time) Step {
	if e.NotBefore.Before(due) {
		due = e.NotBefore
	}
	return Step{From: []State{StatePending}, Set: map[string]any{"not_before": due, "updated_at": e.nextUpdate(now)}}
}
