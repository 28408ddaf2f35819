package rows

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// StatusFreesSlot is the status of the error response after which a launch keeps no slot (W13, limits).
const StatusFreesSlot = 500

// MayOverflow reports whether a row's run is accepted although its bot has no free slot. The bot may have started the
// run before it responded with StatusFreesSlot.
func MayOverflow(row *trigger.Effect) bool {
	awaitsRun := row.MaybeSent && row.LatestRun().State == ""
	return awaitsRun && slices.ContainsFunc(row.Errors, func(e trigger.AttemptError) bool { return e.Status == StatusFreesSlot })
}

// OverflowSlot returns the row's own slot beyond its bot's max_running. The slot counts like any other, so nothing
// starts until the bot has fewer runs than its limit.
func OverflowSlot(bot *trigger.Bot, row *trigger.Effect) string {
	return trigger.SlotPrefix(bot.TenantID, bot.ID) + "+" + row.ID
}
