package waiting

import (
	"time"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A look at the outbox says which changes a row awaits. It ages while the row waits for those changes, or for anything
// else. A worker therefore repeats an old look, but only so often, because a busy card always has further changes.

const (
	// lookLasts is how long a look counts as recent.
	lookLasts = 15 * time.Second
	// repeatsMax limits the repeated looks that find changes. The first follows any long wait. The others follow only a
	// delay with another cause, such as a crash, a pause or a backlog.
	repeatsMax = 3
)

// LookedRecently reports whether the announcer has released a timer after a look that is still recent.
func LookedRecently(row *trigger.Effect, now time.Time) bool {
	if row.Timer == "" || AwaitsChanges(row) {
		return false
	}
	lookedAt := storedAwaited(row).since
	if lookedAt.IsZero() { // the timer has not waited, so it was released at its look
		lookedAt = row.DueAt
	}
	return now.Sub(lookedAt) <= lookLasts
}

// AwaitedByClaimed is AwaitedBy for a worker. resumed is also false if the worker has repeated the look.
func AwaitedByClaimed(row *trigger.Effect, card *tracker.Card, pending cardoutbox.Pending, now time.Time) (a Awaited, resumed bool) {
	a, resumed = AwaitedBy(row, card, pending, now)
	switch {
	case !resumed && row.Timer != "": // the announcer has had the first look
		a.repeats = 1
	case resumed && a.needsAnotherLook(card, pending, now):
		repeats := a.repeats + 1
		a = look(card, pending, now)
		a.repeats = repeats
		resumed = false
	}
	a.checkAt = now.Add(a.Pause(now))
	return a, resumed
}

func (a Awaited) needsAnotherLook(card *tracker.Card, pending cardoutbox.Pending, now time.Time) bool {
	if delayed := now.Sub(a.checkAt) > lookLasts; delayed {
		return a.repeats < repeatsMax
	}
	return a.repeats == 0 && now.Sub(a.since) > lookLasts && a.Applied(card, pending)
}
