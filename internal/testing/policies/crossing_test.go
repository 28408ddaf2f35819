package policies

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// An action removes a label, a person adds it after a gap, and no timer fires.
func TestTheOracleExpectsATimerUnlessACrossingRemovedItsLabel(t *testing.T) {
	t.Parallel()
	waiting := facts{"waiting": true}
	for name, c := range map[string]struct {
		gap    time.Duration
		issue  facts
		faults int
	}{
		"the action's write arrives last":  {gap: 30 * time.Millisecond, issue: facts{}, faults: 0},
		"the person's change arrives last": {gap: 30 * time.Millisecond, issue: waiting, faults: 1},
		"the label is lost much later":     {gap: time.Minute, issue: facts{}, faults: 1},
	} {
		h := &history{bounds: bounds{write: time.Second}, end: time.Hour, issue: c.issue}
		h.moments = []moment{
			{at: 0, by: mona, before: facts{}, after: facts{}},
			{at: time.Second, by: "answered", action: true, before: waiting, after: facts{}},
			{at: time.Second + c.gap, by: mona, before: facts{}, after: waiting},
		}
		o := &oracle{history: h}
		o.checkTimerFires("no-answer", timer{wait: time.Minute, holds: is("waiting")})
		assert.Len(t, o.faults, c.faults, name)
	}
}

// An action reopens the card, a person reopens and closes the issue after a gap, and no state trigger fires.
func TestTheOracleExpectsAStateTriggerUnlessACrossingEndedItsState(t *testing.T) {
	t.Parallel()
	done := facts{closed: true}
	for name, c := range map[string]struct {
		gap    time.Duration
		issue  facts
		faults int
	}{
		"the action's write arrives last":  {gap: time.Second, issue: facts{}, faults: 0},
		"the person's change arrives last": {gap: time.Second, issue: done, faults: 1},
		"the closing is lost much later":   {gap: time.Minute, issue: facts{}, faults: 1},
	} {
		h := &history{bounds: bounds{lag: 25 * time.Second, write: 15 * time.Second}, end: time.Hour, issue: c.issue}
		h.moments = []moment{
			{at: 0, by: mona, before: facts{}, after: done},
			{at: time.Second, by: "reopen", action: true, before: done, after: facts{}},
			{at: time.Second + c.gap, by: mona, before: done, after: facts{}},
			{at: 2*time.Second + c.gap, by: mona, before: facts{}, after: done},
			{at: 3*time.Second + c.gap, by: mona, verb: comments, before: done, after: done},
		}
		o := &oracle{history: h}
		o.checkEdges("finished", is(closed))
		assert.Len(t, o.faults, c.faults, name)
	}
}
