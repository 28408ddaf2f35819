package policies

import (
	"slices"
	"time"
)

// The long timers of a policy depend only on the last request before a quiet pause. The two triggers in this file
// depend on most requests, and change no card.

// pauseAfter is shorter than the longest pauses of people who work quickly.
const pauseAfter = 15 * time.Second

var activityFile = `
bots:
  - {name: log, url: "https://log.example.com", secret: {env: SECRET}}
triggers:
  - name: active
    on: {board: team, cards: all, kinds: [card.activity]}
    outsiders: allow
    max_per_card: 0
    max_per_minute: 0
    bot: log
  - name: paused
    on: {board: team, cards: all}
    if: {columns: [todo, done]}
    idle: ` + pauseAfter.String() + `
    outsiders: allow
    max_per_card: 0
    max_per_minute: 0
    bot: log`

// eachActivity returns a story with each kind of activity. If one of them does not count, the issue seems to pause.
func eachActivity() story {
	steps := story{{after: time.Minute, by: writer, does: "open, +bug"}}
	for _, does := range []string{"+@mona", "+confirmed", retitles, comments, "-@mona", "-confirmed", "+closed", "-closed", "+pull"} {
		steps = append(steps, step{after: pauseAfter * 2 / 3, by: writer, does: does})
	}
	return steps
}

// checkActivity expects a firing for each activity on an issue that has a card, and for nothing else. One event may
// report several requests.
func (o *oracle) checkActivity(name string) {
	firings := o.firingsOf(name)
	for _, m := range o.activity(o.learned[0].at, o.end) {
		fired := slices.ContainsFunc(firings, func(f firing) bool { return f.storedAt >= m.at && f.storedAt <= m.at+o.lag })
		o.expect(fired || o.retitledAgain(&m), name+" missed an activity", "at %s", m.at)
	}
	for _, f := range firings {
		o.expect(len(o.requests(f.storedAt-o.lag, f.storedAt)) > 0, name+" fired without activity", "at %s", f.at)
	}
}

// checkPauses expects a firing in each pause after an activity, and none before a full wait.
func (o *oracle) checkPauses(name string) {
	const wait = pauseAfter - time.Second // trackers round times to seconds
	firings := o.firingsOf(name)
	for _, m := range o.activity(0, o.end) {
		deadline := m.at + pauseAfter + o.lag + o.work
		interrupted := excepts("interruptedPause", len(o.requests(m.at+1, deadline)) > 0)
		fired := slices.ContainsFunc(firings, func(f firing) bool { return f.at >= m.at+wait && f.at <= deadline })
		o.expect(fired || interrupted, name+" missed a pause", "after %s", m.at)
	}
	for _, f := range firings {
		o.expect(len(o.activity(f.at-wait, f.at-o.lag)) == 0, name+" fired without a full quiet wait", "at %s", f.at)
	}
}
