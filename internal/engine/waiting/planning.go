package waiting

import (
	"context"
	"sync"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// undecidedFunc returns a function that reports whether the event of a backfill or a sweep needs a row although
// it does not match, because only the tracker can decide that (match.Matcher.Undecided).
func undecidedFunc(ctx context.Context, store trigger.Store, m *match.Matcher) func(*trigger.Event) bool {
	readHooks := sync.OnceValues(func() ([]trigger.Hook, error) { return store.Hooks().List(ctx, m.Subscription().TenantID) })
	return func(e *trigger.Event) bool {
		if !m.Undecided(e) {
			return false
		}
		hooks, err := readHooks()
		return err != nil || rows.CanCompletePlanning(hooks, e.After) // a needless row ends at its attempt
	}
}

// awaitsPlanning reports whether a timer's conditions depend on fields that its card lacks. The worker asks for them.
func (w *Waits) awaitsPlanning(sub *trigger.Subscription, card *tracker.Card, view *waitView) bool {
	return card.LacksPlanning() && w.Matchers.Of(sub).WithBoards(view.boards).Undecided(new(trigger.TimerEvent(sub, card)))
}
