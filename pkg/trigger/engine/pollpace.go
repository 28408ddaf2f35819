package engine

import (
	"cmp"
	"time"

	"github.com/triggerd/triggerd/internal/loop"
)

// After restAfter without work, a loop polls every restPoll. An interval below the default never backs off, because
// its user wants a short delay.
const (
	restAfter = 10 * time.Second
	restPoll  = time.Second
)

// pollPace lets the polls of an idle loop back off. A wake-up does not wait for a poll.
type pollPace struct {
	interval time.Duration
	workedAt time.Time
}

func newPollPace(poll time.Duration) *pollPace {
	return &pollPace{interval: cmp.Or(poll, PollDefault), workedAt: time.Now()}
}

// worked ends the back-off.
func (p *pollPace) worked() { p.workedAt = time.Now() }

func (p *pollPace) resting() bool {
	return p.interval >= PollDefault && time.Since(p.workedAt) >= restAfter
}

// next returns the time until the next poll. At rest there is no jitter, so that a worker still reads the pauses
// each second.
func (p *pollPace) next() time.Duration {
	if !p.resting() || p.interval >= restPoll {
		return loop.Jitter(p.interval)
	}
	return restPoll
}

// staysAtRest is the round of a worker at rest. It returns false if a whole round is needed, which also reports errors.
func (w *EffectWorker) staysAtRest(run *workerRun) bool {
	if w.restPoller == nil || w.Epochs.Epoch() != w.epoch {
		return false
	}
	began := time.Now()
	pauses, due, err := w.restPoller.PausesAndAnyLaneDue(run.loop, w.Clock.Now())
	if err != nil || due {
		return false
	}
	run.gate.SetPauses(pauses, began)
	w.stats.rounds.Add(1)
	return true
}
