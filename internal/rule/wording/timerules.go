package wording

import (
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// UnlessActive follows the time of a timer that activity postpones.
const UnlessActive = ", unless something happens"

var idleTimer = Entry{
	Waiting, "not_due", "it is due at {due}" + UnlessActive,
	"A change or comment by a person or a run postpones it. Release the launch to start it now.", "",
}

// NextSweep says what the next time of a schedule over cards does with a matching card.
func NextSweep(s *trigger.SubscriptionSpec, at time.Time) string {
	if s.Type() == ruletype.Digest {
		return "its digest at " + Time(at) + " includes the card if that still matches"
	}
	return "it fires at " + Time(at) + " if the card still matches"
}

// SpelledOut spells out a duration of one unit, such as 60d.
func SpelledOut(span string) string {
	for suffix, unit := range map[string]string{"w": "week", "d": "day", "h": "hour", "m": "minute", "s": "second"} {
		number, ok := strings.CutSuffix(span, suffix)
		if n, err := strconv.Atoi(number); ok && err == nil {
			return Plural(n, unit)
		}
	}
	return span
}
