package botpace

import "time"

// Each rejection costs a rest, so the search for a bot's limit tries few paces, and then stays just below the limit.
const (
	// perSecondMin is the lowest pace. A slower bot sets its pace by the length of its rests.
	perSecondMin = 1.0
	// margin keeps the pace below a measured limit, because requests don't arrive evenly.
	margin = 0.97
	// setback lowers a pace that has failed before it was proven.
	setback = 0.9
	// nearLimit is the ratio of a rejected and a proven pace at which the search ends.
	nearLimit = 1.15

	// A pace is proven after trialSeconds of requests, which include a whole window of one second. Near the limit,
	// the next trial waits for holdSeconds.
	trialSeconds = 2
	holdSeconds  = 20
	// A trial also lasts until it has sent trialSurplus more requests than the proven pace would have.
	trialSurplus = 2

	// A trial raises the pace by a share: by stepFirst after a measurement, or by stepFine after a hold. Each
	// success multiplies the step by stepGrowth, until it doubles the pace.
	stepFirst  = 0.12
	stepFine   = 0.04
	stepGrowth = 3
	stepMax    = 1
)

// estimate is the search for the highest pace that a busy bot accepts. All paces are in requests per second.
type estimate struct {
	// Pace is the current one; zero before the end of the first rest.
	Pace float64 `json:"pace,omitempty"`
	// Served counts the requests at this pace. Without a pace, it has those of the second before the rejection.
	Served int `json:"served,omitempty"`
	// Proven is the latest pace that has passed its trial, and Rejected the latest that has failed. Either may be zero.
	Proven   float64 `json:"proven,omitempty"`
	Rejected float64 `json:"rejected,omitempty"`
	Step     float64 `json:"step,omitempty"`
}

func (e *estimate) gap() time.Duration {
	return time.Duration(float64(time.Second) / max(e.Pace, perSecondMin))
}

func (e *estimate) isNearLimit(pace float64) bool {
	return e.Rejected > pace && e.Rejected <= pace*nearLimit
}

// resume chooses the pace that follows a rest.
func (e *estimate) resume() {
	measured := margin * float64(e.Served)
	e.Rejected = e.Pace
	switch {
	case e.Pace == 0:
		e.Pace = measured
	case e.Proven == 0:
		e.Pace = min(measured, setback*e.Pace)
	case e.Proven == e.Pace: // the limit is lower than it seemed
		e.Pace *= margin
		e.Proven = 0
	default: // a trial has failed
		e.Pace = e.Proven
	}
	e.Pace = max(e.Pace, perSecondMin)
	e.Served = 0
	e.Step = max(stepFirst, 1/(e.Pace*e.Pace)) // a measurement of one or two requests says little
}

// speedUp begins the trial of a higher pace, once the bot has served enough requests at the current one. Permits at
// the current pace were given out for the time ahead, so their responses say nothing about the next pace.
func (e *estimate) speedUp(ahead time.Duration) {
	seconds := float64(e.Served) / e.Pace
	doubles := e.Step == stepMax && e.Rejected <= e.Pace
	if doubles { // no limit is in sight
		seconds *= trialSeconds
	}
	surplus := float64(e.Served) * (1 - e.Proven/e.Pace)
	tooSoonToTell := e.Pace > e.Proven && !doubles && surplus < trialSurplus
	if seconds < trialSeconds || tooSoonToTell {
		return
	}
	e.Proven = e.Pace
	if e.isNearLimit(e.Pace) {
		if seconds < holdSeconds {
			return
		}
		e.Rejected = 0
		e.Step = stepFine
	}
	e.Pace *= 1 + e.Step
	if e.Rejected > e.Proven {
		e.Pace = min(e.Pace, (e.Proven+e.Rejected)/2)
	}
	e.Served = -int(ahead.Seconds() * e.Proven)
	e.Step = min(e.Step*stepGrowth, stepMax)
}
