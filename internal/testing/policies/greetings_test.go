package policies

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestOnlyALaterEventsActionExcusesAMissedGreeting(t *testing.T) {
	t.Parallel()
	const created, moved = 1, 2
	const acted, turn, tooLate = 10 * time.Millisecond, 50 * time.Millisecond, time.Hour
	adding := func(fact string, seq int64) moment {
		return moment{by: "other", action: true, at: acted, before: facts{}, after: facts{fact: true}, cause: cause{seq: seq}}
	}
	rowAt := func(at time.Duration) []firing {
		return []firing{{trigger: "take-turns", at: at, cause: cause{seq: created}}}
	}
	for name, c := range map[string]struct {
		action   moment
		outdated []firing
		excused  bool
	}{
		"a move's action assigns first":   {adding("@writer", moved), rowAt(turn), true},
		"the action adds a label":         {adding("bug", moved), rowAt(turn), false},
		"the action is of the same event": {adding("@writer", created), rowAt(turn), false},
		"there is no row":                 {adding("@writer", moved), nil, false},
		"the row is too late":             {adding("@writer", moved), rowAt(tooLate), false},
		"the row ends before the action":  {adding("@writer", moved), rowAt(0), false},
	} {
		moments := []moment{{by: writer, before: facts{}, after: facts{}}, c.action}
		o := &oracle{history: &history{bounds: virtualBounds(scene{tracker: gitea, feed: webhooks}), moments: moments, outdated: c.outdated}}
		o.checkGreeting("take-turns", unassigned)
		assert.Equal(t, c.excused, len(o.faults) == 0, name)
	}
}
